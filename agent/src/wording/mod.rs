//! Fits messages to the way in which the cluster was installed.
//!
//! Messages name the fields of an EtcdCluster. A user of the etcd chart has values instead, so the log, Events and `/status`
//! pass through [`fitted`].

use std::sync::atomic::{AtomicBool, Ordering};

pub(crate) mod one_line;
#[cfg(test)]
mod tests;

/// Pairs of a phrase for operator users and its replacement for chart users, applied in this order.
const FOR_CHART: &[(&str, &str)] = &[
    ("raise spec.storage.quota, or set", "set"),
    ("spec.storage.quota", "--quota-backend-bytes in etcdOptions"),
    (
        "spec.storage.size",
        "the size of the PVCs (docs/guides/etcd-chart.md#grow-the-volumes)",
    ),
    ("spec.storage.ephemeral.sizeLimit", "the sizeLimit of the volume data"),
    ("spec.etcdOptions", "extraEnvVars or etcdOptions"),
    ("spec.image", "image.repository"),
    ("create the cluster with spec.version", "set image.tag to"),
    ("spec.bootstrap.volumes", "adoptVolumes"),
    (
        "securityContext.runAsUser or initContainers in spec.podTemplate.spec",
        "podSecurityContext.runAsUser or volumePermissions.enabled",
    ),
    (
        "waiting for the operator or the leader's agent",
        "waiting for a helm upgrade or the leader's agent",
    ),
    ("waiting for the operator to create", "run helm upgrade to create"),
    ("if no operator scales it up, run", "run"),
    ("of EtcdCluster ", "of cluster "),
    (
        "waiting for the snapshot to be uploaded",
        "waiting for the release's restore Job, whose log has the cause. If that Job has finished, delete it and run helm upgrade",
    ),
];

static IS_CHART: AtomicBool = AtomicBool::new(false);

/// Whether the etcd chart runs this process's cluster, as its StatefulSet last showed.
fn is_chart() -> bool {
    IS_CHART.load(Ordering::Relaxed)
}

pub(crate) fn set_chart(is_chart: bool) {
    IS_CHART.store(is_chart, Ordering::Relaxed);
}

/// Adapts a message to how this cluster was installed.
pub(crate) fn fitted(message: String) -> String {
    if is_chart() { for_chart(message) } else { message }
}

/// Adapts a message for a user of the chart.
pub(crate) fn for_chart(message: String) -> String {
    FOR_CHART
        .iter()
        .fold(message, |text, (from, to)| text.replace(from, to))
}
