//! Keeps the database within its space quota, without letting etcd's Raft log outgrow the volume or the memory.
//!
//! ```text
//!   compaction ──▶ defrag ──▶ quota_alarm      in the leader's agent: frees pages, shrinks files, clears NOSPACE
//!       ▲            ▲
//!       └─── room ───┘                         in every agent: can the Raft log take more writes?
//! ```
//!
//! Each decides in pure functions, which `simulation` runs together against a model of etcd.

mod compaction;
mod defrag;
mod members;
mod message;
mod quota_alarm;
mod room;
#[cfg(test)]
mod simulation;

use std::sync::Arc;
use std::time::Duration;

use muster_api::protocol::status_report::RoomReport;
use muster_membership::Time;

use self::compaction::Compaction;
use self::compaction::plan::Finding;
use self::defrag::Defrag;
use self::defrag::orders::Orders;
use self::room::Room;
use super::task::Task;
use crate::kubernetes::events::SeatEvent;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;
use crate::socket::server::DefragRequest;

const TIME_TO_FREE: Duration = Duration::from_secs(20);

/// The tasks that free space in the database.
#[derive(Debug)]
pub(crate) struct Space {
    ctx: Arc<Context>,
    room: Room,
    compaction: Compaction,
    defrag: Defrag,
    pub(crate) orders: Orders,
    /// Whether there is an alarm that this agent may disarm.
    quota_alarm: Task<bool>,
    nearly_full: bool,
    /// Since when the local member leads a cluster whose database is full.
    leads_full_since: Option<Time>,
}

impl Space {
    /// Starts the tasks.
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        let orders = Orders::start(ctx);
        Self {
            ctx: ctx.clone(),
            room: Room::new(ctx),
            compaction: Compaction::start(ctx),
            defrag: Defrag::start(ctx, orders.clone()),
            orders,
            quota_alarm: Task::spawn(|full| quota_alarm::disarm(ctx.clone(), full)),
            nearly_full: false,
            leads_full_since: None,
        }
    }

    pub(super) fn update(&mut self, view: &MemberView<'_>) {
        // The etcd options hold the quota if etcd does not report it.
        let usage = view.usage.with_options(&self.ctx.options);
        let view = &MemberView { usage, ..*view };
        self.nearly_full = usage.is_nearly_full(self.nearly_full);
        let comes_first = self.comes_first(view);
        let leads_full = view.leads && view.usage.full;
        self.leads_full_since = leads_full.then(|| self.leads_full_since.unwrap_or(view.now));
        self.room.update(view);
        self.compaction.update(view, self.shortage().is_some());
        self.defrag.update(
            view,
            comes_first,
            self.compaction.outcome().finding == Some(Finding::Full),
        );
        self.orders.update(&self.ctx, view);
        self.quota_alarm.set(leads_full && comes_first.is_none());
    }

    /// What takes priority even over a full database. etcd 3.5 would lift `CORRUPT` together with `NOSPACE`, the quota
    /// of external members is unknown, and a rollback needs the volume's free space.
    fn comes_first(&self, view: &MemberView<'_>) -> Option<&'static str> {
        let reasons = [
            (view.usage.corrupt, "a member's data may be corrupt (CORRUPT alarm)"),
            (
                !self.ctx.etcd.elsewhere().is_empty(),
                "the cluster has external members",
            ),
            (view.observed.rollback_hinted, "a rollback is in progress"),
        ];
        reasons.into_iter().find_map(|(holds, why)| holds.then_some(why))
    }

    /// The local member's capacity for its Raft log, as reported to the leader's agent.
    pub(crate) fn room(&self) -> Option<&RoomReport> {
        self.room.report()
    }

    fn shortage(&self) -> Option<&str> {
        self.room()?.shortage.as_deref()
    }

    /// Whether the local database is close to its quota.
    pub(crate) fn database_is_nearly_full(&self) -> bool {
        self.nearly_full
    }

    /// Explains what fills the database, or that its history is shortened; empty if there is nothing to report.
    pub(crate) fn database_message(&self) -> String {
        let outcome = self.compaction.outcome();
        if let Some(failure) = &outcome.failure {
            return format!(
                "The leader's agent cannot compact the history ({failure}). Run `etcdctl compact` as root."
            );
        }
        let name = format!("{} -n {}", self.ctx.config.cluster, self.ctx.config.namespace);
        let (defrag, shortage) = (self.defrag.step(), self.shortage().or(outcome.shortage.as_deref()));
        match outcome.finding {
            Some(finding) => message::explain(finding, defrag.as_ref(), shortage, &name),
            None if self.leads_full_since.is_some() => message::without_compaction(defrag.as_ref(), shortage),
            None => String::new(),
        }
    }

    /// In the leader's agent, the explanation for a full database, once the tasks have had time to free it or to find the cause.
    pub(crate) fn why_still_full(&self, now: Time) -> Option<String> {
        (now.since(self.leads_full_since?) >= TIME_TO_FREE).then(|| self.database_message())
    }

    /// The Event for an early compaction that has just finished.
    pub(crate) fn compaction_event(&self, now: Time) -> Option<SeatEvent> {
        self.compaction.event(now)
    }

    /// Defragments the local member in the background, after letting its clients go.
    pub(crate) fn defragment_locally(&self, request: DefragRequest) {
        let ctx = self.ctx.clone();
        tokio::spawn(async move { request.send(defrag::local::defragment(&ctx).await) });
    }

    /// Describes the running or pending defragmentation; empty if there is none.
    pub(crate) fn defrag_message(&self) -> String {
        self.defrag.step().unwrap_or_default().message()
    }
}
