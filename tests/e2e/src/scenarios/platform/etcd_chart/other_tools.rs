//! The chart under Kustomize, plain `kubectl apply`, and an installer that changes its name.

use anyhow::{Context as _, Result, ensure};

use super::release::{FLAG, PARENT, Release};
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::scenarios::shared::backups::{run_schedule, volume};
use crate::wait::{secs, until};

const SNAPSHOTS: &str = "--set=etcd.replicaCount=1,etcd.disasterRecovery.enabled=true,\
    etcd.disasterRecovery.pvc.existingClaim=backups,etcd.disasterRecovery.cronjob.schedule=0 0 29 2 *";

/// The chart is rendered for the namespace `base`, and Kustomize moves it.
pub(super) async fn kustomized(cx: &Ctx) -> Result<()> {
    let (cluster, folder) = (cx.cluster("shop-etcd").without_tls(), cx.scratch("overlay")?);
    let helm = Helm::new(cx, "shop", PARENT).await?;
    let kustomization = format!("{{namespace: {}, resources: [base.yaml]}}", cx.namespace);
    std::fs::write(folder.join("kustomization.yaml"), kustomization)?;
    let apply = async |more: &[&str]| {
        let base = helm
            .template(&[&["--no-hooks", "--namespace=base", SNAPSHOTS], more].concat())
            .await?;
        std::fs::write(folder.join("base.yaml"), base)?;
        cx.kubectl
            .run_line(&format!("apply --kustomize {}", folder.display()))
            .await?;
        cluster.converged(1, secs(90)).await
    };
    cx.kubectl.apply(&volume("1Gi")).await?;
    apply(&[]).await?;
    cluster.put_data("before").await?;
    let key = run_schedule(cx, "shop-etcd-snapshotter", "first").await?;
    ensure!(key.starts_with(&format!("{}/shop-etcd/", cx.namespace)), "{key}");

    cx.step("the cluster is deleted with its data, and restored");
    let delete = "delete --cascade=foreground statefulset/shop-etcd pvc/data-shop-etcd-0 configmap/shop-etcd-birth";
    cx.kubectl.run_line(delete).await?;
    cx.watch.given_up(cluster.name());
    apply(&["--set=etcd.startFromSnapshot.enabled=true"]).await?;
    cluster.check_data("before").await
}

/// The output of `helm template` is applied with its hook, which then runs after the change, while no member serves.
pub(super) async fn late_hook(cx: &Ctx) -> Result<()> {
    let (helm, file) = (
        Helm::new(cx, "shop", PARENT).await?,
        cx.scratch("plain")?.join("all.yaml"),
    );
    let apply = async |values: &[&str]| {
        std::fs::write(&file, helm.template(values).await?)?;
        cx.kubectl
            .run_line(&format!("apply --filename {}", file.display()))
            .await
    };
    apply(&["--no-hooks", "--set=etcd.resources.requests.cpu=1000"]).await?;
    apply(&["--skip-tests", "--set=etcd.resources.requests.cpu=999"]).await?;
    let edit = "set env statefulset shop-etcd --containers etcd EDITED=true";
    cx.kubectl.run_line(edit).await?;
    let uid = "get statefulset shop-etcd --output jsonpath={.metadata.uid}";
    let before = cx.kubectl.run_line(uid).await?;
    // The first check may have finished before the edit.
    cx.kubectl
        .run_line("delete job shop-etcd-check --cascade=foreground")
        .await?;
    apply(&["--skip-tests", "--set=etcd.resources.requests.cpu=999"]).await?;
    ensure!(check_passes(cx).await?, "the check has failed");
    ensure!(
        cx.kubectl.run_line(uid).await? == before,
        "the StatefulSet is another one"
    );
    let log = cx.kubectl.run_line("logs job/shop-etcd-check").await?;
    ensure!(log.contains("If its pods still fail after this change"), "{log}");
    Ok(())
}

/// Waits until the check's Job has finished.
async fn check_passes(cx: &Ctx) -> Result<bool> {
    until("the check to finish", secs(240), async || {
        let job = cx.kubectl.get("job/shop-etcd-check").await?.unwrap_or_default();
        let status = &job["status"];
        ensure!(status["succeeded"] == 1 || status["failed"] == 1, "{status}");
        Ok(status["succeeded"] == 1)
    })
    .await
}

/// The field manager of Terraform's Helm provider includes its version. Here the installation's manager is renamed instead.
pub(super) async fn renamed_installer(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    release.helm = Helm::of_version(cx, "3", "shop", PARENT).await?;
    release.install().await?;
    let read = "get statefulset shop-etcd --output jsonpath={.metadata.managedFields}";
    let managers = cx.kubectl.run_line(read).await?;
    let renamed = managers.replace(
        r#""manager":"helm""#,
        r#""manager":"terraform-provider-helm_v3.0.2_x5""#,
    );
    let patch = format!(r#"{{"metadata":{{"managedFields":{renamed}}}}}"#);
    cx.kubectl
        .run(&["patch", "statefulset", "shop-etcd", "--type=merge", "--patch", &patch])
        .await?;
    release.upgrade(FLAG, 3).await?;
    let managers = cx.kubectl.run_line(read).await?;
    ensure!(
        managers.contains("v3.0.2") && managers.contains(r#""helm""#),
        "{managers}"
    );
    release.cut_off_seat_0().await?;
    let harmless = release.helm("upgrade", "etcd.service.annotations.team=a", false);
    harmless.await.context("an upgrade that leaves the members alone")
}
