//! Builds the CronJob of a schedule. Pure.

use k8s_openapi::api::batch::v1::{CronJob, CronJobSpec, JobTemplateSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::{Resource, ResourceExt};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::protocol::names::BACKUP_SPEC;

use crate::backup::job::build::{JobSettings, labels, metadata};

/// Successful Jobs to keep. Each reports which snapshots it deleted, and the operator may be down when it finishes.
const GOOD: i32 = 5;
/// Failed Jobs to keep. The EtcdBackups record the earlier failures.
const FAILED: i32 = 1;

/// Builds the CronJob. Each of its Jobs carries the spec of its EtcdBackup in an annotation.
pub(crate) fn build(schedule: &EtcdBackupSchedule, setting: &JobSettings<'_>) -> CronJob {
    let (name, spec) = (schedule.name_any(), &schedule.spec);
    let backup = spec.backup(&setting.access.inherited);
    let shared = metadata(&backup.job_settings(), labels(&setting.access.names, Some(&name)));
    let template = serde_json::json!(backup).to_string();
    let mut of_jobs = shared.clone();
    let annotations = of_jobs.annotations.get_or_insert_default();
    annotations.insert(BACKUP_SPEC.to_owned(), template);
    let job = setting.save(&backup, Some((&name, spec.retention.as_ref())));
    CronJob {
        metadata: ObjectMeta {
            namespace: schedule.namespace(),
            owner_references: schedule.controller_owner_ref(&()).map(|owner| vec![owner]),
            name: Some(name),
            ..shared
        },
        spec: Some(CronJobSpec {
            schedule: spec.schedule.clone(),
            time_zone: spec.time_zone.clone(),
            suspend: Some(spec.suspend),
            starting_deadline_seconds: spec.starting_deadline_seconds,
            concurrency_policy: Some("Forbid".into()),
            successful_jobs_history_limit: Some(GOOD),
            failed_jobs_history_limit: Some(FAILED),
            job_template: JobTemplateSpec {
                metadata: Some(of_jobs),
                spec: Some(job),
            },
        }),
        status: None,
    }
}
