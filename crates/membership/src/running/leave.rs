//! Decides whether a member leaves the cluster, and what happens when its pod terminates.
//!
//! # Flow
//!
//! [`leave`] runs while the preStop hook waits, or when the watch suggests that the seat is unwanted. It first reads
//! the StatefulSet. If the seat is unwanted, [`leave_now`] takes these steps:
//!
//! 1. Wait for higher unwanted seats to leave first, for a limited time.
//! 2. Transfer leadership to a voter of a wanted seat.
//! 3. Check that the remaining voters are a live quorum ([`quorum::may_remove`]).
//! 4. Fail the readiness probe, and wait until Services send no new clients.
//! 5. Stop etcd gracefully if the quorum allows it ([`quorum::may_end`]), so that no client request fails.
//! 6. Remove the member, write a tombstone to the volume, and release the hook.
//!
//! On any other termination, [`stay_member`] waits for its [`turn`], transfers leadership, drains clients and keeps the member.
//!
//! # Guarantees
//!
//! - A member leaves only if a fresh read shows that its seat is unwanted. A failed read does not show that, and
//!   neither does a StatefulSet that is missing, being deleted or scaled to 0.
//! - A member that cannot leave safely keeps serving.
//! - If the removal fails after step 5, etcd restarts ([`after_failed_removal`]) and the next attempt skips that step.
//!
//! # Caveats
//!
//! The pod can be killed before its member has left. The leader's agent then removes the member in `housekeeping`.

use std::collections::BTreeSet;
use std::time::Duration;

use muster_reasons::Reason;

use super::turn;
use crate::quorum;
use crate::starting::resume;
use crate::timing::{
    BUSY_INTERVAL, LEAVE_INTERVAL, RETRY_INTERVAL, TIME_TO_DRAIN, TIME_TO_GO_FIRST, TIME_TO_HAND_OVER, TIME_TO_SETTLE,
    TURN_INTERVAL,
};
use crate::transferee;
use crate::types::{
    Action, Demand, Draft, EtcdStatus, Freshness, Identity, Launcher, Live, MemberId, MemberList, Memory, Need,
    Observed, Peer, Phase, Seat, Stop, Time, Turn, Wanted, Workload,
};

/// The actions that follow the removal of this seat's member.
const GONE: [Action; 2] = [Action::Tombstone, Action::ReleaseHook { left: true }];

/// How long a drain continues even if the member is needed again. That happens between the stop of a higher seat's etcd and
/// its removal, and a pod that became ready then would get new clients just before it leaves.
const DRAIN_HOLD: Duration = TIME_TO_DRAIN.saturating_mul(2);

/// Decides while the hook waits or the seat appears to be unwanted. `None` if there is nothing to do about either.
pub(crate) fn leave(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Option<Draft> {
    let workload = match observed.workload.check(now) {
        Freshness::Stale => return Some(Draft::read(needs(status))),
        Freshness::Failed(_) if observed.hook_waits && is_deleted(observed, now) => {
            return Some(Draft::act(
                serving_phase(status),
                Reason::PodEnding,
                "the StatefulSet was deleted: the pod can terminate, and its seat remains a member",
                [Action::ReleaseHook { left: false }],
            ));
        }
        Freshness::Failed(cause) if observed.hook_waits || memory.leaving_since.is_some() => {
            let (reason, clause) = cause.of_api_server();
            let why =
                format!("{clause}; the seat remains a member until the agent can check whether it is still wanted");
            let draft = Draft::wait(serving_phase(status), reason, why, RETRY_INTERVAL);
            return Some(draft.reading([Need::Workload]));
        }
        Freshness::Failed(_) => return None,
        Freshness::Fresh(workload) => *workload,
    };
    match workload.demand(observed.me.seat) {
        Demand::Unwanted(wanted) => {
            memory.turn = None;
            let is_held = memory.draining_since.is_some_and(|since| now.since(since) < DRAIN_HOLD);
            let drains = is_held || is_removable(observed, status, wanted, now);
            if drains {
                memory.draining_since.get_or_insert(now);
            }
            let mut draft = leave_now(observed, status, wanted, memory, now);
            draft.drains = drains;
            Some(draft)
        }
        Demand::Wanted(_) | Demand::Unspecified => {
            memory.leaving_since = None;
            memory.ended_to_leave = false;
            observed
                .hook_waits
                .then(|| stay_member(observed, status, workload, memory, now))
        }
    }
}

/// Whether the StatefulSet cannot be read, and its watch has shown that it was deleted. Deleting the EtcdCluster also deletes
/// the agents' RBAC permissions, so the read will never succeed. The watch is enough to release the hook, because staying a
/// member is always safe.
pub(super) fn is_deleted(observed: &Observed, now: Time) -> bool {
    matches!(observed.workload.check(now), Freshness::Failed(_))
        && matches!(observed.hint, Some(Workload::Missing | Workload::Deleting))
}

/// Ends the drain's timer with any decision that makes the pod ready again, so that the next drain gets its full time.
pub(crate) fn forget_ended_drain(draft: &Draft, memory: &mut Memory) {
    if draft.phase.is_some() && !draft.drains {
        memory.draining_since = None;
    }
}

/// All reads that leaving depends on.
pub(crate) fn needs(status: &EtcdStatus) -> [Need; 3] {
    [Need::Workload, Need::Peers, list(status)]
}

fn list(status: &EtcdStatus) -> Need {
    Need::List(Some(status.identity.cluster))
}

fn serving_phase(status: &EtcdStatus) -> Phase {
    if status.learner { Phase::Learner } else { Phase::Voter }
}

/// Handles a termination that is not a scale-down: transfers leadership, drains clients, and releases the hook.
fn stay_member(observed: &Observed, status: &EtcdStatus, workload: Workload, memory: &mut Memory, now: Time) -> Draft {
    if let Some(draft) = turn::hold(observed, status, workload, memory, now) {
        return draft;
    }
    let since = memory.turn.and_then(Turn::decided_at).or(memory.hook_since);
    let lasted = since.map_or(Duration::ZERO, |since| now.since(since));
    let others_serve = match others_serve(observed, status, workload, now) {
        Ok(others_serve) => others_serve || matches!(memory.turn, Some(Turn::Taken(_))),
        Err(read) => return read,
    };
    let drained = !others_serve || is_drained(observed, lasted);
    let release = drained.then_some(Action::ReleaseHook { left: false });
    let mut draft = match transfer_target(observed, status, workload, lasted, now) {
        Err(read) => return read,
        Ok(Some(to)) => {
            let why = "the pod is terminating: transferring leadership first";
            let steps = std::iter::once(Action::MoveLeader { to }).chain(release);
            Draft::act(Phase::Voter, Reason::MovingLeader, why, steps).reading([Need::Peers, list(status)])
        }
        Ok(None) if drained => {
            let why = "the pod is terminating; its seat remains a member";
            Draft::act(serving_phase(status), Reason::PodEnding, why, release)
        }
        Ok(None) => {
            let why =
                "the pod is terminating; its seat remains a member and serves until Services stop sending new clients";
            Draft::wait(serving_phase(status), Reason::PodEnding, why, BUSY_INTERVAL).reading([Need::Peers])
        }
    };
    if let Some(Turn::Skipped(_)) = memory.turn {
        draft.why.push_str("; it cannot wait for the other members any longer");
    }
    draft.drains = others_serve;
    draft
}

/// Whether clients can, or may be able to, move to another pod. If this is the only pod or all stop at once, it
/// should stay ready: Services then keep sending clients to a terminating pod as long as it is ready. `Err` requests
/// reads.
fn others_serve(observed: &Observed, status: &EtcdStatus, workload: Workload, now: Time) -> Result<bool, Draft> {
    let Some(wanted) = workload.seats().filter(|wanted| wanted.0 > 1) else {
        return Ok(false);
    };
    let cluster = status.identity.cluster;
    let serves = |(seat, peer): (&Seat, &Peer)| {
        let votes = |answer: &EtcdStatus| answer.identity.cluster == cluster && !answer.learner;
        wanted.wants(*seat) && !peer.terminating && peer.etcd.fresh(now).is_some_and(votes)
    };
    match observed.peers.check(now) {
        Freshness::Stale => Err(Draft::read(needs(status))),
        Freshness::Failed(_) => Ok(true),
        Freshness::Fresh(peers) => Ok(peers.iter().any(serves)),
    }
}

/// The member to transfer leadership to, if this one leads and [`TIME_TO_HAND_OVER`] has not passed. `Err` requests
/// reads.
pub(super) fn transfer_target(
    observed: &Observed,
    status: &EtcdStatus,
    workload: Workload,
    lasted: Duration,
    now: Time,
) -> Result<Option<MemberId>, Draft> {
    let leads = status.leader == Some(status.identity.member);
    let (true, true, Workload::Wants(wanted)) = (leads, lasted < TIME_TO_HAND_OVER, workload) else {
        return Ok(None);
    };
    if observed.list.is_stale(now) || observed.peers.is_stale(now) {
        return Err(Draft::read(needs(status)));
    }
    let members = observed.list.fresh(now);
    Ok(members.and_then(|members| successor(observed, status, members, wanted, now)))
}

/// Whether this voter could be removed now. If so, it starts to drain, even while it waits for its turn. A voter that
/// is still needed keeps serving clients.
fn is_removable(observed: &Observed, status: &EtcdStatus, wanted: Wanted, now: Time) -> bool {
    let Identity { member: me, cluster } = status.identity;
    let members = observed.list.fresh(now).filter(|list| list.cluster == cluster);
    let known = members.filter(|_| !status.learner && observed.peers.fresh(now).is_some());
    known
        .is_some_and(|members| quorum::may_remove(members, &observed.staying(members, wanted, now), wanted, me).is_ok())
}

/// Whether Services have stopped sending new clients, or the wait for that has timed out.
pub(super) fn is_drained(observed: &Observed, lasted: Duration) -> bool {
    observed.drained || lasted >= TIME_TO_DRAIN
}

fn leave_now(observed: &Observed, status: &EtcdStatus, wanted: Wanted, memory: &mut Memory, now: Time) -> Draft {
    let since = *memory.leaving_since.get_or_insert(now);
    let me = status.identity.member;
    let again = needs(status);
    let retry = |reason, why: String| wait(reason, why).within(RETRY_INTERVAL).reading(again);
    let members = match (observed.list.check(now), observed.peers.check(now)) {
        (Freshness::Stale, _) | (_, Freshness::Stale) => return Draft::read(again),
        (Freshness::Fresh(members), Freshness::Fresh(_)) if members.cluster == status.identity.cluster => members,
        (_, Freshness::Failed(cause)) => {
            let (reason, clause) = cause.of_api_server();
            return retry(reason, format!("cannot list the other pods: {clause}; still serving"));
        }
        (members, _) => {
            let why = "linearizable reads fail, so quorum may be lost; still serving";
            let why = match members {
                Freshness::Failed(cause) => cause.of_etcd(why),
                Freshness::Fresh(_) | Freshness::Stale => why.into(),
            };
            return retry(Reason::NoMemberAnswers, why);
        }
    };
    let live = observed.live(status.identity.cluster, now);
    let Some(member) = members.members.get(&me) else {
        let why = "the seat is not wanted, and its member was removed";
        return Draft::act(Phase::Left, Reason::Left, why, GONE);
    };
    let first = higher_leaving_seats(observed, members, &live, wanted, now);
    let patience = TIME_TO_GO_FIRST * (1 + u32::try_from(first.len()).unwrap_or(u32::MAX));
    if let Some(first) = first.last().filter(|_| now.since(since) < patience) {
        let imminent = observed.drained && now.since(since) < TIME_TO_DRAIN;
        return wait(Reason::AwaitingTurn, format!("{first} leaves first"))
            .within(if imminent { LEAVE_INTERVAL } else { TURN_INTERVAL })
            .reading(again);
    }
    // Transfer leadership before checking the quorum. If this removal must wait for other members to be removed, the
    // new leader's agent, on a wanted seat, sees to that.
    let leads = status.leader == Some(me);
    if leads && !member.learner {
        let why = "the seat is not wanted: transferring leadership before leaving";
        return match successor(observed, status, members, wanted, now) {
            Some(to) => Draft::act(Phase::Leaving, Reason::MovingLeader, why, [Action::MoveLeader { to }])
                .within(TURN_INTERVAL)
                .reading(again),
            None => retry(
                Reason::MovingLeader,
                "no voter of a wanted seat is available to take over leadership".into(),
            ),
        };
    }
    let staying = observed.staying(members, wanted, now);
    if let Err(why) = quorum::may_remove(members, &staying, wanted, me) {
        return retry(Reason::QuorumAtRisk, naming_the_outvoted(why, observed, members, now));
    }
    if !member.learner && !is_drained(observed, now.since(memory.draining_since.unwrap_or(now))) {
        return wait(Reason::Leaving, "serving until Services stop sending new clients")
            .within(TURN_INTERVAL)
            .reading([Need::Peers]);
    }
    let ends = !member.learner
        && !memory.ended_to_leave
        && settled(observed, members, now)
        && quorum::may_end(members, &staying, wanted, me);
    memory.ended_to_leave |= ends;
    remove_self(me, ends).reading(again)
}

/// Adds to a message about the quorum that a voter which responds does not count.
fn naming_the_outvoted(why: String, observed: &Observed, members: &MemberList, now: Time) -> String {
    let mut seats = members.voters().filter_map(|(_, voter)| voter.seat);
    match seats.find(|seat| observed.is_outvoted(*seat, now)) {
        Some(seat) => format!("{why}; {seat} does not count, because its data differs"),
        None => why,
    }
}

/// Removes this member. With `ends`, etcd first stops gracefully, because the removal would fail its in-flight
/// requests.
fn remove_self(me: MemberId, ends: bool) -> Draft {
    let why = if ends {
        "the seat is not wanted: disconnecting its clients and removing its member"
    } else {
        "the seat is not wanted: removing its member"
    };
    let steps = ends.then_some(Action::End).into_iter();
    let steps = steps.chain([Action::Remove { member: me }]).chain(GONE);
    Draft::act(Phase::Leaving, Reason::Leaving, why, steps)
}

/// Restarts etcd if it was stopped in order to leave but the removal failed, while the hook still waits. The cluster
/// may have lost another voter and need this one, so it serves again and leaves while running. `None` in any other
/// case.
pub(crate) fn after_failed_removal(observed: &Observed, memory: &mut Memory, now: Time) -> Option<Draft> {
    let wal = observed.disk.wal.filter(|_| memory.ended_to_leave)?;
    if observed.disk.tombstone == Some(wal) || observed.disk.foreign || observed.disk.unreadable.is_some() {
        return None;
    }
    let corrupt = match observed.launcher {
        Launcher::AwaitingPlan { corrupt } => corrupt,
        // etcd has exited, and the launcher has not asked for the next plan yet.
        Launcher::Absent => return Some(wait(Reason::Leaving, "the member removal failed")),
        _ => return None,
    };
    let removed = |members: &MemberList| members.cluster == wal.cluster && !members.members.contains_key(&wal.member);
    // The removal may have succeeded after all.
    let stays = !observed.list.fresh(now).is_some_and(removed);
    stays.then(|| resume::resume(observed, wal, corrupt, memory, now))
}

/// Whether no voter was promoted so recently that another agent may still take it for a stalled learner and evict it.
/// Losing that voter while this etcd is stopped could break the quorum.
fn settled(observed: &Observed, members: &MemberList, now: Time) -> bool {
    let shown = |id| {
        observed
            .local_list
            .iter()
            .flat_map(MemberList::voters)
            .any(|(shown, _)| shown == id)
    };
    members.voters().all(|(id, _)| shown(id))
        && observed
            .voters_since
            .is_some_and(|since| now.since(since) >= TIME_TO_SETTLE)
}

fn wait(reason: Reason, why: impl AsRef<str>) -> Draft {
    Draft::wait(
        Phase::Leaving,
        reason,
        format!("the seat is not wanted and is about to leave: {}", why.as_ref()),
        BUSY_INTERVAL,
    )
}

/// The higher unwanted seats that are about to leave, in ascending order. Members leave one at a time, highest first. A
/// seat whose etcd has stopped still counts as long as its agent responds.
fn higher_leaving_seats(
    observed: &Observed,
    list: &MemberList,
    live: &Live,
    wanted: Wanted,
    now: Time,
) -> BTreeSet<Seat> {
    let agent_answers = |seat: Seat| {
        let peer = observed.peers.fresh(now).and_then(|peers| peers.get(&seat));
        peer.is_some_and(|peer| peer.agent.fresh(now).is_some())
    };
    list.members
        .iter()
        .filter_map(|(id, member)| Some((id, member.seat?)))
        .filter(|(_, seat)| !wanted.wants(*seat) && *seat > observed.me.seat)
        .filter(|(id, seat)| live.answering.contains(id) || agent_answers(*seat))
        .map(|(_, seat)| seat)
        .collect()
}

/// Chooses the next leader among the live voters of wanted seats. One that awaits its turn to stop is the last resort.
fn successor(
    observed: &Observed,
    status: &EtcdStatus,
    list: &MemberList,
    wanted: Wanted,
    now: Time,
) -> Option<MemberId> {
    let candidates = |stop: Stop| {
        let is_eligible = |seat| wanted.wants(seat) && observed.stop_of(seat, now) == stop;
        transferee::candidates(observed, status, list, now, is_eligible)
    };
    transferee::choose(&candidates(Stop::Unplanned)).or_else(|| transferee::choose(&candidates(Stop::AwaitsTurn)))
}
