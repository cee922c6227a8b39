//! The chart under Flux: what it does after a refusal, a repair, and the move from another chart.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::corrections::{ENOUGH, follow, refusal, replaces_all_pods_safely, starve_seat_0};
use super::release::{PARENT, Release};
use super::under_flux::Flux;
use super::write_other_chart;
use crate::ctx::Ctx;
use crate::scenarios::platform::shell;
use crate::scenarios::shared::backups::{named_volume, run_schedule};
use crate::wait::secs;
use crate::writer::Writer;

/// A HelmRelease with rollbacks and drift detection, which the guide's does not have.
pub(super) async fn remediates(cx: &Ctx) -> Result<()> {
    let flux = Flux::new(cx, PARENT).await?;
    flux.set("interval", json!("30s"));
    flux.set("driftDetection", json!({ "mode": "enabled" }));
    flux.set("upgrade", json!({ "remediation": { "retries": 2 } }));
    let mut release = Release::under_flux(cx, &flux).await?.with_password("first-secret");
    let cluster = release.cluster;
    let first = release.install().await?;
    let writer = Writer::start(&cluster).await?;
    release.change_flag().await?;

    let pods = cluster.uids().await?;
    let larger = release.helm("upgrade", "etcd.persistence.size=2Gi", false).await;
    ensure!(larger.is_err(), "the PVC template was changed");
    flux.reports("Stalled", "RetriesExceeded").await?;
    ensure!(
        cx.kubectl.get("job/shop-etcd-check").await?.is_none(),
        "the Job is left"
    );
    let events = shell::code(cx, "reference/upgrade-check.md", "kubectl events")?;
    let events = flux.shell.run(&events.replace("NAME", "shop-etcd")).await?;
    let event = events.lines().find(|line| line.contains("UpgradeRefused"));
    let event = event.with_context(|| format!("no UpgradeRefused in {events}"))?;
    for words in [
        "Warning",
        "cannot change persistence",
        "kubectl logs job/shop-etcd-check",
    ] {
        ensure!(event.contains(words), "{event}");
    }
    cx.note(event);

    let cut = release.cut_off_seat_0().await?;
    let other_flag = "etcd.etcdOptions={--snapshot-count=3000}";
    flux.set("upgrade", json!({ "remediation": { "remediateLastFailure": true } }));
    flux.set("values", release.values_with(other_flag).await?);
    flux.commit().await?;
    flux.reports("Released", "UpgradeFailed").await?;
    // The rollback passes the check, and then waits for the member.
    cx.fault(&format!("heal {cut}")).await?;
    flux.reports("Remediated", "RollbackSucceeded").await?;
    ensure!(cluster.uids().await? == pods, "pods were replaced");
    let last = release.upgrade("etcd.etcdOptions={--snapshot-count=4000}", 3).await?;
    ensure!(last == first, "{first:?} became {last:?}");
    writer.finish(&cluster).await?;

    cx.kubectl.run_line("delete helmrelease shop").await?;
    let set = cluster.stateful_set().await?;
    ensure!(set.is_none(), "the StatefulSet is still there");
    let kept = "get configmap/shop-etcd-birth pvc/data-shop-etcd-0 pvc/data-shop-etcd-1 pvc/data-shop-etcd-2";
    cx.kubectl.run_line(kept).await.map(drop)
}

pub(super) async fn one_crashes(cx: &Ctx) -> Result<()> {
    repair(cx, &Flux::new(cx, PARENT).await?).await
}

pub(super) async fn one_crashes_without_strategy(cx: &Ctx) -> Result<()> {
    let flux = Flux::new(cx, PARENT).await?;
    flux.set("install", Value::Null);
    flux.set("upgrade", Value::Null);
    repair(cx, &flux).await
}

async fn repair(cx: &Ctx, flux: &Flux<'_>) -> Result<()> {
    let release = Release::under_flux(cx, flux).await?;
    let first = release.install().await?;
    // The fault is made without waiting for the member.
    let advised = flux.set("upgrade", json!({ "disableWait": true }));
    starve_seat_0(&release).await?;
    flux.set("upgrade", advised);
    let cure = async {
        let advice = refusal(&release, ENOUGH, "failing pods first").await?;
        follow(&release, &advice, ENOUGH).await?;
        release.helm("upgrade", ENOUGH, false).await
    };
    replaces_all_pods_safely(&release, &first, cure).await?;
    flux.reports("Ready", "UpgradeSucceeded").await
}

/// A patch of the pods is checked together with a changed annotation.
pub(super) async fn post_renderer(cx: &Ctx) -> Result<()> {
    let flux = Flux::new(cx, PARENT).await?;
    let release = Release::under_flux(cx, &flux).await?;
    release.install().await?;
    let pods = release.cluster.uids().await?;
    release.cut_off_seat_0().await?;
    let patch = json!([{ "op": "add", "path": "/spec/template/spec/terminationGracePeriodSeconds", "value": 200 }]);
    let patch = json!({ "target": { "kind": "StatefulSet" }, "patch": patch.to_string() });
    flux.set("postRenderers", json!([{ "kustomize": { "patches": [patch] } }]));
    let upgraded = release.helm("upgrade", "etcd.podAnnotations.patch=second", false).await;
    release.was_refused(upgraded, "could cost the quorum").await?;
    ensure!(release.cluster.uids().await? == pods, "pods were replaced");
    Ok(())
}

/// The chart's name changes, so Flux uninstalls the release and installs it again.
pub(super) async fn adopts(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("shop-etcd").without_tls();
    let other = write_other_chart(&cluster)?;
    // Bitnami's chart has the PVC on the same condition.
    let pvc = named_volume("shop-etcd-snapshotter", "1Gi");
    let template = format!("{{{{ if not ((.Values.disasterRecovery).pvc).existingClaim }}}}{pvc}{{{{ end }}}}");
    std::fs::write(cx.world.bed.root().join(&other).join("templates/pvc.yaml"), template)?;
    let flux = Flux::new(cx, &other).await?;
    // The PVC stays Pending until the first snapshot.
    let install = flux.set("install", json!({ "disableWait": true }));
    flux.commit().await?;
    cluster.converged(3, secs(120)).await?;
    cluster.put_data("before").await?;
    let etcdctl = "kubectl exec shop-etcd-0 -- etcdctl";
    let enable = format!("{etcdctl} user add root:first-secret && {etcdctl} auth enable");
    flux.shell.run(&enable).await?;
    let cluster = cluster.with_password("first-secret");
    let read_uid = "get pvc shop-etcd-snapshotter --output jsonpath={.metadata.uid}";
    let uid = cx.kubectl.run_line(read_uid).await?;

    let follow = async |words: &str| {
        let script = shell::code(cx, "guides/migration-from-helm.md", words)?;
        // The other commands of these blocks are for Argo CD or for Helm.
        let script = script.replace("argocd app set shop --sync-policy none    # or: ", "");
        let lines = script
            .lines()
            .filter(|line| !line.trim_start().starts_with("helm upgrade"));
        flux.shell.run(&lines.collect::<Vec<_>>().join("\n")).await
    };
    follow("create secret generic shop-etcd-root").await?;
    let mut values =
        json!({ "disasterRecovery": { "enabled": true, "pvc": { "existingClaim": "shop-etcd-snapshotter" } } });
    flux.upgrade(&values).await?;
    follow("flux suspend helmrelease").await?;
    follow("persistentVolumeClaimRetentionPolicy").await?;
    follow("kubectl annotate secret/shop-etcd").await?;
    follow("--cascade=foreground").await?;
    cx.watch.given_up(cluster.name());
    values["replicaCount"] = json!(3);
    values["bitnamiLabels"] = json!(true);
    values["auth"] = json!({ "rbac": { "create": true, "existingSecret": "shop-etcd-root" } });
    values["adoptVolumes"] = json!(true);
    flux.use_chart("deploy/etcd-chart");
    flux.set("install", install);
    flux.set("values", values.clone());
    flux.commit().await?;
    follow("flux resume helmrelease").await?;

    let secret = cx.kubectl.get("secret/shop-etcd").await?;
    ensure!(secret.is_none(), "Flux has not uninstalled, so this tests nothing");
    let adopted = cluster.converged(3, secs(60)).await?;
    cluster.check_data("before").await?;
    values["adoptVolumes"] = json!(false);
    flux.upgrade(&values).await?;
    ensure!(
        cluster.converged(3, secs(30)).await? == adopted,
        "it is another cluster"
    );
    ensure!(cx.kubectl.run_line(read_uid).await? == uid, "it is another PVC");
    run_schedule(cx, "shop-etcd-snapshotter", "first").await.map(drop)
}
