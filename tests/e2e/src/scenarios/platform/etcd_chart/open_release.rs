//! A release of 0.6.0 is open because that was the default. Its upgrade stays open, or is refused before any change.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::under_argocd::{ArgoCd, CHART as IN_GIT};
use super::under_flux::Flux;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::{Helm, OLDEST, OPEN, earlier_chart, first_offer};
use crate::wait::{secs, until};

const CHART: &str = "deploy/etcd-chart";
const REFUSAL: &str = "would have full access";

/// The values of the release. It has the images that are on the nodes, and one member.
fn values(cx: &Ctx) -> Value {
    let agent = json!({ "image": { "tag": env!("CARGO_PKG_VERSION") } });
    json!({ "replicaCount": 1, "image": { "tag": cx.version }, "agent": agent })
}

fn with_choice(mut values: Value) -> Value {
    values["auth"] = json!({ "rbac": { "create": false } });
    values
}

async fn fill(cx: &Ctx) -> Result<Cluster<'_>> {
    let cluster = cx.cluster("shop-etcd").without_tls();
    cluster.converged(1, secs(120)).await?;
    cluster.put_data("before").await?;
    Ok(cluster)
}

/// Checks the version of the chart that has written the StatefulSet, and that a client without a password has its data.
async fn is_open(cluster: &Cluster<'_>, version: &str) -> Result<()> {
    let set = json!(cluster.stateful_set().await?);
    let written_by = &set["metadata"]["annotations"]["etcd.etcd.io/chart-version"];
    ensure!(written_by == version, "the chart is {written_by}");
    cluster.converged(1, secs(120)).await?;
    cluster.check_data("before").await
}

pub(super) async fn with_helm(cx: &Ctx) -> Result<()> {
    let earlier = earlier_chart(cx, OLDEST).await?;
    let file = cx.scratch("given")?.join("values.json");
    std::fs::write(&file, values(cx).to_string())?;
    let given = format!("--values={}", file.display());
    Helm::new(cx, "shop", &earlier)
        .await?
        .apply("install", &[&given])
        .await?;
    let cluster = fill(cx).await?;
    let helm = Helm::new(cx, "shop", CHART).await?;
    for option in [given.as_str(), "--reset-then-reuse-values"] {
        cx.step(format!("helm upgrade {option}"));
        let error = helm.send("upgrade", &[option]).await.err().context("Helm went ahead")?;
        ensure!(error.to_string().contains(REFUSAL), "{error}");
        let offer = first_offer(&error)?;
        ensure!(
            offer == format!("--reset-then-reuse-values {}", OPEN.replacen('=', " ", 1)),
            "{error}"
        );
        // k3s uninstalls a release that has failed.
        let status = helm.output("status", &[]).await?;
        ensure!(
            status.contains("STATUS: deployed") && status.contains("REVISION: 1"),
            "{status}"
        );
    }
    for options in [["--reuse-values"].as_slice(), &["--reset-then-reuse-values", OPEN]] {
        cx.step(format!("helm upgrade {}, and a rollback", options.join(" ")));
        helm.apply("upgrade", options).await?;
        is_open(&cluster, env!("CARGO_PKG_VERSION")).await?;
        helm.run("rollback", &["1", "--wait"]).await?;
        is_open(&cluster, "0.6.0").await?;
    }
    Ok(())
}

pub(super) async fn under_flux(cx: &Ctx) -> Result<()> {
    let earlier = earlier_chart(cx, OLDEST).await?;
    let flux = Flux::new(cx, &earlier).await?;
    // The guide warns of this strategy, but a refusal of the values must not set it off.
    flux.set(
        "upgrade",
        json!({ "remediation": { "retries": 1, "strategy": "uninstall" } }),
    );
    flux.upgrade(&values(cx)).await?;
    let cluster = fill(cx).await?;
    let pods = cluster.uids().await?;
    flux.use_chart(CHART);
    flux.commit().await?;
    flux.reports("Ready", "UpgradeFailed").await?;
    let said = cx.kubectl.run_line("get helmrelease shop").await?;
    ensure!(said.contains("execution error"), "{said}");
    is_open(&cluster, "0.6.0").await?;
    ensure!(cluster.uids().await? == pods, "the pod was replaced");
    // Flux keeps reporting the refusal while it prepares the next attempt.
    flux.set("values", with_choice(values(cx)));
    flux.commit().await?;
    flux.reports("Ready", "UpgradeSucceeded").await?;
    is_open(&cluster, env!("CARGO_PKG_VERSION")).await?;
    flux.use_chart(&earlier);
    flux.upgrade(&values(cx)).await?;
    is_open(&cluster, "0.6.0").await
}

pub(super) async fn under_argocd(cx: &Ctx) -> Result<()> {
    let earlier = earlier_chart(cx, OLDEST).await?;
    let present = cx.world.bed.root().join(CHART).display().to_string();
    let argocd = ArgoCd::new(cx).await?;
    let application = &argocd.application;
    let copy = application.folder.join(IN_GIT).display().to_string();
    let use_chart = async |chart: &str| {
        application
            .shell
            .run(&format!("rm -r '{copy}' && cp -r '{chart}' '{copy}'"))
            .await
    };
    use_chart(&earlier).await?;
    argocd.sync(&values(cx)).await?;
    let cluster = fill(cx).await?;
    use_chart(&present).await?;
    application.commit().await?;
    until("Argo CD to show the refusal", secs(60), async || {
        let status = application.status().await?;
        ensure!(
            status["conditions"].to_string().contains(REFUSAL),
            "{}",
            status["conditions"]
        );
        Ok(())
    })
    .await?;
    is_open(&cluster, "0.6.0").await?;
    let mut chosen = with_choice(values(cx));
    ensure!(
        argocd.sync(&chosen).await.is_err(),
        "the sync has deleted the NetworkPolicy"
    );
    let log = cx.kubectl.run_line("logs job/shop-etcd-check").await?;
    ensure!(log.contains("set networkPolicy.allowExternal=true"), "{log}");
    chosen["networkPolicy"] = json!({ "allowExternal": true });
    argocd.sync(&chosen).await?;
    cx.kubectl.run_line("get networkpolicy shop-etcd-members").await?;
    is_open(&cluster, env!("CARGO_PKG_VERSION")).await?;
    use_chart(&earlier).await?;
    argocd.sync(&values(cx)).await?;
    is_open(&cluster, "0.6.0").await
}
