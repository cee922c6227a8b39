//! What the health checks of Argo CD and Flux need from the API server. `tests/deploy/gitops` runs the checks themselves.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::object;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "gitops-health",
    "a new cluster or schedule is never without observedGeneration, and the patch for Argo CD keeps its other settings",
    health
)];

const PATCH: &str = include_str!("../../../../../deploy/argocd/health.yaml");

async fn health(cx: &Ctx) -> Result<()> {
    let template = json!({ "clusterName": "absent", "store": { "claimName": "backups" } });
    let spec = json!({ "schedule": "0 3 * * *", "template": template });
    let schedule = object("EtcdBackupSchedule", "nightly", spec);
    let demo = cx.cluster("demo");
    for manifest in [demo.manifest(1), schedule] {
        let created = cx.kubectl.create_and_read(&manifest).await?;
        ensure!(created["status"] == json!({ "observedGeneration": -1 }), "{created}");
    }
    demo.converged(1, secs(100)).await?;
    until("the schedule to wait for its cluster", secs(20), async || {
        let schedule = cx.kubectl.get("etcdbackupschedule/nightly").await?;
        let status = &schedule.context("no schedule")?["status"];
        ensure!(
            status["observedGeneration"] == 1 && status["reason"] == "ClusterNotRunning",
            "{status}"
        );
        Ok(())
    })
    .await?;

    cx.step("patch argocd-cm");
    let create = "create configmap argocd-cm --from-literal=admin.enabled=false";
    cx.kubectl.run_line(create).await?;
    let patch = ["patch", "configmap", "argocd-cm", "--type", "merge", "--patch", PATCH];
    cx.kubectl.run(&patch).await?;
    let settings: Value = cx.kubectl.get("configmap/argocd-cm").await?.context("no ConfigMap")?;
    let data = settings["data"].as_object().context("no data")?;
    ensure!(data.len() == 4 && data.contains_key("admin.enabled"), "{data:?}");
    Ok(())
}
