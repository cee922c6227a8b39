//! Uploads data to a store in parts, so that memory does not grow with the snapshot.

use std::sync::Arc;

use futures::TryStreamExt as _;
use hyper::body::Bytes;
use muster_api::Reason;
use muster_bolt::sha256::Sha256;
use object_store::ObjectStoreExt as _;
use object_store::buffered::BufWriter;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};

use super::volume::StagedFile;
use super::{SnapshotStore, data_path, refusal};
use crate::error::BackupError;

/// The size of a part. S3 allows 10,000 parts, so 80 GiB fit. Smaller data is sent in one request.
const PART: usize = 8 << 20;
/// The number of parts in flight while the next one fills.
const IN_FLIGHT: usize = 2;
/// Bytes that are read at a time.
const READ: usize = 64 << 10;

/// An upload in progress. It becomes visible in the store when it is finished.
pub(crate) struct Upload {
    sink: Sink,
    sent: u64,
    /// Set only if the data will be read back.
    hash: Option<Sha256>,
}

enum Sink {
    Bucket(Box<BufWriter>),
    Volume(Box<StagedFile>),
}

/// The data that was sent to the store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SentData {
    /// Bytes.
    pub(crate) size: u64,
    /// The SHA-256 in hexadecimal, if the data will be read back.
    sha256: Option<String>,
}

impl SnapshotStore {
    /// Starts to write a snapshot's data. If it is `hashed`, [`Self::check_data`] can verify it afterwards.
    ///
    /// # Errors
    /// A volume cannot be written.
    pub(crate) async fn upload(&self, key: &str, encrypted: bool, hashed: bool) -> Result<Upload, BackupError> {
        let path = data_path(key, encrypted);
        let sink = match self.file(&path) {
            Some(file) => Sink::Volume(Box::new(StagedFile::begin(file).await.map_err(refusal(REFUSED))?)),
            None => {
                let parts = BufWriter::with_capacity(Arc::clone(&self.objects), path, PART);
                Sink::Bucket(Box::new(parts.with_max_concurrency(IN_FLIGHT)))
            }
        };
        Ok(Upload {
            sink,
            sent: 0,
            hash: hashed.then(Sha256::default),
        })
    }

    /// Checks that the store has as many bytes as were sent.
    ///
    /// # Errors
    /// The size differs, or the store refuses.
    pub(crate) async fn check_size(&self, key: &str, encrypted: bool, sent: &SentData) -> Result<(), BackupError> {
        let path = data_path(key, encrypted);
        let found = self.objects.head(&path).await.map_err(refusal(UNREAD))?;
        if found.size == sent.size {
            Ok(())
        } else {
            Err(BackupError::new(
                Reason::StoreRefused,
                format!(
                    "{path} has {} bytes in the store, but {} were uploaded",
                    found.size, sent.size
                ),
            ))
        }
    }

    /// Reads the data back, and checks that it is what was sent.
    ///
    /// # Errors
    /// It differs, or the store refuses.
    pub(crate) async fn check_data(&self, key: &str, encrypted: bool, sent: &SentData) -> Result<(), BackupError> {
        let path = data_path(key, encrypted);
        let data = self.objects.get(&path).await.map_err(refusal(UNREAD))?;
        let (mut parts, mut hash) = (data.into_stream(), Sha256::default());
        while let Some(part) = parts.try_next().await.map_err(refusal(UNREAD))? {
            hash.update(&part);
        }
        if Some(hash.hexadecimal()) == sent.sha256 {
            Ok(())
        } else {
            Err(BackupError::new(
                Reason::BackupUnreadable,
                format!("{path} in the store differs from the uploaded data"),
            ))
        }
    }
}

const REFUSED: &str = "cannot write the snapshot";
const UNREAD: &str = "cannot read the snapshot back";

impl Upload {
    /// Sends `data` up to its end.
    ///
    /// # Errors
    /// The store refuses a part, or reading `data` fails.
    pub(crate) async fn send(&mut self, mut data: impl AsyncRead + Unpin) -> Result<(), BackupError> {
        let mut buffer = vec![0; READ];
        loop {
            let read = data.read(&mut buffer).await;
            let read = read.map_err(|error| BackupError::new(Reason::SnapshotFailed, error.to_string()))?;
            if read == 0 {
                return Ok(());
            }
            let part = &buffer[..read];
            if let Some(hash) = &mut self.hash {
                hash.update(part);
            }
            let written = match &mut self.sink {
                // Copy, because otherwise the entire buffer would be held for the few bytes that a read may return.
                Sink::Bucket(parts) => parts.put(Bytes::copy_from_slice(part)).await,
                Sink::Volume(file) => file.write(part).await,
            };
            written.map_err(refusal(REFUSED))?;
            self.sent += read as u64;
        }
    }

    /// Completes the upload, which makes the data visible.
    ///
    /// # Errors
    /// The store refuses. The upload has then been aborted.
    pub(crate) async fn finish(self) -> Result<SentData, BackupError> {
        match self.sink {
            Sink::Bucket(mut parts) => parts.shutdown().await.map_err(|error| match error.downcast() {
                Ok(error) => refusal(REFUSED)(error),
                Err(error) => BackupError::new(Reason::StoreRefused, format!("{REFUSED}: {error}")),
            })?,
            Sink::Volume(file) => file.finish().await.map_err(refusal(REFUSED))?,
        }
        Ok(SentData {
            size: self.sent,
            sha256: self.hash.map(Sha256::hexadecimal),
        })
    }

    /// Aborts the upload and discards its parts.
    pub(crate) async fn abort(self) {
        let (aborted, advice) = match self.sink {
            Sink::Bucket(mut parts) => (parts.abort().await, "use a bucket lifecycle rule to remove its parts"),
            Sink::Volume(file) => (file.abort().await, "a later backup will delete its file"),
        };
        if let Err(error) = aborted {
            tracing::warn!(%error, "cannot abort the upload: {advice}");
        }
    }
}
