//! Tests of the identity file: durability, unknown keys, corruption, and volumes of other seats.

use std::mem::take;

use proptest::prelude::*;

use super::*;
use crate::volume::Volume;

fn home(namespace: &str) -> Home {
    Home {
        namespace: namespace.to_owned(),
        cluster: "c1".to_owned(),
    }
}

fn open(root: &Path) -> Result<Volume> {
    Volume::open(root, "c1-0", &home("a"), [7; 16])
}

#[test]
fn a_copy_in_another_namespace_is_refused_by_both_names() {
    let root = tempfile::tempdir().unwrap();
    open(root.path()).unwrap();
    let error = Volume::open(root.path(), "c1-0", &home("b"), [8; 16]).unwrap_err();
    let sentence = error.to_string();
    for name in ["cluster c1 in namespace a", "cluster c1 in namespace b"] {
        assert!(sentence.contains(name), "{sentence}");
    }
    assert_eq!(open(root.path()).unwrap().identity().home, Some(home("a")));
}

#[test]
fn a_volume_of_an_earlier_build_is_opened_and_stays_without_a_home_until_it_is_confirmed() {
    let root = tempfile::tempdir().unwrap();
    fs::write(path(root.path()), r#"{"volume": "v", "pod": "c1-0"}"#).unwrap();
    let mut volume = open(root.path()).unwrap();
    assert_eq!(volume.identity().home, None);
    volume.update(|identity| identity.home = Some(home("a"))).unwrap();
    assert!(Volume::open(root.path(), "c1-0", &home("b"), [8; 16]).is_err());
}

#[test]
fn an_identity_with_only_namespace_or_cluster_is_refused_and_unchanged() {
    for half in [
        r#""namespace": "a""#,
        r#""cluster": "c1""#,
        r#""namespace": "a", "cluster": 1"#,
    ] {
        let root = tempfile::tempdir().unwrap();
        let text = format!(r#"{{"volume": "v", "pod": "c1-0", {half}}}"#);
        fs::write(path(root.path()), &text).unwrap();
        let sentence = open(root.path()).unwrap_err().to_string();
        assert!(sentence.contains("namespace and cluster"), "{half}: {sentence}");
        assert_eq!(fs::read_to_string(path(root.path())).unwrap(), text);
    }
}

#[test]
fn data_without_an_identity_has_no_home_until_it_is_confirmed() {
    let root = tempfile::tempdir().unwrap();
    fs::create_dir_all(root.path().join("data/member/wal")).unwrap();
    assert_eq!(open(root.path()).unwrap().identity().home, None);
    assert_eq!(open(root.path()).unwrap().identity().home, None);
}

#[test]
fn a_volume_with_foreign_files_is_refused_and_unchanged() {
    let root = tempfile::tempdir().unwrap();
    for name in ["base", "global", "PG_VERSION", "pg_wal", "lost+found", ".snapshot"] {
        fs::create_dir(root.path().join(name)).unwrap();
    }
    let sentence = open(root.path()).unwrap_err().to_string();
    assert!(sentence.contains("PG_VERSION, base, global and 1 more"), "{sentence}");
    assert!(!path(root.path()).exists());
}

#[test]
fn a_folder_named_data_is_etcds_only_with_etcds_data_in_it() {
    let holds = |files: &[&str]| {
        let root = tempfile::tempdir().unwrap();
        for file in files {
            let path = root.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "").unwrap();
        }
        let opened = open(root.path()).map(drop).map_err(|error| error.to_string());
        assert_eq!(opened.is_ok(), path(root.path()).exists());
        opened
    };
    let sentence = holds(&["data/PG_VERSION", "data/base/1"]).unwrap_err();
    assert!(
        sentence.contains("files that do not belong to etcd: data/PG_VERSION, data/base."),
        "{sentence}"
    );
    // Names that are allowed at the volume's root are not allowed in `data`.
    let sentence = holds(&["data/data/1", "data/archive/2"]).unwrap_err();
    assert!(sentence.contains("data/archive, data/data"), "{sentence}");
    assert!(holds(&["data"]).is_err());
    assert_eq!(holds(&["data/member/snap/db", "data/notes"]), Ok(()));
    assert_eq!(holds(&["data/.snapshot", "data/lost+found/1"]), Ok(()));
}

#[test]
fn a_fresh_volume_gets_a_name_that_stays() {
    let root = tempfile::tempdir().unwrap();
    fs::create_dir(root.path().join("lost+found")).unwrap();
    let name = open(root.path()).unwrap().identity().volume.clone();
    assert_eq!(name, "07070707-0707-4707-8707-070707070707");
    let again = Volume::open(root.path(), "c1-0", &home("a"), [8; 16]).unwrap();
    assert_eq!(again.identity().volume, name);
    assert!(root.path().join("lost+found").exists());
}

#[test]
fn everything_survives_on_the_disk_with_ids_that_json_tools_do_not_round() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = open(root.path()).unwrap();
    volume
        .update(|identity| {
            identity.join = Some(MemberRecord {
                member_id: HexId(u64::MAX),
                cluster_id: HexId(0xab),
            });
            identity.claim = Some(FoundingClaim {
                token: "t".to_owned(),
                cluster_id: HexId(1 << 63),
            });
            identity.tombstone = Some(MemberRecord {
                member_id: HexId(3),
                cluster_id: HexId(4),
            });
            identity.last_good = Some(LastGood {
                image: "i".to_owned(),
                options: vec![],
            });
            identity.wal_seen = true;
        })
        .unwrap();
    let text = fs::read_to_string(path(root.path())).unwrap();
    assert!(text.contains(r#""memberId": "ffffffffffffffff""#), "{text}");
    assert!(text.contains(r#""clusterId": "00000000000000ab""#), "{text}");
    assert_eq!(open(root.path()).unwrap().identity(), volume.identity());
}

/// An identity with unknown keys from a newer version, both at the top level and in nested objects.
fn of_a_newer_version() -> Value {
    serde_json::json!({
        "volume": "v", "pod": "c1-0", "namespace": "a", "cluster": "c1", "walSeen": false, "discardedCorrupt": false,
        "join": { "memberId": "00000000000000aa", "clusterId": "00000000000000cc", "asked": "witness" },
        "claim": { "token": "t", "clusterId": "00000000000000cc", "by": ["x"] },
        "tombstone": { "memberId": "00000000000000ab", "clusterId": "00000000000000cc", "at": 7 },
        "lastGood": { "image": "i", "options": [], "features": { "a": true } },
        "colour": { "is": "blue" }, "size": null,
    })
}

fn written(root: &Path) -> Value {
    serde_json::from_slice(&fs::read(path(root)).unwrap()).unwrap()
}

#[test]
fn unknown_keys_are_kept_in_nested_objects_too() {
    let root = tempfile::tempdir().unwrap();
    let mut expected = of_a_newer_version();
    fs::write(path(root.path()), expected.to_string()).unwrap();
    let mut volume = open(root.path()).unwrap();
    volume.update(|identity| identity.wal_seen = true).unwrap();
    expected["walSeen"] = true.into();
    assert_eq!(written(root.path()), expected);
    volume.rewrite().unwrap();
    assert_eq!(written(root.path()), expected);
}

#[test]
fn unknown_keys_are_dropped_when_their_object_changes() {
    let root = tempfile::tempdir().unwrap();
    let mut expected = of_a_newer_version();
    fs::write(path(root.path()), expected.to_string()).unwrap();
    let another = MemberRecord {
        member_id: HexId(0xad),
        cluster_id: HexId(0xcc),
    };
    open(root.path())
        .unwrap()
        .update(|identity| (identity.join, identity.tombstone) = (Some(another), None))
        .unwrap();
    expected["join"] = serde_json::json!({ "memberId": "00000000000000ad", "clusterId": "00000000000000cc" });
    expected.as_object_mut().unwrap().remove("tombstone");
    assert_eq!(written(root.path()), expected);
}

#[test]
fn an_invalid_identity_is_unchanged_and_the_error_suggests_a_fix() {
    for text in ["", "{", "[]", r#"{"volume": "v"}"#, "\0\0\0"] {
        let root = tempfile::tempdir().unwrap();
        fs::write(path(root.path()), text).unwrap();
        let error = open(root.path()).unwrap_err();
        assert!(matches!(error, VolumeError::Identity { .. }), "{error}");
        let sentence = error.to_string();
        assert!(sentence.contains("identity.json"), "{sentence}");
        assert!(sentence.contains("kubectl muster replace"), "{sentence}");
        assert_eq!(fs::read_to_string(path(root.path())).unwrap(), text);
    }
}

#[test]
fn another_seats_volume_is_refused() {
    let root = tempfile::tempdir().unwrap();
    open(root.path()).unwrap();
    let error = Volume::open(root.path(), "c1-1", &home("a"), [7; 16])
        .unwrap_err()
        .to_string();
    for seat in ["belongs to pod c1-0 of", "this is pod c1-1 of"] {
        assert!(error.contains(seat), "{error}");
    }
}

#[test]
fn a_failed_write_leaves_the_identity_in_memory_unchanged() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = open(root.path()).unwrap();
    // A directory at the temporary file's path makes the write fail, even for root.
    fs::create_dir(root.path().join("identity.tmp")).unwrap();
    let error = volume
        .update(|identity| identity.wal_seen = true)
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("cannot write") && error.contains("identity.tmp"),
        "{error}"
    );
    assert!(!volume.identity().wal_seen);
    assert!(!open(root.path()).unwrap().identity().wal_seen);
}

#[test]
fn a_leftover_temporary_file_is_overwritten() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = open(root.path()).unwrap();
    fs::write(root.path().join("identity.tmp"), "half a").unwrap();
    volume.update(|identity| identity.wal_seen = true).unwrap();
    assert!(open(root.path()).unwrap().identity().wal_seen);
}

#[test]
fn no_change_writes_nothing() {
    let root = tempfile::tempdir().unwrap();
    let mut volume = open(root.path()).unwrap();
    fs::create_dir(root.path().join("identity.tmp")).unwrap();
    volume.update(|identity| identity.wal_seen = false).unwrap();
}

#[test]
fn rewrite_detects_an_unwritable_volume() {
    let root = tempfile::tempdir().unwrap();
    let volume = Volume::open(root.path(), "c-0", &home("a"), [7; 16]).unwrap();
    volume.rewrite().unwrap();
    assert_eq!(&read(root.path()).unwrap().unwrap(), volume.identity());
    std::fs::remove_dir_all(root.path()).unwrap();
    assert!(matches!(volume.rewrite(), Err(VolumeError::Io { .. })));
}

#[test]
fn a_volume_that_releases_its_bootstrap_claim_is_renamed_once() {
    let root = tempfile::tempdir().unwrap();
    let claimed = open(root.path()).unwrap().identity().volume.clone();
    for next in ["w", "x"] {
        open(root.path())
            .unwrap()
            .update(|id| id.rename(&claimed, next.to_owned()))
            .unwrap();
        let volume = open(root.path()).unwrap();
        let names = (
            volume.identity().volume.as_str(),
            volume.identity().former_name.as_deref(),
        );
        assert_eq!(names, ("w", Some(claimed.as_str())));
    }
}

#[test]
fn a_pending_archive_cannot_point_outside_the_archive_directory() {
    let outside = tempfile::tempdir().unwrap();
    let absolute = outside.path().join("taken").display().to_string();
    for directory in ["../elsewhere", "..", ".", "", "a/b", "a/", "/", &absolute] {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir_all(root.path().join("data/member")).unwrap();
        let mut identity = of_a_newer_version();
        identity["archiving"] = serde_json::json!({
            "directory": directory, "line": "l", "volume": "w", "discardedCorrupt": false,
        });
        fs::write(path(root.path()), identity.to_string()).unwrap();
        let sentence = open(root.path()).unwrap_err().to_string();
        assert!(
            sentence.contains("is not a valid directory name"),
            "{directory}: {sentence}"
        );
        assert!(root.path().join("data/member").exists(), "{directory}");
    }
    assert_eq!(fs::read_dir(outside.path()).unwrap().count(), 0);
}

#[test]
fn a_damaged_identity_is_read_or_left_alone() {
    muster_test_corpus::feed("identity", |text| {
        let root = tempfile::tempdir().unwrap();
        fs::write(path(root.path()), text).unwrap();
        match open(root.path()) {
            Ok(mut volume) => {
                // The identity survives a round trip. Unknown values are not compared, because a float's last digit may
                // change.
                volume
                    .update(|identity| identity.wal_seen = !identity.wal_seen)
                    .unwrap();
                let (mut again, mut held) = (read(root.path()).unwrap().unwrap(), volume.identity().clone());
                let (kept, unknown) = (take(&mut again.unknown), take(&mut held.unknown));
                prop_assert_eq!(again, held);
                prop_assert!(kept.keys().eq(unknown.keys()), "{kept:?}, {unknown:?}");
            }
            Err(_) => prop_assert_eq!(fs::read(path(root.path())).unwrap(), text),
        }
        Ok(())
    });
}

#[test]
fn a_released_identity_is_read_and_written_back_whole() {
    for path in muster_test_compatibility::paths("stored/identity.json") {
        let identity = read(path.parent().unwrap()).unwrap().unwrap();
        assert!(identity.unknown.is_empty(), "{identity:?}");
        let stored: Value = serde_json::from_str(&muster_test_compatibility::read(&path)).unwrap();
        let written = serde_json::to_value(&identity).unwrap();
        for (key, value) in stored.as_object().unwrap() {
            assert_eq!(&written[key], value, "{key} of {}", path.display());
        }
    }
}
