//! Clusters with authentication and declared users.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::wait::{secs, until, until_every};

/// The time within which a change must be in force, in seconds.
pub(crate) const IN_FORCE: u64 = 120;

pub(crate) const DENIED: &str = "permission denied";

/// A user that may read and write below `/NAME/`.
pub(crate) fn user(name: &str, authentication: &str) -> Value {
    let permissions = json!([{ "prefix": format!("/{name}/"), "access": "ReadWrite" }]);
    json!({ "name": name, "authentication": authentication, "permissions": permissions })
}

/// The EtcdCluster with authentication and these users.
pub(crate) fn manifest(cluster: &Cluster<'_>, size: u32, users: &[Value]) -> Value {
    let mut manifest = cluster.manifest(size);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    if !users.is_empty() {
        manifest["spec"]["users"] = json!(users);
    }
    manifest
}

/// Waits until the status of the current spec lists exactly this many users, all ready.
pub(crate) async fn in_force(cluster: &Cluster<'_>, count: usize, seconds: u64) -> Result<()> {
    until_every("the users to be ready", secs(seconds), secs(1), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let status = &object["status"];
        let is_current = status["observedGeneration"] == object["metadata"]["generation"];
        ensure!(is_current, "the status is of an earlier spec");
        let users = status["users"].as_array().cloned().unwrap_or_default();
        let pending = users.iter().find(|user| user["ready"] != true);
        ensure!(pending.is_none(), "{pending:?}");
        ensure!(users.len() == count, "{} users are listed", users.len());
        Ok(())
    })
    .await
}

pub(crate) async fn etcdctl(cluster: &Cluster<'_>, line: &str) -> Result<String> {
    let line = format!("exec {} -c etcd -- etcdctl {line}", cluster.seat(0));
    cluster.cx.kubectl.run_line(&line).await
}

/// Checks the users in etcd, other than root and the agents' user.
pub(crate) async fn has_users(cluster: &Cluster<'_>, expected: &[&str]) -> Result<()> {
    let listed = etcdctl(cluster, "user list").await?;
    let others = listed
        .lines()
        .filter(|name| *name != "root" && !name.starts_with("muster-"));
    ensure!(others.collect::<Vec<_>>() == expected, "etcd has {listed:?}");
    Ok(())
}

/// Waits until the status reports that authentication is enabled or disabled, as requested.
pub(crate) async fn auth_settled(cluster: &Cluster<'_>, enabled: bool) -> Result<()> {
    until("authentication to be settled", secs(200), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let status = &object["status"];
        let auth = &status["auth"];
        ensure!(auth["enabled"] == enabled && auth["message"].is_null(), "{auth}");
        ensure!(status["phase"] == "Ready", "{}", status["conditions"]);
        Ok(())
    })
    .await
}
