//! Turns the template of a backup's Job into a Job that only waits for commands. Pure.

use k8s_openapi::api::batch::v1::{CronJob, Job, JobSpec};
use k8s_openapi::api::core::v1::{EmptyDirVolumeSource, Volume, VolumeMount};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use muster_api::protocol::names::{BACKUP_SCHEDULE, GROUP};
use serde_json::Value;

/// The entrypoint of the backup image.
const PROGRAM: &str = "/muster-backup";
/// The pod's temporary folder.
const SCRATCH: &str = "/tmp";
/// The flags that name the store, each with a value.
const STORE_FLAGS: [&str; 2] = ["--store", "--settings"];
/// How long Kubernetes keeps the Job if the plugin is killed.
const DEADLINE_SECONDS: i64 = 2 * 3600;
const KEPT_SECONDS: i32 = 60;

/// How to run `muster-backup` in the pod.
#[derive(Debug)]
pub(super) struct Reader {
    pub(super) container: String,
    program: String,
    store: Vec<String>,
}

impl Reader {
    /// The command line for a command and its further `arguments`.
    pub(super) fn command(&self, arguments: &[String]) -> Vec<String> {
        let mut command = vec![self.program.clone()];
        command.extend_from_slice(arguments);
        command.extend_from_slice(&self.store);
        command.push("--log-format=json".to_owned());
        if arguments.iter().any(|argument| argument.starts_with("--latest-of")) {
            command.push(format!("--scratch={SCRATCH}"));
        }
        command
    }
}

/// The message in a line of the program's log.
pub(super) fn message_of(line: &str) -> String {
    let entry: Value = serde_json::from_str(line).unwrap_or_default();
    entry["message"].as_str().unwrap_or(line).to_owned()
}

/// The Job without a name, and how to use its pod. `None` if the CronJob has no container with arguments.
pub(super) fn build(cron_job: CronJob) -> Option<(Job, Reader)> {
    let template = cron_job.spec?.job_template;
    let mut pod = template.spec?.template;
    if let Some(labels) = &mut pod.metadata.get_or_insert_default().labels {
        labels.remove(BACKUP_SCHEDULE);
    }
    let spec = pod.spec.as_mut()?;
    spec.volumes.get_or_insert_default().push(Volume {
        name: "reader".to_owned(),
        empty_dir: Some(EmptyDirVolumeSource::default()),
        ..Volume::default()
    });
    let container = spec.containers.first_mut()?;
    container.volume_mounts.get_or_insert_default().push(VolumeMount {
        name: "reader".to_owned(),
        mount_path: SCRATCH.to_owned(),
        ..VolumeMount::default()
    });
    let arguments = container.args.replace(vec!["wait".to_owned()])?;
    let program = container.command.iter().flatten().next();
    let reader = Reader {
        container: container.name.clone(),
        program: program.map_or(PROGRAM, String::as_str).to_owned(),
        store: store_flags(&arguments),
    };
    let job = Job {
        metadata: unmarked(template.metadata.unwrap_or_default()),
        spec: Some(JobSpec {
            backoff_limit: Some(0),
            active_deadline_seconds: Some(DEADLINE_SECONDS),
            ttl_seconds_after_finished: Some(KEPT_SECONDS),
            template: pod,
            ..JobSpec::default()
        }),
        status: None,
    };
    Some((job, reader))
}

/// The flags of the store as `--flag=value`. The operator writes each as two words.
fn store_flags(arguments: &[String]) -> Vec<String> {
    let mut found = Vec::new();
    let mut words = arguments.iter();
    while let Some(word) = words.next() {
        match word.split_once('=') {
            Some((flag, _)) if STORE_FLAGS.contains(&flag) => found.push(word.clone()),
            None if STORE_FLAGS.contains(&word.as_str()) => {
                found.extend(words.next().map(|value| format!("{word}={value}")));
            }
            _ => {}
        }
    }
    found
}

/// A Job's metadata without the entries for which the operator would take it for a backup.
fn unmarked(mut metadata: ObjectMeta) -> ObjectMeta {
    for entries in [&mut metadata.labels, &mut metadata.annotations].into_iter().flatten() {
        entries.retain(|key, _| !key.starts_with(GROUP));
    }
    metadata
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn built(container: &Value) -> (Value, Vec<String>) {
        let labels = json!({ BACKUP_SCHEDULE: "nightly", "team": "a" });
        let pod = json!({ "metadata": { "labels": labels }, "spec": { "containers": [container] } });
        let metadata = json!({ "labels": labels, "annotations": { "etcd.etcd.io/backup-spec": "{}" } });
        let spec =
            json!({ "schedule": "@daily", "jobTemplate": { "metadata": metadata, "spec": { "template": pod } } });
        let (job, reader) = build(serde_json::from_value(json!({ "spec": spec })).unwrap()).unwrap();
        (json!(job), reader.command(&["list".to_owned()]))
    }

    #[test]
    fn the_job_saves_and_prunes_nothing_and_is_no_backup_to_the_operator() {
        let arguments = [
            "save",
            "--store",
            "s3://b/p?a=b",
            "--settings",
            "/s",
            "--keep-last",
            "1",
        ];
        let (job, command) = built(&json!({ "name": "backup", "command": ["/trial/x"], "args": arguments }));
        assert_eq!(
            job["spec"]["template"]["spec"]["containers"][0]["args"],
            json!(["wait"])
        );
        assert!(!job.to_string().contains(GROUP), "{job}");
        assert_eq!(job["metadata"]["labels"], json!({ "team": "a" }));
        assert_eq!(
            command.join(" "),
            "/trial/x list --store=s3://b/p?a=b --settings=/s --log-format=json"
        );
    }

    #[test]
    fn the_charts_flags_are_found_too() {
        let (_, command) = built(&json!({ "name": "save", "args": ["save", "--store=file:///b", "--keep-last=1"] }));
        assert_eq!(
            command.join(" "),
            "/muster-backup list --store=file:///b --log-format=json"
        );
    }
}
