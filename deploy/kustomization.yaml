# Generated. The same objects as in install.yaml, for an overlay with the names of your images: docs/getting-started/install.md has one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- namespace.yaml
- crd.yaml
- policy.yaml
- operator.yaml
