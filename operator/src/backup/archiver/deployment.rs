//! Builds the Deployment of a schedule's archiver. Its pod is that of a backup Job, with probes. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use k8s_openapi::api::apps::v1::{Deployment, DeploymentSpec, DeploymentStrategy, RollingUpdateDeployment};
use k8s_openapi::api::core::v1::{ContainerPort, ExecAction, PodSpec, Probe, Toleration};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::{Resource, ResourceExt};
use muster_api::crd::backup::continuous::archiver_name;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::protocol::names::{ARCHIVER_LABEL, ARCHIVER_PORT, BACKUP_SCHEDULE};

use crate::backup::job::build::{JobSettings, Work, labels, metadata};
use crate::backup::job::resources::Load;
use crate::k8s::container::{port, probe};
use crate::k8s::fields::matching;

/// The name of [`ARCHIVER_PORT`], by which Prometheus finds it.
pub const PORT_NAME: &str = "archiver";
/// The taints of a node that is down. Kubernetes would leave a pod there for 5 minutes, and etcd may compact by then.
const NODE_DOWN: [&str; 2] = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];
const NODE_DOWN_SECONDS: i64 = 15;

/// The labels that select the archiver's pod. A selector is immutable, so the cluster is not among them.
pub(super) fn selector(schedule: &EtcdBackupSchedule) -> BTreeMap<String, String> {
    BTreeMap::from([
        (ARCHIVER_LABEL.to_owned(), "true".to_owned()),
        (BACKUP_SCHEDULE.to_owned(), schedule.name_any()),
    ])
}

pub(crate) fn build(
    schedule: &EtcdBackupSchedule,
    setting: &JobSettings<'_>,
    (interval, window): (Duration, Duration),
    schedules: &[EtcdBackupSchedule],
) -> Deployment {
    let (name, spec) = (schedule.name_any(), &schedule.spec.backup(&setting.access.inherited));
    let mut arguments = setting.source(spec);
    let own = [
        ["--schedule".to_owned(), name.clone()],
        ["--interval".to_owned(), format!("{}s", interval.as_secs())],
        ["--window".to_owned(), format!("{}s", window.as_secs())],
        ["--listen".to_owned(), format!("[::]:{ARCHIVER_PORT}")],
    ];
    arguments.extend(own.into_iter().flatten());
    arguments.extend(other_windows(schedule, schedules));
    let work = Work {
        task: "archive",
        arguments,
        variables: vec![setting.pin()],
        store: &spec.store,
        settings: spec.job_settings(),
        load: Load::Archive,
    };
    let mut template = setting.pod(work, "Always");
    let pod_labels = template.metadata.get_or_insert_default().labels.get_or_insert_default();
    pod_labels.extend(selector(schedule));
    keep_running(template.spec.get_or_insert_default());
    let mut own_labels = labels(&setting.access.names, None);
    own_labels.extend(selector(schedule));
    Deployment {
        metadata: ObjectMeta {
            name: Some(archiver_name(&name)),
            namespace: schedule.namespace(),
            owner_references: schedule.controller_owner_ref(&()).map(|owner| vec![owner]),
            ..metadata(&spec.job_settings(), own_labels)
        },
        spec: Some(DeploymentSpec {
            replicas: Some(1),
            revision_history_limit: Some(0),
            selector: matching(selector(schedule)),
            strategy: Some(strategy()),
            template,
            ..DeploymentSpec::default()
        }),
        status: None,
    }
}

/// The windows of the cluster's other continuous schedules in the same store. An archiver records its own window, but that of a
/// suspended schedule may have recorded none, as in a store of format 3.
fn other_windows(own: &EtcdBackupSchedule, schedules: &[EtcdBackupSchedule]) -> BTreeSet<String> {
    let place = |it: &EtcdBackupSchedule| (it.spec.template.cluster_name.clone(), it.spec.template.store.name());
    let others = schedules
        .iter()
        .filter(|it| it.name_any() != own.name_any() && place(it) == place(own));
    let flag = |it: &EtcdBackupSchedule| {
        let window = it.spec.continuous.as_ref()?.window().ok()?;
        Some(format!("--other-window={}={}s", it.name_any(), window.as_secs()))
    };
    others.filter_map(flag).collect()
}

/// Stops the old pod without waiting for the new one, which may need its volume. `Recreate` would wait forever for a pod on
/// an unreachable node. An overlap is harmless, and the new pod reads what was written in between from etcd's history.
fn strategy() -> DeploymentStrategy {
    DeploymentStrategy {
        type_: Some("RollingUpdate".into()),
        rolling_update: Some(RollingUpdateDeployment {
            max_surge: Some(IntOrString::Int(0)),
            max_unavailable: Some(IntOrString::Int(1)),
        }),
    }
}

/// Adds the port, the probes, and the tolerations that the user has not set.
fn keep_running(pod: &mut PodSpec) {
    for container in &mut pod.containers {
        container.ports = Some(vec![ContainerPort {
            protocol: Some("TCP".into()),
            ..port(PORT_NAME, ARCHIVER_PORT)
        }]);
        container.readiness_probe = Some(readiness_probe());
        // A restart loses what is buffered while the store is down.
        container.liveness_probe = Some(probe("/healthz", ARCHIVER_PORT, 10, 5, 6));
    }
    let theirs = pod.tolerations.take().unwrap_or_default();
    let is_unset = |key: &&str| !theirs.iter().any(|found| found.key.as_deref() == Some(*key));
    let brief = NODE_DOWN.into_iter().filter(is_unset).map(|key| Toleration {
        key: Some(key.into()),
        operator: Some("Exists".into()),
        effect: Some("NoExecute".into()),
        toleration_seconds: Some(NODE_DOWN_SECONDS),
        ..Toleration::default()
    });
    // The first toleration that matches a taint counts, and the user's may match all.
    pod.tolerations = Some(brief.chain(theirs.iter().cloned()).collect());
}

/// A command, because the kubelet records its output in an Event, from which the operator reads the cause.
fn readiness_probe() -> Probe {
    let command = ["/muster-backup", "probe", &format!("127.0.0.1:{ARCHIVER_PORT}")].map(str::to_owned);
    Probe {
        exec: Some(ExecAction {
            command: Some(command.into()),
        }),
        period_seconds: Some(5),
        timeout_seconds: Some(5),
        failure_threshold: Some(2),
        ..Probe::default()
    }
}
