//! The operator's chart, as Helm itself installs, upgrades and uninstalls it.

use anyhow::{Context as _, Result, ensure};

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::helm::Helm;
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

async fn release(cx: &Ctx) -> Result<()> {
    let helm = Helm::new(cx, "muster", "deploy/chart").await?;
    cx.stop_operator().await?;
    let definitions = cx.world.bed.root().join("deploy/crd.yaml").display().to_string();
    let (kubectl, uninstall) = (cx.kubectl.clone(), helm.clone());
    cx.at_end(
        "the release goes, and the definitions are everybody's again",
        async move {
            uninstall.run("uninstall", &["--ignore-not-found", "--wait"]).await?;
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
    helm.run("uninstall", &["--wait"]).await?;
    let same = cluster.converged(3, secs(30)).await?;
    ensure!(same == before, "the members changed: {before:?} became {same:?}");
    let last = cluster.uids().await?;
    ensure!(last == first, "pods were replaced: {first:?} became {last:?}");
    cluster.object().await?.context("the EtcdCluster has gone")?;
    writer.finish(&cluster).await?;
    cluster.check_data("before").await
}
