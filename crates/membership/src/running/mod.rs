//! Decisions while etcd is running.
//!
//! A step of a [`recovery`] or an [`adoption`] comes first, and then the stop for a [`second_cluster`].
//! Otherwise, if etcd responds, the first of these that applies decides:
//!
//! 1. [`leave`]: the seat is unwanted, or its pod is terminating and stops in its [`turn`].
//! 2. [`promote`]: the member is a learner.
//! 3. [`outage`]: there is no leader.
//! 4. Work on behalf of the cluster: [`replacement`], [`birth_record`], [`publication`], [`housekeeping`] and
//!    [`retirement`]. The leader's agent does it, or else the [`fallback`] agent.
//! 5. [`address`]: the member's peer URL must change.
//! 6. [`other_data`]: a majority has other data. Such a member transfers leadership before step 4.
//! 7. [`planned_restart`]: the member is to restart without clients.
//!
//! If none applies, the seat is idle.

mod address;
mod birth_record;
mod fallback;
mod housekeeping;
mod learner_restart;
pub(crate) mod leave;
mod outage;
mod pending_work;
pub(crate) mod planned_restart;
mod progress;
mod promote;
mod publication;
pub(crate) mod refused_removals;
pub(crate) mod replacement;
mod retirement;
mod turn;

use std::time::Duration;

use muster_reasons::Reason;

use crate::recovery::{self, etcdutl, outlived};
use crate::starting::adoption;
use crate::timing::{BUSY_INTERVAL, FRESHNESS, REST_INTERVAL, RETRY_INTERVAL, TIME_TO_END, TURN_INTERVAL};
use crate::types::{
    Action, Attempts, Demand, Draft, EtcdStatus, Memory, Need, Observed, Phase, Time, Unread, Workload,
};
use crate::{other_data, second_cluster};

/// Decides while etcd is running.
pub(crate) fn running(observed: &Observed, memory: &mut Memory, now: Time) -> Draft {
    let succession = recovery::while_running(observed, now)
        .or_else(|| adoption::own_data(observed, now))
        .or_else(|| second_cluster::while_running(observed, memory, now));
    let mut draft = match (succession, observed.local.fresh(now)) {
        (Some(draft), _) => draft,
        (None, None) => without_answer(observed, memory, now),
        (None, Some(status)) => answering(observed, status, memory, now),
    };
    if draft.reason == Some(Reason::NoQuorum) && recovery::is_refused(observed, now) {
        etcdutl::report_refused_recovery(&mut draft);
    }
    draft.actions.extend(learner_restart::restart(observed, now));
    draft.needs.extend(recovery::needs(observed, now));
    let misses_a_seat = pending_work::misses_a_seat(observed, now);
    draft.needs.extend(second_cluster::needs(observed, misses_a_seat, now));
    let led = observed.local.fresh(now).is_some_and(|status| status.leader.is_some());
    let ends = draft.actions.contains(&Action::EndForSuccessor) && draft.reason != Some(Reason::WrongCluster);
    memory.ended_for_successor = !led && (memory.ended_for_successor || ends);
    // From now on, a missing WAL means that data was lost, not that etcd has yet to start.
    if observed.disk.wal.is_some() && !observed.disk.wal_seen {
        draft.actions.insert(0, Action::NoteWal);
    }
    draft
}

/// Decides while etcd does not respond. It cannot transfer leadership then, so the hook is released soon unless the
/// seat is unwanted.
fn without_answer(observed: &Observed, memory: &Memory, now: Time) -> Draft {
    let stays = |workload: &Workload| !matches!(workload.demand(observed.me.seat), Demand::Unwanted(_));
    // One slow response must not end the wait for a turn.
    let patience = if memory.turn.is_some() { TIME_TO_END } else { FRESHNESS };
    let is_brief = (observed.local.seen.as_ref()).is_some_and(|(at, _)| now.since(*at) < patience);
    if memory.hook_since.is_some_and(|since| now.since(since) > RETRY_INTERVAL)
        && !(is_brief && observed.deletion.is_some())
        && (observed.workload.fresh(now).is_some_and(stays) || leave::is_deleted(observed, now))
    {
        return Draft::act(
            Phase::Waiting,
            Reason::PodEnding,
            "the pod is terminating; its seat remains a member",
            [Action::ReleaseHook { left: false }],
        );
    }
    // Without an earlier WAL this is not an outage: a new member also serves its peers before its clients, while it
    // catches up.
    let draft = match outage::since_start(observed, now) {
        Some(why) if observed.disk.wal_seen => Draft::wait(Phase::Waiting, Reason::NoQuorum, why, RETRY_INTERVAL),
        _ => match &observed.local.seen {
            None if observed.disk.snapshot.is_some() && observed.disk.wal.is_none() => Draft::wait(
                Phase::Founding,
                Reason::Restoring,
                "restoring etcd's data from the snapshot",
                BUSY_INTERVAL,
            ),
            None => Draft::wait(
                Phase::Joining,
                Reason::EtcdStarting,
                "etcd is starting and not responding yet",
                TURN_INTERVAL,
            ),
            Some((at, last)) => fallen_silent(observed, last, now.since(*at), memory),
        },
    };
    if observed.hook_waits {
        draft.reading([Need::Workload])
    } else {
        draft
    }
}

/// Reports an etcd that responded earlier in this run, but no longer does. That is normal during shutdown, because etcd
/// closes its client port first.
fn fallen_silent(observed: &Observed, last: &EtcdStatus, silence: Duration, memory: &Memory) -> Draft {
    let (reason, why) = if observed.disk.tombstone == Some(last.identity) {
        (
            Reason::Leaving,
            "this seat's member was removed; waiting for etcd to exit",
        )
    } else if observed.container_ends && !observed.hook_waits && silence < TIME_TO_END {
        (Reason::PodEnding, "waiting for etcd to finish its requests and exit")
    } else if matches!(observed.local.failed, Some((_, Unread::Refused(_)))) {
        (
            Reason::EtcdNotAnswering,
            "etcd is running, but rejects the agent's credentials, as it does for a moment after a change of the root password",
        )
    } else {
        (
            Reason::EtcdNotAnswering,
            "etcd is running but not responding: it is stuck or slow",
        )
    };
    Draft::wait(last_phase(observed, last, memory), reason, why, RETRY_INTERVAL)
}

fn last_phase(observed: &Observed, last: &EtcdStatus, memory: &Memory) -> Phase {
    if memory.leaving_since.is_some() || observed.disk.tombstone == Some(last.identity) {
        Phase::Leaving
    } else if last.learner {
        Phase::Learner
    } else {
        Phase::Voter
    }
}

fn answering(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Draft {
    let hinted = matches!(observed.hinted_demand(), Demand::Unwanted(_));
    let may_leave = observed.hook_waits || memory.leaving_since.is_some() || hinted;
    if may_leave && let Some(draft) = leave::leave(observed, status, memory, now) {
        return leaving(observed, status, draft, memory, now);
    }
    if status.learner {
        return promote::learner(observed, status, memory, now);
    }
    memory.held_since = None;
    memory.ended_to_leave &= may_leave;
    let due = !memory.pruned && memory.prune_attempts.is_none_or(|attempts| attempts.again(now));
    let prune = due.then(|| {
        Attempts::note(&mut memory.prune_attempts, now);
        Action::PruneArchives
    });
    let mut draft = voter(observed, status, memory, now);
    if may_leave && draft.phase.is_none() {
        // Read together with what leaving needs. Read alternately, each could be stale when the other arrives, forever.
        draft.needs.extend(leave::needs(status));
    } else if may_leave && observed.workload.fresh(now).is_none() {
        draft.needs.insert(Need::Workload);
    }
    draft.actions.extend(prune);
    draft
}

/// A voter that has to wait before it can leave keeps working on behalf of the others. Its own removal may depend on
/// that work, and there may be no voter of a wanted seat to do it.
fn leaving(observed: &Observed, status: &EtcdStatus, mut leave: Draft, memory: &mut Memory, now: Time) -> Draft {
    let waits = leave.phase == Some(Phase::Leaving) && leave.actions.is_empty();
    let (true, false, Some(leader)) = (waits, status.learner, status.leader) else {
        return leave;
    };
    match for_others(observed, status, leader == status.identity.member, memory, now) {
        Some(mut draft) if !draft.actions.is_empty() => {
            draft.drains = leave.drains;
            draft
        }
        Some(draft) => {
            leave.needs.extend(draft.needs);
            leave.answer = draft.answer;
            leave
        }
        None => leave,
    }
}

fn for_others(observed: &Observed, status: &EtcdStatus, leads: bool, memory: &mut Memory, now: Time) -> Option<Draft> {
    replacement::beside(observed, status, memory, now, |memory| {
        birth_record::birth_record(observed, status, leads, memory, now)
            .or_else(|| publication::publication(observed, status, leads, memory, now))
            .or_else(|| housekeeping::housekeeping(observed, status, leads, memory, now))
            .or_else(|| retirement::retirement(observed, status, leads, now))
    })
}

fn voter(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Draft {
    let Some(leader) = status.leader else {
        let why = outage::no_leader(observed, now);
        return Draft::wait(Phase::Voter, Reason::NoQuorum, why, REST_INTERVAL);
    };
    let leads = leader == status.identity.member;
    let due = other_data::step_down(observed, status, memory, now)
        .or_else(|| for_others(observed, status, leads, memory, now))
        .or_else(|| address::address(observed, status, now))
        .or_else(|| other_data::stop(observed, memory, now));
    if let Some(draft) = due.or_else(|| planned_restart::prepare(observed, status, memory, now)) {
        return draft;
    }
    if leads && let Some(draft) = outlived::report(observed, status.identity.cluster, now) {
        return draft;
    }
    let members = observed.local_list.iter().flat_map(|list| list.members.values());
    let why = match (members.filter(|member| member.seat.is_none()).count(), leads) {
        (0, true) => "serving as the leader".into(),
        (0, false) => "serving as a follower".into(),
        (strangers, _) => format!("serving; ignoring {strangers} members that belong to no seat of this cluster"),
    };
    Draft::wait(Phase::Voter, Reason::Serving, why, REST_INTERVAL)
}
