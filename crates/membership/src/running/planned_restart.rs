//! Lets a member's clients go before a long defragmentation, which would block them.
//!
//! The member takes the steps of a terminating pod: its [`turn`], a leadership transfer and a drain. etcd then restarts with its
//! client ports closed to other pods. It votes while the agent defragments it, so it needs no snapshot afterwards.
//!
//! Unlike a termination, this can wait. The member gives its turn back as soon as any other is down or about to stop.

use muster_reasons::Reason;

use super::{leave, turn};
use crate::timing::{REST_INTERVAL, TIME_TO_HAND_OVER};
use crate::types::{Action, Defragmentation, Draft, EtcdStatus, Memory, Observed, Phase, Time, Turn, either};

/// Decides for a voter that has nothing else to do. `None` unless a defragmentation is requested.
pub(super) fn prepare(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Option<Draft> {
    let is_requested = observed.defragmentation == Some(Defragmentation::Requested) && !observed.container_ends;
    is_requested.then(|| either(let_clients_go(observed, status, memory, now)).reading(leave::needs(status)))
}

fn let_clients_go(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Result<Draft, Draft> {
    if observed.workload.is_stale(now) || observed.peers.is_stale(now) || observed.list.is_stale(now) {
        return Err(Draft::read([]));
    }
    let workload = observed.workload.fresh(now).copied();
    let Some(workload) = workload.filter(|workload| turn::can_be_spared(observed, status, *workload, now)) else {
        return Err(postponed("every other member serves, and none is about to stop"));
    };
    let turn = turn::advance(memory.turn, observed, now);
    memory.turn = Some(turn);
    let Turn::Taken(since) = turn else {
        return Err(Draft::read([]));
    };
    let lasted = now.since(since);
    let leads = status.leader == Some(status.identity.member);
    if leads && lasted >= TIME_TO_HAND_OVER {
        return Err(postponed("another member leads"));
    }
    let action = if leads {
        leave::transfer_target(observed, status, workload, lasted, now)?.map(|to| Action::MoveLeader { to })
    } else {
        leave::is_drained(observed, lasted).then_some(Action::RestartWithoutClients)
    };
    let why = "moving this member's clients to the other members, in order to defragment its database";
    let mut draft = Draft::act(Phase::Voter, Reason::Defragmenting, why, action);
    draft.drains = true;
    Ok(draft)
}

fn postponed(until: &str) -> Draft {
    let why = format!("serving; the defragmentation waits until {until}");
    Draft::wait(Phase::Voter, Reason::Serving, why, REST_INTERVAL)
}

/// Keeps the pod drained after the restart, and names the defragmentation in place of the steps of an ordinary start.
pub(crate) fn report(draft: &mut Draft, observed: &Observed) {
    let why = match observed.defragmentation {
        None | Some(Defragmentation::Requested) => return,
        Some(Defragmentation::Restarting | Defragmentation::Running) => {
            draft.drains = true;
            "defragmenting its database; the other members serve its clients meanwhile"
        }
        Some(Defragmentation::Finished) => "returning to the Service after a defragmentation",
    };
    let expected = [
        Reason::EtcdNotAnswering,
        Reason::EtcdStarting,
        Reason::Resuming,
        Reason::Serving,
        Reason::WaitingForEtcdContainer,
    ];
    if draft.reason.is_some_and(|reason| expected.contains(&reason)) {
        draft.phase = Some(Phase::Voter);
        draft.reason = Some(Reason::Defragmenting);
        draft.why = why.into();
    }
}

/// Gives back a turn whose drain was interrupted, so that the next drain gets its full time.
pub(crate) fn forget_interrupted_turn(draft: &Draft, observed: &Observed, memory: &mut Memory) {
    if !observed.hook_waits && draft.phase.is_some() && !draft.drains {
        memory.turn = None;
    }
}
