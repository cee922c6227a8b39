# A one-off backup of the EtcdCluster "etcd" to an S3 bucket. The Secret must
# have the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdBackup
metadata:
  name: once
spec:
  clusterName: etcd
  store:
    url: s3://BUCKET/etcd
    secretName: store-credentials
    settings:
      AWS_REGION: eu-central-1
