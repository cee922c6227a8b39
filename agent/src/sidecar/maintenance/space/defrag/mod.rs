//! Defragments databases that are mostly free space, one member at a time. The leader's agent does this.
//!
//! ```text
//!   leads ──▶ waits ──▶ a follower that is due ──▶ the next one … ─┬─▶ the leader, if the followers took only moments
//!                                                                   └─▶ leadership transfer ──▶ the new leader's agent continues
//! ```
//!
//! A large database would block its clients for too long. Its own agent gets one of the [`orders`], and does the work in [`local`].
//!
//! During a leadership transfer etcd drops a write that a follower forwards, and the client learns of that after 7 s. A
//! leader that is defragmented stays the leader, and blocks all writes meanwhile.
//!
//! Two agents never defragment at once, and there is no lock that could be left behind:
//!
//! - Before each step, every member must report this agent's member as its leader and serve a read from its own
//!   database. A member that is being defragmented, by any client, does neither.
//! - The agent of a new leader waits longer than the previous agent can take from those checks to its request.
//!
//! If an agent hangs that long between the checks and the request, two members are briefly unresponsive. That can also
//! happen with a full database, for which a quorum is enough. Both still append to their WALs, which is all that Raft needs.

mod elected;
mod full;
pub(super) mod local;
pub(super) mod orders;
pub(super) mod plan;
mod restart;
mod routine;
pub(super) mod step;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::compaction::compacts_only_periodically;
use muster_api::crd::defragmentation::DefragmentationMode;
use muster_api::crd::window::MaintenanceWindow;
use muster_membership::Workload;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use self::orders::Orders;
use self::plan::{Defragmenter, INITIAL_DELAY};
use self::step::{Activity, BATCH, Batch, DefragFacts, DefragStep, INTERVAL};
use super::members::{self, Member, RESPONSE_TIMEOUT};
use crate::etcd::DatabaseUsage;
use crate::sidecar::context::Context;
use crate::sidecar::maintenance::followers;
use crate::sidecar::maintenance::task::Task;
use crate::sidecar::member::MemberView;
use crate::volume::database::largest_run;

// The checks make four requests in sequence.
const _: () = assert!(4 * RESPONSE_TIMEOUT.as_secs() < INITIAL_DELAY.as_secs() / 2);

/// What the cluster is busy with, and the maintenance window. `None` unless this is the leader's agent and
/// defragmentation is automatic.
type DefragInput = Option<(Activity, Option<MaintenanceWindow>)>;

/// Defragments the members, one at a time.
#[derive(Debug)]
pub(super) struct Defrag {
    ctx: Arc<Context>,
    step: watch::Receiver<DefragStep>,
    task: Task<DefragInput>,
}

impl Defrag {
    pub(super) fn start(ctx: &Arc<Context>, orders: Orders) -> Self {
        let (sender, step) = watch::channel(DefragStep::Idle);
        let worker = |input| DefragWorker {
            ctx: ctx.clone(),
            orders,
            input,
            step: sender,
            plan: Defragmenter::default(),
            measured: Default::default(),
        };
        Self {
            ctx: ctx.clone(),
            step,
            task: Task::spawn(|input| worker(input).work()),
        }
    }

    /// Activates the task in the leader's agent, and passes on what the cluster is busy with.
    pub(super) fn update(&self, view: &MemberView<'_>, comes_first: Option<&'static str>, compacts: bool) {
        let workload = self.ctx.workload.settings();
        let settings = workload.defragmentation.clone();
        let list = view.observed.local_list.as_ref();
        let list = list.filter(|_| view.leads && settings.mode == DefragmentationMode::Automatic);
        self.task.set(list.map(|list| {
            let votes = |seat| list.of(seat).any(|(_, member)| member.started() && !member.learner);
            let complete = match view.observed.hint {
                Some(Workload::Wants(wanted)) => wanted.seats().all(votes) && list.members.len() == wanted.0 as usize,
                _ => false,
            };
            let activity = Activity {
                comes_first,
                resizes: !complete,
                rolls: workload.rolls,
                downgrades: view.release.downgrade_target.is_some() || workload.downgrade.is_some(),
                compacts,
                awaits_periodic_compaction: compacts_only_periodically(&self.ctx.options, workload.early_compaction),
            };
            (activity, settings.window)
        }));
    }

    /// The current step; `None` if the agents do not defragment at all.
    pub(super) fn step(&self) -> Option<DefragStep> {
        let is_automatic = self.ctx.workload.settings().defragmentation.mode == DefragmentationMode::Automatic;
        is_automatic.then(|| self.step.borrow().clone())
    }
}

/// The background task.
struct DefragWorker {
    ctx: Arc<Context>,
    orders: Orders,
    input: watch::Receiver<DefragInput>,
    step: watch::Sender<DefragStep>,
    plan: Defragmenter,
    /// The result of [`DefragStep::Measure`] for the next decision, and the time that it took.
    measured: (Batch, Duration),
}

impl DefragWorker {
    async fn work(mut self) {
        while self.input.wait_for(Option::is_some).await.is_ok() {
            let mut pause = INITIAL_DELAY;
            while timeout(pause, self.input.wait_for(Option::is_none)).await.is_err() {
                pause = self.turn().await.unwrap_or(INTERVAL);
            }
            self.step.send_replace(DefragStep::Idle);
            self.measured = Default::default();
        }
    }

    /// Does what is due, and returns the time until the next check.
    async fn turn(&mut self) -> Option<Duration> {
        let (batch, took) = std::mem::take(&mut self.measured);
        let read = members::read(&self.ctx).await;
        let read =
            read.inspect_err(|error| tracing::debug!(%error, "cannot read the members and their database sizes"));
        let (own, mut members) = read.ok()?;
        loop {
            let (activity, window) = self.input.borrow().clone()?;
            let closed = window
                .filter(|it| !it.is_open(Timestamp::now()))
                .map(|it| it.to_string());
            let facts = DefragFacts {
                me: own.member,
                members: &members,
                activity,
                closed_window: closed.as_deref(),
                batch,
                now: self.ctx.now(),
            };
            let step = self.plan.decide(&facts);
            if step == DefragStep::Inspect {
                members::inspect(&self.ctx, &mut members).await;
                continue;
            }
            // A reading seldom changes the message.
            let reads = matches!(step, DefragStep::Recount(_) | DefragStep::Measure);
            let is_new = !reads && self.step.send_replace(step.clone()) != step;
            if is_new && !step.message().is_empty() {
                tracing::info!("{}", step.message());
            }
            let outcome = self.take(&step, &facts).await.map_err(|error| format!("{error:#}"));
            self.plan.record(&facts, &step, outcome, self.ctx.now());
            // A wait can last for days, and must not keep the disk busy.
            let rest = if let DefragStep::Wait(_) = step {
                20 * took
            } else {
                Duration::ZERO
            };
            return Some(step.pause(facts.is_full()).max(rest));
        }
    }

    async fn take(&mut self, step: &DefragStep, facts: &DefragFacts<'_>) -> anyhow::Result<Option<DatabaseUsage>> {
        match step {
            DefragStep::Recount(_) => self.ctx.etcd.recount(&self.ctx.local_url()).await?,
            DefragStep::Measure => {
                let (file, start) = (self.ctx.config.data_dir().join("member/snap/db"), self.ctx.now());
                let bytes = spawn_blocking(move || largest_run(&file, BATCH)).await.ok().flatten();
                self.measured = (
                    bytes.map_or(Batch::Unreadable, Batch::Bytes),
                    self.ctx.now().since(start),
                );
            }
            DefragStep::TransferLeadership => followers::transfer_leadership(&self.ctx).await?,
            DefragStep::Defragment(id, _) => {
                if let Some(member) = facts.members.iter().find(|member| member.id == *id) {
                    return self.defragment(member, facts).await;
                }
            }
            DefragStep::Idle | DefragStep::Inspect | DefragStep::Wait(_) | DefragStep::Futile => {}
        }
        Ok(None)
    }

    async fn defragment(&self, member: &Member, facts: &DefragFacts<'_>) -> anyhow::Result<Option<DatabaseUsage>> {
        if !facts.moves_clients_of(member) {
            self.ctx.etcd.defragment(&member.url).await?;
        } else if member.id == facts.me {
            local::defragment(&self.ctx).await?;
        } else {
            self.orders.give(&self.ctx, member).await?;
        }
        let status = self.ctx.etcd.status(&member.url, RESPONSE_TIMEOUT).await.ok();
        let usage = status.map(|status| status.usage.with_options(&self.ctx.options));
        let (before, after) = (member.usage().size >> 20, usage.map(|usage| usage.size >> 20));
        tracing::info!(before, after, "defragmented {} (database sizes in MiB)", member.name);
        Ok(usage)
    }
}
