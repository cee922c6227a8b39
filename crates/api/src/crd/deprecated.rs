//! Fields and labels of format version 1 that later releases renamed. They keep working: see `docs/reference/compatibility.md`.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Affinity, Toleration, TopologySpreadConstraint};
use kube::core::Rule;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::rules::rule;
use crate::protocol::names::Names;

/// The fields of [`Scheduling`], which have the same names in `podTemplate.spec`.
const SCHEDULING_FIELDS: [&str; 5] = [
    "nodeSelector",
    "tolerations",
    "affinity",
    "topologySpreadConstraints",
    "priorityClassName",
];

/// Scheduling constraints of the pods.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Scheduling {
    /// Deprecated alias of podTemplate.spec.nodeSelector.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_selector: BTreeMap<String, String>,
    /// Deprecated alias of podTemplate.spec.tolerations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerations: Vec<Toleration>,
    /// Deprecated alias of podTemplate.spec.affinity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub affinity: Option<Affinity>,
    /// Deprecated alias of podTemplate.spec.topologySpreadConstraints.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub topology_spread_constraints: Vec<TopologySpreadConstraint>,
    /// Deprecated alias of podTemplate.spec.priorityClassName.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub priority_class_name: Option<String>,
}

impl Names {
    /// The selector of a StatefulSet of format version 1. Kubernetes cannot change a selector, so it keeps this one.
    pub fn legacy_selector(&self) -> BTreeMap<String, String> {
        BTreeMap::from([
            ("app.kubernetes.io/name".to_owned(), "etcd".to_owned()),
            ("app.kubernetes.io/instance".to_owned(), self.cluster().to_owned()),
        ])
    }

    /// The labels of the objects of format version 1. A Helm chart's objects may match the selector, but not these.
    pub fn legacy_labels(&self) -> BTreeMap<String, String> {
        let mut labels = self.legacy_selector();
        labels.insert("app.kubernetes.io/managed-by".to_owned(), "muster".to_owned());
        labels
    }
}

/// Refuses a field that is set both in `scheduling` and in `podTemplate.spec`.
pub(crate) fn one_placement() -> Rule {
    let both =
        SCHEDULING_FIELDS.map(|field| format!("(has(self.scheduling.{field}) && has(self.podTemplate.spec.{field}))"));
    rule(
        format!(
            "!has(self.scheduling) || !has(self.podTemplate) || !has(self.podTemplate.spec) || !({})",
            both.join(" || ")
        ),
        "the same field is set in spec.podTemplate.spec and its deprecated alias spec.scheduling: remove it from spec.scheduling",
    )
}

/// Refuses `retention` and `whenDeleted` with different values.
pub(crate) fn one_retention() -> Rule {
    rule(
        "!has(self.retention) || !has(self.whenDeleted) || self.retention == self.whenDeleted",
        "spec.storage.retention is a deprecated alias of spec.storage.whenDeleted, and they differ: remove one by setting it to null",
    )
}
