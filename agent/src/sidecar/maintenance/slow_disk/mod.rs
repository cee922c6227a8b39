//! Keeps a slow disk from slowing the cluster. Every write waits for the leader's disk, but for a follower's only if the
//! quorum needs that follower.
//!
//! Every agent samples its member's fsync latency ([`meter`], [`latency`]) and reports it. After a sample, the agent of a
//! leader with a slow disk compares it with the followers' reports, and may transfer leadership ([`decide`]). The
//! membership never changes.

mod decide;
mod latency;
mod meter;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use muster_api::protocol::status_report::DiskReport;
use tokio::sync::watch;
use tokio::time::sleep;

use self::decide::{SlowLeader, hold};
use self::latency::Latency;
use super::followers;
use super::task::Task;
use crate::kubernetes::EventWriter;
use crate::kubernetes::events::log::slow_leader_replaced;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The minimum interval between two readings of etcd's metrics. There is none while the member applies no entries.
const INTERVAL: Duration = Duration::from_secs(10);
/// The same until there is a first sample.
const INITIAL_DELAY: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct SlowDiskInput {
    /// The local member's applied index; 0 until etcd has responded.
    applied: u64,
    /// Since when the local member has been the leader.
    leads_since: Option<Instant>,
    hold: Option<&'static str>,
}

/// What the task has measured and done.
#[derive(Debug, Default)]
struct DiskState {
    latency: Latency,
    /// The last attempt to transfer leadership, and whether it failed.
    last_attempt: Option<(Instant, bool)>,
    /// Why the member remains the leader although its disk is slow; empty otherwise.
    message: String,
}

impl DiskState {
    fn report(&self, now: Instant) -> DiskReport {
        let at_most = self.latency.at_most(now);
        DiskReport {
            slow: self.latency.is_avoided(now),
            fast_fsync_micros: at_most.and_then(|latency| latency.as_micros().try_into().ok()),
            measured_at_index: self.latency.index(now),
            transferred_seconds_ago: self.last_attempt.map(|(at, _)| now.duration_since(at).as_secs()),
            message: self.message.clone(),
        }
    }

    /// `None` unless the member leads and its disk is slow.
    fn slow_leader(&self, input: SlowDiskInput, now: Instant) -> Option<SlowLeader> {
        Some(SlowLeader {
            at_least: self.latency.at_least(now)?,
            hold: input.hold,
            led_for: now.duration_since(input.leads_since?),
            last_attempt: self.last_attempt.map(|(at, failed)| (now.duration_since(at), failed)),
        })
    }
}

/// Measures the local member's disk, and transfers leadership if it is slow.
#[derive(Debug)]
pub(super) struct SlowDisk {
    leads_since: Option<Instant>,
    state: watch::Receiver<DiskState>,
    task: Task<SlowDiskInput>,
}

impl SlowDisk {
    /// Starts the task.
    pub(super) fn start(ctx: &Arc<Context>, events: EventWriter) -> Self {
        let (sender, state) = watch::channel(DiskState::default());
        let worker = |input| SlowDiskWorker {
            ctx: ctx.clone(),
            events,
            input,
            state: sender,
        };
        Self {
            leads_since: None,
            state,
            task: Task::spawn(|input| worker(input).work()),
        }
    }

    /// Passes on the member's progress and role, and what the cluster is busy with.
    pub(super) fn update(&mut self, ctx: &Context, view: &MemberView<'_>) {
        // Not `view.leads`, which needs a fresh Status: on a slow disk, that can be late.
        let status = view.observed.local.seen.as_ref().map(|(_, status)| status);
        let leads = status.is_some_and(|status| status.leader == Some(status.identity.member));
        self.leads_since = leads.then(|| self.leads_since.unwrap_or_else(Instant::now));
        let policy = ctx.workload.settings().slow_disk_policy;
        self.task.set(SlowDiskInput {
            applied: status.map_or(0, |status| status.applied),
            leads_since: self.leads_since,
            hold: hold(view.observed, policy, view.migrates(), view.usage.corrupt),
        });
    }

    /// The report for the other agents.
    pub(super) fn report(&self) -> DiskReport {
        self.state.borrow().report(Instant::now())
    }

    /// The fsync latency for the seat's status; `None` unless the disk is slow.
    pub(super) fn published(&self) -> Option<Duration> {
        self.state.borrow().latency.published(Instant::now())
    }
}

/// The background task.
struct SlowDiskWorker {
    ctx: Arc<Context>,
    events: EventWriter,
    input: watch::Receiver<SlowDiskInput>,
    state: watch::Sender<DiskState>,
}

impl SlowDiskWorker {
    async fn work(mut self) {
        let mut applied = 0;
        while self.input.wait_for(|input| input.applied != applied).await.is_ok() {
            applied = self.input.borrow().applied;
            match self.sample(applied).await {
                Ok(true) => {
                    let kept = self.transfer_if_slow().await.err();
                    self.set_message(
                        kept.map(|why| format!("the disk is slow, but the member remains the leader: {why:#}")),
                    );
                }
                Ok(false) => {}
                Err(error) => tracing::debug!("cannot measure the fsync latency: {error:#}"),
            }
            let is_known = self.state.borrow().latency.is_known(Instant::now());
            sleep(if is_known { INTERVAL } else { INITIAL_DELAY }).await;
        }
    }

    /// Reads the histogram, and returns whether that completed a sample.
    async fn sample(&self, applied: u64) -> Result<bool> {
        let reading = meter::read_histogram(&self.ctx).await?;
        let now = Instant::now();
        let is_slow = self.state.borrow().latency.needs_cpu_delay(reading, now);
        let mut cpu_delay = Duration::ZERO;
        if is_slow {
            cpu_delay = meter::cpu_delay(&self.ctx).await?;
            tracing::debug!(?reading, ?cpu_delay, "fsyncs are slow");
        }
        let before = self.state.borrow().latency.published(now);
        let completed = (self.state).send_if_modified(|state| state.latency.note(reading, cpu_delay, applied, now));
        match self.state.borrow().latency.published(now) {
            latency if latency == before => {}
            Some(latency) => tracing::warn!("the disk is slow: an fsync takes about {} ms", latency.as_millis()),
            None => tracing::info!("the disk is no longer slow"),
        }
        Ok(completed)
    }

    /// Transfers leadership if the member leads and its disk is slow.
    ///
    /// # Errors
    /// The reason why it remains the leader nevertheless.
    async fn transfer_if_slow(&self) -> Result<()> {
        let Some(leader) = self.slow_leader() else {
            return Ok(());
        };
        leader.may_transfer().map_err(anyhow::Error::msg)?;
        let (own, followers) = followers::read(&self.ctx).await?;
        // The reads took time, in which the pod may have begun to terminate.
        let Some(leader) = self.slow_leader() else {
            return Ok(());
        };
        ensure!(own.leader == Some(own.identity.member), "leadership is changing");
        let to = leader.transferee(own.applied, &followers).map_err(anyhow::Error::msg)?;
        // Recorded first, because a transfer that times out may still happen.
        let now = Instant::now();
        self.state.send_modify(|state| state.last_attempt = Some((now, true)));
        followers::transfer_to(&self.ctx, own.identity.cluster, to).await?;
        self.state.send_modify(|state| state.last_attempt = Some((now, false)));
        let event = slow_leader_replaced(self.ctx.seat, leader.at_least.latency, &to.name);
        tracing::info!("{}", event.note);
        self.events.send(event);
        Ok(())
    }

    fn slow_leader(&self) -> Option<SlowLeader> {
        self.state.borrow().slow_leader(*self.input.borrow(), Instant::now())
    }

    /// Sets the message, and logs it if it is new.
    fn set_message(&self, message: Option<String>) {
        let message = message.unwrap_or_default();
        if !message.is_empty() && self.state.borrow().message != message {
            tracing::info!("{message}");
        }
        self.state.send_modify(|state| state.message = message);
    }
}
