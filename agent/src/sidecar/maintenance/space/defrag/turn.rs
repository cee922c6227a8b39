//! Chooses the next member to defragment, or the reason to wait. No I/O and no clock.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::window::MaintenanceWindow;
use muster_api::values::version::defragmentation_defect;
use muster_membership::MemberId;

use crate::etcd::{DatabaseUsage, StatusAnswer};

/// The database size from which defragmentation is worthwhile, and the percentage that must be free. OpenShift's
/// operator has used these values for years (`minDefragBytes`, `maxFragmentedPercentage`).
const LARGE: u64 = 100 << 20;
const MOSTLY_FREE: u64 = 45;
/// The percentage that is enough when the quota is nearly reached.
const ENOUGH_IF_SCARCE: u64 = 20;
/// The minimum time between two defragmentations of a member, normally and when the quota is nearly reached. With many
/// writes and compactions, a database soon grows back.
const REST: Duration = Duration::from_secs(24 * 3_600);
const REST_IF_SCARCE: Duration = Duration::from_secs(3_600);
/// The size of the smallest cluster that tolerates one unresponsive voter. A smaller one is defragmented only while it
/// refuses writes anyway.
const FEWEST: usize = 3;
/// The number of entries by which a member may lag and still count as caught up.
const MOST_LAG: u64 = 1_000;
/// Bytes that must stay free next to the copy, for the WAL and snapshots.
const MARGIN: u64 = 256 << 20;

/// A member of the cluster.
#[derive(Debug, Clone)]
pub(super) struct Candidate {
    pub(super) id: MemberId,
    /// The pod's name.
    pub(super) name: String,
    /// The client URL.
    pub(super) url: String,
    /// Its Status; `None` if it did not respond.
    pub(super) status: Option<StatusAnswer>,
    /// The time since its last defragmentation, if that is known.
    pub(super) rested: Option<Duration>,
    /// Whether it refuses writes and has compacted since its last defragmentation. etcd counts the freed space only at
    /// the next write, so its Status still shows none.
    pub(super) compacted: bool,
}

/// Changes in progress that postpone defragmentation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Activity {
    /// There are external members, about which little is known.
    pub(super) elsewhere: bool,
    /// A wanted seat has no vote, or an unwanted one is still a member.
    pub(super) resizes: bool,
    /// A rolling update is in progress.
    pub(super) rolls: bool,
    /// A downgrade is in progress.
    pub(super) downgrades: bool,
    /// A member has raised the `CORRUPT` alarm.
    pub(super) corrupt: bool,
}

impl Activity {
    fn why(self) -> Option<&'static str> {
        let reasons = [
            (self.corrupt, "a member's data may be corrupt (CORRUPT alarm)"),
            (self.elsewhere, "the cluster has external members"),
            (self.resizes, "a member is joining or leaving"),
            (self.rolls, "a rolling update is in progress"),
            (self.downgrades, "an etcd downgrade is in progress"),
        ];
        reasons.into_iter().find_map(|(holds, why)| holds.then_some(why))
    }
}

/// The next step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum DefragStep {
    /// No database has much space to reclaim.
    Idle,
    /// A member is due and has to wait. The message says why.
    Wait(String),
    /// Defragment this member.
    Defragment(MemberId),
    /// Only the leader is left, and would block writes for long: transfer leadership first.
    TransferLeadership,
}

/// What a member's Status does not say about its volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct VolumeStats {
    /// Bytes that are free.
    pub(super) free: u64,
    /// The number of snapshots that the member is sending. A defragmentation would wait for them, and block all
    /// requests meanwhile.
    pub(super) sends: u64,
}

/// Chooses the next step for the leader `me`. `brief` is true if a defragmentation is known to take only moments.
pub(super) fn next(me: MemberId, activity: Activity, members: &[Candidate], brief: bool) -> DefragStep {
    let answers = members
        .iter()
        .filter_map(|member| Some((member, member.status.as_ref()?)));
    let mut due: Vec<_> = answers
        .filter(|(member, status)| member.compacted || is_due(status.usage, member.rested))
        .collect();
    due.sort_by_key(|(member, _)| member.id == me);
    let Some((first, status)) = due
        .first()
        .filter(|(_, status)| status.usage.full || members.len() >= FEWEST)
    else {
        return DefragStep::Idle;
    };
    let why = activity.why().map(str::to_owned);
    let why = why
        .or_else(|| unrest(me, members))
        .or_else(|| defragmentation_defect(&status.release.version).map(|defect| format!("{defect}, so upgrade etcd")));
    if let Some(why) = why {
        return DefragStep::Wait(waits(first, &why));
    }
    // While etcd refuses writes, a leader that is silent keeps nobody from writing.
    match first.id == me && !brief && !status.usage.full {
        true => DefragStep::TransferLeadership,
        false => DefragStep::Defragment(first.id),
    }
}

/// The message for a member that has to wait. It has no changing figures, because each new message is logged.
pub(super) fn waits(member: &Candidate, why: &str) -> String {
    let name = &member.name;
    format!("the database of {name} is fragmented, but defragmentation is postponed: {why}")
}

/// The reason to wait for the maintenance window, if any. While etcd refuses writes, waiting gains nothing.
pub(super) fn untimely(window: &MaintenanceWindow, member: &Candidate, now: Timestamp) -> Option<String> {
    let full = member.status.as_ref().is_some_and(|status| status.usage.full);
    (!full && !window.is_open(now)).then(|| format!("waiting for the maintenance window ({window})"))
}

/// The reason why a member's volume cannot take the copy now, if any.
pub(super) fn cramped(usage: DatabaseUsage, volume: VolumeStats) -> Option<String> {
    if volume.sends > 0 {
        return Some("it is sending a snapshot, for example for a backup".into());
    }
    // The pages of the copy are less full than those that were written one by one.
    let needed = usage.used + usage.used / 4 + MARGIN;
    (volume.free < needed).then(|| {
        let needed = needed as f64 / f64::from(1 << 30);
        format!("its volume needs up to {needed:.1} GiB of free space for the copy")
    })
}

/// Whether a defragmentation would reclaim much space, or space that is needed, and the last one is long ago. A full
/// database does not wait.
fn is_due(usage: DatabaseUsage, rested: Option<Duration>) -> bool {
    let free = |percent| usage.size.saturating_sub(usage.used) > usage.size / 100 * percent;
    let after = |rest| rested.is_none_or(|rested| rested >= rest);
    let scarce = usage.full || usage.is_nearly_full(false);
    let needs_it = scarce && free(ENOUGH_IF_SCARCE) && (usage.full || after(REST_IF_SCARCE));
    needs_it || (usage.size >= LARGE && free(MOSTLY_FREE) && after(REST))
}

/// The reason why the cluster cannot spare a member now, if any.
fn unrest(me: MemberId, members: &[Candidate]) -> Option<String> {
    let answers = members.iter().filter_map(|member| member.status.as_ref());
    let newest = answers.map(|status| status.status.applied).max().unwrap_or(0);
    members.iter().find_map(
        |Candidate { name, status, .. }| match status.as_ref().map(|answer| &answer.status) {
            None => Some(format!("{name} is not responding")),
            Some(status) if status.learner => Some(format!("{name} is still a learner")),
            Some(status) if status.leader != Some(me) => Some(format!("{name} does not follow the same leader")),
            Some(status) if status.applied + MOST_LAG < newest => Some(format!("{name} is lagging behind")),
            Some(_) => None,
        },
    )
}

#[cfg(test)]
mod tests;
