//! The chart's snapshots on a PVC, and the restore of a file that `etcdctl` has left there, as Bitnami's chart does.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::outages::save;
use super::release::Release;
use crate::ctx::Ctx;
use crate::scenarios::platform::shell::{self, Shell};
use crate::scenarios::shared::backups::{run_schedule, volume};
use crate::scenarios::shared::volumes::volume_that_ignores_fs_group;
use crate::wait::{secs, until};

pub(super) async fn run(cx: &Ctx) -> Result<()> {
    let mut claim = volume("1Gi");
    // That is where `etcdctl` runs.
    claim["metadata"]["annotations"] = json!({ "volume.kubernetes.io/selected-node": "node1" });
    cx.kubectl.apply(&claim).await?;
    let values = [
        "etcd.disasterRecovery.enabled=true,etcd.disasterRecovery.pvc.existingClaim=backups",
        "etcd.disasterRecovery.cronjob.schedule=0 0 29 2 *",
    ];
    let mut release = Release::new(cx, &values).await?;
    let cluster = release.cluster;
    release.install().await?;
    cluster.put_data("early").await?;
    save_with_etcdctl(cx, "db-early").await?;
    cluster.put_data("late").await?;
    save(cx, "first").await?;

    reinstall(&mut release, "etcd.startFromSnapshot.enabled=true").await?;
    cluster.check_data("late").await?;
    save(cx, "second").await?;

    let file = "etcd.startFromSnapshot.existingClaim=backups,etcd.startFromSnapshot.snapshotFilename=db-early";
    reinstall(&mut release, file).await?;
    cluster.check_data("early").await?;
    ensure!(
        cluster.check_data("late").await.is_err(),
        "the latest snapshot was restored, and not the file"
    );

    cluster.put_data("last").await?;
    let newest = run_schedule(cx, "shop-etcd-snapshotter", "third").await?;
    discard(&release).await?;
    release.helm("install", "", false).await?;
    until(
        "the Job to name the file and the newest snapshot",
        secs(90),
        async || {
            let log = cx.kubectl.run_line("logs --selector etcd.etcd.io/backup-of").await?;
            ensure!(log.contains(&format!("db-early instead of {newest}")), "{log}");
            Ok(())
        },
    )
    .await?;
    release.values.pop();
    release.upgrade("", 3).await?;
    cluster.check_data("last").await
}

/// The snapshots are on a hostPath volume that belongs to root and ignores fsGroup, as a share does. Another program has a private
/// folder there, and Bitnami's chart has left a snapshot that only its user can read.
pub(super) async fn on_a_share(cx: &Ctx) -> Result<()> {
    let image = cx.path_from("busybox-image.sh", &[]).await?;
    cx.world.bed.call(&["load", &image.display().to_string()]).await?;
    volume_that_ignores_fs_group(cx, "backups").await?;
    let mut claim = volume("1Gi");
    claim["spec"]["storageClassName"] = json!("host-path");
    cx.kubectl.apply(&claim).await?;
    // Each node has a folder of its own.
    let values = [
        "etcd.volumePermissions.enabled=true,etcd.disasterRecovery.enabled=true,etcd.disasterRecovery.cronjob.schedule=0 0 29 2 *",
        "etcd.disasterRecovery.pvc.existingClaim=backups,etcd.disasterRecovery.pvc.subPath=etcd",
        r"etcd.nodeSelector.kubernetes\.io/hostname=node1",
    ];
    let mut release = Release::new(cx, &values).await?;
    let cluster = release.cluster;
    release.install_one().await?;
    cluster.put_data("early").await?;
    let prepare = "mkdir -m 700 etcd/private && echo secret >etcd/private/file && chown -R 999:999 etcd/private";
    on_the_share(cx, &format!("mkdir -p etcd && chown 1001 . etcd && {prepare}")).await?;
    save_with_etcdctl(cx, "etcd/db-early").await?;
    let list_owners = "cd etcd && stat -c '%n %u' . db-early && stat -c '%n %u %g %a' private private/file";
    let owners = on_the_share(cx, list_owners).await?;

    run_schedule(cx, "shop-etcd-snapshotter", "first").await?;
    let list = shell::code(cx, "guides/etcd-chart-recovery.md", "kubectl muster backups")?;
    let listed = Shell::new(cx, &[])
        .await?
        .run(&list.replace(" etcd", " shop-etcd"))
        .await?;
    ensure!(listed.contains(&format!("{}/shop-etcd/", cx.namespace)), "{listed}");
    discard(&release).await?;
    let file = "etcd.startFromSnapshot.enabled=true,etcd.startFromSnapshot.snapshotFilename=db-early";
    release.values.push(file.into());
    release.install_one().await?;
    cluster.check_data("early").await?;
    let now = on_the_share(cx, list_owners).await?;
    ensure!(now == owners, "{owners} became {now}");
    Ok(())
}

/// Runs a script as root in the top folder of the PVC `backups`, and returns its output.
async fn on_the_share(cx: &Ctx, script: &str) -> Result<String> {
    let container = json!({
        "name": "script", "image": "docker.io/library/busybox:1.37", "command": ["sh", "-c", script],
        "workingDir": "/share", "volumeMounts": [{ "name": "share", "mountPath": "/share" }],
    });
    let spec = json!({
        "restartPolicy": "Never", "nodeSelector": { "kubernetes.io/hostname": "node1" }, "containers": [container],
        "volumes": [{ "name": "share", "persistentVolumeClaim": { "claimName": "backups" } }],
    });
    let pod = json!({ "apiVersion": "v1", "kind": "Pod", "metadata": { "name": "script" }, "spec": spec });
    cx.kubectl.create(&pod).await?;
    let wait = "wait pod/script --for=jsonpath={.status.phase}=Succeeded --timeout=60s";
    let waited = cx.kubectl.run_line(wait).await;
    let output = cx.kubectl.run_line("logs script").await?;
    waited.with_context(|| output.clone())?;
    cx.kubectl.run_line("delete pod script").await?;
    Ok(output)
}

/// Installs the release again without its data, and with one more value.
async fn reinstall(release: &mut Release<'_>, value: &str) -> Result<()> {
    discard(release).await?;
    release.values.push(value.to_owned());
    release.install().await.map(drop)
}

/// Deletes the release and its data, as the guide describes.
pub(super) async fn discard(release: &Release<'_>) -> Result<()> {
    let cx = release.cluster.cx;
    release.uninstall().await?;
    cx.kubectl.run_line("delete jobs --all --cascade=foreground").await?;
    let pvcs = [0, 1, 2].map(|seat| format!("pvc/data-shop-etcd-{seat}")).join(" ");
    cx.kubectl
        .run_line(&format!("delete --ignore-not-found {pvcs} configmap/shop-etcd-birth"))
        .await?;
    cx.watch.given_up("shop-etcd");
    Ok(())
}

async fn save_with_etcdctl(cx: &Ctx, file: &str) -> Result<()> {
    let container = json!({
        "name": "etcdctl",
        "image": format!("gcr.io/etcd-development/etcd:{}", cx.version),
        "command": ["etcdctl", "--endpoints=http://shop-etcd:2379", "snapshot", "save", format!("/snapshots/{file}")],
        "volumeMounts": [{ "name": "snapshots", "mountPath": "/snapshots" }],
        "securityContext": { "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] } },
    });
    let pod = json!({
        "restartPolicy": "Never",
        "nodeSelector": { "kubernetes.io/hostname": "node1" },
        "securityContext": { "runAsNonRoot": true, "runAsUser": 1001, "fsGroup": 1001, "seccompProfile": { "type": "RuntimeDefault" } },
        "containers": [container],
        "volumes": [{ "name": "snapshots", "persistentVolumeClaim": { "claimName": "backups" } }],
    });
    let job = json!({ "apiVersion": "batch/v1", "kind": "Job", "metadata": { "name": "etcdctl" }, "spec": { "template": { "spec": pod } } });
    cx.kubectl.apply(&job).await?;
    let wait = "wait job/etcdctl --for=condition=Complete --timeout=60s";
    cx.kubectl.run_line(wait).await.map(drop)
}
