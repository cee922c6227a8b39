//! The invariants that can be checked on a decision and its input alone, mainly 4, 6 and 7.

use muster_membership::quorum::quorum;
use muster_membership::{Action, ArchiveReason, Decision, StartPlan, Turn};

use crate::etcd;
use crate::intern::Pools;
use crate::phrases;
use crate::state::Id;
use crate::view::View;

/// The invariant that `decision` breaks, if any.
pub fn broken(view: &View, pools: &Pools, decision: &Decision) -> Option<String> {
    acts_on_nothing(view, decision)
        .or_else(|| removes_without_order(view, pools, decision))
        .or_else(|| rises_while_it_ends(view, decision))
        .or_else(|| stands_still(view, pools, decision))
        .or_else(|| stops_halfway(view, pools, decision))
        .or_else(|| stops_out_of_turn(view, pools, decision))
}

/// Invariant 3: while its grace period lasts, a deleted voter of three or more decides to stop only if the others are a quorum.
fn stops_out_of_turn(view: &View, pools: &Pools, decision: &Decision) -> Option<String> {
    let is_decided = |turn| matches!(turn, Some(Turn::Taken(_) | Turn::Skipped(_)));
    let stops = is_decided(decision.memory.turn) || decision.actions.contains(&Action::ReleaseHook { left: false });
    let decides_now = stops && !is_decided(pools.memories.get(view.memory).turn);
    let me = view.local.filter(|me| !me.learner && me.leader.is_some())?;
    let wanted = usize::from(view.api.filter(|api| !api.deleting)?.wanted);
    let voters: Vec<_> = pools
        .configs
        .get(view.local_list)
        .iter()
        .filter(|entry| !entry.learner)
        .collect();
    let must_wait = view.has_time(pools) && view.seat < wanted && wanted >= 3 && voters.len() >= 3;
    let stays = |id: Id| healthy(view, id) && view.others[id.seat()].is_some_and(|other| !is_decided(other.turn));
    let staying = voters.iter().filter(|entry| stays(entry.id)).count();
    let costs_quorum = staying + 1 == quorum(voters.len());
    (decides_now && must_wait && costs_quorum).then(|| format!("quorum: {} stops out of turn", me.id))
}

/// Invariant 3: an etcd that was stopped in order to leave is either removed or restarted.
fn stops_halfway(view: &View, pools: &Pools, decision: &Decision) -> Option<String> {
    let id = view.wal.filter(|_| decision.memory.ended_to_leave && !view.running)?;
    let listed = |list| etcd::entry(pools.configs.get(list), id).is_some();
    let member = view.list.is_none_or(listed) && view.tombstone != Some(id);
    let ends = decision.actions.contains(&Action::ReleaseHook { left: false });
    (member && ends).then(|| format!("quorum: {id} has ended, and is neither removed nor started again"))
}

/// A seat whose hook has run neither joins nor is promoted.
fn rises_while_it_ends(view: &View, decision: &Decision) -> Option<String> {
    let own = |member: u64| Id::from_number(member).is_some_and(|id| id.seat() == view.seat);
    let rises = |action: &&Action| match action {
        Action::AddLearner | Action::ClaimBirth { .. } => true,
        Action::Promote { member } => own(member.0),
        _ => false,
    };
    let action = decision.actions.iter().find(rises).filter(|_| view.hook_waits)?;
    Some(format!("it {}, although its pod is ending", phrases::action(action)))
}

/// Invariant 6: no action depends on a value that could not be read.
fn acts_on_nothing(view: &View, decision: &Decision) -> Option<String> {
    let wanted = view.api.filter(|api| !api.deleting).map(|api| api.wanted);
    let knows_wanted = wanted.is_some();
    for action in &decision.actions {
        let known = match action {
            Action::AddLearner | Action::Promote { .. } | Action::Remove { .. } => knows_wanted && view.list.is_some(),
            Action::Tombstone | Action::End | Action::ReplaceLeader { .. } => knows_wanted && view.list.is_some(),
            Action::ClaimBirth { .. } => knows_wanted,
            Action::Archive(ArchiveReason::Removed) => knows_wanted,
            Action::Archive(ArchiveReason::Corrupt) => view.list.is_some(),
            _ => true,
        };
        if !known {
            let what = phrases::action(action);
            return Some(format!("it {what}, although what it needs to know could not be read"));
        }
        if *action == Action::End && wanted.is_some_and(|wanted| view.seat < usize::from(wanted)) {
            return Some("it ends its etcd, and its seat is wanted".into());
        }
        if let Action::Remove { member } = action
            && let Some(id) = Id::from_number(member.0)
            && wanted.is_some_and(|wanted| id.seat() < usize::from(wanted))
            && healthy(view, id)
        {
            return Some(format!("{id} is removed: it answers, and its seat is wanted"));
        }
    }
    None
}

/// The exception to invariant 6. The voter of another wanted seat is removed only if an order names it, its agent is
/// unresponsive too, and it is the only one of at least three voters that is down.
fn removes_without_order(view: &View, pools: &Pools, decision: &Decision) -> Option<String> {
    let id = decision.actions.iter().find_map(|action| match action {
        Action::Remove { member } => Id::from_number(member.0),
        _ => None,
    })?;
    let (api, config) = (view.api?, pools.configs.get(view.list?));
    if etcd::entry(config, id)?.learner || id.seat() == view.seat || id.seat() >= usize::from(api.wanted) {
        return None;
    }
    let ordered = api.order.is_some_and(|order| order.member == Some(id));
    let silent = view.others[id.seat()].is_none_or(|other| other.has_data.is_none());
    let others: Vec<_> = config.iter().filter(|e| !e.learner && e.id != id).collect();
    let alone = others.len() >= 2 && others.iter().all(|e| healthy(view, e.id));
    (!(ordered && silent && alone))
        .then(|| format!("{id} is removed, its seat is wanted, and no order allows that now"))
}

/// Invariant 4: a member is healthy if it responds, has a leader, and is a voter or a learner that has caught up.
fn healthy(view: &View, id: Id) -> bool {
    let other = view.others[id.seat()].and_then(|other| other.etcd);
    let status = if id.seat() == view.seat { view.local } else { other };
    status.is_some_and(|s| s.id == id && s.leader.is_some() && (!s.learner || s.caught_up))
}

/// Invariant 7: data that may start is started, even if nothing else responds.
fn stands_still(view: &View, pools: &Pools, decision: &Decision) -> Option<String> {
    let id = view.wal?;
    let removed = view
        .list
        .is_some_and(|list| etcd::entry(pools.configs.get(list), id).is_none());
    if view.running || view.hook_waits || removed || view.tombstone == Some(id) {
        return None;
    }
    let starts = decision.actions.contains(&Action::Start(StartPlan::Resume));
    let makes_way = view.corrupt && decision.actions.contains(&Action::Archive(ArchiveReason::Corrupt));
    (!starts && !makes_way).then(|| format!("data plane: {id} has its data, and is not started"))
}
