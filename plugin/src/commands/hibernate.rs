//! `hibernate` and `wake`: stop and start all pods, and keep the data.

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use kube::ResourceExt as _;
use muster_api::crd::conditions::VOLUME_TERMINATING;
use muster_api::protocol::names::SIZE_BEFORE;
use serde_json::{Value, json};

use crate::kubernetes::ApiAccess;
use crate::objects::{ClusterObject, cluster, cluster_api, merge};
use crate::output::print;

/// Stop all pods of a cluster and keep its data
///
/// Equivalent to `kubectl scale etcdcluster.etcd.etcd.io NAME --replicas=0`, but also records the size for `kubectl muster wake`. A
/// cluster with ephemeral storage is refused, because it would lose its data.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster hibernate db
  kubectl muster wake db")]
pub(crate) struct HibernateArguments {
    /// Name of the EtcdCluster
    name: String,
}

/// Start a hibernated cluster from its data
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster wake db
  kubectl muster wake db --size 3")]
pub(crate) struct WakeArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Number of members. Default: the size before `kubectl muster hibernate`
    #[arg(long, value_parser = clap::value_parser!(i32).range(1..=9))]
    size: Option<i32>,
}

pub(crate) async fn hibernate(kubernetes: &ApiAccess, arguments: &HibernateArguments) -> Result<()> {
    let name = &arguments.name;
    let before = cluster(kubernetes, name).await?;
    let size = before.spec.size;
    let wake = kubernetes.kubectl.muster(&format!("wake {name}"));
    ensure!(size > 0, "{name} is already hibernated. Start it with {wake}");
    ensure!(
        before.spec.storage.ephemeral.is_none(),
        "{name} cannot hibernate: its storage is ephemeral, so the data would be lost. Save it with {}",
        kubernetes.kubectl.muster(&format!("snapshot {name} FILE"))
    );
    resize(kubernetes, &before, 0, json!(size.to_string())).await?;
    let mut conditions = before.status.iter().flat_map(|status| &status.conditions);
    if let Some(deletion) = conditions.find(|condition| condition.type_ == VOLUME_TERMINATING) {
        return print(&format!(
            "Set the size of {name} to 0. The operator stops the pods only if a quorum of members keeps its data.\n{}\n",
            deletion.message
        ));
    }
    print(&format!(
        "Stopping all pods of {name}; its data is kept. Start it again at size {size} with {wake}.\n"
    ))
}

pub(crate) async fn wake(kubernetes: &ApiAccess, arguments: &WakeArguments) -> Result<()> {
    let name = &arguments.name;
    let before = cluster(kubernetes, name).await?;
    ensure!(
        before.spec.size == 0,
        "{name} is not hibernated: its size is {}",
        before.spec.size
    );
    let noted = before.annotations().get(SIZE_BEFORE);
    let noted = noted.and_then(|size| size.parse().ok().filter(|size| (1..=9).contains(size)));
    let size = arguments.size.or(noted);
    let size = size.with_context(|| format!("the previous size of {name} was not recorded. Pass --size"))?;
    resize(kubernetes, &before, size, Value::Null).await?;
    print(&format!(
        "Starting {name} at size {size}. Follow the progress with {}.\n",
        kubernetes.kubectl.muster(&format!("status {name} --watch"))
    ))
}

/// Sets the size and the annotation that records the previous size.
async fn resize(kubernetes: &ApiAccess, before: &ClusterObject, size: i32, noted: Value) -> Result<()> {
    let name = before.metadata.name.as_deref().unwrap_or_default();
    let patch = json!({
        // The UID prevents patching another EtcdCluster that has since taken the name.
        "metadata": { "uid": before.metadata.uid, "annotations": { SIZE_BEFORE: noted } },
        "spec": { "size": size },
    });
    let what = format!("change the size of {name}");
    merge(&what, cluster_api(kubernetes), name, patch).await
}
