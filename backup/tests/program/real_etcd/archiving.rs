//! The archiver itself: where it resumes, when it takes a base, and what it reports.

use anyhow::ensure;
use k8s_openapi::jiff::Timestamp;
use muster_api::catalog::Catalog;
use muster_api::protocol::archiver::{FAILING, RevisionAt};
use muster_test_support::authority::TestAuthority;
use muster_test_support::local_etcd::{LocalEtcd, programs};
use muster_test_support::wait::{holds, secs, until};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};

use super::bench::{Archiver, Bench};
use super::members::{output, restore_etcd};
use super::sample::Sample;
use crate::bucket::Quirk;
use crate::etcd::{Member, member, snapshot};
use crate::world::{World, terminate};

const FORBIDDEN: Quirk = |_, _| Some((403, "InvalidAccessKeyId"));

async fn put(bench: &Bench, key: &str, value: impl Into<Vec<u8>>) -> i64 {
    let answer = bench.members.client(0).await.put(key, value, None).await.unwrap();
    answer.header().unwrap().revision()
}

/// Puts a value and waits until it can be restored.
pub(super) async fn store(bench: &Bench, archiver: &Archiver, value: &str) -> i64 {
    let revision = put(bench, "key", value).await;
    archiver.reach(revision).await;
    revision
}

/// The first and last revisions of the ranges of each timeline.
async fn ranges(bench: &Bench) -> Vec<Vec<(i64, i64)>> {
    let timelines = bench.catalog().await.timelines.into_iter();
    let ranges = timelines.map(|timeline| timeline.ranges);
    ranges
        .map(|ranges| ranges.iter().map(|it| (it.first.revision, it.last.revision)).collect())
        .collect()
}

async fn assert_ends_at(bench: &Bench, revision: i64) {
    let sample = Sample::take(&bench.members, revision).await;
    bench.assert_restores("end", &sample).await;
}

async fn await_metric(archiver: &Archiver, name: &str, is_met: impl Fn(f64) -> bool) {
    let met = async || {
        let value = archiver.metric(name).await?;
        ensure!(is_met(value), "{value}");
        Ok(())
    };
    until(name, secs(90), met).await.unwrap();
}

/// Waits until the answer of /readyz has this code and these words.
pub(super) async fn await_readiness(archiver: &Archiver, code: u16, words: &str) {
    let met = async || {
        let answer = archiver.get("/readyz").await?;
        ensure!(answer.0 == code && answer.1.contains(words), "{answer:?}");
        Ok(())
    };
    until(words, secs(90), met).await.unwrap();
}

pub(super) fn log(world: &World) -> String {
    std::fs::read_to_string(world.path("archiver.log")).unwrap()
}

fn segments(bench: &Bench) -> Vec<String> {
    let keys = bench.bucket.keys().into_iter();
    keys.filter(|key| key.contains("/segments/")).collect()
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_killed_archiver_resumes_even_at_the_compacted_revision_and_all_is_encrypted() {
    let bench = Bench::start(1, 1, true).await;
    let mut archiver = bench.archiver();
    let first = bench.settle(&archiver).await;
    let stored = store(&bench, &archiver, "a value that is secret").await;
    archiver.process.kill().await.unwrap();
    bench.members.compact(stored).await;
    bench.members.client(0).await.delete("key", None).await.unwrap();
    archiver = bench.archiver();
    let deleted = bench.settle(&archiver).await;
    archiver.process.kill().await.unwrap();
    bench.members.compact(deleted).await;
    archiver = bench.archiver();
    let last = store(&bench, &archiver, "last").await;
    assert_eq!(ranges(&bench).await, [[(first, last)]]);
    assert_eq!(bench.catalog().await.snapshots.len(), 1);
    for (key, data) in bench
        .bucket
        .state()
        .objects
        .iter()
        .filter(|it| !it.0.ends_with(".json"))
    {
        let has = |text: &[u8]| data.windows(text.len()).any(|window| window == text);
        assert!(has(b"age-encryption.org/v1") && !has(b"is secret"), "{key}");
    }
    assert_ends_at(&bench, last).await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn no_base_is_taken_from_a_member_whose_revision_is_not_the_majoritys() {
    let bench = Bench::start(1, 1, false).await;
    let status = bench.members.client(0).await.status().await.unwrap();
    // Two members of the same cluster with other data. They respond too late to be watched, or compared before the watch.
    let other = Member {
        cluster: status.header().unwrap().cluster_id(),
        delay: secs(4),
        ..member(snapshot(2))
    };
    let others = [other.clone().start().await, other.start().await].join(",");
    let endpoints = format!("{},{others}", bench.members.endpoints());
    let archiver = Archiver::start(&bench.world, &endpoints, &["--instance=1", "--window=1m"]);
    let has_refused = async || {
        ensure!(log(&bench.world).contains("cannot take a base snapshot"));
        Ok(())
    };
    until("the refusal", secs(60), has_refused).await.unwrap();
    assert!(log(&bench.world).contains("have different data, so nothing was saved"));
    assert_eq!(archiver.metric("bases_total").await.unwrap(), 0.0);
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_gap_or_a_deleted_base_is_followed_by_a_new_base() {
    let bench = Bench::start(1, 1, false).await;
    let mut archiver = bench.archiver();
    let first = bench.settle(&archiver).await;
    let stored = store(&bench, &archiver, "stored").await;
    archiver.process.kill().await.unwrap();
    let lost = put(&bench, "key", "lost").await;
    bench.members.compact(lost).await;
    archiver = bench.archiver();
    archiver.reach(lost).await;
    let last = store(&bench, &archiver, "last").await;
    assert_eq!(ranges(&bench).await, [[(first, stored), (lost, last)]]);
    await_metric(&archiver, "gaps", |gaps| gaps == 1.0).await;
    archiver.process.kill().await.unwrap();
    archiver = Archiver::start(
        &bench.world,
        &bench.members.endpoints(),
        &["--instance=1", "--window=1m"],
    );
    await_metric(&archiver, "last_gap_timestamp_seconds", |time| time > 1e9).await;
    await_readiness(&archiver, 200, "").await;
    assert_eq!(archiver.metric("bases_total").await.unwrap(), 0.0);
    bench.bucket.state().objects.retain(|key, _| key.contains("/segments/"));
    await_metric(&archiver, "bases_total", |bases| bases == 1.0).await;
    assert_ends_at(&bench, store(&bench, &archiver, "again").await).await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_revision_that_goes_back_and_a_fork_each_start_a_timeline() {
    let mut bench = Bench::start(1, 1, false).await;
    let file = bench.world.path("old.db");
    let save = |members: &LocalEtcd| members.etcdctl(&format!("snapshot save {}", file.display()));
    let base = put(&bench, "key", "base").await;
    output(&mut save(&bench.members)).await;
    bench.members.reset(&file).await;
    let mut archiver = bench.archiver();
    archiver.reach(base).await;
    let one = store(&bench, &archiver, "one").await;
    bench.members.reset(&file).await;
    await_metric(&archiver, "bases_total", |bases| bases == 2.0).await;
    await_metric(&archiver, "revision", |revision| revision == base as f64).await;
    assert_eq!(store(&bench, &archiver, "two").await, one);
    archiver.process.kill().await.unwrap();
    // The same cluster ID and the same revision, with another value.
    bench.members.reset(&file).await;
    assert_eq!(put(&bench, "key", "three").await, one);
    archiver = bench.archiver();
    await_readiness(&archiver, 200, "").await;
    assert_eq!(ranges(&bench).await, [[(base, one)], [(base, one)], [(one, one)]]);
    let log = log(&bench.world);
    assert!(
        log.contains("went back") && log.contains("differs from the archived"),
        "{log}"
    );
    archiver.process.kill().await.unwrap();
    // A restore under another cluster ID, with all the data.
    output(&mut save(&bench.members)).await;
    bench.members = restore_etcd(&file).await;
    archiver = bench.archiver();
    await_readiness(&archiver, 200, "").await;
    let timelines = bench.catalog().await.timelines;
    let ids: Vec<_> = timelines
        .iter()
        .map(|it| it.cluster_id == timelines[0].cluster_id)
        .collect();
    assert_eq!(ids, [true, true, true, false]);
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_store_that_is_down_costs_no_revision_and_little_memory() {
    let bench = Bench::start(1, 1, false).await;
    let archiver = bench.archiver();
    let first = bench.settle(&archiver).await;
    bench.bucket.state().quirks = vec![FORBIDDEN];
    let (mut random, mut value, mut last) = (StdRng::seed_from_u64(1), vec![0; 1 << 20], 0);
    random.fill_bytes(&mut value);
    for round in 0..100 {
        // Compression must find no repetition.
        value.iter_mut().for_each(|byte| *byte = byte.wrapping_add(1));
        last = put(&bench, &format!("key{}", round % 2), value.clone()).await;
    }
    await_metric(&archiver, "buffered_bytes", |bytes| bytes >= f64::from(32 << 20)).await;
    let is_paused = async || {
        ensure!(log(&bench.world).contains("the watch is paused"));
        Ok(())
    };
    until("a pause", secs(60), is_paused).await.unwrap();
    assert!(archiver.metric("store_errors_total").await.unwrap() > 0.0);
    bench.bucket.state().quirks.clear();
    archiver.reach(last).await;
    assert_eq!(ranges(&bench).await, [[(first, last)]]);
    let status = std::fs::read_to_string(format!("/proc/{}/status", archiver.process.id().unwrap())).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    let peak: u64 = peak.trim().trim_end_matches(" kB").parse().unwrap();
    assert!(peak < 96 << 10, "{peak} kB");
    assert_ends_at(&bench, last).await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn what_is_buffered_is_stored_on_sigterm_and_when_etcd_vanishes() {
    let mut bench = Bench::start(1, 1, false).await;
    let start = |bench: &Bench| Archiver::start(&bench.world, &bench.members.endpoints(), &["--interval=5m"]);
    let archiver = start(&bench);
    let first = bench.settle(&archiver).await;
    await_metric(&archiver, "segments_total", |segments| segments >= 2.0).await;
    let told = put(&bench, "key", "before SIGTERM").await;
    assert!(terminate(archiver.process).await.status.success());
    assert_eq!(ranges(&bench).await, [[(first, told)]]);
    let archiver = start(&bench);
    await_readiness(&archiver, 200, "").await;
    let last = put(&bench, "key", "before the disaster").await;
    await_metric(&archiver, "buffered_bytes", |bytes| bytes > 0.0).await;
    bench.members.kill(0).await;
    archiver.reach(last).await;
    let (code, body) = archiver.get("/catalog").await.unwrap();
    let catalog: Catalog = serde_json::from_str(&body).unwrap();
    assert_eq!((code, catalog.timelines[0].end().unwrap().revision), (200, last));
    await_metric(&archiver, "lag_seconds", |lag| lag > 3.0).await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn an_archiver_says_what_it_waits_for_and_an_idle_cluster_gets_markers() {
    let mut bench = Bench::start(1, 1, false).await;
    bench.members.kill(0).await;
    let old_key: Quirk = |request, _| {
        let signature = request.headers["authorization"].to_str().unwrap();
        signature
            .contains("Credential=a/")
            .then_some((403, "InvalidAccessKeyId"))
    };
    bench.bucket.state().quirks = vec![old_key];
    let archiver = Archiver::start(&bench.world, &bench.members.endpoints(), &["--marker-interval=2s"]);
    await_readiness(&archiver, 503, "InvalidAccessKeyId").await;
    let cause = archiver.probe().await.unwrap_err();
    assert!(
        cause.starts_with(FAILING) && cause.contains("InvalidAccessKeyId"),
        "{cause}"
    );
    assert_eq!(archiver.get("/healthz").await.unwrap().0, 200);
    assert_eq!(archiver.get("/catalog").await.unwrap().0, 503);
    bench.world.set("AWS_ACCESS_KEY_ID", "rotated");
    await_readiness(&archiver, 503, "no member serves linearizable reads").await;
    bench.members.restart(0);
    await_readiness(&archiver, 200, "the archive reaches").await;
    assert_eq!(archiver.probe().await, Ok(()));
    let (revision, before) = (bench.members.revision().await, segments(&bench).len() as f64);
    await_metric(&archiver, "segments_total", |segments| segments >= before + 2.0).await;
    assert_eq!(ranges(&bench).await, [[(revision, revision)]]);
    let range = bench.catalog().await.timelines.remove(0).ranges.remove(0);
    assert!(range.first.time < range.last.time, "{range:?}");
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_deleted_base_is_replaced_long_before_the_next_round_of_pruning() {
    let bench = Bench::start(1, 1, false).await;
    let archiver = bench.archiver();
    for (bases, keeps_entry) in [(2.0, false), (3.0, true)] {
        store(&bench, &archiver, "before").await;
        let is_kept = |key: &str| key.contains("/segments/") || (keeps_entry && key.ends_with(".json"));
        bench.bucket.state().objects.retain(|key, _| is_kept(key));
        await_metric(&archiver, "bases_total", |taken| taken >= bases).await;
        assert_ends_at(&bench, store(&bench, &archiver, "after").await).await;
    }
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_recent_time_of_a_quiet_cluster_soon_has_its_revision() {
    let bench = Bench::start(1, 1, false).await;
    let archiver = Archiver::start(&bench.world, &bench.members.endpoints(), &["--interval=1s"]);
    store(&bench, &archiver, "first").await;
    let (revision, between) = (store(&bench, &archiver, "second").await, Timestamp::now());
    let last = store(&bench, &archiver, "last").await;
    let timeline = bench.catalog().await.timelines.remove(0).id;
    for (time, revision) in [(between, revision), (Timestamp::now(), last)] {
        let found = async || {
            Ok(serde_json::from_str(
                &archiver.get(&RevisionAt::path(&timeline, time)).await?.1,
            )?)
        };
        let found: RevisionAt = until("the revision", secs(90), found).await.unwrap();
        assert_eq!(found, RevisionAt { revision, exact: true });
    }
}

/// How often each of three members has hashed its database.
async fn hash_counts(bench: &Bench) -> Vec<String> {
    let mut counts = vec![];
    for index in 0..3 {
        let (_, metrics) = super::bench::get(&bench.members.address(index), "/metrics")
            .await
            .unwrap();
        let is_count = |line: &&str| line.starts_with("etcd_mvcc_hash_rev_duration_seconds_count ");
        counts.push(metrics.lines().find(is_count).unwrap().to_owned());
    }
    counts
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn the_loss_of_the_watched_member_needs_no_base_and_checkpoints_cost_no_hash() {
    let mut bench = Bench::start(3, 1, false).await;
    let flags = ["--interval=1s", "--check-interval=1s", "--log=muster_backup=debug"];
    let archiver = Archiver::start(&bench.world, &bench.members.endpoints(), &flags);
    let first = bench.settle(&archiver).await;
    let compared = hash_counts(&bench).await;
    let has_checkpoint = async || {
        bench.members.compact(store(&bench, &archiver, "compacted").await).await;
        ensure!(log(&bench.world).contains("checkpoint at revision"));
        Ok(())
    };
    until("a checkpoint", secs(90), has_checkpoint).await.unwrap();
    assert_eq!(hash_counts(&bench).await, compared);
    let log = log(&bench.world);
    let watched = log.lines().rfind(|line| line.contains("watching")).unwrap();
    let watched = (0..3)
        .find(|&index| watched.contains(&bench.members.address(index)))
        .unwrap();
    bench.members.kill(watched).await;
    let other = bench.members.client((watched + 1) % 3).await;
    let put = async || Ok(other.clone().put("key", "last", None).await?);
    until("a write", secs(60), put).await.unwrap();
    bench.members.restart(watched);
    let last = bench.settle(&archiver).await;
    assert_eq!(ranges(&bench).await, [[(first, last)]]);
    assert_eq!(archiver.metric("bases_total").await.unwrap(), 1.0);
    assert_ends_at(&bench, last).await;
}

/// Writes a certificate with the common name root, for etcd and for its clients.
pub(super) fn issue(world: &World, folder: &str, authority: &TestAuthority) {
    authority
        .issue(&world.path(folder), "root", vec!["127.0.0.1".into(), "db".into()])
        .unwrap();
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_change_of_users_gets_a_base_even_during_a_restart() {
    let (world, authority) = (World::new(), TestAuthority::new().unwrap());
    issue(&world, "etcd", &authority);
    issue(&world, "own", &TestAuthority::new().unwrap());
    let etcd = LocalEtcd::builder(programs())
        .tls(world.path("etcd"))
        .start()
        .await
        .unwrap();
    let url = etcd.url(0);
    let etcdctl = async |line: &str| output(&mut etcd.etcdctl(line)).await;
    let raft_index = async || {
        let status: serde_json::Value = serde_json::from_str(&etcdctl("endpoint status -w json").await).unwrap();
        status[0]["Status"]["raftIndex"].as_u64().unwrap()
    };
    let certificates = format!("--certificates={}", world.path("own").display());
    let start = || {
        Archiver::start(
            &world,
            &url,
            &[&certificates, "--server-name=db", "--check-interval=1s"],
        )
    };
    let takes_no_base = async |archiver: &Archiver, bases: f64| {
        await_readiness(archiver, 200, "").await;
        let is_calm = async || {
            ensure!(archiver.metric("bases_total").await? == bases);
            Ok(())
        };
        holds("the number of bases", secs(3), is_calm).await.unwrap();
    };
    let mut archiver = start();
    await_readiness(&archiver, 503, "certificate").await;
    issue(&world, "own", &authority);
    await_readiness(&archiver, 200, "").await;
    etcdctl("user add root --no-password").await;
    etcdctl("user grant-role root root").await;
    let index = raft_index().await;
    takes_no_base(&archiver, 1.0).await;
    assert_eq!(
        raft_index().await,
        index,
        "no raft entry while authentication is disabled"
    );
    etcdctl("auth enable").await;
    await_metric(&archiver, "bases_total", |bases| bases == 2.0).await;
    archiver.process.kill().await.unwrap();
    archiver = start();
    takes_no_base(&archiver, 0.0).await;
    archiver.process.kill().await.unwrap();
    etcdctl("role add reader").await;
    archiver = start();
    await_metric(&archiver, "bases_total", |bases| bases == 1.0).await;
    etcdctl("role delete reader").await;
    await_metric(&archiver, "bases_total", |bases| bases == 2.0).await;
}

#[tokio::test]
#[ignore = "needs etcd: make archive"]
async fn a_revision_in_fragments_is_stored_whole_and_one_too_large_leaves_a_gap() {
    let bench = Bench::start(1, 1, false).await;
    let archiver = bench.archiver();
    let first = bench.settle(&archiver).await;
    let delete_keys = async |count: usize| {
        let mut before = 0;
        for index in 0..count {
            before = put(&bench, &format!("long/{index}/{}", "x".repeat(1 << 20)), "").await;
        }
        archiver.reach(before).await;
        output(&mut bench.members.etcdctl("del --prefix long/")).await;
        bench.settle(&archiver).await
    };
    let whole = delete_keys(5).await;
    assert_eq!(ranges(&bench).await, [[(first, whole)]]);
    let large = delete_keys(25).await;
    assert_eq!(ranges(&bench).await, [[(first, large - 1), (large, large)]]);
    assert_ends_at(&bench, large).await;
}
