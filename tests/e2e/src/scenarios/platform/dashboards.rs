//! The dashboards and alerts of `deploy/monitoring/`, over a real Prometheus.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::etcd::connect;
use crate::monitoring::dashboard::Dashboard;
use crate::monitoring::prometheus::{Prometheus, Span};
use crate::monitoring::{answers, discovery, scrape};
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::volume;
use crate::wait::{holds, secs, until};
use crate::world::SYSTEM;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "dashboards",
    "a real Prometheus finds all pods, each query of the dashboards has data, and a healthy cluster has no alert",
    dashboards
)
.alone()
.within(600)
.needs(&[Tool::Prometheus])];

const CLUSTER: &str = "demo";
/// The seconds from one scrape to the next.
const INTERVAL: f64 = 2.0;
/// Alerts that this machine's disk and load may rightly trigger.
const OF_THE_MACHINE: [&str; 4] = [
    "etcdHighCommitDurations",
    "etcdHighFsyncDurations",
    "etcdMemberCommunicationSlow",
    "MusterVolumeAlmostFull",
];

async fn dashboards(cx: &Ctx) -> Result<()> {
    let from = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs_f64();
    let pods = cx.world.bed.root().join("out/prometheus");
    std::fs::create_dir_all(&pods)?;
    let _kept = discovery::keep(&cx.world.client, &pods, &[&cx.namespace, SYSTEM]);
    let monitors = read(cx, "deploy/monitoring/pod-monitors.yaml")?;
    let by_monitors = scrape::of_pod_monitors(&monitors, &pods, &cx.namespace)?;
    let prometheus = start(cx, "by-pod-monitors", by_monitors).await?;
    let cluster = cx.cluster(CLUSTER).with_tls();
    cluster.create(3).await?;
    let writer = Writer::start(&cluster).await?;
    cluster.scale(5, By::Patch).await?;
    cluster.scale(3, By::Patch).await?;
    archive(cx).await?;
    until("each query of the dashboards to have data", secs(120), async || {
        each_query_has_data(cx, &prometheus, span(from)?, false).await
    })
    .await?;

    cx.step("another Prometheus, by the settings in docs/guides/monitoring.md, which has not seen how members came and went");
    let document = read(cx, "docs/guides/monitoring.md")?;
    let by_document = scrape::of_document(&document, &pods, &[&cx.namespace, SYSTEM])?;
    let other = start(cx, "by-document", by_document).await?;
    until("it to find the same pods", secs(60), async || {
        let (one, two) = (targets(&prometheus).await?, targets(&other).await?);
        ensure!(one == two, "by the PodMonitors {one:?}, by the document {two:?}");
        ensure!(
            one.len() == 8,
            "not three pods with two ports each, the archiver and the operator: {one:?}"
        );
        Ok(())
    })
    .await?;
    let quiet = async || {
        let alerts = alerts(&other, "ALERTS").await?;
        ensure!(alerts.is_empty(), "{alerts:?}");
        Ok(())
    };
    // The first scrapes see the operator's conditions from before the last change.
    until("no alert to have a reason", secs(60), quiet).await?;
    holds("no alert has a reason", secs(40), quiet).await?;
    let fired = alerts(&prometheus, r#"count_over_time(ALERTS{alertstate="firing"}[1h])"#).await?;
    ensure!(fired.is_empty(), "while members joined and left: {fired:?}");
    write_picture(cx, &prometheus, span(from)?).await?;
    writer.finish(&cluster).await?;

    cx.step("something for the panels that list troubles: two seats that wait, and requests that fail");
    let mut waiting = cx.cluster("waiting").manifest(2);
    waiting["spec"]["bootstrap"] = json!({ "restore": { "fromFile": true } });
    cx.kubectl.apply(&waiting).await?;
    let mut client = connect(&cluster.address(0).await?).await?;
    until("these to have data, too", secs(90), async || {
        ensure!(client.put("", "", None).await.is_err(), "etcd takes an empty key");
        each_query_has_data(cx, &prometheus, span(from)?, true).await
    })
    .await
}

/// Turns continuous backup on, for its panels.
async fn archive(cx: &Ctx) -> Result<()> {
    cx.kubectl.apply(&volume("1Gi")).await?;
    let template = json!({ "clusterName": CLUSTER, "store": { "claimName": "backups" } });
    let schedule = json!({
        "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdBackupSchedule", "metadata": { "name": "yearly" },
        "spec": { "schedule": "@yearly", "continuous": {}, "template": template },
    });
    cx.kubectl.apply(&schedule).await?;
    Ok(())
}

/// The time since the scenario began.
fn span(from: f64) -> Result<Span> {
    let to = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs_f64();
    let step = INTERVAL;
    Ok(Span { from, to, step })
}

/// Starts a Prometheus with these scrape settings, which also evaluates the alerts.
async fn start(cx: &Ctx, name: &str, scrape_configs: Vec<Value>) -> Result<Prometheus> {
    let root = cx.world.bed.root();
    let found = Command::new(root.join("hack/prometheus.sh")).arg("prometheus").output();
    let found = found.await.context("hack/prometheus.sh")?;
    ensure!(found.status.success(), "{}", String::from_utf8_lossy(&found.stderr));
    let program = PathBuf::from(String::from_utf8(found.stdout)?.trim());
    let interval = format!("{INTERVAL}s");
    let settings = json!({
        "global": { "scrape_interval": interval, "scrape_timeout": interval, "evaluation_interval": interval },
        "rule_files": [root.join("deploy/monitoring/alerts.yaml")],
        "scrape_configs": scrape_configs,
    });
    let folder = root.join("out/prometheus").join(name);
    let prometheus = Prometheus::start(&program, &folder, &settings)?;
    until("Prometheus to answer", secs(30), async || {
        prometheus.now("vector(1)").await
    })
    .await
    .with_context(|| format!("see {}", folder.join("prometheus.log").display()))?;
    Ok(prometheus)
}

fn read(cx: &Ctx, path: &str) -> Result<String> {
    std::fs::read_to_string(cx.world.bed.root().join(path)).with_context(|| path.to_owned())
}

/// The labels of all targets that answer, as alerts and dashboards rely on them.
async fn targets(prometheus: &Prometheus) -> Result<BTreeSet<Vec<String>>> {
    let found = prometheus
        .now("sum by (job, namespace, cluster, pod) (up) == 1")
        .await?;
    Ok(found
        .into_iter()
        .map(|target| target.metric.into_values().collect())
        .collect())
}

/// The names of the alerts that a query finds, except those about the machine.
async fn alerts(prometheus: &Prometheus, query: &str) -> Result<Vec<String>> {
    let found = prometheus.now(query).await?.into_iter();
    let names = found.filter_map(|mut alert| alert.metric.remove("alertname"));
    Ok(names.filter(|name| !OF_THE_MACHINE.contains(&name.as_str())).collect())
}

/// A dashboard for the scenario's cluster.
fn dashboard(cx: &Ctx, name: &str) -> Result<Dashboard> {
    let text = read(cx, &format!("deploy/monitoring/dashboards/{name}.json"))?;
    Dashboard::read(&text, &cx.namespace, CLUSTER)
}

async fn each_query_has_data(cx: &Ctx, prometheus: &Prometheus, span: Span, troubles: bool) -> Result<()> {
    for name in ["cluster", "clusters"] {
        let empty = answers::missing(&dashboard(cx, name)?, prometheus, span, troubles).await?;
        ensure!(empty.is_empty(), "{name}.json, without data: {empty:#?}");
    }
    Ok(())
}

/// Writes the picture of the dashboard for one cluster: into `docs/` with `UPDATE_GOLDEN=1`, else to `out/`.
async fn write_picture(cx: &Ctx, prometheus: &Prometheus, span: Span) -> Result<()> {
    let title = "The dashboard of one cluster";
    let picture = answers::picture(title, &dashboard(cx, "cluster")?, prometheus, span).await?;
    let documents = std::env::var_os("UPDATE_GOLDEN").is_some();
    let file = if documents {
        "docs/dashboard.svg"
    } else {
        "out/dashboard.svg"
    };
    std::fs::write(cx.world.bed.root().join(file), picture)?;
    cx.step(format!("the picture is in {file}"));
    Ok(())
}
