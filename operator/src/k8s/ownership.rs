//! Objects that have a name of the cluster: those of somebody else are
//! reported, and never touched. No client.
//!
//! ```text
//!   controller                             label of the cluster
//!   this EtcdCluster                       any                    ours
//!   an earlier EtcdCluster of this name    any                    goes with it: waited for
//!   anything else                          any                    somebody else's
//!   none                                   yes                    ours: left behind by an EtcdCluster, or of a manifest
//!   none                                   no                     somebody else's
//! ```

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use muster_api::Reason;
use muster_api::cluster::is_etcd_cluster;
use muster_api::names::{CLUSTER_LABEL, Names};

/// The EtcdCluster on whose behalf objects are looked at.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClusterIdentity<'a> {
    pub(crate) name: &'a str,
    pub(crate) uid: &'a str,
}

/// An object in the way.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Blocked {
    /// The object belongs to somebody else, or to nobody.
    #[error("{kind} {name} exists and does not belong to this EtcdCluster; {advice}")]
    Foreign {
        kind: &'static str,
        name: String,
        /// The way out, for a person.
        advice: &'static str,
    },
    /// The StatefulSet may be the cluster's, and cannot become what the spec asks for.
    #[error("StatefulSet {name} cannot be used: {problem}")]
    Unfit {
        name: String,
        /// The cause, and the way out for a person.
        problem: String,
    },
    /// The object is being deleted, or the earlier EtcdCluster of this name
    /// that it belonged to was deleted.
    #[error("{kind} {name} is still being deleted; work goes on when it is gone")]
    Predecessor { kind: &'static str, name: String },
}

impl Blocked {
    /// The reason in a condition.
    pub(crate) fn reason(&self) -> Reason {
        match self {
            Self::Foreign { .. } | Self::Unfit { .. } => Reason::ForeignObject,
            Self::Predecessor { .. } => Reason::WaitingForDeletion,
        }
    }
}

impl ClusterIdentity<'_> {
    /// True of an owner that was deleted: no two EtcdClusters have one name at a time.
    pub(crate) fn succeeds(self, owner: &OwnerReference) -> bool {
        is_etcd_cluster(owner) && owner.name == self.name && owner.uid != self.uid
    }
}

/// Refuses an object that is not the cluster's.
///
/// # Errors
/// The object belongs to somebody else, or is being deleted.
pub(crate) fn check(kind: &'static str, metadata: &ObjectMeta, cluster: ClusterIdentity<'_>) -> Result<(), Blocked> {
    let name = metadata.name.clone().unwrap_or_default();
    let advice = match controller(metadata) {
        Some(owner) if cluster.succeeds(owner) => return Err(Blocked::Predecessor { kind, name }),
        Some(owner) if owner.uid != cluster.uid => "give the EtcdCluster another name",
        None if !is_labelled(metadata, cluster.name) => "delete it, or give the EtcdCluster another name",
        _ if metadata.deletion_timestamp.is_some() => return Err(Blocked::Predecessor { kind, name }),
        _ => return Ok(()),
    };
    Err(Blocked::Foreign { kind, name, advice })
}

/// The owner that manages an object, if one does.
pub(crate) fn controller(metadata: &ObjectMeta) -> Option<&OwnerReference> {
    let mut owners = metadata.owner_references.iter().flatten();
    owners.find(|owner| owner.controller == Some(true))
}

/// True if `owner` controls the object, or if the object has no controller and `label` names the owner, as after a restore by
/// Velero.
pub(crate) fn belongs_to(object: &ObjectMeta, owner: &ObjectMeta, label: &str) -> bool {
    match controller(object) {
        Some(controller) => Some(&controller.uid) == owner.uid.as_ref(),
        None => object.labels.as_ref().and_then(|labels| labels.get(label)) == owner.name.as_ref(),
    }
}

/// True of a StatefulSet of that name: of Kubernetes' own, as others have a kind of this name, too.
pub(crate) fn is_stateful_set(owner: &OwnerReference, name: &str) -> bool {
    owner.kind == "StatefulSet" && owner.api_version.starts_with("apps/") && owner.name == name
}

/// True if an object has the label of the cluster of that name, or only the labels of format version 1.
pub(crate) fn is_labelled(metadata: &ObjectMeta, cluster: &str) -> bool {
    let label = metadata.labels.as_ref().and_then(|labels| labels.get(CLUSTER_LABEL));
    label.map_or_else(|| has_v1_labels(metadata, &Names::new(cluster)), |name| name == cluster)
}

/// True if an object has the labels that format version 1 gave to the objects of the cluster.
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
    use muster_api::cluster::EtcdCluster;
    use muster_api::names::Names;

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
