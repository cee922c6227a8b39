//! Backup Jobs whose pod has an injected sidecar that outlives Muster's container. Kubernetes neither finishes nor retries such a
//! Job, and the operator has no permission to change or delete pods. So it acts on the Job:
//!
//! ```text
//!   success, or the last attempt failed ─▶ result in the EtcdBackup ─▶ delete the Job
//!   an earlier attempt failed ─▶ backoff ─▶ parallelism 0, which removes the pod ─▶ parallelism 1, which creates the next
//! ```
//!
//! The Job controller does not count a pod that it removes as failed. An annotation does, and is written in the same patch, so
//! an operator that restarts continues from there. Unlike `suspend`, parallelism does not reset the Job's deadline.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::names::BACKUP_ATTEMPTS;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::pods;
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::{delete_job, merge};
use crate::k8s::read::namespaced;
use crate::runtime::context::Context;

/// The seconds before the second attempt. The delay doubles with each failure, as the Job controller's does.
const BACKOFF: i64 = 10;

/// The failed attempts whose pods were removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Attempts {
    failed: i32,
    /// The result of the last one.
    pub(super) result: Option<BackupResult>,
}

impl Attempts {
    pub(super) fn of(job: &Job) -> Option<Self> {
        serde_json::from_str(job.annotations().get(BACKUP_ATTEMPTS)?).ok()
    }
}

/// The next step for a Job that Kubernetes has not finished.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum SidecarStep {
    /// Wait for the backoff, or for the Job controller.
    Wait,
    RemovePod(Box<Attempts>),
    CreatePod,
    /// The result is final.
    DeleteJob,
}

impl SidecarStep {
    /// The step for a Job with these pods, sorted newest first. Returns `None` if Kubernetes needs no help.
    pub(super) fn of(job: &Job, pods: &[Pod], now: Timestamp) -> Option<Self> {
        if let Some(pod) = pods.iter().find(|pod| pods::has_succeeded(pod)) {
            // After a sidecar's failure, the Job would repeat the backup.
            return (!pods::completes_its_job(pod)).then_some(Self::DeleteJob);
        }
        let spec = job.spec.as_ref()?;
        let removed = Attempts::of(job).map(|attempts| attempts.failed);
        if removed.is_some() && spec.parallelism == Some(0) {
            let is_left = pods.iter().any(pods::is_active);
            return Some(if is_left { Self::Wait } else { Self::CreatePod });
        }
        // In the pod of a restore, the kubelet restarts the container.
        let is_final = spec.template.spec.as_ref()?.restart_policy.as_deref() == Some("Never");
        let pod = pods.first().filter(|pod| is_final && pods::is_held(pod))?;
        let failed = removed.unwrap_or_default().saturating_add(1);
        let counted = job.status.as_ref().and_then(|status| status.failed);
        let all = failed.saturating_add(counted.unwrap_or_default());
        if all > spec.backoff_limit.unwrap_or(super::build::RETRIES) {
            return Some(Self::DeleteJob);
        }
        let backoff = SignedDuration::from_secs(BACKOFF << (all.clamp(1, 6) - 1));
        let exited = pods::exit(pod)?.finished_at.as_ref();
        if exited.is_some_and(|exited| now.duration_since(exited.0) < backoff) {
            return Some(Self::Wait);
        }
        let result = pods::last_result(pod);
        Some(Self::RemovePod(Box::new(Attempts { failed, result })))
    }

    /// The merge patch of the Job that carries the step out, if it is one.
    fn patch(&self) -> Option<Value> {
        match self {
            Self::RemovePod(attempts) => Some(json!({
                "metadata": { "annotations": { BACKUP_ATTEMPTS: json!(attempts).to_string() } },
                "spec": { "parallelism": 0 },
            })),
            Self::CreatePod => Some(json!({ "spec": { "parallelism": 1 } })),
            Self::Wait | Self::DeleteJob => None,
        }
    }
}

/// Carries out the Job's step, if it has one. The EtcdBackup must already have the status that goes with it.
///
/// # Errors
/// The request failed, or the Job changed meanwhile.
pub(crate) async fn act(context: &Context, job: &ObjectMeta, step: Option<&SidecarStep>) -> Result<(), ReconcileError> {
    if step == Some(&SidecarStep::DeleteJob) {
        return delete_job(&context.client, job).await;
    }
    let Some(mut patch) = step.and_then(SidecarStep::patch) else {
        return Ok(());
    };
    patch["metadata"]["resourceVersion"] = json!(job.resource_version);
    let namespace = job.namespace.as_deref().unwrap_or_default();
    let name = job.name.as_deref().unwrap_or_default();
    let jobs = namespaced::<Job>(&context.client, namespace);
    merge(&jobs, name, &patch, &format!("retry Job {name}")).await.map(drop)
}

#[cfg(test)]
pub(crate) mod tests;
