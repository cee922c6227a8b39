//! Adds the preferences for different zones and nodes to the user's scheduling rules.

use k8s_openapi::api::core::v1::{Affinity, PodAffinityTerm, PodSpec, TopologySpreadConstraint};
use kube::core::{Selector, SelectorExt as _};
use muster_api::crd::template::Spread;
use muster_api::crd::zones;

use crate::cluster::build::selector;
use crate::cluster::desired::DesiredCluster;
use crate::k8s::fields::preference;

const HOSTNAME: &str = "kubernetes.io/hostname";

/// Both are only preferences, so they never make a pod unschedulable.
pub(super) fn add(cluster: &DesiredCluster, pod: &mut PodSpec) {
    let spread = cluster.spec.pods.spread.unwrap_or(Spread::Zones);
    if spread == Spread::Zones {
        over_zones(cluster, pod.affinity.get_or_insert_default());
    }
    if spread != Spread::None {
        over_nodes(cluster, pod.topology_spread_constraints.get_or_insert_default());
    }
}

/// Kubernetes rejects a second constraint with the same key and the same `whenUnsatisfiable`.
fn over_nodes(cluster: &DesiredCluster, constraints: &mut Vec<TopologySpreadConstraint>) {
    if constraints.iter().all(|constraint| constraint.topology_key != HOSTNAME) {
        constraints.push(TopologySpreadConstraint {
            max_skew: 1,
            topology_key: HOSTNAME.into(),
            when_unsatisfiable: "ScheduleAnyway".into(),
            label_selector: Some(selector(cluster)),
            ..TopologySpreadConstraint::default()
        });
    }
}

/// Prefers different zones, if nodes have a zone label. A topology spread constraint would not work: the scheduler
/// skips nodes that lack any of the topology labels, and would then not spread the pods at all.
fn over_zones(cluster: &DesiredCluster, affinity: &mut Affinity) {
    if decides_zones(cluster, affinity) {
        return;
    }
    let apart = affinity.pod_anti_affinity.get_or_insert_default();
    let preferred = &mut apart.preferred_during_scheduling_ignored_during_execution;
    let same_zone = preference(zones::LABEL, selector(cluster));
    preferred.get_or_insert_default().push(same_zone);
}

/// Whether one of the user's terms puts the cluster's own pods into the same zone, or into different zones.
fn decides_zones(cluster: &DesiredCluster, affinity: &Affinity) -> bool {
    let together = affinity.pod_affinity.iter().map(|rules| {
        (
            &rules.required_during_scheduling_ignored_during_execution,
            &rules.preferred_during_scheduling_ignored_during_execution,
        )
    });
    let apart = affinity.pod_anti_affinity.iter().map(|rules| {
        (
            &rules.required_during_scheduling_ignored_during_execution,
            &rules.preferred_during_scheduling_ignored_during_execution,
        )
    });
    let terms = together.chain(apart).flat_map(|(required, preferred)| {
        let preferred = preferred.iter().flatten().map(|term| &term.pod_affinity_term);
        required.iter().flatten().chain(preferred)
    });
    let labels = cluster.pod_labels();
    terms
        .filter(|term| term.topology_key == zones::LABEL && includes_own_namespace(cluster, term))
        .filter_map(|term| Selector::try_from(term.label_selector.clone()?).ok())
        .any(|selector| selector.matches(&labels))
}

/// The operator cannot evaluate a `namespaceSelector`. A term with one counts as being about other pods.
fn includes_own_namespace(cluster: &DesiredCluster, term: &PodAffinityTerm) -> bool {
    let named = term.namespaces.as_deref().unwrap_or_default();
    let is_own = |name: &String| Some(name) == cluster.spec.namespace.as_ref();
    (named.is_empty() && term.namespace_selector.is_none()) || named.iter().any(is_own)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::build::pod::template;
    use crate::cluster::desired::tests::desired;

    const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
    const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

    fn pod(pod_template: Value) -> Value {
        let spec = serde_json::from_value(json!({ "size": 3, "podTemplate": pod_template })).unwrap();
        json!(template(&desired("db", &spec).unwrap(), "agent:1").spec)
    }

    fn merged(affinity: &Value) -> Value {
        pod(json!({ "spec": { "affinity": affinity } }))["affinity"].clone()
    }

    fn term(key: &str, cluster: &str) -> Value {
        json!({ "topologyKey": key, "labelSelector": { "matchLabels": { "etcd.etcd.io/cluster": cluster } } })
    }

    #[test]
    fn the_users_affinity_is_kept_and_zones_are_still_preferred() {
        let own = json!({ "weight": 100, "podAffinityTerm": term(zones::LABEL, "db") });
        let pool = json!([{ "matchExpressions": [{ "key": "pool", "operator": "Exists" }] }]);
        let mut elsewhere = term(zones::LABEL, "db");
        elsewhere["namespaces"] = json!(["other"]);
        for mut affinity in [
            json!({}),
            json!({ "nodeAffinity": { REQUIRED: { "nodeSelectorTerms": pool } } }),
            json!({ "podAffinity": { REQUIRED: [term(zones::LABEL, "other")] } }),
            json!({ "podAntiAffinity": { REQUIRED: [term(HOSTNAME, "db"), elsewhere] } }),
        ] {
            let found = merged(&affinity);
            affinity["podAntiAffinity"][PREFERRED] = json!([own]);
            assert_eq!(found, affinity);
        }
        let theirs = json!({ "weight": 7, "podAffinityTerm": term(HOSTNAME, "db") });
        let found = merged(&json!({ "podAntiAffinity": { PREFERRED: [theirs] } }));
        assert_eq!(found["podAntiAffinity"][PREFERRED], json!([theirs, own]));
    }

    #[test]
    fn the_users_own_rule_for_the_zones_of_the_members_wins() {
        let weighted = json!([{ "weight": 7, "podAffinityTerm": term(zones::LABEL, "db") }]);
        for affinity in [
            json!({ "podAffinity": { PREFERRED: weighted } }),
            json!({ "podAntiAffinity": { PREFERRED: weighted } }),
            json!({ "podAntiAffinity": { REQUIRED: [term(zones::LABEL, "db")] } }),
        ] {
            assert_eq!(merged(&affinity), affinity);
        }
    }

    #[test]
    fn pods_are_spread_over_nodes_by_exactly_one_constraint() {
        for (key, expected) in [(zones::LABEL, &[zones::LABEL, HOSTNAME][..]), (HOSTNAME, &[HOSTNAME])] {
            let theirs = json!({ "topologyKey": key, "maxSkew": 2, "whenUnsatisfiable": "ScheduleAnyway" });
            let pod = pod(json!({ "spec": { "topologySpreadConstraints": [theirs] } }));
            let found = pod["topologySpreadConstraints"].as_array().unwrap();
            let keys: Vec<_> = found.iter().filter_map(|it| it["topologyKey"].as_str()).collect();
            assert_eq!((&keys[..], &found[0]), (expected, &theirs));
        }
    }

    #[test]
    fn each_preference_can_be_turned_off() {
        for (spread, zones, nodes) in [("Zones", true, true), ("Nodes", false, true), ("None", false, false)] {
            let pod = pod(json!({ "spread": spread }));
            let has = |field: &str| !pod[field].is_null();
            assert_eq!((has("affinity"), has("topologySpreadConstraints")), (zones, nodes));
        }
    }
}
