//! The etcd chart as a subchart, with Helm itself and a writer.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::judge::Settled;
use crate::plain;
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::scenarios::shared::overwrites::overwrite;
use crate::scenarios::shared::volumes::lose_volume;
use crate::scenarios::shared::{steps, tls};
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "chart",
        "the etcd chart as a subchart: 3→5→3, a flag, a handover to the operator, and its removal",
        short
    )
    .needs(&[Tool::Helm])
    .within(600)
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "chart-faults",
        "the same with 3→5→3→1→3, refused upgrades, rollbacks, a lost volume, a quota's worth of history, and a reinstall",
        long
    )
    .needs(&[Tool::Helm])
    .within(1_200),
    scenario!(
        Hard,
        "chart-tls",
        "the etcd chart with cert-manager: a rollout, helm test, and a handover to the operator",
        with_tls
    )
    .needs(&[Tool::Helm, Tool::CertManager])
    .alone()
    .within(600),
    scenario!(
        Hard,
        "chart-adopts",
        "an upgrade over another chart's StatefulSet is refused; without it, the etcd chart starts from its PVCs; a new PVC template",
        adopts
    )
    .needs(&[Tool::Helm])
    .within(600),
];

const FLAG: &str = "etcd.etcdOptions={--snapshot-count=5000}";
/// The release's revision after the installation and the four scalings of `long`.
const SCALED: &str = "5";

/// The parent chart's release, and its etcd cluster.
struct Release<'a> {
    helm: Helm,
    cluster: Cluster<'a>,
    /// The values so far, as arguments of `--set`.
    values: Vec<String>,
}

impl<'a> Release<'a> {
    async fn new(cx: &'a Ctx, values: &[&str]) -> Result<Self> {
        Ok(Self {
            helm: Helm::new(cx, "shop", "tests/chart/parent").await?,
            cluster: cx.cluster("shop-etcd").without_tls(),
            values: values.iter().map(ToString::to_string).collect(),
        })
    }

    /// Runs Helm with the values so far and `more`.
    async fn helm(&self, verb: &str, more: &str, waits: bool) -> Result<()> {
        self.cluster.cx.step(format!("helm {verb} {more}"));
        let values = self.values.iter().map(String::as_str);
        let values = values.chain(["etcd.upgradeCheck.timeoutSeconds=10", more]);
        let values: Vec<_> = values
            .filter(|it| !it.is_empty())
            .flat_map(|it| ["--set", it])
            .collect();
        match waits {
            true => self.helm.apply(verb, &values).await,
            false => self.helm.send(verb, &values).await,
        }
    }

    async fn install(&self) -> Result<Settled> {
        self.helm("install", "", true).await?;
        self.cluster.converged(3, secs(30)).await
    }

    /// Upgrades, and checks that `--wait` has waited for `size` members.
    async fn upgrade(&mut self, value: &str, size: u32) -> Result<Settled> {
        self.helm("upgrade", value, true).await?;
        self.values.push(value.to_owned());
        self.cluster.converged(size, secs(30)).await
    }

    async fn scale(&mut self, size: u32) -> Result<Settled> {
        self.upgrade(&format!("etcd.replicaCount={size}"), size).await
    }

    /// Checks that the hook has refused what ended with `result`.
    async fn was_refused(&self, result: Result<()>, words: &str) -> Result<()> {
        let error = result.err().context("Helm went ahead")?;
        let log = self.cluster.cx.kubectl.run_line("logs job/shop-etcd-check").await?;
        ensure!(log.contains(words), "{log}; {error:#}");
        self.cluster.cx.note(log);
        Ok(())
    }

    /// Changes a flag, which replaces every pod and keeps every member.
    async fn change_flag(&mut self) -> Result<()> {
        let (before, pods) = (self.cluster.converged(3, secs(60)).await?, self.cluster.uids().await?);
        let after = self.upgrade(FLAG, 3).await?;
        let now = self.cluster.uids().await?;
        ensure!(after == before, "{before:?} became {after:?}");
        ensure!(
            pods.iter().all(|(pod, uid)| now[pod] != *uid),
            "{pods:?} became {now:?}"
        );
        Ok(())
    }

    /// Hands the cluster over, and checks that Helm no longer changes it.
    async fn hand_over(&mut self) -> Result<()> {
        self.helm("upgrade", "etcd.handOver=true", false).await?;
        self.values.push("etcd.handOver=true".into());
        steps::ready(&self.cluster, 3).await?;
        let scaled = self.helm("upgrade", "etcd.replicaCount=5", false).await;
        self.was_refused(scaled, "the operator runs").await
    }

    /// Checks that the operator alone scales the cluster, and drops a setting of the chart.
    async fn is_operated(&self, first: &Settled) -> Result<()> {
        let last = self.cluster.scale(1, By::Scale).await?;
        ensure!(last.cluster_id == first.cluster_id, "{first:?} became {last:?}");
        let dropped = json!({ "podTemplate": { "spec": { "tolerations": null } }, "earlyCompaction": null });
        steps::ready(&self.cluster, 1).await?;
        steps::patch(&self.cluster, &dropped).await?;
        until("the StatefulSet to lose the chart's settings", secs(30), async || {
            let set = json!(self.cluster.stateful_set().await?);
            let (annotations, pod) = (&set["metadata"]["annotations"], &set["spec"]["template"]["spec"]);
            ensure!(pod["tolerations"].is_null(), "{}", pod["tolerations"]);
            ensure!(annotations["etcd.etcd.io/early-compaction"].is_null(), "{annotations}");
            Ok(())
        })
        .await
    }
}

async fn short(cx: &Ctx) -> Result<()> {
    let image = format!(
        "etcd.initContainers[0].image=gcr.io/etcd-development/etcd:{}",
        cx.version
    );
    let additions = [
        "etcd.containerSecurityContext.enabled=true,etcd.containerSecurityContext.runAsUser=1001",
        "etcd.extraVolumes[0].name=scratch,etcd.extraVolumes[0].emptyDir.medium=Memory",
        "etcd.extraVolumeMounts[0].name=scratch,etcd.extraVolumeMounts[0].mountPath=/scratch",
        "etcd.initContainers[0].name=first,etcd.initContainers[0].command={etcdctl,version}",
        &image,
    ];
    let mut release = Release::new(cx, &additions).await?;
    let (cluster, first) = (release.cluster, release.install().await?);
    let writer = Writer::start(&cluster).await?;
    let parent = cx.kubectl.get("configmap/parent").await?.context("no ConfigMap")?;
    let endpoints = parent["data"]["endpoints"].as_str().context("no endpoints")?;
    let health = format!("exec shop-etcd-0 -c etcd -- etcdctl endpoint health --endpoints {endpoints}");
    cx.kubectl.run_line(&health).await?;
    release.scale(5).await?;
    release.scale(3).await?;
    release.change_flag().await?;

    let pods = cluster.uids().await?;
    release.hand_over().await?;
    cx.step("helm uninstall");
    release.helm.run("uninstall", &["--wait"]).await?;
    let last = cluster.converged(3, secs(30)).await?;
    ensure!(last == first, "{first:?} became {last:?}");
    ensure!(
        cluster.uids().await? == pods,
        "the operator's pod differs from the chart's"
    );
    writer.finish(&cluster).await.map(drop)
}

async fn long(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    let (cluster, first) = (release.cluster, release.install().await?);
    let writer = Writer::start(&cluster).await?;
    for size in [5, 3, 1, 3] {
        release.scale(size).await?;
    }
    for size in [5, 3] {
        cluster.scale(size, By::StatefulSet).await?;
    }
    refusals(&release).await?;
    release.change_flag().await?;
    stalled_rollout(&release).await?;

    lose_volume(&cluster, 0).await?;
    cluster.converged(3, secs(180)).await?;
    cx.step("overwrites of twice the quota");
    let seen = overwrite(&cluster, (64 << 20) / 30, secs(60)).await?;
    ensure!(seen.refused == 0 && seen.acknowledged > 400, "{seen:?}");
    writer.finish(&cluster).await?;
    cluster.put_data("before").await?;

    cx.step("helm uninstall");
    release
        .helm
        .run("uninstall", &["--cascade=foreground", "--wait"])
        .await?;
    ensure!(cluster.pods().await?.is_empty(), "Helm has not waited for the pods");
    let again = release.install().await?;
    ensure!(again.cluster_id == first.cluster_id, "{first:?} became {again:?}");
    let writer = Writer::start(&cluster).await?;
    release.helm.run("test", &[]).await?;
    release.hand_over().await?;
    release.upgrade("etcd.enabled=false", 3).await?;
    writer.finish(&cluster).await?;
    cluster.check_data("before").await?;
    release.is_operated(&first).await
}

/// The hook refuses an upgrade and a rollback while seat 0 is down, unless they leave the members alone. No pod is replaced.
async fn refusals(release: &Release<'_>) -> Result<()> {
    let (cluster, cx) = (&release.cluster, release.cluster.cx);
    let pods = cluster.uids().await?;
    let cut = steps::cut_off(cluster, 0).await?;
    until("seat 0 to be unready", secs(60), async || {
        ensure!(!cluster.pod(0).await?.ready, "it is ready");
        Ok(())
    })
    .await?;
    release
        .helm("upgrade", "etcd.service.annotations.team=a", false)
        .await?;
    let upgraded = release.helm("upgrade", FLAG, true).await;
    release
        .was_refused(upgraded, "shop-etcd-0 is not a ready voter")
        .await?;
    // Revision 2 has five members.
    let rolled_back = release.helm.run("rollback", &["2"]).await;
    release
        .was_refused(rolled_back, "shop-etcd-0 is not a ready voter")
        .await?;
    cx.fault(&format!("heal {cut}")).await?;
    cluster.converged(3, secs(60)).await?;
    // The refused rollback has left the release pending.
    release.helm.run("rollback", &[SCALED]).await?;
    let both = release
        .helm("upgrade", &format!("etcd.replicaCount=1,{FLAG}"), true)
        .await;
    release.was_refused(both, "an upgrade of its own").await?;
    ensure!(cluster.uids().await? == pods, "pods were replaced");
    Ok(())
}

/// A rollout stops at a pod that cannot be scheduled. A rollback repairs it, and takes the flag back.
async fn stalled_rollout(release: &Release<'_>) -> Result<()> {
    let cluster = &release.cluster;
    let before = cluster.converged(3, secs(60)).await?;
    release
        .helm("upgrade", "etcd.resources.requests.cpu=1000", false)
        .await?;
    until("the rollout to stall", secs(90), async || {
        ensure!(cluster.pod(2).await?.ip.is_none(), "seat 2 has an address");
        Ok(())
    })
    .await?;
    cluster.cx.step("helm rollback");
    release
        .helm
        .run("rollback", &[SCALED, "--wait", "--timeout=4m"])
        .await?;
    let after = cluster.converged(3, secs(30)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    let set = json!(cluster.stateful_set().await?).to_string();
    ensure!(!set.contains("snapshot-count"), "the flag is still there");
    Ok(())
}

async fn with_tls(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    tls::issuer(cx).await?;
    let mut release = Release::new(cx, &["etcd.tls.mode=CertManager,etcd.tls.issuerRef.name=ca"]).await?;
    release.cluster = release.cluster.with_clients("shop-etcd-client-issued");
    let (cluster, first) = (release.cluster, release.install().await?);
    let writer = Writer::start(&cluster).await?;
    release.helm.run("test", &[]).await?;
    release.change_flag().await?;
    let plain = release
        .helm("upgrade", "etcd.tls.mode=Disabled,etcd.tls.issuerRef=null", false)
        .await;
    release.was_refused(plain, "keep tls.mode").await?;
    release.hand_over().await?;
    release.helm.run("uninstall", &["--wait"]).await?;
    steps::ready(&cluster, 3).await?;
    writer.finish(&cluster).await?;
    release.is_operated(&first).await
}

async fn adopts(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    let cluster = release.cluster;
    release.helm("install", "etcd.enabled=false", true).await?;
    for object in other_chart(&cluster)? {
        cx.kubectl.apply_as_helm(&object).await?;
    }
    cluster.converged(3, secs(120)).await?;
    cluster.put_data("before").await?;
    let upgraded = release.helm("upgrade", "etcd.adoptVolumes=true", false).await;
    release.was_refused(upgraded, "belong to another chart").await?;

    cx.kubectl
        .run_line("delete statefulset shop-etcd --cascade=foreground")
        .await?;
    cx.watch.given_up(cluster.name());
    let adopted = release.upgrade("etcd.adoptVolumes=true", 3).await?;
    cluster.check_data("before").await?;
    let same = release.upgrade("etcd.adoptVolumes=false", 3).await?;
    let record = cluster.birth().await?;
    ensure!(same == adopted && !record.contains_key("adopts"), "{record:?}");
    ensure!(record.get("phase").is_some_and(|phase| phase == "formed"), "{record:?}");
    new_pvc_template(&mut release).await
}

/// The steps of "Grow the volumes" in the guide replace no pod.
async fn new_pvc_template(release: &mut Release<'_>) -> Result<()> {
    let (cluster, larger) = (release.cluster, "etcd.persistence.size=2Gi");
    let pods = cluster.uids().await?;
    let upgraded = release.helm("upgrade", larger, false).await;
    release.was_refused(upgraded, "Grow the volumes").await?;
    let orphan = "delete statefulset shop-etcd --cascade=orphan";
    cluster.cx.kubectl.run_line(orphan).await?;
    release.upgrade(larger, 3).await?;
    ensure!(cluster.uids().await? == pods, "pods were replaced");
    Ok(())
}

/// The objects of a chart such as Bitnami's as part of the release.
fn other_chart(cluster: &Cluster<'_>) -> Result<Vec<Value>> {
    let mut objects = plain::of_chart(cluster)?;
    for object in &mut objects {
        object["metadata"]["labels"] = json!({ "app.kubernetes.io/managed-by": "Helm" });
        object["metadata"]["annotations"] =
            json!({ "meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": cluster.cx.namespace });
    }
    Ok(objects)
}
