//! Tests of the checks, on the examples of the views.

use muster_api::HexId;

use super::*;
use crate::view::tests::{Example, NOW, detail_of, healthy};

/// The findings for an example after `change`.
pub(in super::super) fn examined(example: &Example, change: impl FnOnce(&mut ClusterDetail)) -> Vec<Diagnosis> {
    let mut detail = detail_of(example);
    change(&mut detail);
    examine(&Examined {
        detail: &detail,
        cluster: &example.cluster,
        budgets: vec!["db".into()],
        kubectl: &Kubectl::new("apps"),
        now: NOW,
    })
}

#[test]
fn each_problem_of_a_member_is_found() {
    type Change = fn(&mut ClusterDetail);
    let cases: [(Severity, &str, Change); 8] = [
        (Severity::Problem, "has no leader", |detail| {
            detail.seats[0].etcd.as_mut().unwrap().leader = HexId(0);
        }),
        (Severity::Warning, "is 1.8 GiB, 87% of its quota", |detail| {
            detail.seats[2].etcd.as_mut().unwrap().database_bytes = (2 << 30) / 8 * 7;
        }),
        (Severity::Warning, "db-2 is fragmented: 994 MiB of 1.0 GiB", |detail| {
            detail.seats[2].etcd.as_mut().unwrap().database_bytes = 1 << 30;
        }),
        (Severity::Warning, "db-2 is 5001 Raft entries behind", |detail| {
            detail.seats[2].lag = Some(5_001)
        }),
        (Severity::Warning, "node-2 is slow: an fsync takes about 80", |detail| {
            detail.seats[2].slow_fsync_milliseconds = Some(80)
        }),
        (Severity::Problem, "is not responding: no route", |detail| {
            detail.seats[2].unanswered = Some("no route".into());
        }),
        (
            Severity::Problem,
            "is not running in db-2 (its pod is Pending)",
            |detail| {
                detail.seats[2].etcd = None;
                detail.seats[2].pod = "Pending".into();
            },
        ),
        (Severity::Problem, "expired on 2026-01-01", |detail| {
            detail.cluster.certificates_end = Some("2026-01-01T12:00:00Z".parse().unwrap());
        }),
    ];
    assert_eq!(examined(&healthy(), |_| ()), []);
    for (severity, words, change) in cases {
        let found = examined(&healthy(), change);
        let only = found
            .iter()
            .all(|diagnosis| diagnosis.severity == severity && diagnosis.sentence.contains(words));
        assert!(only && found.len() == 1, "{words}: {found:?}");
    }
}

#[test]
fn an_alarm_names_its_seat_and_a_volume_is_replaced_only_if_it_is_clear_which_one() {
    let reported = |alarms: &[&str]| {
        let found = examined(&healthy(), |detail| {
            let errors = alarms.iter().map(|&alarm| alarm.to_owned());
            detail.seats[0].etcd.as_mut().unwrap().errors = errors.collect();
        });
        let texts = found
            .into_iter()
            .map(|it| it.sentence + " " + &it.advice.unwrap_or_default());
        texts.collect::<Vec<_>>().join("\n")
    };
    // The member IDs of seats 0 and 2, in decimal.
    let [first, last] = ["memberID:160 alarm:CORRUPT ", "memberID:162 alarm:CORRUPT "];
    let clear = reported(&[last]);
    assert!(
        clear.contains("CORRUPT alarm for db-2") && clear.contains("replace db db-2"),
        "{clear}"
    );
    for alarms in [&["alarm:CORRUPT "][..], &["memberID:7 alarm:CORRUPT "], &[first, last]] {
        let unclear = reported(alarms);
        assert!(
            unclear.contains("CORRUPT") && !unclear.contains("replace db"),
            "{unclear}"
        );
    }
    let full = reported(&["memberID:161 alarm:NOSPACE "]);
    assert!(
        full.contains("NOSPACE alarm for db-1") && full.contains("usage db"),
        "{full}"
    );
}

#[test]
fn problems_with_budgets_and_the_operator_are_found() {
    let example = healthy();
    let detail = detail_of(&example);
    let look = |change: &dyn Fn(&mut Examined<'_>, &mut ClusterObject)| {
        let mut cluster = example.cluster.clone();
        let mut seen = Examined {
            detail: &detail,
            cluster: &example.cluster,
            budgets: vec![],
            kubectl: &Kubectl::new("apps"),
            now: NOW,
        };
        change(&mut seen, &mut cluster);
        let found = examine(&Examined {
            cluster: &cluster,
            ..seen
        });
        assert_eq!(found.len(), 1, "{found:?}");
        found[0].sentence.clone()
    };
    assert!(look(&|seen, _| seen.budgets = vec!["db".into(), "all".into()]).contains("(db, all)"));
    assert!(look(&|_, cluster| cluster.metadata.generation = Some(2)).contains("No operator"));
    let new = look(&|_, cluster| {
        cluster.metadata.generation = Some(1);
        cluster.status.as_mut().unwrap().observed_generation = Some(-1);
    });
    assert!(new.contains("No operator"));
    let late = look(&|_, cluster| {
        cluster.metadata.generation = Some(2);
        cluster.status.as_mut().unwrap().observed_generation = Some(1);
    });
    assert!(late.contains("latest spec"));
}

#[test]
fn a_restore_that_left_writes_in_the_store_is_reported_until_it_is_accepted() {
    let source = r#"{"revision": 696, "storeEnd": {"revision": 1597, "time": "T"}}"#;
    let restored = |detail: &mut ClusterDetail| detail.cluster.restored_from = serde_json::from_str(source).ok();
    let mut example = healthy();
    assert_eq!(examined(&example, restored), []);
    example.cluster.spec.bootstrap = serde_json::from_str("{}").ok();
    assert!(
        examined(&example, restored)[0]
            .sentence
            .contains("901 revisions behind the store")
    );
}

#[test]
fn an_etcd_that_its_agent_holds_back_is_not_reported_as_silent() {
    let found = examined(&healthy(), |detail| {
        for seat in &mut detail.seats {
            seat.phase = SeatPhase::Waiting.name().into();
            seat.member_id = None;
            seat.etcd = None;
            seat.unanswered = Some("connection refused".into());
        }
    });
    let is_silent = |diagnosis: &Diagnosis| diagnosis.sentence.contains("not responding");
    assert!(!found.iter().any(is_silent), "{found:?}");
}
