//! Periodically prunes the archive, counts its gaps, and detects the deletion of objects that it needs.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::{Duration, Instant};

use k8s_openapi::jiff::Timestamp;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::time;
use tokio::time::sleep;

use super::progress::Part;
use super::{Context, upload};
use crate::catalog::{History, Pruner};
use crate::formats::segment::TimelineId;

/// How often the newest base is looked for in each check interval, which is a minute.
const BASE_CHECKS: u32 = 2;

/// Runs a round after each prune interval, or a quarter of the window if that is shorter. A new base causes one at once, and
/// so does the deletion of the newest one.
pub(super) async fn run(ctx: Rc<Context>) {
    let (arguments, mut settled, mut base) = (&ctx.arguments, None, None);
    // Bases whose entries are listed, but whose data is gone.
    let mut lost = BTreeSet::new();
    loop {
        tokio::select! {
            () = ctx.wait_for(|it| it.settled().is_some_and(|since| Some(since) != settled)) => {}
            () = sleep(arguments.prune_interval.min(arguments.window / 4)) => {}
            key = deletion(&ctx, base.as_ref()) => lost.extend([key]),
        }
        let stored = ctx.progress.borrow().stored;
        settled = ctx.progress.borrow().settled();
        let pruned = async {
            let (store, instance) = (ctx.store()?, arguments.instance.as_deref());
            let pruner = Pruner {
                instance,
                promise: &ctx.promise(&store).await?,
                timeline: stored.map(|it| it.timeline),
            };
            ctx.index.lock().await.audit(pruner.timeline);
            store.prune(&arguments.cluster, &ctx.index, pruner).await
        };
        let mut history = match pruned.await {
            Ok(history) => history,
            Err(error) => {
                ctx.report_store_error(Part::Pruning, &error);
                continue;
            }
        };
        ctx.report(Part::Pruning, None);
        tracing::debug!("checked and pruned the store");
        lost.retain(|key| history.snapshots.iter().any(|it| it.key == *key));
        history.snapshots.retain(|it| !lost.contains(&it.key));
        base = stored.and_then(|it| history.last_base(it.timeline, i64::MAX)).cloned();
        count_gaps(&ctx, &history);
        let is_undisturbed = settled.is_some() && settled == ctx.progress.borrow().settled();
        if let Some(position) = stored.filter(|_| is_undisturbed && base.is_none()) {
            ctx.progress.send_modify(|it| it.lose_base(position, Instant::now()));
        }
    }
}

/// Returns the key of the base once the store no longer has it. Other tasks report a store that does not respond.
async fn deletion(ctx: &Context, base: Option<&SavedSnapshot>) -> String {
    let Some(base) = base else {
        return std::future::pending().await;
    };
    loop {
        sleep(ctx.arguments.check_interval / BASE_CHECKS).await;
        if async { upload::open(ctx)?.has_snapshot(base).await }.await == Ok(false) {
            return base.key.clone();
        }
    }
}

/// Publishes the gaps of this `EtcdCluster` that end within the window.
pub(super) fn count_gaps(ctx: &Context, history: &History) {
    let (catalog, now) = (history.catalog(), Timestamp::now());
    let is_own = |id: &str| {
        id.parse::<TimelineId>()
            .is_ok_and(|id| id.is_of(ctx.arguments.instance.as_deref()))
    };
    let own = catalog.timelines.iter().filter(|timeline| is_own(&timeline.id));
    let gaps = own.flat_map(|timeline| &timeline.gaps);
    let ends = gaps.filter_map(|gap| time::parse(&gap.last.time));
    let is_recent =
        |end: &Timestamp| Duration::try_from(now.duration_since(*end)).unwrap_or_default() <= ctx.arguments.window;
    let ends: Vec<_> = ends.filter(is_recent).map(|end| end.as_second()).collect();
    let last = ends.iter().copied().max().unwrap_or(0);
    ctx.progress
        .send_modify(|it| (it.gaps, it.last_gap) = (ends.len(), last));
}
