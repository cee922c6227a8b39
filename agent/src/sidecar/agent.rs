//! The stages of the loop, each with its own state, and what passes between them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use muster_membership::{Decision, Need, Time, Workload, decide};
use tokio::sync::{Notify, watch};

use super::act::{self, Executor};
use super::context::Context;
use super::maintenance::Maintenance;
use super::member::LocalMember;
use super::metrics::AgentMetrics;
use super::observe::Observer;
use super::report::Reporter;
use super::sickness::Sickness;
use crate::socket::server::{DefragRequest, LeaveRequest};
use crate::wording;

/// The agent of one seat.
pub(super) struct Agent {
    ctx: Arc<Context>,
    member: LocalMember,
    observer: Observer,
    maintenance: Maintenance,
    sickness: Arc<Sickness>,
    reporter: Reporter,
    executor: Executor,
    metrics: AgentMetrics,
}

impl Agent {
    /// Creates an agent that has observed nothing yet. `hint` is the output of the StatefulSet's watch, and `snapshot` is
    /// notified when a snapshot has been uploaded.
    pub(super) fn new(
        ctx: Arc<Context>,
        maintenance: Maintenance,
        sickness: Arc<Sickness>,
        reporter: Reporter,
        metrics: AgentMetrics,
        hint: watch::Receiver<Option<Workload>>,
        snapshot: Arc<Notify>,
    ) -> Self {
        Self {
            member: LocalMember::new(&ctx),
            observer: Observer::new(ctx.clone(), hint),
            executor: Executor::new(ctx.clone(), snapshot),
            ctx,
            maintenance,
            sickness,
            reporter,
            metrics,
        }
    }

    /// Reads the local state, and whatever else the last decision `needs`.
    pub(super) async fn observe(&mut self, needs: &BTreeSet<Need>) {
        wording::set_installer(self.ctx.workload.settings().installer);
        self.observer.observe(&mut self.member, needs).await;
        self.member.observed.disk_hangs = self.sickness.disk_hangs();
        self.member.observed.misses_a_voter = !self.maintenance.reach.unreachable().is_empty();
        self.maintenance.check_data(&mut self.member);
    }

    /// Asks the membership core. Returns the decision and its time.
    pub(super) fn decide(&mut self) -> (Decision, Time) {
        let now = self.ctx.now();
        let mut decision = decide(&self.member.observed, &self.member.memory, now);
        if !self.observer.lasting.accepts(&decision, &mut self.member, now) {
            decision = decide(&self.member.observed, &self.member.memory, now);
        }
        self.member.memory = decision.memory.clone();
        self.metrics.count(&decision);
        tracing::trace!(phase = ?decision.phase, needs = ?decision.needs, hint = ?self.member.observed.hint, "turn");
        (decision, now)
    }

    /// Records on the volume what was observed, and updates the maintenance tasks.
    pub(super) fn maintain(&mut self, now: Time) {
        self.sickness.update(&self.member.view(self.reporter.leads()));
        self.executor.record_membership(&mut self.member, now);
        let marker = self.maintenance.update(&self.member.view(self.reporter.leads()));
        act::record_storage(&mut self.member, marker);
    }

    /// Publishes the seat's state, and in the leader's agent the members.
    pub(super) async fn publish(&mut self, decision: &Decision, now: Time) {
        self.observer
            .confirm_members(&mut self.member, self.reporter.leads())
            .await;
        let (member, slots) = (&self.member, self.executor.learner_slots(&self.member));
        self.reporter
            .publish(member, decision, &self.maintenance, slots, &mut self.metrics, now);
    }

    /// Carries out the decision that was made at `now`.
    pub(super) async fn act(&mut self, decision: &Decision, now: Time) {
        let (executor, member) = (&mut self.executor, &mut self.member);
        // An earlier agent may have drained the pod because of a difference, which this one has yet to find.
        if decision.drains || !self.maintenance.data_check.is_unverified() {
            executor.update_readiness(member, decision, now);
        }
        executor.protect_ephemeral_data();
        executor.await_snapshot(member, decision).await;
        executor
            .execute(member, decision, &mut self.reporter, &mut self.metrics, now)
            .await;
    }

    /// The time until the next iteration: as the core asks, or until the pod's drain completes or a comparison is due.
    pub(super) fn interval(&self, decision: &Decision, now: Time) -> Duration {
        let drained = self
            .member
            .drain
            .done_at()
            .filter(|done| decision.drains && *done > now);
        let events = [drained, self.maintenance.data_check.next_due(now)];
        self.ctx
            .until(events.into_iter().flatten().fold(decision.next_check, Time::min))
    }

    /// Starts the defragmentation that the kubectl plugin has requested.
    pub(super) fn defragment(&self, request: DefragRequest) {
        self.maintenance.space.defragment_locally(request);
    }

    /// Registers a preStop hook that waits for a response.
    pub(super) async fn add_hook(&mut self, hook: LeaveRequest) {
        let status = self.member.observed.local.fresh(self.ctx.now());
        if status.is_some_and(|status| status.leader.is_some() && !status.learner) {
            self.maintenance.password.prepare_next_pod().await;
        }
        self.member.hooks.push(hook);
    }
}
