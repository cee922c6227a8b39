//! Each command of `kubectl muster` against a real cluster, as a user types it.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{object, volume};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::volumes::delete_volumes;
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "plugin",
    "each command of kubectl muster, under writes: clients do not notice a new leader, a snapshot or a defragmentation",
    plugin
)
.every_version()
.within(900)];

async fn plugin(cx: &Ctx) -> Result<()> {
    let plugin = Plugin::new(cx)?;
    let cluster = cx.cluster("demo");
    let settled = cluster.create(3).await?;
    cluster.reported(&settled).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    look(&plugin).await?;
    lead(&plugin, &cluster).await?;
    save(&plugin).await?;
    plugin.tell("defrag demo --force").await?;
    replace(&plugin, &cluster).await?;
    cluster.converged(3, secs(120)).await?;
    let report = writer.finish(&cluster).await?;
    ensure!(report.longest_gap < secs(5), "{report:?}");
    back_up(&plugin).await?;
    copy(&plugin).await?;
    sleep_and_renew(&plugin, &cluster).await?;
    recover(&plugin, &cluster).await?;
    trouble(&plugin).await?;
    missing_backup(&plugin).await
}

/// Restores the local snapshot file as another cluster.
async fn copy(plugin: &Plugin<'_>) -> Result<()> {
    let copy = plugin.cx.cluster("copy");
    let mut manifest = copy.manifest(1);
    manifest["spec"]["bootstrap"] = json!({ "restore": { "fromFile": true } });
    plugin.cx.kubectl.apply(&manifest).await?;
    plugin.tell("restore copy demo.snapshot").await?;
    copy.converged(1, secs(120)).await?;
    copy.check_data("before").await?;
    let again = plugin.run("restore copy demo.snapshot").await?;
    let said = String::from_utf8_lossy(&again.stderr);
    ensure!(
        again.status.code() == Some(1) && said.contains("already bootstrapped"),
        "{said}"
    );
    Ok(())
}

/// Hibernates and wakes the cluster, and then replaces one member.
async fn sleep_and_renew(plugin: &Plugin<'_>, cluster: &Cluster<'_>) -> Result<()> {
    plugin.tell("hibernate demo").await?;
    until("no pods", secs(120), async || {
        let left = cluster.pods().await?.len();
        ensure!(left == 0, "{left} pods");
        Ok(())
    })
    .await?;
    plugin.tell("wake demo").await?;
    let before = cluster.converged(3, secs(180)).await?;
    cluster.reported(&before).await?;
    let plan = plugin.unconfirmed("replace demo 1").await?;
    ensure!(plan.contains("PVC data-demo-1"), "{plan}");
    let watch = plugin.watch("status demo --watch")?;
    plugin.tell("replace demo 1 --yes").await?;
    until("another member on seat 1", secs(180), async || {
        let after = cluster.converged(3, secs(5)).await?;
        let seat = cluster.seat(1);
        ensure!(
            after.members.get(&seat) != before.members.get(&seat),
            "it is still the old one"
        );
        Ok(())
    })
    .await?;
    let seen = watch.end().await?;
    ensure!(seen.contains("3 of 3 ready") && seen.contains("2 of 3 ready"), "{seen}");
    cluster.check_data("before").await
}

/// A manual backup to the schedule's store.
async fn back_up(plugin: &Plugin<'_>) -> Result<()> {
    let refusal = plugin.run("backup demo").await?;
    let said = String::from_utf8_lossy(&refusal.stderr);
    ensure!(
        refusal.status.code() == Some(1) && said.contains("no EtcdBackupSchedule"),
        "{said}"
    );
    plugin.cx.kubectl.apply(&volume("1Gi")).await?;
    let template = json!({ "clusterName": "demo", "store": { "claimName": "backups" } });
    let schedule = json!({ "schedule": "0 0 1 1 *", "template": template });
    let schedule = object("EtcdBackupSchedule", "yearly", schedule);
    plugin.cx.kubectl.apply(&schedule).await?;
    let said = plugin.tell("backup demo").await?;
    ensure!(said.contains("revision"), "{said}");
    let select = "get etcdbackups --selector=etcd.etcd.io/backup-schedule=yearly --output=name";
    let selected = plugin.cx.kubectl.run_line(select).await?;
    ensure!(selected.contains("yearly-now-"), "{selected}");
    let wide = plugin.tell("status -o wide").await?;
    ensure!(wide.contains("LAST BACKUP"), "{wide}");
    let clusters: Value = serde_json::from_str(&plugin.tell("status -o json").await?)?;
    ensure!(clusters[0]["lastBackup"]["name"].is_string(), "{clusters}");
    Ok(())
}

/// Deletes two of three volumes, and recovers the cluster from the third.
async fn recover(plugin: &Plugin<'_>, cluster: &Cluster<'_>) -> Result<()> {
    let before = cluster.converged(3, secs(60)).await?;
    let refusal = plugin.run("recover demo --yes").await?;
    let said = String::from_utf8_lossy(&refusal.stderr);
    ensure!(
        refusal.status.code() == Some(1) && said.contains("nothing needs recovering"),
        "{said}"
    );
    delete_volumes(cluster, &[0, 2]).await?;
    until("the seat that is left to be found", secs(90), async || {
        let plan = plugin.unconfirmed("recover demo").await?;
        ensure!(plan.contains("from the data of demo-1"), "{plan}");
        Ok(())
    })
    .await?;
    plugin.cx.watch.recovered(cluster.name());
    plugin.tell("recover demo --yes").await?;
    let after = cluster.converged(3, secs(180)).await?;
    ensure!(after.cluster_id != before.cluster_id, "it is the old cluster still");
    cluster.check_data("before").await
}

/// The read-only commands, on a healthy cluster.
async fn look(plugin: &Plugin<'_>) -> Result<()> {
    let all = plugin.tell("status").await?;
    ensure!(all.contains("demo") && all.contains("Ready"), "{all}");
    for seat in plugin.seats().await? {
        ensure!(
            seat["phase"] == "Voter" && seat["etcd"]["databaseBytes"].is_u64(),
            "{seat}"
        );
    }
    let yaml: Value = serde_saphyr::from_str(&plugin.tell("status demo -o yaml").await?)?;
    ensure!(yaml["seats"][2]["name"] == "demo-2", "{yaml}");
    let script = plugin.tell("completion bash").await?;
    ensure!(script.contains("promote-leader"), "{script}");
    let members = plugin.tell("members demo").await?;
    ensure!(
        members.matches("demo-").count() >= 3 && members.contains("Leader"),
        "{members}"
    );
    let why = plugin.tell("why demo").await?;
    ensure!(why.contains("is not waiting for anything"), "{why}");
    // Only the agent's own answer has the duration.
    let seat = plugin.tell("why demo 1").await?;
    ensure!(seat.contains("demo-1: Voter, Serving, for "), "{seat}");
    let events = plugin.tell("events demo").await?;
    ensure!(events.contains("Formed"), "{events}");
    let health = plugin.tell("etcdctl demo -- endpoint health --cluster").await?;
    ensure!(health.matches("is healthy").count() == 3, "{health}");
    let list = plugin.tell("etcdctl demo member list").await?;
    ensure!(list.contains("demo-2"), "{list}");
    let wrong = plugin.run("etcdctl demo -- get").await?;
    ensure!(wrong.status.code() == Some(128), "{wrong:?}");
    let doctor = plugin.run("doctor demo").await?;
    // Some versions of etcd have an advisory.
    ensure!(matches!(doctor.status.code(), Some(0 | 3)), "{doctor:?}");
    Ok(())
}

async fn lead(plugin: &Plugin<'_>, cluster: &Cluster<'_>) -> Result<()> {
    let next = (cluster.leader().await? + 1) % 3;
    plugin.tell(&format!("promote-leader demo {next}")).await?;
    let leader = cluster.leader().await?;
    ensure!(leader == next, "seat {leader} leads, not {next}");
    Ok(())
}

/// Restarts the cluster, and waits until all pods are replaced.
async fn replace(plugin: &Plugin<'_>, cluster: &Cluster<'_>) -> Result<()> {
    let before: BTreeSet<_> = cluster.pods().await?.into_values().map(|pod| pod.uid).collect();
    plugin.tell("restart demo").await?;
    until("other pods", secs(240), async || {
        let pods = cluster.pods().await?;
        let left = pods.values().filter(|pod| before.contains(&pod.uid)).count();
        ensure!(
            left == 0 && pods.len() == 3,
            "{left} of {} pods are those from before",
            pods.len()
        );
        Ok(())
    })
    .await
}

/// The commands that write files: `snapshot` and `report`.
async fn save(plugin: &Plugin<'_>) -> Result<()> {
    let said = plugin.tell("snapshot demo demo.snapshot").await?;
    ensure!(said.contains("hash verified"), "{said}");
    let again = plugin.run("snapshot demo demo.snapshot").await?;
    ensure!(again.status.code() == Some(1), "a file was replaced: {again:?}");
    plugin.tell("report demo --file demo.tar.gz").await?;
    ensure!(plugin.folder.join("demo.tar.gz").exists(), "there is no report");
    Ok(())
}

/// `why` leads with the missing backup from the start, whatever the pods report meanwhile.
async fn missing_backup(plugin: &Plugin<'_>) -> Result<()> {
    let cx = plugin.cx;
    let mut orphan = cx.cluster("orphan").manifest(1);
    orphan["spec"]["bootstrap"] = json!({ "restore": { "backupName": "absent" } });
    cx.step("kubectl apply orphan, whose EtcdBackup does not exist");
    cx.kubectl.apply(&orphan).await?;
    let why = plugin.tell("why orphan").await?;
    let command = format!("kubectl get etcdbackups.etcd.etcd.io -n {}", cx.namespace);
    ensure!(
        why.starts_with("orphan: RestoreHeldUp") && why.contains(&command),
        "{why}"
    );
    Ok(())
}

/// The commands, on a cluster whose pod cannot be scheduled.
async fn trouble(plugin: &Plugin<'_>) -> Result<()> {
    let cx = plugin.cx;
    let mut stuck = cx.cluster("stuck").manifest(1);
    stuck["spec"]["podTemplate"] = json!({ "spec": { "nodeSelector": { "example.com/nowhere": "yes" } } });
    cx.step("kubectl apply stuck, whose pod fits on no node");
    cx.kubectl.apply(&stuck).await?;
    until("advice", secs(60), async || {
        let why = plugin.tell("why stuck").await?;
        ensure!(why.contains("Unschedulable") && why.contains("What to do:"), "{why}");
        Ok(())
    })
    .await?;
    let doctor = plugin.run("doctor stuck").await?;
    ensure!(doctor.status.code() == Some(4), "{doctor:?}");
    let refusal = plugin.run("defrag stuck").await?;
    let said = String::from_utf8_lossy(&refusal.stderr);
    ensure!(
        refusal.status.code() == Some(1) && said.contains("stuck-0 is not ready"),
        "{said}"
    );
    Ok(())
}
