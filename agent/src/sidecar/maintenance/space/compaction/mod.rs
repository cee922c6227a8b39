//! Compacts early, before history fills the database, and also once it is full. The leader's agent does this. Every
//! agent follows the growth of its database, so that a new leader's agent knows the history.
//!
//! No lock is needed: etcd refuses a compaction that another one has overtaken.

mod gain;
mod history;
pub(super) mod plan;
mod shortages;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use muster_api::crd::compaction::has_default_compaction;
use muster_api::protocol::names::METRICS_PORT;
use muster_membership::{Identity, Time};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use self::plan::{Compacted, Compactor, Finding, MINIMUM, Survey};
use self::shortages::Shortages;
use crate::etcd::{DatabaseUsage, Failure, ListedMember};
use crate::kubernetes::events::SeatEvent;
use crate::kubernetes::events::log::history_shortened;
use crate::net::pod_metrics::MetricsPage;
use crate::sidecar::context::Context;
use crate::sidecar::maintenance::followers::report_of;
use crate::sidecar::maintenance::task::Task;
use crate::sidecar::member::MemberView;

/// The timeout for a member's metrics. A member that is down must not delay a compaction for long.
const METRICS_TIMEOUT: Duration = Duration::from_millis(500);
/// The backoff after a failed compaction, and the interval between surveys while one is held, which can last hours.
const COOLDOWN: Duration = Duration::from_secs(2);
/// How long after a compaction its Event is available.
const EVENT_WINDOW: Duration = Duration::from_secs(10);

/// The local member's Status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Sample {
    identity: Identity,
    usage: DatabaseUsage,
    now: Time,
    /// Whether this agent may compact.
    acts: bool,
    /// Whether the local member's Raft log cannot take more writes.
    no_room: bool,
}

/// What the leader's agent has to report.
#[derive(Debug, Default)]
pub(super) struct CompactionReport {
    pub(super) finding: Option<Finding>,
    last: Option<Compacted>,
    /// Why the compaction that is due has failed.
    pub(super) failure: Option<Failure>,
    /// Why another member's Raft log cannot take more writes.
    pub(super) shortage: Option<String>,
}

/// Keeps the history within the quota.
#[derive(Debug)]
pub(super) struct Compaction {
    ctx: Arc<Context>,
    has_default_compaction: bool,
    outcome: watch::Receiver<CompactionReport>,
    task: Task<Option<Sample>>,
}

impl Compaction {
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        let (sender, outcome) = watch::channel(CompactionReport::default());
        Self {
            task: Task::spawn(|samples| work(ctx.clone(), samples, sender)),
            ctx: ctx.clone(),
            has_default_compaction: has_default_compaction(&ctx.options),
            outcome,
        }
    }

    /// Passes on the local member's Status.
    ///
    /// The agent does not compact during a migration, because the old cluster may keep its history on purpose, or while
    /// `CORRUPT` is raised, because etcd refuses.
    pub(super) fn update(&self, view: &MemberView<'_>, no_room: bool) {
        let is_on = (self.ctx.workload.settings().early_compaction).is_on(self.has_default_compaction);
        let migrates = view.migrates() || !self.ctx.etcd.elsewhere().is_empty();
        self.task.set(view.observed.local.fresh(view.now).map(|status| Sample {
            identity: status.identity,
            usage: view.usage,
            now: view.now,
            acts: view.leads && is_on && !migrates && !view.usage.corrupt,
            no_room,
        }));
    }

    pub(super) fn outcome(&self) -> watch::Ref<'_, CompactionReport> {
        self.outcome.borrow()
    }

    /// The Event for a compaction that has just finished. The caller deduplicates it.
    pub(super) fn event(&self, now: Time) -> Option<SeatEvent> {
        let Compacted { kept, .. } = self.outcome().last.filter(|last| now.since(last.at) < EVENT_WINDOW)?;
        Some(history_shortened(self.ctx.seat, kept, kept < MINIMUM))
    }
}

async fn work(
    ctx: Arc<Context>,
    mut samples: watch::Receiver<Option<Sample>>,
    outcome: watch::Sender<CompactionReport>,
) {
    let mut known: Option<(Identity, Compactor)> = None;
    let mut shortages = Shortages::default();
    while samples.changed().await.is_ok() {
        let Some(sample) = *samples.borrow_and_update() else {
            outcome.send_replace(CompactionReport::default());
            continue;
        };
        known = known.filter(|(identity, _)| *identity == sample.identity);
        let (_, compactor) = known.get_or_insert_with(|| (sample.identity, Compactor::new(sample.usage, sample.now)));
        let (mut failure, mut shortage) = (None, None);
        if compactor.observe(sample.usage, sample.now) && sample.acts {
            let mut found;
            (found, shortage) = survey(&ctx, sample.identity, &mut shortages).await;
            found.no_room |= sample.no_room;
            let target = compactor.decide(found);
            let still_acts = (*samples.borrow()).is_some_and(|now| now.acts && now.identity == sample.identity);
            if let Some(revision) = target.filter(|_| still_acts) {
                failure = compact(&ctx, compactor, revision).await.err();
            }
        }
        let finding = compactor.report(sample.acts);
        let rests = failure.is_some() || matches!(finding, Some(Finding::NoRoom | Finding::FullWithoutHistory));
        outcome.send_replace(CompactionReport {
            finding,
            shortage,
            last: compactor.last(),
            failure,
        });
        if rests {
            sleep(COOLDOWN).await;
        }
    }
}

async fn compact(ctx: &Context, compactor: &mut Compactor, revision: u64) -> Result<(), Failure> {
    let done = ctx.etcd.compact(&ctx.local_url(), revision).await;
    done.inspect_err(|error| tracing::info!(revision, %error, "failed to compact"))?;
    compactor.compacted(revision, ctx.now());
    let kept_seconds = compactor.last().map(|last| last.kept.as_secs());
    tracing::info!(revision, kept_seconds, "compacted early to stay within the space quota");
    Ok(())
}

/// Reads the members' metrics, and the first shortage that another agent reports.
async fn survey(ctx: &Context, own: Identity, known: &mut Shortages) -> (Survey, Option<String>) {
    let read = async |url: &str| MetricsPage::read(url, METRICS_PORT, METRICS_TIMEOUT).await.ok();
    let shortage = async |other: &ListedMember| {
        let (member, cluster) = (other.id, own.cluster);
        let report = report_of(&ctx.config, &other.url, Identity { member, cluster });
        let report = timeout(METRICS_TIMEOUT, report).await.ok()?.ok()?;
        Some((other.id, report.room.and_then(|room| room.shortage)))
    };
    let url = ctx.local_url();
    let mut others = ctx.etcd.listed_members(&url).await.unwrap_or_default();
    others.retain(|other| other.id != own.member);
    let (local, pages, shortages) = tokio::join!(
        read(&url),
        join_all(others.iter().map(|other| read(&other.url))),
        join_all(others.iter().map(shortage))
    );
    let shortage = known.first(shortages.into_iter().flatten(), ctx.now());
    let compaction = local.as_ref().map(MetricsPage::last_compaction);
    let survey = Survey {
        compacted: compaction.and_then(|it| it.revision).map_or(0, i64::unsigned_abs),
        busy: compaction.is_some_and(|it| it.running) || local.iter().any(|it| it.snapshots() > 0),
        slow_watchers: local
            .iter()
            .chain(pages.iter().flatten())
            .any(MetricsPage::has_slow_watchers),
        keys: local.as_ref().map(MetricsPage::keys),
        no_room: shortage.is_some(),
    };
    (survey, shortage)
}
