//! Updates the StatefulSet's volume claim template, from which the seat's next PVC is created. The template is
//! immutable, so the plugin deletes the StatefulSet, orphaning its pods, and the operator recreates it from the spec.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use kube::api::{DeleteParams, PropagationPolicy};
use muster_api::crd::conditions::STALLED;
use muster_api::crd::sizes::{DEFAULT_VOLUME_SIZE, MAX_SIZE};
use muster_api::protocol::workload::VERSION;
use muster_api::quantity;
use muster_api::values::version::Version;

use crate::gate::exactly;
use crate::kubernetes::{ApiAccess, ask};
use crate::look::ClusterLook;
use crate::objects::{ClusterObject, pvc, stateful_set};
use crate::output::tell;
use crate::text::bytes;

/// Timeout for the operator to recreate the StatefulSet, and the interval between polls.
const PATIENCE: Duration = Duration::from_secs(90);
const PAUSE: Duration = Duration::from_millis(300);
/// Minimum size of etcd's WAL, in bytes: five retained files of 64 MB and the preallocated next one.
const LOG: u64 = 6 * 64_000_000;

/// Returns the StatefulSet if it must be recreated before the PVC `claim` is.
///
/// # Errors
/// The new volume would be too small, or the operator would not recreate the StatefulSet.
pub(super) async fn outdated(kubernetes: &ApiAccess, look: &ClusterLook, claim: &str) -> Result<Option<StatefulSet>> {
    let Some(set) = stateful_set(kubernetes, &look.names)
        .await?
        .filter(|_| !look.cluster.spec.is_release)
    else {
        return Ok(None);
    };
    let claims = (0..MAX_SIZE.cast_unsigned()).map(|seat| pvc(kubernetes, &look.names, seat));
    let claims: Vec<_> = try_join_all(claims).await?.into_iter().flatten().collect();
    let databases = look.detail.figures().map(|figures| figures.database_bytes);
    let has = claims.iter().find(|found| found.name_any() == claim).and_then(asked);
    if !is_outdated(&look.cluster, &set, has, databases.max().unwrap_or(0))? {
        return Ok(None);
    }
    comes_back(&look.cluster, &set, &claims).context("the StatefulSet must be recreated to apply spec.storage")?;
    Ok(Some(set))
}

/// The storage that a PVC requests, in bytes.
fn asked(claim: &PersistentVolumeClaim) -> Option<f64> {
    quantity(
        &claim
            .spec
            .as_ref()?
            .resources
            .as_ref()?
            .requests
            .as_ref()?
            .get("storage")?
            .0,
    )
}

/// Whether the template would give a volume that differs from the spec to a seat whose PVC requests `has` bytes. A PVC
/// that was expanded to the wanted size before will be expanded again.
fn is_outdated(cluster: &ClusterObject, set: &StatefulSet, has: Option<f64>, database: u64) -> Result<bool> {
    let Some(template) = set
        .spec
        .as_ref()
        .and_then(|spec| spec.volume_claim_templates.as_ref()?.first())
    else {
        return Ok(false);
    };
    let storage = &cluster.spec.storage;
    let size = storage.size.as_deref().unwrap_or(DEFAULT_VOLUME_SIZE);
    // A defragmentation needs space for a copy of the database.
    let (wanted, needed) = (quantity(size), 2 * database + LOG);
    ensure!(
        has <= wanted || Some(needed as f64) <= wanted,
        "a volume of {size} is too small for the database, its copy during defragmentation and the WAL. Set \
         spec.storage.size to {} or more",
        bytes(needed)
    );
    let class = template.spec.as_ref().and_then(|spec| spec.storage_class_name.clone());
    let grows = asked(template) < wanted && has == wanted;
    Ok(class != storage.storage_class_name || !(asked(template) == wanted || grows))
}

/// Checks that the operator would recreate the StatefulSet at once, and that deleting it loses no state.
fn comes_back(cluster: &ClusterObject, set: &StatefulSet, claims: &[PersistentVolumeClaim]) -> Result<()> {
    let (spec, status) = (&cluster.spec, cluster.status.clone().unwrap_or_default());
    ensure!(
        status.observed_generation == cluster.metadata.generation,
        "the operator has not reconciled the latest spec yet. Try again"
    );
    let stalled = status.conditions.iter().any(|condition| condition.type_ == STALLED);
    ensure!(
        !spec.paused && !stalled,
        "the cluster is paused or stalled. Unpause it, or resolve its Stalled condition"
    );
    // The StatefulSet holds back a new version until the pre-upgrade backup exists and all members can start with it.
    let version = |text: Option<&String>| text?.parse::<Version>().ok();
    let wanted = version(spec.version.as_ref()).or_else(|| Version::of_image(spec.image.as_ref()?));
    // A cluster that has never run has only a target.
    let changes = status.version.is_some() && status.target_version.is_some();
    ensure!(
        !changes && (wanted.is_none() || wanted == version(set.annotations().get(VERSION))),
        "an etcd version change is in progress. Wait for it to finish, or revert spec.storage"
    );
    for claim in claims {
        let name = claim.name_any();
        ensure!(
            claim.metadata.deletion_timestamp.is_none(),
            "PVC {name} is being deleted. Follow the VolumeTerminating condition first"
        );
    }
    Ok(())
}

/// Deletes the StatefulSet and waits until its replacement has adopted the pods. The pods keep running.
///
/// # Errors
/// The operator does not recreate the StatefulSet.
pub(super) async fn renew(kubernetes: &ApiAccess, look: &ClusterLook, old: &StatefulSet) -> Result<()> {
    let name = look.names.stateful_set();
    tell(&format!(
        "Recreating StatefulSet {name} to apply spec.storage; its pods keep running"
    ));
    let orphaning = DeleteParams {
        propagation_policy: Some(PropagationPolicy::Orphan),
        ..exactly(old.uid())
    };
    let sets = kubernetes.api::<StatefulSet>();
    ask(&format!("delete {name}"), sets.delete(name, &orphaning)).await?;
    let renewed = async {
        loop {
            let new = stateful_set(kubernetes, &look.names)
                .await?
                .filter(|set| set.uid() != old.uid());
            if new
                .and_then(|set| set.status)
                .is_some_and(|status| status.replicas >= look.cluster.spec.size)
            {
                return Ok(());
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    let renewed = tokio::time::timeout(PATIENCE, renewed).await.ok();
    renewed.with_context(|| {
        format!(
            "StatefulSet {name} was not recreated with all its pods. Check that the operator is running, and try again"
        )
    })?
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    fn cluster(spec: Value) -> ClusterObject {
        from_value(json!({ "metadata": { "generation": 2 }, "spec": spec, "status": { "observedGeneration": 2 } }))
            .unwrap()
    }

    /// A StatefulSet of etcd 3.6.16 with a volume claim template of 8 GiB.
    fn set() -> StatefulSet {
        let claim = json!({ "spec": { "resources": { "requests": { "storage": "8Gi" } } } });
        from_value(json!({ "metadata": { "annotations": { VERSION: "3.6.16" } }, "spec": { "volumeClaimTemplates": [claim] } })).unwrap()
    }

    #[test]
    fn the_stateful_set_stays_unless_the_seat_would_get_the_wrong_volume() {
        for (storage, has, outdated) in [
            (json!({}), "8Gi", Some(false)),
            (json!({ "size": "20Gi" }), "20Gi", Some(false)),
            (json!({ "size": "20Gi" }), "8Gi", Some(true)),
            (json!({ "size": "20Gi" }), "100Gi", Some(true)),
            (json!({ "size": "4Gi" }), "8Gi", Some(true)),
            (json!({ "storageClassName": "fast" }), "8Gi", Some(true)),
            (json!({ "size": "2Gi" }), "8Gi", None),
        ] {
            let found = is_outdated(&cluster(json!({ "storage": storage })), &set(), quantity(has), 1 << 30);
            assert_eq!(found.ok(), outdated, "{storage} from {has}");
        }
    }

    #[test]
    fn a_stateful_set_that_would_not_be_recreated_unchanged_is_not_deleted() {
        let mut steady = cluster(json!({ "version": "v3.6.16" }));
        comes_back(&steady, &set(), &[]).unwrap();
        for spec in [
            json!({ "paused": true }),
            json!({ "version": "3.7.3" }),
            json!({ "image": "etcd:v3.7.3" }),
        ] {
            assert!(comes_back(&cluster(spec.clone()), &set(), &[]).is_err(), "{spec}");
        }
        let going = from_value(json!({ "metadata": { "deletionTimestamp": "2027-01-01T00:00:00Z" } })).unwrap();
        assert!(comes_back(&steady, &set(), &[going]).is_err());
        steady.metadata.generation = Some(3);
        assert!(comes_back(&steady, &set(), &[]).is_err());
    }
}
