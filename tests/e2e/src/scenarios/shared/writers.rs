//! A writer at each member, which notes when each write was acknowledged, and by which cluster.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use etcd_client::Client;
use futures::future::join_all;

use crate::cluster::Cluster;
use crate::etcd::Clients;
use crate::wait::secs;
use crate::writer::PAUSE;

/// The prefix of the writers' keys.
pub(crate) const PREFIX: &str = "writers/";

/// A write that was acknowledged.
#[derive(Debug)]
pub(crate) struct Write {
    pub(crate) key: String,
    /// As `status.clusterID` has it.
    pub(crate) cluster_id: String,
    pub(crate) revision: i64,
    pub(crate) sent: Instant,
    pub(crate) acknowledged: Instant,
}

/// Does `work` while each of 3 members gets writes. Returns its result, and the writes in the order of their acknowledgement.
pub(crate) async fn during<T>(cluster: &Cluster<'_>, work: impl Future<Output = Result<T>>) -> Result<(T, Vec<Write>)> {
    let (writes, is_done) = (RefCell::new(Vec::new()), Cell::new(false));
    let etcd = Clients::with_patience(secs(1));
    // No key is written twice, also by a later call.
    let call: u32 = rand::random();
    let writer = async |seat: u32| {
        let mut address = String::new();
        for n in (0..u64::MAX).take_while(|_| !is_done.get()) {
            match put(&etcd, &address, format!("{PREFIX}{call}/{seat}/{n}")).await {
                Ok(write) => writes.borrow_mut().push(write),
                // The write may or may not have been applied. Its pod may have been replaced.
                Err(_) => {
                    tokio::time::sleep(Duration::from_millis(100)).await;
                    address = cluster.address(seat).await.unwrap_or_default();
                }
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    let work = async {
        let result = work.await;
        is_done.set(true);
        result
    };
    let (result, _) = tokio::join!(work, join_all((0..3).map(writer)));
    Ok((result?, writes.take()))
}

async fn put(etcd: &Clients, address: &str, key: String) -> Result<Write> {
    let sent = Instant::now();
    let request = async |mut client: Client| Ok(client.put(key.as_str(), "", None).await?);
    let answer = etcd.ask(address, request).await?;
    let header = answer.header().context("an answer without a header")?;
    Ok(Write {
        key,
        cluster_id: format!("{:016x}", header.cluster_id()),
        revision: header.revision(),
        sent,
        acknowledged: Instant::now(),
    })
}

/// The change from one cluster to the next, as the writers saw it.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Switch {
    /// The highest revision that the old cluster acknowledged.
    pub(crate) last_revision: i64,
    /// The time from its last acknowledgement to the new cluster's first.
    pub(crate) outage: Duration,
}

/// Checks that the cluster `old` acknowledged writes, then the cluster `new` at higher revisions, and never both.
pub(crate) fn switch(writes: &[Write], old: &str, new: &str) -> Result<Switch> {
    let (before, after): (Vec<_>, Vec<_>) = writes.iter().partition(|write| write.cluster_id == old);
    let last = before.last().context("the old cluster acknowledged no write")?;
    let first = after.first().context("the new cluster acknowledged no write")?;
    let late = before.iter().find(|write| write.sent > first.acknowledged);
    ensure!(late.is_none(), "two clusters served: {late:?} came after {first:?}");
    let last_revision = before.iter().map(|write| write.revision).max().unwrap_or(0);
    let wrong = |write: &&&Write| write.cluster_id != new || write.revision <= last_revision;
    let wrong = after.iter().find(wrong);
    ensure!(
        wrong.is_none(),
        "{wrong:?} is not of cluster {new}, after revision {last_revision}"
    );
    Ok(Switch {
        last_revision,
        outage: first.acknowledged.saturating_duration_since(last.acknowledged),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_old_cluster_must_be_silent_once_the_new_one_serves() {
        let start = Instant::now();
        let judge = |writes: &[(&str, i64, u64)]| {
            let writes = writes.iter().map(|&(id, revision, second)| Write {
                key: String::new(),
                cluster_id: id.to_owned(),
                revision,
                sent: start + secs(second),
                acknowledged: start + secs(second + 1),
            });
            switch(&writes.collect::<Vec<_>>(), "old", "new").ok()
        };
        let clean = Switch {
            last_revision: 5,
            outage: secs(4),
        };
        assert_eq!(judge(&[("old", 5, 0), ("new", 9, 4)]), Some(clean));
        assert_eq!(judge(&[("old", 5, 0), ("new", 9, 4), ("old", 6, 6)]), None);
        assert_eq!(judge(&[("old", 5, 0), ("new", 5, 4)]), None);
        assert_eq!(judge(&[("old", 5, 0), ("new", 9, 4), ("third", 10, 6)]), None);
        assert_eq!(judge(&[("old", 5, 0)]), None);
    }
}
