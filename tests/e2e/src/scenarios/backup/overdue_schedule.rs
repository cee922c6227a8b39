//! `BackedUp` is true only while backups are made.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{object, secret, volume};
use crate::scenarios::shared::steps::reason;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "backup-pod-stuck",
    "the store's Secret is deleted, so the next Job's pod cannot start: the schedule is overdue after 11 minutes",
    pod_stuck
)
.within(1_200)];

async fn pod_stuck(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    cx.kubectl.apply(&volume("1Gi")).await?;
    secret(cx, "store", &json!({ "note": "none" })).await?;
    let template = json!({ "clusterName": "demo", "store": { "claimName": "backups", "secretName": "store" } });
    let schedule = json!({ "schedule": "* * * * *", "retention": { "last": 1 }, "template": template });
    cx.kubectl
        .apply(&object("EtcdBackupSchedule", "minutely", schedule))
        .await?;
    reason(&demo, "BackedUp", "BackedUp", 180).await?;
    cx.kubectl.run_line("delete secret store").await?;
    let said = reason(&demo, "BackedUp", "BackupOverdue", 840).await?;
    ensure!(said.contains("is not running"), "{said}");
    cx.note(said);
    cx.kubectl
        .run_line("delete etcdbackupschedule minutely")
        .await
        .map(drop)
}
