//! A store of snapshots: a cloud object store, an S3-compatible one, or a folder.
//!
//! ```text
//!   {namespace}/{cluster}/{time}-{revision}.json      the entry, written last: without it there is no snapshot
//!   {namespace}/{cluster}/{time}-{revision}.db.zst    the data, compressed; with the suffix .age, also encrypted
//!   {namespace}/{cluster}/{time}-{revision}.begun     reserves the key; deleted once the entry exists
//!   {namespace}/{cluster}/segments/{timeline}/…       the continuous backup
//!   {namespace}/{cluster}/windows/…                   the window of each continuous schedule
//! ```

mod client;
mod directory;
pub(crate) mod download;
mod endpoint;
mod entries;
mod index;
mod missing;
mod object;
mod open;
mod promises;
mod proxy;
mod reader;
mod refusal;
mod remains;
mod scan;
mod segments;
mod settings;
#[cfg(test)]
mod tests;
mod unread;
mod upload;
mod verifier;
mod volume;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use k8s_openapi::jiff::tz::Offset;
use k8s_openapi::jiff::{Timestamp, civil};
use object_store::ObjectStore;
use object_store::path::Path;

pub(crate) use index::Index;
pub(crate) use reader::SegmentReader;
pub(crate) use refusal::refusal;
pub(crate) use volume::sync_name_or_delete;

/// The extension of an entry.
const ENTRY: &str = "json";
/// The extension of the file that reserves a key.
const BEGUN: &str = "begun";

/// The folder of a cluster's segments.
const SEGMENTS: &str = "segments";

/// The format of the time in a key.
const KEY_TIME: &str = "%Y%m%dT%H%M%SZ";

/// An open store.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotStore {
    objects: Arc<dyn ObjectStore>,
    /// A client for the same objects that sends no checksums, if checksums are only on by default.
    without_checksums: Option<Arc<dyn ObjectStore>>,
    /// Whether the store has accepted a segment only without a checksum.
    rejects_checksums: Arc<AtomicBool>,
    /// The folder itself, if the store is one.
    folder: Option<PathBuf>,
}

impl SnapshotStore {
    /// The file of an object, if the store is a folder.
    fn file(&self, path: &Path) -> Option<PathBuf> {
        self.folder.as_ref().map(|folder| folder.join(path.as_ref()))
    }
}

/// The path of a snapshot's entry.
fn entry_path(key: &str) -> Path {
    Path::from(format!("{key}.{ENTRY}"))
}

/// The path of the file that reserves a key.
fn begun_path(key: &str) -> Path {
    Path::from(format!("{key}.{BEGUN}"))
}

/// The path of a snapshot's data.
fn data_path(key: &str, encrypted: bool) -> Path {
    Path::from(format!("{key}.db.zst{}", if encrypted { ".age" } else { "" }))
}

/// Splits a path into the key of its snapshot and its extension.
fn split(path: &Path) -> Option<(&str, &str)> {
    let name = path.filename()?;
    let (_, end) = name.split_once('.')?;
    Some((path.as_ref().strip_suffix(end)?.strip_suffix('.')?, end))
}

/// True if a key has the form that [`SnapshotStore::take_key`] gives it. Other files may be another tool's snapshots.
pub(crate) fn is_own(key: &str) -> bool {
    time_and_revision(key).is_some()
}

/// What a key shows of its snapshot.
fn time_and_revision(key: &str) -> Option<(Timestamp, i64)> {
    let (time, revision) = key.rsplit('/').next()?.split_once('-')?;
    // `%Y` would accept a sign.
    if time.contains('+') {
        return None;
    }
    let time = civil::DateTime::strptime(KEY_TIME, time).ok()?;
    Some((Offset::UTC.to_timestamp(time).ok()?, revision.parse().ok()?))
}
