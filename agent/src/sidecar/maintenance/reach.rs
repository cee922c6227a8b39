//! Finds the voters to which the leader has no connection. etcd knows that within seconds, and Kubernetes only after a minute.

use std::time::Duration;

use muster_api::HexId;
use muster_api::protocol::names::METRICS_PORT;
use tokio::sync::watch;
use tokio::time::timeout;

use super::task::Task;
use crate::pod_metrics::MetricsPage;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between two readings while all voters are connected, and while one is not.
const REST: Duration = Duration::from_secs(10);
const BUSY: Duration = Duration::from_secs(1);
/// The consecutive readings without a connection after which a voter is reported. A restart of etcd takes fewer.
const PATIENCE: u32 = 5;
const TIMEOUT: Duration = Duration::from_secs(5);

/// Watches the leader's connections.
#[derive(Debug)]
pub(super) struct Reach {
    unreachable: watch::Receiver<Vec<HexId>>,
    /// The other voters; none unless this is the leader's agent.
    task: Task<Vec<HexId>>,
}

impl Reach {
    /// Starts the task.
    pub(super) fn start(ctx: &Context) -> Self {
        let (sender, unreachable) = watch::channel(Vec::new());
        let url = ctx.local_url();
        let task = Task::spawn(|voters| work(url, voters, sender));
        Self { unreachable, task }
    }

    /// Passes on the voters to watch.
    pub(super) fn update(&self, view: &MemberView<'_>) {
        let own = view.observed.disk.wal.map(|identity| identity.member);
        let voters = view.observed.local_list.iter().flat_map(|list| list.voters());
        let others = voters.filter(|(id, _)| view.leads && Some(**id) != own);
        self.task.set(others.map(|(id, _)| HexId(id.0)).collect());
    }

    /// The voters without a connection.
    pub(super) fn unreachable(&self) -> Vec<HexId> {
        self.unreachable.borrow().clone()
    }
}

async fn work(url: String, mut voters: watch::Receiver<Vec<HexId>>, unreachable: watch::Sender<Vec<HexId>>) {
    let mut misses = Misses::default();
    loop {
        let watched = voters.borrow_and_update().clone();
        if watched.is_empty() {
            misses = Misses::default();
        } else if let Ok(page) = MetricsPage::read(&url, METRICS_PORT, TIMEOUT).await {
            misses = misses.after(&watched, &page);
        }
        unreachable.send_replace(misses.lasting());
        let pause = match (watched.is_empty(), misses.0.is_empty()) {
            (true, _) => Duration::MAX,
            (false, true) => REST,
            (false, false) => BUSY,
        };
        if let Ok(Err(_)) = timeout(pause, voters.changed()).await {
            return;
        }
    }
}

/// The voters that had no connection at the last reading, each with the number of such readings in a row.
#[derive(Debug, Default)]
struct Misses(Vec<(HexId, u32)>);

impl Misses {
    /// A member that has never connected has no sample.
    fn after(&self, voters: &[HexId], page: &MetricsPage) -> Self {
        let is_active =
            |id: &HexId| page.sum("etcd_network_active_peers", &format!("Remote=\"{:x}\"", id.0)) > Some(0.0);
        let before = |id: HexId| self.0.iter().find(|(known, _)| *known == id).map_or(0, |(_, it)| *it);
        let missed = voters.iter().filter(|id| !is_active(id));
        Self(missed.map(|id| (*id, before(*id).saturating_add(1))).collect())
    }

    fn lasting(&self) -> Vec<HexId> {
        let lasting = self.0.iter().filter(|(_, misses)| *misses >= PATIENCE);
        lasting.map(|(id, _)| *id).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_voter_is_unreachable_after_several_readings_and_until_it_connects() {
        let page = |active: u8| -> MetricsPage {
            let line = |id, value| format!("etcd_network_active_peers{{Local=\"1\",Remote=\"{id}\"}} {value}\n");
            [line("a2", 1), line("b3", active), line("d5", 0)]
                .concat()
                .as_str()
                .into()
        };
        let voters = [0xa2, 0xb3, 0xc4].map(HexId);
        let mut misses = Misses::default();
        for _ in 0..PATIENCE {
            assert_eq!(misses.lasting(), []);
            misses = misses.after(&voters, &page(0));
        }
        assert_eq!(misses.lasting(), voters[1..]);
        assert_eq!(misses.after(&voters, &page(1)).lasting(), voters[2..]);
    }
}
