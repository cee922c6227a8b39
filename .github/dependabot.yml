# The tests' Go modules are left out: they pin the etcd and Kubernetes versions that the tests run, and none of them is shipped.
version: 2
updates:
  - package-ecosystem: cargo
    directory: /
    schedule: {interval: weekly}
    groups:
      kubernetes:
        patterns: ["kube*", k8s-openapi]
      compatible:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directories: [/, "/.github/actions/*"]
    schedule: {interval: weekly}
    groups:
      actions:
        patterns: ["*"]
