//! `restart`: asks the operator to replace all pods, one at a time.

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use muster_api::Names;
use muster_api::protocol::workload::RESTARTED_AT;
use serde_json::json;

use crate::kubernetes::ApiAccess;
use crate::objects::{belongs, cluster, merge, stateful_set};
use crate::output::print;

/// Restart all pods of a cluster, one at a time, the leader last
///
/// The operator replaces a pod only while the cluster is healthy. Equivalent to
/// `kubectl rollout restart statefulset NAME`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster restart db && kubectl muster status db --watch")]
pub(crate) struct RestartArguments {
    /// Name of the EtcdCluster
    name: String,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &RestartArguments) -> Result<()> {
    let name = &arguments.name;
    let cluster = cluster(kubernetes, name).await?;
    ensure!(
        !cluster.spec.paused,
        "{name} is paused, so the operator would not restart its pods. Set spec.paused to false first"
    );
    let set = stateful_set(kubernetes, &Names::new(name)).await?;
    let why = kubernetes.kubectl.muster(&format!("why {name}"));
    let set = set.with_context(|| format!("{name} has no StatefulSet yet. Run {why} for the cause"))?;
    ensure!(
        belongs(&set.metadata, &cluster),
        "StatefulSet {name} does not belong to this EtcdCluster, so its pods were not restarted. Run {why} for details"
    );
    let restarted = json!({ RESTARTED_AT: Timestamp::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string() });
    // The UID prevents patching another StatefulSet that has since taken the name.
    let patch = json!({
        "metadata": { "uid": set.metadata.uid },
        "spec": { "template": { "metadata": { "annotations": restarted } } },
    });
    let what = format!("patch StatefulSet {name}");
    merge(&what, kubernetes.api::<StatefulSet>(), name, patch).await?;
    print(&format!(
        "The operator will restart the pods of {name} one at a time, the leader last.\nFollow the progress with {}.\n",
        kubernetes.kubectl.muster(&format!("status {name} --watch"))
    ))
}
