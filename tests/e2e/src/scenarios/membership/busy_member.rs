//! Followers that are busy, or whose disks pause, are not killed, unless their clients wait for a minute.
//! Each scenario checks that its trouble took effect.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use etcd_client::PutOptions;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use muster_test_support::etcd::connect;
use muster_test_support::free_space::LoyalWriter;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::cgroup::Cgroup;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::{member_urls, service_url};
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::many_keys::{fill, fill_past_the_log, metric};
use crate::scenarios::shared::steady::{Group, Load, Request};
use crate::scenarios::shared::steps::{cut_off, endpoints_are, etcd_of};
use crate::wait::{secs, until, until_every};
use crate::{agent, sick};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "busy-cold-cache",
        "a follower hashes a database that is not in the page cache, at 3,000 reads a second: it is not killed",
        cold_cache
    )
    .alone()
    .needs(&[Tool::ClientLoad]),
    scenario!(
        Hard,
        "busy-backlog",
        "a follower pauses for 8 s while 1,600 leases expire: it is not killed while it catches up",
        backlog
    )
    .alone(),
    scenario!(
        Hard,
        "busy-for-ever",
        "a follower with a slow disk falls ever further behind: its status names the work, and its clients are back within 80 s",
        ever_further_behind
    )
    .alone()
    .needs(&[Tool::ClientLoad]),
    scenario!(
        Hard,
        "busy-late-responses",
        "a follower with a slow disk stays about 10 s behind, so its writes time out but its reads return: its clients are back within 80 s",
        steadily_behind
    )
    .alone()
    .needs(&[Tool::ClientLoad]),
    scenario!(
        Hard,
        "busy-snapshot",
        "a voter indexes the leader's snapshot for over 2 min: it is not killed, and its status names the snapshot",
        snapshot
    )
    .within(600)
    .needs(&[Tool::ClientLoad]),
    scenario!(
        Hard,
        "busy-freezes",
        "two followers' volumes are frozen in turn, for 9 s each: neither is restarted",
        freezes
    )
    .alone(),
    scenario!(
        Hard,
        "busy-election-timeout",
        "with an election timeout of 10 s, a disk pause of 15 s restarts nothing; after a longer one, etcd is killed when the disk is back",
        raised_election_timeout
    ),
];

/// Three members with these further fields, of which seat 0 leads.
async fn create(cx: &Ctx, mut spec: Value) -> Result<Cluster<'_>> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    spec["storage"] = sick::storage();
    for (field, value) in spec.as_object().context("no fields")? {
        manifest["spec"][field] = value.clone();
    }
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(240)).await?;
    cluster.lead_from(0).await?;
    cx.watch.pause(true);
    Ok(cluster)
}

/// Checks that both followers keep their etcd processes through the `trouble`, while a client writes at the leader.
async fn kills_nothing(cluster: &Cluster<'_>, trouble: impl Future<Output = Result<()>>) -> Result<()> {
    let followers = [etcd_of(cluster, 1)?, etcd_of(cluster, 2)?];
    let writer = LoyalWriter::start(cluster.address(0).await?);
    let result = trouble.await;
    let recovered = cluster.converged(3, secs(120)).await;
    for (seat, etcd) in (1..).zip(followers) {
        let is_kept = etcd.folder().exists() && sick::restarts(cluster, seat).await? == 0;
        ensure!(is_kept, "the etcd of seat {seat} was killed");
    }
    result.and(recovered)?;
    cluster.cx.note(format!(
        "the longest write at the leader took {:.2?}",
        writer.finish().await?
    ));
    Ok(())
}

/// Checks that some work took long enough for a stuck member to be restarted.
fn outlasted_the_rule(cx: &Ctx, work: &str, start: Instant) -> Result<()> {
    cx.note(format!("{work} took {:.1?}", start.elapsed()));
    ensure!(start.elapsed() > secs(8), "{work} was too quick to test anything");
    Ok(())
}

async fn cold_cache(cx: &Ctx) -> Result<()> {
    let cluster = create(cx, json!({})).await?;
    fill(&cluster, "/live/", 150_000, 1_000).await?;
    let etcd = etcd_of(&cluster, 1)?;
    Cgroup::of(&etcd)?.start_cold(&etcd.folder().join("root/var/lib/etcd/data"), 3_000)?;
    kills_nothing(&cluster, async {
        let start = Instant::now();
        cx.kubectl
            .run_line("exec demo-1 -c etcd -- etcdctl endpoint hashkv --command-timeout=2m")
            .await?;
        outlasted_the_rule(cx, "hashing", start)
    })
    .await
}

async fn backlog(cx: &Ctx) -> Result<()> {
    let cluster = create(cx, json!({})).await?;
    let client = connect(&cluster.address(0).await?).await?;
    let follower = cluster.address(1).await?;
    let pod = cluster.path(1);
    cx.fault_at_end(&format!("fast-disk {pod} etcd"));
    let expiry = Instant::now() + secs(20);
    let grant = async |number: u32| {
        let mut client = client.clone();
        let ttl = expiry.saturating_duration_since(Instant::now()).as_secs().cast_signed();
        let lease = client.lease_grant(ttl, None).await?.id();
        client
            .put(
                format!("/leased/{number}"),
                "",
                Some(PutOptions::new().with_lease(lease)),
            )
            .await
            .map(drop)
    };
    stream::iter(0..1_600)
        .map(grant)
        .buffer_unordered(50)
        .try_collect::<()>()
        .await?;
    cx.fault(&format!("slow-disk {pod} etcd 8")).await?;
    kills_nothing(&cluster, async {
        tokio::time::sleep_until((expiry - secs(3)).into()).await;
        cx.fault(&format!("stop {pod} agent")).await?;
        cx.fault(&format!("stop {pod} etcd")).await?;
        sleep(secs(8)).await;
        cx.fault(&format!("cont {pod} etcd")).await?;
        cx.fault(&format!("cont {pod} agent")).await?;
        let start = Instant::now();
        until("the follower to catch up", secs(120), async || {
            let left = cx.world.etcd.range(&follower, "/leased/", true).await?.len();
            ensure!(left == 0, "{left} leases are left");
            Ok(())
        })
        .await?;
        outlasted_the_rule(cx, "catching up", start)
    })
    .await
}

async fn ever_further_behind(cx: &Ctx) -> Result<()> {
    lets_its_clients_go(cx, f64::INFINITY).await
}

async fn steadily_behind(cx: &Ctx) -> Result<()> {
    // The slow follower applies about four revocations a second.
    lets_its_clients_go(cx, 45.0).await
}

/// Starts clients of the Service, which gives each of them one member. Returns once the member at `ip` has one.
async fn load_that_reaches(cluster: &Cluster<'_>, ip: &str) -> Result<Load> {
    const PUTS: &str =
        r#"grpc_server_started_total{grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}"#;
    endpoints_are(cluster.cx, "demo", &["demo-0", "demo-1", "demo-2"]).await?;
    // kube-proxy updates its rules at most once a second.
    sleep(secs(2)).await;
    let clients = [Group::of("Service", 20, &[service_url(cluster)], 1, Request::Put)];
    let load = Load::start(cluster, &clients, 2, &member_urls(cluster, 0..1)).await?;
    until("clients to write at the follower", secs(20), async || {
        ensure!(metric(ip, PUTS).await? >= 3.0, "none does");
        Ok(())
    })
    .await?;
    Ok(load)
}

/// Revokes 20 leases a second at seat 0, whenever the member at `ip` has fewer than `backlog` of them left to apply.
async fn revoke_leases(cluster: &Cluster<'_>, ip: &str, backlog: f64) -> Result<()> {
    let mut client = connect(&cluster.address(0).await?).await?;
    let mut ticks = tokio::time::interval(Duration::from_millis(50));
    let (mut sent, mut applied) = (0.0, 0.0);
    loop {
        ticks.tick().await;
        if sent - applied < backlog {
            let lease = client.lease_grant(60, None).await?.id();
            client.lease_revoke(lease).await?;
            sent += 1.0;
        } else {
            sleep(Duration::from_millis(250)).await;
            // The member has no metrics while it restarts.
            applied = metric(ip, "etcd_debugging_lease_revoked_total")
                .await
                .unwrap_or(applied);
        }
    }
}

/// Checks that a follower that falls behind by up to `backlog` revocations is restarted after a minute.
async fn lets_its_clients_go(cx: &Ctx, backlog: f64) -> Result<()> {
    let cluster = create(cx, json!({})).await?;
    let (ip, pod) = (cluster.pod(1).await?.ip.context("no address")?, cluster.path(1));
    let mut load = load_that_reaches(&cluster, &ip).await?;
    cx.fault_at_end(&format!("fast-disk {pod} etcd"));
    cx.fault(&format!("slow-disk {pod} etcd 100")).await?;
    let restart = async {
        until("the status to name the work", secs(40), async || {
            let report = agent::status(&ip).await?;
            ensure!(report["why"].to_string().contains("applying a backlog"), "{report}");
            Ok(())
        })
        .await?;
        until("the restart", secs(120), async || {
            ensure!(sick::restarts(&cluster, 1).await? == 1, "not yet");
            Ok(())
        })
        .await?;
        sleep(secs(15)).await;
        load.report().await
    };
    let report = tokio::select! {
        report = restart => report?,
        result = revoke_leases(&cluster, &ip, backlog) => return result,
    };
    cx.note(format!("the longest pause was {:.1} s", report.pause()));
    let has_ended = report
        .groups
        .iter()
        .all(|group| group.stalls.ongoing == 0 && group.silences.ongoing == 0);
    ensure!(has_ended && (50.0..80.0).contains(&report.pause()), "{report:?}");
    load.verify(cx).await
}

async fn snapshot(cx: &Ctx) -> Result<()> {
    let cluster = create(cx, json!({})).await?;
    let ip = cluster.pod(1).await?.ip.context("no address")?;
    let cut = cut_off(&cluster, 1).await?;
    fill_past_the_log(&cluster).await?;
    until("the restart of the member that is cut off", secs(60), async || {
        ensure!(sick::restarts(&cluster, 1).await? == 1, "not yet");
        agent::get(&ip, 2381, "/livez").await
    })
    .await?;
    let etcd = etcd_of(&cluster, 1)?;
    let cgroup = Cgroup::of(&etcd)?;
    cx.fault(&format!("heal {cut}")).await?;
    until_every(
        "the snapshot to arrive",
        secs(120),
        Duration::from_millis(30),
        async || {
            ensure!(
                metric(&ip, "etcd_server_snapshot_apply_in_progress_total").await? > 0.0,
                "not yet"
            );
            Ok(())
        },
    )
    .await?;
    cgroup.limit_cpu(Some(20))?;
    sleep(secs(130)).await;
    let report = agent::status(&ip).await?;
    ensure!(
        etcd.folder().exists() && report["terminating"] == false,
        "etcd was stopped: {report}"
    );
    ensure!(
        report["why"].to_string().contains("loading the leader's snapshot"),
        "{report}"
    );
    cgroup.limit_cpu(None)?;
    cluster.converged(3, secs(120)).await?;
    ensure!(etcd.folder().exists(), "etcd was killed after the snapshot");
    Ok(())
}

async fn freeze(cluster: &Cluster<'_>, seat: u32, seconds: u32) -> Result<()> {
    let pod = cluster.path(seat);
    cluster.cx.fault_at_end(&format!("thaw-disk {pod}"));
    cluster.cx.fault(&format!("hang-disk {pod} {seconds}")).await.map(drop)
}

async fn freezes(cx: &Ctx) -> Result<()> {
    let cluster = create(cx, json!({})).await?;
    kills_nothing(&cluster, async {
        freeze(&cluster, 1, 9).await?;
        sleep(secs(1)).await;
        freeze(&cluster, 2, 9).await
    })
    .await
}

async fn raised_election_timeout(cx: &Ctx) -> Result<()> {
    let cluster = create(cx, json!({ "etcdOptions": ["--election-timeout=10000"] })).await?;
    kills_nothing(&cluster, freeze(&cluster, 1, 15)).await?;
    // etcd would wait 25 s for this watch, and then log that it has closed its server.
    let _watch = connect(&cluster.address(1).await?).await?.watch("/none", None).await?;
    let etcd = etcd_of(&cluster, 1)?;
    let writer = LoyalWriter::start(cluster.address(0).await?);
    freeze(&cluster, 1, 36).await?;
    let thaw = Instant::now();
    until("etcd to exit", secs(60), async || {
        ensure!(!etcd.folder().exists(), "it runs");
        Ok(())
    })
    .await?;
    cx.note(format!("etcd exited {:.1?} after the thaw", thaw.elapsed()));
    cluster.converged(3, secs(120)).await?;
    let log = cx.kubectl.run_line("logs demo-1 -c etcd").await?;
    let (_, shutdown) = log.rsplit_once("closing etcd server").context("etcd got no SIGTERM")?;
    ensure!(
        !shutdown.contains("closed etcd server"),
        "the start waited for the whole shutdown"
    );
    writer.finish().await.map(drop)
}
