//! Housekeeping: the membership changes that other seats should have made themselves, but did not.
//!
//! The leader's agent, or the fallback agent after a delay, takes the first of these steps that the quorum allows:
//!
//! 1. Remove a member of an unwanted seat whose pod is gone, or that has not left within [`TIME_TO_LEAVE`].
//! 2. Promote a learner that has been caught up for [`TIME_TO_PROMOTE`].
//! 3. Evict a stalled learner (see [`progress`]). Its seat can join again.

use std::cmp::Reverse;

use muster_reasons::Reason;

use crate::quorum;
use crate::running::fallback::is_fallback;
use crate::running::progress::{self, Sample};
use crate::running::{fallback, pending_work, promote};
use crate::timing::{BUSY_INTERVAL, NOTES_LIFETIME, RETRY_INTERVAL, TIME_TO_LEAVE, TIME_TO_PROMOTE};
use crate::types::{
    Action, ClusterId, Draft, EtcdStatus, Freshness, Identity, Live, Member, MemberId, MemberList, Memory, Need,
    Observed, Phase, Time, Wanted,
};

/// Decides the next change on behalf of other members. `None` if there is none for this agent.
pub(crate) fn housekeeping(
    observed: &Observed,
    status: &EtcdStatus,
    leads: bool,
    memory: &mut Memory,
    now: Time,
) -> Option<Draft> {
    if !pending_work::something_is_due(observed) {
        forget_notes(memory);
        memory.due_since = None;
        return None;
    }
    // Restart the timers after a gap: what happened while this agent was not watching is unknown, and must not count
    // against a member.
    if memory.noted_at.is_some_and(|at| now.since(at) > NOTES_LIFETIME) {
        forget_notes(memory);
    }
    let due_since = *memory.due_since.get_or_insert(now);
    if !leads && now.since(due_since) < fallback::patience(observed, status) {
        return None;
    }
    let (wanted, list) = match fresh_membership(observed, status.identity.cluster, now) {
        Ok(fresh) => fresh,
        Err(draft) => return Some(draft),
    };
    let live = observed.live(list.cluster, now);
    if !leads && !is_fallback(observed, list, status, now) {
        return None;
    }
    let view = ClusterView {
        observed,
        me: status.identity.member,
        list,
        wanted,
        live,
        now,
    };
    view.update_notes(memory);
    Some(view.next_step(memory))
}

/// All reads that a change on behalf of another member depends on.
pub(crate) fn needs(cluster: ClusterId) -> [Need; 3] {
    [Need::Workload, Need::Peers, Need::List(Some(cluster))]
}

/// The wanted seats and the fenced member list, if they and the peers are fresh. Otherwise the decision to read or
/// wait.
pub(crate) fn fresh_membership(
    observed: &Observed,
    cluster: ClusterId,
    now: Time,
) -> Result<(Wanted, &MemberList), Draft> {
    let all = needs(cluster);
    let workload = observed.workload.need(now, &all, |cause| {
        let (reason, clause) = cause.of_api_server();
        busy(reason, &format!("cannot read the StatefulSet: {clause}"), all)
    })?;
    let wanted = workload
        .seats()
        .ok_or_else(|| busy(Reason::Serving, "the StatefulSet gives no desired size", all))?;
    match (observed.list.check(now), observed.peers.check(now)) {
        (Freshness::Stale, _) | (_, Freshness::Stale) => Err(Draft::read(all)),
        (Freshness::Fresh(list), Freshness::Fresh(_)) if list.cluster == cluster => Ok((wanted, list)),
        (_, Freshness::Failed(cause)) => {
            let (reason, clause) = cause.of_api_server();
            Err(busy(reason, &format!("cannot list the other pods: {clause}"), all))
        }
        (Freshness::Failed(cause), _) => {
            let why = cause.of_etcd("cannot read the member list");
            Err(busy(Reason::NoMemberAnswers, &why, all))
        }
        (Freshness::Fresh(_), _) => Err(busy(Reason::NoMemberAnswers, "cannot read the member list", all)),
    }
}

fn forget_notes(memory: &mut Memory) {
    memory.noted_at = None;
    memory.unwanted_since.clear();
    memory.ready_since.clear();
    memory.learners.clear();
}

/// A wait during which this member keeps serving.
pub(crate) fn busy(reason: Reason, why: &str, needs: impl IntoIterator<Item = Need>) -> Draft {
    Draft::wait(Phase::Voter, reason, format!("serving; {why}"), RETRY_INTERVAL).reading(needs)
}

/// An action on behalf of another member.
struct Duty {
    reason: Reason,
    why: String,
    action: Action,
}

/// A duty, or the message that says why it is blocked.
type DueDuty = Result<Duty, String>;

/// A fresh view of the cluster, for the agent that does the housekeeping.
struct ClusterView<'a> {
    observed: &'a Observed,
    me: MemberId,
    list: &'a MemberList,
    wanted: Wanted,
    live: Live,
    now: Time,
}

impl ClusterView<'_> {
    /// Takes the first duty that is possible, so that a blocked duty delays no other.
    fn next_step(&self, memory: &mut Memory) -> Draft {
        let all = needs(self.list.cluster);
        // An agent that has begun to leave promotes no learner.
        let promote = if memory.leaving_since.is_none() {
            self.promote(memory)
        } else {
            None
        };
        let duties = [self.remove_unwanted(memory), promote, self.evict(memory)];
        let (possible, waiting): (Vec<_>, Vec<_>) = duties.into_iter().flatten().partition(Result::is_ok);
        match possible.into_iter().chain(waiting).next() {
            Some(Ok(duty)) => {
                let why = format!("serving; {}", duty.why);
                Draft::act(Phase::Voter, duty.reason, why, [duty.action])
                    .within(RETRY_INTERVAL)
                    .reading(all)
            }
            Some(Err(why)) => busy(Reason::QuorumAtRisk, &why, all),
            None => self.await_members(),
        }
    }

    /// Waits for the other seats to act themselves.
    fn await_members(&self) -> Draft {
        let draft = busy(Reason::AwaitingMembers, &self.awaited(), []).within(BUSY_INTERVAL);
        // The local member list is polled for every decision and shows a removal first, so the peers are polled less
        // often.
        let read = self.observed.list.seen.as_ref();
        if read.is_some_and(|(at, _)| self.now.since(*at) < RETRY_INTERVAL) {
            draft
        } else {
            draft.reading([Need::Peers, Need::List(Some(self.list.cluster))])
        }
    }

    fn awaited(&self) -> String {
        let members = self.list.members.values();
        let leaving: Vec<_> = members
            .filter(|member| pending_work::is_unwanted(member, self.wanted))
            .map(Member::label)
            .collect();
        if leaving.is_empty() {
            "a learner is catching up".into()
        } else {
            format!("waiting for {} to leave", leaving.join(", "))
        }
    }

    /// Records since when each member has been unwanted, promotable, or without progress.
    fn update_notes(&self, memory: &mut Memory) {
        let now = self.now;
        let listed = |id: &MemberId| self.list.members.get(id);
        memory.noted_at = Some(now);
        memory
            .unwanted_since
            .retain(|id, _| listed(id).is_some_and(|member| pending_work::is_unwanted(member, self.wanted)));
        memory.ready_since.retain(|id, _| self.is_ready(*id));
        memory
            .learners
            .retain(|id, _| listed(id).is_some_and(|member| member.learner));
        for (id, member) in &self.list.members {
            if pending_work::is_unwanted(member, self.wanted) {
                memory.unwanted_since.entry(*id).or_insert(now);
            }
            if member.learner {
                if self.is_ready(*id) {
                    memory.ready_since.entry(*id).or_insert(now);
                }
                let sample = self.sample_of(*id, member);
                let watch = progress::note(memory.learners.get(id).copied(), sample, now);
                memory.learners.insert(*id, watch);
            }
        }
    }

    fn status(&self, id: MemberId) -> Option<&EtcdStatus> {
        let identity = Identity {
            member: id,
            cluster: self.list.cluster,
        };
        self.observed.status_of(identity, self.now)
    }

    /// Samples a learner's progress from its etcd, and from its agent while etcd does not respond.
    fn sample_of(&self, id: MemberId, member: &Member) -> Sample {
        let peers = self.observed.peers.fresh(self.now);
        let report = member
            .seat
            .zip(peers)
            .and_then(|(seat, peers)| peers.get(&seat))
            .and_then(|peer| peer.agent.fresh(self.now));
        Sample {
            applied: self.status(id).map(|status| status.applied),
            bytes: report.map(|report| report.snapshot_bytes),
            join_attempts: report.map(|report| report.join_attempts),
            busy: report.is_some_and(|report| report.busy),
            // A learner that has caught up may have nothing left to apply, which is not a stall.
            caught_up: self.has_caught_up(id),
        }
    }

    /// Whether `id` is a live learner of a wanted seat that has caught up, and whose pod is not terminating.
    fn is_ready(&self, id: MemberId) -> bool {
        let Some(member) = self.list.members.get(&id).filter(|member| member.learner) else {
            return false;
        };
        let ending = member
            .seat
            .and_then(|seat| self.observed.peers.fresh(self.now)?.get(&seat))
            .is_none_or(|peer| peer.terminating);
        self.has_caught_up(id) && !ending && member.seat.is_some_and(|seat| self.wanted.wants(seat))
    }

    fn has_caught_up(&self, id: MemberId) -> bool {
        self.status(id)
            .is_some_and(|status| promote::has_caught_up(self.observed, status, self.now))
    }

    /// Removes a member of an unwanted seat whose pod is gone or whose time to leave is over: dead members first, then
    /// the highest seat.
    fn remove_unwanted(&self, memory: &Memory) -> Option<DueDuty> {
        let overdue = |id: &MemberId, member: &Member| {
            let gone = member
                .seat
                .is_some_and(|seat| self.observed.pod_is_gone(seat, self.now));
            let had_time = memory
                .unwanted_since
                .get(id)
                .is_some_and(|since| self.now.since(*since) >= TIME_TO_LEAVE);
            gone || had_time
        };
        let mut candidates: Vec<_> = self
            .list
            .members
            .iter()
            .filter(|(id, member)| {
                **id != self.me && pending_work::is_unwanted(member, self.wanted) && overdue(id, member)
            })
            .collect();
        candidates.sort_by_key(|(id, member)| (self.live.answering.contains(id), Reverse(member.seat)));
        let staying = self.observed.staying(self.list, self.wanted, self.now);
        let mut blocked = None;
        for (id, member) in candidates {
            let label = member.label();
            match quorum::may_remove(self.list, &staying, self.wanted, *id) {
                Ok(()) => {
                    return Some(Ok(Duty {
                        reason: Reason::RemovingMember,
                        why: format!("removing {label}, which is not wanted and did not leave on its own"),
                        action: Action::Remove { member: *id },
                    }));
                }
                Err(why) => {
                    blocked.get_or_insert(format!("{label} is not wanted and cannot be removed yet: {why}"));
                }
            }
        }
        blocked.map(Err)
    }

    fn promote(&self, memory: &Memory) -> Option<DueDuty> {
        let (id, since) = memory.ready_since.iter().min_by_key(|(_, since)| **since)?;
        if self.now.since(*since) < TIME_TO_PROMOTE {
            return None;
        }
        let label = self.list.members.get(id)?.label();
        Some(match quorum::may_promote(self.list, &self.live, *id) {
            Ok(()) => Ok(Duty {
                reason: Reason::Promoting,
                why: format!("promoting {label}, which has caught up but was not promoted by its own agent"),
                action: Action::Promote { member: *id },
            }),
            Err((_, why)) => Err(format!("{label} has caught up but cannot be promoted yet: {why}")),
        })
    }

    /// Evicts a learner without progress that is unresponsive, or that lags while another seat waits for a learner
    /// slot.
    fn evict(&self, memory: &Memory) -> Option<DueDuty> {
        let another_waits = self.wanted.seats().any(|seat| self.list.of(seat).next().is_none());
        let (id, label) = self.list.learners().find_map(|(id, member)| {
            let watch = memory.learners.get(id)?;
            let answers = self.live.answering.contains(id);
            let stuck = !answers || (another_waits && !self.has_caught_up(*id));
            let timed_out = progress::has_timed_out(*watch, answers, self.now);
            let of_wanted_seat = member.seat.is_some() && !pending_work::is_unwanted(member, self.wanted);
            (stuck && timed_out && of_wanted_seat).then(|| (*id, member.label()))
        })?;
        Some(match quorum::may_remove(self.list, &self.live, self.wanted, id) {
            Ok(()) => Ok(Duty {
                reason: Reason::EvictingLearner,
                why: format!("removing the stalled learner of {label}; it can join again"),
                action: Action::Remove { member: id },
            }),
            Err(why) => Err(format!(
                "the learner of {label} is stalled but cannot be removed: {why}"
            )),
        })
    }
}
