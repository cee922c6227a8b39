# Two applications that cannot read each other's keys. Their Secrets are
# etcd-user-shop and etcd-user-billing.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  tls:
    mode: Auto
  network:
    httpPort: 2378
  auth:
    enabled: true
  users:
    # Clients of etcd's JSON gateway need a password.
    - name: shop
      authentication: Password
      permissions:
        - prefix: /shop/
          access: ReadWrite
    # By default, a user authenticates with its certificate.
    - name: billing
      permissions:
        - prefix: /billing/
          access: ReadWrite
        - key: /config/currency
          access: Read
