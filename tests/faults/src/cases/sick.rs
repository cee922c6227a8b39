//! The rule for sick members, in a steady cluster: an etcd that cannot serve is restarted once, and only with evidence that a
//! quorum of the others serves.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use etcd_client::WatchStream;
use muster_api::crd::sick_member::SickMemberPolicy;
use tokio::time::{sleep, timeout};

use super::fault::Fault;
use super::matrix::Case;
use super::story::Story;
use crate::cluster::{Cluster, etcd, judge};
use crate::fake_kubernetes::api::ANNOTATE;
use crate::stage::gate::Party;
use crate::wait::{secs, until};

/// The time for what an idle machine does within 15 s.
const PATIENCE: Duration = secs(60);
/// The length of a fault that must cause no restart: four times as long as the agent waits.
const UNDISTURBED: Duration = secs(20);
/// Longer than the backoff after a first restart, which would hide a second one.
const PAST_BACKOFF: Duration = secs(40);
const COUNTER: &str = "muster_agent_sick_restarts_total";
const WRITES: [&str; 4] = [ANNOTATE, "PUT ", "PATCH ", "POST events"];
const EVENT: &str = "POST events SickMemberRestarted";

/// A client's watch on the subject, and the state of the pods before the fault.
pub(crate) struct Witness {
    fault: Fault,
    subject: u32,
    /// True if the subject's etcd must be restarted.
    restarts: bool,
    watch: WatchStream,
    before: Vec<Tally>,
}

/// What a pod has done so far.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Tally {
    /// The launcher's process ID, which changes if the container restarts.
    launcher: Option<i32>,
    etcd_starts: usize,
    counted_restarts: usize,
    events: usize,
}

impl Witness {
    /// Opens the watch, if the case is about the rule.
    pub(crate) async fn of(cluster: &Cluster, case: Case) -> Result<Option<Self>> {
        let restarts = match (case.step.story, case.fault) {
            (Story::Steady(_, policy), fault) if fault.sickens() => policy == SickMemberPolicy::Restart,
            (_, Fault::CutAll | Fault::PauseOthers | Fault::Nothing) => false,
            _ => return Ok(None),
        };
        let subject = case.step.story.subject();
        let watch = until("a watch", PATIENCE, async || {
            let mut client = etcd::connect(cluster.pod(subject)?.address).await?;
            let mut watch = client.watch("unused", None).await?;
            watch.message().await?.context("the watch was not created")?;
            Ok(watch)
        });
        Ok(Some(Self {
            fault: case.fault,
            subject,
            restarts,
            watch: watch.await?,
            before: until("the agents' metrics", PATIENCE, async || tallies(cluster).await).await?,
        }))
    }

    /// Checks what must happen while the fault lasts. The fault may end when this returns.
    pub(crate) async fn during(&mut self, cluster: &Cluster) -> Result<()> {
        if self.restarts {
            ensure!(
                self.closes_within(PATIENCE).await,
                "the watch is still open after {PATIENCE:?}"
            );
            cluster.gate.note("the watch is closed");
        } else {
            ensure!(!self.closes_within(UNDISTURBED).await, "the watch was closed");
        }
        match self.fault {
            Fault::CutPeers => {
                self.reports(cluster, "CannotServe").await?;
                let questions = cluster.gate.requests(Party::Seat(self.subject), ANNOTATE);
                ensure!(
                    questions > 0,
                    "the agent did not ask for evidence through the API server"
                );
            }
            Fault::CutLink => {
                self.reports(cluster, "CannotServe").await?;
                if self.restarts {
                    sleep(PAST_BACKOFF).await;
                }
            }
            Fault::HangDisk => self.reports(cluster, "DiskStalled").await?,
            Fault::CutAll | Fault::PauseOthers => self.reports(cluster, "NoQuorum").await?,
            Fault::Nothing => {
                // By now, the leader's agent has repeated its first report.
                let writes = api_writes(cluster);
                sleep(UNDISTURBED).await;
                let more = api_writes(cluster) - writes;
                ensure!(more == 0, "the agents sent {more} writes to the API server");
            }
            _ => {}
        }
        Ok(())
    }

    async fn closes_within(&mut self, limit: Duration) -> bool {
        let closed = async { while let Ok(Some(_)) = self.watch.message().await {} };
        timeout(limit, closed).await.is_ok()
    }

    async fn reports(&self, cluster: &Cluster, reason: &str) -> Result<()> {
        until(&format!("the agent to report {reason}"), PATIENCE, async || {
            let report = judge::agent_report(cluster.pod(self.subject)?.address).await?;
            ensure!(report["reason"] == reason, "{}: {}", report["reason"], report["why"]);
            Ok(())
        })
        .await
    }

    /// Checks the restarts once the cluster is healthy again.
    pub(crate) async fn after(&self, cluster: &Cluster) -> Result<()> {
        // The Event may lag. Counts only grow, so waiting hides no restart.
        until("exactly the expected restarts", PATIENCE, async || {
            for (seat, (before, now)) in (0..).zip(self.before.iter().zip(tallies(cluster).await?)) {
                let more = usize::from(self.restarts && seat == self.subject);
                let expected = Tally {
                    launcher: before.launcher,
                    etcd_starts: before.etcd_starts + more,
                    counted_restarts: more,
                    events: more,
                };
                ensure!(now == expected, "seat {seat} has {now:?}, not {expected:?}");
            }
            Ok(())
        })
        .await
    }
}

/// The number of writes that all agents have sent to the API server.
fn api_writes(cluster: &Cluster) -> usize {
    let of_seat = |seat| WRITES.map(|write| cluster.gate.requests(Party::Seat(seat), write));
    cluster.pods().iter().flat_map(|pod| of_seat(pod.spec.seat)).sum()
}

/// The tally of each pod, by seat.
async fn tallies(cluster: &Cluster) -> Result<Vec<Tally>> {
    let mut tallies = vec![];
    for pod in cluster.pods() {
        let metrics = judge::ask_agent(pod.address, "/metrics").await?;
        let counted = metrics.lines().find_map(|line| line.strip_prefix(COUNTER));
        let seat = Party::Seat(pod.spec.seat);
        tallies.push(Tally {
            launcher: pod.etcd.processes().first().map(|process| process.0),
            etcd_starts: cluster.gate.requests(seat, "start etcd "),
            counted_restarts: counted
                .with_context(|| format!("{seat} has no {COUNTER}"))?
                .trim()
                .parse()?,
            events: cluster.gate.requests(seat, EVENT),
        });
    }
    Ok(tallies)
}
