//! Silent corruption: one member's database differs from what was written, and etcd does not notice.

use std::fs::OpenOptions;
use std::os::unix::fs::FileExt as _;

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use tokio::time::sleep;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::many_keys::{COMPUTED_HASHES, fill, metric};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{etcd_of, patch, revision};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "wrong-data",
        "a byte of a member's database changes: the member replaces itself after the next compaction, and all data are as written",
        wrong_data
    )
    .every_version()
    .within(600),
    scenario!(
        Hard,
        "wrong-data-large",
        "the same in a large database, whose hashes are compared one compaction later, so that etcd computes one only to prove the majority",
        wrong_data_large
    )
    .every_version()
    .within(600)
    .needs(&[Tool::ClientLoad]),
    scenario!(
        Hard,
        "corrupt-alarm",
        "the same with etcd's own check, whose alarm makes every pod unready",
        corrupt_alarm
    )
    .within(600),
];

const KEY: &str = "paid";
const WRITTEN: &str = "a thousand and one";
const READ: &str = "a thousand and two";
/// The time in which every agent has checked its member's hashes once.
const CHECK_SECONDS: u64 = 75;

async fn wrong_data(cx: &Ctx) -> Result<()> {
    replaced(cx, false).await
}

async fn wrong_data_large(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["sickMemberPolicy"] = "Report".into();
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    fill(&cluster, "/live/", 4_000, 10_000).await?;
    let leader = cluster.leader().await?;
    let liar = (leader + 1) % 3;
    let leader = cluster.seat(leader);
    write_and_falsify(&cluster, &leader, liar, false).await?;
    let first = compact(&cluster, &leader).await?;
    sleep(secs(CHECK_SECONDS)).await;
    etcdctl(cx, &leader, "put other value").await?;
    compact(&cluster, &leader).await?;
    is_named(&cluster, &cluster.seat(liar)).await?;
    // A request for the newest hash would move the verdict to the second compaction.
    sleep(secs(CHECK_SECONDS)).await;
    let status = cluster.seat_status(liar).await?;
    ensure!(status["differsAt"] == first, "expected revision {first}: {status}");
    for pod in cluster.pods().await?.into_values() {
        let computed = metric(&pod.ip.context("no address")?, COMPUTED_HASHES).await?;
        // At the revision of a compaction, etcd returns the hash that it has stored.
        let most = if pod.name == cluster.seat(liar) { 0.0 } else { 1.0 };
        ensure!(computed <= most, "{} has computed {computed} hashes", pod.name);
    }
    patch(&cluster, &serde_json::json!({ "sickMemberPolicy": "Restart" })).await?;
    has_new_member(&cluster, &before, liar).await
}

async fn corrupt_alarm(cx: &Ctx) -> Result<()> {
    replaced(cx, true).await
}

async fn replaced(cx: &Ctx, etcd_checks: bool) -> Result<()> {
    let (plugin, cluster) = (Plugin::new(cx)?, cx.cluster("demo"));
    let mut manifest = cluster.manifest(3);
    if etcd_checks {
        // etcd 3.5 names no member in its alarm.
        if cx.version.contains("3.5.") {
            manifest["spec"]["version"] = cx.world.versions.number("default")?.into();
        }
        manifest["spec"]["etcdOptions"] = serde_json::json!(["--corrupt-check-time=5s"]);
    }
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    let leader = cluster.leader().await?;
    let liar = (leader + 1) % 3;
    let (leader, name) = (cluster.seat(leader), cluster.seat(liar));
    write_and_falsify(&cluster, &leader, liar, etcd_checks).await?;
    if etcd_checks {
        alarm(&plugin, &leader).await?;
        is_named(&cluster, &name).await?;
        for seat in (0..3).filter(|seat| *seat != liar) {
            let status = cluster.seat_status(seat).await?;
            ensure!(status["differsAt"].is_null(), "{status}");
        }
        plugin.tell(&format!("replace demo {liar} --yes")).await?;
    } else {
        compact(&cluster, &leader).await?;
    }
    has_new_member(&cluster, &before, liar).await
}

/// Waits until the seat `liar` has another member, with the data as it was written.
async fn has_new_member(cluster: &Cluster<'_>, before: &Settled, liar: u32) -> Result<()> {
    let (cx, name) = (cluster.cx, cluster.seat(liar));
    let after = until("another member on that seat", secs(240), async || {
        let after = cluster.converged(3, secs(5)).await?;
        ensure!(
            after.members.get(&name) != before.members.get(&name),
            "it is the old one"
        );
        Ok(after)
    })
    .await?;
    cluster.reported(&after).await?;
    let read = etcdctl(cx, &name, &format!("get {KEY} --consistency=s --print-value-only")).await?;
    ensure!(read.trim() == WRITTEN, "{name} says {read:?}");
    cluster.check_data("before").await
}

/// Writes the key through the leader, and changes its value in the database of the seat `liar`. With `may_refuse`, etcd's own check
/// may stop further writes.
async fn write_and_falsify(cluster: &Cluster<'_>, leader: &str, liar: u32, may_refuse: bool) -> Result<()> {
    let cx = cluster.cx;
    cx.causes(Reason::MembersDiffer);
    let name = cluster.seat(liar);
    // As a list, because the value has spaces and no shell is involved.
    let put = ["exec", leader, "-c", "etcd", "--", "etcdctl", "put", KEY, WRITTEN];
    cx.kubectl.run(&put).await?;
    // A comparison of the present revision's events would find the change before any hash does.
    etcdctl(cx, leader, "put other value").await?;
    until("the changed byte to be read", secs(20), async || {
        falsify(cluster, liar)?;
        // etcd may serve the value from a cached read buffer until the next write.
        let written = etcdctl(cx, leader, "put other value").await;
        ensure!(written.is_ok() || may_refuse, "{written:?}");
        let read = etcdctl(cx, &name, &format!("get {KEY} --consistency=s --print-value-only")).await?;
        ensure!(read.trim() == READ, "{name} says {read:?}");
        Ok(())
    })
    .await
}

/// Compacts all history through this pod, and returns the revision.
async fn compact(cluster: &Cluster<'_>, pod: &str) -> Result<i64> {
    let revision = revision(cluster).await?;
    etcdctl(cluster.cx, pod, &format!("compact {revision}")).await?;
    Ok(revision)
}

/// Waits until the status says that this member's data differs.
async fn is_named(cluster: &Cluster<'_>, name: &str) -> Result<()> {
    let said = until("the status to name the member", secs(300), async || {
        let said = cluster.condition("Degraded").await?;
        ensure!(
            said.contains("differs from the majority") && said.contains(name),
            "{said:?}"
        );
        Ok(said)
    })
    .await?;
    cluster.cx.note(said);
    Ok(())
}

/// Changes the value in a running member's database file. It may not be there yet, or be changed already.
fn falsify(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let database = etcd_of(cluster, seat)?
        .folder()
        .join("root/var/lib/etcd/data/member/snap/db");
    let bytes = std::fs::read(&database).with_context(|| database.display().to_string())?;
    let file = OpenOptions::new().read(true).write(true).open(&database)?;
    let places = bytes.windows(WRITTEN.len()).enumerate();
    let places: Vec<_> = places.filter(|(_, bytes)| *bytes == WRITTEN.as_bytes()).collect();
    for (at, _) in places {
        // The value is also in free pages, which etcd may have reused during the search.
        let mut present = [0; WRITTEN.len()];
        file.read_exact_at(&mut present, at as u64)?;
        if present == WRITTEN.as_bytes() {
            file.write_all_at(READ.as_bytes(), at as u64)?;
        }
    }
    Ok(())
}

async fn etcdctl(cx: &Ctx, pod: &str, line: &str) -> Result<String> {
    cx.kubectl
        .run_line(&format!("exec {pod} -c etcd -- etcdctl {line}"))
        .await
}

/// Waits for etcd's alarm, and checks that it does not let a sound member be replaced.
async fn alarm(plugin: &Plugin<'_>, sound: &str) -> Result<()> {
    let unready = "wait pods demo-0 demo-1 demo-2 --for=condition=Ready=false --timeout=90s";
    plugin.cx.kubectl.run_line(unready).await?;
    let refused = plugin.run(&format!("replace demo {sound} --yes")).await?;
    ensure!(
        String::from_utf8_lossy(&refused.stderr).contains("names another member"),
        "{refused:?}"
    );
    Ok(())
}
