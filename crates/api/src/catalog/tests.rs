//! The newest snapshot. The backup program tests timelines, as it builds them from segments.

use super::*;
use crate::Reason;

/// Snapshots of consecutive days, each written as cluster ID, instance, revision, and `?` if it is doubtful.
fn chosen(snapshots: &str) -> Result<usize, Refusal> {
    let entry = |(day, text): (usize, &str)| {
        let revision: i64 = text[2..].trim_end_matches('?').parse().unwrap();
        let entry = serde_json::json!({
            "key": day.to_string(), "takenAt": format!("2027-01-{:02}T00:00:00Z", day + 1), "revision": revision,
            "clusterID": text[..1].parse::<HexId>().unwrap(), "instance": text[1..2], "doubtful": text.ends_with('?'),
            "etcdVersion": "3.6.16", "size": 1, "storedSize": 1, "sha256": "",
        });
        serde_json::from_value(entry).unwrap()
    };
    let catalog = Catalog {
        snapshots: snapshots.split_whitespace().enumerate().map(entry).collect(),
        ..Catalog::default()
    };
    let now = "2027-01-04T00:00:00Z".parse().unwrap();
    catalog.latest_snapshot(now).map(|entry| entry.key.parse().unwrap())
}

#[test]
fn the_newest_snapshot_is_chosen_when_it_continues_the_others() {
    for (snapshots, wanted) in [
        ("ax5 ax9", 1),
        ("ax5 ax5", 1),
        ("ax1 by7", 1),
        ("ax5 ay9", 1),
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
