//! Builds the Job that stages the snapshot of a rollback on a seat of a running cluster. Pure.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use muster_api::Names;
use muster_api::catalog::Lineage;
use muster_api::crd::backup::BackupJob;
use muster_api::crd::backup::store::BackupStore;
use muster_api::protocol::rollback::record::Request;
use muster_api::values::restore_target::RestoreTarget;
use muster_api::values::version::Version;

use super::access::OWN_NAMESPACE;
use super::build::{JobSettings, TRIAL_DIR, Work};
use super::resources::Load;

/// The Job's annotation with its [`Request`], as JSON.
pub(crate) const JOB_REQUEST: &str = "etcd.etcd.io/request";

/// The name of the Job. It is at most 61 characters long, so it fits into the label of its pod.
pub(crate) fn name(names: &Names) -> String {
    format!("{names}-rollback")
}

/// What the Job reads from the store.
#[derive(Debug, Clone)]
pub(crate) enum RollbackData {
    /// A point in the cluster's continuous backup.
    Point {
        target: RestoreTarget,
        timeline: Option<String>,
        /// The clusters in whose history the target is looked up, unless a timeline is named.
        lineage: Lineage,
    },
    /// The snapshot with this key.
    Key(String),
}

/// The decisions that the Job is built from.
#[derive(Debug, Clone)]
pub(crate) struct RollbackJob {
    pub(crate) request: Request,
    pub(crate) data: RollbackData,
    pub(crate) store: BackupStore,
    pub(crate) settings: BackupJob,
    /// The members' etcd version, which must be able to read the data.
    pub(crate) version: Option<Version>,
    /// The Job's deadline, in seconds.
    pub(crate) lifetime: i64,
}

impl JobSettings<'_> {
    /// The Job of a rollback. It makes one attempt: a rollback must not happen long after it seemed to have failed.
    pub(crate) fn rollback(&self, owner: OwnerReference, rollback: &RollbackJob) -> Job {
        let access = self.access;
        let mut arguments = match &rollback.data {
            RollbackData::Key(key) => vec![format!("--key={key}")],
            RollbackData::Point {
                target,
                timeline,
                lineage,
            } => {
                let cluster = format!("--latest-of={OWN_NAMESPACE}/{}", access.names);
                let scope = match timeline {
                    Some(id) => format!("--timeline={id}"),
                    None => format!("--lineage={lineage}"),
                };
                vec![cluster, format!("--until={target}"), scope]
            }
        };
        arguments.extend(rollback.version.map(|version| format!("--etcd-version={version}")));
        arguments.extend([
            format!("--scratch={TRIAL_DIR}"),
            format!("--users-from={}", access.endpoints()),
            format!("--to={}", access.rollback_url(&rollback.request)),
        ]);
        let work = Work {
            variables: Vec::new(),
            task: "restore",
            arguments,
            store: &rollback.store,
            settings: BackupJob {
                active_deadline_seconds: Some(rollback.lifetime),
                ..rollback.settings.clone()
            },
            load: Load::Replay,
        };
        let spec = self.job_spec(work, 0, "Never");
        let mut job = self.job(&name(&access.names), owner, &rollback.settings, spec);
        job.annotations_mut()
            .insert(JOB_REQUEST.to_owned(), rollback.request.to_json());
        job
    }
}
