//! Backup Jobs in a namespace with a LimitRange, and mistyped schedules.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{completed, object, volume};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "job-limits",
    "a mistyped schedule is refused or makes BackedUp false at once; a Job's defaults fit a LimitRange, and a refused pod is reported",
    job_limits
)];

fn backup() -> Value {
    json!({ "clusterName": "demo", "store": { "claimName": "backups" } })
}

fn schedule(times: &str, zone: &str) -> Value {
    let spec = json!({ "schedule": times, "timeZone": zone, "template": backup() });
    object("EtcdBackupSchedule", "yearly", spec)
}

async fn job_limits(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    schedules(&demo).await?;

    cx.step("kubectl apply a LimitRange, a backup with default resources, and one that exceeds it");
    let limit = json!({
        "type": "Container", "max": { "cpu": "1", "memory": "200Mi" }, "min": { "cpu": "20m" },
        "maxLimitRequestRatio": { "cpu": "4", "memory": "2" },
    });
    let range = json!({
        "apiVersion": "v1", "kind": "LimitRange", "metadata": { "name": "usual" }, "spec": { "limits": [limit] },
    });
    cx.kubectl.apply(&range).await?;
    let mut fitted = backup();
    fitted["job"] = json!({
        "metadata": { "labels": { "team": "shop" } }, "env": [{ "name": "NO_PROXY", "value": ".svc" }],
        "securityContext": { "runAsUser": 2000, "supplementalGroups": [3000] },
    });
    cx.kubectl.apply(&object("EtcdBackup", "fitted", fitted)).await?;
    completed(cx, "etcdbackup/fitted").await?;
    let labelled = cx.kubectl.run_line("get jobs,pods -l team=shop -o name").await?;
    ensure!(labelled.lines().count() == 2, "{labelled}");
    let mut large = backup();
    large["job"] = json!({ "resources": { "limits": { "cpu": "1", "memory": "1Gi" } } });
    cx.kubectl.apply(&object("EtcdBackup", "large", large)).await?;
    until("the refusal in the backup's status", secs(30), async || {
        let status = cx.kubectl.get("etcdbackup/large").await?.context("no EtcdBackup")?["status"].take();
        ensure!(status.to_string().contains("maximum memory usage"), "{status}");
        Ok(())
    })
    .await
}

async fn schedules(demo: &Cluster<'_>) -> Result<()> {
    let cx = demo.cx;
    cx.step("kubectl apply schedules that a CronJob would not run");
    for (times, zone, words) in [
        ("0 0 3 * * *", "UTC", "spec.schedule must have five fields"),
        ("CRON_TZ=UTC 0 3 * * *", "UTC", "use spec.timeZone"),
        ("0 3 30 2 *", "UTC", "never matches a date"),
        ("0 3 * * *", "CEST", "for example Europe/Vienna"),
    ] {
        let manifest = schedule(times, zone);
        let said = cx.kubectl.refused(&["apply", "-f", "-"], Some(&manifest)).await?;
        ensure!(said.contains(words), "{said}");
    }
    let is_unblocked = async || {
        until("BackedUp to be withdrawn", secs(45), async || {
            let said = demo.condition("BackedUp").await?;
            ensure!(said.is_empty(), "{said}");
            Ok(())
        })
        .await
    };
    cx.step("a schedule whose PVC does not exist, until it does");
    cx.kubectl.apply(&schedule("0 0 1 7 *", "UTC")).await?;
    demo.says("BackedUp", "spec.template.store.claimName", secs(20)).await?;
    cx.kubectl.apply(&volume("1Gi")).await?;
    is_unblocked().await?;
    cx.step("a time zone that only looks like one, until the schedule is deleted");
    cx.kubectl.apply(&schedule("0 0 1 7 *", "Europe/Wien")).await?;
    demo.says("BackedUp", "Europe/Wien", secs(20)).await?;
    cx.kubectl.run_line("delete etcdbackupschedule yearly").await?;
    is_unblocked().await
}
