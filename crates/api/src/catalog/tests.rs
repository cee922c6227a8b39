//! The newest snapshot. The backup program tests timelines, as it builds them from segments.

use super::*;
use crate::Reason;
use crate::protocol::snapshot_source::SnapshotSource;
use crate::values::restore_target::RestoreTarget;

/// Snapshots of consecutive days, each written as cluster ID, instance or `-`, revision, `?` if it is doubtful, and `=PIN`.
fn catalog(snapshots: &str) -> Catalog {
    let entry = |(day, text): (usize, &str)| {
        let (text, pin) = text
            .split_once('=')
            .map_or((text, None), |(text, pin)| (text, Some(pin)));
        let instance = Some(&text[1..2]).filter(|it| *it != "-");
        let revision: i64 = text[2..].trim_end_matches('?').parse().unwrap();
        let entry = serde_json::json!({
            "key": day.to_string(), "takenAt": format!("2027-01-{:02}T00:00:00Z", day + 1), "revision": revision,
            "clusterID": text[..1].parse::<HexId>().unwrap(), "instance": instance, "doubtful": text.ends_with('?'),
            "etcdVersion": "3.6.16", "size": 1, "storedSize": 1, "sha256": "", "pin": pin,
        });
        serde_json::from_value(entry).unwrap()
    };
    Catalog {
        cluster: "prod/db".into(),
        snapshots: snapshots.split_whitespace().enumerate().map(entry).collect(),
        ..Catalog::default()
    }
}

fn chosen(snapshots: &str) -> Result<usize, Refusal> {
    let now = "2027-01-04T00:00:00Z".parse().unwrap();
    match catalog(snapshots).find(RestoreTarget::End, Scope::Name, now)? {
        Found::Snapshot(entry) => Ok(entry.key.parse().unwrap()),
        Found::Range(..) => panic!("there is no timeline"),
    }
}

#[test]
fn the_newest_snapshot_is_chosen_when_it_continues_the_others() {
    for (snapshots, wanted) in [
        ("ax5 ax9", 1),
        ("ax5 ax5", 1),
        ("ax1 by7", 1),
        ("ax5 ay9", 1),
        ("a-5 a-6 b-3000000000000 b-3000000000001", 3),
        ("a-5 b-3000000000000 a-6? b-3000000000001", 3),
        ("ax21 by1 cz1800000000000000", 2),
        ("ax5 ax5 ax5 ax5 ax5", 3),
        ("ax21 bx1800000000000000 cx3000000000000", 2),
    ] {
        assert_eq!(chosen(snapshots), Ok(wanted), "{snapshots}");
    }
}

#[test]
fn a_snapshot_without_a_quorum_wins_only_with_more_writes() {
    for (snapshots, wanted) in [
        ("ax4 ax1?", 0),
        ("ax4 ax4?", 0),
        ("ax4? ax1?", 0),
        ("ax4 ax6?", 1),
        ("ax1?", 0),
    ] {
        assert_eq!(chosen(snapshots), Ok(wanted), "{snapshots}");
    }
}

#[test]
fn a_newest_snapshot_that_may_be_the_wrong_one_stops_the_restore() {
    for (snapshots, rival) in [
        (
            "ax21 by1",
            "0 (cluster ID 000000000000000a, revision 21, taken at 2027-01-01T00:00:00Z) has a higher",
        ),
        ("ax1800000000000000 by7", "0 (cluster ID 000000000000000a"),
        (
            "ax3000000000000 by1800000000000000 ax3000000000001",
            "1 (cluster ID 000000000000000b",
        ),
        ("ax21 by1?", "0 (cluster ID 000000000000000a"),
        ("ax21 by1 by500", "0 (cluster ID 000000000000000a"),
        ("ax21 ax7", "0 (cluster ID 000000000000000a"),
        (
            "a-5 b-3000000000000 a-6 b-3000000000000",
            "2 (cluster ID 000000000000000a",
        ),
        (
            "by3000000000000 ax6 by3000000000000 by3000000000000",
            "1 (cluster ID 000000000000000a",
        ),
        ("ay5 ax6 ay7", "1 (cluster ID 000000000000000a"),
        ("ax5 ax5 ax5 ax5 ax9", "4 (cluster ID 000000000000000a"),
    ] {
        let error = chosen(snapshots).unwrap_err();
        assert_eq!(error.reason, Reason::BackupAmbiguous, "{snapshots}");
        assert!(
            error.to_string().contains(&format!("but {rival}")),
            "{snapshots}: {error}"
        );
    }
    assert_eq!(chosen("").unwrap_err().reason, Reason::BackupMissing);
}

#[test]
fn a_pin_passes_over_the_newest_snapshot_only_if_it_may_have_been_restored_before() {
    // The source has the cluster ID and the time of the second snapshot.
    for (folder, snapshots, wanted) in [
        ("prod/db", "a-4 a-5 a-9=p", None),
        ("prod/db", "a-4 a-5 b-7=p", None),
        ("prod/db", "a-4 a-3000000000000 a-3000000000001=p", None),
        ("prod/db", "a-4 a-5 b-3000000000000=none", None),
        ("prod/db", "a-4 a-5 b-3000000000000 b-3000000000001=other", None),
        ("prod/db", "b-3000000000000 a-4000000000000", None),
        ("prod/db", "a-4 a-5 b-3000000000000=p", Some("2")),
        ("prod/db", "a-4 a-5 b-3000000000000", Some("2")),
        ("prod/db", "a-4 a-5 b-3000000000000=p c-4000000000000=none", Some("3")),
        ("prod/db", "a-4 a-5 b-3000000000001=p b-3000000000000?=p", Some("2")),
        ("prod/db", "a-4 a-5 b-3000000000000=p c-1=none", Some("2")),
        ("other/db", "b-3000000000000=p a-5", Some("0")),
        ("other/db", "b-3000000000000=none a-5", None),
    ] {
        let catalog = catalog(snapshots);
        let source = SnapshotSource {
            key: Some(format!("{folder}/1")),
            ..SnapshotSource::from(&catalog.snapshots[1])
        };
        let found = catalog.passed_over("p", &source, "2027-02-01T00:00:00Z".parse().unwrap());
        assert_eq!(found.map(|it| it.key.as_str()), wanted, "{folder}: {snapshots}");
    }
}

#[test]
fn a_source_has_moved_on_if_it_is_later_and_has_writes_that_were_not_restored() {
    // b was restored from a. The last snapshot of a is the source.
    for (snapshots, expected) in [
        ("a-5 b-9 a-6", true),
        ("a-5 b-9 a-6 b-9 a-6", true),
        ("b-9 a-5 a-6", true),
        ("a-4 a-5 b-9 a-5", false),
        ("a-5 b-9 a-6 b-9", false),
        ("b-9 a-6", false),
        ("b-9 a-4? a-6", false),
    ] {
        let [sources, own] = [0xa, 0xb].map(|id| {
            let mut catalog = catalog(snapshots);
            catalog.snapshots.retain(|snapshot| snapshot.cluster_id == HexId(id));
            catalog
        });
        let source = SnapshotSource::from(sources.snapshots.last().unwrap());
        assert_eq!(
            sources.has_moved_on(&source, &own, own.snapshots.last().unwrap()),
            expected,
            "{snapshots}"
        );
    }
}

#[test]
fn a_snapshot_of_writes_that_were_restored_from_segments_is_no_new_data() {
    for (snapshots, expected) in [("a-5 b-9 a-6", false), ("a-5 b-9 a-6 a-7", true)] {
        let (mut sources, mut own) = (catalog(snapshots), catalog(snapshots));
        sources.snapshots.retain(|snapshot| snapshot.cluster_id == HexId(0xa));
        own.snapshots.retain(|snapshot| snapshot.cluster_id == HexId(0xb));
        let timeline = serde_json::json!({ "id": "t", "clusterID": HexId(0xa) });
        sources.timelines.push(serde_json::from_value(timeline).unwrap());
        let source = SnapshotSource::from(sources.snapshots.last().unwrap());
        assert_eq!(
            sources.has_moved_on(&source, &own, &own.snapshots[0]),
            expected,
            "{snapshots}"
        );
    }
}
