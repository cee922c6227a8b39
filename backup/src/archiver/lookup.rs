//! Finds the revision of a time, for the preview of a rollback.

use std::time::Instant;

use k8s_openapi::jiff::Timestamp;
use muster_api::protocol::archiver::RevisionAt;
use tokio::sync::{mpsc, oneshot};

use super::{Context, upload};
use crate::error::BackupError;
use crate::formats::age::Keys;

/// A lookup lists the whole store, so the next waits this multiple of its time. No client can then keep the store busy.
const REST: u32 = 4;

pub(super) struct Lookup {
    pub(super) timeline: String,
    pub(super) time: Timestamp,
    pub(super) answer: oneshot::Sender<Result<RevisionAt, BackupError>>,
}

/// Serves one lookup at a time.
pub(super) async fn serve(ctx: &Context, mut lookups: mpsc::Receiver<Lookup>) -> ! {
    while let Some(Lookup { timeline, time, answer }) = lookups.recv().await {
        let began = Instant::now();
        if !answer.is_closed() {
            _ = answer.send(revision_at(ctx, &timeline, time).await);
        }
        tokio::time::sleep(REST * began.elapsed()).await;
    }
    std::future::pending().await
}

async fn revision_at(ctx: &Context, timeline: &str, time: Timestamp) -> Result<RevisionAt, BackupError> {
    let (store, cluster) = (upload::open(ctx)?, &ctx.arguments.cluster);
    let mut search = store.history(cluster).await?.search_time(timeline, time)?;
    let keys = Keys::new(ctx.arguments.store.settings.as_deref());
    loop {
        let stored = store.segment(cluster, &search.next()?).await?;
        let Ok(decrypted) = stored.decrypt(&keys) else {
            let revision = search.at_least();
            return Ok(RevisionAt { revision, exact: false });
        };
        if let Some(revision) = search.take(&decrypted.unpack()?) {
            return Ok(RevisionAt { revision, exact: true });
        }
    }
}
