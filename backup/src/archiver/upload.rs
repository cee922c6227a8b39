//! Writes closed segments to the store, in order, so that a crash leaves no hole.

use std::rc::Rc;
use std::time::{Duration, Instant};

use tokio::sync::mpsc::UnboundedReceiver;

use super::progress::{Part, Position, Progress};
use super::{Context, pauses};
use crate::error::BackupError;
use crate::formats::segment::EncodedSegment;
use crate::store::SnapshotStore;

/// Bytes that may wait for the store. With the open segment, the watch and a base, the process stays within 96 MiB.
const BUFFER: usize = 32 << 20;
/// The same while a base holds three parts of 8 MiB.
const BUFFER_BESIDE_BASE: usize = 16 << 20;
/// What a segment takes beside its data.
const OVERHEAD: usize = 1 << 10;
/// The timeout of a request. A segment is small, and all later ones wait for it.
const PATIENCE: Duration = Duration::from_secs(15);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

/// A segment in the queue.
pub(super) struct Queued {
    pub(super) segment: EncodedSegment,
    /// All revisions up to this moment are in this segment or in earlier ones.
    pub(super) complete_at: Option<Instant>,
}

impl Queued {
    pub(super) fn bytes(&self) -> usize {
        self.segment.data.len() + OVERHEAD
    }
}

/// Whether the watch has to be dropped. etcd's history then keeps the revisions.
pub(super) fn is_full(progress: &Progress) -> bool {
    progress.queued
        >= if progress.is_taking_base {
            BUFFER_BESIDE_BASE
        } else {
            BUFFER
        }
}

/// Whether a watch may resume, or a base begin.
pub(super) fn has_room(progress: &Progress) -> bool {
    progress.queued < BUFFER_BESIDE_BASE / 2
}

/// Opens the store for small requests.
pub(super) fn open(ctx: &Context) -> Result<SnapshotStore, BackupError> {
    SnapshotStore::open(&ctx.arguments.store, ctx.patience.min(PATIENCE))
}

/// Returns when the queue is closed and empty.
pub(super) async fn run(ctx: Rc<Context>, mut queue: UnboundedReceiver<Queued>) {
    let mut store = None;
    while let Some(queued) = queue.recv().await {
        let mut pauses = pauses(LONGEST_PAUSE);
        while let Err(error) = write(&ctx, &mut store, &queued.segment).await {
            ctx.report_store_error(Part::Store, &error);
            tokio::time::sleep(pauses.next().unwrap_or(LONGEST_PAUSE)).await;
        }
        let name = queued.segment.name;
        tracing::debug!("wrote segment {name}");
        let position = Position {
            timeline: name.timeline,
            revision: name.last,
        };
        ctx.report(Part::Store, None);
        ctx.progress.send_modify(|it| {
            it.queued -= queued.bytes();
            it.segments += 1;
            it.stored = Some(position);
            if let Some(at) = queued.complete_at {
                it.confirm(position, at);
            }
        });
    }
}

/// Keeps the open store only if it works: its credentials may have been rotated.
async fn write(ctx: &Context, kept: &mut Option<SnapshotStore>, segment: &EncodedSegment) -> Result<(), BackupError> {
    let store = kept.take().map_or_else(|| open(ctx), Ok)?;
    store.write_segment(&ctx.arguments.cluster, segment).await?;
    *kept = Some(store);
    Ok(())
}
