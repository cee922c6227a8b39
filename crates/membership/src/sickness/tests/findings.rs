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

/// When a starting member's message first advises its replacement. Without the `change`, it hears a leader and applies nothing.
fn advises_replacement_at(change: Change) -> Option<u64> {
    let verdicts = play(|signs, millis| {
        signs.has_started = false;
        signs.has_voted = true;
        signs.voters = 0;
        // It keeps rejecting the leader's entries.
        process(signs).is_active = true;
        change(signs, millis);
    });
    assert!(verdicts.iter().all(|(_, verdict)| verdict.step.is_none()));
    verdicts.into_iter().find_map(|(millis, verdict)| {
        let (_, why) = verdict.finding?.replacing(Some(Reason::EtcdStarting), &me())?;
        let is_asking = verdict.inquiry == Inquiry::Occasional;
        let advises = why.ends_with("muster replace c 1 --namespace shop");
        assert!(is_asking || !advises, "it would get no proof");
        advises.then_some(millis)
    })
}

#[test]
fn a_start_that_stalls_beside_a_quorum_names_the_replacement_after_three_minutes() {
    assert_eq!(advises_replacement_at(|_, _| {}), Some(180_000));
    let with_missed_readings = advises_replacement_at(|signs, millis| {
        if millis % 20_000 >= 10_000 {
            vitals(signs).counters = None;
        }
    });
    assert_eq!(with_missed_readings, Some(180_000));
    let with_page_faults = advises_replacement_at(|signs, millis| process(signs).page_reads = millis / 100_000);
    assert_eq!(with_page_faults, Some(180_000));
    let after_a_long_load = advises_replacement_at(|signs, millis| {
        if millis < 600_000 {
            vitals(signs).counters = None;
        }
    });
    assert_eq!(after_a_long_load, Some(780_000));
}

#[test]
fn a_start_that_has_another_cause_gets_no_such_advice() {
    let cases: [(&str, Change); 11] = [
        ("loading its database", |signs, _| vitals(signs).counters = None),
        ("loading it again after a crash", |signs, millis| {
            if millis >= 170_000 {
                vitals(signs).counters = None;
            }
        }),
        ("following the leader's log", |signs, millis| {
            counters(signs).applied = 1 + millis / 100_000;
            counters(signs).committed = 1 + millis / 100_000;
        }),
        ("one long batch", |signs, _| counters(signs).committed = 900),
        ("its first batch", |signs, _| {
            counters(signs).applied = 0;
            counters(signs).committed = 0;
        }),
        ("receiving a snapshot", |signs, _| {
            counters(signs).long_work = Some(Work::ReceivingSnapshot)
        }),
        ("loading it", |signs, _| {
            counters(signs).long_work = Some(Work::LoadingSnapshot)
        }),
        ("cut off", |signs, _| counters(signs).has_leader = false),
        ("no quorum without it", |signs, _| signs.proof = None),
        ("a learner", |signs, _| signs.has_voted = false),
        ("a rollback", |signs, _| signs.is_being_replaced = true),
    ];
    for (name, change) in cases {
        assert_eq!(advises_replacement_at(change), None, "{name}");
    }
}
