//! When a member with other data repairs itself, and what tells of that afterwards.

use anyhow::{Context as _, Result, ensure};
use etcd_client::{DeleteOptions, GetOptions, Txn, TxnOp};
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use rustix::fs::{FallocateFlags, fallocate, statvfs};
use serde_json::json;

use super::other_data::{ODD, restore_uneven, start_and_heal, value_at};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::platform::shell::{Shell, code};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{apply_restore, etcd_of};
use crate::wait::{holds, secs, until};
use crate::{agent, etcd, false_alarms};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "repair-sign", "doctor, a metric and replace name the data that a repair has set aside, and the guide's commands read and discard it", sign).needs(&[Tool::Busybox]).within(600),
    scenario!(Hard, "repair-without-room", "a member repairs itself only once its archive would stay", without_room).within(600),
    scenario!(Hard, "repair-empty-store", "a member without keys that restarts during a long compaction does not differ", empty_store).every_version(),
];

const GUIDE: &str = "guides/sick-members.md";
const ARCHIVE: &str = "archive/1-differs";

async fn sign(cx: &Ctx) -> Result<()> {
    let image = cx.path_from("busybox-image.sh", &[]).await?;
    cx.world.bed.call(&["load", &image.display().to_string()]).await?;
    let (cluster, plugin) = (cx.cluster("demo"), Plugin::new(cx)?);
    let (before, began) = (cluster.create(3).await?, Timestamp::now());
    let copies = restore_uneven(cluster, &[0], &[1, 2], 10).await?;
    let after = start_and_heal(&cluster, &copies, &before, &[0]).await?;
    cluster.reported(&after).await?;
    let doctor = async || anyhow::Ok(String::from_utf8(plugin.run("doctor demo").await?.stdout)?);
    let found = doctor().await?;
    cx.note(&found);
    ensure!(found.contains(ARCHIVE) && !found.contains("Problem"), "{found}");
    let at = repaired_at(&cluster).await?;
    ensure!(at >= began && found.contains(&at.to_string()), "the metric has {at}");
    let refused = plugin.run("replace demo 0").await?;
    ensure!(
        String::from_utf8_lossy(&refused.stderr).contains(ARCHIVE),
        "{refused:?}"
    );

    let shell = Shell::new(cx, &[]).await?;
    let inspect = code(cx, "troubleshooting/README.md", "name: inspect")?;
    shell.run(&format!("POD=demo-0\n{inspect}")).await?;
    shell.run(&code(cx, GUIDE, "kubectl cp")?).await?;
    let old = cx.cluster("old");
    apply_restore(&old, 1, &json!({ "fromFile": true })).await?;
    shell.run("kubectl muster restore old old.db --skip-hash-check").await?;
    old.converged(1, secs(120)).await?;
    ensure!(value_at(&old.address(0).await?).await? == ODD, "the write is lost");

    shell.run(&code(cx, GUIDE, "rm -r")?).await?;
    until("the signs to end", secs(30), async || {
        ensure!(!doctor().await?.contains(ARCHIVE), "doctor names it");
        ensure!(
            repaired_at(&cluster).await? == Timestamp::UNIX_EPOCH,
            "the metric has it"
        );
        Ok(())
    })
    .await?;
    cluster.check_data("before").await
}

async fn repaired_at(cluster: &Cluster<'_>) -> Result<Timestamp> {
    let ip = cluster.pod(0).await?.ip.context("no address")?;
    let metrics = agent::get(&ip, agent::PORT, "/metrics").await?;
    let mut lines = metrics.lines();
    let seconds = lines.find_map(|line| line.strip_prefix("muster_agent_repair_timestamp_seconds "));
    Ok(Timestamp::from_second(seconds.context("no such metric")?.parse()?)?)
}

async fn without_room(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["storage"] = json!({ "size": "2Gi", "quota": "300Mi", "storageClassName": "sized" });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    let volume = || anyhow::Ok(etcd_of(&cluster, 0)?.folder().join("root/var/lib/etcd"));
    let (disk, ballast) = (statvfs(volume()?)?, std::fs::File::create(volume()?.join("ballast"))?);
    let size = disk.f_bavail * disk.f_frsize - 150_000_000;
    fallocate(&ballast, FallocateFlags::empty(), 0, size)?;

    cx.step("only the member that gets a transaction refuses it, as in etcd issue 18667");
    cx.causes(Reason::MembersDiffer);
    let future = GetOptions::new().with_revision(i64::MAX);
    let operations = [TxnOp::put("odd", "", None), TxnOp::get("odd", Some(future))];
    let mut client = etcd::connect(&cluster.address(0).await?).await?;
    ensure!(client.txn(Txn::new().and_then(operations)).await.is_err());
    // Until a later write is committed to the database, a restart would apply the transaction again.
    client.put("later", "", None).await?;
    tokio::time::sleep(secs(1)).await;
    cx.fault(&format!("kill {} etcd", cluster.path(0))).await?;
    cx.note(cluster.says("Degraded", "no space", secs(60)).await?);

    ballast.set_len(0)?;
    until("the repair", secs(120), async || {
        let after = cluster.converged(3, secs(5)).await?;
        ensure!(after.members["demo-0"] != before.members["demo-0"], "it has not begun");
        Ok(())
    })
    .await?;
    holds("the archive to stay", secs(10), async || {
        ensure!(volume()?.join(ARCHIVE).exists(), "it is gone");
        Ok(())
    })
    .await?;
    cluster.check_data("before").await
}

async fn empty_store(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    let prefix = if cx.version.contains("3.5.") {
        "experimental-"
    } else {
        ""
    };
    manifest["spec"]["etcdOptions"] = json!([format!("--{prefix}compaction-batch-limit=1")]);
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    let mut client = etcd::connect(&cluster.address(0).await?).await?;
    let mut revision = 0;
    for _ in 0..40 {
        let puts = (0..100).map(|number| TxnOp::put(format!("lock/{number}"), "", None));
        client.txn(Txn::new().and_then(Vec::from_iter(puts))).await?;
        let deleted = client.delete("", Some(DeleteOptions::new().with_all_keys())).await?;
        revision = deleted.header().context("no header")?.revision();
    }
    cx.step("a compaction of over a minute begins, and a member restarts");
    client.compact(revision - 2, None).await?;
    cx.fault(&format!("kill {} etcd", cluster.path(1))).await?;
    holds("no finding", secs(30), async || {
        let findings = false_alarms::recorded(cx, Reason::MembersDiffer).await?;
        ensure!(findings.is_empty(), "{findings:?}");
        Ok(())
    })
    .await?;
    ensure!(cluster.converged(3, secs(60)).await? == before, "a member has changed");
    Ok(())
}
