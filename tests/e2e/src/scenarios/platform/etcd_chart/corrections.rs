//! Mistakes are taken back with Helm, at most by the commands that a message gives.

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use super::release::Release;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::scenarios::shared::plugin::Plugin;
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

/// A limit at which the kernel kills etcd, which would otherwise collect its garbage and only run slowly.
const TOO_LITTLE: &str = "etcd.resources.requests.memory=8Mi,etcd.resources.limits.memory=8Mi,\
                          etcd.extraEnvVars[0].name=GOGC,etcd.extraEnvVars[0].value=off,\
                          etcd.extraEnvVars[1].name=GOMEMLIMIT,etcd.extraEnvVars[1].value=off";
pub(super) const ENOUGH: &str = "etcd.resources.limits.memory=1Gi";

pub(super) async fn no_room(cx: &Ctx) -> Result<()> {
    let release = Release::new(cx, &["etcd.podAntiAffinityPreset=hard"]).await?;
    let (cluster, first) = (release.cluster, release.install().await?);
    let pods = cluster.uids().await?;
    for rolls_back in [false, true] {
        release.helm("upgrade", "etcd.replicaCount=5", false).await?;
        is_pending(&cluster, 4).await?;
        if rolls_back {
            release.helm.run("rollback", &["--wait"]).await?
        } else {
            release.helm("upgrade", "", true).await?
        }
        let last = cluster.converged(3, secs(60)).await?;
        ensure!(last == first, "{first:?} became {last:?}");
    }
    ensure!(cluster.uids().await? == pods, "pods were replaced");
    Ok(())
}

pub(super) async fn one_crashes(cx: &Ctx) -> Result<()> {
    repair_one(&Release::new(cx, &[]).await?).await
}

pub(super) async fn repair_one(release: &Release<'_>) -> Result<()> {
    let first = release.install().await?;
    starve_seat_0(release).await?;
    let both = release
        .helm("upgrade", &format!("{ENOUGH},etcd.replicaCount=2"), false)
        .await;
    release.was_refused(both, "make it with replicaCount=3").await?;
    give_more_memory(release, &first).await?;
    // Helm still manages the StatefulSet. The same cure lets a member leave before a rollout.
    insist(release, "etcd.replicaCount=2", "until the scale-down is done").await?;
    release.rolled_out().await?;
    release.cluster.converged(2, secs(60)).await.map(drop)
}

/// Follows the cure, with a first value that is still too small.
async fn give_more_memory(release: &Release<'_>, first: &Settled) -> Result<()> {
    let cluster = release.cluster;
    let pods = cluster.uids().await?;
    let cure = async {
        let advice = refusal(release, TOO_LITTLE, "failing pods first").await?;
        let crashes_again = until("the new pod to crash", secs(180), async || {
            let pod = cluster.pod(0).await?;
            ensure!(pod.uid != pods["shop-etcd-0"] && pod.restarts_of("etcd") > 1, "{pod:?}");
            Ok(())
        });
        tokio::select! {
            result = follow(release, &advice, TOO_LITTLE) => bail!("the cure has ended with {result:?}"),
            result = crashes_again => result?,
        }
        release.helm("upgrade", ENOUGH, false).await?;
        let (_, last_step) = advice.rsplit_once("then run").context("no last step")?;
        follow(release, last_step, "").await
    };
    replaces_all_pods_safely(release, first, cure).await
}

/// Runs a cure under writes. It must replace every pod, while two members serve throughout.
pub(super) async fn replaces_all_pods_safely(
    release: &Release<'_>,
    first: &Settled,
    cure: impl Future<Output = Result<()>>,
) -> Result<()> {
    let cluster = release.cluster;
    let (pods, writer) = (cluster.uids().await?, Writer::start(&cluster).await?);
    let cure = async {
        cure.await?;
        release.rolled_out().await
    };
    let quorum = holds("two members to be in service", secs(900), async || {
        let pods = cluster.pods().await?;
        ensure!(
            pods.values().filter(|pod| pod.ready && !pod.terminating).count() >= 2,
            "{pods:?}"
        );
        Ok(())
    });
    tokio::select! {
        result = cure => result?,
        result = quorum => result?,
    }
    let (last, now) = (cluster.converged(3, secs(60)).await?, cluster.uids().await?);
    ensure!(last == *first, "{first:?} became {last:?}");
    ensure!(pods.iter().all(|(pod, uid)| now[pod] != *uid), "{now:?}");
    writer.finish(&cluster).await.map(drop)
}

/// Gives only seat 0 too little memory, and labels its pod as up to date.
pub(super) async fn starve_seat_0(release: &Release<'_>) -> Result<()> {
    let kubectl = &release.cluster.cx.kubectl;
    let strategy = async |kind: &str, rolling: Value| {
        let patch = json!({ "spec": { "updateStrategy": { "type": kind, "rollingUpdate": rolling } } });
        kubectl
            .run_line(&format!("patch statefulset shop-etcd -p {patch}"))
            .await
    };
    let revision = kubectl
        .run_line("get statefulset shop-etcd -o jsonpath={.status.updateRevision}")
        .await?;
    strategy("RollingUpdate", json!({ "partition": 3 })).await?;
    let staged = format!("{TOO_LITTLE},etcd.upgradeCheck.override=true");
    release.helm("upgrade", &staged, false).await?;
    // Self-healing is to meet the cure, and not the making of the fault.
    release.suspend_healing().await?;
    strategy("OnDelete", Value::Null).await?;
    kubectl.run_line("delete pod shop-etcd-0").await?;
    until("seat 0 to crash", secs(180), async || {
        let pod = release.cluster.pod(0).await?;
        ensure!(!pod.ready && pod.restarts_of("etcd") > 0, "{pod:?}");
        Ok(())
    })
    .await?;
    strategy("RollingUpdate", json!({ "partition": 3 })).await?;
    kubectl
        .run_line(&format!(
            "label pod shop-etcd-0 --overwrite controller-revision-hash={revision}"
        ))
        .await?;
    release
        .helm("upgrade", "etcd.upgradeCheck.override=true", false)
        .await?;
    strategy("RollingUpdate", Value::Null).await.map(drop)
}

pub(super) async fn never_started(cx: &Ctx) -> Result<()> {
    start_at_last(Release::new(cx, &[]).await?).await
}

pub(super) async fn start_at_last(mut release: Release<'_>) -> Result<()> {
    release
        .helm("install", "etcd.persistence.storageClass=absent", false)
        .await?;
    is_pending(&release.cluster, 2).await?;
    release.values.push("etcd.persistence.enabled=false".into());
    insist(&release, "etcd.resources.requests.cpu=1000", "PVCs that have no volume").await?;
    is_pending(&release.cluster, 2).await?;
    insist(&release, "", "create the cluster again").await?;
    release.cluster.converged(3, secs(180)).await.map(drop)
}

pub(super) async fn copied_namespace(cx: &Ctx) -> Result<()> {
    adopt_copy(&Release::new(cx, &[]).await?).await
}

pub(super) async fn adopt_copy(release: &Release<'_>) -> Result<()> {
    let cx = release.cluster.cx;
    let (cluster, first) = (release.cluster, release.install().await?);
    cluster.put_data("before").await?;
    release.uninstall().await?;
    cx.step("the volumes name another namespace, as copies do, and the birth record still names their cluster");
    for seat in 0..3 {
        let volume = cx.kubectl.volume_of(&format!("data-shop-etcd-{seat}")).await?;
        let path = volume["spec"]["local"]["path"].as_str().context("no local volume")?;
        let file = format!("{path}/identity.json");
        let mut identity: Value = serde_json::from_slice(&tokio::fs::read(&file).await?)?;
        identity["namespace"] = json!("original");
        tokio::fs::write(&file, identity.to_string()).await?;
    }
    cx.watch.given_up(cluster.name());
    release.helm("install", "", false).await?;
    let advice = until("the agent's advice", secs(120), async || {
        let log = cx.kubectl.run_line("logs shop-etcd-0 -c agent").await?;
        let line = log.lines().find(|line| line.contains("with adoptVolumes"));
        line.map(str::to_owned).with_context(|| log.clone())
    })
    .await?;
    follow(release, &advice, "etcd.adoptVolumes=true").await?;
    let last = cluster.converged(3, secs(180)).await?;
    ensure!(last.cluster_id != first.cluster_id, "it has the original's ID");
    cluster.check_data("before").await
}

pub(super) async fn lone_ephemeral(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &["etcd.persistence.enabled=false"]).await?;
    release.install_one().await?;
    release.cluster.put_data("before").await?;
    let too_much = "etcd.replicaCount=3,etcd.resources.requests.memory=1000Gi";
    let upgraded = release.helm("upgrade", too_much, false).await;
    release
        .was_refused(upgraded, "first change nothing but replicaCount=3")
        .await?;
    release.scale(3).await?;
    release.helm("upgrade", too_much, false).await?;
    is_pending(&release.cluster, 2).await?;
    release.helm("upgrade", "", false).await?;
    release.cluster.converged(3, secs(120)).await?;
    release.cluster.check_data("before").await
}

pub(super) async fn other_class(cx: &Ctx) -> Result<()> {
    change_volumes(&Release::new(cx, &[]).await?).await
}

pub(super) async fn change_volumes(release: &Release<'_>) -> Result<()> {
    let cx = release.cluster.cx;
    release.install().await?;
    let writer = Writer::start(&release.cluster).await?;
    insist(release, "etcd.persistence.size=2Gi", "expand the PVCs").await?;
    insist(
        release,
        "etcd.persistence.storageClass=local-fixed,etcd.persistence.size=512Mi",
        "move each member to a new PVC",
    )
    .await?;
    let classes = cx
        .kubectl
        .run_line("get pvc -o jsonpath={.items[*].spec.storageClassName}")
        .await?;
    ensure!(classes.split_whitespace().eq(["local-fixed"; 3]), "{classes}");
    release.cluster.converged(3, secs(60)).await?;
    writer.finish(&release.cluster).await.map(drop)
}

/// Upgrades, expects a refusal with these words, and follows its cure.
pub(super) async fn insist(release: &Release<'_>, values: &str, words: &str) -> Result<()> {
    follow(release, &refusal(release, values, words).await?, values).await
}

/// Upgrades, expects a refusal with these words, and returns the rest of it.
pub(super) async fn refusal(release: &Release<'_>, values: &str, words: &str) -> Result<String> {
    let upgraded = release.helm("upgrade", values, false).await;
    let log = release.refusal(upgraded, words).await?;
    Ok(log.split_once(words).context("no cure")?.1.to_owned())
}

/// Runs the commands of a message in a shell, and Helm where the message says so.
pub(super) async fn follow(release: &Release<'_>, message: &str, values: &str) -> Result<()> {
    let plugin = Plugin::new(release.cluster.cx)?;
    for part in message.split('`') {
        if part.starts_with("kubectl ") {
            release.cluster.cx.step(part);
            // There is no terminal on which the plugin could ask.
            let output = Command::new("sh")
                .args(["-c", &part.replace("muster replace", "muster replace --yes")])
                .env("PATH", &plugin.path)
                .kill_on_drop(true)
                .output()
                .await?;
            ensure!(output.status.success(), "{output:?}");
        } else if part.contains("run Helm") {
            release.helm("upgrade", values, false).await?;
        }
    }
    Ok(())
}

pub(super) async fn is_pending(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    until("a pod that cannot be scheduled", secs(60), async || {
        let pod = cluster.cx.kubectl.get(&format!("pod/{}", cluster.seat(seat))).await?;
        let status = &pod.context("no pod")?["status"];
        ensure!(status["conditions"][0]["reason"] == "Unschedulable", "{status}");
        Ok(())
    })
    .await
}
