//! Transfers leadership away from a leader that keeps refusing a removal by mistake.
//!
//! etcd refuses a removal unless enough voters have been connected to the leader for 5 s. After a member has come back under
//! another address, the leader may count it as disconnected for as long as it runs (etcd-io/etcd#14523). If every voter
//! responds and follows that leader, the leader is wrong, and another one is asked instead.

use crate::timing::{NOTES_LIFETIME, TIME_TO_COUNT_AS_CONNECTED};
use crate::transferee;
use crate::types::{Action, Draft, Launcher, MemberId, Memory, Observed, Time, Workload};

/// Replaces the draft's removal with a leadership transfer if the leader has refused removals for too long. The message and
/// the interval stay those of the removal, which the next decision retries.
pub(crate) fn replace_leader(draft: &mut Draft, observed: &Observed, memory: &mut Memory, now: Time) {
    let removal = draft
        .actions
        .iter()
        .enumerate()
        .find_map(|(index, action)| match action {
            Action::Remove { member } => Some((index, *member)),
            _ => None,
        });
    let Some((index, leaving)) = removal else { return };
    let (Some(refused), Some(to)) = (observed.removal_refused_at, next_leader(observed, leaving, now)) else {
        memory.refused_since = None;
        return;
    };
    let since = *memory.refused_since.get_or_insert(refused);
    // An old refusal says nothing about this attempt. Nor does any refusal if etcd is stopped first: the leader lets a
    // disconnected member go at once.
    let would_be_refused = now.since(refused) <= NOTES_LIFETIME && !draft.actions.contains(&Action::End);
    if would_be_refused && now.since(since) >= TIME_TO_COUNT_AS_CONNECTED {
        memory.refused_since = None;
        // The actions after the removal depend on its success.
        draft.actions.truncate(index);
        draft.actions.push(Action::ReplaceLeader { to });
    }
}

/// A voter that can lead while `leaving` is removed, provided that every voter responds and follows one leader.
fn next_leader(observed: &Observed, leaving: MemberId, now: Time) -> Option<MemberId> {
    // Without a running etcd, a seat only removes its own former member, and its volume must not move the leader.
    let list = observed
        .list
        .fresh(now)
        .filter(|_| observed.launcher == Launcher::Running)?;
    let live = observed.live(list.cluster, now);
    if !list.voters().all(|(id, _)| live.following_one_leader.contains(id)) {
        return None;
    }
    let leader = observed.leader_of(list.cluster, now);
    let others = list.voters().filter(|(id, _)| **id != leaving && Some(**id) != leader);
    let by_seat = others.filter_map(|(id, voter)| Some((voter.seat?, *id)));
    let by_seat = by_seat.filter(|(seat, _)| !observed.is_outvoted(*seat, now));
    let wanted = observed.hint.and_then(Workload::seats);
    transferee::lowest_seat(by_seat, |seat| {
        let slow = observed.report_of(seat, now).is_some_and(|report| report.slow_disk);
        !slow && wanted.is_some_and(|wanted| wanted.wants(seat))
    })
}
