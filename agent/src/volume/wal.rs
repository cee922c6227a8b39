//! Reads etcd's write-ahead log (WAL): the member ID, the cluster ID, and whether it contains certain records.
//!
//! A WAL is a directory of segments named `{sequence}-{index}.wal`. Each segment is a sequence of frames, and starts
//! with a checksum record and the metadata record:
//!
//! ```text
//! frame    = length: u64 little endian   bits 0–55: bytes of the record
//!                                        bit 63 set: bits 56–58 are the bytes of padding
//!            record                      protobuf {1: type, 2: crc, 3: data}
//!            padding                     to a multiple of 8 bytes
//! metadata = protobuf {1: node ID, 2: cluster ID}, the data of a record of type 1
//! ```

use std::fs::{self, File};
use std::io::{self, BufReader, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::error::Malformed;
use super::{Result, VolumeError};

/// The IDs in a WAL's metadata record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Metadata {
    /// The ID of the member.
    pub node_id: u64,
    /// The ID of the cluster.
    pub cluster_id: u64,
}

/// One file of a WAL.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Segment {
    /// The Raft index of its first entry.
    pub(crate) first_index: u64,
    /// How long the segment took to fill; `Duration::MAX` if unknown.
    pub(crate) fill_time: Duration,
}

/// The bytes to read for the checksum and metadata records, which take about 50 bytes together.
const HEAD: u64 = 4096;
const TYPE_METADATA: u64 = 1;
const TYPE_ENTRY: u64 = 2;
const TYPE_STATE: u64 = 3;
const TYPE_CRC: u64 = 4;
const TYPE_SNAPSHOT: u64 = 5;

/// True if the data directory `data` has any `*.wal` file, in which case etcd resumes from it.
pub fn has_wal(data: &Path) -> Result<bool> {
    Ok(!segments(data)?.is_empty())
}

/// The WAL segments in the data directory `data`, oldest first.
pub(crate) fn list(data: &Path) -> Result<Vec<Segment>> {
    let (mut list, mut previous) = (Vec::new(), None);
    for path in segments(data)? {
        // etcd may have deleted it meanwhile.
        let (Some(first_index), Ok(file)) = (first_index(&path), path.metadata()) else {
            continue;
        };
        let (begun, ended) = (previous.or(file.created().ok()), file.modified().ok());
        let fill_time = begun
            .zip(ended)
            .and_then(|(begun, ended)| ended.duration_since(begun).ok());
        list.push(Segment {
            first_index,
            fill_time: fill_time.unwrap_or(Duration::MAX),
        });
        previous = ended;
    }
    Ok(list)
}

/// Reads the WAL metadata in the data directory `data`. `None` if there is no WAL.
///
/// Every segment repeats the metadata, so the newest readable one is used. If none is readable, the error is that of
/// the newest segment.
pub fn read_metadata(data: &Path) -> Result<Option<Metadata>> {
    let mut newest_error = None;
    for path in segments(data)?.into_iter().rev() {
        match read_segment(&path) {
            Ok(metadata) => return Ok(Some(metadata)),
            Err(error) => _ = newest_error.get_or_insert(error),
        }
    }
    newest_error.map_or(Ok(None), Err)
}

/// True if the WAL is intact but has no commit: etcd was interrupted between creating it and its first write. False if
/// a record cannot be parsed.
///
/// A founder cannot recover from this state. Its membership is in that first write, and without it etcd waits forever
/// for a leader.
pub fn is_unborn(data: &Path) -> Result<bool> {
    let segments = segments(data)?;
    let [only] = segments.as_slice() else {
        return Ok(false);
    };
    let file = File::open(only).map_err(VolumeError::io("read", only))?;
    holds_no_commit(BufReader::new(file)).map_err(VolumeError::io("read", only))
}

fn holds_no_commit(log: impl Read) -> io::Result<bool> {
    // Field 3 of a HardState is the commit index, and field 1 of a snapshot is its index.
    let commits = |kind, [_, first, _, third]: [u64; 4]| {
        (kind == TYPE_STATE && third > 0) || (kind == TYPE_SNAPSHOT && first > 0)
    };
    Ok(find_record(log, commits)? == Search::Absent)
}

/// True if the WAL has a membership change after the raft index `index`, committed or not, or lacks some entries after
/// that index. etcd must be stopped.
pub fn changes_membership_after(data: &Path, index: u64) -> Result<bool> {
    // An entry is {1: type, 2: term, 3: index}, and every type but 0 changes the membership.
    let changes = |kind, [_, entry_type, _, at]: [u64; 4]| kind == TYPE_ENTRY && entry_type != 0 && at > index;
    for (age, path) in segments(data)?.iter().rev().enumerate() {
        let file = File::open(path).map_err(VolumeError::io("read", path))?;
        match find_record(BufReader::new(file), changes).map_err(VolumeError::io("read", path))? {
            Search::Absent => {}
            // A killed etcd may leave half a record at the end, which it had not acknowledged.
            Search::Unclear if age == 0 => {}
            Search::Found | Search::Unclear => return Ok(true),
        }
        if first_index(path).is_some_and(|first| first <= index) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// An upper bound on the raft indexes in the WAL. etcd must be stopped.
pub fn last_index(data: &Path) -> Result<u64> {
    Ok(pick_entry(data, |last, next| std::cmp::max_by_key(last, next, |it| it.1))?.1)
}

/// The term and index of the last entry. Unlike [`last_index`], this also changes when a new leader overwrites
/// uncommitted entries.
pub fn last_entry(data: &Path) -> Result<(u64, u64)> {
    pick_entry(data, |_, next| next)
}

/// Reduces the terms and indexes of the newest segment's entries, starting from 0 and the segment's first index.
fn pick_entry(data: &Path, pick: impl Fn((u64, u64), (u64, u64)) -> (u64, u64)) -> Result<(u64, u64)> {
    let Some(path) = segments(data)?.pop() else {
        return Ok((0, 0));
    };
    let mut last = (0, first_index(&path).unwrap_or(0));
    let note = |kind, [_, _, term, index]: [u64; 4]| {
        if kind == TYPE_ENTRY {
            last = pick(last, (term, index));
        }
        false
    };
    let file = File::open(&path).map_err(VolumeError::io("read", &path))?;
    find_record(BufReader::new(file), note).map_err(VolumeError::io("read", &path))?;
    Ok(last)
}

/// The raft index at which a segment begins.
fn first_index(segment: &Path) -> Option<u64> {
    let (_, index) = segment.file_stem()?.to_str()?.split_once('-')?;
    u64::from_str_radix(index, 16).ok()
}

/// The outcome of [`find_record`].
#[derive(Debug, PartialEq, Eq)]
enum Search {
    Found,
    Absent,
    /// A record cannot be read, and none before it matches.
    Unclear,
}

/// Reads records until one `matches` by its type and varint fields, or until the preallocated zeros begin.
fn find_record(mut log: impl Read, mut matches: impl FnMut(u64, [u64; 4]) -> bool) -> io::Result<Search> {
    let mut bytes = Vec::new();
    loop {
        bytes.clear();
        log.by_ref().take(8).read_to_end(&mut bytes)?;
        let frame = match bytes.first_chunk() {
            Some(length) => u64::from_le_bytes(*length),
            None if bytes.is_empty() => 0,
            None => return Ok(Search::Unclear),
        };
        if frame == 0 {
            return Ok(Search::Absent);
        }
        let padding = if frame >> 63 == 1 { frame >> 56 & 0b111 } else { 0 };
        let size = frame & ((1 << 56) - 1);
        bytes.clear();
        log.by_ref().take(size + padding).read_to_end(&mut bytes)?;
        let matched = bytes
            .get(..usize::try_from(size).unwrap_or(usize::MAX))
            .and_then(|record| {
                let record = Record::parse(record).ok()?;
                Some(matches(record.kind, Fields::parse(record.data).ok()?.varints))
            });
        match matched {
            Some(false) => {}
            Some(true) => return Ok(Search::Found),
            None => return Ok(Search::Unclear),
        }
    }
}

/// Parses the metadata from the first bytes of a WAL segment.
pub fn parse_segment(head: &[u8]) -> std::result::Result<Metadata, Malformed> {
    let mut rest = head;
    let crc = Record::parse(take_frame(&mut rest)?)?;
    if crc.kind != TYPE_CRC {
        return Err(Malformed::Garbled);
    }
    let metadata = Record::parse(take_frame(&mut rest)?)?;
    if metadata.kind != TYPE_METADATA {
        return Err(Malformed::Garbled);
    }
    // The checksum continues from the previous segment.
    if crc32c(crc.crc, metadata.data) != metadata.crc {
        return Err(Malformed::Checksum);
    }
    let [_, node_id, cluster_id, _] = Fields::parse(metadata.data)?.varints;
    if node_id == 0 || cluster_id == 0 {
        return Err(Malformed::NoIdentity);
    }
    Ok(Metadata { node_id, cluster_id })
}

fn segments(data: &Path) -> Result<Vec<PathBuf>> {
    let dir = data.join("member").join("wal");
    let entries = match fs::read_dir(&dir) {
        Ok(entries) => entries,
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(Vec::new());
        }
        Err(error) => return Err(VolumeError::io("list", &dir)(error)),
    };
    let mut found = Vec::new();
    for entry in entries {
        let path = entry.map_err(VolumeError::io("list", &dir))?.path();
        if path.extension().is_some_and(|extension| extension == "wal") {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

fn read_segment(path: &Path) -> Result<Metadata> {
    let mut head = Vec::with_capacity(HEAD as usize);
    File::open(path)
        .and_then(|file| file.take(HEAD).read_to_end(&mut head))
        .map_err(VolumeError::io("read", path))?;
    parse_segment(&head).map_err(|why| VolumeError::Wal {
        path: path.to_owned(),
        why,
    })
}

fn take_frame<'a>(rest: &mut &'a [u8]) -> std::result::Result<&'a [u8], Malformed> {
    let (length, body) = rest.split_first_chunk::<8>().ok_or(Malformed::Short)?;
    let length = u64::from_le_bytes(*length);
    let padding = if length >> 63 == 1 { length >> 56 & 0b111 } else { 0 };
    // etcd allocates segments in advance: past the last frame there are zeros.
    let record = usize::try_from(length & ((1 << 56) - 1)).map_err(|_| Malformed::Garbled)?;
    if record == 0 {
        return Err(Malformed::Short);
    }
    let (record, body) = body.split_at_checked(record).ok_or(Malformed::Short)?;
    *rest = body.get(padding as usize..).ok_or(Malformed::Short)?;
    Ok(record)
}

struct Record<'a> {
    kind: u64,
    crc: u32,
    data: &'a [u8],
}

impl<'a> Record<'a> {
    fn parse(bytes: &'a [u8]) -> std::result::Result<Self, Malformed> {
        let Fields {
            varints: [_, kind, crc, _],
            bytes: [_, _, _, data],
        } = Fields::parse(bytes)?;
        Ok(Self {
            kind,
            crc: u32::try_from(crc).map_err(|_| Malformed::Garbled)?,
            data,
        })
    }
}

/// The protobuf fields 1 to 3 of a message; absent ones are zero or empty, others are skipped.
#[derive(Default)]
struct Fields<'a> {
    varints: [u64; 4],
    bytes: [&'a [u8]; 4],
}

impl<'a> Fields<'a> {
    fn parse(mut rest: &'a [u8]) -> std::result::Result<Self, Malformed> {
        let mut fields = Self::default();
        while !rest.is_empty() {
            let tag = take_varint(&mut rest)?;
            let slot = usize::try_from(tag >> 3).unwrap_or(usize::MAX);
            match tag & 0b111 {
                0 => {
                    let value = take_varint(&mut rest)?;
                    if let Some(field) = fields.varints.get_mut(slot) {
                        *field = value;
                    }
                }
                2 => {
                    let length = usize::try_from(take_varint(&mut rest)?).unwrap_or(usize::MAX);
                    let (value, after) = rest.split_at_checked(length).ok_or(Malformed::Garbled)?;
                    rest = after;
                    if let Some(field) = fields.bytes.get_mut(slot) {
                        *field = value;
                    }
                }
                _ => return Err(Malformed::Garbled),
            }
        }
        Ok(fields)
    }
}

fn take_varint(rest: &mut &[u8]) -> std::result::Result<u64, Malformed> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let (&byte, after) = rest.split_first().ok_or(Malformed::Garbled)?;
        *rest = after;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Ok(value);
        }
    }
    Err(Malformed::Garbled)
}

/// CRC-32C. A bitwise implementation is fast enough for a few dozen bytes.
fn crc32c(previous: u32, bytes: &[u8]) -> u32 {
    let mut crc = !previous;
    for &byte in bytes {
        crc ^= u32::from(byte);
        for _ in 0..8 {
            crc = if crc & 1 == 1 { crc >> 1 ^ 0x82f6_3b78 } else { crc >> 1 };
        }
    }
    !crc
}

#[cfg(test)]
mod tests;
