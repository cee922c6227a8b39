//! A quorum that is lost for good, and the person who orders to go on from what is left.
//!
//! Seat 0 has lost its volume. Seat 1 is only cut off: it comes back with its old data when the cluster has gone on without it.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use muster_api::protocol::birth::{Formed, Founding, key};
use rustix::process::Signal;

use super::seam::{Armed, Seam};
use crate::cluster::Cluster;
use crate::fake_kubernetes::CLUSTER;
use crate::stage::gate::{Caught, Party, Verdict};
use crate::stage::processes::ended;
use crate::wait::{secs, until};

/// The pause between two looks of that person.
const PAUSE: Duration = Duration::from_millis(300);

/// Takes the quorum away.
pub(crate) async fn lose_quorum(cluster: &Rc<Cluster>) -> Result<()> {
    cluster.lose_pod(1, |_| ()).await?;
    cluster.lose_pod(0, |volumes| drop(volumes.lose(0))).await
}

/// Orders to go on from the data of `seat`, again if it has forgotten the outage, and brings the others back in the end.
pub(crate) fn keep_ordering(cluster: &Rc<Cluster>, seat: u32) {
    let cluster = cluster.clone();
    tokio::task::spawn_local(async move {
        while !cluster.is_over() {
            tokio::time::sleep(PAUSE).await;
            let Some(record) = cluster.objects.birth_record() else {
                continue;
            };
            if !record.predecessors.is_empty() && matches!(record.phase, Founding::Formed(_)) {
                cluster.gate.note("the cluster has gone on, and seat 1 comes back");
                _ = cluster.ensure_pods();
                return;
            }
            let outage = outage_of(&cluster, seat);
            if record.predecessors.is_empty() && outage.is_some() && outage != record.recover {
                cluster.gate.note("a person orders to recover the cluster");
                cluster.objects.patch_birth(key::RECOVER, &outage.unwrap_or_default());
            }
        }
    });
}

/// Brings seat 1 back after the agent of `seat` has decided to stop etcd, and before etcd stops. The two members serve, but
/// neither agent can withdraw the claim meanwhile.
pub(crate) async fn serve_unnoticed(cluster: &Rc<Cluster>, seat: u32, claimed: Caught) -> Result<()> {
    let pod = cluster.pod(seat)?;
    let agent = pod.worker().context("no agent runs")?;
    // This pauses only the launcher.
    pod.etcd.signal(Signal::STOP);
    let told = Seam::Line("told etcd to stop").arm(cluster, seat);
    claimed.release(Verdict::Pass);
    told.seen(cluster, seat, secs(30)).await?;
    // The agent logs the order before it has sent it, and repeats it.
    let repeated = Seam::Line("told etcd to stop").arm(cluster, seat);
    repeated.seen(cluster, seat, secs(30)).await?;
    agent.signal(Signal::STOP);
    cluster.gate.set_cut(Party::Seat(1), Party::Api, true);
    cluster.start_pod(1)?;
    until("the old cluster to serve", secs(60), async || cluster.leader().await).await?;
    let etcd = pod.etcd_process().context("no etcd runs")?;
    pod.etcd.signal(Signal::CONT);
    ended(&[etcd]).await?;
    let decided = cluster
        .gate
        .trap(move |passage| passage.from == Party::Seat(seat) && passage.what.starts_with("start etcd"));
    agent.signal(Signal::CONT);
    // Dropping the passage lets etcd or `etcdutl` start.
    Armed::Held(decided).seen(cluster, seat, secs(30)).await?;
    cluster.gate.set_cut(Party::Seat(1), Party::Api, false);
    Ok(())
}

/// Brings seat 1 back, and writes its agent's withdrawal of the claim just ahead of `begun`.
pub(crate) fn withdraw_first(cluster: &Cluster, begin: Caught) -> Result<()> {
    let mut record = cluster.objects.birth_record().context("there is no birth record")?;
    let cluster_id = record.predecessors.pop().context("no recovery is claimed")?;
    record.phase = Founding::Formed(Formed {
        cluster_id,
        claim: None,
    });
    record.snapshot = None;
    cluster.objects.store_birth(serde_json::to_value(record.to_data())?);
    begin.release(Verdict::Pass);
    cluster.start_pod(1)
}

/// The name that a seat has given to its time without a leader, as everybody can read it.
fn outage_of(cluster: &Cluster, seat: u32) -> Option<String> {
    let name = format!("{CLUSTER}-{seat}");
    let object = cluster.objects.etcd_cluster();
    let mut seats = object["status"]["seats"].as_array()?.iter();
    let seat = seats.find(|entry| entry["name"] == name.as_str())?;
    seat["outage"].as_str().map(str::to_owned)
}
