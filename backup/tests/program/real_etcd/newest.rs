//! `--latest-of` without `--until`, and a continuous backup beside objects in an offline tier.

use muster_api::Reason;
use muster_api::protocol::backup_result::BackupResult;

use super::archiving::store;
use super::bench::Bench;
use super::sample::Sample;
use crate::encryption::key;
use crate::fallback::offered;
use crate::seat::Seat;
use crate::world::CLUSTER;

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn latest_of_gives_the_end_or_stops_and_names_the_snapshot() {
    let bench = Bench::start(1, 1, false).await;
    let mut archiver = bench.archiver();
    let saved = store(&bench, &archiver, "saved").await;
    let key = bench.save().await;
    let lost = store(&bench, &archiver, "later").await;
    let last = store(&bench, &archiver, "last").await;
    archiver.process.kill().await.unwrap();

    let file = bench.world.path("end.db");
    let fetch = ["fetch", "--latest-of", CLUSTER, file.to_str().unwrap()];
    bench.world.run(&fetch).await.unwrap();
    let sample = Sample::take(&bench.members, last).await;
    sample.assert_restored(&file, &bench.workload.leases).await;
    bench.world.run(&["resolve", "--latest-of", CLUSTER]).await.unwrap();
    let BackupResult::ResolvedPoint(point) = bench.world.result() else {
        panic!("{:?}", bench.world.result());
    };
    assert_eq!(point.revision, last);
    let seat = Seat::start(&[], &[], None).await;
    let restore = ["restore", "--to", &seat.url];
    let newest = ["--latest-of", CLUSTER];
    for (choice, revision) in [(newest, last), (["--key", &key], saved)] {
        bench.world.run(&[&restore[..], &choice].concat()).await.unwrap();
        assert_eq!(seat.talk.lock().unwrap().source.revision, Some(revision));
    }

    let segment = format!("/{lost:019}-{lost:019}-");
    bench.bucket.state().objects.retain(|name, _| !name.contains(&segment));
    let flags = point.pinned().flags();
    for more in [&[][..], &[flags[0].as_str(), &flags[1]]] {
        let failure = bench.world.failure(&[&restore[..], &newest, more].concat()).await;
        assert_eq!(failure.reason, Reason::TargetUnreachable.name());
        assert!(failure.message.contains(&format!("the key {key}")), "{failure:?}");
    }
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn no_snapshot_is_offered_for_a_missing_or_wrong_identity() {
    let bench = Bench::start(1, 1, true).await;
    let archiver = bench.archiver();
    store(&bench, &archiver, "saved").await;
    bench.save().await;
    store(&bench, &archiver, "later").await;
    let file = bench.world.path("end.db");
    let fetch = ["fetch", "--latest-of", CLUSTER, file.to_str().unwrap()];

    bench.world.set("age-identity", &key().0);
    let wrong = bench.world.run(&fetch).await.unwrap_err();
    std::fs::remove_file(bench.world.path("settings/age-identity")).unwrap();
    let missing = bench.world.run(&fetch).await.unwrap_err();
    for said in [wrong, missing] {
        assert!(said.contains("identity") && offered(&said).is_none(), "{said}");
    }
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn an_archiver_starts_although_all_that_it_stored_is_offline() {
    let bench = Bench::start(1, 1, false).await;
    let mut archiver = bench.archiver();
    store(&bench, &archiver, "old").await;
    archiver.process.kill().await.unwrap();
    let old = bench.bucket.keys().into_iter();
    bench.bucket.state().offline = old.map(|key| (key, (403, "InvalidObjectState"))).collect();
    archiver = bench.archiver();
    let last = store(&bench, &archiver, "new").await;
    let sample = Sample::take(&bench.members, last).await;
    bench.assert_restores("end", &sample).await;
}
