//! The backup samples, applied as docs/guides/backup.md describes.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::bed::Bed;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{SECRET_KEY, authority, completed, secret, volume};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "backup-samples",
    "the samples of a backup, a schedule and a restore, and a manual run of the schedule, as in docs/guides/backup.md",
    samples
)
.within(600)
.needs(&[Tool::Versitygw])];

async fn samples(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("etcd");
    cluster.create(1).await?;
    cluster.put_data("before").await?;
    let endpoint = Bed::find()?.call(&["s3", "up"]).await?;
    let keys = json!({
        "AWS_ACCESS_KEY_ID": "muster", "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "AWS_ENDPOINT": endpoint,
        // The gateway's only region. The Secret takes precedence over the settings.
        "AWS_REGION": "us-east-1", "ca.crt": authority(cx).await?,
    });
    secret(cx, "store-credentials", &keys).await?;
    let prefix = format!("backups/{}", cx.namespace);
    apply(cx, "backup.yaml", |text| text.replace("BUCKET", &prefix)).await?;
    completed(cx, "etcdbackup/once").await?;
    let shown = cx.kubectl.run_line("get etcdbackup once").await?;
    for column in ["PHASE", "SIZE", "REVISION", "DURATION", "KEY", "AGE", "Completed"] {
        ensure!(shown.contains(column), "no {column}: {shown}");
    }
    ensure!(shown.contains("Ki ") || shown.contains("Mi "), "no size: {shown}");
    cluster.says("BackedUp", "once", secs(20)).await?;

    cx.kubectl.apply(&volume("1Gi")).await?;
    apply(cx, "backup-schedule.yaml", str::to_owned).await?;
    until("Kubernetes' own CronJob", secs(20), async || {
        cx.kubectl.get("cronjob/nightly").await?.context("not there yet")
    })
    .await?;
    let first = at_once(cx, "first").await?;
    // Retention keeps only the newest backup of each day.
    let second = at_once(cx, "second").await?;
    until("the earlier backup of the day to go", secs(30), async || {
        let left = of_schedule(cx).await?;
        ensure!(left == [second.as_str()], "{left:?} are left; the first was {first}");
        Ok(())
    })
    .await?;

    apply(cx, "restore.yaml", str::to_owned).await?;
    let restored = cx.cluster("restored");
    restored.converged(3, secs(180)).await?;
    restored.check_data("before").await?;
    under_the_same_name(&cluster).await
}

/// A restore leaves existing data alone, and proceeds once that data is deleted.
async fn under_the_same_name(cluster: &Cluster<'_>) -> Result<()> {
    let cx = cluster.cx;
    cluster.put_data("after").await?;
    let backup = cx.kubectl.get("etcdbackup/once").await?.context("no EtcdBackup")?;
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["bootstrap"]["restore"] =
        json!({ "store": backup["spec"]["store"], "key": backup["status"]["snapshot"]["key"] });
    cx.step("the same name, over its data");
    cx.kubectl.run_line("delete etcdcluster etcd").await?;
    cx.kubectl.apply(&manifest).await?;
    cx.note(cluster.says("NotRestored", "data", secs(90)).await?);
    cluster.converged(1, secs(120)).await?;
    cluster.check_data("after").await?;
    cx.step("the same name, without its data");
    cx.kubectl.run_line("delete etcdcluster etcd").await?;
    cx.kubectl
        .run_line("delete persistentvolumeclaims,configmaps --selector etcd.etcd.io/cluster=etcd")
        .await?;
    cx.watch.given_up("etcd");
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(120)).await?;
    ensure!(
        cluster.check_data("after").await.is_err(),
        "it has what was written after the backup"
    );
    cluster.check_data("before").await
}

/// Applies a sample, with the changes that a user makes.
async fn apply(cx: &Ctx, name: &str, change: impl Fn(&str) -> String) -> Result<()> {
    cx.step(format!("kubectl apply -f deploy/samples/{name}"));
    let file = cx.world.bed.root().join("deploy/samples").join(name);
    let text = std::fs::read_to_string(&file).with_context(|| file.display().to_string())?;
    let manifest: Value = serde_saphyr::from_str(&change(&text))?;
    cx.kubectl.apply(&manifest).await.map(drop)
}

/// Runs the schedule now; returns the EtcdBackup's name.
async fn at_once(cx: &Ctx, job: &str) -> Result<String> {
    let before = of_schedule(cx).await?;
    cx.step("kubectl create job --from=cronjob/nightly");
    cx.kubectl
        .run(&["create", "job", job, "--from=cronjob/nightly"])
        .await?;
    let name = until("its EtcdBackup", secs(30), async || {
        let now = of_schedule(cx).await?;
        let new = now.into_iter().find(|name| !before.contains(name));
        new.context("not there yet")
    })
    .await?;
    completed(cx, &format!("etcdbackup/{name}")).await?;
    Ok(name)
}

/// The names of the schedule's EtcdBackups.
async fn of_schedule(cx: &Ctx) -> Result<Vec<String>> {
    let select = "get etcdbackups --selector=etcd.etcd.io/backup-schedule=nightly --output=name";
    let names = cx.kubectl.run_line(select).await?;
    let name = |line: &str| line.rsplit('/').next().unwrap_or_default().to_owned();
    Ok(names.lines().map(name).collect())
}
