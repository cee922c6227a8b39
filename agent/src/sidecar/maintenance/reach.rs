//! Finds the voters from which the leader receives nothing. This takes at most 25 s, whereas Kubernetes needs 1 min to
//! notice.

use std::sync::Arc;
use std::time::Duration;

use muster_api::HexId;
use tokio::sync::watch;
use tokio::time::timeout;

use super::task::Task;
use crate::net::pod_metrics::MetricsPage;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between two readings while all voters are connected, and while one is not.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
const BUSY: Duration = Duration::from_secs(1);
/// The consecutive readings without a connection after which a voter is reported. A restart of etcd takes fewer.
const FAILURE_THRESHOLD: u32 = 5;
const TIMEOUT: Duration = Duration::from_secs(5);
const RECEIVED: &str = "etcd_network_peer_received_bytes_total";

/// Watches the leader's connections.
#[derive(Debug)]
pub(crate) struct Reach {
    unreachable: watch::Receiver<Vec<HexId>>,
    /// The other voters; none unless this is the leader's agent.
    task: Task<Vec<HexId>>,
}

impl Reach {
    /// Starts the task.
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        let (sender, unreachable) = watch::channel(Vec::new());
        let task = Task::spawn(|voters| work(ctx.clone(), voters, sender));
        Self { unreachable, task }
    }

    /// Passes on the voters to watch.
    pub(super) fn update(&self, view: &MemberView<'_>) {
        let own = view.observed.disk.wal.map(|identity| identity.member);
        let voters = view.observed.local_list.iter().flat_map(|list| list.voters());
        let others = voters.filter(|(id, _)| view.leads && Some(**id) != own);
        self.task.set(others.map(|(id, _)| HexId(id.0)).collect());
    }

    /// The voters to which the local member has no connection, if it leads.
    pub(crate) fn unreachable(&self) -> Vec<HexId> {
        self.unreachable.borrow().clone()
    }
}

async fn work(ctx: Arc<Context>, mut voters: watch::Receiver<Vec<HexId>>, unreachable: watch::Sender<Vec<HexId>>) {
    let mut misses = Misses::default();
    loop {
        let watched = voters.borrow_and_update().clone();
        if watched.is_empty() {
            misses = Misses::default();
        } else if let Ok(page) = ctx.etcd_metrics(TIMEOUT).await {
            misses = misses.after(&watched, &page);
        }
        unreachable.send_replace(misses.at_least(FAILURE_THRESHOLD));
        let pause = match (watched.is_empty(), misses.at_least(1).is_empty()) {
            (true, _) => Duration::MAX,
            (false, true) => CHECK_INTERVAL,
            (false, false) => BUSY,
        };
        if let Ok(Err(_)) = timeout(pause, voters.changed()).await {
            return;
        }
    }
}

/// For each voter, the bytes received from it at the last reading, and the readings in a row at which they had not grown.
#[derive(Debug, Default)]
struct Misses(Vec<(HexId, Option<f64>, u32)>);

impl Misses {
    /// Adds a reading. A live follower responds to 10 heartbeats per second. etcd's gauge of active peers is no use
    /// here, because it stays up when a node dies silently.
    fn after(&self, voters: &[HexId], page: &MetricsPage) -> Self {
        let next = |id: &HexId| {
            let bytes = page.sum(RECEIVED, &format!("From=\"{:x}\"", id.0));
            let same = self.0.iter().find(|(known, before, _)| known == id && *before == bytes);
            (*id, bytes, same.map_or(0, |(.., misses)| misses.saturating_add(1)))
        };
        Self(voters.iter().map(next).collect())
    }

    fn at_least(&self, readings: u32) -> Vec<HexId> {
        let missed = self.0.iter().filter(|(.., misses)| *misses >= readings);
        missed.map(|(id, ..)| *id).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_voter_is_reported_while_nothing_arrives_from_it() {
        let voters = [0xa, 0xab, 0xc].map(HexId);
        let page = |a: u32, ab: u32| {
            let text = format!("{RECEIVED}{{From=\"a\"}} {a}\n{RECEIVED}{{From=\"ab\"}} {ab}\n");
            MetricsPage::from(text.as_str())
        };
        let mut misses = Misses::default();
        for reading in 0..=FAILURE_THRESHOLD {
            assert_eq!(misses.at_least(FAILURE_THRESHOLD), []);
            misses = misses.after(&voters, &page(7, reading));
        }
        // Nothing was ever received from the last voter.
        assert_eq!(misses.at_least(FAILURE_THRESHOLD), [voters[0], voters[2]]);
        assert_eq!(
            misses.after(&voters, &page(8, 99)).at_least(FAILURE_THRESHOLD),
            [voters[2]]
        );
    }
}
