//! Volumes are expanded while the cluster serves, or replaced if their size or class cannot change in place.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::api::ListParams;
use kube::{Api, ResourceExt};
use rustix::fs::{FallocateFlags, fallocate};
use rustix::io::Errno;
use serde_json::json;

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{etcd_of, patch};
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "volume-growth",
        "volumes grow while the cluster serves, and new seats start with the new size; a class that forbids expansion is reported",
        growth
    )
    .within(600),
    scenario!(
        Hard,
        "other-volumes",
        "each seat in turn gets a smaller volume of another class, under writes and while agents die: no other pod is replaced",
        other_volumes
    )
    .within(600),
    scenario!(
        Main,
        "volume-enforced",
        "a volume with a real file system refuses more than its size, and takes it once spec.storage.size has grown, with the same etcd",
        enforced
    ),
];

/// A StorageClass of the test cluster that does not allow expansion.
const FIXED: &str = "local-fixed";

async fn enforced(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["storage"] = json!({ "size": "640Mi", "storageClassName": "sized" });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(120)).await?;
    cluster.put_data("before").await?;
    let etcd = etcd_of(&cluster, 0)?;
    let ballast = std::fs::File::create(etcd.folder().join("root/var/lib/etcd/ballast"))?;
    let allocate = || fallocate(&ballast, FallocateFlags::empty(), 0, 700 << 20);
    let refusal = allocate();
    ballast.set_len(0)?;
    ensure!(refusal == Err(Errno::NOSPC), "700 MiB on 640Mi: {refusal:?}");
    ask_volumes(&cluster, "2Gi").await?;
    have(&cluster, 1, "2Gi").await?;
    allocate().context("700 MiB on the grown volume")?;
    told(&cluster, "").await?;
    ensure!(etcd_of(&cluster, 0)?.pid == etcd.pid, "etcd has restarted");
    cluster.check_data("before").await
}

async fn growth(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    cluster.put_data("before").await?;
    let pods = cluster.uids().await?;
    let writer = Writer::start(&cluster).await?;
    ask_volumes(&cluster, "2Gi").await?;
    have(&cluster, 3, "2Gi").await?;
    let report = writer.finish(&cluster).await?;
    ensure!(report.failed == 0, "writes failed: {report:?}");
    ensure!(cluster.uids().await? == pods, "pods were replaced");
    told(&cluster, "").await?;
    cluster.scale(5, By::Patch).await?;
    let grown = sizes(&cluster).await?;
    let asked = grown.values().all(|(asked, has)| asked == "2Gi" && has == "2Gi");
    ensure!(
        grown.len() == 5 && asked,
        "new seats did not begin with the new size: {grown:?}"
    );
    cluster.check_data("before").await?;
    cx.step("and once more, while a pod is deleted and another one's agent dies");
    ask_volumes(&cluster, "3Gi").await?;
    have(&cluster, 1, "3Gi").await?;
    cx.kubectl.run_line(&format!("delete pod {}", cluster.seat(4))).await?;
    cx.fault(&format!("kill {} agent", cluster.path(3))).await?;
    have(&cluster, 5, "3Gi").await?;
    cluster.converged(5, secs(120)).await?;
    fixed(cx).await
}

/// A class that forbids expansion is reported, blocks nothing else, and the size can be reverted.
async fn fixed(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("fixed");
    let mut manifest = cluster.manifest(1);
    manifest["spec"]["storage"]["storageClassName"] = json!(FIXED);
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(180)).await?;
    ask_volumes(&cluster, "2Gi").await?;
    told(&cluster, "allowVolumeExpansion").await?;
    cluster.scale(3, By::Patch).await?;
    let sizes = sizes(&cluster).await?;
    let has = |seat: u32| {
        sizes
            .get(&format!("data-{}", cluster.seat(seat)))
            .map(|(_, has)| has.as_str())
    };
    ensure!(
        has(0) == Some("1Gi") && has(2) == Some("2Gi"),
        "the volumes are {sizes:?}"
    );
    ask_volumes(&cluster, "1Gi").await?;
    told(&cluster, "").await
}

async fn ask_volumes(cluster: &Cluster<'_>, size: &str) -> Result<()> {
    patch(cluster, &json!({ "storage": { "size": size } })).await
}

async fn other_volumes(cx: &Ctx) -> Result<()> {
    let (plugin, cluster) = (Plugin::new(cx)?, cx.cluster("demo"));
    cluster.create(3).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    patch(
        &cluster,
        &json!({ "storage": { "size": "900Mi", "storageClassName": FIXED } }),
    )
    .await?;
    cluster
        .says("VolumesOutdated", "kubectl muster replace", secs(30))
        .await?;
    for (done, seat) in [1, 0, 2].into_iter().enumerate() {
        cluster.ready_once_true(3).await?;
        let before = cluster.uids().await?;
        plugin.tell(&format!("replace demo {seat} --yes")).await?;
        cx.fault(&format!("kill {} agent", cluster.path((seat + 1) % 3)))
            .await?;
        have(&cluster, done + 1, "900Mi").await?;
        cluster.reported(&cluster.converged(3, secs(180)).await?).await?;
        let mut ended = cluster.uids().await?;
        ended.retain(|pod, uid| before.get(pod) != Some(uid));
        ensure!(ended.len() == 1, "{ended:?} are new");
    }
    let classes = "get persistentvolumeclaims -o jsonpath={.items[*].spec.storageClassName}";
    let classes = cx.kubectl.run_line(classes).await?;
    ensure!(classes.split_whitespace().eq([FIXED; 3]), "the classes are {classes}");
    ensure!(
        cluster.condition("VolumesOutdated").await?.is_empty(),
        "the warning stays"
    );
    writer.finish(&cluster).await?;
    cluster.check_data("before").await
}

/// Waits until the condition `VolumesTooSmall` contains this text, or is gone if the text is empty.
async fn told(cluster: &Cluster<'_>, words: &str) -> Result<()> {
    until(&format!("{words:?} about small volumes"), secs(60), async || {
        let message = cluster.condition("VolumesTooSmall").await?;
        let said = message.contains(words) && message.is_empty() == words.is_empty();
        ensure!(said, "it says {message:?}");
        Ok(())
    })
    .await
}

/// Waits until at least this many volumes have the size.
async fn have(cluster: &Cluster<'_>, count: usize, size: &str) -> Result<()> {
    until(&format!("{count} volumes of {size}"), secs(180), async || {
        let sizes = sizes(cluster).await?;
        let large = sizes.values().filter(|(_, has)| has == size).count();
        ensure!(large >= count, "they are {sizes:?}");
        Ok(())
    })
    .await
}

/// The requested and the actual size of each PVC.
async fn sizes(cluster: &Cluster<'_>) -> Result<BTreeMap<String, (String, String)>> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(cluster.cx.world.client.clone(), &cluster.cx.namespace);
    let claims = api.list(&ListParams::default().labels(&cluster.selector())).await?;
    let sizes = claims.into_iter().map(|claim| {
        let name = claim.name_any();
        let claim = json!(claim);
        let size = |path: &str| {
            claim
                .pointer(path)
                .and_then(|size| size.as_str())
                .unwrap_or_default()
                .to_owned()
        };
        (
            name,
            (
                size("/spec/resources/requests/storage"),
                size("/status/capacity/storage"),
            ),
        )
    });
    Ok(sizes.collect())
}
