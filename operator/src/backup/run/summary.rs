//! The human-readable size and duration in an EtcdBackup's status. They are stored because a printer column can only show
//! a field.

use muster_api::crd::backup::EtcdBackupStatus;
use muster_api::values::bytes::{self, Style};

/// Fills in `size` and `duration` from the other fields of the status.
pub(super) fn add(mut status: EtcdBackupStatus) -> EtcdBackupStatus {
    status.size = status.snapshot.as_ref().map(|snapshot| format_size(snapshot.size));
    let times = status.started_at.as_ref().zip(status.completed_at.as_ref());
    status.duration = times.map(|(start, end)| format_duration(end.0.as_second() - start.0.as_second()));
    status
}

/// Formats bytes as a Kubernetes quantity with one decimal, such as `4.0Mi`.
fn format_size(size: i64) -> String {
    bytes::format(size.try_into().unwrap_or(0), Style::Quantity)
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
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn sizes_and_durations_are_readable() {
        let sizes = [20_512, 1_048_575, 4_218_912, 8 << 30].map(format_size);
        assert_eq!(sizes, ["20.0Ki", "1.0Mi", "4.0Mi", "8.0Gi"]);
        let durations = [-1, 3, 60, 125, 5_430].map(format_duration);
        assert_eq!(durations, ["0s", "3s", "1m0s", "2m5s", "1h30m"]);
    }

    #[test]
    fn a_failed_backup_has_only_a_duration_and_a_running_one_has_neither() {
        let summary = |status: Value| {
            let status = add(serde_json::from_value(status).unwrap());
            (status.size, status.duration)
        };
        let started = "2027-01-01T00:00:00Z";
        assert_eq!(
            summary(json!({ "phase": "Running", "startedAt": started })),
            (None, None)
        );
        let failed = json!({ "phase": "Failed", "startedAt": started, "completedAt": "2027-01-01T00:02:05Z" });
        assert_eq!(summary(failed), (None, Some("2m5s".into())));
    }
}
