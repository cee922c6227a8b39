//! Compares the local member's data with that of the other voters, for the core's [`other_data`](muster_membership::other_data).
//!
//! If the volumes were copied at different times and restored, one member can keep writes that the others never had. Raft does not
//! notice that. A voter that resumes from its volume is therefore compared before the launcher reports it as ready.

mod compare;
mod schedule;

use std::sync::{Arc, Mutex};

use muster_api::crd::sick_member::SickMemberPolicy;
use muster_api::protocol::status_report::DataHash;
use muster_membership::comparison::{Comparison, Hashed, Verdict};
use muster_membership::{Difference, Observed, Repair, Time, Turn};
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinSet;

use self::compare::Comparer;
use self::schedule::{Run, Schedule};
use super::hash_check::HashCheck;
use crate::sidecar::context::Context;
use crate::sidecar::member::LocalMember;
use crate::socket::server::LauncherPhase;
use crate::volume::Volume;

/// Starts a comparison in the background whenever one is due, and keeps its finding.
#[derive(Debug)]
pub(crate) struct DataCheck {
    ctx: Arc<Context>,
    schedule: Schedule,
    difference: Option<Difference>,
    /// The hashes for which clients have paused during that finding.
    hashed: Arc<Mutex<Hashed>>,
    pending: Option<Pending>,
    /// Notified when a comparison has ended.
    ended: Arc<Notify>,
}

/// A comparison that is under way. Dropping it cancels it.
#[derive(Debug)]
struct Pending {
    /// The number of the start order of the etcd that is being compared.
    plan: u64,
    result: oneshot::Receiver<Option<Comparison>>,
    _task: JoinSet<()>,
}

impl DataCheck {
    pub(super) fn start(ctx: &Arc<Context>, ended: Arc<Notify>) -> Self {
        Self {
            ctx: ctx.clone(),
            schedule: Schedule::default(),
            difference: None,
            hashed: Arc::default(),
            pending: None,
            ended,
        }
    }

    /// Takes the result of a comparison, begins the next if it is due, and passes the finding to the core.
    pub(super) fn update(&mut self, member: &mut LocalMember, hashes: &HashCheck) {
        let observed = &member.observed;
        let now = self.ctx.now();
        if observed.disk.unreadable.is_none() {
            self.difference
                .take_if(|found| observed.disk.wal != Some(found.identity));
        }
        let launcher = self.ctx.launcher.state();
        let plan = match launcher.phase {
            LauncherPhase::Running { plan, .. } => Some(plan),
            _ => None,
        };
        // A comparison with an etcd that is stopping would fail, and so take back the proof for which it stops.
        let is_stopping = matches!(member.memory.repair_turn, Some(Turn::Taken(_)));
        self.pending
            .take_if(|pending| is_stopping || Some(pending.plan) != plan);
        self.take_result(now);
        if let Some(run) = plan.and_then(|plan| run(observed, plan, launcher.has_served, now)) {
            let claimed_at = match member.memory.repair_turn {
                Some(Turn::Claimed(at)) => Some(at),
                _ => None,
            };
            let hashes = hashes.result_of(Some(run.identity));
            self.schedule.note(run, hashes.differs_at, claimed_at, now);
            if self.pending.is_none() && !is_stopping && self.schedule.begins(now) {
                self.begin(member, run, hashes.hashes, now);
            }
        }
        member.observed.difference.clone_from(&self.difference);
        member.observed.repair = self.repair(member);
    }

    /// The revision at which the member was found to differ from the majority, if it does.
    pub(super) fn differs_at(&self) -> Option<i64> {
        self.difference.as_ref().map(|difference| difference.revision)
    }

    /// Whether the member has resumed, and its first verdict is still awaited.
    pub(crate) fn is_unverified(&self) -> bool {
        self.schedule.is_unverified(self.ctx.now())
    }

    /// When the next comparison begins, if that is still to come.
    pub(crate) fn next_due(&self, now: Time) -> Option<Time> {
        self.schedule.due().filter(|due| *due > now)
    }

    fn begin(&mut self, member: &LocalMember, run: Run, own_hashes: Vec<DataHash>, now: Time) {
        if self.difference.is_none() {
            self.hashed = Arc::default();
        }
        let is_first = self.schedule.lacks_first_verdict();
        let comparer = Comparer {
            ctx: self.ctx.clone(),
            own: run.identity,
            list: member.observed.local_list.clone(),
            own_hashes,
            earlier: self.difference.clone(),
            is_thorough: self.schedule.needs_hashes() || self.difference.is_some(),
            resumed_at: if is_first { member.resumed_at } else { None },
            has_claimed: member.memory.repair_turn.is_some(),
            hashed: self.hashed.clone(),
            hashing: Notify::new(),
        };
        let (sender, result) = oneshot::channel();
        let ended = self.ended.clone();
        let work = async move {
            let comparison = comparer.compare(now).await;
            let comparison =
                comparison.inspect_err(|error| tracing::debug!(%error, "cannot compare the members' data"));
            _ = sender.send(comparison.ok());
            ended.notify_one();
        };
        self.pending = Some(Pending {
            plan: run.plan,
            result,
            _task: JoinSet::from_iter([work]),
        });
    }

    fn take_result(&mut self, now: Time) {
        let Some(pending) = &mut self.pending else { return };
        let comparison = match pending.result.try_recv() {
            Err(oneshot::error::TryRecvError::Empty) => return,
            result => result.ok().flatten(),
        };
        let plan = pending.plan;
        self.pending = None;
        let saw_difference = comparison
            .as_ref()
            .is_some_and(|comparison| !comparison.differing().is_empty());
        let verdict = comparison.map_or(Verdict::Open, |comparison| comparison.judge(self.difference.as_ref()));
        self.schedule.note_verdict(&verdict, now);
        if verdict == Verdict::Open && !saw_difference && self.schedule.gives_up() {
            tracing::warn!(
                "cannot compare this member's data with the other members', so its pod turns ready without that"
            );
            _ = self.ctx.launcher.send_admit(plan);
        }
        match verdict {
            Verdict::Open => {
                if let Some(difference) = &mut self.difference {
                    difference.proven_at = None;
                }
                return;
            }
            Verdict::Agrees if self.difference.take().is_some() => {
                tracing::info!("this member's data is that of the majority again");
            }
            Verdict::Agrees => {}
            Verdict::Differs(found) if self.difference.is_none() => {
                tracing::error!(
                    "this member's data differs from the majority's at revision {}",
                    found.revision
                );
                self.difference = Some(found);
            }
            Verdict::Differs(found) => self.difference = Some(found),
        }
        // Without a launcher there is no etcd that could be ready. The core's drain follows the withdrawal.
        _ = if self.difference.as_ref().is_some_and(Difference::is_outvoted) {
            self.ctx.launcher.send_withdraw()
        } else {
            self.ctx.launcher.send_admit(plan)
        };
    }

    fn repair(&self, member: &LocalMember) -> Repair {
        let lacks_space = |volume: &Volume| !volume.has_space_to_rejoin(member.observed.database);
        if self.ctx.workload.settings().sick_member_policy == SickMemberPolicy::Report {
            Repair::Forbidden
        } else if self.difference.is_some() && member.volume.as_ref().is_some_and(lacks_space) {
            Repair::NoSpace
        } else {
            Repair::Allowed
        }
    }
}

/// `None` unless the member is a voter with a leader. An etcd that `has_served` counts even if this agent gets no response from it, as with
/// a wrong password, because its pod waits until the comparisons have failed.
fn run(observed: &Observed, plan: u64, has_served: bool, now: Time) -> Option<Run> {
    let (identity, leader) = match observed.local.fresh(now) {
        Some(status) if !status.learner && status.leader.is_some() => (status.identity, status.leader),
        None if has_served => (observed.disk.wal?, None),
        _ => return None,
    };
    Some(Run {
        identity,
        plan,
        leader,
        has_resumed: observed.first_start.is_none(),
        has_served,
    })
}
