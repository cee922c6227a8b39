//! The fingerprint of a cluster's [`Dependents`]. It shows the operator, even after a restart, that they are still as
//! it applied them.
//!
//! ```text
//!   Dependents (desired)         ─┐
//!   DependentVersions (observed) ─┴─▶ fingerprint, an annotation of the StatefulSet
//! ```
//!
//! Editing an object changes its version, and a deleted object has none.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::ResourceExt;
use muster_api::Names;
use serde_json::json;
use sha1::{Digest, Sha1};

use crate::cluster::build::Dependents;

/// One of the objects in [`Dependents`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dependent {
    Account,
    Role,
    Binding,
    Peers,
    Clients,
    Budget,
    /// The NetworkPolicy, which the spec may disable.
    Policy,
    /// The peer Service of a cluster that comes from the etcd chart, in place of `Peers`.
    HeadlessPeers,
}

impl Dependent {
    /// The kind of a cluster's peer Service.
    pub(crate) fn of_peers(wanted: &Dependents) -> Self {
        let (clients, peers) = (wanted.clients.name_any(), wanted.peers.name_any());
        if Names::new(clients).headless().peer_service() == peers {
            Self::HeadlessPeers
        } else {
            Self::Peers
        }
    }
}

#[cfg(test)]
impl Dependent {
    pub(crate) const ALL: [Self; 7] = [
        Self::Account,
        Self::Role,
        Self::Binding,
        Self::Peers,
        Self::Clients,
        Self::Budget,
        Self::Policy,
    ];
}

/// A version for each dependent that exists.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct DependentVersions([Option<u64>; 8]);

impl DependentVersions {
    /// Records an object's version, or its absence. Returns whether that is a change.
    pub(crate) fn note(&mut self, which: Dependent, metadata: Option<&ObjectMeta>) -> bool {
        let version = metadata.map(version);
        std::mem::replace(&mut self.0[which as usize], version) != version
    }

    pub(crate) fn has(&self, which: Dependent) -> bool {
        self.0[which as usize].is_some()
    }

    #[cfg(test)]
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The digest of the desired objects and the observed versions; `None` if a desired object is missing.
    pub(crate) fn fingerprint(&self, wanted: &Dependents) -> Option<String> {
        let Dependents {
            account,
            role,
            binding,
            peers,
            clients,
            budget,
            policy,
            creates_policy,
        } = wanted;
        let needed = Dependent::Policy as usize + usize::from(policy.is_some() && *creates_policy);
        let mut versions = self.0[..=Dependent::Policy as usize].to_vec();
        versions[Dependent::Peers as usize] = self.0[Dependent::of_peers(wanted) as usize];
        if versions[..needed].contains(&None) {
            return None;
        }
        let all = json!([account, role, binding, peers, clients, budget, policy, versions]);
        Some(format!("{:016x}", hash(&all.to_string())))
    }
}

/// A hash that changes when the object is edited. It uses the generation if the kind has one, which most do not: the
/// resource version of a PodDisruptionBudget also changes with the state of its pods.
fn version(metadata: &ObjectMeta) -> u64 {
    let changes = match metadata.generation {
        Some(generation) => generation.to_string(),
        None => metadata.resource_version.clone().unwrap_or_default(),
    };
    let (owners, labels) = (&metadata.owner_references, &metadata.labels);
    let deleted = metadata.deletion_timestamp.is_some();
    hash(&json!([metadata.uid, changes, owners, labels, deleted]).to_string())
}

fn hash(text: &str) -> u64 {
    let digest = Sha1::digest(text.as_bytes());
    digest.iter().take(8).fold(0, |hash, byte| hash << 8 | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use muster_api::crd::cluster::EtcdClusterSpec;
    use muster_api::crd::network::PolicyMode;

    use super::*;
    use crate::cluster::build;
    use crate::cluster::desired::tests::desired;

    fn metadata(uid: &str, resource_version: &str) -> ObjectMeta {
        ObjectMeta {
            uid: Some(uid.into()),
            resource_version: Some(resource_version.into()),
            ..ObjectMeta::default()
        }
    }

    fn there() -> DependentVersions {
        let mut versions = DependentVersions::default();
        for which in Dependent::ALL {
            assert!(versions.note(which, Some(&metadata("a", "1"))));
        }
        versions
    }

    fn wanted(name: &str) -> Dependents {
        let spec = EtcdClusterSpec {
            tls: Some(Default::default()),
            ..EtcdClusterSpec::of_size(3)
        };
        build::dependents(&desired(name, &spec).unwrap())
    }

    #[test]
    fn an_edit_a_deletion_and_another_release_are_seen() {
        let written = there().fingerprint(&wanted("db"));
        assert!(written.is_some());
        assert_eq!(there().fingerprint(&wanted("db")), written);
        assert_ne!(there().fingerprint(&wanted("another")), written);
        for which in Dependent::ALL {
            let mut edited = there();
            assert!(edited.note(which, Some(&metadata("a", "2"))));
            assert_ne!(edited.fingerprint(&wanted("db")), written, "{which:?}");
            let mut made_again = there();
            made_again.note(which, Some(&metadata("b", "1")));
            assert_ne!(made_again.fingerprint(&wanted("db")), written, "{which:?}");
            assert!(edited.note(which, None));
            assert_eq!(edited.fingerprint(&wanted("db")), None, "{which:?}");
        }
    }

    #[test]
    fn a_policy_that_nobody_wants_is_seen_and_none_is_missed() {
        let mut spec = EtcdClusterSpec::of_size(3);
        spec.network.get_or_insert_default().policy = PolicyMode::Disabled;
        let unwanted = build::dependents(&desired("db", &spec).unwrap());
        let mut without = there();
        without.note(Dependent::Policy, None);
        assert!(without.fingerprint(&unwanted).is_some());
        assert_ne!(there().fingerprint(&unwanted), without.fingerprint(&unwanted));
    }

    #[test]
    fn a_disruption_budget_that_counts_pods_is_not_another_one() {
        let budget = |generation, resource_version| ObjectMeta {
            generation: Some(generation),
            ..metadata("a", resource_version)
        };
        let mut versions = there();
        versions.note(Dependent::Budget, Some(&budget(1, "1")));
        assert!(!versions.note(Dependent::Budget, Some(&budget(1, "2"))));
        assert!(versions.note(Dependent::Budget, Some(&budget(2, "3"))));
    }
}
