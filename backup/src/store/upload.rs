//! The data on its way into a store, in parts: memory does not grow with the snapshot.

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

/// Bytes of a part. S3 takes 10,000 parts, so that 80 GiB fit. What is smaller goes in one request.
const PART: usize = 8 << 20;
/// Parts that are on their way while another one fills.
const IN_FLIGHT: usize = 2;
/// Bytes that are read at a time.
const READ: usize = 64 << 10;

/// An upload that has begun. It shows in the store when it is finished.
pub(crate) struct Upload {
    sink: Sink,
    sent: u64,
    /// Only of data that are to be read back.
    hash: Option<Sha256>,
}

enum Sink {
    Bucket(Box<BufWriter>),
    Volume(Box<StagedFile>),
}

/// The data that the store was given.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SentData {
    /// Bytes.
    pub(crate) size: u64,
    /// SHA-256 in hexadecimal, if they are to be read back.
    sha256: Option<String>,
}

impl SnapshotStore {
    /// Begins to write the data of a snapshot, which [`Self::check_data`] can read back if they are `hashed`.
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
    /// It has others, or refuses.
    pub(crate) async fn check_size(&self, key: &str, encrypted: bool, sent: &SentData) -> Result<(), BackupError> {
        let path = data_path(key, encrypted);
        let found = self.objects.head(&path).await.map_err(refusal(UNREAD))?;
        match found.size == sent.size {
            true => Ok(()),
            false => Err(BackupError::new(
                Reason::StoreRefused,
                format!(
                    "{path} has {} bytes in the store, but {} were uploaded",
                    found.size, sent.size
                ),
            )),
        }
    }

    /// Reads the data back, and checks that they are what was sent.
    ///
    /// # Errors
    /// They are not, or the store refuses.
    pub(crate) async fn check_data(&self, key: &str, encrypted: bool, sent: &SentData) -> Result<(), BackupError> {
        let path = data_path(key, encrypted);
        let data = self.objects.get(&path).await.map_err(refusal(UNREAD))?;
        let (mut parts, mut hash) = (data.into_stream(), Sha256::default());
        while let Some(part) = parts.try_next().await.map_err(refusal(UNREAD))? {
            hash.update(&part);
        }
        match Some(hash.hexadecimal()) == sent.sha256 {
            true => Ok(()),
            false => Err(BackupError::new(
                Reason::BackupUnreadable,
                format!("{path} in the store differs from the uploaded data"),
            )),
        }
    }
}

const REFUSED: &str = "cannot write the snapshot";
const UNREAD: &str = "cannot read the snapshot back";

impl Upload {
    /// Sends all that comes, and returns at its end.
    ///
    /// # Errors
    /// The store refuses a part, or what comes breaks off.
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
                // A copy: the whole buffer would be held for the few bytes that a read may bring.
                Sink::Bucket(parts) => parts.put(Bytes::copy_from_slice(part)).await,
                Sink::Volume(file) => file.write(part).await,
            };
            written.map_err(refusal(REFUSED))?;
            self.sent += read as u64;
        }
    }

    /// Has the store show the data.
    ///
    /// # Errors
    /// The store refuses; it has been told to forget the parts.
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

    /// Has the store forget what it has got.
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
