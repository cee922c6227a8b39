//! Tests of a voter that keeps starting.

use muster_reasons::Reason;

use super::*;

/// The verdicts about a starting voter. Without the `change`, it hears a leader and applies nothing.
fn play_start(change: Change) -> Vec<(u64, Verdict)> {
    let verdicts = play(|signs, millis| {
        signs.has_started = false;
        signs.has_voted = true;
        signs.voters = 0;
        // It keeps rejecting the leader's entries.
        process(signs).is_active = true;
        change(signs, millis);
    });
    let mut steps = verdicts.iter().filter_map(|(_, verdict)| verdict.step);
    assert!(steps.all(|step| step == Step::Withdraw));
    verdicts
}

/// The first and the last time at which it is kept out of the Service, without a gap.
fn withdrawn(change: Change) -> Option<(u64, u64)> {
    let verdicts = play_start(change).into_iter();
    let times = Vec::from_iter(verdicts.filter_map(|(millis, verdict)| verdict.step.map(|_| millis)));
    assert!(times.windows(2).all(|pair| pair[1] - pair[0] == 250));
    Some((*times.first()?, *times.last()?))
}

/// When its message first advises its replacement.
fn advises_replacement_at(change: Change) -> Option<u64> {
    play_start(change).into_iter().find_map(|(millis, verdict)| {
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

#[test]
fn neither_a_restart_nor_ignored_snapshots_hold_the_advice_up() {
    let restarted = advises_replacement_at(|signs, _| counters(signs).committed = 0);
    assert_eq!(restarted, Some(180_000));
    let many_short = advises_replacement_at(|signs, millis| {
        counters(signs).long_work = Some(Work::ReceivingSnapshot);
        counters(signs).snapshots = 50 + millis / 20;
    });
    assert_eq!(many_short, Some(180_000));
    let after_the_first_long = advises_replacement_at(|signs, millis| {
        counters(signs).long_work = Some(Work::ReceivingSnapshot);
        counters(signs).snapshots = millis / 400_000;
    });
    assert_eq!(after_the_first_long, Some(579_750));
    let each_one_loaded = advises_replacement_at(|signs, millis| {
        counters(signs).long_work = Some(Work::ReceivingSnapshot);
        counters(signs).snapshots = millis / 400_000;
        counters(signs).applied += millis / 400_000;
    });
    assert_eq!(each_one_loaded, None);
}

#[test]
fn the_advice_names_the_network_before_the_log() {
    let (_, why) = Finding::StartStalled
        .replacing(Some(Reason::EtcdStarting), &me())
        .unwrap();
    assert!(why.find("network").unwrap() < why.find("conflicts").unwrap(), "{why}");
}

#[test]
fn a_slow_start_stays_out_of_the_service_while_the_others_are_known_to_serve() {
    const END: u64 = 1_799_750;
    let cases: [(Change, _); 8] = [
        (|_, _| {}, Some((10_000, END))),
        (|signs, _| signs.may_restart = false, Some((10_000, END))),
        (
            |signs, _| counters(signs).long_work = Some(Work::ReceivingSnapshot),
            Some((10_000, END)),
        ),
        (
            |signs, millis| signs.proof = stuck(millis.min(20_000)).proof,
            Some((10_000, 50_000)),
        ),
        (
            |signs, millis| signs.has_started = millis > 40_000,
            Some((10_000, 40_000)),
        ),
        (|signs, _| signs.proof = None, None),
        (|signs, _| vitals(signs).counters = None, None),
        (|signs, _| signs.is_being_replaced = true, None),
    ];
    for (case, (change, expected)) in cases.into_iter().enumerate() {
        assert_eq!(withdrawn(change), expected, "case {case}");
    }
}
