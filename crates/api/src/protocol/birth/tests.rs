//! Birth records, read and written.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn claim() -> Claim {
    Claim {
        token: "etcd-7f".into(),
        seat: 0,
        volume: Some("1b4e".into()),
        cluster_id: HexId(0xcafe),
    }
}

fn record(phase: Founding) -> BirthRecord {
    BirthRecord {
        owner: "uid".into(),
        no_older_volumes: true,
        abandoned: None,
        namespace: Some("ns".into()),
        version: Some("3.5.21".into()),
        transport: Transport::Tls,
        snapshot: Some("EtcdBackup nightly-1".into()),
        recover: Some("db-2-1f".into()),
        predecessors: vec![HexId(0xbeef), HexId(0xfeed)],
        begun: true,
        joins: vec!["http://old-0.old:2379".into(), "http://old-1.old:2379".into()],
        adopts: true,
        phase,
        unknown: BTreeMap::from([("colour".into(), "blue".into())]),
        restore: None,
        restored_from: None,
    }
}

fn data(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs.iter().map(|(k, v)| (k.to_string(), v.to_string())).collect()
}

#[test]
fn every_record_is_read_as_it_was_written() {
    let formed = Formed {
        cluster_id: HexId(0xcafe),
        claim: Some(claim()),
    };
    let republished = Formed {
        cluster_id: HexId(0xcafe),
        claim: None,
    };
    for phase in [
        Founding::Unclaimed,
        Founding::Claimed(claim()),
        Founding::Claimed(Claim {
            volume: None,
            ..claim()
        }),
        Founding::Formed(formed),
        Founding::Formed(republished),
    ] {
        for abandoned in [None, Some(HexId(0xdead))] {
            let record = BirthRecord {
                abandoned,
                ..record(phase.clone())
            };
            assert_eq!(BirthRecord::from_data(&record.to_data()), Ok(record));
        }
    }
}

#[test]
fn keys_of_another_release_survive_a_claim() {
    let read = BirthRecord::from_data(&data(&[("version", "3.5.21"), ("colour", "blue")])).unwrap();
    let claimed = BirthRecord {
        phase: Founding::Claimed(claim()),
        ..read
    };
    let written = claimed.to_data();
    assert_eq!(written.get("version").map(String::as_str), Some("3.5.21"));
    assert_eq!(written.get("colour").map(String::as_str), Some("blue"));
    assert_eq!(written.get("phase").map(String::as_str), Some("claimed"));
}

#[test]
fn an_empty_record_is_unclaimed_and_attests_nothing() {
    for data in [data(&[]), data(&[("phase", "")])] {
        assert_eq!(BirthRecord::from_data(&data), Ok(BirthRecord::unclaimed("", false)));
    }
}

#[test]
fn an_abandoned_cluster_leaves_its_record_unclaimed_without_attestation() {
    let record = BirthRecord {
        abandoned: Some(HexId(0xcafe)),
        ..record(Founding::Claimed(claim()))
    };
    let effective = record.effective();
    assert_eq!(effective.phase, Founding::Unclaimed);
    assert!(!effective.no_older_volumes);
}

#[test]
fn a_claim_made_after_another_cluster_was_abandoned_stands() {
    let record = BirthRecord {
        abandoned: Some(HexId(0xdead)),
        ..record(Founding::Claimed(claim()))
    };
    assert_eq!(record.effective(), record);
}

#[test]
fn an_unclaimed_record_that_names_an_abandoned_cluster_keeps_its_attestation() {
    let record = BirthRecord {
        abandoned: Some(HexId(0xdead)),
        ..record(Founding::Unclaimed)
    };
    assert!(record.effective().no_older_volumes);
}

#[test]
fn a_damaged_record_is_rejected_with_the_cause() {
    let unknown = BirthRecord::from_data(&data(&[("phase", "born")]));
    assert_eq!(unknown, Err(BirthError::UnknownPhase("born".into())));
    let missing = BirthRecord::from_data(&data(&[("phase", "formed")]));
    assert_eq!(
        missing,
        Err(BirthError::Missing {
            phase: "formed",
            key: "clusterID"
        })
    );
    let mut unreadable = record(Founding::Claimed(claim())).to_data();
    unreadable.insert("seat".into(), "first".into());
    let error = BirthRecord::from_data(&unreadable).unwrap_err();
    assert_eq!(error.to_string(), "the birth record's seat \"first\" cannot be read");
}

/// Values of a record's own keys, good ones and others.
const VALUES: [&str; 11] = [
    UNCLAIMED,
    CLAIMED,
    FORMED,
    "",
    "true",
    "none",
    "0",
    "7",
    "00000000000000ab",
    "-1",
    "99999999999",
];

/// Arbitrary ConfigMap data, mixed with the record's own keys and values.
fn anything() -> impl Strategy<Value = BTreeMap<String, String>> {
    let key = prop_oneof![4 => proptest::sample::select(key::KNOWN).prop_map(str::to_owned), 1 => ".{0,4}"];
    let value = prop_oneof![4 => proptest::sample::select(&VALUES).prop_map(str::to_owned), 1 => ".{0,8}"];
    proptest::collection::btree_map(key, value, 0..12)
}

/// An agent that changes one thing in a record changes nothing else that is read from it.
fn stays(data: &BTreeMap<String, String>) -> Result<(), TestCaseError> {
    if let Ok(record) = BirthRecord::from_data(data) {
        prop_assert_eq!(BirthRecord::from_data(&record.to_data()), Ok(record));
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 4096, failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default()
    })]

    #[test]
    fn any_readable_record_round_trips(data in anything()) {
        stays(&data)?;
    }
}

#[test]
fn a_damaged_but_readable_record_round_trips() {
    muster_test_corpus::feed("birth-record", |data| stays(&muster_test_corpus::entries(data)));
}

#[test]
fn the_cluster_after_an_abandoned_one_starts_from_the_snapshot_in_the_spec_and_from_no_other() {
    let next = |restore: Option<&str>| {
        let abandoned = BirthRecord {
            abandoned: Some(HexId(7)),
            snapshot: Some("the one it started from".into()),
            restore: restore.map(str::to_owned),
            ..BirthRecord::formed("1", HexId(7))
        };
        BirthRecord::from_data(&abandoned.to_data())
            .unwrap()
            .effective()
            .snapshot
    };
    assert_eq!(next(Some("EtcdBackup b")).as_deref(), Some("EtcdBackup b"));
    assert_eq!(next(None), None);
}
