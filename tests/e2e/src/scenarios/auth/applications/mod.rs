//! Real applications as declared users, configured as their pages under docs/integrations say.

pub(crate) mod api_servers;
mod client;
pub(crate) mod operations;
pub(crate) mod patroni;
pub(crate) mod sick_member;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenarios::shared::tls::{Files, secret};
use crate::wait::{secs, until};

/// Applies the manifest of a cluster of three, and waits until etcd enforces all its users.
async fn create(cluster: &Cluster<'_>, manifest: &Value) -> Result<()> {
    cluster
        .cx
        .step("kubectl apply: a cluster with authentication and users");
    cluster.cx.kubectl.apply(manifest).await?;
    cluster.converged(3, secs(180)).await?;
    let declared = manifest["spec"]["users"].as_array().map_or(0, Vec::len);
    until("the users to be ready", secs(120), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let (users, auth) = (&object["status"]["users"], &object["status"]["auth"]);
        let ready = users.as_array().into_iter().flatten();
        let ready = ready.filter(|user| user["ready"] == true).count();
        ensure!(ready == declared && auth["enabled"] == true, "{users} {auth}");
        Ok(())
    })
    .await
}

/// A folder that is removed at the end of the scenario. It is outside the work tree, which other users may not enter.
fn scratch(cx: &Ctx) -> Result<PathBuf> {
    let folder = std::env::temp_dir().join(format!("muster-{}-{}", cx.namespace, std::process::id()));
    std::fs::create_dir(&folder).with_context(|| folder.display().to_string())?;
    let made = folder.clone();
    cx.at_end("the clients' files", async move { Ok(std::fs::remove_dir_all(made)?) });
    Ok(folder)
}

/// Writes a user's Secret to `folder`, as the kubelet would, and returns it.
async fn mount(cluster: &Cluster<'_>, user: &str, folder: &Path) -> Result<Files> {
    let files = secret(cluster.cx, &format!("{}-user-{user}", cluster.name())).await?;
    std::fs::create_dir_all(folder)?;
    for (name, content) in &files {
        std::fs::write(folder.join(name), content)?;
    }
    Ok(files)
}
