//! Receives a member's snapshot, and verifies its trailing hash.

use std::time::Duration;

use muster_api::Reason;
use muster_bolt::snapshot_hash::SnapshotHash;
use muster_etcd::Failure;
use tokio::io::{AsyncWrite, AsyncWriteExt as _};

use super::{LiveMember, explain};
use crate::error::BackupError;

/// A complete snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Received {
    /// The size in bytes, including the trailing hash.
    pub(crate) size: u64,
    /// The SHA-256 of all those bytes, in hexadecimal.
    pub(crate) sha256: String,
}

/// Takes a snapshot of the member's data, passes each part to `copy`, writes it to `sink`, and closes `sink`.
///
/// # Errors
/// The member stops sending, the snapshot is incomplete, or a write to `sink` fails.
pub(crate) async fn receive(
    source: &LiveMember,
    mut sink: impl AsyncWrite + Unpin,
    mut copy: impl FnMut(&[u8]) -> Result<(), BackupError>,
    patience: Duration,
) -> Result<Received, BackupError> {
    let failed = |why: String| BackupError::new(Reason::SnapshotFailed, format!("{}: {why}", source.url));
    let silent = |_| failed(format!("no snapshot data received for {} s", patience.as_secs()));
    let refused = |failure: Failure| {
        BackupError::new(
            Reason::SnapshotFailed,
            explain(&source.url, &source.connection, &failure),
        )
    };
    let closed = |error: std::io::Error| failed(format!("cannot forward the snapshot: {error}"));
    let begin = source
        .connection
        .ask(|client| async move { client.maintenance_client().snapshot().await });
    let begun = tokio::time::timeout(patience, begin).await;
    let mut stream = begun.map_err(silent)?.map_err(refused)?;
    let mut hash = SnapshotHash::default();
    loop {
        let part = tokio::time::timeout(patience, stream.message()).await;
        let Some(part) = part.map_err(silent)?.map_err(|error| refused(error.into()))? else {
            break;
        };
        hash.push(part.blob());
        copy(part.blob())?;
        sink.write_all(part.blob()).await.map_err(closed)?;
    }
    let (size, sha256) = (hash.received(), hash.of_all());
    hash.check().map_err(|damage| failed(damage.to_string()))?;
    sink.shutdown().await.map_err(closed)?;
    Ok(Received { size, sha256 })
}
