//! Everything at once: one manifest with the namespace, the definitions, the policies and the operator, and the
//! kustomization of the files in which they are apart.

use serde_json::json;

use super::{crd, manifest, operator, policy, yaml};

const COMMENT: &str = "\
Generated. The namespace, CRDs, admission policies and operator in one file, for Kubernetes 1.30 or later:
  kubectl apply --server-side -f install.yaml
Never run kubectl delete on this file: deleting the CRDs deletes all etcd clusters. To uninstall, use operator.yaml.";

const KUSTOMIZATION: &str = "\
Generated. The objects of install.yaml, as a base for an overlay that sets your image names.
See docs/getting-started/install.md.";

/// The manifest with all objects.
pub(super) fn text() -> anyhow::Result<String> {
    let mut objects = vec![yaml(&operator::namespace_object())?];
    for definition in crd::definitions() {
        objects.push(yaml(&definition)?);
    }
    objects.extend(policy::objects()?);
    objects.extend(operator::objects()?);
    Ok(manifest(COMMENT, objects))
}

/// The kustomization of the folder.
pub(super) fn kustomization() -> anyhow::Result<String> {
    let files = json!({
        "apiVersion": "kustomize.config.k8s.io/v1beta1",
        "kind": "Kustomization",
        "resources": ["namespace.yaml", "crd.yaml", "policy.yaml", "operator.yaml"],
    });
    Ok(manifest(KUSTOMIZATION, vec![yaml(&files)?]))
}
