//! A rollout is stuck on an affinity that no node meets. Client-side apply keeps that field when the change is undone, because Helm
//! computes its patch from a revision that lacks it.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::json;

use super::corrections::{follow, is_pending};
use super::release::{PARENT, Release};
use super::under_flux::Flux;
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::judge::Settled;
use crate::scenarios::platform::shell::{self, CHART_GUIDE, Shell};
use crate::wait::{holds, secs, until};

/// No node has this label.
const LABEL: &str = "example.com/absent";
/// How long Helm waits for the rollout. The check must finish within it too.
const TIMEOUT: &str = "45s";

fn affinity() -> String {
    let terms = "etcd.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms";
    format!("{terms}[0].matchExpressions[0].key={LABEL},{terms}[0].matchExpressions[0].operator=Exists")
}

/// A release whose rollout has stopped at seat 2.
struct Stuck<'a> {
    release: Release<'a>,
    first: Settled,
    /// The pods' UIDs before the rollout.
    pods: BTreeMap<String, String>,
}

impl<'a> Stuck<'a> {
    /// Installs the release, and runs an `upgrade` that adds the affinity and times out.
    async fn new(release: Release<'a>, upgrade: impl AsyncFnOnce(&Release<'a>) -> Result<()>) -> Result<Self> {
        let first = release.install().await?;
        release.cluster.put_data("before").await?;
        let pods = release.cluster.uids().await?;
        ensure!(upgrade(&release).await.is_err(), "the rollout has finished");
        is_pending(&release.cluster, 2).await?;
        Ok(Self { release, first, pods })
    }

    async fn with_helm_3(cx: &'a Ctx) -> Result<Self> {
        // This is the chart's default, within which a member that has just restarted returns.
        let mut release = Release::new(cx, &["etcd.upgradeCheck.timeoutSeconds=30"]).await?;
        release.helm = Helm::of_version(cx, "3", "shop", PARENT).await?;
        Self::new(release, async |release| {
            cx.step("helm upgrade with the affinity");
            let options = ["--reuse-values", "--set", &affinity(), "--wait", "--timeout", TIMEOUT];
            release.helm.send("upgrade", &options).await
        })
        .await
    }

    async fn has_affinity(&self) -> Result<bool> {
        let set = self.release.cluster.stateful_set().await?.context("no StatefulSet")?;
        Ok(json!(set.spec).to_string().contains(LABEL))
    }

    /// Deletes seat 0 too, and follows the log of the refused rollback until Helm has succeeded. Returns the rest of the log.
    async fn roll_back_twice(&self) -> Result<String> {
        let release = &self.release;
        let cx = release.cluster.cx;
        cx.kubectl.run_line("delete pod shop-etcd-0 --wait=false").await?;
        let refused = release.helm.run("rollback", &["1"]).await;
        let log = release.refusal(refused, "shop-etcd-0 is terminating").await?;
        let (before, after) = log.split_once("run Helm").context("the log has no commands")?;
        follow(release, before, "").await?;
        cx.step("helm rollback again");
        release.helm.run("rollback", &["1"]).await?;
        Ok(after.to_owned())
    }

    async fn no_pod_terminates(&self) -> Result<()> {
        until("no pod to be terminating", secs(180), async || {
            let pods = self.release.cluster.pods().await?;
            ensure!(pods.len() == 3 && pods.values().all(|pod| !pod.terminating), "{pods:?}");
            Ok(())
        })
        .await
    }

    /// Finds and removes the affinity as the guide says.
    async fn follow_guide(&self, shell: &Shell<'_>) -> Result<()> {
        ensure!(
            self.has_affinity().await?,
            "Helm has removed the affinity, so this tests nothing"
        );
        let run = async |words: &str| {
            let command = shell::code(self.release.cluster.cx, CHART_GUIDE, words)?;
            shell.run(&command.replace("NAME", "shop-etcd")).await
        };
        let shown = run("kubectl get statefulset NAME").await?;
        ensure!(shown.contains(LABEL), "{shown}");
        self.no_pod_terminates().await?;
        run("kubectl delete statefulset NAME").await?;
        self.release.helm("upgrade", "", true).await
    }

    /// Checks that the same members serve the same data, and that the seats in `untouched` still have their first pods.
    async fn is_repaired(&self, untouched: &[u32]) -> Result<()> {
        let cluster = &self.release.cluster;
        ensure!(!self.has_affinity().await?, "the affinity remains");
        self.release.rolled_out().await?;
        let last = cluster.converged(3, secs(60)).await?;
        ensure!(last == self.first, "{:?} became {last:?}", self.first);
        let now = cluster.uids().await?;
        for pod in untouched.iter().map(|seat| cluster.seat(*seat)) {
            ensure!(now[&pod] == self.pods[&pod], "{pod} was replaced");
        }
        cluster.check_data("before").await
    }
}

/// The reader checks the StatefulSet directly after the rollback.
pub(super) async fn checked(cx: &Ctx) -> Result<()> {
    let stuck = Stuck::with_helm_3(cx).await?;
    stuck.roll_back_twice().await?;
    stuck.follow_guide(&Shell::new(cx, &[]).await?).await?;
    stuck.is_repaired(&[1]).await
}

/// The reader has only the log. Seat 1 serves throughout, once seat 0 is back.
pub(super) async fn from_the_log(cx: &Ctx) -> Result<()> {
    let stuck = Stuck::with_helm_3(cx).await?;
    let rest = stuck.roll_back_twice().await?;
    let commands: Vec<_> = rest.split('`').skip(1).step_by(2).collect();
    let shell = Shell::new(cx, &[]).await?;
    let [look, instead, ..] = commands[..] else {
        bail!("the log has no check: {rest}");
    };
    ensure!(
        shell.run(look).await?.contains(LABEL),
        "Helm has removed the affinity, so this tests nothing"
    );
    stuck.no_pod_terminates().await?;
    shell.run(instead).await?;
    stuck.release.helm("upgrade", "", true).await?;
    stuck.is_repaired(&[1]).await
}

/// Seat 1 crashes while seat 2 has no node. Returns whether Kubernetes has replaced its pod for that.
async fn crash_while_stuck<'a>(cx: &'a Ctx, values: &str) -> Result<(Stuck<'a>, bool)> {
    let stuck = Stuck::new(Release::new(cx, &[values]).await?, async |release| {
        release.helm("upgrade", &affinity(), false).await?;
        bail!("nobody waits for the rollout")
    })
    .await?;
    let cluster = stuck.release.cluster;
    // The kubelet restarts a container at once after its first crash.
    let is_replaced = until("seat 1 to stay down or to be replaced", secs(120), async || {
        let pod = cluster.pod(1).await?;
        if pod.uid == stuck.pods[&cluster.seat(1)] && pod.restarts_of("etcd") < 2 {
            _ = cx.fault(&format!("kill {} etcd", cluster.path(1))).await;
            bail!("{pod:?}");
        }
        Ok(pod.uid != stuck.pods[&cluster.seat(1)])
    })
    .await?;
    cx.note(format!("Kubernetes has replaced the crashed pod: {is_replaced}"));
    Ok((stuck, is_replaced))
}

pub(super) async fn crash(cx: &Ctx) -> Result<()> {
    let (stuck, is_replaced) = crash_while_stuck(cx, "").await?;
    if is_replaced {
        is_pending(&stuck.release.cluster, 0).await?;
    }
    stuck.release.helm.run("rollback", &["1"]).await?;
    stuck.is_repaired(&[]).await
}

pub(super) async fn crash_without_persistence(cx: &Ctx) -> Result<()> {
    let (stuck, is_replaced) = crash_while_stuck(cx, "etcd.persistence.enabled=false").await?;
    let cluster = stuck.release.cluster;
    holds("the last copy to stay", secs(45), async || {
        let pod = cluster.pod(0).await?;
        ensure!(pod.uid == stuck.pods[&cluster.seat(0)] && !pod.terminating, "{pod:?}");
        Ok(())
    })
    .await?;
    let shell = Shell::new(cx, &[cx.path_from("helm.sh", &[]).await?]).await?;
    let steps = shell::code(cx, "guides/etcd-chart-recovery.md", "--no-hooks")?;
    let steps = steps
        .replace("rollback etcd REVISION", "rollback shop 1")
        .replace("recover etcd", "recover shop-etcd --yes");
    if is_replaced {
        cx.watch.recovered(cluster.name());
        shell.run(&steps).await?;
    } else {
        shell.run(steps.lines().next().context("no rollback")?).await?;
    }
    cluster.converged(3, secs(180)).await?;
    cluster.check_data("before").await
}

pub(super) async fn under_flux(cx: &Ctx) -> Result<()> {
    let flux = Flux::new(cx, PARENT).await?;
    let stuck = Stuck::new(Release::under_flux(cx, &flux).await?, async |release| {
        flux.set("timeout", json!(TIMEOUT));
        release.helm("upgrade", &affinity(), false).await
    })
    .await?;
    let reverted = stuck.release.helm("upgrade", "", false).await;
    ensure!(reverted.is_err(), "the revert has finished the rollout");
    stuck.follow_guide(&flux.shell).await?;
    flux.reports("Ready", "UpgradeSucceeded").await?;
    stuck.is_repaired(&[0, 1]).await
}

/// The test cluster's helm-controller lacks `serverSideApply`, so Helm 4 gets the options that a newer one makes of that field.
pub(super) async fn server_side(cx: &Ctx) -> Result<()> {
    let manifest = shell::manifest(cx, "kind: HelmRelease")?;
    let options = match manifest["spec"]["upgrade"]["serverSideApply"].as_str() {
        Some("enabled") => ["--reset-values", "--server-side=true", "--force-conflicts"].as_slice(),
        None => ["--reset-values", "--server-side=auto"].as_slice(),
        Some(other) => bail!("serverSideApply is {other}"),
    };
    let stuck = Stuck::with_helm_3(cx).await?;
    cx.step(format!("helm upgrade {}", options.join(" ")));
    let helm = Helm::of_version(cx, "4", "shop", PARENT).await?;
    helm.send("upgrade", options).await?;
    stuck.is_repaired(&[0, 1]).await
}
