# Generated. The objects of install.yaml, as a base for an overlay that sets your image names.
# See docs/getting-started/install.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- namespace.yaml
- crd.yaml
- policy.yaml
- operator.yaml
