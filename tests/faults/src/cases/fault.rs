//! The faults, and the way in which each strikes.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;

use super::step::Step;
use super::storage;
use super::story::Story;
use crate::cluster::volumes::Volumes;
use crate::cluster::{Cluster, etcd};
use crate::stage::gate::{Moment, Party, Verdict};
use crate::stage::processes::Process;
use crate::wait::{secs, until};

/// A fault that strikes a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fault {
    /// The subject's agent is killed.
    KillAgent,
    /// The subject's etcd is killed, or its container while no etcd runs.
    KillEtcd,
    /// All processes of the subject's pod are killed.
    KillBoth,
    /// The leader's etcd stands still for a while; in a steady cluster, the subject's.
    PauseEtcd,
    /// The request, or the reply after it was carried out, is lost.
    Lose,
    /// No seat reaches the API server for a while.
    CutApi,
    /// The subject's pod and its volume are lost; a new pod comes with an empty one.
    Wipe,
    /// The subject's pod is lost; a new one comes with the volume of a member that was removed.
    StaleVolume,
    /// The subject's pod is replaced; for a while its name stands for the old address.
    StaleDns,
    /// No name of any pod is known for a while.
    NoDns,
    /// Leadership moves to another member.
    LeaderChange,
    /// The subject is cut off from all other seats for a while.
    CutPeers,
    /// Everything from and to the subject is slow for a while.
    Slow,
    /// The subject's `etcdutl` exits with an error.
    FailEtcdutl,
    /// A second member returns just as the subject stops etcd for a recovery.
    QuorumReturns,
    /// The subject's pod is lost, and with it all unsynced data on its volume.
    PowerLoss,
    /// All seats lose power at once.
    PowerLossAll,
    /// Every write to the subject's volume blocks for a while.
    HangDisk,
    /// The subject's pod is replaced, and the data pages of its database are zeroed.
    ZeroPages,
    /// The subject is cut off from the leader only.
    CutLink,
    /// The subject is cut off from all other seats and from the API server.
    CutAll,
    /// The etcd of every other seat stands still, so the quorum is lost.
    PauseOthers,
    /// Nothing happens, so the agents must leave the cluster and the API server alone.
    Nothing,
}

/// All faults, in the table's order.
pub(crate) const FAULTS: [Fault; 23] = [
    Fault::KillAgent,
    Fault::KillEtcd,
    Fault::KillBoth,
    Fault::PauseEtcd,
    Fault::Lose,
    Fault::CutApi,
    Fault::Wipe,
    Fault::StaleVolume,
    Fault::StaleDns,
    Fault::NoDns,
    Fault::LeaderChange,
    Fault::CutPeers,
    Fault::Slow,
    Fault::FailEtcdutl,
    Fault::QuorumReturns,
    Fault::PowerLoss,
    Fault::PowerLossAll,
    Fault::HangDisk,
    Fault::ZeroPages,
    Fault::CutLink,
    Fault::CutAll,
    Fault::PauseOthers,
    Fault::Nothing,
];

/// The length of a pause: longer than an election, and than the agent waits for a change of membership.
const PAUSE: Duration = secs(7);
/// The length of a cut: longer than any reading is believed.
const CUT: Duration = secs(8);
/// The time for which a disk hangs: longer than the agent takes to report it, and etcd to close its connections.
const HANG: Duration = secs(18);
/// The time for which names are stale.
const STALE: Duration = secs(12);
/// The delay of everything while it is slow.
const DELAY: Duration = Duration::from_millis(700);

/// The end of a fault: what has to be put right again.
pub(crate) enum Aftermath {
    Nothing,
    Continue(Vec<Process>),
    Thaw(u32),
    JoinAll(u32),
    JoinApi,
    JoinPeers(u32),
    TrueNames,
    NotSlow,
}

impl Fault {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::KillAgent => "kill-agent",
            Self::KillEtcd => "kill-etcd",
            Self::KillBoth => "kill-both",
            Self::PauseEtcd => "pause-etcd",
            Self::Lose => "lose",
            Self::CutApi => "cut-api",
            Self::Wipe => "wipe",
            Self::StaleVolume => "stale-volume",
            Self::StaleDns => "stale-dns",
            Self::NoDns => "no-dns",
            Self::LeaderChange => "leader-change",
            Self::CutPeers => "cut-peers",
            Self::Slow => "slow",
            Self::FailEtcdutl => "fail-etcdutl",
            Self::QuorumReturns => "quorum-returns",
            Self::PowerLoss => "power-loss",
            Self::PowerLossAll => "power-loss-all",
            Self::HangDisk => "hang-disk",
            Self::ZeroPages => "zero-pages",
            Self::CutLink => "cut-link",
            Self::CutAll => "cut-all",
            Self::PauseOthers => "pause-others",
            Self::Nothing => "nothing",
        }
    }

    /// The fault in words, for the list and the README.
    pub(crate) fn about(self) -> &'static str {
        match self {
            Self::KillAgent => "the seat's agent is killed",
            Self::KillEtcd => "the seat's etcd is killed, or its container while no etcd runs",
            Self::KillBoth => "all processes of the seat's pod are killed",
            Self::PauseEtcd => "the leader's etcd stands still for 7 s; in a steady cluster, the seat's",
            Self::Lose => "the request is lost, or, where it was carried out, the reply",
            Self::CutApi => "no seat reaches the API server for 8 s",
            Self::Wipe => "the pod and its volume are lost; a new pod has an empty one",
            Self::StaleVolume => "the pod is lost; a new one has the volume of a member that was removed",
            Self::StaleDns => "the pod is replaced; for 12 s its name stands for the old address",
            Self::NoDns => "for 12 s no name of any pod is known",
            Self::LeaderChange => "leadership moves to another member",
            Self::CutPeers => "the seat is cut off from the others for 8 s",
            Self::Slow => "everything from and to the seat takes 0.7 s longer, for 8 s",
            Self::FailEtcdutl => "the seat's etcdutl exits with an error",
            Self::QuorumReturns => "a second member returns just as the seat stops etcd for a recovery",
            Self::PowerLoss => "the pod is lost, and with it all unsynced data on its volume",
            Self::PowerLossAll => "all seats lose power at once",
            Self::HangDisk => "every write to the seat's volume blocks for 18 s",
            Self::ZeroPages => "the pod is replaced, and the data pages of its database are zeroed",
            Self::CutLink => "the seat is cut off from the leader only",
            Self::CutAll => "the seat is cut off from the others and from the API server",
            Self::PauseOthers => "the etcd of every other seat stands still, so the quorum is lost",
            Self::Nothing => "all is well",
        }
    }

    /// True if the seat's member is replaced by a new one.
    pub(crate) fn replaces(self) -> bool {
        matches!(self, Self::Wipe | Self::StaleVolume | Self::ZeroPages)
    }

    /// True if the volumes must be real file systems.
    pub(crate) fn needs_disks(self) -> bool {
        matches!(self, Self::PowerLoss | Self::PowerLossAll | Self::HangDisk)
    }

    /// True if it leaves a steady subject running but unable to serve, with evidence that the others do.
    pub(crate) fn sickens(self) -> bool {
        matches!(self, Self::CutPeers | Self::CutLink | Self::PauseEtcd | Self::HangDisk)
    }

    /// True if it strikes only a steady cluster.
    pub(crate) fn is_steady_only(self) -> bool {
        matches!(
            self,
            Self::ZeroPages | Self::CutLink | Self::CutAll | Self::PauseOthers | Self::Nothing
        )
    }

    /// Strikes, while the step is held, and says what becomes of what is held.
    pub(crate) async fn strike(self, cluster: &Rc<Cluster>, step: &Step) -> Result<(Verdict, Aftermath)> {
        cluster.gate.note(&format!("{} strikes at {}", self.name(), step.name));
        let aftermath = self.inflict(cluster, step.story).await?;
        Ok((self.verdict(step), aftermath))
    }

    fn verdict(self, step: &Step) -> Verdict {
        // A request of somebody who is gone was never sent; what was carried out stays so.
        let unsent = match step.seam.moment() {
            Some(Moment::Done) => Verdict::Pass,
            _ => Verdict::Lose,
        };
        match self {
            Self::Lose | Self::FailEtcdutl => Verdict::Lose,
            Self::KillAgent if !step.seam.is_etcds() => unsent,
            Self::KillBoth | Self::Wipe | Self::StaleVolume | Self::StaleDns => unsent,
            Self::PowerLoss | Self::PowerLossAll | Self::ZeroPages => unsent,
            _ => Verdict::Pass,
        }
    }

    async fn inflict(self, cluster: &Rc<Cluster>, story: Story) -> Result<Aftermath> {
        let subject = story.subject();
        match self {
            Self::KillAgent => cluster.pod(subject)?.worker().context("no agent runs")?.kill().await?,
            Self::KillEtcd => {
                let pod = cluster.pod(subject)?;
                match pod.etcd_process() {
                    Some(process) => process.kill().await?,
                    None => pod.etcd.kill_now().await?,
                }
            }
            Self::KillBoth => {
                let pod = cluster.pod(subject)?;
                let (etcd, agent) = futures::join!(pod.etcd.kill_now(), pod.agent.kill_now());
                etcd.and(agent)?;
            }
            Self::PauseEtcd if matches!(story, Story::Steady(..)) => return pause(cluster, [subject]),
            // No other seat can lead, and a wait for a leader would outlast the agent's timeout for the held request.
            Self::PauseEtcd if story == Story::Recover => return pause(cluster, [subject]),
            Self::PauseEtcd => return pause_leader(cluster, subject).await,
            Self::PauseOthers => return pause(cluster, (0..story.members_before()).filter(|seat| *seat != subject)),
            Self::Lose | Self::FailEtcdutl | Self::QuorumReturns | Self::Nothing => {}
            Self::CutApi => set_api_cut(cluster, true),
            Self::Wipe => replace_pod(cluster, subject, |volumes| drop(volumes.lose(subject))).await?,
            Self::StaleVolume => give_old_volume(cluster, subject).await?,
            Self::StaleDns => {
                cluster.names.set_stale(true);
                replace_pod(cluster, subject, |_| ()).await?;
            }
            Self::NoDns => cluster.names.set_unknown(),
            Self::LeaderChange => change_leader(cluster).await?,
            Self::CutPeers => set_peers_cut(cluster, subject, true),
            Self::CutLink => {
                let leader = Party::Seat(story.leader_before());
                cluster.gate.set_cut(Party::Seat(subject), leader, true);
            }
            Self::CutAll => set_all_cut(cluster, subject, true),
            Self::Slow => cluster.gate.set_slow(Some((Party::Seat(subject), DELAY))),
            Self::PowerLoss => storage::lose_power(cluster, subject).await?,
            Self::PowerLossAll => storage::lose_all_power(cluster).await?,
            Self::HangDisk => cluster.volumes.borrow_mut().disk(subject)?.set_frozen(true)?,
            Self::ZeroPages => storage::zero_pages(cluster, subject).await?,
        }
        Ok(match self {
            Self::CutApi => Aftermath::JoinApi,
            Self::StaleDns | Self::NoDns => Aftermath::TrueNames,
            Self::CutPeers | Self::CutLink => Aftermath::JoinPeers(subject),
            Self::CutAll => Aftermath::JoinAll(subject),
            Self::Slow => Aftermath::NotSlow,
            Self::HangDisk => Aftermath::Thaw(subject),
            _ => Aftermath::Nothing,
        })
    }
}

impl Aftermath {
    /// The usual length of the fault.
    pub(crate) fn lasts(&self) -> Duration {
        match self {
            Self::Nothing => Duration::ZERO,
            Self::Continue(_) => PAUSE,
            Self::Thaw(_) => HANG,
            Self::TrueNames => STALE,
            _ => CUT,
        }
    }

    /// Ends the fault.
    pub(crate) fn end(self, cluster: &Cluster) -> Result<()> {
        match self {
            Self::Nothing => return Ok(()),
            Self::Continue(processes) => processes.iter().for_each(|process| process.signal(Signal::CONT)),
            Self::Thaw(subject) => cluster.volumes.borrow_mut().disk(subject)?.set_frozen(false)?,
            Self::JoinAll(subject) => set_all_cut(cluster, subject, false),
            Self::JoinApi => set_api_cut(cluster, false),
            Self::JoinPeers(subject) => set_peers_cut(cluster, subject, false),
            Self::TrueNames => cluster.names.set_stale(false),
            Self::NotSlow => cluster.gate.set_slow(None),
        }
        cluster.gate.note("the fault is over");
        Ok(())
    }
}

/// Places that a case may have: seats, and members elsewhere.
const PLACES: std::ops::Range<u32> = 0..8;

fn set_api_cut(cluster: &Cluster, cut: bool) {
    PLACES.for_each(|seat| cluster.gate.set_cut(Party::Seat(seat), Party::Api, cut));
}

fn set_peers_cut(cluster: &Cluster, subject: u32, cut: bool) {
    for other in PLACES.filter(|other| *other != subject) {
        cluster.gate.set_cut(Party::Seat(subject), Party::Seat(other), cut);
    }
}

fn set_all_cut(cluster: &Cluster, subject: u32, cut: bool) {
    set_peers_cut(cluster, subject, cut);
    cluster.gate.set_cut(Party::Seat(subject), Party::Api, cut);
}

/// Stops the leader's etcd, or the subject's if nobody leads.
async fn pause_leader(cluster: &Cluster, subject: u32) -> Result<Aftermath> {
    let leader = until("a leader", secs(5), async || cluster.leader().await).await;
    pause(cluster, [leader.map_or(subject, |(place, _)| place)])
}

/// Stops the etcd in each of these places.
fn pause(cluster: &Cluster, places: impl IntoIterator<Item = u32>) -> Result<Aftermath> {
    let mut stopped = vec![];
    for place in places {
        let process = cluster.etcd_process(place);
        let process = process.with_context(|| format!("no etcd runs in {place}"))?;
        process.signal(Signal::STOP);
        stopped.push(process);
    }
    Ok(Aftermath::Continue(stopped))
}

/// Loses a pod, changes its volume, and lets a new pod come.
async fn replace_pod(cluster: &Rc<Cluster>, seat: u32, change: impl FnOnce(&mut Volumes)) -> Result<()> {
    cluster.lose_pod(seat, change).await?;
    cluster.ensure_pods()
}

/// Replaces a pod by one with the volume of the seat's removed member.
async fn give_old_volume(cluster: &Rc<Cluster>, seat: u32) -> Result<()> {
    let mut given = false;
    let change = |volumes: &mut Volumes| {
        volumes.lose(seat);
        given = volumes.give_old(seat);
    };
    replace_pod(cluster, seat, change).await?;
    ensure!(given, "there is no old volume of seat {seat}");
    Ok(())
}

async fn change_leader(cluster: &Cluster) -> Result<()> {
    let (before, _) = until("a leader", secs(10), async || cluster.leader().await).await?;
    // On a busy machine etcd gives up a transfer after seconds, and the next one succeeds.
    until("another leader", secs(30), async || {
        let (leader, address) = cluster.leader().await?;
        if leader != before {
            return Ok(());
        }
        for (_, other) in cluster.places().into_iter().filter(|(place, _)| *place != leader) {
            let Ok(status) = etcd::status(other).await else {
                continue;
            };
            if !status.learner {
                etcd::move_leader(address, status.member_id).await?;
                break;
            }
        }
        anyhow::bail!("seat {leader} leads")
    })
    .await
}
