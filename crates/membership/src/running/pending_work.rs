//! Detects pending work for other members from the local etcd's member list and the watch. Both may be stale, so the
//! result justifies a read and never an action.

use crate::timing::TIME_TO_MISS_MEMBER;
use crate::types::{Member, Observed, Time, Wanted, Workload};

/// Whether a wanted seat has no member yet.
pub(crate) fn lacks_members(observed: &Observed) -> bool {
    let (Some(wanted), Some(list)) = (hinted_seats(observed), &observed.local_list) else {
        return false;
    };
    wanted.seats().any(|seat| list.of(seat).next().is_none())
}

/// Whether the local member leads, and some seat has not taken part in its cluster for a while. Another cluster may serve there.
/// An agent that has had no Status of a resumed member, as from data with another password, must assume so.
pub(crate) fn misses_a_seat(observed: &Observed, now: Time) -> bool {
    let Some(status) = observed.local.fresh(now) else {
        let has_resumed = observed.disk.wal_seen && observed.first_start.is_none();
        let may_serve = observed.leaderless_since.is_none() && !observed.container_ends;
        return has_resumed && may_serve && observed.local.seen.is_none() && observed.local.failed.is_some();
    };
    let leads = status.leader == Some(status.identity.member);
    let has_lasted = observed
        .view_since
        .is_some_and(|since| now.since(since) >= TIME_TO_MISS_MEMBER);
    leads && (observed.misses_a_voter || (has_lasted && lacks_members(observed)))
}

/// Whether there is a learner or a member of an unwanted seat. A learner that belongs to no seat is left to an
/// administrator.
pub(crate) fn something_is_due(observed: &Observed) -> bool {
    let (Some(wanted), Some(list)) = (hinted_seats(observed), &observed.local_list) else {
        return false;
    };
    list.members
        .values()
        .any(|member| member.seat.is_some() && (member.learner || is_unwanted(member, wanted)))
}

/// Whether the member belongs to a seat that is not wanted.
pub(crate) fn is_unwanted(member: &Member, wanted: Wanted) -> bool {
    member.seat.is_some_and(|seat| !wanted.wants(seat))
}

fn hinted_seats(observed: &Observed) -> Option<Wanted> {
    observed.hint.and_then(Workload::seats)
}
