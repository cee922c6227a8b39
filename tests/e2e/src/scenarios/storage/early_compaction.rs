//! History that would fill the database, or has.

use anyhow::{Result, ensure};
use futures::future::try_join_all;
use serde_json::{Value, json};

use crate::api_load::ApiLoad;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::overwrites::{archived_without_gap, overwrite};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{self, has_event, patch};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "history-compacted",
        "overwrites that would fill the quota every minute: no write is refused, the archive has no gap and a kube-apiserver works; also without the operator, and when the leader is killed",
        compacted
    )
    .alone(),
    scenario!(
        Hard,
        "history-full",
        "databases of 1, 2 and 3 members that history has filled recover by themselves; otherwise the status names a cure that works",
        full
    ).needs(&[Tool::PinnedEtcd])
    .within(600),
    scenario!(
        Hard,
        "live-data-full",
        "live data fills the database: the status says so before the quota, and a higher quota lets the writes resume",
        live_data
    )
    .within(600),
];

const QUOTA: u64 = 64 << 20;

/// Creates a cluster with the small quota, and these further fields.
pub(super) async fn create(cluster: &Cluster<'_>, size: u32, version: &str, more: Value) -> Result<()> {
    let mut manifest = cluster.manifest(size);
    manifest["spec"]["version"] = json!(cluster.cx.world.versions.number(version)?);
    manifest["spec"]["storage"]["quota"] = json!("64Mi");
    for (field, value) in more.as_object().into_iter().flatten() {
        manifest["spec"][field] = value.clone();
    }
    cluster.cx.kubectl.apply(&manifest).await?;
    cluster.converged(size, secs(180)).await?;
    cluster.put_data("before").await
}

async fn compacted(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    create(&demo, 3, "newest-3.6", json!({})).await?;
    let archive = Archive::apply(&demo, secs(5)).await?;
    archive.reports(&json!("True")).await?;
    let load = ApiLoad::start(&demo).await?;
    cx.step("overwrites for 90 s");
    let seen = overwrite(&demo, QUOTA / 60, secs(90)).await?;
    cx.note(format!("{seen:?}"));
    ensure!(seen.refused == 0 && seen.acknowledged > 400, "{seen:?}");
    let failures = load.finish(&demo).await?;
    ensure!(failures.is_empty(), "the API server failed: {failures:?}");
    has_event(cx, "HistoryShortened").await?;
    let doctor = Plugin::new(cx)?.run("doctor demo").await?;
    let doctor = String::from_utf8_lossy(&doctor.stdout);
    ensure!(doctor.contains("compacted early"), "{doctor}");

    cx.stop_operator().await?;
    let kill = async {
        tokio::time::sleep(secs(20)).await;
        let leader = demo.path(demo.leader().await?);
        cx.fault(&format!("kill {leader} agent")).await?;
        cx.fault(&format!("kill {leader} etcd")).await
    };
    let (seen, _) = tokio::try_join!(overwrite(&demo, QUOTA / 60, secs(80)), kill)?;
    cx.note(format!("without the operator, and with the leader killed: {seen:?}"));
    ensure!(seen.refused == 0 && seen.acknowledged > 350, "{seen:?}");
    cx.start_operator().await?;
    archived_without_gap(&demo, &archive).await?;
    steps::ready(&demo, 3).await?;
    demo.check_data("before").await
}

async fn full(cx: &Ctx) -> Result<()> {
    let plugin = Plugin::new(cx)?;
    let case = async |(name, size, version, mode): (&str, u32, &str, &str)| {
        let cluster = cx.cluster(name);
        let settings = json!({ "earlyCompaction": "Disabled", "defragmentation": { "mode": mode } });
        create(&cluster, size, version, settings).await?;
        fill_with_history(&cluster).await?;
        cluster
            .says("Degraded", "spec.earlyCompaction: Enabled", secs(60))
            .await?;
        patch(&cluster, &json!({ "earlyCompaction": "Enabled" })).await?;
        if mode == "Manual" {
            cx.note(cluster.says("Degraded", "run `kubectl muster defrag", secs(60)).await?);
            plugin.tell(&format!("defrag {name}")).await?;
        } else if version == "pinned" {
            cx.note(cluster.says("Degraded", "so upgrade etcd", secs(90)).await?);
            patch(&cluster, &json!({ "version": cx.world.versions.number("newest-3.5")? })).await?;
        }
        accepts_writes(&cluster, size).await
    };
    let cases = [
        ("one", 1, "newest-3.7", "Automatic"),
        ("two", 2, "newest-3.5", "Automatic"),
        ("three", 3, "newest-3.6", "Automatic"),
        ("manual", 1, "newest-3.6", "Manual"),
        ("unsafe", 1, "pinned", "Automatic"),
    ];
    try_join_all(cases.map(case)).await.map(drop)
}

async fn live_data(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    create(&demo, 1, "newest-3.6", json!({})).await?;
    let (mut client, mut keys) = (demo.client().await?, 0..);
    let mut add_key = async || {
        tokio::time::sleep(secs(1) / 10).await;
        let key = format!("live/{}", keys.next().unwrap_or(0));
        client.put(key, vec![b'x'; 200_000], None).await?;
        anyhow::Ok(client.status().await?.db_size().unsigned_abs())
    };
    cx.step("new keys, up to 85% of the quota");
    while add_key().await? < QUOTA / 100 * 85 {}
    until("the warning to name live data", secs(150), async || {
        demo.put_data("meanwhile").await?;
        let warning = demo.condition("DatabaseNearlyFull").await?;
        ensure!(warning.contains("Live data"), "{warning}");
        Ok(())
    })
    .await?;
    cx.step("new keys, until etcd refuses");
    while add_key().await.is_ok() {}
    cx.note(demo.says("Degraded", "live data fills the database", secs(180)).await?);
    patch(&demo, &json!({ "storage": { "quota": "128Mi" } })).await?;
    accepts_writes(&demo, 1).await
}

pub(super) async fn fill_with_history(cluster: &Cluster<'_>) -> Result<()> {
    until("history to fill the database", secs(120), async || {
        ensure!(
            overwrite(cluster, QUOTA / 20, secs(2)).await?.refused > 0,
            "it has room"
        );
        Ok(())
    })
    .await
}

pub(super) async fn accepts_writes(cluster: &Cluster<'_>, size: u32) -> Result<()> {
    until(&format!("{} to accept writes", cluster.name()), secs(240), async || {
        cluster.put_data("after").await
    })
    .await?;
    steps::ready(cluster, size).await?;
    cluster.check_data("before").await
}
