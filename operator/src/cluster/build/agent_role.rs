//! The Role and RoleBinding of a cluster's agents, which read what their seat depends on and report its state.

use k8s_openapi::api::rbac::v1::{PolicyRule, Role, RoleBinding, Subject};
use muster_api::crd::sizes::MAX_SIZE;
use muster_api::protocol::declared_users;
use muster_api::protocol::names::GROUP;

use super::metadata;
use crate::cluster::desired::DesiredCluster;
use crate::k8s::rbac::{role_ref, rule};

pub(super) fn role(cluster: &DesiredCluster) -> Role {
    Role {
        metadata: metadata(&cluster.spec, &cluster.spec.names.agent_account()),
        rules: Some(rules(cluster)),
    }
}

pub(super) fn binding(cluster: &DesiredCluster) -> RoleBinding {
    let account = cluster.spec.names.agent_account();
    RoleBinding {
        metadata: metadata(&cluster.spec, &account),
        role_ref: role_ref("Role", &account),
        subjects: Some(vec![Subject {
            kind: "ServiceAccount".into(),
            name: account,
            namespace: cluster.spec.namespace.clone(),
            ..Subject::default()
        }]),
    }
}

fn rules(cluster: &DesiredCluster) -> Vec<PolicyRule> {
    let name = cluster.spec.names.cluster();
    let pods: Vec<_> = (0..MAX_SIZE as u32).map(|seat| cluster.spec.names.pod(seat)).collect();
    let pods: Vec<_> = pods.iter().map(String::as_str).collect();
    let mut rules = vec![
        rule("apps", &["statefulsets"], &["get", "list", "watch"], &[name]),
        // Each agent reads its own pod. Its token must not give access to the other pods of the namespace.
        rule("", &["pods"], &["get"], &pods),
        rule("discovery.k8s.io", &["endpointslices"], &["get", "list", "watch"], &[]),
        rule(
            "",
            &["configmaps"],
            &["get", "list", "watch", "create", "update", "patch"],
            &[&cluster.spec.names.birth_record()],
        ),
        // Only `create`: an agent must not change the Events of others.
        rule("events.k8s.io", &["events"], &["create"], &[]),
    ];
    if cluster.spec.owner.is_some() {
        rules.push(rule(GROUP, &["etcdclusters"], &["get"], &[name]));
        rules.push(rule(GROUP, &["etcdclusters/status"], &["patch"], &[name]));
    }
    if cluster.user_state.digest.is_some() {
        let list = declared_users::secret_name(&cluster.spec.names);
        rules.push(rule("", &["secrets"], &["get"], &[&list]));
    }
    // An agent reads a changed password before its pod terminates, because the kubelet may not have mounted it yet.
    if let Some(source) = &cluster.login.password {
        rules.push(rule("", &["secrets"], &["get"], &[&source.name]));
    }
    rules
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
    use muster_api::crd::cluster::EtcdClusterSpec;

    use super::*;
    use crate::cluster::desired::tests::desired;

    fn both() -> [DesiredCluster; 2] {
        let plain = desired("db", &EtcdClusterSpec::of_size(3)).unwrap();
        let owned = plain.clone().owned_by(Some(OwnerReference::default()));
        [plain, owned]
    }

    fn rule_of(cluster: &DesiredCluster, resource: &str) -> PolicyRule {
        let has = |rule: &PolicyRule| rule.resources.iter().flatten().any(|name| name == resource);
        rules(cluster).into_iter().find(has).unwrap()
    }

    /// kube's recorder writes to `events.k8s.io`, not to the core group.
    #[test]
    fn agents_may_write_new_events_and_change_none() {
        for cluster in both() {
            let events = rule_of(&cluster, "events");
            assert_eq!(events.api_groups, Some(vec!["events.k8s.io".into()]));
            assert_eq!((events.verbs, events.resource_names), (vec!["create".to_owned()], None));
        }
    }

    /// A write to the status subresource cannot change annotations.
    #[test]
    fn agents_cannot_order_a_rollback() {
        let [_, owned] = both();
        assert_eq!(rule_of(&owned, "etcdclusters").verbs, ["get"]);
    }

    #[test]
    fn agents_may_read_the_pods_of_their_cluster_only() {
        for cluster in both() {
            let pods = rule_of(&cluster, "pods");
            assert_eq!(pods.verbs, ["get"]);
            let names = pods.resource_names.unwrap();
            assert_eq!(
                (names.len(), names.first().unwrap().as_str()),
                (MAX_SIZE as usize, "db-0")
            );
        }
    }
}
