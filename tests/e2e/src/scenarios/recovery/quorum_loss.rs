//! Damaged data and lost quorums: the cluster recovers by itself, or reports the command that an administrator must run.

use std::fs::OpenOptions;
use std::io::{Seek as _, SeekFrom, Write as _};
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use muster_test_support::written;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{etcd_of, has_event};
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "corrupt-minority",
        "one seat's log is damaged: its data is set aside, and it joins again",
        corrupt
    ),
    scenario!(
        Hard,
        "quorum-lost",
        "two of three members hang, which is reported; the cluster recovers by itself when they return",
        lost_for_a_while
    ),
    scenario!(
        Hard,
        "quorum-lost-for-good",
        "two of three lose their volumes: nothing is forced until an administrator recovers the cluster from the third",
        lost_for_good
    )
    .every_version()
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "three-of-five-lost",
        "three of five lose their volumes, including the founder: an administrator recovers the cluster from a survivor",
        three_of_five
    ),
    scenario!(
        Hard,
        "majority-given-up",
        "an administrator recovers the cluster from a member that is cut off; the old majority then joins it",
        given_up
    ),
    scenario!(
        Hard,
        "majority-given-up-by-force",
        "the same by kubectl muster recover: it refuses while others have a quorum, and does it with --force",
        by_force
    ),
    scenario!(
        Hard,
        "every-volume-lost",
        "all volumes are lost: no cluster is bootstrapped, and the command in the status starts an empty one",
        every_volume
    ),
];

async fn corrupt(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    damage_log(&cluster, 2)?;
    until("another member on seat 2", secs(180), async || {
        let after = cluster.converged(3, secs(5)).await?;
        ensure!(
            after.members.get(&cluster.seat(2)) != before.members.get(&cluster.seat(2)),
            "it is still the old one"
        );
        Ok(())
    })
    .await?;
    let after = cluster.converged(3, secs(30)).await?;
    for seat in [0, 1] {
        let name = cluster.seat(seat);
        ensure!(
            after.members.get(&name) == before.members.get(&name),
            "{name} is another member: {before:?}, {after:?}"
        );
    }
    let archives = procs_root(&cluster, 2)?.join("var/lib/etcd/archive");
    let kept = std::fs::read_dir(&archives).with_context(|| archives.display().to_string())?;
    ensure!(kept.count() > 0, "the damaged data was not kept");
    writer.finish(&cluster).await?;
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

/// Overwrites the middle of a running member's log, and kills it.
fn damage_log(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let process = etcd_of(cluster, seat)?;
    let logs = process.folder().join("root/var/lib/etcd/data/member/wal");
    let log = std::fs::read_dir(&logs)?
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.extension().is_some_and(|extension| extension == "wal"))
        .min()
        .context("no log")?;
    // Opened first, because the path is gone once the process has exited.
    let mut file = OpenOptions::new().write(true).open(&log)?;
    process.signal(Signal::KILL)?;
    cluster
        .cx
        .step(format!("the log of {} is overwritten", cluster.seat(seat)));
    file.seek(SeekFrom::Start(1024))?;
    file.write_all(&[0xa5; 64])?;
    Ok(())
}

fn procs_root(cluster: &Cluster<'_>, seat: u32) -> Result<std::path::PathBuf> {
    Ok(etcd_of(cluster, seat)?.folder().join("root"))
}

async fn lost_for_a_while(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    for seat in [1, 2] {
        cx.fault_at_end(&format!("cont {} etcd", cluster.path(seat)));
        cx.fault(&format!("stop {} etcd", cluster.path(seat))).await?;
    }
    says_that_the_quorum_is_lost(&cluster).await?;
    for seat in [1, 2] {
        cx.fault(&format!("cont {} etcd", cluster.path(seat))).await?;
    }
    let after = cluster.converged(3, secs(120)).await?;
    ensure!(after == before, "the membership changed: {before:?} became {after:?}");
    until("the condition QuorumLost to go", secs(60), async || {
        let status = condition(&cluster, "QuorumLost").await?;
        ensure!(status.is_none_or(|it| it["status"] == "False"), "it is still set");
        is_available(&cluster, "True").await
    })
    .await?;
    writer.finish(&cluster).await?;
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

async fn lost_for_good(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    tokio::time::sleep(secs(3)).await;
    let lost = Instant::now();
    delete_volumes(&cluster, &[1, 2]).await?;
    let early = writer.stop(lost).await?;
    says_that_the_quorum_is_lost(&cluster).await?;
    holds("seat 0 alone, readable and as it was", secs(20), async || {
        let pod = cluster.pod(0).await?;
        ensure!(pod.restarts_of("etcd") == 0, "etcd of seat 0 restarted");
        let address = pod.client_address().context("seat 0 has no address")?;
        let kept = cx.world.etcd.range(&address, "data/before/", false).await?.len();
        ensure!(kept == 20, "{kept} of 20 keys are readable");
        ensure!(
            cx.world.etcd.view(&address).await?.members.len() == 3,
            "a member was removed without a quorum"
        );
        for seat in [1, 2] {
            let Some(address) = cluster.pod(seat).await?.client_address() else {
                continue;
            };
            ensure!(
                cx.world.etcd.status(&address).await.is_err(),
                "etcd serves on an empty volume of seat {seat}"
            );
        }
        Ok(())
    })
    .await?;
    go_on_from(&cluster, 0).await?;
    let after = cluster.converged(3, secs(180)).await?;
    ensure!(after.cluster_id != before.cluster_id, "it is the old cluster still");
    cluster.check_data("before").await?;
    let left = cx
        .world
        .etcd
        .range(&cluster.address(0).await?, written::PREFIX, true)
        .await?;
    written::nothing_is_lost(&early, &left)?;
    cx.note(format!("{} writes from before the loss are there", early.len()));
    let writer = Writer::start(&cluster).await?;
    writer.finish(&cluster).await?;
    cluster.reported(&after).await
}

/// Requests a recovery from this seat, as docs/troubleshooting/disaster-recovery.md describes.
pub(super) async fn go_on_from(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let outage = outage(cluster, seat).await?;
    cluster.cx.watch.recovered(cluster.name());
    cluster
        .cx
        .step(format!("a person orders to go on from {}", cluster.seat(seat)));
    let order = json!({ "data": { "recover": outage } }).to_string();
    let record = format!("{}-birth", cluster.name());
    let patch = ["patch", "configmap", &record, "--type", "merge", "-p", &order];
    cluster.cx.kubectl.run(&patch).await.map(drop)
}

/// Waits until a seat reports the loss of its quorum; returns the outage's name.
pub(super) async fn outage(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    until("a name for the outage", secs(60), async || {
        let status = cluster.seat_status(seat).await?;
        let outage = status["outage"].as_str().context("there is none")?;
        Ok(outage.to_owned())
    })
    .await
}

async fn three_of_five(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(5).await?;
    cluster.put_data("before").await?;
    delete_volumes(&cluster, &[0, 1, 3]).await?;
    go_on_from(&cluster, 4).await?;
    // Seat 2 still has the old cluster's data when it joins.
    let after = cluster.converged(5, secs(240)).await?;
    ensure!(after.cluster_id != before.cluster_id, "it is the old cluster still");
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

/// Creates a cluster with some data, and cuts off seat 2; returns the members and the cut.
async fn cut_off(cluster: &Cluster<'_>) -> Result<(Settled, String)> {
    let cx = cluster.cx;
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    cluster.lead_from(0).await?;
    let cut = format!("{} {}", cluster.end(&[2]), cluster.end(&[0, 1]));
    cx.fault_at_end(&format!("heal {cut}"));
    cx.fault(&format!("cut {cut}")).await?;
    // The agent of seat 2 restarts its etcd once, which renames the outage. A follower's agent reads the birth record 30 s after the
    // last member has joined, and would withdraw a claim that it found.
    tokio::time::sleep(secs(35)).await;
    Ok((before, cut))
}

async fn by_force(cx: &Ctx) -> Result<()> {
    let (plugin, cluster) = (Plugin::new(cx)?, cx.cluster("demo"));
    let (before, cut) = cut_off(&cluster).await?;
    outage(&cluster, 2).await?;
    let refused = plugin.run("recover demo --from 2 --yes").await?;
    let said = String::from_utf8_lossy(&refused.stderr);
    ensure!(
        refused.status.code() == Some(1) && said.contains("has a quorum"),
        "{said}"
    );
    ensure!(
        !cluster.birth().await?.contains_key("recover"),
        "it was ordered all the same"
    );
    cx.watch.recovered(cluster.name());
    plugin.tell("recover demo --from 2 --yes --force").await?;
    cx.fault(&format!("heal {cut}")).await?;
    let after = cluster.converged(3, secs(180)).await?;
    ensure!(after.cluster_id != before.cluster_id, "the old majority is back");
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

async fn given_up(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let (before, cut) = cut_off(&cluster).await?;
    go_on_from(&cluster, 2).await?;
    let alone = cluster.address(2).await?;
    until("seat 2 alone, as another cluster", secs(60), async || {
        let view = cx.world.etcd.view(&alone).await?;
        ensure!(view.cluster_id != before.cluster_id, "it is the old cluster still");
        Ok(())
    })
    .await?;
    cx.fault(&format!("heal {cut}")).await?;
    let after = cluster.converged(3, secs(180)).await?;
    ensure!(after.cluster_id != before.cluster_id, "the old majority is back");
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

async fn every_volume(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    delete_volumes(&cluster, &[0, 1, 2]).await?;
    let message = until("Stalled, as the cluster is lost", secs(120), async || {
        let condition = condition(&cluster, "Stalled").await?.context("no such condition")?;
        ensure!(
            condition["status"] == "True" && condition["reason"] == "ClusterLost",
            "it is {condition}"
        );
        Ok(condition["message"].as_str().unwrap_or_default().to_owned())
    })
    .await?;
    cx.note(format!("Stalled: {message}"));
    has_event(cx, "ClusterLost").await?;
    holds("no cluster on the empty volumes", secs(10), async || {
        for pod in cluster.pods().await?.values() {
            let Some(address) = pod.client_address() else { continue };
            ensure!(
                cx.world.etcd.status(&address).await.is_err(),
                "etcd serves on the empty volume of {}",
                pod.name
            );
        }
        Ok(())
    })
    .await?;
    let (_, command) = message.split_once("kubectl ").context("the message names no command")?;
    cx.step(format!("kubectl {command}"));
    let words: Vec<_> = command.split_whitespace().map(|word| word.trim_matches('\'')).collect();
    cx.watch.given_up(cluster.name());
    cx.kubectl.run(&words).await?;
    let after = cluster.converged(3, secs(120)).await?;
    ensure!(after.cluster_id != before.cluster_id, "the lost cluster's ID again");
    let address = cluster.address(0).await?;
    let found = cx.world.etcd.range(&address, "data/before/", true).await?;
    ensure!(found.is_empty(), "the new store is not empty: {found:?}");
    cluster.reported(&after).await
}

async fn says_that_the_quorum_is_lost(cluster: &Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    let message = until("the condition QuorumLost", secs(90), async || {
        let condition = condition(cluster, "QuorumLost").await?.context("no such condition")?;
        ensure!(condition["status"] == "True", "it is {condition}");
        Ok(condition["message"].as_str().unwrap_or_default().to_owned())
    })
    .await?;
    cx.note(format!("QuorumLost: {message}"));
    ensure!(message.contains(' '), "it has no message");
    is_available(cluster, "False").await?;
    has_event(cx, "QuorumLost").await
}

/// Checks the condition that says whether a quorum serves.
async fn is_available(cluster: &Cluster<'_>, wanted: &str) -> Result<()> {
    let available = condition(cluster, "Available")
        .await?
        .context("no condition Available")?;
    ensure!(available["status"] == wanted, "{available}");
    Ok(())
}

async fn condition(cluster: &Cluster<'_>, kind: &str) -> Result<Option<Value>> {
    let object = cluster.object().await?.context("no EtcdCluster")?;
    let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
    Ok(conditions.into_iter().find(|condition| condition["type"] == kind))
}
