//! A segment as an object. The header is repeated inside the encryption, which binds it, and through it the name, to the body.
//!
//! ```text
//!   header    "MUSTERSG", format (4 bytes), encrypted (1), has digest (1), digest (8), Segment::bytes (8), name up to its size
//!   payload   age(zstd(header, body)), or without age
//!   SHA-256   of header and payload
//! ```

use std::fmt::Display;
use std::io::{self, Read as _};

use async_compression::Level;
use async_compression::tokio::write::ZstdEncoder;
use hyper::body::{Buf as _, Bytes};
use muster_api::Reason;
use muster_api::values::time;
use muster_bolt::sha256::Sha256;
use tokio::io::{AsyncWriteExt as _, BufWriter};

use super::{FORMAT, MAX_BYTES, RevisionDigest, Segment, SegmentName, TimelineId, body};
use crate::error::BackupError;
use crate::formats::age::{self, Keys};

const MAGIC: &[u8] = b"MUSTERSG";
const CHECKSUM_BYTES: usize = 32;
/// Bytes that are compressed or decompressed at a time.
const BUFFER: usize = 64 << 10;
/// The largest zstd window that is read, as a power of two: 8 MiB.
const WINDOW_LOG: u32 = 23;

/// The bytes of a segment in the store, under their name. Cloning it copies no data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct EncodedSegment {
    pub(crate) name: SegmentName,
    pub(crate) data: Bytes,
}

/// A segment that is checked and decrypted, and still compressed.
#[derive(Debug, Clone)]
pub(crate) struct PackedSegment {
    name: SegmentName,
    header: Header,
    payload: Bytes,
}

#[derive(Debug, Clone, Copy)]
struct Header {
    encrypted: bool,
    digest: Option<RevisionDigest>,
    bytes: usize,
}

impl Header {
    fn to_bytes(self, name: &SegmentName) -> Vec<u8> {
        let flags = [self.encrypted, self.digest.is_some()].map(u8::from);
        let digest = self.digest.map_or([0; 8], |digest| digest.0);
        let (format, bytes) = (FORMAT.to_be_bytes(), (self.bytes as u64).to_be_bytes());
        let label = format!("{}/{}", name.timeline, name.stem());
        [MAGIC, &format, &flags, &digest, &bytes, label.as_bytes()].concat()
    }

    /// Reads the fields after the format. The caller compares [`Self::to_bytes`] with the entire header.
    fn read(mut fields: &[u8]) -> Option<Self> {
        let (encrypted, has_digest) = (fields.try_get_u8().ok()? == 1, fields.try_get_u8().ok()? == 1);
        let digest = RevisionDigest(fields.try_get_u64().ok()?.to_be_bytes());
        let bytes = usize::try_from(fields.try_get_u64().ok()?).ok()?;
        (bytes <= MAX_BYTES).then_some(Self {
            encrypted,
            digest: has_digest.then_some(digest),
            bytes,
        })
    }
}

impl Segment {
    /// Compresses and encrypts. Beside the segment itself, only the result takes memory.
    ///
    /// # Errors
    /// The segment breaks a rule of its type, or a recipient is invalid.
    pub(crate) async fn encode(
        &self,
        timeline: &TimelineId,
        recipients: &[String],
    ) -> Result<EncodedSegment, BackupError> {
        let failed = |why: &dyn Display| {
            let message = format!("cannot encode the segment after revision {}: {why}", self.after);
            BackupError::new(Reason::SnapshotFailed, message)
        };
        let name = self.name(*timeline).map_err(|why| failed(&why))?;
        let header = Header {
            encrypted: !recipients.is_empty(),
            digest: self.digest,
            bytes: self.bytes(),
        };
        // Pages that stay unused take no memory, whereas growing would copy.
        let mut data = Vec::with_capacity(header.bytes + BUFFER);
        let header = header.to_bytes(&name);
        data.extend(&header);
        let encrypted = age::encrypt(recipients, &mut data).await?;
        let mut packed = BufWriter::with_capacity(BUFFER, ZstdEncoder::with_quality(encrypted, Level::Precise(1)));
        packed.write_all(&header).await.map_err(|error| failed(&error))?;
        body::write(self, &mut packed).await.map_err(|error| failed(&error))?;
        packed.shutdown().await.map_err(|error| failed(&error))?;
        drop(packed);
        Ok(EncodedSegment::seal(name, data))
    }

    /// The name without size and checksum, if the segment satisfies the invariants of its type.
    pub(super) fn name(&self, timeline: TimelineId) -> Result<SegmentName, &'static str> {
        let mut numbered = self.revisions.iter().zip(1..);
        let is_whole = numbered.all(|(it, at)| self.after.checked_add(at) == Some(it.number) && !it.events.is_empty());
        if !is_whole || self.after < 0 || self.last() == i64::MAX {
            return Err("its revisions are not whole and consecutive");
        }
        if self.marks.iter().any(|mark| mark.revision > self.last()) {
            return Err("a mark names a revision that has not arrived");
        }
        if self.bytes() > MAX_BYTES {
            return Err("it is larger than 1 GiB");
        }
        let arrivals = self.revisions.iter().map(|revision| revision.arrived);
        let times = arrivals.chain(self.marks.iter().map(|mark| mark.time));
        let (from, to) = times.clone().min().zip(times.max()).ok_or("it is empty")?;
        Ok(SegmentName {
            timeline,
            after: self.after,
            last: self.last(),
            from: time::whole_millis(from),
            to: time::whole_millis(to),
            catch_up: self.revisions.iter().any(|revision| revision.catch_up),
            size: 0,
            checksum: 0,
        })
    }
}

impl EncodedSegment {
    /// Appends the checksum to header and payload, and completes the name.
    pub(super) fn seal(mut name: SegmentName, mut data: Vec<u8>) -> Self {
        let checksum = Sha256::of(&data);
        data.extend(&checksum);
        data.shrink_to_fit();
        (name.size, name.checksum) = (data.len() as u64, checksum.as_slice().get_u64());
        let data = data.into();
        Self { name, data }
    }

    /// The digest of the last revision. It needs no identity.
    ///
    /// # Errors
    /// The segment is corrupt, or of a newer format.
    pub(crate) fn digest(&self) -> Result<Option<RevisionDigest>, BackupError> {
        Ok(self.check()?.0.digest)
    }

    /// Checks and decrypts.
    ///
    /// # Errors
    /// The segment is corrupt or of a newer format, or the identity is missing or wrong.
    pub(crate) fn decrypt(self, keys: &Keys<'_>) -> Result<PackedSegment, BackupError> {
        let (name, (header, mut payload)) = (self.name, self.check()?);
        if header.encrypted {
            let explain = |error: BackupError| match error.reason {
                // The keys are missing.
                Reason::InvalidBackup => error,
                _ => error.reworded(|cause| format!("cannot read segment {name}: {cause}")),
            };
            payload = keys.decrypt(&payload).map_err(explain)?.into();
        }
        Ok(PackedSegment { name, header, payload })
    }

    /// Checks all that is outside the encryption, and returns header and payload.
    fn check(&self) -> Result<(Header, Bytes), BackupError> {
        let name = &self.name;
        let split = self.data.split_last_chunk::<CHECKSUM_BYTES>();
        let whole = split.filter(|_| self.data.len() as u64 == name.size);
        let (content, checksum) = whole.ok_or_else(|| name.corrupt("it has another size than its name says"))?;
        if Sha256::of(content) != checksum || checksum.as_slice().get_u64() != name.checksum {
            return Err(name.corrupt("its checksum does not match"));
        }
        let mut fields = content.strip_prefix(MAGIC).unwrap_or_default();
        let format = fields.try_get_u32().map_err(|_| name.corrupt("it is not a segment"))?;
        if format > FORMAT {
            return Err(newer_format(name, format));
        }
        let header = Header::read(fields).ok_or_else(|| name.corrupt("its header is invalid"))?;
        let payload = content.strip_prefix(header.to_bytes(name).as_slice());
        let payload = payload.ok_or_else(|| name.corrupt("its header does not match its name"))?;
        Ok((header, self.data.slice_ref(payload)))
    }
}

impl PackedSegment {
    /// Decompresses. It never takes much more memory than the header says, which is at most [`MAX_BYTES`].
    ///
    /// # Errors
    /// The body is corrupt, or belongs to another header.
    pub(crate) fn unpack(&self) -> Result<Segment, BackupError> {
        let read = || {
            let mut decoder = zstd::stream::read::Decoder::with_buffer(&*self.payload)?;
            decoder.window_log_max(WINDOW_LOG)?;
            let mut input = io::BufReader::with_capacity(BUFFER, decoder);
            let outer = self.header.to_bytes(&self.name);
            let mut inner = vec![0; outer.len()];
            input.read_exact(&mut inner)?;
            if inner == outer {
                body::read(input, self.header.bytes)
            } else {
                Err(io::Error::other("its body belongs to another header"))
            }
        };
        let mut segment = read().map_err(|error| self.name.corrupt(error))?;
        segment.digest = self.header.digest;
        let name = segment.name(self.name.timeline).map_err(|why| self.name.corrupt(why))?;
        if name.stem() == self.name.stem() {
            Ok(segment)
        } else {
            Err(self.name.corrupt("its body does not match its name"))
        }
    }
}

impl SegmentName {
    /// The error for a segment that cannot be used.
    pub(crate) fn corrupt(&self, why: impl Display) -> BackupError {
        let message = format!(
            "segment {self} is corrupt in the store: {why}. Restore up to revision {}, or from a snapshot after revision {}",
            self.after, self.last
        );
        BackupError::new(Reason::ArchiveCorrupt, message)
    }
}

/// The error for a segment that a later release wrote.
pub(crate) fn newer_format(segment: &dyn Display, format: u32) -> BackupError {
    let message = format!(
        "segment {segment} has format version {format}, but this release reads only up to version {FORMAT}: use a newer muster-backup"
    );
    BackupError::new(Reason::BackupUnreadable, message)
}
