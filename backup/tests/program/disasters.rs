//! Stores after a disaster: the newest snapshot is not the one that has the data.

use muster_api::Reason;
use muster_api::protocol::backup_result::{BackupResult, SavedSnapshot};

use crate::bucket::{Bucket, Quirk};
use crate::etcd::{Member, member, snapshot};
use crate::seat::Seat;
use crate::world::{CLUSTER, World, closed_port};

/// Saves a snapshot of a member at this revision. It gets the next second of 2020, so that the order is certain.
pub(crate) async fn save(world: &World, revision: u64, member: Member, more: &[&str]) -> SavedSnapshot {
    let saved = world.save(&Member { revision, ..member }.start().await, more).await;
    let path = |key: &str, end: &str| world.path("store").join(format!("{key}.{end}"));
    let second = world.files().len();
    let dated = SavedSnapshot {
        key: format!("{CLUSTER}/20200101T0000{second:02}Z-{revision}"),
        taken_at: format!("2020-01-01T00:00:{second:02}Z"),
        ..saved.clone()
    };
    std::fs::rename(path(&saved.key, "db.zst"), path(&dated.key, "db.zst")).unwrap();
    std::fs::remove_file(path(&saved.key, "json")).unwrap();
    std::fs::write(path(&dated.key, "json"), serde_json::to_vec(&dated).unwrap()).unwrap();
    dated
}

fn voter() -> Member {
    member(snapshot(2))
}

#[tokio::test]
async fn latest_of_stops_when_an_empty_cluster_has_taken_the_name() {
    let world = World::new();
    let real = save(&world, 21, voter(), &[]).await;
    let empty = save(&world, 1, Member { cluster: 6, ..voter() }, &[]).await;
    let seat = Seat::start(&[], &[], None).await;
    let failure = world
        .failure(&["restore", "--latest-of", CLUSTER, "--to", &seat.url])
        .await;
    assert_eq!(failure.reason, Reason::BackupAmbiguous.name());
    for entry in [real, empty] {
        let (key, id, revision, time) = (entry.key, entry.cluster_id, entry.revision, entry.taken_at);
        let named = format!("{key} (cluster ID {id}, revision {revision}, taken at {time})");
        assert!(failure.message.contains(&named), "{failure:?}");
    }
    assert!(seat.talk.lock().unwrap().whole.is_empty());
}

#[tokio::test]
async fn a_snapshot_without_a_quorum_is_marked_and_loses_to_a_better_one() {
    let world = World::new();
    let good = save(&world, 4, voter(), &[]).await;
    save(
        &world,
        1,
        Member {
            cut_off: true,
            ..voter()
        },
        &[],
    )
    .await;
    let list = world.run(&["list"]).await.unwrap();
    let marks: Vec<bool> = list.lines().skip(1).map(|line| line.contains("doubtful")).collect();
    assert_eq!(marks, [false, true], "{list}");
    let key = world.run(&["resolve", "--latest-of", CLUSTER]).await.unwrap();
    assert_eq!(key.trim(), good.key);
    assert_eq!(world.result(), BackupResult::Resolved(good));
}

#[tokio::test]
async fn the_end_of_a_store_without_segments_is_its_newest_snapshot() {
    let world = World::new();
    save(&world, 4, voter(), &[]).await;
    let newest = save(&world, 9, voter(), &[]).await;
    let end = ["--latest-of", CLUSTER, "--until=end"];
    world.run(&[&["resolve"][..], &end].concat()).await.unwrap();
    assert_eq!(world.result(), BackupResult::Resolved(newest.clone()));
    let seat = Seat::start(&[], &[], None).await;
    world
        .run(&[&["restore", "--to", &seat.url][..], &end].concat())
        .await
        .unwrap();
    assert_eq!(world.result(), BackupResult::HandedIn(newest));
}

#[tokio::test]
async fn an_unreadable_newest_entry_does_not_make_an_older_snapshot_the_newest() {
    let world = World::new();
    save(&world, 4, voter(), &[]).await;
    let newest = save(&world, 9, voter(), &[]).await;
    std::fs::write(world.path("store").join(format!("{}.json", newest.key)), "{").unwrap();
    let failure = world.failure(&["resolve", "--latest-of", CLUSTER]).await;
    assert_eq!(failure.reason, Reason::BackupUnreadable.name());
}

#[tokio::test]
async fn a_wrong_name_is_answered_with_those_in_the_store() {
    let world = World::new();
    save(&world, 4, voter(), &[]).await;
    for until in [&[][..], &["--until=end"]] {
        let arguments = [&["resolve", "--latest-of", "other/db"], until].concat();
        let message = world.failure(&arguments).await.message;
        assert!(message.ends_with(&format!("the store has {CLUSTER}")), "{message}");
    }
}

#[tokio::test]
async fn neither_a_copy_nor_a_rolled_back_cluster_prunes_the_snapshots_of_the_original() {
    let world = World::new();
    let nightly = |instance| ["--schedule", "nightly", "--keep-last", "1", "--instance", instance];
    let original = save(&world, 50, voter(), &nightly("original")).await;
    let copy = save(&world, 60, voter(), &nightly("copy")).await;
    let rolled_back = save(&world, 40, voter(), &nightly("original")).await;
    assert_eq!((copy.pruned.len(), rolled_back.pruned.len()), (0, 0));
    let later = save(&world, 70, voter(), &nightly("original")).await;
    assert_eq!(later.pruned, [original.key, rolled_back.key]);
}

#[tokio::test]
async fn a_member_with_the_alarm_corrupt_gives_no_snapshot() {
    let world = World::new();
    let alarmed = |id, applied, pages| Member {
        id,
        applied,
        alarm: "memberID:2 alarm:CORRUPT ",
        ..member(snapshot(pages))
    };
    let (right, wrong) = (alarmed(1, 7, 2).start().await, alarmed(2, 9, 3).start().await);
    let saved = world.save(&format!("{right},{wrong}"), &[]).await;
    assert_eq!(saved.size, snapshot(2).len() as u64);
}

/// Saves a snapshot of a cluster that was restored, and has had this many writes since.
async fn save_restored(world: &World, writes: u64, more: &[&str]) -> SavedSnapshot {
    save(
        world,
        3_000_000_000_000 + writes,
        Member { cluster: 6, ..voter() },
        more,
    )
    .await
}

#[tokio::test]
async fn a_pin_that_was_restored_before_needs_a_confirmation_that_names_the_newest_snapshot() {
    let (world, seat) = (World::new(), Seat::start(&[], &[], None).await);
    let january = save(&world, 4, voter(), &[]).await.key;
    let restore = [
        "restore",
        "--key",
        &january,
        "--pin=p",
        "--own-name",
        CLUSTER,
        "--to",
        &seat.url,
    ];
    save_restored(&world, 0, &["--pin=none"]).await;
    world.run(&restore).await.unwrap();

    let june = save_restored(&world, 1, &["--pin=p"]).await.key;
    let failure = world.failure(&restore).await;
    assert_eq!(failure.reason, Reason::BackupAmbiguous.name());
    assert!(
        failure.message.contains(&january) && failure.message.contains(&june),
        "{failure:?}"
    );
    let confirmed = [&restore[..], &["--instead-of", &june]].concat();
    world.run(&confirmed).await.unwrap();

    let july = save_restored(&world, 2, &["--pin=p"]).await.key;
    assert!(world.failure(&confirmed).await.message.contains(&july));
    world
        .run(&[&restore[..], &["--instead-of=any"]].concat())
        .await
        .unwrap();
    assert_eq!(seat.talk.lock().unwrap().whole.len(), 3);
}

const UNLISTABLE: Quirk = |request, _| {
    request
        .uri
        .query()?
        .contains("list-type")
        .then_some((403, "AccessDenied"))
};

/// Asserts that a pinned restore delivers nothing, and names this cause and the annotation.
async fn assert_waits(world: &World, restore: &[&str], seat: &Seat, cause: &str) {
    let message = world.failure(restore).await.message;
    assert!(message.contains(cause), "{message}");
    assert!(message.contains("db etcd.etcd.io/restore-instead-of=any"), "{message}");
    assert!(seat.talk.lock().unwrap().whole.is_empty());
}

#[tokio::test]
async fn a_pinned_source_waits_until_the_second_job_has_listed_the_clusters_own_store() {
    let (world, seat) = (World::new(), Seat::start(&[], &[], None).await);
    let key = save(&world, 4, voter(), &[]).await.key;
    let pinned = ["--pin=p", "--own-name", CLUSTER, "--own-listed", "--patience=3"];
    let restore = [&["restore", "--key", &key, "--to", &seat.url][..], &pinned].concat();
    assert_waits(&world, &restore, &seat, "compare Job can start").await;

    let (bucket, (_socket, status)) = (Bucket::start(&[UNLISTABLE]).await, closed_port());
    let own = bucket.world();
    let list = ["restore", "--list-only", "--latest-of", CLUSTER, "--to", &seat.url];
    let _job = own.command(&list).args(["--unless-voter", &status]).spawn().unwrap();
    assert_waits(&world, &restore, &seat, "AccessDenied").await;

    bucket.state().quirks.clear();
    let patient = [&restore[..restore.len() - 1], &["--patience=60"]].concat();
    world.run(&patient).await.unwrap();
    assert_eq!(seat.talk.lock().unwrap().whole.len(), 1);
}

#[tokio::test]
async fn a_pinned_source_in_a_store_that_cannot_be_listed_needs_the_annotation() {
    let (bucket, seat) = (Bucket::start(&[]).await, Seat::start(&[], &[], None).await);
    let world = bucket.world();
    let key = world.save(&voter().start().await, &[]).await.key;
    bucket.state().quirks = vec![UNLISTABLE];
    let source = ["restore", "--key", &key, "--to", &seat.url];
    let restore = [&source[..], &["--pin=p", "--own-name", CLUSTER, "--patience=3"]].concat();
    assert_waits(&world, &restore, &seat, "AccessDenied").await;
    let elsewhere = [&restore[..], &["--own-store=s3://bucket/own"]].concat();
    assert_waits(&world, &elsewhere, &seat, "AccessDenied").await;
    let confirmed = [&restore[..], &["--instead-of=any"]].concat();
    world.run(&confirmed).await.unwrap();
    assert_eq!(seat.talk.lock().unwrap().whole.len(), 1);
}

#[tokio::test]
async fn a_pinned_file_is_compared_with_an_earlier_releases_snapshots_in_another_store() {
    let (world, own, seat) = (World::new(), World::new(), Seat::start(&[], &[], None).await);
    let june = save_restored(&own, 1, &[]).await.key;
    std::fs::create_dir(world.path("store")).unwrap();
    std::fs::write(world.path("store/db"), snapshot(2)).unwrap();
    let own = format!("--own-store={}", own.store());
    let restore = [
        "restore",
        "--key=db",
        "--pin=db",
        "--own-name",
        CLUSTER,
        &own,
        "--to",
        &seat.url,
    ];
    assert!(world.failure(&restore).await.message.contains(&june));
}

#[tokio::test]
async fn a_restore_drill_that_saves_beside_the_original_does_not_become_the_latest() {
    let world = World::new();
    save_restored(&world, 0, &[]).await;
    save(&world, 4, voter(), &[]).await;
    let original = save(&world, 5, voter(), &[]).await;
    save_restored(&world, 0, &[]).await;
    let failure = world.failure(&["resolve", "--latest-of", CLUSTER]).await;
    assert!(failure.message.contains(&original.key), "{failure:?}");
}
