//! Recognizes the Jobs that run `muster-backup`, and reads why they fail.

use k8s_openapi::api::batch::v1::CronJob;
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};
use kube::ResourceExt as _;
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::names::BACKUP_OF;

/// The CronJob that saves the snapshots of a chart's `cluster`.
pub(crate) fn cron_job_of(all: Vec<CronJob>, cluster: &str) -> Option<CronJob> {
    all.into_iter().find(|cron_job| {
        let job = cron_job.spec.as_ref().and_then(|spec| spec.job_template.spec.as_ref());
        job.is_some_and(|job| saves(&job.template, cluster))
    })
}

/// Whether such a pod saves a snapshot of `cluster`. Others restore one, or list the store.
pub(crate) fn saves(pod: &PodTemplateSpec, cluster: &str) -> bool {
    let labels = pod.metadata.as_ref().and_then(|metadata| metadata.labels.as_ref());
    let is_of_cluster = labels
        .and_then(|labels| labels.get(BACKUP_OF))
        .is_some_and(|name| name == cluster);
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let mut commands = containers.filter_map(|container| container.args.as_ref()?.first());
    is_of_cluster && commands.any(|command| command == "save")
}

/// What the newest pod says about its failure or its wait.
pub(crate) fn cause(pods: &[Pod]) -> Option<String> {
    let status = pods
        .iter()
        .max_by_key(|pod| pod.creation_timestamp())?
        .status
        .as_ref()?;
    let containers = status.init_container_statuses.iter().chain(&status.container_statuses);
    let mut states = containers.flatten().filter_map(|container| container.state.as_ref());
    let of_container = states.find_map(|state| match (&state.terminated, &state.waiting) {
        (Some(exit), _) if exit.exit_code != 0 => match exit.message.as_deref().map(serde_json::from_str) {
            Some(Ok(BackupResult::Failed(failure))) => Some(failure.message),
            _ => exit.reason.clone(),
        },
        (_, Some(waiting)) => waiting.message.clone().or(waiting.reason.clone()),
        _ => None,
    });
    let mut conditions = status.conditions.iter().flatten();
    of_container.or_else(|| conditions.find_map(|condition| condition.message.clone()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_pod_that_saves_this_cluster_counts() {
        let counts = |cluster: &str, command: &str| {
            let spec = json!({ "containers": [{ "name": "save", "args": [command] }] });
            let pod = json!({ "metadata": { "labels": { BACKUP_OF: cluster } }, "spec": spec });
            saves(&serde_json::from_value(pod).unwrap(), "db")
        };
        assert!(counts("db", "save") && !counts("db", "list") && !counts("other", "save"));
    }
}
