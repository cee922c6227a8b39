//! Applies the core's [rule for a sick member](muster_membership::sickness).
//!
//! The tasks here never wait for the loop or for the volume, so they keep deciding and reporting while the volume hangs.
//!
//! ```text
//!   the loop ─┐
//!   probes ───┼─▶ Signs ─▶ judge ─▶ the launcher, an Event, the seat's report
//!   inquiry ──┘              │
//!      ▲◀────────────────────┘
//!      └─ the other members, or through the API server the leader's `answers`
//! ```

mod answers;
mod checks;
mod inquiry;
mod probes;
mod witnesses;

use std::sync::Arc;
use std::time::Duration;

use muster_api::crd::sick_member::SickMemberPolicy;
use muster_membership::sickness::{Finding, History, Inquiry, Signs, Step};
use muster_membership::{Identity, Seat, Time};
use prometheus_client::metrics::counter::Counter;
use tokio::sync::watch;

use super::context::Context;
use super::member::MemberView;
use crate::kubernetes::EventWriter;
use crate::kubernetes::events::log::sick_member_restarted;
use crate::process::runtime::send_change;
use crate::socket::protocol::StopManner;
use crate::socket::server::LauncherPhase;

/// The interval between verdicts while the member serves, and while it does not.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);
const BUSY_INTERVAL: Duration = Duration::from_millis(100);

/// What the tasks need to know about the member, as the loop last saw it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Role {
    identity: Option<Identity>,
    /// The seats of the other voters.
    others: Vec<Seat>,
    leads: bool,
    /// Whether the volume is this seat's, so that the agent may write to it.
    owns_volume: bool,
}

/// What the seat reports about the rule.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SicknessReport {
    pub(crate) finding: Option<Finding>,
    pub(crate) restarted_at: Option<Time>,
}

/// The state that the loop and the tasks share.
#[derive(Debug)]
pub(crate) struct Sickness {
    ctx: Arc<Context>,
    role: watch::Sender<Role>,
    signs: watch::Sender<Signs>,
    inquiry: watch::Sender<Inquiry>,
    outcome: watch::Sender<SicknessReport>,
}

impl Sickness {
    /// Starts the tasks.
    pub(crate) fn start(ctx: &Arc<Context>, events: EventWriter, restarts: Counter) -> Arc<Self> {
        let sickness = Arc::new(Self {
            ctx: ctx.clone(),
            role: watch::Sender::default(),
            signs: watch::Sender::default(),
            inquiry: watch::Sender::default(),
            outcome: watch::Sender::default(),
        });
        tokio::spawn(probes::read(sickness.clone()));
        tokio::spawn(probes::examine(sickness.clone()));
        tokio::spawn(probes::write(sickness.clone()));
        tokio::spawn(inquiry::run(sickness.clone()));
        tokio::spawn(answers::run(ctx.clone(), sickness.role.subscribe()));
        tokio::spawn(sickness.clone().judge(events, restarts));
        sickness
    }

    /// Passes on what the loop has observed.
    pub(crate) fn update(&self, view: &MemberView<'_>) {
        let is_enabled = self.ctx.workload.settings().sick_member_policy == SickMemberPolicy::Restart;
        let was_starting = !self.signs.borrow().has_started;
        self.signs.send_modify(|signs| {
            signs.note(view.observed, is_enabled, view.now);
            signs.has_voted = view.volume.is_some_and(|volume| !volume.identity().learner);
        });
        if was_starting && self.signs.borrow().has_started {
            // The loop publishes the member's return before the next verdict.
            let is_over =
                |it: &mut Finding| matches!(it, Finding::Alone { .. } | Finding::Busy(_) | Finding::StartStalled);
            self.outcome
                .send_if_modified(|it| it.finding.take_if(is_over).is_some());
        }
        let voters = view.observed.local_list.iter().flat_map(|list| list.voters());
        let role = Role {
            identity: view.observed.disk.wal,
            others: voters
                .filter_map(|(_, voter)| voter.seat)
                .filter(|seat| *seat != self.ctx.seat)
                .collect(),
            leads: (view.observed.local.fresh(view.now)).is_some_and(|it| it.leader == Some(it.identity.member)),
            owns_volume: view.volume.is_some(),
        };
        send_change(&self.role, role);
    }

    /// What to report, as it changes.
    pub(crate) fn outcome(&self) -> watch::Receiver<SicknessReport> {
        self.outcome.subscribe()
    }

    /// Whether the last verdict found that the disk hangs.
    pub(crate) fn disk_hangs(&self) -> bool {
        self.outcome.borrow().finding == Some(Finding::DiskStalled)
    }

    async fn judge(self: Arc<Self>, events: EventWriter, restarts: Counter) {
        let mut history = History::default();
        let mut restarted_plan = None;
        loop {
            // The launcher is read first, so that a verdict about one etcd cannot strike the next.
            let (phase, signs, now) = (
                self.ctx.launcher.state().phase,
                self.signs.borrow().clone(),
                self.ctx.now(),
            );
            let verdict = history.judge(&signs, now);
            match (verdict.step, phase) {
                (Some(Step::Withdraw), _) => _ = self.ctx.launcher.send_withdraw(),
                (Some(Step::MoveLeader(to)), _) => {
                    let Some(own) = self.role.borrow().identity else {
                        continue;
                    };
                    let moved = self.ctx.etcd.move_leader(&self.ctx.local_url(), own.cluster, to).await;
                    tracing::warn!(%to, error = moved.err().map(display), "etcd leads but cannot serve; transferring leadership");
                }
                (Some(Step::Restart { disk_hangs }), LauncherPhase::Running { plan, .. })
                    if self.ctx.launcher.send_restart(plan, manner(disk_hangs)).is_ok() =>
                {
                    let unserved = now.since(signs.unserved_since.unwrap_or(now));
                    let event = sick_member_restarted(self.ctx.seat, unserved, disk_hangs);
                    tracing::warn!("{}", event.note);
                    events.send(event);
                    restarts.inc();
                    restarted_plan = Some(plan);
                }
                (Some(Step::FinishRestart), LauncherPhase::Running { plan, .. }) if restarted_plan == Some(plan) => {
                    _ = self.ctx.launcher.send_restart(plan, StopManner::AtOnce);
                }
                _ => {}
            }
            send_change(&self.inquiry, verdict.inquiry);
            let (finding, restarted_at) = (verdict.finding, history.restarted_at());
            send_change(&self.outcome, SicknessReport { finding, restarted_at });
            let is_busy = signs.has_started && signs.unserved_since.is_some();
            tokio::time::sleep(if is_busy { BUSY_INTERVAL } else { IDLE_INTERVAL }).await;
        }
    }
}

fn manner(disk_hangs: bool) -> StopManner {
    if disk_hangs {
        StopManner::Unhurried
    } else {
        StopManner::AtOnce
    }
}

/// The polling interval after a wait of this length: short while clients may be stuck, and longer in a lasting outage.
fn backoff(waited: Duration) -> Duration {
    (waited / 20).clamp(Duration::from_millis(250), Duration::from_secs(4))
}
