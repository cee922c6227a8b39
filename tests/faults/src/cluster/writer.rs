//! Runs a writer against whichever pod answers, and checks at the end that every acknowledged write is there.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use muster_test_support::writer::{Writer, Writes};
use muster_test_support::written;

use super::Cluster;
use super::etcd::{at, range};
use crate::wait::{secs, until};

/// The interval between two writes.
const INTERVAL: Duration = Duration::from_millis(20);

/// Starts a writer that turns to the next pod after each failure.
pub(crate) fn start_writer(cluster: &Rc<Cluster>) -> Writer {
    let cluster = cluster.clone();
    let address = move |failures: usize| {
        let places = cluster.places();
        let (_, address) = places.get(failures % places.len().max(1)).context("there is no pod")?;
        Ok(at(*address))
    };
    // Avoids the keys of an earlier writer on the same data.
    Writer::start(address, u64::from(rand::random::<u32>()) * 1_000_000, INTERVAL)
}

/// Waits for a write from now on, stops, and reads every acknowledged write back.
pub(crate) async fn check_writes(writer: Writer, cluster: &Cluster) -> Result<Writes> {
    writer.next_write(secs(30)).await?;
    let writes = writer.stop().await?;
    let (_, leader) = until("a leader to read from", secs(30), async || cluster.leader().await).await?;
    let found = until("all writes to be read", secs(30), async || {
        range(leader, written::PREFIX).await
    })
    .await?;
    written::nothing_is_lost(&writes.acknowledged, &found)?;
    Ok(writes)
}
