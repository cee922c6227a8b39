//! A member's snapshot as it comes, with the check of the hash that etcd ends it with.

use std::time::Duration;

use muster_api::Reason;
use muster_bolt::snapshot_hash::SnapshotHash;
use tokio::io::{AsyncWrite, AsyncWriteExt as _};

use super::{LiveMember, words};
use crate::error::BackupError;

/// A whole snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Received {
    /// Bytes, the hash at the end included.
    pub(crate) size: u64,
    /// SHA-256 of all of them, in hexadecimal.
    pub(crate) sha256: String,
}

/// Takes a snapshot of the member's data, passes each part to `copy`, writes it to `sink`, and closes `sink`.
///
/// # Errors
/// The member stops sending, what it sent is not whole, or `sink` takes no more.
pub(crate) async fn receive(
    source: &LiveMember,
    mut sink: impl AsyncWrite + Unpin,
    mut copy: impl FnMut(&[u8]) -> Result<(), BackupError>,
    patience: Duration,
) -> Result<Received, BackupError> {
    let failed = |why: String| BackupError::new(Reason::SnapshotFailed, format!("{}: {why}", source.url));
    let silent = |_| failed(format!("no snapshot data received for {} s", patience.as_secs()));
    let refused = |error: etcd_client::Error| failed(words(&error));
    let closed = |error: std::io::Error| failed(format!("cannot forward the snapshot: {error}"));
    let mut client = source.client.maintenance_client();
    let begun = tokio::time::timeout(patience, client.snapshot()).await;
    let mut stream = begun.map_err(silent)?.map_err(refused)?;
    let mut hash = SnapshotHash::default();
    loop {
        let part = tokio::time::timeout(patience, stream.message()).await;
        let Some(part) = part.map_err(silent)?.map_err(refused)? else {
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
