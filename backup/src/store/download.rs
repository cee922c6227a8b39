//! Downloads a snapshot, and decrypts, decompresses and verifies it as it streams.

use std::io;
use std::path::Path;

use async_compression::tokio::bufread::ZstdDecoder;
use futures::TryStreamExt as _;
use hyper::body::Bytes;
use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_bolt::sha256::Sha256;
use tokio::io::{AsyncRead, AsyncReadExt as _, BufReader};
use tokio_util::io::StreamReader;

use crate::error::BackupError;
use crate::formats::age::Keys;
use crate::store::{SnapshotStore, refusal};

/// The size of a part, in bytes.
const PART: usize = 64 << 10;

/// Streams the snapshot to `sink`, as `etcdctl snapshot save` writes it. The last part is sent only if the data matches
/// the entry, so a receiver of all parts has a valid snapshot.
///
/// # Errors
/// The store fails, the data does not match the entry, or `sink` fails.
pub(crate) async fn pass_on(
    store: &SnapshotStore,
    settings: Option<&Path>,
    snapshot: &SavedSnapshot,
    mut sink: impl AsyncFnMut(Bytes) -> Result<(), BackupError>,
) -> Result<(), BackupError> {
    let parts = store.data(snapshot).await?.into_stream();
    let stored = StreamReader::new(
        parts
            .map_err(refusal("cannot read the snapshot"))
            .map_err(io::Error::other),
    );
    let last = if snapshot.encrypted {
        let keys = Keys::new(settings);
        let packed = keys.decrypt_stream(stored, |error| unreadable(snapshot, error)).await?;
        unpack(packed, snapshot, &mut sink).await?
    } else {
        unpack(stored, snapshot, &mut sink).await?
    };
    sink(last).await
}

/// Sends all parts except the last, which it returns if the data matches the entry.
async fn unpack(
    packed: impl AsyncRead + Unpin,
    snapshot: &SavedSnapshot,
    sink: &mut impl AsyncFnMut(Bytes) -> Result<(), BackupError>,
) -> Result<Bytes, BackupError> {
    let mut data = ZstdDecoder::new(BufReader::with_capacity(PART, packed));
    let mut hash = Sha256::default();
    let mut left = snapshot.size;
    let mut held = Bytes::new();
    loop {
        let mut part = Vec::with_capacity(PART);
        let read = data.read_buf(&mut part).await;
        if read.map_err(|error| unreadable(snapshot, error))? == 0 {
            break;
        }
        left = left
            .checked_sub(part.len() as u64)
            .ok_or_else(|| damaged(snapshot, "it is larger than its metadata says"))?;
        hash.update(&part);
        let before = std::mem::replace(&mut held, part.into());
        if !before.is_empty() {
            sink(before).await?;
        }
    }
    if left > 0 {
        return Err(damaged(snapshot, "it is truncated"));
    }
    if hash.hexadecimal() == snapshot.sha256 {
        Ok(held)
    } else {
        Err(damaged(snapshot, "its checksum does not match its metadata"))
    }
}

/// The store's own failure, if that has ended the stream, and otherwise damage.
fn unreadable(snapshot: &SavedSnapshot, error: io::Error) -> BackupError {
    error
        .downcast()
        .unwrap_or_else(|error| damaged(snapshot, &error.to_string()))
}

fn damaged(snapshot: &SavedSnapshot, why: &str) -> BackupError {
    let message = format!("snapshot {} is corrupt in the store: {why}", snapshot.key);
    BackupError::new(Reason::BackupUnreadable, message)
}
