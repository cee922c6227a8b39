//! EtcdBackups, their stores and their encryption keys.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::wait::{secs, until};

/// The seat that a backup took its snapshot from, according to the Job's log.
pub(crate) async fn source(cluster: &Cluster<'_>, backup: &str) -> Result<u32> {
    let log = cluster
        .cx
        .kubectl
        .run_line(&format!("logs job/{backup} -c backup"))
        .await?;
    let line = log
        .lines()
        .find(|line| line.contains("taking snapshot "))
        .unwrap_or_default();
    (0..9)
        .find(|seat| line.contains(&format!("//{}.", cluster.seat(*seat))))
        .context(log)
}

/// Writes 24 MB that do not compress, so that a snapshot is uploaded in parts.
pub(crate) async fn fill(cluster: &Cluster<'_>) -> Result<()> {
    let mut client = cluster.client().await?;
    for n in 0..24 {
        let mut value = vec![0; 1_000_000];
        rand::fill(&mut value[..]);
        client.put(format!("large/{n}"), value, None).await?;
    }
    Ok(())
}

/// Makes the verified EtcdBackup `once` of the cluster `demo` on a PVC; returns its snapshot.
pub(crate) async fn back_up(cx: &Ctx) -> Result<Value> {
    cx.step("kubectl apply an EtcdBackup");
    cx.kubectl.apply(&volume("1Gi")).await?;
    let backup = json!({ "clusterName": "demo", "store": { "claimName": "backups" }, "verify": true });
    cx.kubectl.apply(&object("EtcdBackup", "once", backup)).await?;
    let snapshot = completed(cx, "etcdbackup/once").await?["snapshot"].clone();
    ensure!(snapshot["verified"] == true, "{snapshot}");
    Ok(snapshot)
}

/// Waits until a backup is complete; returns its status.
pub(crate) async fn completed(cx: &Ctx, backup: &str) -> Result<Value> {
    until(&format!("{backup} to be complete"), secs(180), async || {
        let backup = cx.kubectl.get(backup).await?.context("no EtcdBackup")?;
        ensure!(backup["status"]["phase"] == "Completed", "{}", backup["status"]);
        Ok(backup["status"].clone())
    })
    .await
}

/// Runs a CronJob once, and returns the key of its snapshot.
pub(crate) async fn run_schedule(cx: &Ctx, cron_job: &str, job: &str) -> Result<String> {
    cx.kubectl
        .run_line(&format!("create job {job} --from=cronjob/{cron_job}"))
        .await?;
    let waited = cx
        .kubectl
        .run_line(&format!("wait job/{job} --for=condition=Complete --timeout=90s"))
        .await;
    let log = cx.kubectl.run_line(&format!("logs --selector job-name={job}")).await?;
    waited.with_context(|| log.clone())?;
    let key = log.split_once(" saved ").and_then(|(_, rest)| rest.split_once(':'));
    key.map(|(key, _)| key.to_owned()).context(log)
}

pub(crate) fn object(kind: &str, name: &str, spec: Value) -> Value {
    json!({ "apiVersion": "etcd.etcd.io/v1alpha1", "kind": kind, "metadata": { "name": name }, "spec": spec })
}

/// The PVC `backups`.
pub(crate) fn volume(size: &str) -> Value {
    named_volume("backups", size)
}

pub(crate) fn named_volume(name: &str, size: &str) -> Value {
    let spec = json!({ "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": size } } });
    json!({ "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": { "name": name }, "spec": spec })
}

/// Applies a Secret with these keys.
pub(crate) async fn secret(cx: &Ctx, name: &str, data: &Value) -> Result<()> {
    let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": name }, "stringData": data });
    cx.kubectl.apply(&secret).await.map(drop)
}

/// The folder with `age` and `age-keygen`.
pub(crate) async fn age_folder(cx: &Ctx) -> Result<PathBuf> {
    Ok(cx.path_from("age.sh", &[]).await?.with_file_name(""))
}

/// A new age identity, and its recipient.
pub(crate) async fn keys(cx: &Ctx) -> Result<(String, String)> {
    let program = age_folder(cx).await?.join("age-keygen");
    let made = String::from_utf8(Command::new(program).output().await?.stdout)?;
    let find = |prefix: &str| {
        let line = made.lines().find_map(|line| line.strip_prefix(prefix));
        line.map(str::to_owned)
            .with_context(|| format!("no {prefix:?} in the words of age-keygen"))
    };
    let secret = find("AGE-SECRET-KEY-")?;
    Ok((format!("AGE-SECRET-KEY-{secret}"), find("# public key: ")?))
}

/// The secret key of the test cluster's S3 gateway.
pub(crate) const SECRET_KEY: &str = "muster-secret";

/// The URL of an unused prefix in the test cluster's S3 gateway.
pub(crate) fn new_bucket() -> String {
    format!("s3://backups/{:x}", rand::random::<u64>())
}

/// Starts the S3 gateway, and applies the Secret `store` with its credentials and settings.
pub(crate) async fn store_secret(cx: &Ctx) -> Result<()> {
    let keys = json!({
        "AWS_ACCESS_KEY_ID": "muster", "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "AWS_REGION": "us-east-1",
        "AWS_ENDPOINT": cx.world.bed.call(&["s3", "up"]).await?, "ca.crt": authority(cx).await?,
    });
    secret(cx, "store", &keys).await
}

/// The schedule `yearly` of a cluster, which saves to `url` with the Secret `store`.
pub(crate) fn schedule_to(cluster: &Cluster<'_>, url: &str) -> Value {
    let template = json!({ "clusterName": cluster.name(), "store": { "url": url, "secretName": "store" } });
    let spec = json!({ "schedule": "0 3 1 7 *", "template": template });
    object("EtcdBackupSchedule", "yearly", spec)
}

/// The test cluster's CA, which also signed the gateway's certificate.
pub(crate) async fn authority(cx: &Ctx) -> Result<String> {
    // Kubernetes writes it into each new namespace.
    until("the bed's authority", secs(30), async || {
        let known = cx
            .kubectl
            .get("configmap/kube-root-ca.crt")
            .await?
            .context("not there yet")?;
        let text = known["data"]["ca.crt"].as_str().context("it is empty")?;
        Ok(text.to_owned())
    })
    .await
}
