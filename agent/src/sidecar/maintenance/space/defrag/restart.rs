//! Checks that the restart before a long defragmentation costs no more than it saves. No I/O and no clock.

use muster_api::crd::compaction::outgrows_quota_after_restart;
use muster_api::reasons::cure::Setting;
use muster_api::values::bytes::{self, Style};

use super::super::members::Member;
use super::super::room::budget::WAL_FILE;
use super::super::room::message::gibibytes;
use crate::wording::name_of;

/// Checks that the `free` bytes on the volume of `member` can take another member's file, and then the copy.
///
/// A member that misses too many writes during its restart is sent the leader's file with its free pages. Without space for that, it
/// never returns.
///
/// # Errors
/// What is lacking, and the cure.
pub(super) fn check_space(member: &Member, members: &[Member], free: u64) -> Result<(), String> {
    let others = members.iter().filter(|other| other.id != member.id);
    let sent = others.map(|other| other.usage().size).max().unwrap_or(0);
    let own = member.usage();
    // The member's own file is deleted once the other one has arrived.
    let copy = own.used + own.used / 4 + sent.saturating_sub(own.size);
    let needed = sent.max(copy) + WAL_FILE;
    if needed <= free {
        return Ok(());
    }
    Err(format!(
        "its volume has {} free, but needs {} for the copy and for the leader's file, which a restarted member may be sent, so \
         raise {} by {}. etcdctl defrag needs no restart, but blocks the member's clients",
        bytes::format(free, Style::Binary),
        bytes::format(needed, Style::Binary),
        name_of(Setting::VolumeSize),
        gibibytes(needed - free)
    ))
}

/// Checks that the quota can take the history that a restart adds, if only etcd's periodic compaction frees space.
///
/// # Errors
/// What is lacking, and the cure.
pub(super) fn check_history(member: &Member) -> Result<(), String> {
    let usage = member.usage();
    if !outgrows_quota_after_restart(usage.used, usage.share(100)) {
        return Ok(());
    }
    Err(format!(
        "a restart postpones etcd's periodic compaction, and twice the present history would not fit, so raise {}, or turn \
         earlyCompaction on",
        name_of(Setting::Quota)
    ))
}
