//! Reads and rewrites field ownership in `metadata.managedFields`.
//!
//! Server-side apply removes an omitted field only if no other manager owns it, and rejects a new value for a field
//! that another manager owns. So the operator takes ownership of what others wrote into its StatefulSet before it
//! reverts their changes, and releases ownership of the size that it wrote into the user's EtcdCluster. Writing the
//! size through the scale subresource would not help, because that records an owner too.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{FieldsV1, ManagedFieldsEntry};
use muster_api::protocol::names::OPERATOR_MANAGER;
use serde_json::{Map, Value};

const SPEC: &str = "f:spec";

/// The entries with all spec fields moved to the operator's `Apply` entry, which is added if it is missing. `None` if no
/// other entry owns a spec field.
pub(crate) fn taken_over(entries: &[ManagedFieldsEntry]) -> Option<Vec<ManagedFieldsEntry>> {
    let (mut own, others): (Vec<_>, Vec<_>) = entries.iter().cloned().partition(is_applied);
    let (others, taken) = without_spec(others);
    if own.is_empty() {
        own.push(ManagedFieldsEntry {
            api_version: Some("apps/v1".into()),
            fields_type: Some("FieldsV1".into()),
            fields_v1: Some(FieldsV1(Value::Object(Map::new()))),
            manager: Some(OPERATOR_MANAGER.into()),
            operation: Some("Apply".into()),
            ..ManagedFieldsEntry::default()
        });
    }
    let fields = &mut own.first_mut()?.fields_v1.as_mut()?.0;
    if taken.is_empty() {
        return None;
    }
    for spec in taken {
        merge(fields, Value::Object(Map::from_iter([(SPEC.to_owned(), spec)])));
    }
    Some(own.into_iter().chain(others).collect())
}

/// The entries with the operator's ownership of spec fields removed. `None` if the operator owns no spec field.
pub(crate) fn given_up(entries: &[ManagedFieldsEntry]) -> Option<Vec<ManagedFieldsEntry>> {
    let (own, others): (Vec<_>, Vec<_>) = entries.iter().cloned().partition(is_operators);
    let (own, given) = without_spec(own);
    (!given.is_empty()).then(|| others.into_iter().chain(own).collect())
}

/// The names of the other field managers that own part of the pod template.
pub(crate) fn others_in_template(entries: &[ManagedFieldsEntry]) -> Vec<&str> {
    let in_template = |entry: &&ManagedFieldsEntry| {
        let fields = entry.fields_v1.as_ref();
        fields.is_some_and(|fields| fields.0.pointer("/f:spec/f:template").is_some())
    };
    let others = entries.iter().filter(|entry| !is_operators(entry)).filter(in_template);
    others.filter_map(|entry| entry.manager.as_deref()).collect()
}

fn is_operators(entry: &ManagedFieldsEntry) -> bool {
    entry.manager.as_deref() == Some(OPERATOR_MANAGER)
}

fn is_applied(entry: &ManagedFieldsEntry) -> bool {
    is_operators(entry) && entry.operation.as_deref() == Some("Apply") && entry.subresource.is_none()
}

/// Removes the spec fields from the entries. Returns the entries that are not empty afterwards, and the removed fields.
fn without_spec(entries: Vec<ManagedFieldsEntry>) -> (Vec<ManagedFieldsEntry>, Vec<Value>) {
    let mut taken = Vec::new();
    let mut left = Vec::new();
    for mut entry in entries {
        if let Some(FieldsV1(Value::Object(fields))) = &mut entry.fields_v1 {
            taken.extend(fields.remove(SPEC));
            if fields.is_empty() {
                continue;
            }
        }
        left.push(entry);
    }
    (left, taken)
}

/// Merges the field set `more` into `into`.
fn merge(into: &mut Value, more: Value) {
    let (Value::Object(into), Value::Object(more)) = (into, more) else {
        return;
    };
    for (key, fields) in more {
        merge(into.entry(key).or_insert_with(|| Value::Object(Map::new())), fields);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn entry(manager: &str, operation: &str, fields: Value) -> ManagedFieldsEntry {
        ManagedFieldsEntry {
            manager: Some(manager.into()),
            operation: Some(operation.into()),
            fields_v1: Some(FieldsV1(fields)),
            ..ManagedFieldsEntry::default()
        }
    }

    fn status() -> ManagedFieldsEntry {
        ManagedFieldsEntry {
            subresource: Some("status".into()),
            ..entry(
                "kube-controller-manager",
                "Update",
                json!({ "f:status": { "f:replicas": {} } }),
            )
        }
    }

    #[test]
    fn what_others_wrote_into_the_spec_becomes_the_operators() {
        let env = |name: &str| json!({ "f:spec": { "f:template": { "f:env": { name: { ".": {} } } } } });
        let ours = entry(OPERATOR_MANAGER, "Apply", env("ours"));
        let theirs = entry("kubectl-set", "Update", env("theirs"));
        let entries = [ours.clone(), theirs, status()];
        assert_eq!(others_in_template(&entries), ["kubectl-set"]);
        let both = json!({ "f:spec": { "f:template": { "f:env": { "ours": { ".": {} }, "theirs": { ".": {} } } } } });
        let expected = [entry(OPERATOR_MANAGER, "Apply", both), status()];
        assert_eq!(taken_over(&entries).unwrap(), expected);
        assert_eq!(taken_over(&[ours, status()]), None);

        let [taken] = &taken_over(&[entry("helm", "Apply", env("theirs"))]).unwrap()[..] else {
            panic!("Helm still owns fields");
        };
        assert!(is_applied(taken) && taken.fields_v1 == Some(FieldsV1(env("theirs"))));
    }

    #[test]
    fn the_operator_gives_up_the_size_and_keeps_its_status() {
        let size = json!({ "f:spec": { "f:size": {} } });
        let user = entry("kubectl", "Apply", json!({ "f:spec": { "f:version": {} } }));
        let told = ManagedFieldsEntry {
            subresource: Some("status".into()),
            ..entry(OPERATOR_MANAGER, "Apply", json!({ "f:status": {} }))
        };
        let entries = [user.clone(), entry(OPERATOR_MANAGER, "Update", size), told.clone()];
        assert_eq!(given_up(&entries).unwrap(), [user.clone(), told.clone()]);
        assert_eq!(given_up(&[user, told]), None);
    }
}
