//! Tests of WAL parsing, with real and corrupted segments.

use super::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

const V35: &[u8] = include_bytes!("../../../../tests/corpus/wal/etcd-3.5.21-first.wal");
const V35_SECOND: &[u8] = include_bytes!("../../../../tests/corpus/wal/etcd-3.5.21-second.wal");
const V36: &[u8] = include_bytes!("../../../../tests/corpus/wal/etcd-3.6.16-first.wal");

/// The IDs reported by the etcd that wrote the fixture.
const SAID_BY_V35: Metadata = Metadata {
    node_id: 4_418_923_109_685_051_537,
    cluster_id: 1_914_781_169_647_630_347,
};
const SAID_BY_V36: Metadata = Metadata {
    node_id: 6_436_775_891_359_454_350,
    cluster_id: 8_356_153_224_461_762_747,
};

/// A data directory with these segments, by name.
fn data(segments: &[(&str, &[u8])]) -> tempfile::TempDir {
    let data = tempfile::tempdir().unwrap();
    let wal = data.path().join("member/wal");
    fs::create_dir_all(&wal).unwrap();
    for (name, content) in segments {
        fs::write(wal.join(name), content).unwrap();
    }
    data
}

#[test]
fn segments_that_etcd_wrote_name_the_member_that_etcd_named() {
    assert_eq!(parse_segment(V35), Ok(SAID_BY_V35));
    assert_eq!(parse_segment(V36), Ok(SAID_BY_V36));
}

#[test]
fn a_later_segment_continues_the_checksum_and_names_the_same_member() {
    assert_ne!(&V35_SECOND[..40], &V35[..40]);
    assert_eq!(parse_segment(V35_SECOND), Ok(SAID_BY_V35));
}

#[test]
fn a_directory_without_segments_has_no_wal() {
    let empty = tempfile::tempdir().unwrap();
    assert!(!has_wal(empty.path()).unwrap());
    assert_eq!(read_metadata(empty.path()).unwrap(), None);
    // Leftovers of a failed join, and etcd's preallocated segment.
    let leftovers = data(&[("0.tmp", V35), ("0-0.wal.broken", V35)]);
    assert!(!has_wal(leftovers.path()).unwrap());
    assert_eq!(read_metadata(leftovers.path()).unwrap(), None);
}

#[test]
fn even_an_empty_segment_counts_as_a_wal() {
    let data = data(&[("0000000000000000-0000000000000000.wal", b"")]);
    assert!(has_wal(data.path()).unwrap());
    let error = read_metadata(data.path()).unwrap_err().to_string();
    assert!(error.contains("0000000000000000-0000000000000000.wal"), "{error}");
    assert!(error.contains("is truncated"), "{error}");
}

#[test]
fn a_broken_newest_segment_does_not_hide_the_others() {
    let data = data(&[("0-0.wal", V35), ("1-45.wal", &[0; 4096])]);
    assert_eq!(read_metadata(data.path()).unwrap(), Some(SAID_BY_V35));
}

#[test]
fn a_wal_directory_that_cannot_be_listed_is_not_an_absent_one() {
    let data = tempfile::tempdir().unwrap();
    fs::create_dir_all(data.path().join("member")).unwrap();
    let looped = data.path().join("member/wal");
    std::os::unix::fs::symlink(&looped, &looped).unwrap();
    assert!(has_wal(data.path()).is_err());
}

#[test]
fn a_segment_of_the_full_size_is_read_by_its_head_only() {
    let data = data(&[("0-0.wal", V36)]);
    let path = data.path().join("member/wal/0-0.wal");
    File::options()
        .write(true)
        .open(path)
        .unwrap()
        .set_len(64 << 20)
        .unwrap();
    assert_eq!(read_metadata(data.path()).unwrap(), Some(SAID_BY_V36));
}

#[test]
fn a_segment_of_zeros_is_truncated() {
    assert_eq!(parse_segment(&[0; 4096]), Err(Malformed::Short));
    assert_eq!(parse_segment(&[]), Err(Malformed::Short));
}

#[test]
fn zero_ids_are_rejected() {
    let crc = crc32c(0, &[]);
    let mut segment = vec![4, 0, 0, 0, 0, 0, 0, 0x84, 8, 4, 16, 0, 0, 0, 0, 0];
    segment.extend([4, 0, 0, 0, 0, 0, 0, 0x84, 8, 1, 16, crc as u8, 0, 0, 0, 0]);
    assert_eq!(crc, 0);
    assert_eq!(parse_segment(&segment), Err(Malformed::NoIdentity));
}

#[test]
fn the_checksum_is_castagnolis() {
    assert_eq!(crc32c(0, b"123456789"), 0xe306_9283);
    assert_eq!(crc32c(crc32c(0, b"1234"), b"56789"), 0xe306_9283);
}

#[test]
fn corruption_never_yields_other_ids() {
    muster_test_corpus::feed("wal", |segment| {
        if let Ok(read) = parse_segment(segment) {
            prop_assert!([SAID_BY_V35, SAID_BY_V36].contains(&read), "{read:?}");
        }
        prop_assert!(holds_no_commit(segment).is_ok());
        Ok(())
    });
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    /// The first 56 bytes contain the metadata, its checksum and their framing.
    #[test]
    fn a_flipped_bit_never_yields_other_ids(byte in 0_usize..56, bit in 0_u8..8) {
        for (good, said) in [(V35, SAID_BY_V35), (V35_SECOND, SAID_BY_V35), (V36, SAID_BY_V36)] {
            let mut bad = good.to_vec();
            bad[byte] ^= 1_u8 << bit;
            if let Ok(read) = parse_segment(&bad) {
                prop_assert_eq!(read, said);
            }
        }
    }

    #[test]
    fn a_truncated_segment_yields_the_right_ids_or_an_error(length in 0..V35.len()) {
        match parse_segment(&V35[..length]) {
            Ok(read) => prop_assert_eq!(read, SAID_BY_V35),
            Err(why) => prop_assert_eq!(why, Malformed::Short),
        }
    }
}

/// The bytes of the first `count` records.
fn first_records(log: &[u8], count: usize) -> usize {
    let mut rest = log;
    for _ in 0..count {
        take_frame(&mut rest).unwrap();
    }
    log.len() - rest.len()
}

#[test]
fn only_a_wal_without_a_commit_is_unborn() {
    for log in [V35, V36] {
        // etcd creates a WAL with three records: checksum, metadata and an empty snapshot.
        let mut made = log[..first_records(log, 3)].to_vec();
        assert!(is_unborn(data(&[("0-0.wal", &made)]).path()).unwrap());
        made.extend([0; 4096]);
        assert!(is_unborn(data(&[("0-0.wal", &made)]).path()).unwrap());
        assert!(!is_unborn(data(&[("0-0.wal", log)]).path()).unwrap());
        assert!(!is_unborn(data(&[("0-0.wal", &made), ("1-9.wal", &made)]).path()).unwrap());
    }
    assert!(!is_unborn(data(&[]).path()).unwrap());
}

#[test]
fn a_torn_wal_is_not_unborn() {
    // The last two bytes of the third record's frame are padding.
    for length in first_records(V35, 2) + 1..first_records(V35, 3) - 2 {
        assert!(!is_unborn(data(&[("0-0.wal", &V35[..length])]).path()).unwrap());
    }
}

#[test]
fn an_unreadable_wal_is_an_error() {
    let volume = tempfile::tempdir().unwrap();
    std::fs::create_dir_all(volume.path().join("member/wal/0-0.wal")).unwrap();
    assert!(matches!(is_unborn(volume.path()), Err(VolumeError::Io { .. })));
}

#[test]
fn a_membership_change_is_found_only_after_the_index() {
    // The first entry of a new cluster adds its member.
    for log in [V35, V36] {
        let changes = |index| changes_membership_after(data(&[("0-0.wal", log)]).path(), index).unwrap();
        assert!(changes(0) && !changes(1));
    }
}

#[test]
fn a_wal_that_lacks_entries_after_the_index_may_have_had_a_change() {
    let purged = data(&[("1-45.wal", V35_SECOND)]);
    assert!(changes_membership_after(purged.path(), 0x44).unwrap());
    assert!(!changes_membership_after(purged.path(), 0x45).unwrap());
    let torn = &V35[..first_records(V35, 4) + 9];
    assert!(changes_membership_after(data(&[("0-0.wal", torn), ("1-45.wal", V35_SECOND)]).path(), 9).unwrap());
    assert!(!changes_membership_after(data(&[("0-0.wal", torn)]).path(), 9).unwrap());
}

#[test]
fn the_last_index_covers_the_entries_of_all_segments() {
    for log in [V35, V36] {
        let last = |log| last_index(data(&[("0-0.wal", log)]).path()).unwrap();
        assert_eq!(last(&log[..first_records(log, 3)]), 0);
        assert_eq!(last(&log[..first_records(log, 4)]), 1);
    }
    assert!(last_index(data(&[("0-0.wal", V35), ("1-45.wal", V35_SECOND)]).path()).unwrap() >= 0x45);
}

#[test]
fn the_last_entry_changes_when_entries_are_overwritten_but_not_with_a_vote() {
    // Entries are {2: term, 3: index}, and a HardState is {2: vote, 3: commit}.
    let frame = |&(kind, second, third): &(u64, u8, u8)| {
        let kind = u8::try_from(kind).unwrap();
        [8u64.to_le_bytes(), [0x08, kind, 0x1a, 4, 0x10, second, 0x18, third]].concat()
    };
    let records = [
        (TYPE_ENTRY, 2, 7),
        (TYPE_ENTRY, 2, 8),
        (TYPE_STATE, 1, 6),
        (TYPE_ENTRY, 3, 7),
    ];
    let last = |count: usize| {
        let log: Vec<u8> = records[..count].iter().flat_map(frame).collect();
        last_entry(data(&[("1-7.wal", &log)]).path()).unwrap()
    };
    assert_eq!([0, 2, 3, 4].map(last), [(0, 7), (2, 8), (2, 8), (3, 7)]);
}
