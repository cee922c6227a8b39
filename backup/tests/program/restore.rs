//! `restore`: a founding seat gets a snapshot, whole or not at all.

use std::path::Path;
use std::sync::Arc;

use muster_api::Reason;
use muster_api::protocol::backup_result::{BackupResult, SavedSnapshot};
use muster_http::credentials::server_config;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use tokio_rustls::TlsAcceptor;

use crate::bucket::Bucket;
use crate::etcd::{member, snapshot};
use crate::seat::Seat;
use crate::world::{CLUSTER, World};

/// The arguments that give the newest snapshot to a seat.
fn restore(url: &str) -> [&str; 5] {
    ["restore", "--latest-of", CLUSTER, "--to", url]
}

#[tokio::test]
async fn the_seat_is_waited_for_and_gets_the_snapshot_after_a_setback() {
    let world = World::new();
    let data = snapshot(100);
    let saved = world.save(&member(data.clone()).start().await, &[]).await;
    // Not yet; then the connection breaks; then somebody else is faster, and breaks off.
    let seat = Seat::start(&[(409, "it prepares the volume")], &[(0, ""), (409, "busy")], None).await;
    world.run(&restore(&seat.url)).await.unwrap();
    assert_eq!(world.result(), BackupResult::HandedIn(saved));
    let talk = seat.talk.lock().unwrap();
    assert!(talk.whole.last() == Some(&data));
}

#[tokio::test]
async fn a_seat_that_would_start_empty_gets_the_list_and_then_the_snapshot_that_it_asks_for() {
    let world = World::new();
    world.set("AWS_REGION", "any");
    let saved = world.save(&member(snapshot(2)).start().await, &[]).await;
    let seat = Seat::start(&[(428, "it needs a listing")], &[], None).await;
    world.run(&restore(&seat.url)).await.unwrap();
    let talk = seat.talk.lock().unwrap();
    let listed: Vec<SavedSnapshot> = serde_json::from_slice(talk.own_snapshots.as_ref().unwrap()).unwrap();
    assert_eq!(Vec::from_iter(listed.iter().map(|found| &found.key)), [&saved.key]);
    assert_eq!(talk.whole.len(), 1);
}

#[tokio::test]
async fn the_listing_for_the_operator_has_only_the_newest_snapshot_of_that_name() {
    let world = World::new();
    let file = world.path("result").display().to_string();
    let endpoint = member(snapshot(2)).start().await;
    world.save(&endpoint, &[]).await;
    // Keys have whole seconds.
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    let newest = world.save(&endpoint, &[]).await;
    for (cluster, expected) in [(CLUSTER, vec![newest.key]), ("other/name", Vec::new())] {
        world.run(&["list", cluster, "--result", &file]).await.unwrap();
        let BackupResult::Listed(found) = world.result() else {
            panic!("{:?}", world.result());
        };
        assert_eq!(Vec::from_iter(found.into_iter().map(|found| found.key)), expected);
    }
}

#[tokio::test]
async fn the_seat_learns_that_a_later_cluster_in_the_store_had_16_digits() {
    const LONG: i64 = 1_798_313_643_006_458;
    let bucket = Bucket::start(&[]).await;
    let world = bucket.world();
    let saved = world.save(&member(snapshot(2)).start().await, &[]).await;
    let reported = async || {
        let seat = Seat::start(&[], &[], None).await;
        world
            .run(&["restore", "--key", &saved.key, "--to", &seat.url])
            .await
            .unwrap();
        seat.talk.lock().unwrap().source.highest_stored_revision
    };
    assert_eq!(reported().await, Some(saved.revision));
    let name = format!("{LONG:019}-{LONG:019}-20200101T000000000Z-20200101T000001000Z-l-1-0000000000000000.seg1");
    let key = format!("etcd/{CLUSTER}/segments/20200101T000000000Z-000000000000000a-17b788a7/{name}");
    bucket.state().objects.insert(key, "x".into());
    assert_eq!(reported().await, Some(LONG));
}

#[tokio::test]
async fn a_seat_that_says_no_is_believed() {
    let world = World::new();
    world.save(&member(snapshot(2)).start().await, &[]).await;
    let formed = Seat::start(&[(410, "the cluster is formed")], &[], None).await;
    let damaged = Seat::start(&[], &[(400, "etcdutl cannot read it")], None).await;
    for (seat, words) in [(formed, "the cluster is formed"), (damaged, "etcdutl cannot read it")] {
        let failure = world.failure(&restore(&seat.url)).await;
        assert_eq!(
            (failure.reason.as_str(), failure.message.as_str()),
            (Reason::SnapshotNotTaken.name(), words)
        );
    }
}

#[tokio::test]
async fn a_seat_never_has_the_whole_of_a_damaged_snapshot() {
    let world = World::new();
    let saved = world.save(&member(snapshot(100)).start().await, &[]).await;
    let entry = world.path("store").join(format!("{}.json", saved.key));
    let text = std::fs::read_to_string(&entry).unwrap();
    std::fs::write(&entry, text.replace(&saved.sha256, &"0".repeat(64))).unwrap();
    let seat = Seat::start(&[], &[], None).await;
    let failure = world.failure(&restore(&seat.url)).await;
    assert_eq!(failure.reason, Reason::BackupUnreadable.name(), "{failure:?}");
    assert!(seat.talk.lock().unwrap().whole.is_empty());
}

#[tokio::test]
async fn seats_of_a_cluster_with_tls_are_asked_over_it() {
    let world = World::new();
    let data = snapshot(2);
    world.save(&member(data.clone()).start().await, &[]).await;
    let certificates = world.path("certificates");
    write_certificates(&certificates, "db.prod.svc");
    let config = server_config(&certificates).unwrap();
    let seat = Seat::start(&[], &[], Some(TlsAcceptor::from(Arc::new(config)))).await;
    let tls = [
        "--certificates",
        certificates.to_str().unwrap(),
        "--server-name",
        "db.prod.svc",
    ];
    world.run(&[&restore(&seat.url)[..], &tls].concat()).await.unwrap();
    assert!(seat.talk.lock().unwrap().whole == [data]);
}

/// Writes a certificate for servers and clients of this name, with its authority.
fn write_certificates(folder: &Path, name: &str) {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let signed = CertificateParams::new([name.to_owned()])
        .unwrap()
        .signed_by(&key, &authority)
        .unwrap();
    std::fs::create_dir(folder).unwrap();
    for (file, text) in [
        ("tls.crt", signed.pem()),
        ("tls.key", key.serialize_pem()),
        ("ca.crt", authority.pem()),
    ] {
        std::fs::write(folder.join(file), text).unwrap();
    }
}
