//! The stories: what a cluster is about to do when a fault strikes.

use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use muster_api::crd::leader_change::LeaderChange;
use muster_api::crd::sick_member::SickMemberPolicy;
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::transport::{PeerListener, Transport};
use rustix::process::Signal;

use super::seam::Seam;
use super::{heal, large, recover, restore, rollback};
use crate::cluster::templates::Templates;
use crate::cluster::{Cluster, elsewhere};
use crate::run::Kit;
use crate::stage::gate::{Moment, Party, Verdict};
use crate::wait::secs;

/// The story of a case: what the cluster is about to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Story {
    /// Two seats without data: seat 0 founds, seat 1 joins.
    Found,
    /// The same with a snapshot, which somebody hands in to seat 0.
    Restore,
    /// Two of three members are gone, and a person has the cluster go on from the data of seat 2.
    Recover,
    /// Three members serve, and are rolled back to a snapshot that seat 0 stages.
    Rollback,
    /// Seat 2 joins two members.
    Join,
    /// Seats 2 and 3 join two members, at the same time where etcd has places for several learners.
    Grow,
    /// Seat 2, one of three, has lost its volume and is replaced.
    Replace,
    /// Seat 2's node is lost, and the operator orders its replacement: the leader's agent, of seat 0, removes the member.
    Heal,
    /// The same, and the node returns after the removal, before its PVC is deleted.
    Return,
    /// Seat 2, which leads, is scaled away by the StatefulSet: it leaves by its hook.
    Hook,
    /// The same, with an assisted leader change.
    Assist,
    /// The etcd of seat 2, which leads, is killed, and its agent starts the election.
    Crash,
    /// Seat 2 is scaled away by the operator: it leaves while its pod lives.
    Target,
    /// Seat 2's pod is replaced by one on the same volume.
    Resume,
    /// The pods of seats 1 and 2 are deleted together. Seat 2 leads, so it stops last.
    Turn,
    /// Seat 2 is wanted again, and has the volume of its removed member.
    Rejoin,
    /// Seat 2 was scaled away and its hook never ran: the leader's agent, of seat 0, tidies up.
    Tidy,
    /// Seat 3 joins, and its agent hangs: the leader's agent, of seat 0, promotes it.
    Promote,
    /// Seat 3 is registered, and its etcd never starts: the leader's agent, of seat 0, evicts it
    /// when its patience ends.
    Evict,
    /// The birth record is gone when seat 3 wants to join: the leader's agent, of seat 0, writes it.
    Republish,
    /// The cluster goes from one kind of pods to the next, between plain text and TLS: seat 2's pod is replaced first.
    NextKind(Transport, Transport),
    /// On the same way, members are to be reached elsewhere: seat 2's agent changes its URL.
    Move(Transport, Transport),
    /// Two seats join three members that run elsewhere, which leave when the seats vote.
    MoveIn,
    /// Three members only serve, with this seat as the leader and this policy.
    Steady(u32, SickMemberPolicy),
    /// Seat 2 joins two members that have a large database, over a slow link.
    Large,
}

impl Story {
    /// The seat that takes the steps.
    pub(crate) fn subject(self) -> u32 {
        match self {
            Self::Found | Self::Restore | Self::MoveIn | Self::Rollback => 0,
            Self::Tidy | Self::Promote | Self::Evict | Self::Republish | Self::Heal => 0,
            _ => 2,
        }
    }

    /// The number of seats that are members before.
    pub(crate) fn members_before(self) -> u32 {
        match self {
            Self::Found | Self::Restore | Self::MoveIn => 0,
            Self::Join | Self::Grow | Self::Rejoin | Self::Large => 2,
            _ => 3,
        }
    }

    /// The number of members that there shall be at the end.
    pub(crate) fn members_after(self) -> u32 {
        match self {
            Self::Found | Self::Restore | Self::MoveIn | Self::Hook | Self::Assist | Self::Target | Self::Tidy => 2,
            Self::Join | Self::Recover | Self::Replace | Self::Resume | Self::Rejoin | Self::Large => 3,
            Self::NextKind(..) | Self::Move(..) | Self::Heal | Self::Return | Self::Rollback | Self::Crash => 3,
            Self::Steady(..) | Self::Turn => 3,
            Self::Grow | Self::Promote | Self::Evict | Self::Republish => 4,
        }
    }

    /// The time within which its steps come.
    pub(crate) fn lasts(self) -> Duration {
        match self {
            // Patience with a learner is two minutes.
            Self::Evict => secs(180),
            Self::Heal => heal::LASTS,
            Self::Large => large::LASTS,
            Self::MoveIn => secs(90),
            _ => secs(45),
        }
    }

    /// The time from the fault's end within which the cluster must be at rest.
    pub(crate) fn heals_within(self) -> Duration {
        if self == Self::Large { large::LASTS } else { secs(90) }
    }

    /// The seat that leads before.
    pub(crate) fn leader_before(self) -> u32 {
        match self {
            Self::Hook | Self::Assist | Self::Crash | Self::Turn => 2,
            Self::Steady(leader, _) => leader,
            _ => 0,
        }
    }

    /// The kind of pods at the beginning of a switch, and the place where members are reached.
    pub(crate) fn switched(self) -> Option<(Transport, PeerListener)> {
        match self {
            Self::NextKind(from, to) => Some((from, from.on_the_way_to(to)?)),
            Self::Move(from, to) => {
                // Members are moved while all pods listen at both places.
                let is_before = from.listeners().contains(&to.at_rest());
                Some((if is_before { from } else { to }, from.at_rest()))
            }
            _ => None,
        }
    }

    /// The cluster before, its pods not yet started.
    pub(crate) async fn cluster(
        self,
        kit: &Rc<Kit>,
        templates: &Templates,
        slot: u8,
        folder: PathBuf,
    ) -> Result<Rc<Cluster>> {
        if let Some((pods, listener)) = self.switched() {
            let cluster = templates.three_at(listener).copy(kit, slot, folder).await?;
            cluster.make_pods_of(pods);
            // Nobody was ever moved in a cluster without TLS.
            if pods.has_tls() {
                cluster.objects.have_members_reached_at(listener);
            }
            return Ok(cluster);
        }
        let cluster = match self.members_before() {
            0 if self == Self::Restore => {
                let cluster = Cluster::new(kit, slot, folder, 2, &restore::record()).await?;
                restore::keep_handing_in(&cluster, &templates.snapshot);
                Ok(cluster)
            }
            0 if self == Self::MoveIn => {
                let cluster = Cluster::new(kit, slot, folder, 2, &elsewhere::record()).await?;
                cluster.make_pods_of(Transport::Plain);
                cluster.start_elsewhere()?;
                Ok(cluster)
            }
            0 => Cluster::new(kit, slot, folder, 2, &BirthRecord::unclaimed("", true)).await,
            2 => templates.two.copy(kit, slot, folder).await,
            _ => templates.three.copy(kit, slot, folder).await,
        }?;
        match self {
            Self::Large => cluster.options.set(large::OPTIONS),
            Self::Steady(_, policy) => cluster.objects.set_sick_member_policy(policy),
            _ => {}
        }
        Ok(cluster)
    }

    /// Takes the pod away that the story begins without. It comes before any trap: the last requests of that pod are not
    /// what the story is about.
    pub(crate) async fn clear(self, cluster: &Rc<Cluster>) -> Result<()> {
        match self {
            Self::Replace => cluster.lose_pod(2, |volumes| drop(volumes.lose(2))).await,
            Self::Assist | Self::Crash => {
                cluster.objects.set_leader_change(LeaderChange::Assisted);
                // The agent has seen the setting once it contacts a follower.
                let contact = Seam::ToOther("Status", Moment::Done).arm(cluster, 2);
                if let Some(caught) = contact.seen(cluster, 2, self.lasts()).await? {
                    caught.release(Verdict::Pass);
                }
                Ok(())
            }
            Self::Recover => recover::lose_quorum(cluster).await,
            Self::Resume | Self::Tidy => cluster.lose_pod(2, |_| ()).await,
            Self::NextKind(_, next) => {
                cluster.make_pods_of(next);
                cluster.lose_pod(2, |_| ()).await
            }
            _ => Ok(()),
        }
    }

    /// Begins what the story is about.
    pub(crate) async fn begin(self, cluster: &Rc<Cluster>, templates: &Templates) -> Result<()> {
        match self {
            Self::Found | Self::Restore | Self::MoveIn => cluster.ensure_pods(),
            Self::Replace | Self::Resume | Self::NextKind(..) => cluster.ensure_pods(),
            Self::Recover => {
                recover::keep_ordering(cluster, self.subject());
                cluster.start_pod(0)
            }
            Self::Rollback => rollback::keep_ordering(cluster, &templates.snapshot).await,
            Self::Heal => heal::lose_node(cluster).await,
            Self::Return => {
                heal::lose_node(cluster).await?;
                heal::bring_node_back(cluster).await
            }
            Self::Steady(..) => Ok(()),
            Self::Join => cluster.scale(3),
            Self::Grow => cluster.scale(4),
            Self::Hook | Self::Assist | Self::Tidy => cluster.scale(2),
            Self::Crash => {
                cluster
                    .pod(2)?
                    .etcd_process()
                    .context("no etcd runs")?
                    .signal(Signal::KILL);
                Ok(())
            }
            Self::Turn => {
                cluster.delete(cluster.pod(1)?);
                cluster.delete(cluster.pod(2)?);
                Ok(())
            }
            Self::Target => cluster.shrink(2),
            Self::Rejoin => {
                cluster.volumes.borrow_mut().give_old(2);
                cluster.scale(3)
            }
            Self::Promote => {
                self.hang_the_joiner(cluster);
                cluster.scale(4)
            }
            Self::Evict => {
                self.keep_the_joiner_from_starting(cluster);
                cluster.scale(4)
            }
            Self::Republish => {
                cluster.objects.delete_birth();
                cluster.scale(4)
            }
            Self::Move(_, to) => {
                cluster.objects.have_members_reached_at(to.at_rest());
                Ok(())
            }
            Self::Large => {
                large::prepare(cluster, 2).await?;
                cluster.scale(3)
            }
        }
    }

    /// The agent of seat 3 hangs in the moment in which it asks for its promotion.
    fn hang_the_joiner(self, cluster: &Rc<Cluster>) {
        let caught = cluster.gate.trap(|passage| {
            passage.from == Party::Seat(3) && passage.what == "MemberPromote" && passage.moment == Moment::Asked
        });
        let cluster = cluster.clone();
        tokio::task::spawn_local(async move {
            let Ok(caught) = caught.await else { return };
            if let Some(worker) = cluster.pod(3).ok().and_then(|pod| pod.worker()) {
                worker.signal(Signal::STOP);
            }
            caught.release(Verdict::Lose);
        });
    }

    /// Holds every start of seat 3's etcd until the story ends. The launcher restarts an etcd that creates no WAL.
    fn keep_the_joiner_from_starting(self, cluster: &Cluster) {
        let gate = cluster.gate.clone();
        let trap =
            move || gate.trap(|passage| passage.from == Party::Seat(3) && passage.what.starts_with("start etcd"));
        let mut next = trap();
        cluster.kept.replace(Some(tokio::task::spawn_local(async move {
            let mut held = Vec::new();
            while let Ok(caught) = next.await {
                held.push(caught);
                next = trap();
            }
        })));
    }

    /// Lets what hung go on, now that others have done its work.
    pub(crate) fn end(self, cluster: &Cluster) {
        if let Some(kept) = cluster.kept.take() {
            // A passage that nobody holds any more goes on.
            kept.abort();
        }
        if self == Self::Promote
            && let Some(worker) = cluster.pod(3).ok().and_then(|pod| pod.worker())
        {
            worker.signal(Signal::CONT);
        }
    }
}
