//! Decides whether a leader with a slow disk transfers leadership, and to which member. No I/O and no clock.

use std::time::Duration;

use muster_api::crd::slow_disk::SlowDiskPolicy;
use muster_membership::{Observed, Workload, transferee};

use super::latency::Bound;
use crate::sidecar::maintenance::followers::Follower;

/// The transferee's worst sample must be this many times faster than the leader's best.
const FASTER: u32 = 4;
/// The minimum time that a new leader keeps leadership. Whatever requested the transfer may be about to stop the
/// previous leader.
const INITIAL_DELAY: Duration = Duration::from_secs(30);
/// The minimum time between two such transfers in a cluster.
const TRANSFER_COOLDOWN: Duration = Duration::from_secs(300);
/// The backoff after a failed transfer. etcd drops writes during each attempt.
const FAILURE_BACKOFF: Duration = Duration::from_secs(60);
/// How long a member that gave up leadership does not get it back in this way. Its disk may be slow only while it leads.
const RETURN_COOLDOWN: Duration = Duration::from_secs(3_600);

const RATE_LIMITED: &str = "leadership was transferred for a slow disk less than 5 min ago";

/// The local member, which leads and has a slow disk.
#[derive(Debug, Clone, Copy)]
pub(super) struct SlowLeader {
    pub(super) at_least: Bound,
    /// The result of [`hold`].
    pub(super) hold: Option<&'static str>,
    /// How long it has been the leader.
    pub(super) led_for: Duration,
    /// The time since this agent's last attempt at such a transfer, and whether it failed.
    pub(super) last_attempt: Option<(Duration, bool)>,
}

/// The setting or the operation that rules out a transfer, if any.
///
/// A rollout and a missing pod are not among them: they can last indefinitely, and stopping pods are not chosen anyway.
pub(super) fn hold(observed: &Observed, policy: SlowDiskPolicy, migrates: bool, corrupt: bool) -> Option<&'static str> {
    let (Some(Workload::Wants(wanted)), Some(list)) = (observed.hint, &observed.local_list) else {
        return Some("the StatefulSet or the member list is not known");
    };
    let mut members = list.members.values();
    let resizes = members.any(|member| member.seat.is_some_and(|seat| member.learner || !wanted.wants(seat)));
    let holds = [
        (policy == SlowDiskPolicy::Report, "the slow disk policy is Report"),
        // The core transfers leadership then.
        (observed.container_ends, "the pod is terminating"),
        (observed.rollback_hinted, "a rollback is in progress"),
        (migrates, "a migration is in progress"),
        (corrupt, "a member's data may be corrupt (CORRUPT alarm)"),
        // A new leader would send a learner its snapshot again, and delay a removal.
        (resizes, "a member is joining or leaving"),
    ];
    holds.into_iter().find_map(|(holds, why)| holds.then_some(why))
}

impl SlowLeader {
    /// Checks what can be known without reading the followers.
    ///
    /// # Errors
    /// The reason to remain the leader. It has no changing figures, because each new one is logged.
    pub(super) fn may_transfer(&self) -> Result<(), &'static str> {
        match (self.hold, self.last_attempt) {
            (Some(why), _) => Err(why),
            _ if self.led_for < INITIAL_DELAY => Err("it has just become the leader"),
            (_, Some((ago, true))) if ago < FAILURE_BACKOFF => Err("the last transfer failed less than 1 min ago"),
            (_, Some((ago, false))) if ago < TRANSFER_COOLDOWN => Err(RATE_LIMITED),
            _ => Ok(()),
        }
    }

    /// Chooses the transferee. `applied` is the leader's applied index from before the followers were read.
    ///
    /// # Errors
    /// As for [`Self::may_transfer`].
    pub(super) fn transferee<'a>(&self, applied: u64, followers: &'a [Follower]) -> Result<&'a Follower, &'static str> {
        self.may_transfer()?;
        // A hung agent keeps serving its last report, and an agent that cannot measure keeps its last samples.
        let current = followers.iter().filter_map(|follower| {
            let disk = follower.disk.as_ref()?;
            (disk.measured_at_index >= self.at_least.index).then_some((follower, disk))
        });
        let mut candidates = Vec::new();
        let mut why = "no other voter is known to have a much faster disk";
        for (follower, disk) in current {
            let within = |pause: Duration| disk.transferred_seconds_ago.is_some_and(|ago| ago < pause.as_secs());
            if within(TRANSFER_COOLDOWN) {
                return Err(RATE_LIMITED);
            }
            let at_most = disk.fast_fsync_micros.map(Duration::from_micros);
            if disk.slow || at_most.is_none_or(|latency| latency * FASTER > self.at_least.latency) {
                continue;
            }
            if within(RETURN_COOLDOWN) {
                why = "the voter with a faster disk was a slow leader itself less than 1 h ago";
            } else if follower.transferee.has_caught_up(applied) {
                candidates.push(follower.transferee);
            } else {
                why = "the voter with a faster disk has not caught up";
            }
        }
        let chosen = transferee::choose(&candidates);
        let mut followers = followers.iter();
        followers
            .find(|follower| Some(follower.transferee.id) == chosen)
            .ok_or(why)
    }
}
