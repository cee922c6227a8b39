//! The member whose turn it is to be defragmented, or the reason to wait. No I/O, no clock.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::version::defragmentation_defect;
use muster_api::window::MaintenanceWindow;
use muster_membership::MemberId;

use crate::etcd::{DatabaseRoom, StatusAnswer};

/// Size of a database from which on a defragmentation is worth it, and the share that has to be free, in percent. OpenShift's
/// operator has had these for years (`minDefragBytes`, `maxFragmentedPercentage`).
const LARGE: u64 = 100 << 20;
const MOSTLY_FREE: u64 = 45;
/// The share that is enough when the quota is nearly used up.
const ENOUGH_IF_SCARCE: u64 = 20;
/// Time between two turns of a member, and between two while the quota is nearly used up: where much is written and forgotten
/// again, a database is soon as large as before.
const REST: Duration = Duration::from_secs(24 * 3_600);
const REST_IF_SCARCE: Duration = Duration::from_secs(3_600);
/// Voters of the smallest cluster that does not notice if one of them is silent.
const FEWEST: usize = 3;
/// Entries by which a member may be behind and still count as one that has caught up.
const MOST_LAG: u64 = 1_000;
/// Bytes that stay free on a volume beside the copy, for the log and for snapshots.
const MARGIN: u64 = 256 << 20;

/// A member of the cluster.
#[derive(Debug, Clone)]
pub(super) struct Roommate {
    pub(super) id: MemberId,
    /// The pod's name.
    pub(super) name: String,
    /// The client URL.
    pub(super) url: String,
    /// Its Status; none if it did not answer.
    pub(super) status: Option<StatusAnswer>,
    /// The time since its last turn, if it is known to have had one.
    pub(super) rested: Option<Duration>,
    /// True if it refuses writes, and has forgotten revisions since its last turn. It counts the free space of those with the next
    /// write only, so its Status still says that there is none.
    pub(super) forgot: bool,
}

/// Changes that the cluster is in the middle of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Occupation {
    /// True if members belong to no seat of this cluster, and are not known well.
    pub(super) elsewhere: bool,
    /// True if a wanted seat has no vote, or another one is still listed.
    pub(super) resizes: bool,
    /// True if pods are not of the newest template.
    pub(super) rolls: bool,
    /// True if it is on its way back to an earlier version of etcd.
    pub(super) downgrades: bool,
    /// True if a member has raised the alarm `CORRUPT`.
    pub(super) corrupt: bool,
}

impl Occupation {
    fn why(self) -> Option<&'static str> {
        let reasons = [
            (self.corrupt, "the data of a member may be corrupt (alarm CORRUPT)"),
            (self.elsewhere, "members of the cluster run elsewhere"),
            (self.resizes, "a member is joining or leaving"),
            (self.rolls, "pods are being replaced"),
            (self.downgrades, "the cluster goes back to an earlier version of etcd"),
        ];
        reasons.into_iter().find_map(|(holds, why)| holds.then_some(why))
    }
}

/// The next step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Turn {
    /// No database has much to give back.
    Nobodys,
    /// One has, and waits for the reason in the sentence.
    Waits(String),
    /// This member is defragmented.
    Defragment(MemberId),
    /// The leader is the last one, and hands leadership to this member first, as it would be silent for long.
    HandOn(MemberId),
}

/// The figures of a member's volume that its Status does not have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct VolumeFigures {
    /// Bytes that are free.
    pub(super) free: u64,
    /// Snapshots that the member is sending. It would wait for their end, and answer nobody meanwhile.
    pub(super) sends: u64,
}

/// Decides for the agent of the leader, `me`; `brief` is true if a defragmentation is known to be a matter of moments.
pub(super) fn next(me: MemberId, occupation: Occupation, members: &[Roommate], brief: bool) -> Turn {
    let answers = members
        .iter()
        .filter_map(|member| Some((member, member.status.as_ref()?)));
    let mut due: Vec<_> = answers
        .filter(|(member, status)| member.forgot || is_due(status.room, member.rested))
        .collect();
    due.sort_by_key(|(member, _)| member.id == me);
    let Some((first, status)) = due.first().filter(|_| members.len() >= FEWEST) else {
        return Turn::Nobodys;
    };
    let why = occupation.why().map(str::to_owned);
    let why = why
        .or_else(|| unrest(me, members))
        .or_else(|| defragmentation_defect(&status.release.version));
    if let Some(why) = why {
        return Turn::Waits(waits(first, &why));
    }
    // Any other member has had its turn, or needs none.
    let applied = |member: &&Roommate| member.status.as_ref().map(|status| status.status.applied);
    let successor = members.iter().filter(|member| member.id != me).max_by_key(applied);
    match successor {
        // While etcd refuses writes, a leader that is silent keeps nobody from writing.
        Some(successor) if first.id == me && !brief && !status.room.full => Turn::HandOn(successor.id),
        _ => Turn::Defragment(first.id),
    }
}

/// The sentence about a member that has to wait. It has no figures that change all the time: each new sentence gets into the log.
pub(super) fn waits(member: &Roommate, why: &str) -> String {
    let name = &member.name;
    format!("the database of {name} has much free space, and is not defragmented yet: {why}")
}

/// The reason for which a member waits for the window, if it does. While etcd refuses writes, there is no better time to come.
pub(super) fn untimely(window: &MaintenanceWindow, member: &Roommate, now: Timestamp) -> Option<String> {
    let full = member.status.as_ref().is_some_and(|status| status.room.full);
    (!full && !window.is_open(now)).then(|| format!("it waits for its window ({window})"))
}

/// The reason for which a member's volume cannot take the copy now, if there is one.
pub(super) fn cramped(room: DatabaseRoom, volume: VolumeFigures) -> Option<String> {
    if volume.sends > 0 {
        return Some("it is sending a snapshot, to a backup for instance".into());
    }
    // The pages of the copy are less full than those that were written one by one.
    let needed = room.used + room.used / 4 + MARGIN;
    (volume.free < needed).then(|| {
        let needed = needed as f64 / f64::from(1 << 30);
        format!("its volume lacks room for the copy, which takes up to {needed:.1} GiB")
    })
}

/// True if a defragmentation gives back much, or what is needed, and the last one is long ago. A full database does not wait.
fn is_due(room: DatabaseRoom, rested: Option<Duration>) -> bool {
    let free = |percent| room.size.saturating_sub(room.used) > room.size / 100 * percent;
    let after = |rest| rested.is_none_or(|rested| rested >= rest);
    let scarce = room.full || room.is_scarce(false);
    let needs_it = scarce && free(ENOUGH_IF_SCARCE) && (room.full || after(REST_IF_SCARCE));
    needs_it || (room.size >= LARGE && free(MOSTLY_FREE) && after(REST))
}

/// The reason for which the cluster cannot spare a member now, if there is one.
fn unrest(me: MemberId, members: &[Roommate]) -> Option<String> {
    let answers = members.iter().filter_map(|member| member.status.as_ref());
    let newest = answers.map(|status| status.status.applied).max().unwrap_or(0);
    members.iter().find_map(
        |Roommate { name, status, .. }| match status.as_ref().map(|answer| &answer.status) {
            None => Some(format!("{name} does not answer")),
            Some(status) if status.learner => Some(format!("{name} has no vote yet")),
            Some(status) if status.leader != Some(me) => Some(format!("{name} does not follow the same leader")),
            Some(status) if status.applied + MOST_LAG < newest => Some(format!("{name} is behind the others")),
            Some(_) => None,
        },
    )
}

#[cfg(test)]
mod tests;
