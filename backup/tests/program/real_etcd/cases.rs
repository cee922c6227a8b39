//! Restores that have to get around something, or to refuse.

use std::path::PathBuf;

use anyhow::ensure;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;
use muster_api::protocol::backup_result::{BackupResult, SavedSnapshot};
use muster_test_support::wait::{secs, until};

use super::bench::{Archiver, Bench};
use super::damage::{DAMAGES, segments};
use super::members::{output, restore_etcd, start_etcd};
use super::sample::Sample;
use crate::seat::Seat;
use crate::world::{CLUSTER, World};

/// Puts a value, waits until the archivers have stored it, and returns its revision.
async fn put(bench: &Bench, archivers: &[&Archiver], value: &str) -> i64 {
    let answer = bench.members.client(0).await.put("key", value, None).await.unwrap();
    let revision = answer.header().unwrap().revision();
    for archiver in archivers {
        archiver.reach(revision).await;
    }
    revision
}

/// One member, and an archiver that has its first base.
async fn archived(encrypted: bool) -> (Bench, Archiver) {
    let bench = Bench::start(1, 1, encrypted).await;
    put(&bench, &[], "base").await;
    let archiver = bench.archiver();
    bench.settle(&archiver).await;
    (bench, archiver)
}

/// The one snapshot that a seat has got, as a file.
fn received(world: &World, seat: &Seat) -> PathBuf {
    let (file, talk) = (world.path("received.db"), seat.talk.lock().unwrap());
    assert_eq!(talk.whole.len(), 1);
    std::fs::write(&file, &talk.whole[0]).unwrap();
    file
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_damaged_segment_stops_a_restore_unless_a_duplicate_is_intact() {
    let (bench, mut first) = archived(false).await;
    let before = put(&bench, &[&first], "before").await;
    let mut second = bench.archiver();
    second.reach(before).await;
    let doubled = put(&bench, &[&first, &second], "doubled").await;
    second.process.kill().await.unwrap();
    let target = put(&bench, &[&first], "target").await;
    first.process.kill().await.unwrap();
    let sample = Sample::take(&bench.members, target).await;
    let intact = bench.bucket.state().objects.clone();
    let copies = segments(&bench)
        .into_iter()
        .filter(|(_, revisions)| revisions.contains(&doubled));
    let copies: Vec<_> = copies.map(|(key, _)| key).collect();
    assert_eq!(copies.len(), 2, "{copies:?}");
    let whole = bench.fetch("end", &[]).await.unwrap();
    sample.assert_restored(&whole, &bench.workload.leases).await;
    let whole = std::fs::read(whole).unwrap();
    for damage in DAMAGES {
        for order in [[0, 1], [1, 0]] {
            bench.bucket.state().objects = intact.clone();
            damage.inflict(&bench, &copies[order[0]], 100);
            assert!(
                std::fs::read(bench.fetch("end", &[]).await.unwrap()).unwrap() == whole,
                "{damage:?}"
            );
            damage.inflict(&bench, &copies[order[1]], 100);
            for target in [&target.to_string(), "end"] {
                let message = bench.refused(target, damage.reason()).await;
                assert!(
                    message.contains(&format!("restored: revision {before} at")),
                    "{message}"
                );
            }
        }
        bench.fetch(&before.to_string(), &[]).await.unwrap();
    }
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn an_earlier_base_replaces_one_that_is_damaged_or_past_the_target() {
    let (bench, mut archiver) = archived(false).await;
    let first = bench.catalog().await.snapshots.remove(0).key;
    put(&bench, &[&archiver], "first").await;
    let early = put(&bench, &[&archiver], "early").await;
    let late = put(&bench, &[&archiver], "late").await;
    let second = bench.save().await;
    let target = put(&bench, &[&archiver], "target").await;
    archiver.process.kill().await.unwrap();
    let at_early = Sample::take(&bench.members, early).await;
    let at_target = Sample::take(&bench.members, target).await;
    let intact = bench.bucket.state().objects.clone();
    let data = |key: &str| format!("etcd/{key}.db.zst");

    // As if there had been a write between the reading of the revision and the snapshot.
    let entry = format!("etcd/{second}.json");
    let saved: SavedSnapshot = serde_json::from_slice(&intact[&entry]).unwrap();
    let understated = serde_json::to_vec(&SavedSnapshot {
        revision: early,
        ..saved
    })
    .unwrap();
    bench.bucket.state().objects.insert(entry, understated.into());
    bench.assert_restores(&early.to_string(), &at_early).await;
    DAMAGES[1].inflict(&bench, &data(&first), 100);
    let message = bench.refused(&early.to_string(), Reason::BackupUnreadable).await;
    assert!(message.contains(&format!("restored: revision {late} at")), "{message}");
    bench.assert_restores("end", &at_target).await;

    for damage in DAMAGES {
        bench.bucket.state().objects = intact.clone();
        damage.inflict(&bench, &data(&second), 100);
        bench.assert_restores("end", &at_target).await;
    }
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_base_that_is_too_new_or_has_another_key_is_passed_over_and_a_downgrade_gets_one() {
    let (bench, mut archiver) = archived(false).await;
    let first = bench.catalog().await.snapshots.remove(0);
    put(&bench, &[&archiver], "before").await;
    let second = bench.save().await;
    let target = put(&bench, &[&archiver], "target").await;
    archiver.process.kill().await.unwrap();
    let change = |key: &str, change: fn(&mut SavedSnapshot)| {
        let (entry, objects) = (format!("etcd/{key}.json"), &mut bench.bucket.state().objects);
        let mut saved = serde_json::from_slice(&objects[&entry]).unwrap();
        change(&mut saved);
        objects.insert(entry, serde_json::to_vec(&saved).unwrap().into());
    };
    let (until, version) = (
        format!("--until={target}"),
        format!("--etcd-version={}", first.etcd_version),
    );
    let restored_from = async || {
        let seat = Seat::start(&[], &[], None).await;
        let restore = ["restore", "--latest-of", CLUSTER, &until, &version, "--to", &seat.url];
        bench.world.run(&restore).await.unwrap();
        seat.talk.lock().unwrap().source.key.clone().unwrap()
    };
    assert_eq!(restored_from().await, second);
    change(&second, |it| it.etcd_version = "3.99.0".into());
    assert_eq!(restored_from().await, first.key);
    let data = bench.bucket.state().objects[&format!("etcd/{second}.db.zst")].clone();
    bench
        .bucket
        .state()
        .objects
        .insert(format!("etcd/{second}.db.zst.age"), data);
    change(&second, |it| (it.etcd_version, it.encrypted) = ("3.5.11".into(), true));
    assert_eq!(restored_from().await, first.key);

    change(&first.key, |it| it.etcd_version = "3.99.0".into());
    archiver = bench.archiver();
    let has_base = async || {
        ensure!(archiver.metric("bases_total").await? == 1.0);
        Ok(())
    };
    muster_test_support::wait::until("a base", secs(30), has_base)
        .await
        .unwrap();
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn two_histories_of_one_cluster_are_never_mixed() {
    let (mut bench, mut archiver) = archived(false).await;
    let common = put(&bench, &[&archiver], "common").await;
    let fork = bench.world.path("fork.db");
    output(bench.members.etcdctl("snapshot save").arg(&fork)).await;
    let at_fork = bench.bucket.state().objects.clone();
    let target = put(&bench, &[&archiver], "one").await;
    archiver.process.kill().await.unwrap();
    let one = Sample::take(&bench.members, target).await;
    let with_one = bench.bucket.state().objects.clone();

    // The volumes go back, and an archiver that has not seen "one" continues the timeline.
    bench.members.reset(&fork).await;
    bench.bucket.state().objects = at_fork;
    archiver = bench.archiver();
    archiver.reach(common).await;
    assert_eq!(put(&bench, &[&archiver], "other").await, target);
    archiver.process.kill().await.unwrap();
    bench.bucket.state().objects.extend(with_one.clone());
    let message = bench.refused("end", Reason::ArchiveCorrupt).await;
    assert!(
        message.contains(&format!("other events in revision {target}")),
        "{message}"
    );

    // One that has seen it starts another.
    bench.bucket.state().objects = with_one;
    archiver = bench.archiver();
    put(&bench, &[&archiver], "later").await;
    archiver.process.kill().await.unwrap();
    let catalog = bench.catalog().await;
    let [old, new] = &catalog.timelines[..] else {
        panic!("{catalog}");
    };
    let file = bench.fetch("end", &["--timeline", &old.id]).await.unwrap();
    one.assert_restored(&file, &bench.workload.leases).await;
    let beyond = (target + 1).to_string();
    let refusal = bench
        .fetch(&beyond, &["--timeline", &old.id, "--patience=1"])
        .await
        .unwrap_err();
    assert!(
        refusal.contains(&format!("restored: revision {target} at")),
        "{refusal}"
    );
    assert_eq!(bench.resolve("end", &[]).await.timeline, new.id);
    bench
        .assert_restores("end", &Sample::take(&bench.members, target + 1).await)
        .await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_seat_gets_the_resolved_point_or_nothing() {
    let (bench, archiver) = archived(true).await;
    let target = put(&bench, &[&archiver], "wanted").await;
    let time = |time: Timestamp| format!("{time:.3}");
    let now = time(Timestamp::now());
    // No segment proves that time yet.
    let (point, _) = tokio::join!(bench.resolve(&now, &[]), async {
        tokio::time::sleep(std::time::Duration::from_millis(500)).await;
        put(&bench, &[&archiver], "mistake").await
    });
    assert_eq!(point.revision, target);
    assert!(point.time.as_ref().is_some_and(|time| *time <= now), "{point:?}");

    let (seat, world) = (Seat::start(&[], &[(0, "")], None).await, &bench.world);
    let [until, timeline] = point.pinned().flags();
    let restore = ["restore", "--latest-of", CLUSTER, &until, &timeline, "--to", &seat.url];
    let too_old = world.failure(&[&restore[..], &["--etcd-version=3.4.0"]].concat()).await;
    assert_eq!(too_old.reason, Reason::BackupTooNew.name());
    let no_scratch = world
        .failure(&[&restore[..], &["--scratch=/nonexistent"]].concat())
        .await;
    assert!(no_scratch.message.contains("--scratch"), "{no_scratch:?}");
    let future = time(Timestamp::now() + SignedDuration::from_hours(1));
    assert!(
        bench
            .refused(&future, Reason::TargetUnreachable)
            .await
            .contains("in the future")
    );

    // The first upload breaks.
    let done = world.command(&restore).output().await.unwrap();
    let log = String::from_utf8_lossy(&done.stderr);
    assert_eq!(
        (log.matches("retrying").count(), log.matches("building").count()),
        (1, 1),
        "{log}"
    );
    let mut source = seat.talk.lock().unwrap().source.clone();
    // Only the seat is told that the store has the later write too.
    assert_eq!(source.highest_stored_revision.take(), Some(target + 1));
    assert_eq!(world.result(), BackupResult::Replayed(source.clone()));
    assert_eq!(
        (source.revision, source.timeline, source.taken_at),
        (Some(target), Some(point.timeline), point.time)
    );
    let sample = Sample::take(&bench.members, target).await;
    sample
        .assert_restored(&received(world, &seat), &bench.workload.leases)
        .await;

    std::fs::remove_file(world.path("settings/age-identity")).unwrap();
    assert!(
        bench
            .refused("end", Reason::InvalidBackup)
            .await
            .contains("`age-identity`")
    );
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_rollback_keeps_the_users_of_a_cluster_without_a_quorum() {
    let (mut members, world) = (start_etcd(3).await, World::new());
    std::fs::create_dir(world.path("store")).unwrap();
    let saved = format!("--user=root:pw snapshot save {}", world.path("store/old.db").display());
    for line in [
        "put key old",
        "user add root:pw",
        "user grant-role root root",
        "user add revoked:pw",
        "auth enable",
        &saved,
        "--user=root:pw auth disable",
        "user delete revoked",
        "user add hired:pw",
        "role add reader",
        "put key new",
    ] {
        output(&mut members.etcdctl(line)).await;
    }
    members.kill(1).await;
    members.kill(2).await;
    let (seat, endpoints) = (Seat::start(&[], &[], None).await, members.endpoints());
    let restore = ["restore", "--key=old.db", "--users-from", &endpoints, "--to", &seat.url];
    world.run(&restore).await.unwrap();
    let restored = restore_etcd(&received(&world, &seat)).await;
    for (line, wanted) in [
        ("get key", "key\nold\n"),
        ("user list", "hired\nroot\n"),
        ("role list", "reader\n"),
    ] {
        assert_eq!(output(&mut restored.etcdctl(line)).await, wanted);
    }

    members.kill(0).await;
    let failure = world.failure(&restore).await;
    assert!(
        failure.message.starts_with("cannot read the current users"),
        "{failure:?}"
    );
    assert_eq!(seat.talk.lock().unwrap().whole.len(), 1);
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_base_that_differs_from_what_etcd_has_hashed_is_refused() {
    let (bench, mut archiver) = archived(false).await;
    let base = bench.catalog().await.snapshots.remove(0);
    let is_verified = async || {
        bench.members.client(0).await.put("other", "", None).await?;
        let revision = bench.settle(&archiver).await;
        bench.members.compact(revision).await;
        let file = bench.world.path(&format!("{revision}.db"));
        let fetch = ["fetch", "--latest-of", CLUSTER, "--until=end", file.to_str().unwrap()];
        let log = String::from_utf8(bench.world.command(&fetch).output().await?.stderr)?;
        ensure!(log.contains("matches etcd's hash"), "{log}");
        Ok(())
    };
    until("a checkpoint", secs(90), is_verified).await.unwrap();
    archiver.process.kill().await.unwrap();

    // An intact snapshot with the same key and revision, and another value.
    let other = Bench::start(1, 1, false).await;
    put(&other, &[], "bass").await;
    other.save().await;
    let wrong = other.catalog().await.snapshots.remove(0);
    let data = other.bucket.state().objects[&format!("etcd/{}.db.zst", wrong.key)].clone();
    let entry = SavedSnapshot {
        size: wrong.size,
        stored_size: wrong.stored_size,
        sha256: wrong.sha256,
        ..base
    };
    bench.bucket.state().objects.extend([
        (format!("etcd/{}.db.zst", entry.key), data),
        (
            format!("etcd/{}.json", entry.key),
            serde_json::to_vec(&entry).unwrap().into(),
        ),
    ]);
    let message = bench.refused("end", Reason::ArchiveCorrupt).await;
    assert!(message.contains("but etcd computed"), "{message}");
}
