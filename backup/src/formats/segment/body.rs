//! The body of a segment, inside the compression and the encryption. Numbers are big endian; counts and lengths have 4 bytes.
//!
//! ```text
//!   after
//!   count × (arrived, catch-up, count × (deleted, key, and for a put: value, create revision, version, lease))
//!   count × (lease ID, TTL)
//!   count × (revision, compact revision, hash)
//!   count × (time, revision)
//! ```

use std::io::{self, Read};

use k8s_openapi::jiff::Timestamp;
use tokio::io::{AsyncWrite, AsyncWriteExt as _};

use super::{Checkpoint, Event, ITEM_BYTES, Lease, Mark, Revision, Segment};

/// The most bytes that are allocated on the basis of a length field, before the data has arrived.
const TRUSTED_BYTES: usize = 1 << 16;

pub(super) async fn write(segment: &Segment, out: &mut (impl AsyncWrite + Unpin)) -> io::Result<()> {
    let count = |length: usize| u32::try_from(length).map_err(io::Error::other);
    out.write_i64(segment.after).await?;
    out.write_u32(count(segment.revisions.len())?).await?;
    for revision in &segment.revisions {
        out.write_i64(revision.arrived.as_millisecond()).await?;
        out.write_u8(revision.catch_up.into()).await?;
        out.write_u32(count(revision.events.len())?).await?;
        for event in &revision.events {
            out.write_u8(event.deleted.into()).await?;
            out.write_u32(count(event.key.len())?).await?;
            out.write_all(&event.key).await?;
            if !event.deleted {
                out.write_u32(count(event.value.len())?).await?;
                out.write_all(&event.value).await?;
                let numbers = [event.create_revision, event.version, event.lease];
                out.write_all(numbers.map(i64::to_be_bytes).as_flattened()).await?;
            }
        }
    }
    out.write_u32(count(segment.leases.len())?).await?;
    for lease in &segment.leases {
        out.write_i64(lease.id).await?;
        out.write_i64(lease.ttl).await?;
    }
    out.write_u32(count(segment.checkpoints.len())?).await?;
    for checkpoint in &segment.checkpoints {
        out.write_i64(checkpoint.revision).await?;
        out.write_i64(checkpoint.compact_revision).await?;
        out.write_u32(checkpoint.hash).await?;
    }
    out.write_u32(count(segment.marks.len())?).await?;
    for mark in &segment.marks {
        out.write_i64(mark.time.as_millisecond()).await?;
        out.write_i64(mark.revision).await?;
    }
    Ok(())
}

/// Reads a body whose [`Segment::bytes`] are `bytes`, and stops as soon as it would take more.
pub(super) fn read(input: impl Read, bytes: usize) -> io::Result<Segment> {
    let mut body = BodyReader { input, left: bytes };
    let after = body.number()?;
    let mut number = after;
    let segment = Segment {
        after,
        revisions: body.list(ITEM_BYTES, |body| {
            number = number.saturating_add(1);
            Ok(Revision {
                number,
                arrived: body.time()?,
                catch_up: body.flag()?,
                events: body.list(Event::default().bytes(), BodyReader::event)?,
            })
        })?,
        leases: body.list(ITEM_BYTES, |body| {
            let (id, ttl) = (body.number()?, body.number()?);
            Ok(Lease { id, ttl })
        })?,
        checkpoints: body.list(ITEM_BYTES, |body| {
            Ok(Checkpoint {
                revision: body.number()?,
                compact_revision: body.number()?,
                hash: u32::from_be_bytes(body.array()?),
            })
        })?,
        marks: body.list(ITEM_BYTES, |body| {
            let (time, revision) = (body.time()?, body.number()?);
            Ok(Mark { time, revision })
        })?,
        digest: None,
    };
    if body.left == 0 && body.input.read(&mut [0])? == 0 {
        Ok(segment)
    } else {
        Err(io::Error::other("its content has another size than its header says"))
    }
}

struct BodyReader<R> {
    input: R,
    /// The remainder of the bytes that the header announced.
    left: usize,
}

impl<R: Read> BodyReader<R> {
    fn array<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.input.read_exact(&mut bytes).map(|()| bytes)
    }

    fn number(&mut self) -> io::Result<i64> {
        self.array().map(i64::from_be_bytes)
    }

    fn flag(&mut self) -> io::Result<bool> {
        match self.array()? {
            [flag @ (0 | 1)] => Ok(flag == 1),
            _ => Err(io::Error::other("it has an invalid flag")),
        }
    }

    fn time(&mut self) -> io::Result<Timestamp> {
        Timestamp::from_millisecond(self.number()?).map_err(|_| io::Error::other("it has an invalid time"))
    }

    /// Reads a count of things that take `each` bytes.
    fn count(&mut self, each: usize) -> io::Result<usize> {
        let count = usize::try_from(u32::from_be_bytes(self.array()?)).map_err(io::Error::other)?;
        let left = self.left.checked_sub(count.saturating_mul(each));
        self.left = left.ok_or_else(|| io::Error::other("its content is larger than its header says"))?;
        Ok(count)
    }

    fn list<T>(&mut self, each: usize, mut item: impl FnMut(&mut Self) -> io::Result<T>) -> io::Result<Vec<T>> {
        let count = self.count(each)?;
        let mut items = Vec::with_capacity(count.min(TRUSTED_BYTES / each));
        for _ in 0..count {
            items.push(item(self)?);
        }
        Ok(items)
    }

    fn bytes(&mut self) -> io::Result<Vec<u8>> {
        let length = self.count(1)?;
        let mut bytes = Vec::with_capacity(length.min(TRUSTED_BYTES));
        if (&mut self.input).take(length as u64).read_to_end(&mut bytes)? == length {
            Ok(bytes)
        } else {
            Err(io::ErrorKind::UnexpectedEof.into())
        }
    }

    fn event(&mut self) -> io::Result<Event> {
        let mut event = Event {
            deleted: self.flag()?,
            key: self.bytes()?,
            ..Event::default()
        };
        if !event.deleted {
            event.value = self.bytes()?;
            (event.create_revision, event.version, event.lease) = (self.number()?, self.number()?, self.number()?);
        }
        Ok(event)
    }
}
