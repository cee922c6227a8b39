//! Minor upgrades of etcd: the backup before one, and faults in the middle of one.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::etcd_versions::{ask_version, runs, versions};
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::backups::{object, volume};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{apply_version, has_event, patch, sleep_and_wake};
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{holds, secs, until};
use crate::world::SYSTEM;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "upgrade-backed-up",
        "an upgrade from 3.5 to 3.6 waits for a backup of the schedule; without a schedule it begins, with a warning",
        backed_up
    )
    .within(600)
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "upgrade-skips-backup",
        "the backup before an upgrade cannot finish, and the command in the status skips it",
        skips_its_backup
    ),
    scenario!(
        Hard,
        "half-way-to-3-6",
        "a cluster of 3.5 and 3.6 grows, shrinks, and loses a pod and a volume; its upgrade then continues although the operator and an agent die",
        half_way_to_3_6
    )
    .alone()
    .within(900),
    scenario!(Hard, "half-way-to-3-7", "the same with 3.6 and 3.7", half_way_to_3_7)
        .alone()
        .within(900),
    scenario!(
        Hard,
        "asleep-half-way",
        "a cluster hibernates in the middle of its upgrade to 3.7, and wakes with the new version and all data",
        asleep_half_way
    )
    .within(600),
];

async fn half_way_to_3_6(cx: &Ctx) -> Result<()> {
    half_way(cx, "newest-3.5", "newest-3.6").await
}

async fn half_way_to_3_7(cx: &Ctx) -> Result<()> {
    half_way(cx, "newest-3.6", "newest-3.7").await
}

async fn half_way(cx: &Ctx, from: &str, to: &str) -> Result<()> {
    let (from, to) = (cx.world.versions.number(from)?, cx.world.versions.number(to)?);
    let cluster = cx.cluster("demo");
    apply_version(&cluster, 3, Some(&from)).await?;
    let before = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    begin_upgrade(&cluster, &to).await?;
    for (size, by) in [(5, By::Patch), (3, By::StatefulSet)] {
        cluster.scale(size, by).await?;
        mixed(&cluster, &from).await?;
    }
    // A pod that comes back runs the new version, whatever it ran before.
    let old = mixed(&cluster, &from).await?;
    let other = (0..3).find(|seat| !old.contains(seat));
    let other = other.context("no seat of the new version")?;
    cx.step(format!(
        "seats {old:?} run {from}: another one loses its pod, and then its volume"
    ));
    let pod = format!("delete pod {}", cluster.seat(other));
    cx.kubectl.run_line(&pod).await?;
    cluster.converged(3, secs(120)).await?;
    delete_volumes(&cluster, &[other]).await?;
    let lost = before.members.get(&cluster.seat(other));
    until("another member on that seat", secs(180), async || {
        let after = cluster.converged(3, secs(5)).await?;
        ensure!(
            after.members.get(&cluster.seat(other)) != lost,
            "it is still the old one"
        );
        Ok(())
    })
    .await?;
    mixed(&cluster, &from).await?;
    patch(&cluster, &json!({ "podDisruptionBudget": null })).await?;
    cx.step("the operator's pod is deleted, and an agent killed");
    Kubectl::new(SYSTEM).run_line("delete pods --all --wait=false").await?;
    cx.fault(&format!("kill {} agent", cluster.path(other))).await?;
    runs(&cluster, &to).await?;
    cluster.ready_once_true(3).await?;
    let after = cluster.converged(3, secs(120)).await?;
    ensure!(after.cluster_id == before.cluster_id, "it is another cluster");
    writer.finish(&cluster).await?;
    cluster.check_data("before").await
}

/// Starts the upgrade of a cluster of three, and holds it after the first pod by blocking evictions.
async fn begin_upgrade(cluster: &Cluster<'_>, to: &String) -> Result<()> {
    ask_version(cluster, to).await?;
    until("the first pod of the new version", secs(120), async || {
        let versions = versions(cluster).await?;
        ensure!(versions.contains(to), "they run {versions:?}");
        Ok(())
    })
    .await?;
    patch(cluster, &json!({ "podDisruptionBudget": { "maxUnavailable": 0 } })).await?;
    cluster.converged(3, secs(60)).await.map(drop)
}

async fn asleep_half_way(cx: &Ctx) -> Result<()> {
    let (from, to) = (
        cx.world.versions.number("newest-3.6")?,
        cx.world.versions.number("newest-3.7")?,
    );
    let cluster = cx.cluster("demo");
    apply_version(&cluster, 3, Some(&from)).await?;
    let before = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    begin_upgrade(&cluster, &to).await?;
    mixed(&cluster, &from).await?;
    sleep_and_wake(&cluster, &before, By::Patch).await?;
    let versions = versions(&cluster).await?;
    ensure!(versions.iter().all(|runs| *runs == to), "they run {versions:?}");
    Ok(())
}

/// Waits until both versions run; returns the seats with the earlier one.
async fn mixed(cluster: &Cluster<'_>, from: &str) -> Result<Vec<u32>> {
    until("the status to name all versions", secs(20), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let told = object["status"]["seats"].as_array().into_iter().flatten();
        let version = |seat: &Value| Some((seat["name"].as_str()?.to_owned(), seat["version"].as_str()?.to_owned()));
        let told: BTreeMap<_, _> = told.filter_map(version).collect();
        let versions: Vec<_> = (0..5).map_while(|seat| told.get(&cluster.seat(seat))).collect();
        let seats = (0..).zip(&versions).filter(|(_, runs)| **runs == from);
        let seats: Vec<_> = seats.map(|(seat, _)| seat).collect();
        let known = versions.len() == 3 || versions.len() == 5;
        ensure!(
            known && !seats.is_empty() && seats.len() < versions.len() && versions.iter().all(|runs| !runs.is_empty()),
            "they run {versions:?}"
        );
        Ok(seats)
    })
    .await
}

async fn backed_up(cx: &Ctx) -> Result<()> {
    let (before, after) = (
        cx.world.versions.number("newest-3.5")?,
        cx.world.versions.number("newest-3.6")?,
    );
    let (cluster, alone) = (cx.cluster("demo"), cx.cluster("alone"));
    apply_version(&cluster, 3, Some(&before)).await?;
    apply_version(&alone, 1, Some(&before)).await?;
    cluster.converged(3, secs(180)).await?;
    alone.converged(1, secs(180)).await?;
    cluster.put_data("before").await?;
    cx.step("kubectl apply a schedule whose volume is not there");
    let schedule = json!({
        "schedule": "0 0 1 1 *",
        "template": { "clusterName": "demo", "store": { "claimName": "backups" } },
    });
    cx.kubectl
        .apply(&object("EtcdBackupSchedule", "yearly", schedule))
        .await?;

    ask_version(&cluster, &after).await?;
    until("the upgrade to wait for its backup", secs(60), async || {
        let said = cluster.condition("Ready").await?;
        ensure!(
            said.contains("EtcdBackupSchedule yearly has completed"),
            "Ready says {said:?}"
        );
        Ok(())
    })
    .await?;
    holds("no member of the new version", secs(15), async || {
        let versions = versions(&cluster).await?;
        ensure!(versions.iter().all(|runs| *runs == before), "they run {versions:?}");
        Ok(())
    })
    .await?;
    cx.step("the volume comes: so does the backup, and then the upgrade");
    cx.kubectl.apply(&volume("1Gi")).await?;
    runs(&cluster, &after).await?;
    let backups = cx.kubectl.get("etcdbackups").await?.context("no list")?;
    let items = backups["items"].as_array().context("no items")?;
    let snapshot = items.first().map(|backup| &backup["status"]["snapshot"]);
    let of_before = snapshot.is_some_and(|snapshot| snapshot["etcdVersion"] == before.as_str());
    ensure!(items.len() == 1 && of_before, "the backups are {backups}");
    cluster.converged(3, secs(120)).await?;
    cluster.check_data("before").await?;

    ask_version(&alone, &after).await?;
    runs(&alone, &after).await?;
    has_event(cx, "UpgradedWithoutBackup").await
}

async fn skips_its_backup(cx: &Ctx) -> Result<()> {
    let (cluster, versions) = (&cx.cluster("demo"), &cx.world.versions);
    let (before, after) = (&versions.number("newest-3.5")?, &versions.number("newest-3.6")?);
    apply_version(cluster, 1, Some(before)).await?;
    cluster.converged(1, secs(180)).await?;
    let template = json!({ "clusterName": cluster.name(), "store": { "claimName": "missing" } });
    let schedule = json!({ "schedule": "0 0 1 1 *", "template": template });
    cx.kubectl
        .apply(&object("EtcdBackupSchedule", "stuck", schedule))
        .await?;
    ask_version(cluster, after).await?;
    let said = cluster.says("Ready", "To skip the backup", secs(60)).await?;
    Plugin::new(cx)?.follow(&said, "annotate").await?;
    runs(cluster, after).await
}
