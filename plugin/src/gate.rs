//! Gathers the facts for the [gate](muster_api::gate), and deletes what it permits.

use std::collections::BTreeMap;

use anyhow::{Result, anyhow};
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, Preconditions};
use muster_api::HexId;
use muster_api::gate::{Act, Copies, Facts, Holders, Permit, Permits, PodFacts, PvcFacts};

use crate::kubernetes::{ApiAccess, ask, is_missing};
use crate::look::ClusterLook;
use crate::objects::is_ready;

/// The copies of the cluster's data, as far as `pvcs` shows them.
pub(crate) fn copies(look: &ClusterLook, holders: Holders, pvcs: &BTreeMap<u32, PersistentVolumeClaim>) -> Copies {
    let pod = |pod: &Pod| {
        let figures = look.detail.seat(&pod.name_any()).and_then(|line| line.etcd.as_ref());
        PodFacts {
            uid: pod.uid().unwrap_or_default(),
            scheduled: pod.spec.as_ref().is_some_and(|spec| spec.node_name.is_some()),
            ready: is_ready(pod),
            terminating: pod.metadata.deletion_timestamp.is_some(),
            has_leader: figures.is_some_and(|figures| figures.leader != HexId(0) && !figures.learner),
            sound: look.detail.is_sound(&pod.name_any()),
        }
    };
    let pvc = |pvc: &PersistentVolumeClaim| PvcFacts {
        uid: pvc.uid().unwrap_or_default(),
        // A volume that is being restored from a snapshot counts as well.
        bound: pvc
            .spec
            .as_ref()
            .is_some_and(|spec| spec.volume_name.is_some() || spec.data_source_ref.is_some()),
        terminating: pvc.metadata.deletion_timestamp.is_some(),
    };
    let status = &look.cluster.status.clone().unwrap_or_default();
    Copies::new(&Facts {
        names: &look.names,
        status,
        ephemeral: look.cluster.spec.storage.ephemeral.is_some(),
        replicas: look.cluster.spec.seats(),
        holders,
        superseded: status.rollback.as_ref().is_some_and(|it| it.phase.is_under_way()),
        pods: look.pods.iter().map(|(seat, it)| (*seat, pod(it))).collect(),
        pvcs: pvcs.iter().map(|(seat, it)| (*seat, pvc(it))).collect(),
    })
}

/// Asks the gate for permits. `pvcs` needs only the PVC that the act deletes: a pod without an entry counts as holding
/// the data.
///
/// # Errors
/// The act would lose the last copy of the data, or a quorum of copies. The message says how to continue.
pub(crate) fn permit(
    look: &ClusterLook,
    holders: Holders,
    pvcs: &BTreeMap<u32, PersistentVolumeClaim>,
    act: Act,
) -> Result<Permits> {
    let copies = copies(look, holders, pvcs);
    copies.permit(act).map_err(|hold| {
        let scaled = if look.cluster.spec.is_release {
            "scale statefulset"
        } else {
            "scale etcdcluster.etcd.etcd.io"
        };
        let command = |arguments: &str| {
            look.kubectl
                .command(&arguments.replace("scale etcdcluster.etcd.etcd.io", scaled))
        };
        let advice = copies.advice(&hold, &|arguments| format!("`{}`", command(arguments)));
        anyhow!("{}. {}", copies.cause(&hold), advice.trim_end_matches('.'))
    })
}

/// Deletes the permitted pod or PVC, but not another object that has since taken its name.
///
/// # Errors
/// The API server refuses.
pub(crate) async fn delete<K>(kubernetes: &ApiAccess, permit: Option<&Permit<K>>) -> Result<()>
where
    K: kube::Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    K: Clone + std::fmt::Debug + serde::de::DeserializeOwned,
{
    let Some(permit) = permit else { return Ok(()) };
    let (api, exactly) = (kubernetes.api::<K>(), exactly(Some(permit.uid().to_owned())));
    let deleted = async {
        match api.delete(permit.name(), &exactly).await {
            // A conflict means that the object is gone and another one has its name.
            Err(kube::Error::Api(status)) if status.code == 409 => Ok(()),
            Err(error) if is_missing(&error) => Ok(()),
            deleted => deleted.map(drop),
        }
    };
    ask(&format!("delete {}", permit.name()), deleted).await
}

/// The parameters that delete only the object with this UID.
pub(crate) fn exactly(uid: Option<String>) -> DeleteParams {
    DeleteParams::default().preconditions(Preconditions {
        uid,
        resource_version: None,
    })
}
