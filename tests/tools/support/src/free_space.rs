//! Databases that are mostly free space, and clients that notice if they are defragmented.

use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, DeleteOptions};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use crate::etcd::connect;

/// The beginning of the keys of large values, and the bytes of one.
const LARGE: &str = "large/";
const VALUE: usize = 1_000_000;
/// The patience of a client with one write: an API server of Kubernetes has more.
const PATIENCE: Duration = Duration::from_secs(5);
/// The pause between two writes.
const PAUSE: Duration = Duration::from_millis(20);

/// Writes so many values of a megabyte, and has etcd forget nine of ten.
///
/// # Errors
/// etcd refuses, or does not answer.
pub async fn leave_free_space(client: &mut Client, values: usize) -> Result<()> {
    for n in 0..values {
        // The last digit comes first, so that one range has nine of ten.
        let key = format!("{LARGE}{}/{n}", n % 10);
        client
            .put(key, vec![b'x'; VALUE], None)
            .await
            .context("a large value")?;
    }
    let nine_of_ten = DeleteOptions::new().with_range(format!("{LARGE}9"));
    let deleted = client.delete(LARGE, Some(nine_of_ten)).await?;
    let revision = deleted.header().context("an answer without a header")?.revision();
    client.compact(revision, None).await?;
    Ok(())
}

/// Writes by way of a member, and checks that it has forgotten what it was told to: etcd does that in the background, and is slow meanwhile.
///
/// # Errors
/// It still has more than so many megabytes, or does not answer.
pub async fn has_forgotten(address: &str, megabytes: i64) -> Result<()> {
    let mut client = connect(address).await?;
    client.put("settled", address, None).await?;
    let used = client.status().await?.raft_used_db_size() / 1_000_000;
    ensure!(used < megabytes, "{used} MB are in use at {address}");
    Ok(())
}

/// Reads the size of each member's database in megabytes, and its term: each election and each change of the leader begins another one.
///
/// # Errors
/// One of them does not answer.
pub async fn sizes_and_terms(addresses: &[String]) -> Result<Vec<(i64, u64)>> {
    let mut found = vec![];
    for address in addresses {
        let status = connect(address).await?.status().await?;
        found.push((status.db_size() / 1_000_000, status.raft_term()));
    }
    Ok(found)
}

/// A client that writes by way of one member all the time.
#[derive(Debug)]
pub struct LoyalWriter {
    stop: Rc<Cell<bool>>,
    task: JoinHandle<Result<Duration>>,
}

impl LoyalWriter {
    /// Starts to write at `address`.
    pub fn start(address: String) -> Self {
        let stop = Rc::new(Cell::new(false));
        let task = tokio::task::spawn_local(write(address, stop.clone()));
        Self { stop, task }
    }

    /// Stops; returns the longest time that a write took.
    ///
    /// # Errors
    /// A write failed.
    pub async fn finish(self) -> Result<Duration> {
        self.stop.set(true);
        self.task.await.context("the writer")?
    }
}

async fn write(address: String, stop: Rc<Cell<bool>>) -> Result<Duration> {
    let mut client = connect(&address).await?;
    let (mut longest, mut writes) = (Duration::ZERO, 0_u64);
    while !stop.get() {
        let begun = Instant::now();
        let put = timeout(
            PATIENCE,
            client.put(format!("loyal/{address}"), writes.to_string(), None),
        );
        let written = put
            .await
            .with_context(|| format!("no answer from {address} within {PATIENCE:?}"))?;
        written.with_context(|| format!("write {writes} by way of {address}"))?;
        longest = longest.max(begun.elapsed());
        writes += 1;
        sleep(PAUSE).await;
    }
    ensure!(writes > 0, "nothing was written by way of {address}");
    Ok(longest)
}
