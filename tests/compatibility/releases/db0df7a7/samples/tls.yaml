# Client, peer and agent connections require mutual TLS. The client certificate
# is in the Secret etcd-client-tls.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  network:
    httpPort: 2378
  tls:
    # Additional DNS names for the server certificate. Default: none.
    dnsNames:
      - etcd.example.com
    # Validity period of the certificates, which renew automatically. Default: 90d.
    certificateDuration: 90d
