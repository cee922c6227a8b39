//! `doctor` reports the etcd chart's snapshot Jobs while they fail.

use anyhow::{Result, ensure};

use crate::ctx::Ctx;
use crate::helm::{Helm, OPEN};
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{run_schedule, volume};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::volumes::folder_of;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "chart-snapshots-fail",
    "doctor names a failed snapshot Job and its cause, until the Job that it suggests has succeeded",
    snapshots_fail
)
.needs(&[Tool::Helm])];

async fn snapshots_fail(cx: &Ctx) -> Result<()> {
    let plugin = Plugin::new(cx)?;
    cx.kubectl.apply(&volume("1Gi")).await?;
    let values = "replicaCount=1,disasterRecovery.enabled=true,disasterRecovery.pvc.existingClaim=backups,\
        disasterRecovery.cronjob.schedule=0 0 29 2 *";
    let helm = Helm::new(cx, "etcd", "deploy/etcd-chart").await?;
    helm.send("install", &[OPEN, "--set", values]).await?;
    cx.cluster("etcd").without_tls().converged(1, secs(120)).await?;
    run_schedule(cx, "etcd-snapshotter", "first").await?;
    plugin.tell("doctor etcd").await?;

    cx.step("a file takes the place of the snapshots' folder");
    let folder = format!("{}/{}", folder_of(cx, "backups").await?, cx.namespace);
    tokio::fs::remove_dir_all(&folder).await?;
    tokio::fs::write(&folder, "").await?;
    cx.kubectl
        .run_line("create job second --from=cronjob/etcd-snapshotter")
        .await?;
    cx.kubectl
        .run_line("wait job/second --for=condition=Failed --timeout=240s")
        .await?;
    let doctor = plugin.run("doctor etcd").await?;
    let said = String::from_utf8_lossy(&doctor.stdout);
    let names_it = said.contains("Job second failed") && said.contains("directory");
    ensure!(doctor.status.code() == Some(4) && names_it, "{doctor:?}");
    cx.note(said.to_string());

    tokio::fs::remove_file(&folder).await?;
    plugin.follow(&said, "create job").await?;
    until("doctor to find nothing", secs(90), async || {
        plugin.tell("doctor etcd").await
    })
    .await?;
    Ok(())
}
