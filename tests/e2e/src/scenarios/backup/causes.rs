//! Backups and restores that wait: the status has the cause, and its advice works.

use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

use super::stores::credentials;
use crate::bed::Bed;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{SECRET_KEY, object, secret};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{apply_restore, back_up, patch, ready, reason, revision, store};
use crate::scenarios::shared::{tls, users};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "archive-causes",
        "a wrong S3 key is named within a minute; a quiet cluster is restored to a moment ago, and rolled back to a relative time",
        archive
    )
    .within(600)
    .needs(&[Tool::Versitygw]),
    scenario!(
        Hard,
        "restore-advice",
        "a snapshot with authentication is restored under other names: too new for one cluster, with and without spec.auth",
        restores
    )
    .within(720),
];

async fn archive(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo"));
    demo.create(1).await?;
    let endpoint = Bed::find()?.call(&["s3", "up"]).await?;
    credentials(cx, "wrong").await?;
    let store = json!({
        // The bucket outlives the namespace.
        "url": format!("s3://backups/{}", Timestamp::now().as_second()), "secretName": "s3",
        "settings": { "AWS_ENDPOINT": endpoint, "AWS_REGION": "us-east-1" },
    });
    let mut schedule = schedule("demo", &store);
    schedule["spec"]["continuous"] = json!({ "interval": "1s" });
    let start = Instant::now();
    cx.kubectl.apply(&schedule).await?;
    let said = reason(&demo, "Archiving", "ArchiveBehind", 75).await?;
    ensure!(said.contains("SignatureDoesNotMatch"), "{said}");
    cx.note(format!("after {:.0} s: {said}", start.elapsed().as_secs_f64()));
    credentials(cx, SECRET_KEY).await?;
    reason(&demo, "Archiving", "Archiving", 180).await?;

    demo.put_data("before").await?;
    let kept = revision(&demo).await?;
    tokio::time::sleep(secs(5)).await;
    let (quiet, since) = (Timestamp::now(), Instant::now());
    let source = format!("{}/demo", cx.namespace);
    let restore = json!({ "store": store, "latestOf": source, "until": { "time": quiet.to_string() } });
    let copy = cx.cluster("copy");
    apply_restore(&copy, 1, &restore).await?;
    copy.converged(1, secs(100)).await?;
    cx.note(format!("restored after {:.0} s", since.elapsed().as_secs_f64()));
    copy.check_data("before").await?;

    demo.put_data("after").await?;
    let lost = revision(&demo).await? - kept;
    let ago = since.elapsed().as_secs();
    let plan = plugin.unconfirmed(&format!("rollback demo --to -{ago}s")).await?;
    let plan = plan.split_whitespace().collect::<Vec<_>>().join(" ");
    let facts = [format!("Target: revision {kept},"), format!("so far: {lost})")];
    ensure!(facts.iter().all(|fact| plan.contains(fact)), "{facts:?}: {plan}");
    Ok(())
}

/// A schedule that is due once a year.
fn schedule(cluster: &str, store: &Value) -> Value {
    let spec = json!({ "schedule": "0 3 1 1 *", "template": { "clusterName": cluster, "store": store } });
    object("EtcdBackupSchedule", cluster, spec)
}

async fn restores(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo").with_tls());
    secret(cx, "demo-etcd-root", &json!({ "password": "old-password" })).await?;
    let mut manifest = users::manifest(&demo, 1, &[]);
    manifest["spec"]["version"] = json!(cx.world.versions.number("newest-3.6")?);
    cx.kubectl.apply(&manifest).await?;
    demo.converged(1, secs(120)).await?;
    users::auth_settled(&demo, true).await?;
    demo.put_data("before").await?;
    back_up(&demo, "once").await?;

    manifest["spec"]["size"] = json!(2);
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
    let (early, locked) = (cx.cluster("early").with_tls(), cx.cluster("locked").with_tls());
    futures::try_join!(
        too_new(&plugin, &early, manifest.clone()),
        locked_out(&plugin, &locked, manifest)
    )?;
    Ok(())
}

/// The cluster has a schedule, so a change of its minor version would wait for a backup if it had data.
async fn too_new(plugin: &Plugin<'_>, cluster: &Cluster<'_>, mut manifest: Value) -> Result<()> {
    let cx = cluster.cx;
    manifest["metadata"]["name"] = json!(cluster.name());
    manifest["spec"]["version"] = json!(cx.world.versions.number("newest-3.5")?);
    cx.kubectl.apply(&schedule(cluster.name(), &store())).await?;
    cx.kubectl.apply(&manifest).await?;
    let said = cluster.says("Ready", "set spec.version to ", secs(120)).await?;
    let why = plugin.tell(&format!("why {}", cluster.name())).await?;
    ensure!(
        why.contains("Set spec.version") && !why.contains("credentials"),
        "{why}"
    );
    let (_, rest) = said.split_once("set spec.version to ").context("no advice")?;
    patch(cluster, &json!({ "version": rest.split(' ').next() })).await?;
    ready(cluster, 2).await?;
    cluster.check_data("before").await?;

    let root = tls::secret(cx, &format!("{}-etcd-root", cluster.name())).await?;
    let log_in = async |password: &str| users::etcdctl(cluster, &format!("--user root:{password} get x")).await;
    log_in(str::from_utf8(&root["password"])?).await?;
    ensure!(log_in("old-password").await.is_err(), "the old password works");
    Ok(())
}

/// Without `spec.auth`, the agents leave the snapshot's users alone.
async fn locked_out(plugin: &Plugin<'_>, cluster: &Cluster<'_>, mut manifest: Value) -> Result<()> {
    manifest["metadata"]["name"] = json!(cluster.name());
    manifest["spec"].as_object_mut().context("no spec")?.remove("auth");
    cluster.cx.kubectl.apply(&manifest).await?;
    let said = until("the advice", secs(180), async || {
        let said = cluster.condition("Degraded").await?;
        ensure!(said.contains("root:PASSWORD"), "{said}");
        Ok(said)
    })
    .await?;
    plugin
        .follow(&said.replace("PASSWORD", "old-password"), "etcdctl")
        .await?;
    ready(cluster, 2).await.map(drop)
}
