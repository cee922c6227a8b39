//! What an administrator reads: logs in JSON, and the connections that a firewall drops.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "json-logs",
        "with spec.logFormat, each line of the pod and of a backup's Job is JSON",
        json_logs
    ),
    scenario!(
        Hard,
        "ports-dropped",
        "a new member names each port that a firewall drops, and doctor names a Service that selects no pod",
        ports_dropped
    ),
];

async fn json_logs(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    let mut manifest = demo.manifest(1);
    manifest["spec"]["logFormat"] = json!("JSON");
    // The launcher logs what it derives from this.
    manifest["spec"]["resources"] = json!({ "limits": { "memory": "512Mi" } });
    cx.kubectl.apply(&manifest).await?;
    steps::ready(&demo, 1).await?;
    steps::back_up(&demo, "once").await?;
    for source in [
        "demo-0 -c agent",
        "demo-0 -c etcd",
        "--selector=app.kubernetes.io/name=muster-backup --tail=-1",
    ] {
        let log = cx.kubectl.run_line(&format!("logs {source}")).await?;
        ensure!(log.contains(r#""message":"#), "{source} has no line of Muster's: {log}");
        for line in log.lines() {
            serde_json::from_str::<Value>(line).with_context(|| format!("{source}: {line}"))?;
        }
    }
    Ok(())
}

async fn ports_dropped(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    demo.create(1).await?;
    let joiner = format!("pod:{}", demo.path(1));
    cx.fault_at_end(&format!("heal {joiner}"));
    cx.fault(&format!("count-traffic {joiner} --ports 2379,2384 --drop"))
        .await?;
    demo.ask_size(2, By::Patch).await?;
    let address = demo.address(0).await?;
    let message = demo.says("Ready", &format!("demo-0 at {address} ("), secs(90)).await?;
    ensure!(
        message.contains(&address.replace(":2379", ":2384 (timed out)")),
        "{message}"
    );
    cx.note(message);

    steps::patch(&demo, &json!({ "paused": true })).await?;
    until("the pause", secs(30), async || {
        let cluster = demo.object().await?.context("no EtcdCluster")?;
        ensure!(cluster["status"]["observedGeneration"] == cluster["metadata"]["generation"]);
        Ok(())
    })
    .await?;
    cx.kubectl.run_line("set selector service demo app=other").await?;
    let doctor = String::from_utf8(Plugin::new(cx)?.run("doctor demo").await?.stdout)?;
    ensure!(doctor.contains("Service demo has no endpoints"), "{doctor}");
    Ok(())
}
