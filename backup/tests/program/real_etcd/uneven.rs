//! The archiver beside members that have different data, as after a restore of volumes that were copied at different times.

use std::path::PathBuf;

use anyhow::ensure;
use muster_test_support::wait::{secs, until};

use super::archiving::{await_readiness, log};
use super::bench::{Archiver, Bench};
use super::members::{output, restore_etcd, start_etcd};

/// A snapshot of a cluster in which `copy` has had these values.
async fn copy(bench: &Bench, values: &[&str]) -> PathBuf {
    let etcd = start_etcd(1).await;
    for value in values {
        etcd.client(0).await.put("copy", *value, None).await.unwrap();
    }
    let file = bench.world.path(&format!("{}.db", values.join("-")));
    output(&mut etcd.etcdctl(&format!("snapshot save {}", file.display()))).await;
    file
}

/// Three members, of which the first has other data. The second leads, so the first is a candidate for the watch.
async fn with_odd_member(odd: &[&str]) -> Bench {
    let mut bench = Bench::start(3, 1, false).await;
    let odd = copy(&bench, odd).await;
    let sound = copy(&bench, &["sound"]).await;
    bench.members.reset_each(&[&odd, &sound, &sound]).await;
    let status = bench.members.client(1).await.status().await.unwrap();
    let leader = bench.members.client(bench.members.leader().await).await;
    let id = status.header().unwrap().member_id();
    leader.maintenance_client().move_leader(id).await.unwrap();
    bench
}

/// Writes through the second member, and returns its revision.
async fn write(bench: &Bench, value: &str) -> i64 {
    let put = async || Ok(bench.members.client(1).await.put("copy", value, None).await?);
    let answer = until("a write", secs(60), put).await.unwrap();
    answer.header().unwrap().revision()
}

/// Asserts that the odd member was never watched, and that the archive has the majority's history up to `revision`.
async fn assert_archives_the_majority(bench: &Bench, archiver: &Archiver, revision: i64) {
    let odd = format!("watching {}/", bench.members.url(0));
    let has_ended = async || {
        ensure!(log(&bench.world).contains(&odd) || archiver.metric("revision").await? >= revision as f64);
        Ok(())
    };
    until("the revision", secs(90), has_ended).await.unwrap();
    assert!(!log(&bench.world).contains(&odd));
    assert_eq!(bench.catalog().await.timelines.len(), 1);
    let restored = restore_etcd(&bench.fetch("end", &[]).await.unwrap()).await;
    let record = async |mut client: etcd_client::Client| {
        let found = client.get("copy", None).await.unwrap().take_kvs().remove(0);
        (found.mod_revision(), found.version(), found.value().to_vec())
    };
    let majority = record(bench.members.client(1).await).await;
    assert_eq!(record(restored.client(0).await).await, majority);
}

/// The watched follower fails. Only the odd member and the leader are left, and neither is known to be right.
async fn loses_the_watched_member(odd: &[&str]) {
    let mut bench = with_odd_member(odd).await;
    let archiver = bench.archiver();
    assert_archives_the_majority(&bench, &archiver, write(&bench, "first").await).await;
    bench.members.kill(2).await;
    let revision = write(&bench, "second").await;
    await_readiness(&archiver, 503, "so nothing was saved").await;
    bench.members.restart(2);
    assert_archives_the_majority(&bench, &archiver, revision).await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_member_with_another_revision_is_never_watched() {
    loses_the_watched_member(&["sound", "ahead"]).await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_member_with_other_data_at_the_same_revision_is_never_watched() {
    loses_the_watched_member(&["other"]).await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn three_different_copies_give_no_segment() {
    let mut bench = Bench::start(3, 1, false).await;
    let one = copy(&bench, &["a"]).await;
    let two = copy(&bench, &["a", "b"]).await;
    let three = copy(&bench, &["a", "b", "c"]).await;
    bench.members.reset_each(&[&one, &two, &three]).await;
    let archiver = bench.archiver();
    await_readiness(&archiver, 503, "so nothing was saved").await;
    let keys = bench.bucket.keys();
    assert!(keys.iter().all(|key| !key.contains("/segments/")), "{keys:?}");
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_member_that_cannot_be_compared_with_a_majority_is_archived() {
    let bench = Bench::start(1, 1, false).await;
    let ((_first, one), (_second, two)) = (crate::world::closed_port(), crate::world::closed_port());
    let endpoints = format!("{one},{},{two}", bench.members.endpoints());
    let archiver = Archiver::start(&bench.world, &endpoints, &["--interval=1s"]);
    bench.settle(&archiver).await;
    await_readiness(&archiver, 200, "").await;
}
