//! The human-readable size and duration in an EtcdBackup's status. They are stored because a printer column can only show
//! a field.

use kube::api::{DynamicObject, ListParams, Patch};
use kube::{Api, Client};
use muster_api::backup::{EtcdBackup, EtcdBackupStatus};
use serde_json::{Value, json};

use super::feed::place;
use crate::k8s::decode::{decode, objects};
use crate::k8s::lenient::Lenient;
use crate::k8s::patch::merging;
use crate::k8s::response_limits;

/// Fills in `size` and `duration` from the other fields of the status.
pub(super) fn add(mut status: EtcdBackupStatus) -> EtcdBackupStatus {
    status.size = status.snapshot.as_ref().map(|snapshot| format_size(snapshot.size));
    let times = status.started_at.as_ref().zip(status.completed_at.as_ref());
    status.duration = times.map(|(start, end)| format_duration(end.0.as_second() - start.0.as_second()));
    status
}

/// Adds the fields to backups that finished under an earlier release, which are never reconciled again.
///
/// This is a single paged pass that keeps only names in memory. A backup that it fails to update is retried when the
/// operator next starts.
pub(super) async fn backfill(backups: Api<Lenient<DynamicObject>>, client: Client) {
    let all = ListParams::default();
    let outdated = |Lenient(backup): Lenient<DynamicObject>| missing_fields(&backup).map(|_| place(&backup));
    match response_limits::list(&backups, &all, outdated).await {
        Ok(found) => {
            for (namespace, name) in found {
                if let Err(error) = update(&client, &namespace, &name).await {
                    tracing::warn!(%error, "cannot add size and duration to EtcdBackup {namespace}/{name}");
                }
            }
        }
        Err(error) => tracing::warn!(%error, "cannot list EtcdBackups to add their size and duration"),
    }
}

/// Reads the backup again, because it may have been deleted or replaced since it was listed.
async fn update(client: &Client, namespace: &str, name: &str) -> kube::Result<()> {
    let backups = objects::<EtcdBackup>(client, namespace);
    let found = backups.get_opt(name).await?;
    if let Some(fields) = found.and_then(|Lenient(backup)| missing_fields(&backup)) {
        let patch = Patch::Merge(json!({ "status": fields }));
        backups.patch_status(name, &merging(), &patch).await?;
    }
    Ok(())
}

/// The fields to merge into the status of a stored backup; none if it has them already or there is nothing to show.
fn missing_fields(backup: &DynamicObject) -> Option<Value> {
    let stored = decode::<EtcdBackupStatus>("status", &backup.data["status"]).ok()?;
    if stored.size.is_some() || stored.duration.is_some() {
        return None;
    }
    let EtcdBackupStatus { size, duration, .. } = add(stored);
    (size.is_some() || duration.is_some()).then(|| json!({ "size": size, "duration": duration }))
}

/// Formats bytes as a Kubernetes quantity with one decimal, such as `4.0Mi`.
fn format_size(bytes: i64) -> String {
    let (mut value, mut unit) = (bytes as f64 / 1024.0, "Ki");
    for next in ["Mi", "Gi", "Ti"] {
        // Anything larger would be rounded to 1024.0.
        if value < 1023.95 {
            break;
        }
        value /= 1024.0;
        unit = next;
    }
    format!("{value:.1}{unit}")
}

/// Formats seconds with at most two units, such as `3s`, `2m5s` or `1h30m`. Clock skew can make the input negative.
fn format_duration(seconds: i64) -> String {
    match seconds {
        ..60 => format!("{}s", seconds.max(0)),
        60..3_600 => format!("{}m{}s", seconds / 60, seconds % 60),
        _ => format!("{}h{}m", seconds / 3_600, seconds % 3_600 / 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(status: &Value) -> DynamicObject {
        serde_json::from_value(json!({ "metadata": { "name": "b" }, "status": status })).unwrap()
    }

    #[test]
    fn sizes_and_durations_are_readable() {
        let sizes = [20_512, 1_048_575, 4_218_912, 8 << 30].map(format_size);
        assert_eq!(sizes, ["20.0Ki", "1.0Mi", "4.0Mi", "8.0Gi"]);
        let durations = [-1, 3, 60, 125, 5_430].map(format_duration);
        assert_eq!(durations, ["0s", "3s", "1m0s", "2m5s", "1h30m"]);
    }

    #[test]
    fn a_backup_from_an_earlier_release_is_updated_once() {
        let snapshot = json!({
            "key": "k", "takenAt": "2027-01-01T00:00:01Z", "revision": 1, "size": 4_218_912, "storedSize": 1,
            "sha256": "", "clusterID": "1", "etcdVersion": "3.6.16",
        });
        let mut status = json!({
            "phase": "Completed", "startedAt": "2027-01-01T00:00:00Z", "completedAt": "2027-01-01T00:00:03Z",
            "snapshot": snapshot,
        });
        let fields = missing_fields(&stored(&status)).unwrap();
        assert_eq!(fields, json!({ "size": "4.0Mi", "duration": "3s" }));
        for name in ["size", "duration"] {
            status[name] = fields[name].clone();
        }
        assert_eq!(missing_fields(&stored(&status)), None);
    }

    #[test]
    fn a_failed_backup_has_only_a_duration_and_a_running_one_has_neither() {
        let mut status = json!({ "phase": "Running", "startedAt": "2027-01-01T00:00:00Z" });
        assert_eq!(missing_fields(&stored(&status)), None);
        status["phase"] = json!("Failed");
        status["completedAt"] = json!("2027-01-01T00:02:05Z");
        let fields = missing_fields(&stored(&status));
        assert_eq!(fields, Some(json!({ "size": null, "duration": "2m5s" })));
        assert_eq!(missing_fields(&stored(&Value::Null)), None);
    }
}
