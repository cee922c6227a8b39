//! Stories of one member, played in steps of 250 ms, and the count of witnesses.

mod findings;
mod starts;

use super::*;
use crate::busy::{Counters, Process, Vitals, Work};
use crate::leader_change::RaftStatus;
use crate::types::{
    ClusterId, EtcdStatus, Identity, Me, Member, MemberList, Observed, PlannedRestart, Reading, RestartPurpose,
    RestartStage, Seat,
};

const START: u64 = 100_000;
const KILL: Step = Step::Restart { disk_hangs: false };

fn me() -> Me {
    Me {
        seat: Seat(1),
        name: "c-1".into(),
        peer_url: "http://c-1.c-peer.shop.svc:2380".into(),
        volume: "v".into(),
    }
}

fn at(millis: u64) -> Time {
    Time(START + millis)
}

/// One of three voters that has been stuck from the start, while the others serve.
fn stuck(millis: u64) -> Signs {
    let counters = Counters {
        applied: 7,
        committed: 7,
        has_leader: true,
        commits: 3,
        snapshots: 0,
        long_work: None,
    };
    Signs {
        may_restart: true,
        is_running: true,
        has_started: true,
        voters: 3,
        unserved_since: Some(at(0)),
        vitals: Some(Vitals {
            at: at(millis),
            counters: Some(counters),
            process: Some(Process {
                is_active: false,
                page_reads: 0,
            }),
            copy_bytes: None,
        }),
        proof: Some(Proof {
            asked_at: at(millis),
            others: Others::Serve,
            is_relayed: false,
        }),
        ..Signs::default()
    }
}

fn vitals(signs: &mut Signs) -> &mut Vitals {
    signs.vitals.as_mut().unwrap()
}

fn process(signs: &mut Signs) -> &mut Process {
    vitals(signs).process.as_mut().unwrap()
}

fn counters(signs: &mut Signs) -> &mut Counters {
    vitals(signs).counters.as_mut().unwrap()
}

/// The verdicts of 30 min, in which `change` alters the signs of a stuck member.
fn play(change: impl Fn(&mut Signs, u64)) -> Vec<(u64, Verdict)> {
    let mut history = History::default();
    let judge = |millis| {
        let mut signs = stuck(millis);
        change(&mut signs, millis);
        (millis, history.judge(&signs, at(millis)))
    };
    (0..1_800_000).step_by(250).map(judge).collect()
}

fn steps(change: impl Fn(&mut Signs, u64)) -> Vec<(u64, Step)> {
    play(change)
        .into_iter()
        .filter_map(|(millis, verdict)| Some((millis, verdict.step?)))
        .collect()
}

fn restarts(change: impl Fn(&mut Signs, u64)) -> Vec<u64> {
    let restarts = steps(change)
        .into_iter()
        .filter(|(_, step)| matches!(step, Step::Restart { .. }));
    restarts.map(|(millis, _)| millis).collect()
}

#[test]
fn a_stuck_member_leaves_the_service_and_is_restarted_once() {
    let expected = [(3_000, Step::Withdraw), (5_000, KILL)];
    assert_eq!(steps(|_, _| {}), expected);
    assert_eq!(steps(|signs, _| vitals(signs).counters = None), expected);
}

#[test]
fn a_busy_cpu_does_not_excuse_a_member_without_a_leader_or_a_disk() {
    let cut_off = steps(|signs, millis| {
        *process(signs) = Process {
            is_active: true,
            page_reads: millis,
        };
        counters(signs).commits = millis;
        counters(signs).has_leader = false;
    });
    assert_eq!(cut_off[1..], [(5_000, KILL)]);
    let hung = steps(|signs, millis| {
        *process(signs) = Process {
            is_active: true,
            page_reads: millis / 3_000,
        };
        signs.disk.pending_since = Some(at(1_000));
    });
    assert_eq!(hung[1..], [(10_000, Step::Restart { disk_hangs: true })]);
}

/// The steps after the withdrawal, if the disk is frozen until `thaw`, and etcd needs 2 s more to serve.
fn frozen_until(thaw: u64, election_seconds: u64) -> Vec<(u64, Step)> {
    let mut taken = steps(|signs, millis| {
        signs.election_slack = crate::timing::election_slack(Duration::from_secs(election_seconds));
        signs.disk.pending_since = (millis < thaw).then_some(at(0));
        signs.unserved_since = (millis < thaw + 2_000).then_some(at(0));
    });
    taken.retain(|(_, step)| *step != Step::Withdraw);
    taken
}

#[test]
fn a_short_freeze_costs_no_restart_and_a_longer_one_ends_with_the_thaw() {
    let restart = Step::Restart { disk_hangs: true };
    assert_eq!(frozen_until(9_000, 1), []);
    assert_eq!(
        frozen_until(12_000, 1),
        [(10_000, restart), (12_000, Step::FinishRestart)]
    );
}

#[test]
fn the_thresholds_follow_a_raised_election_timeout() {
    assert_eq!(frozen_until(27_000, 10), []);
    assert_eq!(
        restarts(|signs, _| signs.election_slack = Duration::from_secs(18)),
        [23_000]
    );
}

#[test]
fn work_that_shows_no_progress_is_an_excuse_for_five_minutes() {
    let silent = restarts(|signs, millis| match millis {
        ..2_000 => counters(signs).long_work = Some(Work::Defragmenting),
        _ => vitals(signs).counters = None,
    });
    let deadlocked = restarts(|signs, _| counters(signs).long_work = Some(Work::LoadingSnapshot));
    assert_eq!([silent, deadlocked], [[332_750], [332_750]]);
}

type Change = fn(&mut Signs, u64);

#[test]
fn a_busy_member_lets_its_clients_go_after_a_minute_and_only_once() {
    let cases: [(&str, Change); 7] = [
        ("catching up", |signs, millis| counters(signs).applied = millis / 4_500),
        ("one long batch", |signs, millis| counters(signs).commits = millis),
        ("a cold cache", |signs, millis| process(signs).page_reads = millis),
        ("spinning", |signs, _| process(signs).is_active = true),
        ("mostly starved", |signs, millis| {
            process(signs).is_active = millis % 3_000 < 1_500;
        }),
        ("a starved launcher", |signs, _| vitals(signs).process = None),
        ("another member's clients", |signs, _| {
            signs.other_restarts = vec![Time(START - 3_000)]
        }),
    ];
    for (name, change) in cases {
        let times = restarts(change);
        assert!(matches!(times[..], [60_000..=61_000]), "{name}: {times:?}");
    }
}

#[test]
fn a_read_that_outlasts_etcds_request_timeout_does_not_start_the_minute_again() {
    let with_reads_of = |latency: u64, election_seconds: u64| {
        restarts(|signs, millis| {
            counters(signs).commits = millis;
            signs.election_slack = crate::timing::election_slack(Duration::from_secs(election_seconds));
            if Duration::from_millis(latency) <= signs.read_timeout() {
                signs.unserved_since = Some(at(millis - millis % latency));
            }
        })
    };
    assert_eq!(with_reads_of(6_750, 1), [0; 0]);
    assert_eq!([with_reads_of(7_250, 1), with_reads_of(29_250, 1)], [[60_000]; 2]);
    assert_eq!(with_reads_of(24_750, 10), [0; 0]);
    assert_eq!(with_reads_of(25_250, 10), [78_000]);
}

#[test]
fn a_busy_member_needs_the_same_proofs() {
    let with_proofs_from = |first: u64| {
        restarts(|signs, millis| {
            counters(signs).commits = millis;
            if millis < first {
                signs.proof = None;
            }
        })
    };
    assert_eq!(with_proofs_from(55_000), [85_000]);
    assert_eq!(with_proofs_from(u64::MAX), [0; 0]);
}

#[test]
fn the_minute_does_not_count_work_that_a_restart_would_throw_away() {
    let between_snapshots = |is_receiving: fn(u64) -> bool| {
        restarts(|signs, millis| {
            counters(signs).commits = millis;
            counters(signs).long_work = is_receiving(millis).then_some(Work::ReceivingSnapshot);
        })
    };
    let after_one = between_snapshots(|millis| (20_000..200_000).contains(&millis));
    assert!(matches!(after_one[..], [240_000..=245_000]), "{after_one:?}");
    let [between_many] = between_snapshots(|millis| millis % 100_000 >= 40_000)[..] else {
        panic!("not one restart");
    };
    assert!((120_000..140_000).contains(&between_many), "{between_many}");
}

#[test]
fn a_member_without_a_leader_and_without_peers_needs_no_examination() {
    let unexamined = |is_relayed, leaderless_since| {
        restarts(|signs, _| {
            (signs.vitals, signs.leaderless_since) = (None, leaderless_since);
            signs.proof.as_mut().unwrap().is_relayed = is_relayed;
        })
    };
    assert_eq!(unexamined(true, Some(at(0))), [5_000]);
    assert!(unexamined(false, Some(at(0))).is_empty() && unexamined(true, None).is_empty());
}

#[test]
fn nothing_is_restarted_without_need_or_without_proof() {
    let cases: [(&str, Change); 13] = [
        ("turned off", |signs, _| signs.may_restart = false),
        ("starting", |signs, _| {
            (signs.has_started, signs.leaderless_since) = (false, Some(at(0)))
        }),
        ("a rollback", |signs, _| signs.is_being_replaced = true),
        ("two voters", |signs, _| signs.voters = 2),
        ("no proof", |signs, _| signs.proof = None),
        ("an older proof", |signs, _| signs.proof = stuck(0).proof),
        ("a single proof", |signs, millis| {
            signs.proof = stuck(millis.min(2_500)).proof
        }),
        ("late proofs", |signs, millis| {
            signs.proof = stuck(millis.saturating_sub(6_000)).proof
        }),
        ("slow reads", |signs, millis| {
            signs.unserved_since = Some(at(millis - millis % 4_500))
        }),
        ("receiving a snapshot", |signs, _| {
            counters(signs).long_work = Some(Work::ReceivingSnapshot)
        }),
        ("loading it, then silent", |signs, millis| {
            process(signs).is_active = true;
            match millis {
                ..2_000 => counters(signs).long_work = Some(Work::LoadingSnapshot),
                _ => vitals(signs).counters = None,
            }
        }),
        ("a growing copy of the database", |signs, millis| {
            vitals(signs).counters = None;
            vitals(signs).copy_bytes = Some(millis / 240_000);
        }),
        ("never examined", |signs, _| signs.vitals = None),
    ];
    for (name, change) in cases {
        assert_eq!(restarts(change), [0; 0], "{name}");
    }
}

#[test]
fn an_unrelated_restart_of_another_member_holds_nothing_up() {
    assert_eq!(
        restarts(|signs, _| signs.other_restarts = vec![Time(START - 20_000), at(4_000)]),
        [5_000]
    );
}

#[test]
fn another_members_clients_explain_neither_a_partition_nor_a_disk_that_stays_hung() {
    let after_another = |fault: fn(&mut Signs)| {
        restarts(|signs, _| {
            signs.other_restarts = vec![Time(START - 3_000)];
            fault(signs);
        })
    };
    assert_eq!(after_another(|signs| signs.disk.pending_since = Some(at(0))), [12_000]);
    let cut_off = after_another(|signs| {
        signs.leaderless_since = Some(at(0));
        signs.proof.as_mut().unwrap().is_relayed = true;
    });
    assert_eq!(cut_off, [5_000]);
}

#[test]
fn proofs_through_a_slow_api_server_suffice_but_a_long_gap_starts_the_confirmation_over() {
    let late = |period: u64| {
        restarts(|signs, millis| signs.proof = stuck(millis.saturating_sub(4_000) / period * period).proof)
    };
    assert_eq!((late(5_000), late(20_000)), (vec![14_000], vec![]));
}

#[test]
fn a_member_gets_time_to_follow_the_others_out_of_a_shared_outage() {
    let back_at = |back: u64| restarts(|signs, millis| signs.proof = signs.proof.filter(|_| millis >= back));
    assert_eq!(
        [back_at(4_000), back_at(20_000), back_at(600_000)],
        [[6_000], [35_000], [630_000]]
    );
}

#[test]
fn delayed_messages_of_the_old_leader_do_not_shorten_that_time() {
    let delivered_at = |delivery: u64| {
        restarts(|signs, millis| {
            if millis < 50_000 {
                signs.proof = None;
            }
            if millis >= delivery {
                counters(signs).applied += 1;
            }
        })
    };
    assert_eq!(delivered_at(45_000), [80_000], "before the others serve");
    assert_eq!(delivered_at(55_000), [80_000], "after they serve");
}

#[test]
fn restarts_back_off_while_a_link_flaps_and_start_over_after_a_quiet_time() {
    let flaps = |period: u64| restarts(|signs, millis| signs.unserved_since = Some(at(millis - millis % period)));
    let gaps = |times: Vec<u64>| Vec::from_iter(times.windows(2).map(|pair| (pair[1] - pair[0]) / 10_000 * 10));
    assert_eq!(gaps(flaps(10_000)), [30, 60, 120, 240, 480, 600]);
    let starts = [0, 40_000, 800_000, 840_000];
    let last_start = |millis| starts.into_iter().rfind(|start| *start <= millis).map(at);
    assert_eq!(
        restarts(|signs, millis| signs.unserved_since = last_start(millis)),
        starts.map(|it| it + 5_000)
    );
}

#[test]
fn a_stuck_member_that_still_leads_hands_over_before_it_is_restarted() {
    let successor = MemberId(2);
    let taken = steps(|signs, millis| {
        if millis < 9_000 {
            signs.proof.as_mut().unwrap().others = Others::Follow { successor };
        }
    });
    assert_eq!(taken[1..], [(5_000, Step::MoveLeader(successor)), (9_000, KILL)]);
}

#[test]
fn a_transfer_that_failed_is_tried_again() {
    let successor = MemberId(2);
    let taken = steps(|signs, millis| {
        if millis < 30_000 {
            signs.proof.as_mut().unwrap().others = Others::Follow { successor };
        }
    });
    let transfer = Step::MoveLeader(successor);
    assert_eq!(
        taken[1..],
        [
            (5_000, transfer),
            (15_000, transfer),
            (25_000, transfer),
            (30_000, KILL)
        ]
    );
}

#[test]
fn a_member_that_serves_asks_and_reports_nothing() {
    let verdicts = play(|signs, millis| signs.unserved_since = Some(at(millis - millis % 1_250)));
    assert!(verdicts.iter().all(|(_, verdict)| *verdict == Verdict::default()));
}

#[test]
fn a_member_whose_clients_have_left_for_a_defragmentation_is_not_restarted() {
    use RestartStage::{Finished, Requested, Restarting, Running};
    let may_restart = |stage| {
        let (mut signs, mut observed) = (Signs::default(), Observed::nothing_yet(me(), "t".into()));
        let purpose = RestartPurpose::Defragmentation;
        observed.restart = Some(PlannedRestart { purpose, stage });
        signs.note(&observed, true, at(0));
        signs.may_restart
    };
    let stages = [Requested, Restarting, Running, Finished];
    assert_eq!(stages.map(may_restart), [true, false, false, true]);
}

#[test]
fn a_slow_start_is_no_part_of_an_incident() {
    let (mut signs, mut observed) = (Signs::default(), Observed::nothing_yet(me(), "t".into()));
    signs.note(&observed, true, at(0));
    observed.local = Reading::saw(at(60_000), witness(1, 2, 5, 3).raft.status);
    signs.note(&observed, true, at(60_000));
    signs.note(&observed, true, at(61_000));
    assert_eq!((signs.has_started, signs.unserved_since), (true, Some(at(60_000))));
}

fn identity(member: u64) -> Identity {
    Identity {
        member: MemberId(member),
        cluster: ClusterId(9),
    }
}

fn witness(id: u64, leader: u64, term: u64, voters: u64) -> Witness {
    let voter = Member {
        seat: None,
        name: "m".into(),
        peer_urls: Vec::new(),
        learner: false,
    };
    let status = EtcdStatus {
        identity: identity(id),
        leader: Some(MemberId(leader)),
        learner: false,
        applied: id,
    };
    Witness {
        outvoted: false,
        list: MemberList {
            cluster: ClusterId(9),
            members: (1..=voters).map(|id| (MemberId(id), voter.clone())).collect(),
        },
        raft: RaftStatus {
            status,
            term,
            committed: id,
            version: None,
        },
    }
}

#[test]
fn witnesses_and_their_leader_must_be_a_quorum_without_the_sick_member() {
    let proves = |witnesses: &[Witness]| others(identity(1), witnesses);
    assert_eq!(proves(&[witness(2, 3, 5, 3)]), Some(Others::Serve));
    assert_eq!(proves(&[witness(2, 3, 5, 5), witness(4, 3, 5, 5)]), Some(Others::Serve));
    let successor = MemberId(3);
    assert_eq!(
        proves(&[witness(2, 1, 5, 3), witness(3, 1, 5, 3)]),
        Some(Others::Follow { successor })
    );
    // The sick member's vote may be what keeps this leader serving.
    assert_eq!(proves(&[witness(3, 3, 5, 3), witness(1, 3, 5, 3)]), None);
    assert_eq!(proves(&[witness(2, 3, 5, 5), witness(2, 3, 5, 5)]), None);
    assert_eq!(proves(&[witness(2, 3, 5, 3), witness(3, 1, 6, 3)]), None);
    let mut stranger = witness(2, 3, 5, 3);
    stranger.raft.status.identity.cluster = ClusterId(8);
    assert_eq!(proves(&[stranger]), None);
}
