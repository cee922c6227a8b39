//! `inheritedMetadata`: labels and annotations for every object that Muster creates.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::KubeSchema;
use kube::core::Rule;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::crd::rules::rule;
use crate::crd::template::AddedMetadata;

/// Annotation: what an object has inherited, as JSON. It shows which keys to remove after a change of the spec.
pub const INHERITED: &str = "etcd.etcd.io/inherited";

/// Keys that Muster or Kubernetes sets or selects by. One that ends with a slash is a prefix.
const OWN: &[&str] = &[
    "etcd.etcd.io/",
    "app.kubernetes.io/name",
    "app.kubernetes.io/managed-by",
    "app.kubernetes.io/component",
    "apps.kubernetes.io/",
    "batch.kubernetes.io/",
    "statefulset.kubernetes.io/",
    "controller-revision-hash",
    "controller-uid",
    "job-name",
    "pod-template-hash",
];

/// Keys by which a deployment tool recognizes its objects. It would prune PVCs and Secrets that have them.
const TRACKING: &[&str] = &[
    "app.kubernetes.io/instance",
    "applyset.kubernetes.io/",
    "argocd.argoproj.io/instance",
    "argocd.argoproj.io/tracking-id",
    "config.k8s.io/owning-inventory",
    "helm.toolkit.fluxcd.io/",
    "kapp.k14s.io/",
    "kubectl.kubernetes.io/last-applied-configuration",
    "kustomize.toolkit.fluxcd.io/name",
    "kustomize.toolkit.fluxcd.io/namespace",
    "meta.helm.sh/",
    "objectset.rio.cattle.io/",
];

const KEY_FORM: &str = "^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$";
const LABEL_VALUE: &str = "^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$";

/// Labels and annotations for every object that Muster creates.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
pub struct InheritedMetadata {
    /// Labels to add. Those of Muster, of Kubernetes' selectors, and by which GitOps
    /// tools track their objects are rejected.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend(
        "maxProperties" = 64,
        "additionalProperties" = { "type": "string", "maxLength": 63, "pattern": LABEL_VALUE }
    ))]
    #[x_kube(validation = key_form(), validation = not_own(), validation = not_tracking())]
    pub labels: BTreeMap<String, String>,
    /// Annotations to add. Those of Muster, and by which GitOps tools track their
    /// objects, are rejected.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    #[x_kube(validation = key_form(), validation = not_own(), validation = not_tracking())]
    pub annotations: BTreeMap<String, String>,
}

impl InheritedMetadata {
    /// Whether there is nothing to inherit.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.labels.is_empty() && self.annotations.is_empty()
    }

    /// These entries and those of `more`, which take precedence.
    #[must_use]
    pub fn and(&self, more: &Self) -> Self {
        let mut all = more.clone();
        self.fill(&mut all.labels, &mut all.annotations);
        all
    }

    /// These entries, without the keys that `specific` sets.
    #[must_use]
    pub fn without(&self, specific: &AddedMetadata) -> Self {
        let mut rest = self.clone();
        rest.labels.retain(|key, _| !specific.labels.contains_key(key));
        rest.annotations
            .retain(|key, _| !specific.annotations.contains_key(key));
        rest
    }

    /// Adds the entries whose keys the maps lack.
    pub fn fill(&self, labels: &mut BTreeMap<String, String>, annotations: &mut BTreeMap<String, String>) {
        for (into, from) in [(labels, &self.labels), (annotations, &self.annotations)] {
            for (key, value) in from {
                into.entry(key.clone()).or_insert_with(|| value.clone());
            }
        }
    }

    /// `metadata` with the entries whose keys it lacks.
    #[must_use]
    pub fn added_to(&self, mut metadata: ObjectMeta) -> ObjectMeta {
        let mut labels = metadata.labels.take().unwrap_or_default();
        let mut annotations = metadata.annotations.take().unwrap_or_default();
        self.fill(&mut labels, &mut annotations);
        metadata.labels = Some(labels).filter(|labels| !labels.is_empty());
        metadata.annotations = Some(annotations).filter(|annotations| !annotations.is_empty());
        metadata
    }

    /// The same, with the annotation [`INHERITED`].
    #[must_use]
    pub fn recorded_in(&self, metadata: ObjectMeta) -> ObjectMeta {
        let mut all = self.clone();
        all.annotations
            .extend(self.note().map(|note| (INHERITED.to_owned(), note)));
        all.added_to(metadata)
    }

    /// What an object has inherited, according to its annotation [`INHERITED`].
    #[must_use]
    pub fn of(metadata: &ObjectMeta) -> Self {
        let note = metadata.annotations.as_ref().and_then(|all| all.get(INHERITED));
        let mut found: Self = note
            .and_then(|note| serde_json::from_str(note).ok())
            .unwrap_or_default();
        // An edited annotation must not make the operator remove its own keys.
        found.labels.retain(|key, _| !is_among(OWN, key));
        found.annotations.retain(|key, _| !is_among(OWN, key));
        found
    }

    /// Adds to the merge patch of an object's `metadata` what replaces the entries of `before` with these. Entries that the
    /// patch has already stay.
    pub fn replace(&self, before: &Self, metadata: &mut Value) {
        if self == before {
            return;
        }
        let maps = [
            ("labels", &before.labels, &self.labels),
            ("annotations", &before.annotations, &self.annotations),
        ];
        for (field, before, after) in maps {
            for key in before.keys().chain(after.keys()) {
                if metadata[field].get(key).is_none() {
                    metadata[field][key] = json!(after.get(key));
                }
            }
        }
        metadata["annotations"][INHERITED] = json!(self.note());
    }

    fn note(&self) -> Option<String> {
        (!self.is_empty()).then(|| json!(self).to_string())
    }
}

/// Whether a deployment tool recognizes its objects by this label or annotation.
#[must_use]
pub fn is_tracking(key: &str) -> bool {
    is_among(TRACKING, key)
}

fn is_among(keys: &[&str], key: &str) -> bool {
    let covers = |known: &&str| key == *known || (known.ends_with('/') && key.starts_with(known));
    keys.iter().any(covers)
}

/// The expression that no key of a map is among `keys`.
fn none_of(keys: &[&str]) -> String {
    let (prefixes, whole): (Vec<&str>, Vec<&str>) = keys.iter().partition(|key| key.ends_with('/'));
    format!("self.all(key, !(key in {whole:?}) && !{prefixes:?}.exists(prefix, key.startsWith(prefix)))")
}

fn listed(keys: &[&str]) -> String {
    (keys.join(", ") + ",")
        .replace("/,", "/*,")
        .trim_end_matches(',')
        .to_owned()
}

fn key_form() -> Rule {
    rule(
        format!("self.all(key, key.matches('{KEY_FORM}'))"),
        "each key in inheritedMetadata must be a valid name of a label or annotation, for example team or example.com/team",
    )
}

fn not_own() -> Rule {
    let message = "inheritedMetadata contains a key that Muster or Kubernetes sets: remove";
    rule(none_of(OWN), format!("{message} {}", listed(OWN)))
}

fn not_tracking() -> Rule {
    let message = "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove";
    rule(none_of(TRACKING), format!("{message} {}", listed(TRACKING)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inherited(value: Value) -> InheritedMetadata {
        serde_json::from_value(value).unwrap()
    }

    #[test]
    fn a_patch_removes_only_what_was_inherited() {
        let before = inherited(json!({ "labels": { "team": "a", "tier": "1" }, "annotations": { "owner": "x" } }));
        let mut stored = before.recorded_in(ObjectMeta::default());
        assert_eq!(InheritedMetadata::of(&stored), before);

        let mut patch = json!({});
        inherited(json!({ "labels": { "team": "b" } })).replace(&before, &mut patch);
        let annotations = json!({ "owner": null, INHERITED: r#"{"labels":{"team":"b"}}"# });
        assert_eq!(
            patch,
            json!({ "labels": { "team": "b", "tier": null }, "annotations": annotations })
        );

        let forged = json!({ "labels": { "etcd.etcd.io/cluster": "db" } }).to_string();
        stored.annotations = Some([(INHERITED.to_owned(), forged)].into());
        assert!(InheritedMetadata::of(&stored).is_empty());
    }

    #[test]
    fn the_more_specific_entry_wins() {
        let general = inherited(json!({ "labels": { "team": "a", "tier": "1" } }));
        let all = general.and(&inherited(json!({ "labels": { "team": "b" } })));
        assert_eq!(json!(all), json!({ "labels": { "team": "b", "tier": "1" } }));
    }
}
