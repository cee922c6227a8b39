//! A quorum that is lost for good, and the person who orders to go on from what is left.
//!
//! Seat 0 has lost its volume. Seat 1 is only cut off: it comes back with its old data when the cluster has gone on without it.

use std::rc::Rc;
use std::time::Duration;

use anyhow::Result;
use muster_api::protocol::birth::{Founding, key};

use crate::cluster::Cluster;
use crate::fake_kubernetes::CLUSTER;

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
        let mut was_claimed = false;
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
            was_claimed |= !record.predecessors.is_empty();
            // A quorum that returns for a moment cancels the recovery, even if `seat` has just archived its data.
            let outage = outage_of(&cluster, seat).or_else(|| outage_of(&cluster, 1).filter(|_| was_claimed));
            if record.predecessors.is_empty() && outage.is_some() && outage != record.recover {
                cluster.gate.note("a person orders to recover the cluster");
                cluster.objects.patch_birth(key::RECOVER, &outage.unwrap_or_default());
            }
        }
    });
}

/// The name that a seat has given to its time without a leader, as everybody can read it.
fn outage_of(cluster: &Cluster, seat: u32) -> Option<String> {
    let name = format!("{CLUSTER}-{seat}");
    let object = cluster.objects.etcd_cluster();
    let mut seats = object["status"]["seats"].as_array()?.iter();
    let seat = seats.find(|entry| entry["name"] == name.as_str())?;
    seat["outage"].as_str().map(str::to_owned)
}
