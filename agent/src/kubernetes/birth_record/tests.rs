//! Tests of the results and preconditions of writes to the birth record.

use hyper::Response;
use kube::client::Body;
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::transport::Transport;
use muster_api::values::revision::RevisionScale;

use super::*;
use crate::kubernetes::mock_api::{config, pair};

/// The phase after `change` is applied to a record in `phase`. `None` if the change is rejected.
async fn after(phase: Founding, change: impl AsyncFnOnce(&BirthStore) -> Result<(), BirthFailure>) -> Option<Founding> {
    let record = BirthRecord {
        phase,
        ..BirthRecord::unclaimed("", true)
    };
    after_record(record, change).await
}

/// Like [`after`], but starts from `record`.
async fn after_record(
    record: BirthRecord,
    change: impl AsyncFnOnce(&BirthStore) -> Result<(), BirthFailure>,
) -> Option<Founding> {
    Some(written(record, change).await?.phase)
}

/// The record that `change` writes.
async fn written(
    record: BirthRecord,
    change: impl AsyncFnOnce(&BirthStore) -> Result<(), BirthFailure>,
) -> Option<BirthRecord> {
    let (client, mut server) = pair();
    let store = BirthStore::new(Kubernetes::new(client, &config()));
    let mut object = ConfigMap {
        data: Some(record.to_data()),
        ..ConfigMap::default()
    };
    object.metadata.uid = Some("present".into());
    let served = tokio::spawn(async move {
        let answer = serde_json::to_vec(&object).unwrap();
        let (_, read) = server.next_request().await.unwrap();
        read.send_response(Response::new(Body::from(answer.clone())));
        let (request, write) = server.next_request().await?;
        let body = request.into_body().collect_bytes().await.unwrap();
        write.send_response(Response::new(Body::from(answer)));
        let written: ConfigMap = serde_json::from_slice(&body).unwrap();
        Some(parse(&written).unwrap())
    });
    store.read().await.unwrap();
    let changed = change(&store).await;
    drop(store);
    let written = served.await.unwrap();
    assert_eq!(changed.is_ok(), written.is_some(), "{changed:?}");
    written
}

fn claimed(volume: Option<&str>) -> Founding {
    Founding::Claimed(Claim {
        token: "t".into(),
        seat: 0,
        volume: volume.map(str::to_owned),
        cluster_id: HexId(1),
    })
}

#[tokio::test]
async fn a_released_bootstrap_claim_passes_to_the_next_volume() {
    let give = async |store: &BirthStore| store.return_claim("v").await;
    assert_eq!(after(claimed(Some("v")), give).await, Some(claimed(None)));
    assert_eq!(after(claimed(Some("w")), give).await, None);
    let formed = Founding::Formed(Formed {
        cluster_id: HexId(1),
        claim: None,
    });
    assert_eq!(after(formed, give).await, None);
    let take = async |store: &BirthStore| store.claim("t", Seat(0), "w", ClusterId(1), true).await;
    assert_eq!(after(claimed(None), take).await, Some(claimed(Some("w"))));
    let another = async |store: &BirthStore| store.claim("u", Seat(0), "w", ClusterId(2), true).await;
    assert_eq!(after(claimed(None), another).await, None);
}

#[tokio::test]
async fn a_recovery_needs_a_request_and_can_be_withdrawn() {
    let next = Claim {
        token: "t".into(),
        seat: 2,
        volume: Some("v".into()),
        cluster_id: HexId(2),
    };
    let of = |recover: Option<&str>, cluster| BirthRecord {
        recover: recover.map(str::to_owned),
        ..BirthRecord::formed("", HexId(cluster))
    };
    let claim = async |store: &BirthStore| store.claim_recovery(next.clone(), ClusterId(1)).await;
    let claimed = Founding::Claimed(next.clone());
    assert_eq!(after_record(of(Some("now"), 1), claim).await, Some(claimed.clone()));
    assert_eq!(after_record(of(None, 1), claim).await, None);
    assert_eq!(after_record(of(Some("now"), 7), claim).await, None);
    let record = BirthRecord {
        predecessors: vec![HexId(1)],
        phase: claimed,
        ..BirthRecord::unclaimed("", true)
    };
    let before = Founding::Formed(Formed {
        cluster_id: HexId(1),
        claim: None,
    });
    let withdraw = async |store: &BirthStore| store.withdraw_recovery("v").await;
    assert_eq!(after_record(record.clone(), withdraw).await, Some(before.clone()));
    let of_another = async |store: &BirthStore| store.withdraw_recovery("w").await;
    // Any agent that sees a leader may withdraw until the successor starts, because the claiming volume may never
    // return.
    assert_eq!(after_record(record.clone(), of_another).await, Some(before.clone()));
    let begin = async |store: &BirthStore| store.begin_recovery("v").await;
    assert_eq!(after_record(record.clone(), begin).await, Some(record.phase.clone()));
    let begun = BirthRecord {
        begun: true,
        recover: Some("an order that nobody follows".into()),
        ..record.clone()
    };
    assert_eq!(after_record(begun.clone(), of_another).await, Some(begun.phase));
    assert_eq!(after_record(of(None, 1), begin).await, None, "the claim was taken back");
    let given_up = BirthRecord {
        abandoned: Some(HexId(2)),
        ..record
    };
    assert_eq!(after_record(given_up, of_another).await, Some(before));
}

#[tokio::test]
async fn a_pod_that_awaits_tls_does_not_bootstrap() {
    let founds = async |noted: Transport, operated: bool| {
        let record = BirthRecord {
            transport: noted,
            ..BirthRecord::unclaimed("uid", true)
        };
        let claim = async |store: &BirthStore| store.claim("t", Seat(0), "w", ClusterId(1), operated).await;
        after_record(record, claim).await.is_some()
    };
    assert!(!founds(Transport::Tls, true).await);
    assert!(founds(Transport::Plain, true).await);
    // Without an operator, nothing would replace the pod.
    assert!(founds(Transport::Tls, false).await);
}

#[tokio::test(start_paused = true)]
async fn a_write_without_a_response_times_out() {
    let (client, mut server) = pair();
    let store = BirthStore::new(Kubernetes::new(client, &config()));
    let mute = tokio::spawn(async move {
        let (_, read) = server.next_request().await.unwrap();
        let object = ConfigMap {
            data: Some(BirthRecord::unclaimed("", true).to_data()),
            ..ConfigMap::default()
        };
        read.send_response(Response::new(Body::from(serde_json::to_vec(&object).unwrap())));
        let held = server.next_request().await.unwrap();
        std::future::pending::<()>().await;
        drop(held);
    });
    store.read().await.unwrap();
    let claimed = store.claim("t", Seat(0), "v", ClusterId(1), true).await;
    assert!(matches!(claimed, Err(BirthFailure::Silent)), "{claimed:?}");
    mute.abort();
}

#[tokio::test]
async fn the_long_scale_outlives_an_abandoned_cluster_and_the_agent_that_saw_it() {
    // One agent claims the record, and the next one starts from a snapshot at revision 7.
    let scale = async |restored_from: Option<SnapshotSource>, on_a_seat: u64| {
        let abandoned = BirthRecord {
            abandoned: Some(HexId(1)),
            restored_from,
            ..BirthRecord::formed("", HexId(1))
        };
        let claim = async |store: &BirthStore| {
            store.saw_revisions([on_a_seat]);
            store.claim("t", Seat(0), "v", ClusterId(2), false).await
        };
        let store = BirthStore::new(Kubernetes::new(pair().0, &config()));
        *store.known.lock().unwrap() = written(abandoned, claim).await;
        RevisionScale::of(store.first_revision(7, &[]).unwrap())
    };
    assert_eq!(scale(None, 9).await, RevisionScale::Short);
    assert_eq!(scale(None, 1_798_313_643_006_458).await, RevisionScale::Long);
    assert_eq!(scale(Some(SnapshotSource::default()), 9).await, RevisionScale::Long);
}

#[tokio::test]
async fn a_copy_is_claimed_only_on_request_and_a_serving_member_makes_it_the_original() {
    let copy = BirthRecord::formed("", HexId(1)).with_uid(Some("earlier"));
    let Founding::Claimed(next) = claimed(Some("v")) else {
        unreachable!()
    };
    let claim = async |store: &BirthStore| store.claim_recovery(next.clone(), ClusterId(1)).await;
    assert_eq!(written(copy.clone(), claim).await, None);
    let chosen = BirthRecord {
        adopts: true,
        ..copy.clone()
    };
    assert_eq!(written(chosen.clone(), claim).await.unwrap().predecessors, [HexId(1)]);
    assert_eq!(written(chosen.with_uid(Some("present")), claim).await, None);

    let serve = async |store: &BirthStore| store.republish(ClusterId(1), None).await;
    assert_eq!(written(copy, serve).await.unwrap().uid(), Some("present"));
}
