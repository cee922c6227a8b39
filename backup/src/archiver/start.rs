//! Reads the archiver's state from the store at startup. The archiver keeps no state anywhere else.

use std::time::{Duration, Instant};

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;

use super::pace::Pace;
use super::progress::{Base, Part, Position};
use super::recorder::Head;
use super::{Context, upkeep, upload};
use crate::error::BackupError;
use crate::formats::segment::{SegmentName, TimelineId};

const LONGEST_PAUSE: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct Start {
    /// Where to resume.
    pub(super) head: Option<Head>,
    /// The segment that ends there.
    pub(super) resumed: Option<SegmentName>,
    /// The newest timeline, even if it cannot be resumed.
    pub(super) newest: Option<TimelineId>,
    /// The auth revision of that timeline's last base.
    pub(super) auth_revision: Option<u64>,
    /// The etcd version of that base.
    pub(super) base_version: Option<String>,
    pub(super) pace: Pace,
}

/// Reads where to resume, retrying until the store responds.
pub(super) async fn read(ctx: &Context) -> Start {
    ctx.retry(Part::Store, LONGEST_PAUSE, async || attempt(ctx).await).await
}

/// Lists the whole store, retrying until it responds. Only that shows whether the `resumed` segment has a base.
pub(super) async fn list(ctx: &Context, resumed: Option<SegmentName>) {
    let began = Instant::now();
    let refresh = async || ctx.index.lock().await.refresh(&upload::open(ctx)?).await;
    let history = ctx.retry(Part::Base, LONGEST_PAUSE, refresh).await;
    upkeep::count_gaps(ctx, &history);
    let based = resumed.filter(|last| history.has_base(last.timeline, last.last));
    ctx.progress.send_modify(|it| {
        it.is_listing = false;
        if let Some(last) = based {
            it.inherit(Position::after(last), instant_of(last.to), began);
        }
    });
}

async fn attempt(ctx: &Context) -> Result<Start, BackupError> {
    let (store, cluster) = (upload::open(ctx)?, &ctx.arguments.cluster);
    let snapshots = store.entries(Some(cluster)).await?;
    let last = store.resume_at(cluster, ctx.arguments.instance.as_deref()).await?;
    ctx.promise(&store).await?;
    let mut start = Start::default();
    for base in snapshots.iter().filter(|it| TimelineId::of_base(it).is_some()) {
        if let Ok(taken) = base.taken_at.parse() {
            start.pace.note(base.cluster_id, instant_of(taken));
        }
    }
    let Some(last) = last else {
        return Ok(start);
    };
    let (timeline, revision) = (last.timeline, last.last);
    start.newest = Some(timeline);
    let digest = match store.segment(cluster, &last).await.and_then(|it| it.digest()) {
        Ok(digest) => digest,
        Err(error) if error.reason == Reason::ArchiveCorrupt => {
            tracing::warn!("starting a new timeline: {error}");
            return Ok(start);
        }
        Err(error) => return Err(error),
    };
    // Only the digest shows a change of the recipients, and a timeline has none until its first write.
    let mut bases = snapshots.iter().filter(|it| TimelineId::of_base(it) == Some(timeline));
    if digest.is_none() && (!ctx.arguments.recipients.is_empty() || bases.any(|base| base.encrypted)) {
        tracing::info!("starting a new timeline: the last one has no write, so its recipients are unknown");
        return Ok(start);
    }
    if let Some(base) = snapshots.iter().rfind(|it| TimelineId::of_base(it) == Some(timeline)) {
        start.auth_revision = store.auth_revision(&base.key).await?;
        start.base_version = Some(base.etcd_version.clone());
    } else {
        let last = snapshots.iter().rfind(|it| it.cluster_id == timeline.cluster_id);
        start.base_version = last.map(|it| it.etcd_version.clone());
    }
    start.head = Some(Head {
        timeline,
        revision,
        digest,
    });
    ctx.clock.restart(last.to);
    start.resumed = Some(last);
    ctx.progress
        .send_modify(|it| it.base = Base::Missing(Position::after(last)));
    Ok(start)
}

/// A past time on the monotonic clock.
fn instant_of(time: Timestamp) -> Instant {
    let (now, age) = (
        Instant::now(),
        Timestamp::now().duration_since(time).try_into().unwrap_or_default(),
    );
    now.checked_sub(age).unwrap_or(now)
}
