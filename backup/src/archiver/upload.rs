//! Writes closed segments to the store, in order, so that a crash leaves no hole.

use std::rc::Rc;
use std::time::{Duration, Instant};

use tokio::sync::mpsc::UnboundedReceiver;

use super::Context;
use super::progress::{Part, Position, Progress};
use crate::error::BackupError;
use crate::formats::segment::EncodedSegment;
use crate::store::SnapshotStore;

/// The most bytes that may be queued for the store. With the open segment, the watch and a base, the process stays
/// within 96 MiB.
const BUFFER: usize = 32 << 20;
/// The same while a base holds three parts of 8 MiB.
const BUFFER_BESIDE_BASE: usize = 16 << 20;
/// The memory of a segment in addition to its data.
const OVERHEAD: usize = 1 << 10;
/// The timeout of a request. A segment is small, and all later ones wait for it.
const PATIENCE: Duration = Duration::from_secs(15);
/// The bytes that are allowed per [`PATIENCE`]. The timeout includes the time to send a request.
const BYTES_IN_PATIENCE: usize = 256 << 10;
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
    SnapshotStore::open(&ctx.arguments.store, timeout(ctx.patience, 0))
}

/// The timeout of a request with a body of this size.
fn timeout(patience: Duration, bytes: usize) -> Duration {
    let times = u32::try_from(1 + bytes / BYTES_IN_PATIENCE).unwrap_or(u32::MAX);
    patience.min(PATIENCE).saturating_mul(times)
}

/// Returns when the queue is closed and empty.
pub(super) async fn run(ctx: Rc<Context>, mut queue: UnboundedReceiver<Queued>) {
    let mut store = None;
    while let Some(queued) = queue.recv().await {
        let attempt = async || write(&ctx, &mut store, &queued.segment).await;
        ctx.retry(Part::Store, LONGEST_PAUSE, attempt).await;
        tracing::debug!("wrote segment {}", queued.segment.name);
        let position = Position::after(queued.segment.name);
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

/// Writes a segment. The open store is reused only if it worked, because its credentials may have been rotated, and
/// only while its timeout is long enough. A longer timeout is reused only for large segments.
async fn write(
    ctx: &Context,
    kept: &mut Option<(bool, Duration, SnapshotStore)>,
    segment: &EncodedSegment,
) -> Result<(), BackupError> {
    let size = segment.data.len();
    let (is_large, needed) = (size >= BYTES_IN_PATIENCE, timeout(ctx.patience, size));
    let open = match kept
        .take()
        .filter(|(large, has, _)| *large == is_large && *has >= needed)
    {
        Some(open) => open,
        None => (is_large, needed, SnapshotStore::open(&ctx.arguments.store, needed)?),
    };
    open.2.write_segment(&ctx.arguments.cluster, segment).await?;
    *kept = Some(open);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_segment_of_any_size_passes_a_link_of_20_kb_a_second() {
        let patience = Duration::from_secs(120);
        assert_eq!(timeout(patience, 1000), PATIENCE);
        for bytes in [BYTES_IN_PATIENCE - 1, 4 << 20, 24 << 20] {
            assert!(timeout(patience, bytes).as_secs() * 20_000 >= bytes as u64, "{bytes}");
        }
    }
}
