//! A user's Secret, and the patch that updates it without touching what others have added.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use muster_api::crd::inherited::{INHERITED, InheritedMetadata};
use muster_api::crd::users::{SECRET_RECORD, SecretRecord, UserSecret, entry};
use muster_api::protocol::names::CLIENT_PORT;
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::data_metadata;
use crate::cluster::spec::ValidSpec;
use crate::cluster::spec::users::CheckedUser;

/// The entries of a user's Secret, by their default keys.
pub(crate) type Entries = BTreeMap<&'static str, Vec<u8>>;

/// The entries that the Secret has for this user. The credentials of another user are never passed on.
pub(crate) fn entries(found: &Secret, user: &str) -> Entries {
    let record = SecretRecord::of(&found.metadata).filter(|record| record.name == user);
    let value = |entry| Some((entry, found.data.as_ref()?.get(record.as_ref()?.key(entry))?.0.clone()));
    entry::ALL.into_iter().filter_map(value).collect()
}

/// Builds the Secret. Its type is `Opaque`, because the type is immutable and the keys may be renamed.
pub(crate) fn build(cluster: &ValidSpec, user: &CheckedUser, additions: &UserSecret, entries: Entries) -> Secret {
    let record = SecretRecord {
        name: user.name.clone(),
        keys: additions.keys.clone(),
        labels: additions.labels.keys().cloned().collect(),
        annotations: additions.annotations.keys().cloned().collect(),
    };
    let data = entries.into_iter();
    let data = data.map(|(entry, value)| (record.key(entry).to_owned(), value));
    let address = format!(
        "{}:{CLIENT_PORT}",
        cluster
            .names
            .server_name(cluster.namespace.as_deref().unwrap_or_default())
    );
    let data = std::iter::once((entry::SERVICE_ADDRESS.to_owned(), address.into_bytes())).chain(data);
    let mut secret = super::secret(data_metadata(cluster, &user.secret), Some("Opaque"), data);
    secret.labels_mut().extend(additions.labels.clone());
    let annotations = secret.annotations_mut();
    annotations.extend(additions.annotations.clone());
    annotations.insert(SECRET_RECORD.to_owned(), json!(record).to_string());
    secret
}

/// The merge patch that turns `found` into `wanted`, unless it has changed since it was read; `None` if it needs none.
/// `uid` is that of the EtcdCluster.
pub(crate) fn patch(found: &Secret, wanted: &Secret, uid: &str) -> Option<Value> {
    let record = SecretRecord::of(&found.metadata).unwrap_or_default();
    let keys = entry::ALL.map(|entry| record.key(entry).to_owned());
    let none = BTreeMap::new();
    let [before, after] = [found, wanted].map(|secret| secret.data.as_ref().unwrap_or(&none));
    let data = changes(before, after, &keys);
    let inherited = InheritedMetadata::of(&found.metadata);
    let labels: Vec<_> = record
        .labels
        .iter()
        .cloned()
        .chain(inherited.labels.into_keys())
        .collect();
    let labels = changes(found.labels(), wanted.labels(), &labels);
    let annotations = inherited.annotations.into_keys().chain([INHERITED.to_owned()]);
    let annotations: Vec<_> = annotations.chain(record.annotations.clone()).collect();
    let annotations = changes(found.annotations(), wanted.annotations(), &annotations);
    let (own, mut owners): (Vec<_>, Vec<_>) = found.owner_references().iter().partition(|owner| owner.uid == uid);
    let same_owner = own.is_empty() == wanted.owner_references().is_empty();
    if same_owner && data.is_empty() && labels.is_empty() && annotations.is_empty() {
        return None;
    }
    let mut patch = json!({
        "metadata": { "resourceVersion": found.resource_version(), "labels": labels, "annotations": annotations },
        "data": data,
    });
    if !same_owner {
        owners.extend(wanted.owner_references());
        patch["metadata"]["ownerReferences"] = json!(owners);
    }
    Some(patch)
}

/// The values of `wanted` that differ, and null for the `own` keys that are no longer wanted.
fn changes<V: PartialEq + Serialize>(
    found: &BTreeMap<String, V>,
    wanted: &BTreeMap<String, V>,
    own: &[String],
) -> Map<String, Value> {
    let keys = own.iter().chain(wanted.keys());
    let differing = keys.filter(|key| found.get(*key) != wanted.get(*key));
    differing.map(|key| (key.clone(), json!(wanted.get(key)))).collect()
}
