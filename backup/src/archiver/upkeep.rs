//! Periodically prunes the archive, counts its gaps, and detects the deletion of objects that it needs.

use std::rc::Rc;
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::values::time;

use super::Context;
use super::progress::{Base, Part};
use crate::catalog::{History, Pruner};
use crate::formats::segment::TimelineId;

/// Runs a round after each prune interval, or a quarter of the window if that is shorter. A new base causes one at once.
pub(super) async fn run(ctx: Rc<Context>) {
    let (arguments, mut settled) = (&ctx.arguments, None);
    loop {
        let has_new_base = ctx.wait_for(|it| it.settled().is_some_and(|since| Some(since) != settled));
        _ = tokio::time::timeout(arguments.prune_interval.min(arguments.window / 4), has_new_base).await;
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
        let history = match pruned.await {
            Ok(history) => history,
            Err(error) => {
                ctx.report_store_error(Part::Pruning, &error);
                continue;
            }
        };
        ctx.report(Part::Pruning, None);
        tracing::debug!("checked and pruned the store");
        count_gaps(&ctx, &history);
        let is_undisturbed = settled.is_some() && settled == ctx.progress.borrow().settled();
        if let Some(position) = stored.filter(|it| is_undisturbed && !history.has_base(it.timeline, i64::MAX)) {
            tracing::warn!("a segment or a snapshot has disappeared from the store: check its lifecycle rules");
            ctx.progress.send_modify(|it| it.base = Base::Missing(position));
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
