//! Downloads a snapshot, and decrypts, decompresses and verifies it as it streams.

use std::path::Path;

use async_compression::tokio::bufread::ZstdDecoder;
use futures::TryStreamExt as _;
use hyper::body::Bytes;
use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_bolt::sha256::Sha256;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, BufReader};

use crate::error::BackupError;
use crate::formats::age::{Inlet, Passage};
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
    let data = store.data(snapshot).await?;
    let fill = async |inlet: &mut Inlet| {
        let mut parts = data.into_stream();
        while let Some(part) = parts.try_next().await.map_err(refusal("cannot read the snapshot"))? {
            let passed = inlet.write_all(&part).await;
            passed.map_err(|_| damaged(snapshot, "it has trailing data"))?;
        }
        Ok(())
    };
    let drain = async |outlet| unpack(outlet, snapshot, &mut sink).await;
    let ((), last) = Passage::decrypt(snapshot.encrypted, settings)?.run(fill, drain).await?;
    sink(last).await
}

/// Sends all parts except the last, which it returns if the data matches the entry.
async fn unpack(
    packed: impl AsyncRead + Unpin,
    snapshot: &SavedSnapshot,
    sink: &mut impl AsyncFnMut(Bytes) -> Result<(), BackupError>,
) -> Result<Bytes, BackupError> {
    let mut data = ZstdDecoder::new(BufReader::new(packed));
    let mut hash = Sha256::default();
    let mut left = snapshot.size;
    let mut held = Bytes::new();
    loop {
        let mut part = Vec::with_capacity(PART);
        let read = data.read_buf(&mut part).await;
        if read.map_err(|error| damaged(snapshot, &error.to_string()))? == 0 {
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

fn damaged(snapshot: &SavedSnapshot, why: &str) -> BackupError {
    let message = format!("snapshot {} is corrupt in the store: {why}", snapshot.key);
    BackupError::new(Reason::BackupUnreadable, message)
}
