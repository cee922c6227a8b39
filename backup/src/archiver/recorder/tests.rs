//! Tests of the recorder with simulated watches.

use std::sync::LazyLock;

use k8s_openapi::jiff::Timestamp;

use super::*;

const CLUSTER: HexId = HexId(7);

fn at(seconds: u32) -> Moment {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    Moment {
        stamp: Timestamp::from_second(seconds.into()).unwrap(),
        instant: *START + Duration::from_secs(seconds.into()),
    }
}

fn read(seconds: u32, revision: i64) -> Read {
    let at = at(seconds);
    Read { at, revision }
}

fn put(seconds: u32, number: i64, value: &str) -> Arrival {
    Arrival {
        number,
        at: at(seconds),
        events: vec![Event {
            key: b"key".to_vec(),
            value: value.into(),
            ..Event::default()
        }],
        leases: vec![],
    }
}

fn head(revision: i64) -> Head {
    Head {
        timeline: TimelineId::new(at(0).stamp, CLUSTER, None),
        revision,
        digest: None,
    }
}

/// A recorder that has closed a segment with this revision, which is number 11, at second 1.
fn after(last: Arrival) -> Recorder {
    let settings = Settings {
        interval: Duration::from_secs(10),
        marker_interval: Duration::from_secs(300),
        recipients: vec![],
    };
    let mut recorder = Recorder::new(head(10), settings, at(0).instant);
    recorder.begin(read(0, 10)).unwrap();
    recorder.arrive(last).unwrap();
    recorder.close(at(1).instant).unwrap();
    recorder
}

fn marks(closed: &Closed) -> Vec<(i64, i64)> {
    let marks = closed.segment.marks.iter();
    marks.map(|mark| (mark.time.as_second(), mark.revision)).collect()
}

#[test]
fn a_cluster_continues_a_timeline_only_with_its_id_and_a_revision_within_reach() {
    let verdict = |cluster, revision| match head(100).continues_in(cluster, revision) {
        Ok(()) => "resume",
        Err(Break::Gap(_)) => "gap",
        Err(Break::Fork(_)) => "fork",
        Err(Break::Member(_)) => "member",
    };
    let verdicts = [99, 100, 50_100, 50_101, 1_000_000_050].map(|revision| verdict(CLUSTER, revision));
    assert_eq!(verdicts, ["fork", "resume", "resume", "gap", "fork"]);
    assert_eq!(verdict(HexId(8), 100), "fork");
}

#[test]
fn nothing_is_recorded_until_the_last_revision_has_been_recognised() {
    let mut recorder = after(put(0, 11, "a"));
    recorder.begin(read(2, 11)).unwrap();
    assert_eq!((recorder.is_verified(), recorder.due()), (false, None));
    assert!(matches!(recorder.arrive(put(2, 11, "b")), Err(Break::Fork(_))));
    assert!(recorder.close(at(2).instant).is_none());
    // The puts of a revision survive a compaction at it.
    recorder.begin(read(3, 12)).unwrap();
    assert!(matches!(recorder.arrive(put(3, 12, "c")), Err(Break::Fork(_))));
    recorder.begin(read(4, 11)).unwrap();
    recorder.arrive(put(4, 11, "a")).unwrap();
    let closed = recorder.close(at(4).instant).unwrap();
    assert_eq!((closed.segment.revisions.len(), marks(&closed)), (0, vec![(4, 11)]));
}

#[test]
fn a_last_revision_of_deletions_may_have_been_compacted_away() {
    let mut deletion = put(0, 11, "");
    deletion.events[0].deleted = true;
    let mut recorder = after(deletion);
    recorder.begin(read(2, 11)).unwrap();
    assert_eq!(recorder.proof(), Some(read(2, 11)));
    recorder.arrive(put(3, 12, "a")).unwrap();
    assert!(matches!(recorder.arrive(put(3, 14, "a")), Err(Break::Gap(_))));
    assert_eq!(recorder.close(at(3).instant).unwrap().segment.last(), 12);
}

#[test]
fn revisions_that_may_be_old_are_a_catch_up_and_marks_wait_for_their_revision() {
    let mut recorder = after(put(0, 11, "a"));
    recorder.begin(read(20, 12)).unwrap();
    for (seconds, number) in [(20, 11), (20, 12), (21, 13)] {
        recorder.arrive(put(seconds, number, "a")).unwrap();
    }
    recorder.read(read(22, 14)).unwrap();
    recorder.read(read(23, 16)).unwrap();
    recorder.arrive(put(24, 14, "a")).unwrap();
    recorder.arrive(put(24, 15, "a")).unwrap();
    assert_eq!(recorder.due(), Some(at(21).instant));
    let closed = recorder.close(at(30).instant).unwrap();
    let catch_up: Vec<_> = closed.segment.revisions.iter().map(|it| it.catch_up).collect();
    assert_eq!(catch_up, [true, false, true, false]);
    assert_eq!(marks(&closed), [(20, 12), (22, 14)]);
    assert_eq!(closed.complete_at, Some(at(22).instant));
    recorder.arrive(put(31, 16, "a")).unwrap();
    assert_eq!(recorder.due(), Some(at(41).instant));
}

#[test]
fn an_idle_cluster_gets_one_marker_with_the_latest_mark_and_the_same_digest() {
    let mut recorder = after(put(0, 11, "a"));
    let digest = recorder.head().digest;
    (2..300).for_each(|seconds| recorder.read(read(seconds, 11)).unwrap());
    assert_eq!(recorder.due(), Some(at(301).instant));
    let closed = recorder.close(at(301).instant).unwrap();
    assert_eq!(marks(&closed), [(299, 11)]);
    assert!(digest.is_some() && closed.segment.digest == digest);
}

#[test]
fn a_watch_that_is_stuck_or_far_behind_is_given_up() {
    let mut recorder = after(put(0, 11, "a"));
    recorder.read(read(100, 13)).unwrap();
    recorder.arrive(put(110, 12, "a")).unwrap();
    recorder.read(read(125, 13)).unwrap();
    assert!(matches!(recorder.read(read(126, 13)), Err(Break::Member(_))));
    assert!(matches!(recorder.read(read(127, 50_013)), Err(Break::Gap(_))));
}
