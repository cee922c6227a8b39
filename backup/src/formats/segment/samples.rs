//! Segments and snapshots for tests. Times are seconds since the beginning of 2020.

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::HexId;
use muster_api::protocol::backup_result::SavedSnapshot;

use super::{Event, Mark, Revision, Segment, SegmentName, TimelineId};

pub(crate) const CLUSTER: &str = "prod/db";
pub(crate) const INSTANCE: Option<&str> = Some("uid");

pub(crate) fn at(seconds: i64) -> Timestamp {
    "2020-01-01T00:00:00Z".parse::<Timestamp>().unwrap() + SignedDuration::from_secs(seconds)
}

pub(crate) fn timeline(started: i64) -> TimelineId {
    TimelineId::new(at(started), HexId(0xa), INSTANCE)
}

pub(crate) fn revision(number: i64, arrived: i64) -> Revision {
    Revision {
        number,
        arrived: at(arrived),
        catch_up: false,
        events: vec![Event {
            key: b"key".to_vec(),
            value: format!("value {number}").into(),
            create_revision: 2,
            version: number,
            ..Event::default()
        }],
    }
}

/// Revision N arrives in second N.
pub(crate) fn segment(after: i64, last: i64) -> Segment {
    Segment {
        after,
        revisions: (after + 1..=last).map(|number| revision(number, number)).collect(),
        marks: vec![Mark {
            time: at(last),
            revision: last,
        }],
        ..Segment::default()
    }
}

pub(crate) fn name(timeline: TimelineId, segment: &Segment) -> SegmentName {
    segment.name(timeline).unwrap()
}

/// A snapshot of the schedule `nightly`.
pub(crate) fn snapshot(revision: i64, taken: i64) -> SavedSnapshot {
    let entry = serde_json::json!({
        "key": format!("{CLUSTER}/{}-{revision}", at(taken).strftime("%Y%m%dT%H%M%SZ")),
        "takenAt": format!("{:.0}", at(taken)), "revision": revision, "clusterID": "a",
        "instance": INSTANCE, "schedule": "nightly", "etcdVersion": "3.6.16", "size": 1, "storedSize": 1, "sha256": "",
    });
    serde_json::from_value(entry).unwrap()
}

/// A snapshot that the archiver took.
pub(crate) fn base(timeline: TimelineId, revision: i64, taken: i64) -> SavedSnapshot {
    SavedSnapshot {
        cluster_id: timeline.cluster_id,
        schedule: Some(timeline.base_schedule()),
        ..snapshot(revision, taken)
    }
}
