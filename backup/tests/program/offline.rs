//! Snapshots that a lifecycle rule has moved to an offline tier. The bucket speaks S3, and also gives Azure's status and code: the
//! library turns both into errors in the same place.

use muster_api::Reason;
use muster_api::protocol::backup_result::SavedSnapshot;

use crate::bucket::{Bucket, Refusal};
use crate::etcd::{Member, member, snapshot};
use crate::seat::Seat;
use crate::world::{CLUSTER, World};

const GLACIER: Refusal = (403, "InvalidObjectState");

/// Saves a snapshot in a later second than the one before.
async fn save(world: &World, cluster: u64, revision: u64) -> SavedSnapshot {
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    let member = Member {
        cluster,
        revision,
        ..member(snapshot(2))
    };
    let flags = ["--schedule=nightly", "--keep-last=2", "--pin=p"];
    world.save(&member.start().await, &flags).await
}

fn move_offline(bucket: &Bucket, saved: &SavedSnapshot, refusal: Refusal) {
    let files = ["json", "db.zst"].map(|end| (format!("etcd/{}.{end}", saved.key), refusal));
    bucket.state().offline.extend(files);
}

async fn assert_stops_at(world: &World, arguments: &[&str], offline: &SavedSnapshot) -> String {
    let failure = world.failure(arguments).await;
    assert_eq!(failure.reason, Reason::BackupUnreadable.name(), "{failure:?}");
    let named = format!("{}.json is in an offline tier", offline.key);
    assert!(failure.message.contains(&named), "{failure:?}");
    failure.message
}

#[tokio::test]
async fn an_old_snapshot_that_is_offline_is_skipped_and_named() {
    for refusal in [GLACIER, (409, "BlobArchived"), (409, "BlobBeingRehydrated")] {
        let bucket = Bucket::start(&[]).await;
        let world = bucket.world();
        let old = save(&world, 5, 4).await;
        let next = save(&world, 5, 5).await;
        move_offline(&bucket, &old, refusal);
        let listed = world.command(&["list"]).output().await.unwrap();
        let (table, log) = (
            String::from_utf8_lossy(&listed.stdout),
            String::from_utf8_lossy(&listed.stderr),
        );
        assert!(table.contains(&next.key) && !table.contains(&old.key), "{listed:?}");
        assert!(log.contains(&old.key) && log.contains(refusal.1), "{log}");
        assert!(!log.contains("credentials"), "{log}");
        let resolved = world.run(&["resolve", "--latest-of", CLUSTER]).await.unwrap();
        assert_eq!(resolved.trim(), next.key);
        save(&world, 5, 6).await;
        assert_eq!(save(&world, 5, 7).await.pruned, [next.key]);
        assert_eq!(bucket.keys().iter().filter(|key| key.contains(&old.key)).count(), 2);
    }
}

#[tokio::test]
async fn the_newest_snapshot_is_not_passed_over_because_it_is_offline() {
    let bucket = Bucket::start(&[]).await;
    let world = bucket.world();
    let old = save(&world, 5, 4).await;
    let newest = save(&world, 5, 9).await;
    let resolve = ["resolve", "--latest-of", CLUSTER];
    move_offline(&bucket, &newest, GLACIER);
    let message = assert_stops_at(&world, &resolve, &newest).await;
    assert!(message.contains(&format!("restore the key {}", old.key)), "{message}");
    move_offline(&bucket, &old, GLACIER);
    assert_stops_at(&world, &resolve, &newest).await;
}

#[tokio::test]
async fn an_empty_cluster_does_not_win_because_its_predecessor_is_offline() {
    let bucket = Bucket::start(&[]).await;
    let world = bucket.world();
    let real = save(&world, 5, 21).await;
    save(&world, 6, 1).await;
    move_offline(&bucket, &real, GLACIER);
    let failure = world.failure(&["resolve", "--latest-of", CLUSTER]).await;
    assert_eq!(failure.reason, Reason::BackupAmbiguous.name());
    let named = format!("{}.json is in an offline tier", real.key);
    assert!(failure.message.contains(&named), "{failure:?}");
}

#[tokio::test]
async fn a_left_over_source_waits_if_the_clusters_own_newest_snapshot_is_offline() {
    let (bucket, seat) = (Bucket::start(&[]).await, Seat::start(&[], &[], None).await);
    let world = bucket.world();
    let january = save(&world, 5, 4).await;
    let june = save(&world, 6, 3_000_000_000_000).await;
    move_offline(&bucket, &june, GLACIER);
    let source = ["restore", "--key", &january.key, "--to", &seat.url];
    let restore = [&source[..], &["--pin=p", "--own-name", CLUSTER]].concat();
    assert_stops_at(&world, &restore, &june).await;
    assert!(seat.talk.lock().unwrap().whole.is_empty());
}
