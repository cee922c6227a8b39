//! etcd exits before it serves, or its volume cannot be mounted. The status shows the error of etcd or Kubernetes within seconds,
//! and the cluster starts as soon as the cause is fixed.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::pod_start_errors::{Mistake, TOLD, apply, correct, mended, told, told_once};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps::patch;
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "failures-are-told",
        "an unknown etcd flag, too little memory, a volume that cannot be mounted: each is reported, and clears when it is fixed",
        failures
    )
    .within(900),
    scenario!(
        Hard,
        "option-corrected-in-pods",
        "ephemeral storage and an unknown etcd flag: the corrected spec reaches the pods without further action",
        in_pods
    )
    .within(600),
];

/// A flag that etcd does not have, and its error message.
const OPTION: &str = "--no-such-flag=1";
const OPTION_WORDS: &str = "flag provided but not defined: -no-such-flag";
/// The default. The operator leaves unknown flags to etcd if the spec names a repository.
const REPOSITORY: &str = "gcr.io/etcd-development/etcd";

/// A limit at which the kernel kills etcd. With garbage collection, an empty etcd fits into 8 MiB, and only runs slowly.
fn too_little_memory() -> Value {
    let env = ["GOGC", "GOMEMLIMIT"].map(|name| json!({ "name": name, "value": "off" }));
    json!({
        "resources": { "limits": { "memory": "8Mi" } },
        "podTemplate": { "spec": { "containers": [{ "name": "etcd", "env": env }] } },
    })
}

fn unknown_option() -> Value {
    json!({ "etcdOptions": [OPTION], "repository": REPOSITORY })
}

async fn failures(cx: &Ctx) -> Result<()> {
    let started = cx.cluster("started");
    let before = started.create(1).await?;
    started.put_data("before").await?;
    let mistakes = [
        Mistake {
            cluster: "option",
            reason: "EtcdDoesNotStart",
            words: OPTION_WORDS,
            spec: unknown_option(),
        },
        Mistake {
            cluster: "memory",
            reason: "EtcdDoesNotStart",
            words: "memory limit",
            spec: too_little_memory(),
        },
    ];
    for mistake in &mistakes {
        apply(cx, mistake).await?;
    }
    patch(&started, &unknown_option()).await?;
    let [option, memory] = &mistakes;
    told(&cx.cluster(option.cluster), option.reason, option.words, TOLD).await?;
    // With existing data, each exit of etcd stops its container, and the kubelet's backoff applies.
    told(&cx.cluster(memory.cluster), memory.reason, memory.words, secs(45)).await?;
    told(&started, "EtcdDoesNotStart", OPTION_WORDS, secs(45)).await?;
    told_once(cx, &["option", "memory", "started"]).await?;
    starts_seldom(&cx.cluster("option")).await?;

    cx.step("the mistakes are mended");
    for mistake in &mistakes {
        correct(cx, mistake).await?;
    }
    patch(&started, &json!({ "etcdOptions": null })).await?;
    for mistake in &mistakes {
        mended(&cx.cluster(mistake.cluster), 1).await?;
    }
    mended(&started, 1).await?;
    let after = started.converged(1, secs(10)).await?;
    ensure!(after == before, "the cluster changed: {before:?}, {after:?}");
    started.check_data("before").await?;
    not_mounted(cx).await
}

/// Checks that a failing etcd is restarted with a backoff, because each start logs its whole usage text.
async fn starts_seldom(cluster: &Cluster<'_>) -> Result<()> {
    let starts = async || {
        let args = ["logs", &cluster.seat(0), "--container=etcd"];
        let log = cluster.cx.kubectl.run(&args).await?;
        anyhow::Ok(log.matches(OPTION_WORDS).count())
    };
    let before = starts().await?;
    holds("etcd started seldom", secs(15), async || {
        let more = starts().await? - before;
        ensure!(more <= 1, "it was started {more} times within 15 s");
        Ok(())
    })
    .await
}

/// A volume whose folder is not on the node.
async fn not_mounted(cx: &Ctx) -> Result<()> {
    let volume = cx.kubectl.volume_of("data-started-0").await?;
    let name = volume["metadata"]["name"].as_str().context("a volume without a name")?;
    let mut spec = volume["spec"].clone();
    let path = spec["local"]["path"].as_str().context("no local volume")?.to_owned() + "-later";
    let (name, class) = (format!("{name}-later"), "e2e-by-hand");
    spec["local"]["path"] = json!(path);
    spec["storageClassName"] = json!(class);
    spec["persistentVolumeReclaimPolicy"] = json!("Retain");
    spec["claimRef"] = json!({ "namespace": cx.namespace, "name": "data-mount-0" });
    let (kubectl, volume, folder) = (cx.kubectl.clone(), name.clone(), path.clone());
    cx.at_end("the volume goes", async move {
        let line = format!("delete persistentvolume {volume} --ignore-not-found --wait=false");
        kubectl.run_line(&line).await?;
        match tokio::fs::remove_dir_all(folder).await {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
            _ => Ok(()),
        }
    });
    let volume = json!({ "apiVersion": "v1", "kind": "PersistentVolume", "metadata": { "name": name }, "spec": spec });
    cx.kubectl.apply(&volume).await?;
    let mistake = Mistake {
        cluster: "mount",
        reason: "FailedMount",
        words: "does not exist",
        spec: json!({ "storage": { "size": "1Gi", "storageClassName": class } }),
    };
    apply(cx, &mistake).await?;
    let cluster = cx.cluster(mistake.cluster);
    // The API server may not know yet that the PVC belongs to a pod on this node. That error is reported first, and the kubelet
    // then waits for 15 s.
    told(&cluster, mistake.reason, mistake.words, secs(45)).await?;
    told_once(cx, &[mistake.cluster]).await?;
    cx.step(format!("mkdir {path}"));
    tokio::fs::create_dir(path).await?;
    mended(&cluster, 1).await
}

/// The founder has claimed the birth record when its etcd first exits, and its next pod has a new volume.
async fn in_pods(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["storage"] = json!({ "ephemeral": {} });
    manifest["spec"]["etcdOptions"] = json!([OPTION]);
    manifest["spec"]["repository"] = json!(REPOSITORY);
    cx.step(format!("kubectl apply demo with {OPTION}"));
    cx.kubectl.apply(&manifest).await?;
    told(&cluster, "EtcdDoesNotStart", OPTION_WORDS, TOLD).await?;
    let claimed = cluster.birth().await?;
    ensure!(claimed["phase"] == "claimed", "the birth record is {claimed:?}");
    patch(&cluster, &json!({ "etcdOptions": null })).await?;
    mended(&cluster, 3).await?;
    until(
        "the birth record to say that the cluster has formed",
        secs(10),
        async || {
            let record = cluster.birth().await?;
            ensure!(record["phase"] == "formed", "it is {record:?}");
            // The bootstrap claim never changed, so no second cluster was bootstrapped.
            ensure!(
                record["clusterID"] == claimed["clusterID"],
                "{claimed:?} became {record:?}"
            );
            Ok(())
        },
    )
    .await
}
