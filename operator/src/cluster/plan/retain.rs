//! Removes the owner references that would delete the data with the EtcdCluster although the spec retains it.
//!
//! This serves reconciliations that stop before the PVCs are updated. A user may set `storage.whenDeleted` to `Retain`
//! on a paused or invalid cluster, and delete the cluster next.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use muster_api::crd::cluster::Retention;

use super::pvcs::PvcUpdate;
use crate::cluster::observe::ObservedCluster;

/// The objects from which the EtcdCluster's owner reference is removed.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct RetainPlan {
    pub(crate) pvcs: Vec<PvcUpdate>,
    /// The birth record's metadata, with the remaining owner references. The Secrets are released along with it.
    pub(crate) record: Option<ObjectMeta>,
}

impl RetainPlan {
    /// Finds the objects. The plan is empty unless the spec retains the data.
    pub(crate) fn plan(observed: &ObservedCluster) -> Self {
        let (spec, metadata) = (&observed.cluster.spec, &observed.cluster.metadata);
        let Some(uid) = metadata.uid.as_deref() else {
            return Self::default();
        };
        if spec.storage.ephemeral.is_some() || spec.storage.when_deleted() == Retention::Delete {
            return Self::default();
        }
        let pvcs = observed.pvcs.iter().filter(|pvc| !pvc.deleted);
        let record = observed.record.as_ref().map(|record| &record.metadata);
        Self {
            pvcs: pvcs
                .filter_map(|pvc| {
                    Some(PvcUpdate {
                        name: pvc.name.clone(),
                        resource_version: pvc.resource_version.clone(),
                        owners: without(&pvc.owners, uid)?,
                        ..PvcUpdate::default()
                    })
                })
                .collect(),
            record: record.and_then(|record| {
                let owners = without(record.owner_references.as_deref()?, uid)?;
                Some(ObjectMeta {
                    owner_references: Some(owners),
                    ..record.clone()
                })
            }),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The owner references without that of `uid`; `None` if it is not among them.
fn without(owners: &[OwnerReference], uid: &str) -> Option<Vec<OwnerReference>> {
    let others: Vec<OwnerReference> = owners.iter().filter(|owner| owner.uid != uid).cloned().collect();
    (others.len() < owners.len()).then_some(others)
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::ConfigMap;
    use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};

    use super::*;
    use crate::cluster::observe::PvcView;

    fn owned() -> Vec<OwnerReference> {
        let owner = |uid: &str| OwnerReference {
            uid: uid.into(),
            ..OwnerReference::default()
        };
        vec![owner("db"), owner("backup")]
    }

    /// A cluster that owns a PVC and its birth record, as with `Delete`.
    fn observed(change: impl FnOnce(&mut EtcdClusterSpec)) -> ObservedCluster {
        let mut cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(1));
        cluster.metadata.uid = Some("db".into());
        change(&mut cluster.spec);
        let mut record = ConfigMap::default();
        record.metadata.owner_references = Some(owned());
        ObservedCluster {
            cluster,
            set: None,
            record: Some(record),
            pods: Vec::new(),
            pvcs: vec![PvcView {
                labelled: true,
                owners: owned(),
                ..PvcView::default()
            }],
            revision: None,
            obstacles: Default::default(),
            legacy_selector: false,
        }
    }

    #[test]
    fn what_the_spec_keeps_does_not_end_with_the_cluster_even_if_it_is_paused_or_wrong() {
        let paused = |spec: &mut EtcdClusterSpec| spec.paused = true;
        let wrong = |spec: &mut EtcdClusterSpec| spec.version = Some("1".into());
        for change in [paused, wrong] {
            let release = RetainPlan::plan(&observed(change));
            let uids = |owners: &[OwnerReference]| owners.iter().map(|owner| owner.uid.clone()).collect::<Vec<_>>();
            assert_eq!(uids(&release.pvcs[0].owners), ["backup"]);
            assert_eq!(uids(&release.record.unwrap().owner_references.unwrap()), ["backup"]);
        }
        let deletes = |spec: &mut EtcdClusterSpec| spec.storage.when_deleted = Some(Retention::Delete);
        assert!(RetainPlan::plan(&observed(deletes)).is_empty());
        let mut free = observed(paused);
        free.pvcs[0].owners.clear();
        free.record = None;
        assert!(RetainPlan::plan(&free).is_empty());
    }
}
