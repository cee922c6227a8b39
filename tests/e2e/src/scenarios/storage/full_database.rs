//! A full database beside a small volume, little memory, expiring leases or a waiting scale-up.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::early_compaction::{accepts_writes, create, fill_with_history};
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{etcd_of, patch};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "log-fills-volume",
        "large overwrites on a volume of 640Mi meet the quota, and not a full disk; with the status's cure they go on",
        small_volume
    ).within(900),
    scenario!(Hard, "log-fills-memory", "the same with a memory limit of 512Mi", little_memory).within(900),
    scenario!(Hard, "volume-full", "large values fill small volumes: doctor names them and the cure, with which the members return", full_volume).within(900),
    scenario!(
        Hard,
        "live-data-deletions",
        "live data fills the database, and small keys are deleted: the member is defragmented again only when that helps",
        deletions
    ).within(600),
    scenario!(
        Hard,
        "full-while-scaling",
        "history fills the database while a scale-up waits for a ResourceQuota: the agents cure it, and so does the plugin",
        while_scaling
    ).within(900),
];

const OVERWRITES: u32 = 710;

async fn small_volume(cx: &Ctx) -> Result<()> {
    let storage = json!({ "size": "640Mi", "quota": "128Mi", "storageClassName": "sized" });
    large_values(cx, json!({ "storage": storage }), "outgrow the volume").await
}

async fn full_volume(cx: &Ctx) -> Result<()> {
    let (demo, plugin) = (cx.cluster("demo"), Plugin::new(cx)?);
    let storage = json!({ "size": "300Mi", "quota": "256Mi", "storageClassName": "sized" });
    create(&demo, 3, &cx.version, json!({ "storage": storage })).await?;
    let mut client = demo.client().await?;
    for _ in 0..OVERWRITES {
        if client.put("large", vec![b'x'; 800_000], None).await.is_err() {
            break;
        }
    }
    let found = until("doctor to name the volume", secs(90), async || {
        // An etcd that has started again fails at its next log file.
        _ = tokio::time::timeout(secs(2), client.put("large", vec![b'x'; 800_000], None)).await;
        let found = String::from_utf8(plugin.run("doctor demo").await?.stdout)?;
        ensure!(found.contains("is full: raise spec.storage.size"), "{found}");
        Ok(found)
    })
    .await?;
    cx.note(&found);
    ensure!(!found.contains("etcdOptions") && !found.contains("memory"), "{found}");
    patch(&demo, &json!({ "storage": { "size": "2Gi" } })).await?;
    accepts_writes(&demo, 3).await
}

async fn little_memory(cx: &Ctx) -> Result<()> {
    let resources = json!({ "requests": { "cpu": "100m" }, "limits": { "memory": "512Mi" } });
    large_values(cx, json!({ "resources": resources }), "outgrow the memory").await
}

async fn large_values(cx: &Ctx, spec: Value, cause: &str) -> Result<()> {
    let demo = cx.cluster("demo");
    create(&demo, 1, &cx.version, spec).await?;
    let etcd = etcd_of(&demo, 0)?;
    let accepted = overwrite_until_refused(&demo).await?;
    ensure!(accepted < OVERWRITES, "the quota has not stopped the writer");
    let message = demo.says("Degraded", cause, secs(90)).await?;
    cx.note(format!("refused after {accepted} overwrites: {message}"));
    demo.check_data("before").await?;
    ensure!(etcd_of(&demo, 0)?.pid == etcd.pid, "etcd has restarted");

    let cure = message.split("Alternatively").next().unwrap_or_default();
    let is_setting = |word: &&str| word.starts_with("--") && word.contains('=');
    let flags = Vec::from_iter(cure.split(' ').filter(is_setting));
    if cure.contains("spec.storage.size by 1Gi") {
        patch(&demo, &json!({ "storage": { "size": "1664Mi" } })).await?;
    }
    patch(&demo, &json!({ "etcdOptions": flags })).await?;
    accepts_writes(&demo, 1).await?;
    let accepted = overwrite_until_refused(&demo).await?;
    ensure!(
        accepted == OVERWRITES,
        "refused again after {accepted}: {}",
        demo.condition("Degraded").await?
    );
    Ok(())
}

/// Overwrites a key of 800 kB five times a second. Returns the number of writes that etcd has accepted.
async fn overwrite_until_refused(cluster: &Cluster<'_>) -> Result<u32> {
    let (mut client, mut ticks) = (cluster.client().await?, tokio::time::interval(secs(1) / 5));
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    for count in 0..OVERWRITES {
        ticks.tick().await;
        match client.put("large", vec![b'x'; 800_000], None).await {
            Err(error) if error.to_string().contains("database space exceeded") => return Ok(count),
            written => _ = written.with_context(|| format!("overwrite {count}"))?,
        }
    }
    Ok(OVERWRITES)
}

async fn deletions(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    create(&demo, 1, &cx.version, json!({})).await?;
    let (mut client, mut keys) = (demo.client().await?, 0);
    for number in 0..10 {
        client.put(format!("small/{number}"), "x", None).await?;
    }
    // A first defragmentation may gain enough for more keys.
    until("live data to fill the database", secs(300), async || {
        while client
            .put(format!("live/{keys}"), vec![b'x'; 50_000], None)
            .await
            .is_ok()
        {
            keys += 1;
        }
        demo.says("Degraded", "live data fills the database", secs(1)).await
    })
    .await?;
    let defragmentations = async || {
        let log = cx.kubectl.run_line("logs demo-0 -c agent").await?;
        anyhow::Ok(log.matches("defragmented demo-0").count())
    };
    let before = defragmentations().await?;
    cx.step("a small key is deleted every 10 s");
    for number in 0..10 {
        tokio::time::sleep(secs(10)).await;
        client.delete(format!("small/{number}"), None).await?;
    }
    let count = defragmentations().await? - before;
    ensure!(count == 0, "{count} more defragmentations");
    demo.says("Degraded", "live data fills the database", secs(30)).await?;
    cx.step("half of the live data is deleted");
    for number in 0..keys / 2 {
        client.delete(format!("live/{number}"), None).await?;
    }
    accepts_writes(&demo, 1).await
}

async fn while_scaling(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    create(&demo, 3, &cx.version, json!({})).await?;
    cx.kubectl.run_line("create quota pods --hard=pods=3").await?;
    cx.kubectl
        .run_line("wait quota pods --for=jsonpath={.status.used.pods}=3")
        .await?;
    demo.ask_size(5, By::Patch).await?;
    demo.says("Degraded", "exceeded quota", secs(90)).await?;
    for mode in ["Automatic", "Manual"] {
        patch(
            &demo,
            &json!({ "earlyCompaction": "Disabled", "defragmentation": { "mode": mode } }),
        )
        .await?;
        fill_with_history(&demo).await?;
        patch(&demo, &json!({ "earlyCompaction": "Enabled" })).await?;
        if mode == "Manual" {
            let message = demo.says("Degraded", "run `kubectl muster defrag", secs(60)).await?;
            ensure!(
                message.contains("scale etcdcluster.etcd.etcd.io demo --replicas=3"),
                "{message}"
            );
            cx.note(message);
            Plugin::new(cx)?.tell("defrag demo").await?;
        }
        until("writes to resume", secs(120), async || demo.put_data(mode).await).await?;
    }
    demo.ask_size(3, By::Scale).await?;
    accepts_writes(&demo, 3).await
}
