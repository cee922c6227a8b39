//! Reads the objects that a cluster refers to, and those that these refer to in turn.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail};
use kube::Api;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use muster_api::crd::inherited::is_tracking;
use serde_json::{Value, json};

use super::references::{Kind, Need, References, text};
use crate::kubernetes::{ApiAccess, ask};

/// The objects to create, in order, and a sentence for each that cannot be saved.
#[derive(Debug, Default)]
pub(super) struct Dependencies {
    pub(super) objects: Vec<Value>,
    pub(super) lacking: Vec<String>,
}

/// Reads the objects of `wanted`. One that the rebuild creates by itself, as `is_recreated` says, only leads to others.
///
/// # Errors
/// A required object does not exist, or the API server refuses. An export without it must not replace one that has it.
pub(super) async fn read(
    kubernetes: &ApiAccess,
    mut wanted: References,
    is_recreated: impl Fn(Kind, &str) -> bool,
) -> Result<Dependencies> {
    let mut found = BTreeMap::new();
    let mut lacking = Vec::new();
    let mut seen = BTreeSet::new();
    while let Some(((kind, name), need)) = wanted.0.pop_first() {
        if !seen.insert((kind, name.clone(), need)) {
            continue;
        }
        let group = match kind {
            Kind::Secret | Kind::ConfigMap | Kind::ServiceAccount => "",
            Kind::Issuer | Kind::Certificate => "cert-manager.io",
            Kind::Claim => {
                lacking.push(format!(
                    "The PVC {name} and its files. It is deleted with the namespace unless its volume is retained, so keep backups in a bucket."
                ));
                continue;
            }
            Kind::OtherIssuer => {
                lacking.push(format!(
                    "The {name} and its CA. With another CA, the clients need new certificates."
                ));
                continue;
            }
        };
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind.name()));
        let api: Api<DynamicObject> = Api::namespaced_with(kubernetes.client.clone(), &kubernetes.namespace, &resource);
        let what = format!("{} {name}", kind.name());
        let object = match ask(&format!("read the {what}"), api.get_opt(&name)).await? {
            Some(object) => serde_json::to_value(object)?,
            None if need == Need::Optional || is_recreated(kind, &name) => continue,
            None => bail!("the {what} does not exist, although the cluster needs it. Restore it from your last export"),
        };
        add_references(&mut wanted, kind, &object);
        if !is_recreated(kind, &name) {
            found.insert((kind, name), portable(object));
        }
    }
    Ok(Dependencies {
        objects: found.into_values().collect(),
        lacking,
    })
}

fn add_references(wanted: &mut References, kind: Kind, object: &Value) {
    match kind {
        Kind::Secret => {
            let certificate = text(&object["metadata"]["annotations"]["cert-manager.io/certificate-name"]);
            wanted.add(Kind::Certificate, certificate, Need::Optional);
        }
        Kind::ServiceAccount => wanted.add_from(&json!({ "imagePullSecrets": object["imagePullSecrets"] })),
        Kind::Issuer | Kind::Certificate => wanted.add_from(&object["spec"]),
        Kind::ConfigMap | Kind::Claim | Kind::OtherIssuer => {}
    }
}

/// An object as it can be created in any namespace: without its status, its owners and the marks of deployment tools.
pub(super) fn portable(mut object: Value) -> Value {
    let mut metadata = json!({ "name": object["metadata"]["name"] });
    for field in ["labels", "annotations"] {
        let mut entries = object["metadata"][field].as_object().cloned().unwrap_or_default();
        entries.retain(|key, value| {
            let is_of_helm = key == "app.kubernetes.io/managed-by" && value == "Helm";
            !is_tracking(key) && !is_of_helm
        });
        if !entries.is_empty() {
            metadata[field] = entries.into();
        }
    }
    object["metadata"] = metadata;
    if let Some(fields) = object.as_object_mut() {
        fields.remove("status");
        // The tokens of a ServiceAccount.
        fields.remove("secrets");
    }
    object
}
