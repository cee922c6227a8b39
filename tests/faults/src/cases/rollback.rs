//! A cluster that serves and is rolled back, with the operator, its Job, and the person who orders it again after a failure.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use muster_agent::volume::wal;
use muster_api::protocol::birth::{BirthRecord, Founding, key};
use muster_api::protocol::rollback::record::{REQUEST, Request, State};
use tokio::time::timeout;

use super::restore::{self, PATIENCE, PAUSE};
use super::seam::Seam;
use crate::cluster::templates::TakenSnapshot;
use crate::cluster::{Cluster, etcd, judge};
use crate::stage::door;
use crate::stage::gate::{Caught, Verdict};
use crate::wait::{secs, until};

/// A key that is written after the snapshot.
const MISTAKE: &str = "mistake";
/// The time within which a rollback is done, if its first switch times out.
const LASTS: Duration = secs(120);

/// Makes the mistake, and then orders rollbacks from seat 0 until one is done.
pub(crate) async fn keep_ordering(cluster: &Rc<Cluster>, snapshot: &Rc<TakenSnapshot>) -> Result<()> {
    let (_, leader) = cluster.leader().await?;
    etcd::connect(leader).await?.put(MISTAKE, "yes", None).await?;
    let (cluster, snapshot) = (cluster.clone(), snapshot.clone());
    tokio::task::spawn_local(async move {
        cluster.objects.announce_rollback(true);
        while !cluster.is_over() && done(&cluster).is_err() {
            if let Some(record) = cluster.objects.birth_record() {
                _ = timeout(PATIENCE, attend(&cluster, &record, &snapshot.file)).await;
            }
            tokio::time::sleep(PAUSE).await;
        }
        cluster.objects.announce_rollback(false);
    });
    Ok(())
}

async fn attend(cluster: &Cluster, record: &BirthRecord, snapshot: &[u8]) -> Result<()> {
    let request = record.rollback_request();
    let progress = record.rollback_progress();
    let progress = progress.filter(|progress| request.as_ref().is_some_and(|request| request.id == progress.id));
    match (request, progress.map(|progress| progress.state), &record.phase) {
        (Some(request), None, _) => restore::hand_in(cluster, &request.path(), snapshot).await?,
        (None, ..) | (_, Some(State::Failed), _) => {
            let request = Request {
                id: format!("{:08x}", rand::random::<u32>()),
                cluster_id: record.cluster_id().context("the record names no cluster")?,
                seat: 0,
                source: "a snapshot".into(),
                expires: "2200-01-01T00:00:00Z".parse()?,
            };
            cluster.gate.note("an administrator orders a rollback");
            cluster.objects.patch_birth(REQUEST, &request.to_json());
        }
        (_, _, Founding::Claimed(claim)) if !record.is_given_up() => {
            let report = judge::agent_report(cluster.pod(0)?.address).await?;
            if report["volume"].as_str() != claim.volume.as_deref() {
                cluster
                    .gate
                    .note("the founder's volume is lost, and an administrator gives up its cluster");
                cluster
                    .objects
                    .patch_birth(key::ABANDONED, &claim.cluster_id.to_string());
            }
        }
        _ => {}
    }
    Ok(())
}

/// Lets `etcdutl` fail. When the next order has come as far, the first must have failed with that cause and left no files, and
/// the same etcd processes must still serve.
pub(crate) async fn fails_harmlessly(cluster: &Rc<Cluster>, etcdutl: Caught, verdict: Verdict) -> Result<()> {
    let processes = || [0, 1, 2].map(|seat| cluster.etcd_process(seat).map(|process| process.0));
    let (before, next) = (processes(), Seam::Making.arm(cluster, 0));
    etcdutl.release(verdict);
    let next = next.seen(cluster, 0, secs(30)).await;
    let progress = cluster
        .objects
        .birth_record()
        .and_then(|record| record.rollback_progress());
    ensure!(
        progress
            .as_ref()
            .is_some_and(|it| it.state == State::Failed && it.message.contains(door::REFUSED)),
        "etcdutl has failed, and the progress is {progress:?}"
    );
    let after = processes();
    ensure!(
        after == before && !after.contains(&None),
        "etcd was {before:?}, and is {after:?}"
    );
    let (_, leader) = cluster.leader().await?;
    ensure!(
        !etcd::range(leader, MISTAKE).await?.is_empty(),
        "the old cluster's data is gone"
    );
    etcd::connect(leader).await?.put(MISTAKE, "again", None).await?;
    let staged = std::fs::read_dir(cluster.volumes.borrow_mut().of(0)?.join("staged"))?.count();
    ensure!(staged == 1, "{staged} requests have staged files");
    next?.context("the next etcdutl is not held")?.release(Verdict::Pass);
    Ok(())
}

fn done(cluster: &Cluster) -> Result<BirthRecord> {
    let record = cluster.objects.birth_record().context("there is no birth record")?;
    let progress = record.rollback_progress();
    ensure!(
        progress.as_ref().is_some_and(|it| it.state == State::Done),
        "its progress is {progress:?}"
    );
    Ok(record)
}

/// Waits for a rollback to be done, and checks what the new cluster and its founder have. Returns the clusters before it.
pub(crate) async fn is_done(cluster: &Cluster) -> Result<Vec<u64>> {
    let record = until("the rollback", LASTS, async || done(cluster)).await?;
    let source = record.restored_from.context("the record has no restoredFrom")?.source;
    ensure!(source == "a snapshot", "the cluster is restored from {source}");
    let found = until("a read", secs(30), async || {
        etcd::range(cluster.pod(0)?.address, MISTAKE).await
    })
    .await?;
    ensure!(found.is_empty(), "a key that is newer than the snapshot is still there");
    let archive = cluster.volumes.borrow_mut().of(0)?.join("archive");
    let mut kept = std::fs::read_dir(archive)?.flatten().map(|entry| entry.path());
    let kept = kept.find(|path| path.to_string_lossy().ends_with("-rolled-back"));
    let kept = wal::read_metadata(&kept.context("the founder has archived nothing")?.join("data"))?;
    let before: Vec<u64> = record.predecessors.iter().map(|id| id.0).collect();
    ensure!(
        kept.map(|kept| kept.cluster_id).as_ref() == before.last(),
        "the archive has {kept:?}"
    );
    Ok(before)
}
