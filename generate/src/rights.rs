//! The operator's rights: what its code asks the API server for, and what it gives to agents, since nobody can give
//! more than they have. `operator/tests/rights.txt` lists them for review.

use k8s_openapi::api::rbac::v1::PolicyRule;
use muster_api::protocol::names::GROUP;
use muster_operator::samples::{self, LEASE_NAME};

/// The verbs for a kind that the operator watches and writes.
const MANAGE: &[&str] = &["get", "list", "watch", "create", "patch"];
const MANAGE_AND_DELETE: &[&str] = &["get", "list", "watch", "create", "patch", "delete"];

/// The rights in the namespaces of EtcdClusters.
pub(super) fn of_clusters() -> Vec<PolicyRule> {
    let mut rules = of_backups();
    rules.extend([
        rule(GROUP, &["etcdclusters"], &["get", "list", "watch", "patch"]),
        rule(GROUP, &["etcdclusters/status"], &["patch"]),
        // An owner that blocks deletion needs this where that is enforced, as on OpenShift.
        rule(GROUP, &["etcdclusters/finalizers"], &["update"]),
        rule("apps", &["statefulsets"], MANAGE),
        rule("apps", &["controllerrevisions"], &["get"]),
        rule("", &["services", "serviceaccounts"], MANAGE),
        // The operator itself updates none: agents replace their birth record.
        rule(
            "",
            &["configmaps"],
            &["get", "list", "watch", "create", "update", "patch"],
        ),
        // Those of clusters with TLS and of their users, which it makes and renews. It lists and watches none.
        rule("", &["secrets"], &["get", "create", "patch"]),
        // With spec.tls.mode: CertManager. The answer to a patch says how far cert-manager is.
        rule("cert-manager.io", &["certificates"], &["get", "create", "patch"]),
        rule("policy", &["poddisruptionbudgets"], MANAGE),
        // It deletes the one of a cluster whose spec wants none any more.
        rule("networking.k8s.io", &["networkpolicies"], MANAGE_AND_DELETE),
        rule("rbac.authorization.k8s.io", &["roles", "rolebindings"], MANAGE),
        rule("", &["pods"], &["get", "list", "watch"]),
        rule("", &["pods/eviction"], &["create"]),
        rule("", &["persistentvolumeclaims"], MANAGE_AND_DELETE),
        // The agents' alone.
        rule("discovery.k8s.io", &["endpointslices"], &["get", "list", "watch"]),
        rule("events.k8s.io", &["events"], &["create"]),
        // Only Events tell why a pod is not created, and why its volume is not there.
        rule("", &["events"], &["list"]),
    ]);
    rules
}

/// The rights of an operator for all namespaces. Only a ClusterRole can give access to nodes, whose zones it reads.
pub(super) fn everywhere() -> Vec<PolicyRule> {
    let mut rules = of_clusters();
    rules.push(rule("", &["nodes"], &["list", "watch"]));
    rules
}

/// The rights for backups, schedules and restores.
fn of_backups() -> Vec<PolicyRule> {
    vec![
        // Those of a schedule's Jobs are the operator's; it deletes them with their snapshots.
        rule(GROUP, &["etcdbackups"], MANAGE_AND_DELETE),
        rule(GROUP, &["etcdbackupschedules"], &["get", "list", "watch"]),
        rule(GROUP, &["etcdbackups/status", "etcdbackupschedules/status"], &["patch"]),
        rule(
            GROUP,
            &["etcdbackups/finalizers", "etcdbackupschedules/finalizers"],
            &["update"],
        ),
        // It deletes the one of a restore when the cluster is formed.
        rule("batch", &["jobs"], MANAGE_AND_DELETE),
        rule("batch", &["cronjobs"], MANAGE),
        // The archivers of continuous backups. Their pods are watched instead of them.
        rule("apps", &["deployments"], &["get", "create", "patch", "delete"]),
        // The default resources of a Job are fitted to them.
        rule("", &["limitranges", "resourcequotas"], &["list"]),
    ]
}

/// The rights in the operator's own namespace.
pub(super) fn of_lease() -> Vec<PolicyRule> {
    vec![
        samples::rule("coordination.k8s.io", &["leases"], &["get", "update"], &[LEASE_NAME]),
        rule("coordination.k8s.io", &["leases"], &["create"]),
    ]
}

pub(super) fn rule(group: &str, resources: &[&str], verbs: &[&str]) -> PolicyRule {
    samples::rule(group, resources, verbs, &[])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each group, resource and verb of a rule.
    fn single(rules: &[PolicyRule]) -> Vec<(String, String, String)> {
        let mut all = Vec::new();
        for rule in rules {
            for group in rule.api_groups.iter().flatten() {
                for resource in rule.resources.iter().flatten() {
                    let verbs = rule.verbs.iter();
                    all.extend(verbs.map(|verb| (group.clone(), resource.clone(), verb.clone())));
                }
            }
        }
        all
    }

    /// Kubernetes refuses a Role with rights that its author lacks, unless the author may `escalate`.
    #[test]
    fn the_operator_has_what_it_gives_to_agents() {
        let given = samples::agent_rules("db").unwrap();
        let own = single(&of_clusters());
        for right in single(&given) {
            assert!(own.contains(&right), "{right:?}");
        }
    }
}
