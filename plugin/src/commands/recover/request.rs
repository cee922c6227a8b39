//! Writes the request for a recovery to the birth record, and follows it.
//!
//! An agent recovers only the cluster that the record names. If the record was lost or is outdated, the request therefore names the
//! seat's cluster too.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::protocol::birth::{BirthRecord, Claim, Formed, Founding};
use muster_api::protocol::transport::Transport;
use muster_api::{HexId, Names};
use serde_json::{Map, json};

use super::survivors::Volume;
use crate::kubernetes::{ApiAccess, ask};
use crate::look::ClusterLook;
use crate::objects::{has_tls, merge};
use crate::patience::{LONGEST_STEP, Patience};
use crate::release::any_cluster;

/// Interval between polls of the recovery's progress.
const PAUSE: Duration = Duration::from_secs(1);
/// Number of polls within which a seat must start the recovery. Its agent reads the birth record every few seconds.
const LOOKS: usize = 60;

/// The birth record as it was read.
pub(crate) struct StoredRecord {
    pub(crate) record: BirthRecord,
    version: Option<String>,
}

pub(crate) async fn read(kubernetes: &ApiAccess, names: &Names) -> Result<StoredRecord> {
    let name = names.birth_record();
    let found = ask("read the birth record", kubernetes.api::<ConfigMap>().get_opt(&name)).await?;
    let found =
        found.with_context(|| format!("ConfigMap {name} is missing. See docs/troubleshooting/failure-modes.md"))?;
    let record = BirthRecord::from_data(&found.data.unwrap_or_default());
    Ok(StoredRecord {
        record: record.with_context(|| format!("cannot parse ConfigMap {name}"))?,
        version: found.metadata.resource_version,
    })
}

/// The bootstrap claim of a recovery that was requested and has not been abandoned.
pub(super) fn recovery_in_progress(record: &BirthRecord) -> Option<&Claim> {
    match &record.phase {
        Founding::Claimed(claim) if !record.predecessors.is_empty() && !record.is_given_up() => Some(claim),
        _ => None,
    }
}

/// The cluster whose recovery the record permits, once a successor that has yet to form is abandoned.
pub(super) fn recoverable(record: &BirthRecord) -> Option<HexId> {
    match record.phase {
        Founding::Formed(_) => record.cluster_id(),
        _ => record.predecessors.last().copied().or(record.cluster_id()),
    }
}

/// A clause about what a recovery of `cluster` gives up, besides the writes of that cluster's other members.
pub(super) fn losses(record: &BirthRecord, cluster: HexId) -> Option<String> {
    let effective = record.effective();
    let has_begun = match effective.phase {
        Founding::Formed(_) => true,
        Founding::Claimed(_) => !record.predecessors.is_empty(),
        Founding::Unclaimed => false,
    };
    if let Some(restore) = record.restore.as_ref().filter(|_| !has_begun) {
        return Some(format!(
            "gives up the restore from {restore}, which waits for this volume"
        ));
    }
    let other = effective
        .cluster_id()
        .filter(|_| recoverable(record) != Some(cluster))?;
    Some(format!(
        "gives up cluster {other}, which the birth record names, for cluster {cluster} on this volume"
    ))
}

/// The record that requests the recovery of `cluster` from the volume `chosen`.
fn requesting(record: &BirthRecord, cluster: HexId, chosen: &Volume, namespace: &str) -> BirthRecord {
    let mut next = record.clone();
    next.recover.clone_from(&chosen.outage);
    if recoverable(record) == Some(cluster) {
        next.abandoned = recovery_in_progress(record)
            .map(|claim| claim.cluster_id)
            .or(record.abandoned);
        return next;
    }
    next.phase = Founding::Formed(Formed {
        cluster_id: cluster,
        claim: None,
    });
    next.predecessors.extend(record.cluster_id());
    next.predecessors.retain(|id| *id != cluster);
    next.namespace = Some(namespace.to_owned());
    next.abandoned = None;
    next.restored_from = None;
    next.begun = false;
    next.with_own_token_key(chosen.own_token_key.then_some(cluster))
}

/// Writes the request, unless the record has changed since it was checked.
pub(super) async fn write(
    kubernetes: &ApiAccess,
    look: &ClusterLook,
    stored: &StoredRecord,
    (cluster, chosen): (HexId, &Volume),
) -> Result<()> {
    let mut next = requesting(&stored.record, cluster, chosen, &kubernetes.namespace);
    // Without the operator, only the agents write these, and the old quorum may return before one does.
    if look.cluster.spec.is_release && stored.record.cluster_id() != next.cluster_id() {
        next = next.with_peer_service(&look.names);
        if look.pods.values().any(has_tls) {
            next.transport = Transport::Tls;
        }
    }
    let (before, after) = (stored.record.to_data(), next.to_data());
    let changed = before
        .keys()
        .chain(after.keys())
        .filter(|key| before.get(*key) != after.get(*key));
    let data: Map<_, _> = changed.map(|key| (key.clone(), json!(after.get(key)))).collect();
    let patch = json!({ "metadata": { "resourceVersion": stored.version }, "data": data });
    let what = "write the recovery request to the birth record";
    merge(what, kubernetes.api::<ConfigMap>(), &look.names.birth_record(), patch).await
}

/// Waits until the successor of `cluster` has formed, and returns its ID.
pub(super) async fn follow(
    kubernetes: &ApiAccess,
    look: &ClusterLook,
    (cluster, chosen): (HexId, &Volume),
) -> Result<HexId> {
    let (name, seat) = (look.names.cluster(), &chosen.seat);
    let advice = "The recovery continues without this command. See docs/troubleshooting/disaster-recovery.md";
    let mut patience = Patience::new(LONGEST_STEP, advice.to_owned());
    let mut ignored = 0;
    loop {
        let record = read(kubernetes, &look.names).await?.record;
        match &record.phase {
            Founding::Formed(formed)
                if formed.cluster_id != cluster && record.predecessors.last() == Some(&cluster) =>
            {
                return Ok(formed.cluster_id);
            }
            Founding::Formed(_) if record.recover != chosen.outage => {
                bail!("{name} regained its quorum, so the recovery was cancelled")
            }
            _ => {}
        }
        let status = any_cluster(kubernetes, name).await?.status.unwrap_or_default();
        let entry = status.seats.into_iter().find(|entry| entry.name == *seat);
        let (outage, why) = entry.map(|entry| (entry.outage, entry.why)).unwrap_or_default();
        // The seat may have started the recovery, and so ended its outage, since the record was read.
        if read(kubernetes, &look.names).await?.record.recover.is_some() {
            // A different outage needs a new decision by the user: the quorum may have returned in between.
            ensure!(
                outage == chosen.outage,
                "{seat} did not start the recovery: its agent restarted, or the quorum returned briefly. Run {} again",
                look.kubectl.muster(&format!("recover {name}"))
            );
            ensure!(
                ignored < LOOKS,
                "{seat} has not started the recovery: {why}. See docs/troubleshooting/disaster-recovery.md"
            );
            ignored += 1;
        } else if outage.is_some() && outage == chosen.outage {
            // The seat's message still advises this command.
            patience.note(&format!("{seat}: stopping etcd"))?;
        } else {
            patience.note(&format!("{seat}: {why}"))?;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(text: &str) -> BirthRecord {
        let entries = text.split_whitespace().filter_map(|entry| entry.split_once('='));
        BirthRecord::from_data(&entries.map(|(key, value)| (key.into(), value.into())).collect()).unwrap()
    }

    const CLAIMED: &str = "phase=claimed clusterID=2 token=t seat=0 volume=v";

    #[test]
    fn the_request_makes_the_record_name_the_seats_cluster() {
        let chosen = Volume {
            outage: Some("o".into()),
            own_token_key: true,
            ..Volume::default()
        };
        let renamed = "phase=formed clusterID=1 namespace=ns ownTokenKeys=0000000000000001 recover=o";
        for (before, after) in [
            (
                "phase=formed clusterID=1",
                "phase=formed clusterID=1 recover=o".to_owned(),
            ),
            ("", renamed.to_owned()),
            ("restore=b abandoned=1", format!("{renamed} restore=b")),
            (
                "phase=formed clusterID=2 predecessors=1,3",
                format!("{renamed} predecessors=3,2"),
            ),
            (CLAIMED, format!("{renamed} predecessors=2")),
            (
                &format!("{CLAIMED} predecessors=1"),
                format!("{CLAIMED} predecessors=1 abandoned=2 recover=o"),
            ),
        ] {
            assert_eq!(
                requesting(&record(before), HexId(1), &chosen, "ns"),
                record(&after),
                "{before}"
            );
        }
    }

    #[test]
    fn a_recovery_gives_up_a_restore_that_waits_or_another_cluster_of_the_record() {
        for (text, words) in [
            ("", None),
            ("phase=formed clusterID=1 restore=b", None),
            ("phase=formed clusterID=2 abandoned=2", None),
            (&format!("{CLAIMED} predecessors=1 restore=b"), None),
            ("restore=b", Some("the restore from b")),
            (&format!("{CLAIMED} restore=b"), Some("the restore from b")),
            (
                "phase=formed clusterID=2 predecessors=1",
                Some("cluster 0000000000000002"),
            ),
        ] {
            let found = losses(&record(text), HexId(1));
            assert_eq!(found.is_some(), words.is_some(), "{text}: {found:?}");
            assert!(found.unwrap_or_default().contains(words.unwrap_or_default()), "{text}");
        }
    }

    #[test]
    fn an_abandoned_recovery_needs_a_new_order() {
        assert!(recovery_in_progress(&record(&format!("{CLAIMED} predecessors=1"))).is_some());
        assert!(recovery_in_progress(&record(&format!("{CLAIMED} predecessors=1 abandoned=2"))).is_none());
    }
}
