//! Tests of archiving: crashes after each step, names, pruning, and WALs without a commit.

use super::*;
use crate::volume::Home;

const MEMBER: u64 = 0x3d53_2b27_e28a_c091;
/// The size of the fixture's first three records: checksum, metadata and the empty snapshot.
const LOG_WITHOUT_COMMIT: usize = 80;

const NEVER_FULL: MinFree = MinFree { percent: 0, bytes: 0 };

fn home() -> Home {
    Home {
        namespace: "ns".into(),
        cluster: "c1".into(),
    }
}

fn member(root: &Path) -> Volume {
    let mut volume = Volume::open(root, "c1-2", &home(), [1; 16]).unwrap();
    volume
        .update(|identity| {
            identity.join = Some(crate::volume::MemberRecord {
                member_id: HexId(MEMBER),
                cluster_id: HexId(7),
            });
            identity.wal_seen = true;
            identity.join_attempts = 2;
            identity.tombstone = Some(crate::volume::MemberRecord {
                member_id: HexId(MEMBER),
                cluster_id: HexId(7),
            });
        })
        .unwrap();
    put_data(root, "first");
    volume
}

fn put_data(root: &Path, content: &str) {
    fs::create_dir_all(root.join("data/member")).unwrap();
    fs::write(root.join("data/member/content"), content).unwrap();
}

fn removed() -> Archiving {
    Archiving {
        reason: "Removed member!".to_owned(),
        why: "the cluster removed this member while its pod was away".to_owned(),
        at: "2026-11-23T03:00:00Z".to_owned(),
        member_id: Some(MEMBER),
        cluster_id: None,
        random: [2; 16],
        discarded_corrupt: false,
    }
}

fn reopen(root: &Path) -> Volume {
    Volume::open(root, "c1-2", &home(), [9; 16]).unwrap()
}

/// Checks that archiving has completed.
fn assert_archived(root: &Path, volume: &Volume) {
    let archived = root.join("archive/1-removed-member");
    assert_eq!(
        fs::read_to_string(archived.join("data/member/content")).unwrap(),
        "first"
    );
    assert!(!root.join("data").exists());
    // `join_attempts` is kept, so that the seat's next learner gets more time.
    let new = VolumeIdentity {
        join_attempts: 2,
        ..VolumeIdentity::new(uuid_v4([2; 16]), "c1-2", Some(home()))
    };
    assert_eq!(*volume.identity(), new);
    assert_eq!(reopen(root).identity(), volume.identity());
}

#[test]
fn archiving_moves_the_data_records_why_and_resets_the_identity() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = member(root.path());
    let place = volume.archive(removed()).unwrap().unwrap();
    assert_eq!(place, root.path().join("archive/1-removed-member"));
    assert_archived(root.path(), &volume);
    assert_eq!(
        fs::read_to_string(place.join("why.txt")).unwrap(),
        "2026-11-23T03:00:00Z: data of member 3d532b27e28ac091 of cluster unknown was archived: \
         the cluster removed this member while its pod was away\n"
    );
}

#[test]
fn a_crash_after_any_step_is_finished_by_opening_the_volume() {
    let steps: [fn(&Path); 4] = [
        |_| {},
        |root| fs::create_dir_all(root.join("archive/1-removed-member")).unwrap(),
        |root| fs::write(root.join("archive/1-removed-member/why.txt"), "half a li").unwrap(),
        |root| {
            fs::rename(root.join("data"), root.join("archive/1-removed-member/data")).unwrap();
        },
    ];
    for crashed_after in 1..=steps.len() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        let mut volume = member(root);
        let pending = PendingArchive {
            directory: Some("1-removed-member".to_owned()),
            line: line(&removed()),
            volume: uuid_v4([2; 16]),
            discarded_corrupt: false,
            founds: false,
        };
        volume.update(|identity| identity.archiving = Some(pending)).unwrap();
        assert!(volume.is_archiving());
        steps[..crashed_after].iter().for_each(|step| step(root));
        drop(volume);
        assert_archived(root, &reopen(root));
    }
}

#[test]
fn a_retry_completes_failed_archiving() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = member(root.path());
    // A file where the directory of archives should be.
    fs::write(root.path().join("archive"), "in the way").unwrap();
    fs::create_dir_all(root.path().join("data")).unwrap();
    assert!(volume.archive(removed()).is_err());
    assert!(root.path().join("data/member/content").exists());
    fs::remove_file(root.path().join("archive")).unwrap();
    let place = volume.archive(removed()).unwrap();
    assert_eq!(place, Some(root.path().join("archive/1-removed-member")));
    assert_archived(root.path(), &volume);
}

#[test]
fn without_data_the_volume_is_new_and_no_archive_appears() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = member(root.path());
    fs::remove_dir_all(root.path().join("data")).unwrap();
    assert_eq!(volume.archive(removed()).unwrap(), None);
    assert!(!root.path().join("archive").exists());
    assert_eq!(volume.identity().join, None);
    assert_eq!(volume.identity().volume, uuid_v4([2; 16]));
}

#[test]
fn the_new_identity_records_discarded_corrupt_data_and_keeps_last_good() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = member(root.path());
    let good = crate::volume::LastGood {
        image: "etcd:1".to_owned(),
        options: Vec::new(),
    };
    volume
        .update(|identity| identity.last_good = Some(good.clone()))
        .unwrap();
    volume
        .archive(Archiving {
            discarded_corrupt: true,
            ..removed()
        })
        .unwrap();
    let identity = reopen(root.path()).identity().clone();
    assert!(identity.discarded_corrupt);
    assert_eq!(identity.last_good, Some(good));
}

#[test]
fn archives_are_numbered_in_order_and_pruning_keeps_the_newest() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = member(root.path());
    for content in ["first", "second", "third"] {
        put_data(root.path(), content);
        volume.archive(removed()).unwrap();
    }
    fs::create_dir(root.path().join("archive/somebody's")).unwrap();
    assert_eq!(
        volume.prune(NEVER_FULL).unwrap(),
        ["1-removed-member", "2-removed-member"]
    );
    let kept = root.path().join("archive/3-removed-member/data/member/content");
    assert_eq!(fs::read_to_string(kept).unwrap(), "third");
    assert!(root.path().join("archive/somebody's").exists());
    assert!(volume.prune(NEVER_FULL).unwrap().is_empty());
}

#[test]
fn the_tenth_archive_is_newer_than_the_ninth() {
    let root = tempfile::tempdir().unwrap();
    let volume = member(root.path());
    for number in 9..=11 {
        fs::create_dir_all(root.path().join(format!("archive/{number}-x"))).unwrap();
    }
    assert_eq!(volume.prune(NEVER_FULL).unwrap(), ["9-x", "10-x"]);
}

#[test]
fn a_failed_join_does_not_displace_the_data_from_before() {
    let root = tempfile::tempdir().unwrap();
    let volume = member(root.path());
    for name in ["1-removed", "2-differs", "3-learner", "4-learner"] {
        fs::create_dir_all(root.path().join("archive").join(name)).unwrap();
    }
    assert_eq!(volume.prune(NEVER_FULL).unwrap(), ["3-learner", "1-removed"]);
}

#[test]
fn the_newest_archive_is_pruned_only_below_both_thresholds() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = member(root.path());
    volume.archive(removed()).unwrap();
    // No disk has more than 100 % free.
    let plenty = MinFree { percent: 101, bytes: 0 };
    assert!(volume.prune(plenty).unwrap().is_empty());
    let full = MinFree {
        percent: 101,
        bytes: u64::MAX,
    };
    assert_eq!(volume.prune(full).unwrap(), ["1-removed-member"]);
}

#[test]
fn there_is_nothing_to_prune_where_nothing_was_archived() {
    let root = tempfile::tempdir().unwrap();
    let volume = member(root.path());
    assert!(volume.prune(NEVER_FULL).unwrap().is_empty());
}

#[test]
fn a_reason_makes_a_plain_file_name() {
    assert_eq!(slug("../../etc: it's  bad"), "etc-it-s-bad");
    assert_eq!(slug("…"), "data");
    assert_eq!(slug(&"a".repeat(500)).len(), 60);
}

#[test]
fn a_founder_keeps_its_identity_when_a_wal_without_a_commit_is_archived() {
    const LOG: &[u8] = include_bytes!("../../../../tests/corpus/wal/etcd-3.5.21-first.wal");
    let root = tempfile::tempdir().unwrap();
    let mut volume = reopen(root.path());
    volume
        .update(|identity| {
            identity.claim = Some(crate::volume::FoundingClaim {
                token: "t".to_owned(),
                cluster_id: HexId(7),
            });
        })
        .unwrap();
    let wal = root.path().join("data/member/wal");
    fs::create_dir_all(&wal).unwrap();
    fs::write(wal.join("0-0.wal"), &LOG[..LOG_WITHOUT_COMMIT]).unwrap();
    assert!(volume.is_unborn().unwrap());
    let before = volume.identity().clone();
    volume.archive_unborn(removed()).unwrap();
    assert_eq!(*volume.identity(), before);
    assert!(!root.path().join("data").exists());
    assert!(!volume.is_unborn().unwrap());

    // After repeated early failures, one such WAL is kept and other archives are untouched.
    for _ in 0..3 {
        fs::create_dir_all(&wal).unwrap();
        fs::write(wal.join("0-0.wal"), &LOG[..LOG_WITHOUT_COMMIT]).unwrap();
        let unborn = Archiving {
            reason: "unborn".to_owned(),
            ..removed()
        };
        volume.archive_unborn(unborn).unwrap();
    }
    volume.prune_unborn().unwrap();
    let left = list(root.path()).unwrap().into_iter().map(|archive| archive.name);
    assert_eq!(left.collect::<Vec<_>>(), ["1-removed-member", "4-unborn"]);

    // A WAL is ordinary member data if it has a commit or `wal_seen` is set.
    fs::create_dir_all(&wal).unwrap();
    fs::write(wal.join("0-0.wal"), LOG).unwrap();
    assert!(!volume.is_unborn().unwrap());
    fs::write(wal.join("0-0.wal"), &LOG[..LOG_WITHOUT_COMMIT]).unwrap();
    volume.update(|identity| identity.wal_seen = true).unwrap();
    assert!(!volume.is_unborn().unwrap());
}

/// Creates an archive of the given size.
fn put_archive(root: &Path, name: &str, bytes: usize) {
    let folder = root.join("archive").join(name).join("data/member/snap");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("db"), vec![0; bytes]).unwrap();
}

#[test]
fn freeing_space_deletes_older_archives_but_never_the_last_copy() {
    let root = tempfile::tempdir().unwrap();
    let root = root.path();
    for name in ["1-removed", "2-leftovers", "3-corrupt", "4-lost-wal"] {
        put_archive(root, name, 1_000);
    }
    // A disk of `size` bytes that contains only the archives.
    let disk = |size: u64| move |root: &Path| Ok(size.saturating_sub(bytes(&archives(root))?));
    assert!(make_room(root, 0, disk(5_500)).unwrap().is_empty());
    // Incomplete data is deleted first, and only as much as needed.
    assert_eq!(make_room(root, 0, disk(4_500)).unwrap(), ["2-leftovers"]);
    assert_eq!(make_room(root, 0, disk(3_500)).unwrap(), ["1-removed"]);
    // The newest archive and the newest complete copy are kept even on a full disk.
    assert!(make_room(root, 0, disk(0)).unwrap().is_empty());
    let left = || {
        list(root)
            .unwrap()
            .into_iter()
            .map(|archive| archive.name)
            .collect::<Vec<_>>()
    };
    assert_eq!(left(), ["3-corrupt", "4-lost-wal"]);
}

#[test]
fn space_is_freed_for_the_incoming_database_starting_with_learner_data() {
    let root = tempfile::tempdir().unwrap();
    let root = root.path();
    for name in ["1-removed", "2-corrupt", "3-learner"] {
        put_archive(root, name, 1_000);
    }
    let disk = |root: &Path| Ok(10_000_u64.saturating_sub(bytes(&archives(root))?));
    assert!(make_room(root, 4_000, disk).unwrap().is_empty());
    assert_eq!(make_room(root, 5_000, disk).unwrap(), ["3-learner"]);
    assert_eq!(make_room(root, 9_000, disk).unwrap(), ["1-removed"]);
    assert_eq!(list(root).unwrap().len(), 1, "the last copy stays");
}

#[test]
fn repeated_rejoins_leave_free_space_for_the_database() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = member(root.path());
    let disk = |root: &Path| Ok(3_500_u64.saturating_sub(bytes(root)?));
    for _ in 0..5 {
        fs::write(root.path().join("data/member/content"), vec![0; 1_000]).unwrap();
        let aside = Archiving {
            reason: "removed".to_owned(),
            ..removed()
        };
        volume.archive(aside).unwrap();
        make_room(root.path(), 0, disk).unwrap();
        assert!(disk(root.path()).unwrap() >= 1_000, "the database has no room");
        put_data(root.path(), "next");
    }
    assert_eq!(list(root.path()).unwrap().len(), 1);
}
