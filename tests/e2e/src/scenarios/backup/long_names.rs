//! Backups and restores with the longest names, for which a pod's name and a search domain are longer than DNS allows.

use anyhow::Result;
use serde_json::json;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::{completed, object, volume};
use crate::scenarios::shared::long_names::{longest_name, longest_namespace};
use crate::scenarios::shared::plugin::Plugin;
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "backup-long-names",
    "a backup, the archiver, a restore and a rollback with the longest names of a cluster and a namespace",
    long_names
)
.also_plain()
.within(600)];

async fn long_names(cx: &Ctx) -> Result<()> {
    let there = longest_namespace(cx).await?;
    let [name, copy] = ["demo", "copy"].map(longest_name);
    let [demo, copy] = [&name, &copy].map(|name| match there.cluster(name) {
        cluster if cx.tls => cluster.with_tls(),
        cluster => cluster.without_tls(),
    });
    demo.create(1).await?;
    demo.put_data("before").await?;
    there.kubectl.apply(&volume("1Gi")).await?;
    let backup = json!({ "clusterName": name, "store": { "claimName": "backups" } });
    there
        .kubectl
        .apply(&object("EtcdBackup", "once", backup.clone()))
        .await?;
    completed(&there, "etcdbackup/once").await?;

    let schedule = json!({ "schedule": "0 3 1 1 *", "continuous": {}, "template": backup });
    there
        .kubectl
        .apply(&object("EtcdBackupSchedule", &name, schedule))
        .await?;
    let archiving = format!("wait etcdbackupschedule/{name} --for=condition=Archiving --timeout=90s");
    there.kubectl.run_line(&archiving).await?;

    let mut manifest = copy.manifest(1);
    manifest["spec"]["bootstrap"] = json!({ "restore": { "backupName": "once" } });
    there.kubectl.apply(&manifest).await?;
    copy.converged(1, secs(120)).await?;
    copy.check_data("before").await?;

    let plugin = Plugin::new(&there)?;
    plugin.tell(&format!("rollback {name} --to once --yes")).await?;
    demo.converged(1, secs(120)).await?;
    demo.check_data("before").await
}
