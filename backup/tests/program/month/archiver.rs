//! The archiver with a full window: its start, its memory, its catalog and its list calls.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use muster_api::catalog::Catalog;
use muster_test_support::local_etcd::{LocalEtcd, programs};

use super::Report;
use super::store::{DAY, Puts, Store};
use crate::bucket::parameter;
use crate::real_etcd::bench::Archiver;
use crate::real_etcd::members::{output, start_etcd};
use crate::world::CLUSTER;

/// The revisions of a segment.
const WIDTH: i64 = 1000;
/// The rounds of pruning in a day, and how many are counted.
const ROUNDS_A_DAY: f64 = 144.0;
const ROUNDS: usize = 6;

/// A cluster at this revision.
async fn etcd_at(revision: i64) -> LocalEtcd {
    let (empty, folder) = (start_etcd(1).await, tempfile::tempdir().unwrap());
    let file = folder.path().join("empty.db");
    output(&mut empty.etcdctl("put key value")).await;
    output(empty.etcdctl("snapshot save").arg(&file)).await;
    let flags = [&format!("--bump-revision={}", revision - 2), "--mark-compacted"];
    let etcd = LocalEtcd::builder(programs()).snapshot(&file, &flags);
    etcd.start().await.unwrap()
}

/// A store of this many days with a snapshot for each, which ends at the cluster's revision.
async fn generate(days: i64) -> (LocalEtcd, Store) {
    let (segments, revision) = (days * DAY, |segment| 1 + segment * WIDTH);
    let etcd = etcd_at(revision(segments)).await;
    let store = Store::new(&etcd, segments + 1, false).await;
    (0..days).for_each(|day| store.add_snapshot(day * DAY, revision(day * DAY)));
    (0..segments).for_each(|at| store.add_name(at, revision(at), revision(at + 1)));
    let none = Puts {
        count: 0,
        keys: 0,
        bytes: 0,
        random: 0,
    };
    let last = revision(segments);
    store.add_segment(segments, last, last, none).await;
    (etcd, store)
}

/// Polls often, as the moment is what is measured.
async fn when(store: &Store, what: &str, is_met: impl AsyncFn() -> Result<bool>) {
    let deadline = Instant::now() + Duration::from_secs(1800);
    while !is_met().await.unwrap_or(false) {
        assert!(Instant::now() < deadline, "{what}: {}", log(store));
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn log(store: &Store) -> String {
    std::fs::read_to_string(store.world.path("archiver.log")).unwrap()
}

fn rounds(store: &Store) -> usize {
    log(store).matches("checked and pruned").count()
}

/// The list calls since the last count.
fn take_lists(store: &Store) -> f64 {
    let requests = std::mem::take(&mut store.bucket.state().requests);
    requests
        .iter()
        .filter(|it| parameter(it, "list-type").is_some())
        .count() as f64
}

/// The seconds for a catalog, which must reach this revision without a gap.
async fn catalog(archiver: &Archiver, revision: i64) -> Result<f64> {
    let began = Instant::now();
    let (_, body) = archiver.get("/catalog").await?;
    let seconds = began.elapsed().as_secs_f64();
    let Catalog { timelines, .. } = serde_json::from_str(&body)?;
    ensure!(timelines.len() == 1 && timelines[0].gaps.is_empty(), "{timelines:?}");
    ensure!(
        timelines[0].end().map(|end| end.revision) == Some(revision),
        "{timelines:?}"
    );
    Ok(seconds)
}

fn peak_mib(archiver: &Archiver) -> f64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", archiver.process.id().unwrap())).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    peak.trim().trim_end_matches(" kB").parse::<f64>().unwrap() / 1024.0
}

/// Returns the list calls of a day. The store has a day more than the window, as it does before the daily pruning.
async fn measure(days: i64, report: &mut Report) -> f64 {
    let (etcd, store) = generate(days + 1).await;
    let what = |what: &str| format!("{days} days: {what}");
    let written = etcd.client(0).await.put("key", "new", None).await.unwrap();
    let revision = written.header().unwrap().revision();
    let window = format!("--window={}m", days * 24 * 60 - 10);
    let flags = [
        &window,
        "--schedule=nightly",
        "--prune-interval=5s",
        "--log=info,muster_backup::archiver=debug",
    ];
    let (began, archiver) = (Instant::now(), Archiver::start(&store.world, &etcd.endpoints(), &flags));
    let has_written = async || Ok(log(&store).contains(&format!("-{revision:019}-")));
    when(&store, "a segment", has_written).await;
    report.at_most(
        &what("start until a new write is stored, s"),
        began.elapsed().as_secs_f64(),
        10.0,
    );
    when(
        &store,
        "readiness",
        async || Ok(archiver.get("/readyz").await?.0 == 200),
    )
    .await;
    report.at_most(&what("start until ready, s"), began.elapsed().as_secs_f64(), 10.0);
    Report::note(&what("list calls of the start"), take_lists(&store));

    // No answer comes from the cache of the one before.
    let (mut slowest, mut asked) = (0_f64, 0.0);
    while asked == 0.0 || rounds(&store) == 0 {
        let seconds = catalog(&archiver, revision).await.unwrap();
        (slowest, asked) = (slowest.max(seconds), asked + 1.0);
        tokio::time::sleep(Duration::from_secs_f64(2.5_f64.max(4.0 * seconds))).await;
    }
    report.at_most(&what("slowest catalog, while a day is pruned, s"), slowest, 2.0);
    assert!(log(&store).contains("pruned 8638 segments"), "{}", log(&store));
    let pruning = take_lists(&store);
    Report::note(
        &what(&format!("list calls to prune a day, with {asked} catalogs")),
        pruning,
    );

    let first = rounds(&store) + 1;
    when(&store, "a round", async || Ok(rounds(&store) >= first)).await;
    take_lists(&store);
    when(&store, "rounds", async || Ok(rounds(&store) >= first + ROUNDS)).await;
    let round = take_lists(&store) / ROUNDS as f64;
    Report::note(&what("list calls of a round"), round);
    report.at_most(&what("peak memory, MiB"), peak_mib(&archiver), 96.0);
    assert_eq!(archiver.metric("bases_total").await.unwrap(), 0.0);
    let (began, resolve) = (Instant::now(), ["resolve", "--latest-of", CLUSTER, "--until=end"]);
    store.world.run(&resolve).await.unwrap();
    Report::note(
        &what("resolve the target of a restore, s"),
        began.elapsed().as_secs_f64(),
    );
    ROUNDS_A_DAY * round + pruning
}

#[tokio::test]
#[ignore = "a benchmark: make bench-month"]
async fn the_default_window_and_a_month() {
    let mut report = Report::default();
    let (default, month) = (measure(3, &mut report).await, measure(30, &mut report).await);
    Report::note("3 days: list calls a day", default);
    // Where pages begin and end varies by a request or two.
    report.at_most("30 days: list calls a day", month, 1.1 * default);
    report.conclude();
}
