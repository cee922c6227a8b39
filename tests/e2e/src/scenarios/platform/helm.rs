//! The Helm chart, as Helm itself installs, upgrades and uninstalls it.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use tokio::process::Command;

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::wait::secs;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "helm",
    "helm install, upgrade and uninstall: no pod of a cluster is replaced, and the clusters and the CRDs stay",
    release
)
.alone()
.within(900)
.needs(&[Tool::Helm])];

/// Helm with the chart and the namespace of a scenario.
#[derive(Clone)]
struct Helm {
    program: PathBuf,
    chart: PathBuf,
    namespace: String,
}

impl Helm {
    async fn new(cx: &Ctx) -> Result<Self> {
        let root = cx.world.bed.root();
        let found = Command::new(root.join("hack/helm.sh")).output().await?;
        let said = String::from_utf8_lossy(&found.stderr);
        ensure!(found.status.success(), "hack/helm.sh: {said}");
        Ok(Self {
            program: PathBuf::from(String::from_utf8(found.stdout)?.trim()),
            chart: root.join("deploy/chart"),
            namespace: cx.namespace.clone(),
        })
    }

    /// Installs or upgrades the release, and waits until its operator is ready.
    async fn apply(&self, verb: &str, settings: &[&str]) -> Result<()> {
        let chart = self.chart.display().to_string();
        let line = [verb, "muster", &chart, "--wait", "--timeout=2m"];
        self.run(&[&line, settings].concat()).await
    }

    async fn run(&self, arguments: &[&str]) -> Result<()> {
        let mut command = Command::new(&self.program);
        command.args(arguments).arg("--namespace").arg(&self.namespace);
        let output = command.kill_on_drop(true).output().await?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "helm {}: {said}", arguments.join(" "));
        Ok(())
    }
}

async fn release(cx: &Ctx) -> Result<()> {
    let helm = Helm::new(cx).await?;
    cx.stop_operator().await?;
    let definitions = cx.world.bed.root().join("deploy/crd.yaml").display().to_string();
    let (kubectl, uninstall) = (cx.kubectl.clone(), helm.clone());
    cx.at_end(
        "the release goes, and the definitions are everybody's again",
        async move {
            uninstall
                .run(&["uninstall", "muster", "--ignore-not-found", "--wait"])
                .await?;
            let line = ["apply", "--server-side", "--force-conflicts", "-f", &definitions];
            kubectl.run(&line).await.map(drop)
        },
    );
    cx.step("helm install, for this namespace, beside definitions that are there");
    let watched = format!("--set=watchNamespaces={{{}}}", cx.namespace);
    helm.apply("install", &["--set=crds.install=false", &watched]).await?;
    let cluster = cx.cluster("demo");
    cluster.create(1).await?;
    let before = cluster.scale(3, By::Scale).await?;
    cluster.put_data("before").await?;
    let first = cluster.uids().await?;
    let writer = Writer::start(&cluster).await?;

    cx.step("helm upgrade, which takes the definitions over");
    let taken = ["--set=crds.install=true", "--take-ownership", "--force-conflicts"];
    let settings = [&taken[..], &["--reset-then-reuse-values", "--set=log.level=debug"]].concat();
    helm.apply("upgrade", &settings).await?;
    let log = cx.kubectl.run_line("logs deployment/muster-operator").await?;
    ensure!(log.contains("DEBUG"), "the new value has no effect: {log}");
    cluster.reported(&before).await?;

    cx.step("helm uninstall");
    helm.run(&["uninstall", "muster", "--wait"]).await?;
    let same = cluster.converged(3, secs(30)).await?;
    ensure!(same == before, "the members changed: {before:?} became {same:?}");
    let last = cluster.uids().await?;
    ensure!(last == first, "pods were replaced: {first:?} became {last:?}");
    cluster.object().await?.context("the EtcdCluster has gone")?;
    writer.finish(&cluster).await?;
    cluster.check_data("before").await
}
