//! Rollbacks in place of a cluster with TLS, authentication and users, while each member gets writes.

mod api_server;
mod users;

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use etcd_client::{DeleteOptions, WatchOptions};
use serde_json::json;

use super::stores::old_watchers_are_told;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::contents::Contents;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::rollback::{order, phase};
use crate::scenarios::shared::steps::{self, etcd_of};
use crate::scenarios::shared::writers::{self, Switch, Write};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "rollback",
        "rollbacks in place under writes, by the plugin and by annotation without the operator: only the data changes",
        in_place
    )
    .alone()
    .within(600),
    scenario!(
        Hard,
        "rollback-memory",
        "a memory limit that leaves no room for etcdutl fails the rollback, and etcd keeps serving",
        without_memory
    ),
    scenario!(
        Hard,
        "rollback-apiserver",
        "a namespace is deleted by mistake; after a rollback to the second before, the running API server has every object again",
        api_server::deleted_namespace
    )
    .alone(),
];

/// A key that is written after the target of the first rollback.
const MISTAKE: &str = "data/written-by-mistake";

async fn in_place(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo").with_tls());
    users::create(&demo).await?;
    let archive = Archive::apply(&demo, secs(1)).await?;
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;
    demo.put_data("before").await?;
    let target = Contents::of(&demo, 0).await?;

    cx.step("the mistake: keys are deleted, and another is written");
    let mut client = demo.client().await?;
    let all = DeleteOptions::new().with_prefix();
    client.delete("data/before/", Some(all)).await?;
    client.put(MISTAKE, "", None).await?;
    let present = Contents::of(&demo, 0).await?;
    let (applications, _) = futures::try_join!(users::change(&demo), steps::back_up(&demo, "present"))?;
    let first_timeline = present.stored_in(&archive).await?;
    let identity = identity(cx).await?;
    unreachable(&plugin, &demo, &present).await?;

    let mut watch = client.watch("data/", Some(WatchOptions::new().with_prefix())).await?;
    let by_plugin = async {
        let line = format!("rollback demo --to {}", target.revision);
        let plan = plugin.unconfirmed(&line).await?;
        ensure!(plan.contains(&format!("revision {}", target.revision)), "{plan}");
        plugin.tell(&format!("{line} --yes")).await.map(drop)
    };
    let switch = roll_back(&demo, &target, by_plugin).await?;
    cx.step("the watch has ended, and cannot resume");
    let ends = async { while let Ok(Some(_)) = watch.message().await {} };
    tokio::time::timeout(secs(10), ends)
        .await
        .context("the watch is open")?;
    old_watchers_are_told(&demo, switch.last_revision + 1).await?;
    applications.are_as_before().await?;
    for seat in 0..3 {
        let folder = etcd_of(&demo, seat)?.folder().join("root/var/lib/etcd/archive");
        let is_kept = has_database_with(&folder, MISTAKE).with_context(|| demo.seat(seat))?;
        ensure!(is_kept, "{} has not archived its data", demo.seat(seat));
    }
    let second_timeline = Contents::of(&demo, 0).await?.stored_in(&archive).await?;
    ensure!(second_timeline["id"] != first_timeline["id"], "{second_timeline}");

    roll_back(&demo, &present, without_the_operator(&demo)).await?;
    applications.are_as_before().await?;
    let now = self::identity(cx).await?;
    ensure!(now == identity, "{identity:?} became {now:?}");
    Contents::of(&demo, 0).await?.stored_in(&archive).await?;
    archive.reports(&json!("True")).await
}

async fn without_memory(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    let mut manifest = demo.manifest(1);
    manifest["spec"]["resources"] = json!({ "requests": { "memory": "50Mi" }, "limits": { "memory": "50Mi" } });
    cx.kubectl.apply(&manifest).await?;
    demo.converged(1, secs(120)).await?;
    steps::back_up(&demo, "earlier").await?;
    demo.put_data("later").await?;
    let (process, present) = (etcd_of(&demo, 0)?.pid, Contents::of(&demo, 0).await?);
    let order = order(&demo, "backup=earlier").await?;
    let said = phase(&demo, &order, &["Failed", "Completed"]).await?.to_string();
    ensure!(said.contains("the limit is 50 MiB"), "{said}");
    cx.note(said);
    let serves = etcd_of(&demo, 0)?.pid == process && Contents::of(&demo, 0).await?.keys == present.keys;
    ensure!(serves, "etcd was restarted, or its data has changed");
    demo.put_data("afterwards").await.map(drop)
}

/// What a rollback must keep: the UIDs of the cluster's objects, and the CA.
async fn identity(cx: &Ctx) -> Result<[String; 2]> {
    let uids = "get etcdclusters,services,persistentvolumeclaims -o jsonpath={.items[*].metadata.uid}";
    let authority = r"get secret demo-client-tls -o jsonpath={.data.ca\.crt}";
    Ok([cx.kubectl.run_line(uids).await?, cx.kubectl.run_line(authority).await?])
}

/// A revision that was never written: the plugin refuses it, and by annotation it fails. etcd does not stop for either.
async fn unreachable(plugin: &Plugin<'_>, demo: &Cluster<'_>, present: &Contents) -> Result<()> {
    let processes = || {
        (0..3)
            .map(|seat| Ok(etcd_of(demo, seat)?.pid))
            .collect::<Result<Vec<_>>>()
    };
    let (before, nearest) = (processes()?, format!("revision {} ", present.revision));
    let refused = plugin.run("rollback demo --to 999999 --yes").await?;
    let said = String::from_utf8_lossy(&refused.stderr);
    ensure!(refused.status.code() == Some(1) && said.contains(&nearest), "{said}");
    let order = order(demo, "to=999999").await?;
    let said = phase(demo, &order, &["Failed"]).await?.to_string();
    ensure!(said.contains(&nearest), "{said}");
    ensure!(processes()? == before, "etcd was restarted");
    let now = Contents::of(demo, 0).await?;
    ensure!(
        (&now.cluster_id, &now.keys) == (&present.cluster_id, &present.keys),
        "{present:?} became {now:?}"
    );
    Ok(())
}

/// Undoes the first rollback. The operator stops as soon as it has begun, and another one takes over.
async fn without_the_operator(demo: &Cluster<'_>) -> Result<()> {
    let order = order(demo, "backup=present").await?;
    phase(demo, &order, &["Preparing", "Switching"]).await?;
    demo.cx.stop_operator().await?;
    let left = steps::status(demo).await?["rollback"].take();
    ensure!(left["phase"] != "Completed", "the operator stopped too late: {left}");
    until("the agents to switch by themselves", secs(180), async || {
        let id = &Contents::of(demo, 0).await?.cluster_id;
        ensure!(!order.contains(id), "cluster {id} still serves");
        Ok(())
    })
    .await?;
    demo.cx.start_operator().await?;
    phase(demo, &order, &["Completed"]).await.map(drop)
}

/// Runs `rollback` under writes. Each member must then hold the target, and what the new cluster acknowledged.
async fn roll_back(
    demo: &Cluster<'_>,
    target: &Contents,
    rollback: impl Future<Output = Result<()>>,
) -> Result<Switch> {
    let old = Contents::of(demo, 0).await?.cluster_id;
    demo.cx.watch.replaced(demo.name());
    let work = async {
        rollback.await?;
        steps::ready(demo, 3).await
    };
    let (status, writes) = writers::during(demo, work).await?;
    let new = status["clusterID"].as_str().unwrap_or_default();
    let switch = writers::switch(&writes, &old, new)?;
    let (source, seconds) = (&status["restoredFrom"], switch.outage.as_secs_f64());
    demo.cx
        .note(format!("to {}: no writes for {seconds:.1} s", source["source"]));
    ensure!(
        source["revision"] == target.revision && status["rollback"]["phase"] == "Completed",
        "revision {} was the target: {status}",
        target.revision
    );
    for seat in 0..3 {
        let mut now = Contents::of(demo, seat).await?;
        let is_lost = |write: &&Write| write.cluster_id == new && !now.keys.contains_key(&write.key);
        let lost = writes.iter().find(is_lost);
        ensure!(lost.is_none(), "{} lacks {lost:?}", demo.seat(seat));
        // A write of the old cluster without an acknowledgement can have a higher revision, but only a little.
        let is_new = |revision: i64| revision > switch.last_revision + 1000;
        now.keys
            .retain(|key, entry| !(key.starts_with(writers::PREFIX) && is_new(entry.modified)));
        target.are_restored_as(&now).with_context(|| demo.seat(seat))?;
    }
    Ok(switch)
}

/// True if a file `db` below the folder has this key.
fn has_database_with(folder: &Path, key: &str) -> Result<bool> {
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        let has_it = if path.is_dir() {
            has_database_with(&path, key)?
        } else {
            path.ends_with("db") && String::from_utf8_lossy(&std::fs::read(&path)?).contains(key)
        };
        if has_it {
            return Ok(true);
        }
    }
    Ok(false)
}
