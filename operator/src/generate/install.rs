//! Everything at once: one manifest with the namespace, the definitions, the policies and the operator, and the
//! kustomization of the files in which they are apart.

use serde_json::json;

use super::{crd, manifest, operator, policy, yaml};

const COMMENT: &str = "\
Generated. The namespace, the definitions, the admission policies and the operator at once, for Kubernetes 1.30 or newer:
  kubectl apply --server-side -f install.yaml
Never delete by this file: with the definitions go all etcd clusters. operator.yaml has the objects that may go.";

const KUSTOMIZATION: &str = "\
Generated. The same objects as in install.yaml, for an overlay with the names of your images: docs/getting-started/install.md has one.";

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
