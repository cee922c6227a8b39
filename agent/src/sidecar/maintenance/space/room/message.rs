//! Formats a member's budget for the leader's agent, which puts it into the status. Sizes are rounded up generously, so
//! that the message seldom changes.

use muster_api::protocol::status_report::RoomReport;
use muster_api::reasons::cure::Setting;
use muster_api::values::flags::limits::{CATCH_UP_ENTRIES, OLD_CATCH_UP_ENTRIES, SNAPSHOT_COUNT};

use super::budget::{Measured, Retention, Shortfall};
use crate::wording::name_of;

/// The report about `pod`. `size_field` names what bounds the size of its volume.
pub(crate) fn report(measured: &Measured<'_>, was_fatal: bool, pod: &str, size_field: &str) -> RoomReport {
    let shortfall = measured.shortfall(measured.retention);
    RoomReport {
        shortage: measured
            .is_short()
            .then(|| message(measured, shortfall, pod, size_field)),
        log_is_too_long: shortfall != Shortfall::default(),
        memory_bytes: Some(measured.memory),
        defragmentation_was_fatal: was_fatal,
    }
}

fn message(measured: &Measured<'_>, shortfall: Shortfall, pod: &str, size_field: &str) -> String {
    let what = match (shortfall.volume, shortfall.memory) {
        (Some(_), Some(_)) => "volume and the memory",
        (Some(_), None) => "volume",
        (None, _) => "memory",
    };
    let mut cure = raises(shortfall, size_field).join(" and ");
    if let Some(shorter) = measured.shorter() {
        let remaining = measured.shortfall(shorter);
        if remaining != shortfall {
            let mut steps = vec![flags_for(shorter)];
            steps.extend(raises(remaining, size_field));
            cure = format!("{}. Alternatively, {cure}", steps.join(" and "));
        }
    }
    format!(
        "etcd's Raft log (WAL) would outgrow the {what} of {pod} if the large writes continue. To make it fit, {cure}"
    )
}

/// The steps that add what is lacking.
fn raises(shortfall: Shortfall, size_field: &str) -> Vec<String> {
    let volume = shortfall
        .volume
        .map(|bytes| format!("raise {size_field} by {}", gibibytes(bytes)));
    let memory = shortfall
        .memory
        .map(|bytes| format!("raise etcd's memory limit to {}", gibibytes(bytes)));
    volume.into_iter().chain(memory).collect()
}

/// The step that shortens the log.
fn flags_for(retention: Retention) -> String {
    let catch_up = if retention.has_old_flag {
        OLD_CATCH_UP_ENTRIES
    } else {
        CATCH_UP_ENTRIES
    };
    let since = if retention.is_3_5 {
        " (with etcd 3.5.14 or later)"
    } else {
        ""
    };
    let options = name_of(Setting::EtcdOptions);
    format!(
        "set {}={} and {}={} in {options}{since}",
        SNAPSHOT_COUNT.flag, retention.snapshot_count, catch_up.flag, retention.catch_up
    )
}

/// Formats `bytes` as a Kubernetes quantity, rounded up to a power of two in Gi.
pub(crate) fn gibibytes(bytes: u64) -> String {
    format!("{}Gi", bytes.div_ceil(1 << 30).next_power_of_two())
}
