//! Databases that reach their quota or need defragmentation.

use anyhow::{Context as _, Result, ensure};
use etcd_client::Client;
use k8s_openapi::jiff::Timestamp;
use muster_test_support::free_space::{LoyalWriter, has_forgotten, leave_free_space, sizes_and_terms};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::{has_event, patch};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "database-full",
        "a database reaches its quota: the status warns, and then says why writes fail; they resume after a manual defragmentation",
        full
    )
    .every_version(),
    scenario!(
        Hard,
        "database-full-automatic",
        "a full database is compacted: agents defragment it and clear the alarm, outside their window, and although one of them dies",
        full_and_automatic
    ),
    scenario!(
        Hard,
        "defragmentation",
        "databases of 400 MB are left with a tenth of their data: agents wait for the window, defragment one after the other, and no client notices",
        defragmentation
    )
    // Disk load from other scenarios would delay the clients.
    .alone()
    .within(600),
];

/// The quota in megabytes, and the number of 1 MB values that triggers the warning.
const QUOTA: u32 = 200;
const NEARLY: u32 = 170;

/// Creates three members with the small quota, no early compaction and this defragmentation mode. Their window is hours away.
async fn create(cluster: &Cluster<'_>, mode: &str) -> Result<()> {
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["etcdOptions"] = json!([format!("--quota-backend-bytes={QUOTA}000000")]);
    manifest["spec"]["earlyCompaction"] = json!("Disabled");
    manifest["spec"]["defragmentation"] = window_in(12);
    manifest["spec"]["defragmentation"]["mode"] = json!(mode);
    cluster.cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await
}

async fn full_and_automatic(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    create(&cluster, "Automatic").await?;
    let mut client = cluster.client().await?;
    cx.step("one key is written until etcd refuses");
    while write(&mut client).await.is_ok() {}
    says_full(&cluster).await?;
    has_event(cx, "DatabaseFull").await?;
    cx.step("etcd forgets all revisions but the last");
    let last = client.get("large", None).await?;
    let last = last.header().context("an answer without a header")?.revision();
    client.compact(last, None).await?;
    cx.fault(&format!("kill {} agent", cluster.path(cluster.leader().await?)))
        .await?;
    until("writes again", secs(240), async || write(&mut client).await).await?;
    settled(&cluster).await?;
    cluster.check_data("before").await
}

async fn full(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    create(&cluster, "Manual").await?;
    let mut client = cluster.client().await?;
    cx.step("one key is written again and again");
    for _ in 0..NEARLY {
        write(&mut client).await?;
    }
    until("a warning", secs(90), async || {
        let message = cluster.condition("DatabaseNearlyFull").await?;
        ensure!(!message.is_empty(), "none yet");
        Ok(())
    })
    .await?;
    while write(&mut client).await.is_ok() {}
    cx.note(says_full(&cluster).await?);
    cx.step("etcd forgets all revisions but the last, and gives the room back");
    let last = client.get("large", None).await?;
    let last = last.header().context("an answer without a header")?.revision();
    client.compact(last, None).await?;
    for seat in 0..3 {
        // It waits for the compaction, and etcdctl would give up after five seconds.
        let defrag = format!(
            "exec {} -c etcd -- etcdctl defrag --command-timeout=60s",
            cluster.seat(seat)
        );
        cx.kubectl.run_line(&defrag).await?;
    }
    until("writes again", secs(120), async || write(&mut client).await).await?;
    settled(&cluster).await?;
    cluster.check_data("before").await
}

/// The number of 1 MB values that are written. Even a slow machine must copy a tenth of them within 3 s, because the leader
/// otherwise transfers leadership before its own defragmentation.
const VALUES: usize = 400;
/// The megabytes that a database may have in the end.
const SMALL: i64 = 200;

async fn defragmentation(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["storage"]["size"] = json!("4Gi");
    manifest["spec"]["defragmentation"] = window_in(12);
    cx.kubectl.apply(&manifest).await?;
    let settled = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    let mut addresses = vec![];
    for seat in 0..3 {
        addresses.push(cluster.address(seat).await?);
    }
    cx.step("400 MB are written, and nine tenths of them are forgotten");
    leave_free_space(&mut cluster.client().await?, VALUES).await?;
    // etcd reads all values for that, which is slow if they have left the page cache.
    until("etcd to forget it", secs(180), async || {
        for address in &addresses {
            has_forgotten(address, SMALL).await?;
        }
        Ok(())
    })
    .await?;
    let writing = addresses.iter().cloned().map(LoyalWriter::start);
    let writers: Vec<_> = writing.collect();
    let before = sizes_and_terms(&addresses).await?;
    ensure!(before.iter().all(|(size, _)| *size > SMALL), "{before:?}");
    until("the leader's agent to wait for the window", secs(90), async || {
        let pod = cluster.seat(cluster.leader().await?);
        let line = format!(
            "get --raw /api/v1/namespaces/{}/pods/{pod}:2382/proxy/status",
            cx.namespace
        );
        let said = cx.kubectl.run_line(&line).await?;
        ensure!(said.contains("waiting for the maintenance window"), "{said}");
        Ok(())
    })
    .await?;
    let waiting = sizes_and_terms(&addresses).await?;
    ensure!(waiting.iter().all(|(size, _)| *size > SMALL), "{waiting:?}");
    patch(&cluster, &json!({ "defragmentation": window_in(0) })).await?;
    let after = until("small databases", secs(300), async || {
        let found = sizes_and_terms(&addresses).await?;
        ensure!(
            found.iter().all(|(size, _)| *size < SMALL),
            "megabytes and terms: {found:?}"
        );
        Ok(found)
    })
    .await?;
    for writer in writers {
        cx.note(format!(
            "the longest write took {} ms",
            writer.finish().await?.as_millis()
        ));
    }
    ensure!(
        after[0].1 == before[0].1,
        "there is another leader: {before:?} became {after:?}"
    );
    let same = cluster.converged(3, secs(60)).await?;
    ensure!(same == settled, "the members changed: {settled:?} became {same:?}");
    cluster.check_data("before").await
}

/// A window of two hours that opens this many hours after the last full hour.
fn window_in(hours: i64) -> Value {
    let hour = (Timestamp::now().as_second() / 3600 + hours) % 24;
    json!({ "window": { "schedule": format!("0 {hour} * * *"), "duration": "2h" } })
}

/// Waits until the status reports `DatabaseFull`; returns the message.
async fn says_full(cluster: &Cluster<'_>) -> Result<String> {
    until("the reason", secs(90), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        ensure!(
            object["status"]["reason"] == "DatabaseFull",
            "{}",
            object["status"]["conditions"]
        );
        cluster.condition("Degraded").await
    })
    .await
}

/// Writes a megabyte.
async fn write(client: &mut Client) -> Result<()> {
    let mut value = vec![0; 1_000_000];
    rand::fill(&mut value[..]);
    Ok(client.put("large", value, None).await.map(drop)?)
}

async fn settled(cluster: &Cluster<'_>) -> Result<()> {
    until("a cluster that has nothing to complain of", secs(90), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let status = &object["status"];
        ensure!(status["phase"] == "Ready", "{}", status["conditions"]);
        let warned = cluster.condition("DatabaseNearlyFull").await?;
        ensure!(warned.is_empty(), "{warned}");
        Ok(())
    })
    .await
}
