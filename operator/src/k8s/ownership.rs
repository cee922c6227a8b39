//! Decides whether an object that has one of a cluster's names belongs to that cluster. The operator reports a foreign
//! object and never modifies it.
//!
//! ```text
//!   controller reference                   cluster label   result
//!   this EtcdCluster                       any             ours
//!   a deleted EtcdCluster of this name     any             wait for garbage collection
//!   anything else                          any             foreign
//!   none                                   yes             ours: orphaned, or created from a manifest
//!   none                                   no              foreign
//! ```

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use muster_api::Reason;
use muster_api::crd::cluster::is_etcd_cluster;
use muster_api::protocol::names::{CLUSTER_LABEL, Names};

/// The EtcdCluster against which ownership is checked.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClusterIdentity<'a> {
    pub(crate) name: &'a str,
    pub(crate) uid: &'a str,
}

/// An existing object that blocks the reconciliation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Blocked {
    /// The object has another controller, or has neither a controller nor the cluster's label.
    #[error("{kind} {name} exists and does not belong to this EtcdCluster; {advice}")]
    Foreign {
        kind: &'static str,
        name: String,
        /// What the user can do about it.
        advice: &'static str,
    },
    /// The StatefulSet passes the ownership check, but cannot be changed to match the spec.
    #[error("StatefulSet {name} cannot be used: {problem}")]
    Unfit {
        name: String,
        /// The cause, and what the user can do about it.
        problem: String,
    },
    /// The object is being deleted, or belongs to a deleted EtcdCluster of the same name.
    #[error("{kind} {name} is still being deleted; reconciliation continues once it is gone")]
    Predecessor { kind: &'static str, name: String },
}

impl Blocked {
    /// The reason to report in a condition.
    pub(crate) fn reason(&self) -> Reason {
        match self {
            Self::Foreign { .. } | Self::Unfit { .. } => Reason::ForeignObject,
            Self::Predecessor { .. } => Reason::WaitingForDeletion,
        }
    }
}

impl ClusterIdentity<'_> {
    /// Whether `owner` is an earlier EtcdCluster of the same name. Names are unique, so that owner has been deleted.
    pub(crate) fn succeeds(self, owner: &OwnerReference) -> bool {
        is_etcd_cluster(owner) && owner.name == self.name && owner.uid != self.uid
    }
}

/// Checks that an object belongs to the cluster and can be used.
///
/// # Errors
/// The object is foreign, is being deleted, or belongs to a deleted EtcdCluster of the same name.
pub(crate) fn check(kind: &'static str, metadata: &ObjectMeta, cluster: ClusterIdentity<'_>) -> Result<(), Blocked> {
    let name = metadata.name.clone().unwrap_or_default();
    let advice = match controller(metadata) {
        Some(owner) if cluster.succeeds(owner) => return Err(Blocked::Predecessor { kind, name }),
        Some(owner) if owner.uid != cluster.uid => "use a different EtcdCluster name",
        None if !is_labelled(metadata, cluster.name) => "delete it, or use a different EtcdCluster name",
        _ if metadata.deletion_timestamp.is_some() => return Err(Blocked::Predecessor { kind, name }),
        _ => return Ok(()),
    };
    Err(Blocked::Foreign { kind, name, advice })
}

/// The owner reference with `controller: true`, if there is one.
pub(crate) fn controller(metadata: &ObjectMeta) -> Option<&OwnerReference> {
    let mut owners = metadata.owner_references.iter().flatten();
    owners.find(|owner| owner.controller == Some(true))
}

/// Whether `owner` controls the object. An object without a controller, as after a Velero restore, belongs to the owner
/// that its label `label` names.
pub(crate) fn belongs_to(object: &ObjectMeta, owner: &ObjectMeta, label: &str) -> bool {
    match controller(object) {
        Some(controller) => Some(&controller.uid) == owner.uid.as_ref(),
        None => object.labels.as_ref().and_then(|labels| labels.get(label)) == owner.name.as_ref(),
    }
}

/// Whether `owner` is the StatefulSet `name` in the API group `apps`. Other groups have a kind `StatefulSet` too.
pub(crate) fn is_stateful_set(owner: &OwnerReference, name: &str) -> bool {
    owner.kind == "StatefulSet" && owner.api_version.starts_with("apps/") && owner.name == name
}

/// Whether an object's cluster label names `cluster`. Without that label, the labels of format version 1 decide.
pub(crate) fn is_labelled(metadata: &ObjectMeta, cluster: &str) -> bool {
    let label = metadata.labels.as_ref().and_then(|labels| labels.get(CLUSTER_LABEL));
    label.map_or_else(|| has_v1_labels(metadata, &Names::new(cluster)), |name| name == cluster)
}

/// Whether an object has the labels that format version 1 put on a cluster's objects.
pub(crate) fn has_v1_labels(metadata: &ObjectMeta, names: &Names) -> bool {
    let has =
        |(key, value): (&String, &String)| metadata.labels.as_ref().and_then(|labels| labels.get(key)) == Some(value);
    names.legacy_labels().iter().all(has)
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
    use k8s_openapi::jiff::Timestamp;
    use kube::Resource;
    use muster_api::crd::cluster::EtcdCluster;
    use muster_api::protocol::names::Names;

    use super::*;

    const DB: ClusterIdentity<'_> = ClusterIdentity { name: "db", uid: "1" };

    fn owned_by(kind: &str, name: &str, uid: &str) -> ObjectMeta {
        let owner = OwnerReference {
            api_version: EtcdCluster::api_version(&()).into_owned(),
            kind: kind.into(),
            name: name.into(),
            uid: uid.into(),
            controller: Some(true),
            ..OwnerReference::default()
        };
        ObjectMeta {
            name: Some("db-peer".into()),
            labels: Some(Names::new(name).labels()),
            owner_references: Some(vec![owner]),
            ..ObjectMeta::default()
        }
    }

    fn ownerless(labels: &[(&str, &str)]) -> ObjectMeta {
        let labels = labels.iter().map(|(key, value)| (key.to_string(), value.to_string()));
        ObjectMeta {
            name: Some("db-peer".into()),
            labels: Some(labels.collect()),
            ..ObjectMeta::default()
        }
    }

    fn is_foreign(metadata: &ObjectMeta) -> bool {
        matches!(check("Service", metadata, DB), Err(Blocked::Foreign { .. }))
    }

    fn is_waited_for(metadata: &ObjectMeta) -> bool {
        matches!(check("Service", metadata, DB), Err(Blocked::Predecessor { .. }))
    }

    #[test]
    fn an_object_that_the_cluster_controls_is_its_own() {
        assert_eq!(check("Service", &owned_by("EtcdCluster", "db", "1"), DB), Ok(()));
    }

    #[test]
    fn an_object_of_an_earlier_cluster_of_the_name_is_waited_for() {
        assert!(is_waited_for(&owned_by("EtcdCluster", "db", "0")));
    }

    /// `db-peer` is the peer Service of `db`, and the client Service of `db-peer`.
    #[test]
    fn an_object_of_a_cluster_of_another_name_is_not_waited_for() {
        assert!(is_foreign(&owned_by("EtcdCluster", "db-peer", "0")));
    }

    #[test]
    fn an_etcd_cluster_of_another_operator_is_somebody_else() {
        let mut metadata = owned_by("EtcdCluster", "db", "0");
        for owner in metadata.owner_references.iter_mut().flatten() {
            owner.api_version = "operator.example.com/v1alpha1".into();
        }
        assert!(is_foreign(&metadata));
    }

    #[test]
    fn an_object_that_is_being_deleted_is_waited_for() {
        for own in [
            owned_by("EtcdCluster", "db", "1"),
            ownerless(&[("etcd.etcd.io/cluster", "db")]),
        ] {
            assert!(is_waited_for(&ObjectMeta {
                deletion_timestamp: Some(Time(Timestamp::UNIX_EPOCH)),
                ..own
            }));
        }
    }

    #[test]
    fn an_object_without_owner_is_the_clusters_by_its_own_label_only() {
        let left = ownerless(&[("etcd.etcd.io/cluster", "db")]);
        assert_eq!(check("Service", &left, DB), Ok(()));
        for labels in [
            &[("etcd.etcd.io/cluster", "other")][..],
            &[("app.kubernetes.io/name", "etcd"), ("app.kubernetes.io/instance", "db")],
            &[],
        ] {
            assert!(is_foreign(&ownerless(labels)), "{labels:?}");
        }
    }

    #[test]
    fn an_object_of_another_owner_is_foreign_whatever_its_labels_say() {
        assert!(is_foreign(&owned_by("Helm", "db", "1x")));
    }
}
