//! Restores from data that other tools wrote: their snapshots, and the volumes of a Helm chart.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;
use tokio::process::Command;

use crate::ctx::Ctx;
use crate::plain;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups::secret;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{
    apply_restore, back_up, condition, cut_off, delete, etcd_of, ready, revision, store,
};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "restore-foreign",
        "a gzipped snapshot from a file and from a store, and a bare member/snap/db, which needs skipHashCheck",
        foreign
    ),
    scenario!(
        Hard,
        "helm-volumes",
        "bootstrap.volumes starts from the PVCs of a Helm chart: another user, other peer URLs, authentication, and a first member that lags",
        helm_volumes
    )
    .every_version(),
];

async fn foreign(cx: &Ctx) -> Result<()> {
    let (plugin, demo) = (Plugin::new(cx)?, cx.cluster("demo"));
    demo.create(1).await?;
    demo.put_data("before").await?;
    back_up(&demo, "makes-the-volume").await?;
    let volume = cx.kubectl.volume_of("backups").await?;
    let bucket = PathBuf::from(volume["spec"]["local"]["path"].as_str().context("no local volume")?);
    plugin.tell("snapshot demo nightly").await?;
    let packed = Command::new("gzip")
        .arg("--stdout")
        .arg(plugin.folder.join("nightly"))
        .output()
        .await?;
    for folder in [&plugin.folder, &bucket] {
        std::fs::write(folder.join("nightly.bin"), &packed.stdout)?;
    }
    let database = etcd_of(&demo, 0)?
        .folder()
        .join("root/var/lib/etcd/data/member/snap/db");
    std::fs::write(bucket.join("db"), std::fs::read(database)?)?;

    let (file, stored, bare) = (cx.cluster("file"), cx.cluster("stored"), cx.cluster("bare"));
    apply_restore(&file, 1, &json!({ "fromFile": true })).await?;
    apply_restore(&stored, 1, &json!({ "store": store(), "key": "nightly.bin" })).await?;
    apply_restore(&bare, 1, &json!({ "store": store(), "key": "db" })).await?;
    plugin.tell("restore file nightly.bin").await?;
    bare.says("Ready", "skipHashCheck", secs(120)).await?;
    delete(&bare).await?;
    apply_restore(
        &bare,
        1,
        &json!({ "store": store(), "key": "db", "skipHashCheck": true }),
    )
    .await?;
    let saved = revision(&demo).await?;
    for cluster in [&file, &stored, &bare] {
        let status = ready(cluster, 1).await?;
        ensure!(status["restoredFrom"]["revision"] == saved, "{status}");
        ensure!(
            condition(&status, "NotRestored").is_null(),
            "{}",
            condition(&status, "NotRestored")
        );
        cluster.check_data("before").await?;
    }
    let source = ready(&file, 1).await?["restoredFrom"].take();
    ensure!(source["source"] == "a file", "{source}");
    Ok(())
}

async fn helm_volumes(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").without_tls();
    for object in plain::of_chart(&demo)? {
        cx.kubectl.apply(&object).await?;
    }
    demo.converged(3, secs(120)).await?;
    demo.put_data("before").await?;
    cut_off(&demo, 0).await?;
    let leader = demo.address(1).await?;
    cx.world.etcd.put(&leader, "last", "acknowledged").await?;
    for line in ["user add root:secret", "user grant-role root root", "auth enable"] {
        cx.kubectl
            .run_line(&format!("exec demo-1 -c etcd -- etcdctl {line}"))
            .await?;
    }
    secret(cx, "demo-etcd-root", &json!({ "password": "secret" })).await?;
    cx.step("helm uninstall");
    cx.kubectl
        .run_line("delete statefulset/demo service/demo service/demo-headless")
        .await?;
    until("the chart's pods to go", secs(90), async || {
        ensure!(demo.pods().await?.is_empty(), "they are there");
        Ok(())
    })
    .await?;
    cx.watch.given_up(demo.name());

    let demo = demo.with_tls();
    let mut manifest = demo.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    manifest["spec"]["bootstrap"] = json!({ "volumes": {} });
    cx.kubectl.apply(&manifest).await?;
    let source = ready(&demo, 3).await?["restoredFrom"].take();
    ensure!(source["revision"] == 22, "{source}");
    let last = cx.world.etcd.range(&demo.address(0).await?, "last", true).await?;
    ensure!(last.len() == 1, "the write that the first member lacked is lost");
    demo.check_data("before").await
}
