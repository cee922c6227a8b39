//! Compares the local member's data with that of the other voters, for the core's [`other_data`](muster_membership::other_data).
//!
//! If the volumes were copied at different times and restored, one member can keep writes that the others never had. Raft does not
//! notice that. A voter that resumes from its volume is therefore compared before the launcher reports it as ready.

mod compare;
mod schedule;

use std::sync::Arc;

use muster_api::crd::sick_member::SickMemberPolicy;
use muster_api::protocol::status_report::DataHash;
use muster_membership::comparison::{Comparison, Verdict};
use muster_membership::{Difference, Observed, Repair, Time, Turn};
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinSet;

use self::compare::Comparer;
use self::schedule::{Run, Schedule};
use super::hash_check::HashCheck;
use crate::sidecar::context::Context;
use crate::sidecar::member::LocalMember;
use crate::socket::protocol::FromAgent;
use crate::socket::server::LauncherPhase;
use crate::volume::Volume;

/// Starts a comparison in the background whenever one is due, and keeps its finding.
#[derive(Debug)]
pub(crate) struct DataCheck {
    ctx: Arc<Context>,
    schedule: Schedule,
    difference: Option<Difference>,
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
        let plan = match self.ctx.launcher.state().phase {
            LauncherPhase::Running { plan, .. } => Some(plan),
            _ => None,
        };
        // A comparison with an etcd that is stopping would fail, and so take back the proof for which it stops.
        let is_stopping = matches!(member.memory.repair_turn, Some(Turn::Taken(_)));
        self.pending
            .take_if(|pending| is_stopping || Some(pending.plan) != plan);
        self.take_result(now);
        if let Some(run) = plan.and_then(|plan| run(observed, plan, now)) {
            let claimed_at = match member.memory.repair_turn {
                Some(Turn::Claimed(at)) => Some(at),
                _ => None,
            };
            let hashes = hashes.result_of(Some(run.identity));
            self.schedule.note(run, hashes.differs_at, claimed_at, now);
            if self.pending.is_none() && !is_stopping && self.schedule.begins(now) {
                self.begin(observed, run, hashes.hashes, now);
            }
        }
        member.observed.difference.clone_from(&self.difference);
        member.observed.repair = self.repair(member);
    }

    /// The revision at which the member was found to differ from the majority, if it does.
    pub(super) fn differs_at(&self) -> Option<i64> {
        self.difference.as_ref().map(|difference| difference.revision)
    }

    /// Whether the member has resumed, and the time for its first verdict is still running.
    pub(crate) fn is_unverified(&self) -> bool {
        self.schedule.is_unverified(self.ctx.now())
    }

    /// When the next comparison begins, if that is still to come.
    pub(crate) fn next_due(&self, now: Time) -> Option<Time> {
        self.schedule.due().filter(|due| *due > now)
    }

    fn begin(&mut self, observed: &Observed, run: Run, own_hashes: Vec<DataHash>, now: Time) {
        let comparer = Comparer {
            ctx: self.ctx.clone(),
            own: run.identity,
            list: observed.local_list.clone(),
            own_hashes,
            earlier: self.difference.clone(),
            is_thorough: self.schedule.needs_hashes() || self.difference.is_some(),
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
        let verdict = comparison.map_or(Verdict::Open, |comparison| comparison.judge(self.difference.as_ref()));
        self.schedule.note_verdict(&verdict, now);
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
            self.ctx.launcher.send(FromAgent::Withdraw)
        } else {
            self.ctx.launcher.send(FromAgent::Admit { plan })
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

/// `None` unless the member is a voter with a leader.
fn run(observed: &Observed, plan: u64, now: Time) -> Option<Run> {
    let status = observed.local.fresh(now).filter(|status| !status.learner)?;
    Some(Run {
        identity: status.identity,
        plan,
        leader: status.leader?,
        has_resumed: observed.first_start.is_none(),
    })
}
