//! A whole namespace that comes back as Velero restores it: with new UIDs, without owner references and without status.

mod archive;
mod revisions;

use std::rc::Rc;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use self::archive::Archive;
use super::stores::credentials;
use crate::bed::Bed;
use crate::ctx::Ctx;
use crate::namespace;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{SECRET_KEY, completed, object};
use crate::scenarios::shared::installation::Installation;
use crate::scenarios::shared::steps::{apply_restore, ready, reason, run_offered};
use crate::scenarios::shared::tls::secret;
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "namespace-restored", "every object of a namespace comes back without owner and status, under another name and under the same: all work, and no snapshot is pruned", restored).within(900).needs(&[Tool::Versitygw]),
    scenario!(Hard, "restored-revisions", "copies under the same name wait; each command works, and so do the manual's modifier and the setting", revisions::with_operator).within(900),
    scenario!(Hard, "chart-restored-revisions", "the same with the etcd chart", revisions::with_chart).within(900).needs(&[Tool::Helm]),
];

async fn restored(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    let before = demo.create(3).await?;
    demo.put_data("before").await?;
    let store = with_backups(cx).await?;
    scheduled_backup(cx, "first").await?;
    let (archive, ca) = (Archive::of(cx).await?, secret(cx, "demo-ca").await?);
    demo.put_data("after").await?;
    let precious = scheduled_backup(cx, "second").await?;

    let there = Rc::new(Ctx::new(Rc::clone(&cx.world), "namespace-restored-copy", &cx.version));
    let left = Rc::clone(&there);
    cx.at_end("the other namespace", async move { namespace::remove(&left).await });
    archive.restore(&there).await?;
    let copy = there.cluster("demo").with_tls();
    run_offered(&there, &reason(&copy, "Degraded", "SeatRefused", 120).await?).await?;
    let status = ready(&copy, 3).await?;
    copy.check_data("before").await?;
    let saved = objects_work(&there).await?;
    ensure!(
        saved["clusterID"] == status["clusterID"],
        "the copy backed up the original: {saved}"
    );
    ensure!(demo.converged(3, secs(10)).await? == before, "the original changed");
    namespace::remove(&there).await?;

    cx.step("the namespace is lost");
    namespace::remove(cx).await?;
    archive.restore(cx).await?;
    revisions::resume(&Installation::by_operator(cx)?).await?;
    ready(&demo, 3).await?;
    ensure!(demo.converged(3, secs(10)).await? == before, "it is another cluster");
    ensure!(secret(cx, "demo-ca").await? == ca, "the CA changed");
    demo.check_data("before").await?;
    objects_work(cx).await?;

    let (named, later) = (cx.cluster("named"), cx.cluster("later"));
    apply_restore(&named, 1, &json!({ "backupName": "once" })).await?;
    apply_restore(&later, 1, &json!({ "store": store, "key": precious["key"] })).await?;
    for (cluster, data) in [(&named, "before"), (&later, "after")] {
        ready(cluster, 1).await?;
        cluster.check_data(data).await?;
    }
    Ok(())
}

/// Makes the EtcdBackup `once` and the schedule `yearly`, which keeps one snapshot; returns their store.
async fn with_backups(cx: &Ctx) -> Result<Value> {
    let endpoint = Bed::find()?.call(&["s3", "up"]).await?;
    credentials(cx, SECRET_KEY).await?;
    let store = json!({
        "url": format!("s3://backups/{:x}", rand::random::<u64>()), "secretName": "s3",
        "settings": { "AWS_ENDPOINT": endpoint, "AWS_REGION": "us-east-1" },
    });
    let backup = json!({ "clusterName": "demo", "store": store });
    let schedule = json!({ "schedule": "0 3 1 7 *", "retention": { "last": 1 }, "template": backup });
    cx.kubectl
        .apply(&object("EtcdBackupSchedule", "yearly", schedule))
        .await?;
    cx.kubectl.apply(&object("EtcdBackup", "once", backup)).await?;
    completed(cx, "etcdbackup/once").await?;
    Ok(store)
}

/// Runs the schedule's CronJob now; returns the snapshot.
async fn scheduled_backup(cx: &Ctx, name: &str) -> Result<Value> {
    cx.kubectl
        .run_line(&format!("create job {name} --from=cronjob/yearly"))
        .await?;
    Ok(completed(cx, &format!("etcdbackup/{name}")).await?["snapshot"].take())
}

/// Checks that the backups are complete and that the schedule controls its CronJob; returns a new snapshot of it.
async fn objects_work(cx: &Ctx) -> Result<Value> {
    for name in ["once", "first"] {
        let status = completed(cx, &format!("etcdbackup/{name}")).await?;
        ensure!(status["snapshot"]["key"].is_string(), "{status}");
    }
    let suspend = r#"{"spec":{"suspend":true}}"#;
    cx.kubectl
        .run(&["patch", "etcdbackupschedule", "yearly", "--type=merge", "-p", suspend])
        .await?;
    until("the CronJob to be suspended", secs(30), async || {
        let cron_job = cx.kubectl.get("cronjob/yearly").await?.context("no CronJob")?;
        ensure!(cron_job["spec"]["suspend"] == true, "{cron_job}");
        Ok(())
    })
    .await?;
    scheduled_backup(cx, "third").await
}
