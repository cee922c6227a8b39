//! Every format, around a snapshot that etcd wrote.

use std::io::{Cursor, Write};

use muster_bolt::snapshot_hash::SnapshotHash;

use super::*;

/// A database of etcd 3.6 without a hash.
fn database() -> Vec<u8> {
    let file = include_bytes!("../../../tests/corpus/database/etcd-3.6.16.db");
    file[..file.len() / 512 * 512].to_vec()
}

fn snapshot() -> Vec<u8> {
    let mut hash = muster_bolt::sha256::Sha256::default();
    hash.update(&database());
    [database(), hash.bytes().to_vec()].concat()
}

fn gzip(data: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(vec![], flate2::Compression::fast());
    encoder.write_all(data).unwrap();
    encoder.finish().unwrap()
}

fn encoded(mut encoder: impl Read) -> Vec<u8> {
    let mut bytes = vec![];
    encoder.read_to_end(&mut bytes).unwrap();
    bytes
}

fn lz4(data: &[u8]) -> Vec<u8> {
    let mut encoder = lz4_flex::frame::FrameEncoder::new(vec![]);
    encoder.write_all(data).unwrap();
    encoder.finish().unwrap()
}

fn tar(files: &[&[u8]]) -> Vec<u8> {
    let mut archive = tar::Builder::new(vec![]);
    for (index, file) in files.iter().enumerate() {
        let mut header = tar::Header::new_gnu();
        header.set_size(file.len() as u64);
        let name = format!("{}/{index}", "long".repeat(40));
        archive.append_data(&mut header, name, *file).unwrap();
    }
    archive.into_inner().unwrap()
}

/// Writes the sizes after the data, as Go's `archive/zip` and so k3s and RKE do.
fn zip(files: &[&[u8]]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new_stream(vec![]);
    for (index, file) in files.iter().enumerate() {
        let options = zip::write::SimpleFileOptions::default();
        archive.start_file(index.to_string(), options).unwrap();
        archive.write_all(file).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn packed(data: &[u8]) -> Vec<(&'static str, Vec<u8>)> {
    let (first, second) = data.split_at(1000);
    let zlib = flate2::read::ZlibEncoder::new(data, flate2::Compression::default());
    vec![
        ("plain", data.to_vec()),
        ("gzip", gzip(data)),
        ("gzip in two members", [gzip(first), gzip(second)].concat()),
        ("zlib", encoded(zlib)),
        ("zstd", zstd::encode_all(data, 1).unwrap()),
        ("xz", encoded(liblzma::read::XzEncoder::new(data, 1))),
        (
            "bzip2",
            encoded(bzip2::read::BzEncoder::new(data, bzip2::Compression::fast())),
        ),
        ("lz4", lz4(data)),
        ("zip", zip(&[b"cluster state", data])),
        ("tar", tar(&[data, b"notes"])),
        ("tar.gz", gzip(&tar(&[b"notes", data]))),
        ("gzip in zip", zip(&[&gzip(data)])),
    ]
}

fn unpacked(input: &[u8], options: UnpackOptions) -> Result<Vec<u8>, UnpackError> {
    let mut output = vec![];
    let result = unpack(Cursor::new(input), &mut output, options);
    let mut hash = SnapshotHash::default();
    hash.push(&output);
    assert_eq!(hash.check().is_ok(), result.is_ok(), "only a success is a snapshot");
    result.map(|size| {
        assert_eq!(size, output.len() as u64);
        output
    })
}

#[test]
fn every_format_is_recognised_by_its_content() {
    for (format, input) in packed(&snapshot()) {
        let output = unpacked(&input, UnpackOptions::new(false));
        assert!(
            output.as_ref().ok() == Some(&snapshot()),
            "{format}: {:?}",
            output.err()
        );
    }
}

#[test]
fn a_database_without_a_hash_needs_skip_hash_check() {
    for (format, input) in packed(&database()) {
        let refused = unpacked(&input, UnpackOptions::new(false));
        assert!(matches!(refused, Err(UnpackError::NoHash)), "{format}");
        assert!(
            unpacked(&input, UnpackOptions::new(true)).unwrap() == snapshot(),
            "{format}"
        );
    }
}

#[test]
fn a_truncated_input_is_refused_even_with_skip_hash_check() {
    for (format, input) in packed(&database()) {
        let half = &input[..input.len() / 2];
        assert!(unpacked(half, UnpackOptions::new(true)).is_err(), "{format}");
    }
    let short = unpacked(&database()[..8192], UnpackOptions::new(true));
    assert!(matches!(short, Err(UnpackError::Truncated { found: 8192, .. })));
}

#[test]
fn a_meta_page_with_a_wrong_checksum_is_ignored() {
    for page in [0, 4096] {
        let mut damaged = database();
        // The number of pages and the transaction: this page is now the newer one, and claims a huge database.
        damaged[page + 56..page + 72].fill(0x7f);
        let result = unpacked(&damaged, UnpackOptions::new(true));
        assert!(result.is_ok(), "offset {page}: {:?}", result.err());
    }
}

#[test]
fn an_input_without_exactly_one_intact_database_is_refused_with_the_cause() {
    let mut changed = snapshot();
    changed[9000] ^= 1;
    let mut wrong_checksum = gzip(&tar(&[&snapshot()]));
    let at = wrong_checksum.len() - 6;
    wrong_checksum[at] ^= 1;
    for (input, cause) in [
        (vec![], "no etcd database"),
        (gzip(b"not a database"), "no etcd database"),
        ((0..5).fold(snapshot(), |data, _| gzip(&data)), "no etcd database"),
        (tar(&[&snapshot(), &snapshot()]), "more than one"),
        (zip(&[&snapshot(), &snapshot()]), "more than one"),
        (b"age-encryption.org/v1\n".to_vec(), "decrypt it first"),
        (changed, "does not match"),
        (wrong_checksum, "truncated, corrupt or unreadable"),
    ] {
        let error = unpacked(&input, UnpackOptions::new(false)).map(drop).unwrap_err();
        assert!(error.to_string().contains(cause), "{cause}: {error}");
    }
}

#[test]
fn unpacking_stops_at_the_limit() {
    let options = UnpackOptions {
        skip_hash_check: true,
        limit: 1 << 20,
    };
    let zeros = vec![0; 2 << 20];
    let mut bombs = packed(&[database(), zeros.clone()].concat());
    bombs.push(("beside the database", gzip(&tar(&[&zeros, &snapshot()]))));
    for (format, input) in bombs {
        assert!(
            matches!(unpacked(&input, options), Err(UnpackError::TooLarge(_))),
            "{format}"
        );
    }
}
