//! A continuous backup from start to removal, and restores from it.

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, DeleteOptions, PutOptions, Txn, TxnOp};
use futures::future::try_join_all;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::archive::{Archive, moment};
use crate::scenarios::shared::contents::Contents;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "continuous-backup",
    "an encrypted continuous backup survives a killed archiver and hibernation, and restores a revision, a time and its end",
    continuous_backup
)
.per_commit(&[Variant::Default])];

/// The TTL of all leases, in seconds.
const TTL: i64 = 900;

async fn continuous_backup(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo").with_tls());
    demo.apply(1).await?;
    let archive = Archive::apply(&demo, secs(1)).await?;
    demo.converged(1, secs(120)).await?;
    archive.reports(&json!("True")).await?;
    // From here on, only segments have the writes.
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;

    let mut client = demo.client().await?;
    let lease = write(&mut client, "first").await?;
    let first = Contents::of(&demo, 0).await?;
    write(&mut client, "second").await?;
    let second = Contents::of(&demo, 0).await?;
    second.stored_in(&archive).await?;
    let time = moment().await;
    client.lease_revoke(lease).await?;
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;

    kill(cx, &archive).await?;
    write(&mut client, "third").await?;
    let end = Contents::of(&demo, 0).await?;
    let timeline = end.stored_in(&archive).await?;
    is_listed(&plugin, &timeline, &first, &end).await?;

    let targets = [
        ("by-revision", json!({ "revision": first.revision }), &first),
        ("by-time", json!({ "time": time.to_string() }), &second),
        ("to-the-end", Value::Null, &end),
    ];
    let restores = targets.iter().map(async |(name, until, contents)| {
        let restored = restore(&cx.cluster(name), &archive.restore(until), contents, &timeline).await;
        restored.with_context(|| format!("until {until}"))
    });
    futures::try_join!(
        try_join_all(restores),
        refusals(cx, &archive, end.revision),
        stops(&plugin, &demo, &archive)
    )?;
    Ok(())
}

/// Writes a key with a lease, and one revision that creates, changes and deletes keys. Returns the lease.
async fn write(client: &mut Client, tag: &str) -> Result<i64> {
    let lease = client.lease_grant(TTL, None).await?.id();
    let leased = PutOptions::new().with_lease(lease);
    client.put(format!("leased/{tag}"), tag, Some(leased)).await?;
    let changes = [
        TxnOp::put(format!("created/{tag}"), tag, None),
        TxnOp::put("changed", tag, None),
        TxnOp::delete("deleted/", Some(DeleteOptions::new().with_prefix())),
    ];
    client.txn(Txn::new().and_then(changes)).await?;
    for n in 0..3 {
        client.put(format!("deleted/{tag}/{n}"), tag, None).await?;
    }
    Ok(lease)
}

/// Kills the archiver without a chance to flush, and deletes its pod.
async fn kill(cx: &Ctx, archive: &Archive<'_>) -> Result<()> {
    let pod = archive.pods().await?.pop().context("no archiver")?;
    let name = pod.metadata.name.unwrap_or_default();
    let container = pod.spec.and_then(|mut spec| spec.containers.pop());
    let container = container.context("a pod without a container")?.name;
    cx.fault(&format!("kill {}/{name} {container}", cx.namespace)).await?;
    let line = format!("delete pod {name} --grace-period=0 --force");
    cx.kubectl.run_line(&line).await.map(drop)
}

/// Checks that one range has all writes, and that the plugin shows it.
async fn is_listed(plugin: &Plugin<'_>, timeline: &Value, first: &Contents, end: &Contents) -> Result<()> {
    let from = timeline["ranges"][0]["first"]["revision"].as_i64();
    let from = from.filter(|from| *from < first.revision && timeline["gaps"][0].is_null());
    let from = from.with_context(|| format!("the archiver did not resume: {timeline}"))?;
    let id = timeline["id"].as_str().context("a timeline without an ID")?;
    let range = format!("{from}-{}", end.revision);
    let shown = plugin.tell("backups demo").await?;
    let has_range = |line: &str| line.contains(id) && line.contains(&range);
    ensure!(shown.lines().any(has_range), "no range {range} in:\n{shown}");
    Ok(())
}

async fn restore(copy: &Cluster<'_>, restore: &Value, contents: &Contents, timeline: &Value) -> Result<()> {
    steps::apply_restore(copy, 1, restore).await?;
    let source = steps::ready(copy, 1).await?["restoredFrom"].take();
    ensure!(
        source["revision"] == contents.revision
            && source["clusterID"] == contents.cluster_id.as_str()
            && source["timeline"] == timeline["id"],
        "revision {} was expected: {source}",
        contents.revision
    );
    contents.are_restored_as(&Contents::of(copy, 0).await?)?;
    contents.have_leases(copy, TTL).await
}

/// A time without a zone is refused at once, and a revision after the end starts no cluster.
async fn refusals(cx: &Ctx, archive: &Archive<'_>, end: i64) -> Result<()> {
    let late = cx.cluster("too-late");
    let mut manifest = late.manifest(1);
    manifest["spec"]["bootstrap"] = json!({ "restore": archive.restore(&json!({ "time": "2027-01-01T03:00:00" })) });
    let said = cx.kubectl.refused(&["apply", "-f", "-"], Some(&manifest)).await?;
    ensure!(said.contains("zone") && said.contains("03:00:00Z"), "{said}");

    steps::apply_restore(&late, 1, &archive.restore(&json!({ "revision": 9999 }))).await?;
    let said = late.says("Ready", &format!("revision {end} "), secs(120)).await?;
    cx.step(format!("too-late: {said}"));
    let status = steps::status(&late).await?;
    ensure!(
        status["clusterID"].is_null() && steps::condition(&status, "Ready")["status"] == "False",
        "{status}"
    );
    Ok(())
}

/// The archiver stops with its cluster, starts with it, and is deleted with `spec.continuous`.
async fn stops(plugin: &Plugin<'_>, demo: &Cluster<'_>, archive: &Archive<'_>) -> Result<()> {
    let (kubectl, schedule) = (&demo.cx.kubectl, archive.name());
    let is_gone = async |replicas: Value| {
        until("the archiver to stop", secs(120), async || {
            ensure!(archive.pods().await?.is_empty(), "it has a pod");
            let deployment = kubectl.get(&format!("deployment/{schedule}-archiver")).await?;
            let found = &deployment.unwrap_or_default()["spec"]["replicas"];
            ensure!(*found == replicas, "its Deployment has {found} replicas");
            Ok(())
        })
        .await
    };
    plugin.tell("hibernate demo").await?;
    is_gone(json!(0)).await?;
    archive.reports(&json!("False")).await?;
    plugin.tell("wake demo").await?;
    archive.reports(&json!("True")).await?;
    demo.cx.step("kubectl patch the schedule: no spec.continuous");
    let patch = r#"{"spec":{"continuous":null}}"#;
    kubectl
        .run(&["patch", "etcdbackupschedule", &schedule, "--type=merge", "-p", patch])
        .await?;
    is_gone(Value::Null).await?;
    archive.reports(&Value::Null).await
}
