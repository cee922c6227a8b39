//! Lets a member's clients go before a long defragmentation, which would block them, or before etcd loads other TLS settings.
//!
//! The member takes the steps of a terminating pod: its [`turn`], a leadership transfer and a drain. etcd then restarts with its
//! client ports closed to other pods. It votes while the agent defragments it, so it needs no snapshot afterwards.
//!
//! Unlike a termination, this can wait. The member gives its turn back as soon as any other is down or about to stop.

use muster_reasons::Reason;

use super::{leave, turn};
use crate::timing::{REST_INTERVAL, TIME_TO_HAND_OVER};
use crate::types::{
    Action, Draft, EtcdStatus, Memory, Observed, Phase, PlannedRestart, RestartPurpose, RestartStage, Time, Turn,
    Workload, either,
};

/// How the seat's status describes the restart for one purpose.
struct Wording {
    reason: Reason,
    name: &'static str,
    aim: &'static str,
    under_way: &'static str,
    finished: &'static str,
}

fn wording(purpose: RestartPurpose) -> Wording {
    match purpose {
        RestartPurpose::Defragmentation => Wording {
            reason: Reason::Defragmenting,
            name: "the defragmentation",
            aim: "defragment its database",
            under_way: "defragmenting its database; the other members serve its clients meanwhile",
            finished: "returning to the Service after a defragmentation",
        },
        RestartPurpose::RenewedCa => Wording {
            reason: Reason::Resuming,
            name: "the restart that loads the renewed CA certificate",
            aim: "load the renewed CA certificate",
            under_way: "restarting etcd to load the renewed CA certificate",
            finished: "returning to the Service with the renewed CA certificate",
        },
        RestartPurpose::PasswordOnly => Wording {
            reason: Reason::Resuming,
            name: "the restart that admits clients without a certificate",
            aim: "admit clients without a certificate",
            under_way: "restarting etcd to admit clients without a certificate, now that authentication is enabled",
            finished: "returning to the Service for clients without a certificate",
        },
    }
}

/// Decides for a voter that has nothing else to do. `None` unless a restart is requested.
pub(super) fn prepare(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Option<Draft> {
    let restart = observed.restart?;
    if !restart.is_requested() || observed.container_ends {
        return None;
    }
    let draft = either(let_clients_go(observed, status, restart.purpose, memory, now));
    Some(draft.reading(leave::needs(status)))
}

fn let_clients_go(
    observed: &Observed,
    status: &EtcdStatus,
    purpose: RestartPurpose,
    memory: &mut Memory,
    now: Time,
) -> Result<Draft, Draft> {
    if observed.workload.is_stale(now) || observed.peers.is_stale(now) || observed.list.is_stale(now) {
        return Err(Draft::read([]));
    }
    let words = wording(purpose);
    let postponed = |until: &str| {
        let why = format!("serving; {} waits until {until}", words.name);
        Draft::wait(Phase::Voter, Reason::Serving, why, REST_INTERVAL)
    };
    if observed.awaits_rollout {
        return Err(postponed("the rollout has replaced this pod"));
    }
    let workload = observed.workload.fresh(now).copied();
    if purpose != RestartPurpose::Defragmentation && has_no_member_to_spare(observed, workload, now) {
        // A pause of some seconds is better than settings with which clients cannot connect.
        let restart = [Action::RestartWithoutClients];
        let mut draft = Draft::act(Phase::Voter, words.reason, words.under_way, restart);
        draft.drains = true;
        return Ok(draft);
    }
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
    let why = format!(
        "moving this member's clients to the other members, in order to {}",
        words.aim
    );
    let mut draft = Draft::act(Phase::Voter, words.reason, why, action);
    draft.drains = true;
    Ok(draft)
}

/// Whether the cluster is meant to have one or two members, and has just these. No turn would ever come.
fn has_no_member_to_spare(observed: &Observed, workload: Option<Workload>, now: Time) -> bool {
    let (Some(wanted), Some(list)) = (workload.and_then(Workload::seats), observed.list.fresh(now)) else {
        return false;
    };
    let all_vote = wanted.seats().all(|seat| list.votes(seat));
    wanted.0 <= 2 && all_vote && list.members.len() == wanted.seats().count()
}

/// Keeps the pod drained after the restart, and names the restart's purpose in place of the steps of an ordinary start.
pub(crate) fn report(draft: &mut Draft, observed: &Observed) {
    let Some(PlannedRestart { purpose, stage }) = observed.restart else {
        return;
    };
    let words = wording(purpose);
    let why = match stage {
        RestartStage::Requested => return,
        RestartStage::Restarting | RestartStage::Running => {
            draft.drains = true;
            words.under_way
        }
        RestartStage::Finished => words.finished,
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
        draft.reason = Some(words.reason);
        draft.why = why.into();
    }
}

/// Gives back a turn whose drain was interrupted, so that the next drain gets its full time.
pub(crate) fn forget_interrupted_turn(draft: &Draft, observed: &Observed, memory: &mut Memory) {
    if !observed.hook_waits && draft.phase.is_some() && !draft.drains {
        memory.turn = None;
    }
}
