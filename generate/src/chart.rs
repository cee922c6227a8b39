//! The data files of the Helm chart: CRDs, RBAC rules, admission policies and alerts. They are plain YAML, which the
//! hand-written templates read with `.Files.Get`.

use super::{crd, manifest, policy, rights, yaml};

const POLICIES: &str =
    "Generated. The admission policies, their bindings, and the ClusterRole that is safe only with them.";
const OPERATOR_RULES: &str = "Generated. The operator's RBAC rules in the namespaces that it watches.";
const CLUSTER_RULES: &str = "Generated. The operator's RBAC rules if it watches all namespaces.";
const LEASE_RULES: &str = "Generated. The operator's RBAC rules for leader election, in its own namespace.";
const ALERTS: &str = "Generated from deploy/monitoring/alerts.yaml. The spec of the PrometheusRule.";

/// The generated files, by their paths in the chart. `alerts` is the text of the Prometheus rules file.
pub(super) fn files(alerts: &str) -> anyhow::Result<Vec<(&'static str, String)>> {
    let groups: Vec<&str> = alerts.lines().skip_while(|line| line.starts_with('#')).collect();
    let rules = |comment, rules| yaml(&rules).map(|text| manifest(comment, vec![text]));
    Ok(vec![
        ("files/crds.yaml", crd::text()?),
        ("files/policies.yaml", manifest(POLICIES, policy::unbound_objects()?)),
        (
            "files/operator-rules.yaml",
            rules(OPERATOR_RULES, rights::of_clusters())?,
        ),
        ("files/cluster-rules.yaml", rules(CLUSTER_RULES, rights::everywhere())?),
        ("files/lease-rules.yaml", rules(LEASE_RULES, rights::of_lease())?),
        ("files/alerts.yaml", manifest(ALERTS, vec![groups.join("\n")])),
    ])
}
