//! What happens around a release: a forced upgrade, `kubectl scale`, a mesh, a parent's PriorityClass, and a full database.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::password::logs;
use super::release::Release;
use crate::cluster::By;
use crate::ctx::Ctx;
use crate::injector::{Injector, idle_container};
use crate::scenarios::platform::shell::{self, CHART_GUIDE, Shell};
use crate::scenarios::shared::volumes::lose_volume;
use crate::wait::{secs, until};

const ONE: &str = "--set=etcd.replicaCount=1";

pub(super) async fn forced(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    release.install_one().await?;
    let before = release.cluster.birth().await?;
    let force: &[&str] = if release.helm.applies_server_side().await? {
        &[ONE, "--force-replace", "--server-side=false"]
    } else {
        &[ONE, "--force"]
    };
    release.helm.send("upgrade", force).await?;
    until("the birth record to return", secs(15), async || {
        let now = release.cluster.birth().await?;
        ensure!(
            before.keys().all(|key| now.contains_key(key)),
            "{before:?} became {now:?}"
        );
        Ok(())
    })
    .await?;
    lose_volume(&release.cluster, 0).await?;
    logs(cx, "shop-etcd-0 -c agent", "ClusterLost").await
}

pub(super) async fn scaled(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    release.install_one().await?;
    release.cluster.scale(2, By::StatefulSet).await?;
    release.scale(2).await?;
    let guide = std::fs::read_to_string(cx.world.bed.root().join("docs/guides/etcd-chart.md"))?;
    let advice = guide
        .split("\n\n")
        .find(|paragraph| paragraph.contains("`kubectl scale"))
        .context("no advice")?;
    let mut options = vec![ONE];
    if release.helm.applies_server_side().await? {
        options.extend(advice.split('`').filter(|quoted| quoted.starts_with("--")));
    }
    release.helm.apply("upgrade", &options).await?;
    release.cluster.converged(1, secs(60)).await?;
    release.scale(2).await.map(drop)
}

/// A stand-in for Istio's injector, with an ordinary sidecar.
fn inject_unless_opted_out(pod: &mut Value) {
    if pod["metadata"]["labels"]["sidecar.istio.io/inject"] != "false"
        && let Some(containers) = pod["spec"]["containers"].as_array_mut()
    {
        containers.push(idle_container("proxy"));
    }
}

pub(super) async fn mesh(cx: &Ctx) -> Result<()> {
    let _injector = Injector::start(cx, inject_unless_opted_out).await?;
    let release = Release::new(cx, &[]).await?;
    let label = format!(
        "--set-json=etcd.podLabels={}",
        json!({ "sidecar.istio.io/inject": "false" })
    );
    release.helm.apply("install", &[ONE, &label]).await?;
    release.helm.send("upgrade", &[ONE, &label, "--timeout=45s"]).await?;
    release.helm.run("test", &["--timeout=45s"]).await
}

pub(super) async fn shipped_priority_class(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    release.install_one().await?;
    ship_priority_class(release).await
}

/// The parent creates the members' PriorityClass, which therefore does not exist while the check runs.
pub(super) async fn ship_priority_class(mut release: Release<'_>) -> Result<()> {
    let cx = release.cluster.cx;
    let kubectl = cx.kubectl.clone();
    let delete = format!("delete priorityclass {} --ignore-not-found", cx.namespace);
    kubectl.run_line(&delete).await?;
    cx.at_end(
        "no PriorityClass",
        async move { kubectl.run_line(&delete).await.map(drop) },
    );
    let values = format!(
        "shipsPriorityClass=true,etcd.priorityClassName={},etcd.replicaCount=1",
        cx.namespace
    );
    release.upgrade(&values, 1).await?;
    let pod = cx.kubectl.get("pod/shop-etcd-0").await?.context("no pod")?;
    ensure!(pod["spec"]["priority"] == 1_000, "{}", pod["spec"]);
    Ok(())
}

pub(super) async fn full(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &["etcd.persistence.enabled=false"]).await?;
    release.install_one().await?;
    let mut client = release.cluster.client().await?;
    let mut written = 0;
    while client
        .put(format!("large/{written}"), vec![0; 1 << 20], None)
        .await
        .is_ok()
    {
        written += 1;
    }
    let all = etcd_client::DeleteOptions::new().with_prefix();
    let deleted = client.delete("large/", Some(all)).await?;
    client
        .compact(deleted.header().context("no header")?.revision(), None)
        .await?;
    let advice = until("the Event", secs(60), async || {
        let notes = cx
            .kubectl
            .run_line("get events --field-selector reason=DatabaseFull -o jsonpath={.items[*].message}")
            .await?;
        ensure!(notes.contains("kubectl muster defrag"), "{notes}");
        Ok(notes)
    });
    cx.note(advice.await?);
    Ok(())
}

pub(super) async fn used_up_quota(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    release.install_one().await?;
    cx.kubectl.run_line("create quota full --hard=pods=1").await?;
    let upgraded = release.helm.send("upgrade", &["--reuse-values", "--timeout=15s"]).await;
    ensure!(upgraded.is_err(), "the check has run");
    let describe = shell::code(cx, CHART_GUIDE, "kubectl describe job")?;
    let shown = Shell::new(cx, &[])
        .await?
        .run(&describe.replace("NAME", "shop-etcd"))
        .await?;
    ensure!(shown.contains("exceeded quota"), "{shown}");
    Ok(())
}
