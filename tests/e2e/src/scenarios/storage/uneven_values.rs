//! Workloads that averages misjudge: bursts, large values among small ones, and history that no agent has seen.

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, Txn, TxnOp};
use futures::future::try_join_all;
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use super::early_compaction::{accepts_writes, create, fill_with_history};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{self, etcd_of, patch};
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "log-bursts",
        "a job writes 130 MB of large values among small writes, six times: the log fits, so no write is refused",
        bursts
    )
    .within(600),
    scenario!(
        Hard,
        "defragmentation-memory",
        "large values that were written together do not fit into the memory: etcd is not defragmented until the limit is raised",
        written_together
    )
    .within(900),
    scenario!(
        Hard,
        "defragmentation-fatal",
        "etcd is killed during a defragmentation: the agent does not repeat it until the pod is replaced",
        fatal
    )
    .within(600),
    scenario!(
        Hard,
        "history-unseen",
        "a restored cluster has history from before its agent started: it is compacted, and not reported as live data",
        unseen
    )
    .within(900),
];

/// A spec for etcd 3.6 with this memory limit, quota and Raft log.
fn limits(memory: &str, quota: &str, snapshot_count: u32, catch_up: u32) -> Value {
    json!({
        "resources": { "requests": { "cpu": "100m", "memory": "128Mi" }, "limits": { "memory": memory } },
        "storage": { "size": "8Gi", "quota": quota },
        "etcdOptions": [format!("--snapshot-count={snapshot_count}"), format!("--snapshot-catchup-entries={catch_up}")],
    })
}

/// Overwrites one key at up to 20 MB/s.
async fn overwrite(client: &mut Client, count: u32, bytes: u32) -> Result<()> {
    for _ in 0..count {
        let put = client.put(bytes.to_string(), vec![b'x'; bytes as usize], None);
        tokio::join!(put, sleep(secs(1) * bytes / 20_000_000)).0?;
    }
    Ok(())
}

async fn add_large_keys(client: &mut Client, count: u32) -> Result<()> {
    for key in 0..count {
        client.put(format!("large/{key}"), vec![b'x'; 400_000], None).await?;
    }
    Ok(())
}

async fn database_message(cluster: &Cluster<'_>) -> Result<String> {
    Ok(cluster.seat_status(0).await?["databaseMessage"].to_string())
}

async fn bursts(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    create(&demo, 1, "newest-3.6", limits("1Gi", "512Mi", 2_000, 1_000)).await?;
    let (etcd, mut client) = (etcd_of(&demo, 0)?, demo.client().await?);
    for run in 1..=6 {
        cx.step(format!("run {run} of the job"));
        overwrite(&mut client, 165, 800_000).await?;
        let writers = vec![client.clone(); 10].into_iter();
        try_join_all(writers.map(async |mut client| overwrite(&mut client, 210, 10).await)).await?;
        let message = database_message(&demo).await?;
        ensure!(!message.contains("outgrow"), "{message}");
    }
    ensure!(etcd_of(&demo, 0)?.pid == etcd.pid, "etcd has restarted");
    Ok(())
}

async fn written_together(cx: &Ctx) -> Result<()> {
    let (demo, mut spec) = (cx.cluster("demo"), limits("512Mi", "448Mi", 100, 100));
    spec["earlyCompaction"] = json!("Disabled");
    create(&demo, 1, "newest-3.6", spec).await?;
    let (etcd, mut client) = (etcd_of(&demo, 0)?, demo.client().await?);
    cx.step("100,000 small keys, 800 large ones, and history");
    for group in 0..1_000 {
        let puts = (0..100).map(|key| TxnOp::put(format!("small/{group}/{key}"), "x", None));
        client.txn(Txn::new().and_then(Vec::from_iter(puts))).await?;
    }
    add_large_keys(&mut client, 800).await?;
    let refusal = overwrite(&mut client, 1_000, 200_000)
        .await
        .err()
        .context("it has room")?;
    ensure!(refusal.to_string().contains("space exceeded"), "{refusal}");
    patch(&demo, &json!({ "earlyCompaction": "Enabled" })).await?;
    let survives = || etcd_of(&demo, 0).is_ok_and(|now| now.pid == etcd.pid);
    let message = until("a refusal", secs(300), async || {
        let message = demo.condition("Degraded").await?;
        ensure!(message.contains("memory limit by 1Gi") || !survives(), "{message}");
        Ok(message)
    });
    cx.note(message.await?);
    ensure!(survives(), "etcd has been killed");
    patch(&demo, &json!({ "resources": { "limits": { "memory": "1536Mi" } } })).await?;
    accepts_writes(&demo, 1).await
}

async fn fatal(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    create(&demo, 1, &cx.version, json!({ "earlyCompaction": "Disabled" })).await?;
    add_large_keys(&mut demo.client().await?, 120).await?;
    fill_with_history(&demo).await?;
    let etcd = etcd_of(&demo, 0)?;
    let folder = etcd.folder().join("root/var/lib/etcd/data/member/snap");
    let kill = async {
        let is_copy = |file: std::fs::DirEntry| file.file_name().to_string_lossy().starts_with("db.tmp");
        while !std::fs::read_dir(&folder)?.flatten().any(is_copy) {
            sleep(secs(1) / 500).await;
        }
        etcd.signal(Signal::KILL)
    };
    patch(&demo, &json!({ "earlyCompaction": "Enabled" })).await?;
    timeout(secs(120), kill).await.context("no defragmentation")??;
    holds("the database to be left alone", secs(90), async || {
        let log = cx.kubectl.run_line("logs demo-0 -c agent").await?;
        ensure!(!log.contains("defragmented demo-0"), "the agent has tried again");
        sleep(secs(3)).await;
        Ok(())
    })
    .await?;
    cx.note(
        demo.says("Degraded", "try again with kubectl muster defrag", secs(60))
            .await?,
    );
    Plugin::new(cx)?.tell("defrag demo").await?;
    accepts_writes(&demo, 1).await
}

async fn unseen(cx: &Ctx) -> Result<()> {
    let (source, demo) = (cx.cluster("source"), cx.cluster("demo"));
    create(&source, 1, &cx.version, json!({})).await?;
    steps::back_up(&source, "backup").await?;
    steps::delete(&source).await?;
    let spec = json!({ "earlyCompaction": "Disabled", "bootstrap": { "restore": steps::latest_of(&source) } });
    create(&demo, 1, &cx.version, spec).await?;
    overwrite(&mut demo.client().await?, 200, 200_000).await?;
    cx.kubectl.run_line("delete pod demo-0").await?;
    demo.converged(1, secs(120)).await?;
    accepts_writes(&demo, 1).await?;
    patch(&demo, &json!({ "earlyCompaction": "Enabled" })).await?;
    let mut client = demo.client().await?;
    for _ in 0..12 {
        sleep(secs(1) / 2).await;
        overwrite(&mut client, 1, 200_000).await?;
    }
    let message = until("a finding", secs(400), async || {
        overwrite(&mut client, 1, 10).await?;
        let (message, used) = (
            database_message(&demo).await?,
            client.status().await?.raft_used_db_size(),
        );
        let is_freed = used < 32 << 20 && message.contains("compacted early");
        ensure!(
            is_freed || message.contains("Live data"),
            "{used} bytes in use: {message}"
        );
        Ok(message)
    })
    .await?;
    ensure!(!message.contains("Live data"), "{message}");
    Ok(())
}
