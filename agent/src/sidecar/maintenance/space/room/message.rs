//! Formats a member's budget for the leader's agent, which puts it into the status. Sizes are rounded up generously, so
//! that the message seldom changes.

use muster_api::protocol::status_report::RoomReport;
use muster_api::reasons::cure::Setting;
use muster_api::values::flags::limits::{CATCH_UP_ENTRIES, OLD_CATCH_UP_ENTRIES, SNAPSHOT_COUNT};

use super::budget::{Lack, Measured, usable};
use crate::wording::name_of;

/// The report about `pod`. `size_field` names what bounds the size of its volume.
pub(crate) fn report(measured: &Measured<'_>, was_fatal: bool, pod: &str, size_field: &str) -> RoomReport {
    let lack = measured.lack(measured.retention);
    let spare = usable(measured.memory).saturating_sub(measured.in_memory());
    RoomReport {
        shortage: measured.is_short().then(|| message(measured, lack, pod, size_field)),
        log_is_too_long: lack != Lack::default(),
        spare_memory_bytes: Some(if was_fatal { 0 } else { spare }),
        memory_bytes: Some(measured.memory),
        defragmentation_was_fatal: was_fatal,
    }
}

fn message(measured: &Measured<'_>, lack: Lack, pod: &str, size_field: &str) -> String {
    let raise = |lack: Lack| {
        let volume = lack.volume.map(|it| format!("raise {size_field} by {}", gibibytes(it)));
        let memory = (lack.memory).map(|it| format!("raise etcd's memory limit to {}", gibibytes(it)));
        volume.into_iter().chain(memory)
    };
    let what = match (lack.volume, lack.memory) {
        (Some(_), Some(_)) => "volume and the memory",
        (Some(_), None) => "volume",
        (None, _) => "memory",
    };
    let mut cure = Vec::from_iter(raise(lack)).join(" and ");
    let shorter = measured.shorter().map(|it| (it, measured.lack(it)));
    if let Some((it, rest)) = shorter.filter(|(_, rest)| *rest != lack) {
        let catch_up = if it.has_old_flag {
            OLD_CATCH_UP_ENTRIES
        } else {
            CATCH_UP_ENTRIES
        };
        let since = if it.is_3_5 { " (with etcd 3.5.14 or later)" } else { "" };
        let options = name_of(Setting::EtcdOptions);
        let flags = format!(
            "set {}={} and {}={} in {options}{since}",
            SNAPSHOT_COUNT.flag, it.snapshot_count, catch_up.flag, it.catch_up
        );
        let steps = Vec::from_iter([flags].into_iter().chain(raise(rest))).join(" and ");
        cure = format!("{steps}. Alternatively, {cure}");
    }
    format!(
        "etcd's Raft log (WAL) would outgrow the {what} of {pod} if the large writes continue. To make it fit, {cure}"
    )
}

/// Formats `bytes` as a Kubernetes quantity, rounded up to a power of two in Gi.
pub(crate) fn gibibytes(bytes: u64) -> String {
    format!("{}Gi", bytes.div_ceil(1 << 30).next_power_of_two())
}
