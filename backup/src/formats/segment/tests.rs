//! Tests of the stored form: what is written can be read back, and anything else is rejected.

use hyper::body::Bytes;
use muster_api::Reason;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::samples::{at, name, revision, segment, timeline};
use super::*;
use crate::error::BackupError;
use crate::formats::age::Keys;

/// The name of [`full`] as the first release wrote it, and its bytes in hexadecimal. Never change this file.
const VERSION_1: &str = include_str!("version1.txt");
/// Where the header has the format, and [`Segment::bytes`].
const FORMAT_AT: usize = 8;
const BYTES_AT: usize = 22;

/// A segment with every kind of content.
fn full() -> Segment {
    let mut full = segment(4, 7);
    full.revisions[0].catch_up = true;
    full.revisions[1].events[0].lease = -9;
    full.revisions[2].events.push(Event {
        deleted: true,
        key: vec![0, 255],
        ..Event::default()
    });
    full.leases = vec![Lease { id: -9, ttl: 60 }];
    full.checkpoints = vec![Checkpoint {
        revision: 6,
        compact_revision: -1,
        hash: u32::MAX,
    }];
    full.digest = Some(RevisionDigest::of(
        &full.revisions[2],
        &timeline(0),
        &["age1a".to_owned()],
    ));
    full
}

async fn encode(segment: &Segment) -> EncodedSegment {
    segment.encode(&timeline(0), &[]).await.unwrap()
}

async fn decode(encoded: EncodedSegment) -> Result<Segment, BackupError> {
    encoded.decrypt(&Keys::new(None))?.unpack()
}

/// The header and the payload.
fn parts(encoded: &EncodedSegment) -> (Vec<u8>, Vec<u8>) {
    let header = BYTES_AT + 8 + format!("{}/{}", encoded.name.timeline, encoded.name.stem()).len();
    let (header, payload) = encoded.data[..encoded.data.len() - 32].split_at(header);
    (header.to_vec(), payload.to_vec())
}

/// A segment with valid checksums around arbitrary content.
fn forged(name: SegmentName, header: &[u8], body: &[u8]) -> EncodedSegment {
    let payload = zstd::encode_all([header, body].concat().as_slice(), 1).unwrap();
    EncodedSegment::seal(name, [header, &payload].concat())
}

fn mutate(bytes: &[u8], random: &mut StdRng) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    let at = random.random_range(0..bytes.len());
    match random.random_range(0..5) {
        0 => bytes.truncate(at),
        1 => bytes.insert(at, random.random()),
        2 => _ = bytes.remove(at),
        3 => bytes[at..].iter_mut().take(4).for_each(|byte| *byte = !*byte),
        _ => bytes[at] ^= 1 << random.random_range(0..8),
    }
    bytes
}

#[tokio::test]
async fn a_segment_is_read_as_it_was_written() {
    let mut large = segment(1, 2);
    large.revisions[0].events[0].value = (0..200_000_u32).flat_map(u32::to_be_bytes).collect();
    for segment in [full(), segment(3, 3), large] {
        let encoded = encode(&segment).await;
        let text = encoded.name.to_string();
        let (folder, file) = text.split_once('/').unwrap();
        assert_eq!(SegmentName::parse(folder.parse().unwrap(), file), Some(encoded.name));
        assert_eq!(encoded.digest(), Ok(segment.digest));
        assert!(decode(encoded).await.unwrap() == segment);
    }
}

#[tokio::test]
async fn version_1_stays_readable() {
    let mut lines = VERSION_1.lines();
    let (folder, file) = lines.next().unwrap().split_once('/').unwrap();
    let digits: String = lines.collect();
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    let encoded = EncodedSegment {
        name: SegmentName::parse(folder.parse().unwrap(), file).unwrap(),
        data: (0..digits.len()).step_by(2).map(byte).collect(),
    };
    assert_eq!(encoded.name.timeline, timeline(0));
    assert_eq!(decode(encoded).await, Ok(full()));
}

#[tokio::test]
async fn a_segment_that_breaks_its_rules_is_not_written() {
    let (mut hole, mut eventless, mut early) = (full(), full(), full());
    hole.revisions.remove(1);
    eventless.revisions[1].events.clear();
    early.marks[0].revision = 8;
    for segment in [hole, eventless, early, Segment::default()] {
        assert!(segment.encode(&timeline(0), &[]).await.is_err(), "{segment:?}");
    }
}

#[tokio::test]
async fn a_newer_format_is_refused_as_such() {
    let encoded = encode(&full()).await;
    let (mut header, payload) = parts(&encoded);
    header[FORMAT_AT + 3] = 2;
    let newer = EncodedSegment::seal(encoded.name, [header, payload].concat());
    let error = decode(newer).await.unwrap_err();
    assert!(error.to_string().contains("has format version 2"), "{error}");
}

#[tokio::test]
async fn a_renamed_segment_and_a_swapped_body_are_detected() {
    let encoded = encode(&full()).await;
    let mut moved = encoded.clone();
    moved.name.timeline = timeline(1);
    let mut renumbered = encoded.clone();
    renumbered.name.last += 1;
    let (header, _) = parts(&encoded);
    let (_, foreign) = parts(&full().encode(&timeline(1), &[]).await.unwrap());
    let swapped = EncodedSegment::seal(encoded.name, [header.clone(), foreign].concat());
    let mut shifted = vec![];
    body::write(&Segment { after: 9, ..full() }, &mut shifted)
        .await
        .unwrap();
    for (wrong, why) in [
        (moved, "header does not match its name"),
        (renumbered, "header does not match its name"),
        (swapped, "belongs to another header"),
        (forged(encoded.name, &header, &shifted), "body does not match its name"),
    ] {
        let error = decode(wrong).await.unwrap_err();
        assert_eq!(error.reason, Reason::ArchiveCorrupt);
        assert!(error.to_string().contains(why), "{error}");
    }
}

#[tokio::test]
async fn no_damage_goes_unnoticed() {
    let (encoded, mut random) = (encode(&full()).await, StdRng::seed_from_u64(1));
    for _ in 0..3000 {
        let data = Bytes::from(mutate(&encoded.data, &mut random));
        let error = decode(EncodedSegment { data, ..encoded }).await.unwrap_err();
        assert_eq!(error.reason, Reason::ArchiveCorrupt);
    }
}

/// The checksums are recomputed, so that the mutations reach every layer of the reader.
#[tokio::test]
async fn forged_content_is_refused_or_fits_its_name_and_size() {
    let (original, mut random) = (full(), StdRng::seed_from_u64(2));
    let encoded = encode(&original).await;
    let (header, payload) = parts(&encoded);
    let mut plain = vec![];
    body::write(&original, &mut plain).await.unwrap();
    let mut refused = 0;
    for round in 0..6000 {
        let input = match round % 3 {
            0 => forged(encoded.name, &mutate(&header, &mut random), &plain),
            1 => EncodedSegment::seal(encoded.name, [header.clone(), mutate(&payload, &mut random)].concat()),
            _ => forged(encoded.name, &header, &mutate(&plain, &mut random)),
        };
        match decode(input).await {
            Ok(read) => {
                assert_eq!(name(timeline(0), &read), name(timeline(0), &original));
                assert_eq!(read.bytes(), original.bytes());
            }
            Err(_) => refused += 1,
        }
    }
    assert!((3000..6000).contains(&refused), "{refused}");
}

#[tokio::test]
async fn huge_lengths_and_bombs_end_at_the_announced_size() {
    let encoded = encode(&full()).await;
    let (header, _) = parts(&encoded);
    let announcing = |bytes: usize| {
        let mut header = header.clone();
        header[BYTES_AT..BYTES_AT + 8].copy_from_slice(&(bytes as u64).to_be_bytes());
        header
    };
    // One revision with one put, up to the length of its key.
    let start = [&[0; 8][..], &[0, 0, 0, 1], &[0; 9], &[0, 0, 0, 1], &[0]].concat();
    let with_key = |length: u32, present: usize| [&start[..], &length.to_be_bytes(), &vec![0; present]].concat();
    let mut trailing = vec![];
    body::write(&full(), &mut trailing).await.unwrap();
    trailing.extend(vec![0; 8 << 20]);
    for (header, body, why) in [
        (header.clone(), vec![255; 12], "larger than its header says"),
        (
            header.clone(),
            with_key(8 << 20, 8 << 20),
            "larger than its header says",
        ),
        (header.clone(), trailing, "another size than its header says"),
        (announcing(MAX_BYTES), with_key(1 << 29, 9), "end of file"),
        (announcing(MAX_BYTES + 1), vec![], "header is invalid"),
    ] {
        let error = decode(forged(encoded.name, &header, &body)).await.unwrap_err();
        assert!(error.to_string().contains(why), "{error}");
    }
    // A zstd frame that asks for a window of 64 MiB.
    let frame = [0x28, 0xb5, 0x2f, 0xfd, 0, 16 << 3, 1, 0, 0];
    let greedy = EncodedSegment::seal(encoded.name, [&header[..], &frame].concat());
    let error = decode(greedy).await.unwrap_err();
    assert!(error.to_string().contains("too much memory"), "{error}");
}

#[test]
fn a_digest_shows_another_value_and_needs_the_recipients() {
    let of = |revision: &Revision, started, recipients: [&str; 2]| {
        RevisionDigest::of(revision, &timeline(started), &recipients.map(str::to_owned))
    };
    let (one, mut forked, mut again) = (revision(5, 5), revision(5, 5), revision(5, 99));
    forked.events[0].value[0] ^= 1;
    again.events.push(full().revisions[2].events[1].clone());
    let digest = of(&one, 0, ["a", "b"]);
    assert_eq!(digest, of(&again, 0, ["b", "a"]));
    for other in [
        of(&forked, 0, ["a", "b"]),
        of(&one, 1, ["a", "b"]),
        of(&one, 0, ["a", "c"]),
    ] {
        assert_ne!(digest, other);
    }
}

#[test]
fn a_time_needs_a_live_successor_or_a_mark() {
    let mut segment = Segment {
        after: 1,
        revisions: vec![revision(2, 10), revision(3, 20), revision(4, 30)],
        ..Segment::default()
    };
    segment.revisions[1].catch_up = true;
    let answers = |segment: &Segment| [5, 12, 15, 25, 30, 35].map(|time| segment.revision_at(at(time)));
    assert_eq!(answers(&segment), [Some(1), None, None, Some(3), Some(4), None]);
    segment.marks = [(12, 2), (35, 4)]
        .map(|(time, revision)| Mark {
            time: at(time),
            revision,
        })
        .into();
    assert_eq!(answers(&segment), [Some(1), Some(2), None, Some(3), Some(4), Some(4)]);
}

#[test]
fn only_exact_names_are_segments() {
    let text = name(timeline(0), &full()).to_string();
    let (_, file) = text.split_once('/').unwrap();
    let backwards = file.replacen("05-", "09-", 1);
    for other in [
        &format!("{file}#1"),
        &file[1..],
        &file.replace("-c-", "-x-"),
        &backwards,
        "",
    ] {
        assert_eq!(SegmentName::parse(timeline(0), other), None, "{other}");
    }
    assert!(format!("{}-", timeline(0)).parse::<TimelineId>().is_err());
}
