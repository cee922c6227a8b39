//! Tests of what a seat reports about a sick member.

use muster_reasons::Reason;

use super::*;

/// The times at which the report changes, if the decisions have this reason.
fn reports(decided: Reason, change: impl Fn(&mut Signs, u64)) -> Vec<(u64, Reason)> {
    let report = |(millis, verdict): (u64, Verdict)| {
        let replaced = verdict.finding.and_then(|it| it.replacing(Some(decided), &me()));
        assert!(replaced.iter().all(|(_, why)| !why.contains("recover")));
        (millis, replaced.map_or(decided, |(reason, _)| reason))
    };
    let mut reports = Vec::from_iter(play(change).into_iter().map(report));
    reports.dedup_by_key(|(_, reason)| *reason);
    reports.split_off(1)
}

#[test]
fn a_lost_quorum_is_reported_only_while_the_others_are_not_known_to_serve() {
    let until_a_minute = reports(Reason::NoQuorum, |signs, millis| {
        signs.proof = stuck(millis.min(60_000)).proof
    });
    assert_eq!(
        until_a_minute,
        [(3_000, Reason::CannotServe), (120_250, Reason::NoQuorum)]
    );
    assert_eq!(
        reports(Reason::Serving, |signs, _| signs.proof = None),
        [(5_000, Reason::CannotServe)]
    );
}

#[test]
fn a_member_without_a_leader_may_be_cut_off_or_replaying_its_log() {
    let finding = Finding::Alone { has_leader: false };
    let (_, why) = finding.replacing(Some(Reason::NoQuorum), &me()).unwrap();
    assert!(why.contains("network") && why.contains("backlog"), "{why}");
}

#[test]
fn the_status_names_the_work_of_a_busy_member() {
    let from_a_minute = |decided, work| {
        reports(decided, |signs, millis| {
            process(signs).page_reads = millis / 60_000;
            counters(signs).long_work = (millis >= 60_000).then_some(work);
        })
        .pop()
    };
    assert_eq!(
        from_a_minute(Reason::EtcdNotAnswering, Work::Defragmenting),
        Some((60_000, Reason::Defragmenting))
    );
    assert_eq!(
        from_a_minute(Reason::NoQuorum, Work::LoadingSnapshot),
        Some((60_000, Reason::CatchingUp))
    );
    assert_eq!(
        from_a_minute(Reason::EtcdStarting, Work::LoadingSnapshot),
        Some((60_000, Reason::CatchingUp))
    );
    let backlog = reports(Reason::Serving, |signs, millis| counters(signs).commits = millis);
    assert_eq!(backlog, [(250, Reason::EtcdNotAnswering)]);
}

#[test]
fn a_defragmentation_explains_a_member_only_while_that_makes_progress() {
    let until = |end: u64| {
        reports(Reason::Defragmenting, |signs, millis| {
            (signs.is_defragmenting, signs.may_restart) = (true, false);
            counters(signs).commits = millis.min(end);
        })
    };
    assert_eq!(until(10_000), [(70_000, Reason::CannotServe)]);
    assert_eq!(until(u64::MAX), []);
}

#[test]
fn a_hung_disk_is_reported_even_if_etcd_has_not_noticed() {
    let idle = reports(Reason::Serving, |signs, _| {
        (signs.unserved_since, signs.disk.pending_since) = (None, Some(at(0)))
    });
    assert_eq!(idle, [(10_000, Reason::DiskStalled)]);
    let (_, why) = Finding::DiskStalled.replacing(None, &me()).unwrap();
    assert!(why.ends_with(" muster replace c 1 --namespace shop"), "{why}");
}

#[test]
fn a_failing_disk_is_reported_unless_the_launcher_has_named_the_cause() {
    let fails = |signs: &mut Signs, millis| {
        signs.unserved_since = None;
        signs.disk.failure = (millis >= 1_000).then(|| "input/output error".into());
    };
    assert_eq!(reports(Reason::Serving, fails), [(1_000, Reason::VolumeUnreadable)]);
    assert_eq!(reports(Reason::VolumeLockFailed, fails), []);
}
