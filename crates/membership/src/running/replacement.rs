//! Carries out the operator's order to replace a member whose node is lost.
//!
//! # Flow
//!
//! 1. The operator annotates the StatefulSet with an order that names a seat and its member. While the order stands,
//!    that seat does not join (`starting::join`).
//! 2. The leader's agent removes the member once, for [`TIME_TO_CONFIRM_LOSS`], neither it nor its agent has responded
//!    and all other voters were live.
//! 3. That agent answers [`OrderState::Removed`], and the operator deletes the seat's PVC.
//!
//! # Guarantees
//!
//! The answer `Removed` stays true for as long as the order stands, regardless of timing. It comes from a member list
//! that was requested after the order was seen. A learner that this list lacks was therefore added after the order, and
//! its seat reads the StatefulSet again, and sees the order, before it starts etcd.
//!
//! # Assumptions
//!
//! Once the operator deletes the PVC, it keeps the order until the PVC is gone.

use muster_reasons::Reason;

use crate::quorum;
use crate::running::fallback;
use crate::running::housekeeping::{busy, fresh_membership, needs};
use crate::timing::{NOTES_LIFETIME, REST_INTERVAL, RETRY_INTERVAL, TIME_TO_CONFIRM_LOSS};
use crate::types::{
    Action, Answer, Draft, EtcdStatus, Freshness, MemberList, Memory, Observed, Order, OrderState, OrderWatch, Peer,
    Time, Wanted,
};

/// An order removes a voter only from a cluster with at least this many.
const FEWEST_VOTERS: usize = 3;

/// Handles the order, if there is one, together with a voter's `other` duties. Neither may block the other: a promotion
/// may need the removal, and the answer may need a learner's eviction.
pub(crate) fn beside(
    observed: &Observed,
    status: &EtcdStatus,
    memory: &mut Memory,
    now: Time,
    other: impl FnOnce(&mut Memory) -> Option<Draft>,
) -> Option<Draft> {
    if !observed.order_hinted {
        return other(memory);
    }
    let own = attend(observed, status, memory, now);
    if own
        .as_ref()
        .is_some_and(|own| own.phase.is_none() || !own.actions.is_empty())
    {
        return own;
    }
    let Some(mut draft) = other(memory) else { return own };
    draft.answer = own.and_then(|own| own.answer);
    Some(draft.reading(needs(status.identity.cluster)))
}

/// Restarts the timer after a decision that did not check the member, for example for lack of a leader or the API
/// server.
pub(crate) fn forget_if_unchecked(draft: &Draft, memory: &mut Memory) {
    if draft.phase.is_some() && draft.answer.is_none() {
        memory.order = None;
    }
}

fn attend(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Option<Draft> {
    let cluster = status.identity.cluster;
    let leads = status.leader == Some(status.identity.member);
    let (wanted, list) = match fresh_membership(observed, cluster, now) {
        Ok(fresh) => fresh,
        Err(draft) => return (leads || draft.phase.is_none()).then_some(draft),
    };
    let order = observed.order.as_ref()?;
    // An idle agent does not notice that it is cut off from the API server, so an order for the leader may never reach it.
    let answers_for_leader = status.leader == Some(order.member) && fallback::is_fallback(observed, list, status, now);
    // The fallback agent does not take over on a timeout here: the leader's agent may be idle because it reaches the
    // member.
    if !leads && !answers_for_leader && !fallback::replaces_leaders_agent(observed, list, status, now) {
        return None;
    }
    let known = memory.order.take();
    let known = known.filter(|watch| watch.order == order.text && now.since(watch.checked) <= NOTES_LIFETIME);
    let seen = known.as_ref().map_or(now, |watch| watch.seen);
    let verdict = if answers_for_leader {
        Err((
            OrderState::MemberAnswers,
            format!("{} is not removed: it is the leader", name(order)),
        ))
    } else {
        may_remove(observed, order, list, wanted, seen, now)
    };
    let silent_since = verdict
        .is_ok()
        .then(|| known.and_then(|watch| watch.silent_since).unwrap_or(now));
    memory.order = Some(OrderWatch {
        order: order.text.clone(),
        seen,
        checked: now,
        silent_since,
    });
    let (name, seconds) = (name(order), TIME_TO_CONFIRM_LOSS.as_secs());
    let due = silent_since.is_some_and(|since| now.since(since) >= TIME_TO_CONFIRM_LOSS);
    let (state, why) = match verdict {
        Ok(()) if due => waiting(format!("removing {name}, which has not responded for {seconds} s")),
        Ok(()) => waiting(format!(
            "{name} does not respond; it is removed after {seconds} s of silence"
        )),
        Err(answer) => answer,
    };
    let mut draft = busy(Reason::ReplacementOrdered, &why, needs(cluster));
    if due {
        draft.actions.push(Action::Remove { member: order.member });
    }
    draft.answer = Some(Box::new(Answer {
        order: order.text.clone(),
        state,
        why,
    }));
    Some(draft.within(if state == OrderState::Waiting {
        RETRY_INTERVAL
    } else {
        REST_INTERVAL
    }))
}

/// Returns `Ok` if all conditions for the removal hold now, and otherwise the answer. `seen` is when the order was
/// first seen.
fn may_remove(
    observed: &Observed,
    order: &Order,
    list: &MemberList,
    wanted: Wanted,
    seen: Time,
    now: Time,
) -> Result<(), (OrderState, String)> {
    let name = name(order);
    let Some(member) = list.members.get(&order.member) else {
        return Err(without_member(observed, order, list, seen));
    };
    if member.seat != Some(order.seat) {
        let why = format!("member {} does not belong to {}", order.member, order.seat);
        return Err((OrderState::Obsolete, why));
    }
    let live = observed.staying(list, wanted, now);
    let pod = observed.peers.fresh(now).and_then(|peers| peers.get(&order.seat));
    if order.seat == observed.me.seat
        || live.answering.contains(&order.member)
        || !pod.is_none_or(|pod| is_silent(pod, now))
    {
        let why = format!("{name} is not removed: it or its agent responds");
        return Err((OrderState::MemberAnswers, why));
    }
    let held = |cause: &str| waiting(format!("{name} cannot be removed yet: {cause}"));
    if member.learner {
        return Err(held("it is a learner, which is removed once it counts as stalled"));
    }
    if list.voters().count() < FEWEST_VOTERS {
        return Err(held(&format!("the cluster has fewer than {FEWEST_VOTERS} voters")));
    }
    let mut others = list.voters().filter(|(id, _)| **id != order.member);
    if let Some((_, other)) = others.find(|(id, _)| !live.following_one_leader.contains(id)) {
        return Err(held(&format!(
            "the voter of {} is down or terminating too",
            other.label()
        )));
    }
    quorum::may_remove(list, &live, wanted, order.member).map_err(|why| held(&why))
}

/// Whether the pod's etcd and agent were both polled, and its agent did not respond. The caller checks whether an etcd
/// that responds is the member, because another cluster's pod may have the address by now.
fn is_silent(pod: &Peer, now: Time) -> bool {
    matches!(pod.agent.check(now), Freshness::Failed(_)) && !pod.etcd.is_stale(now)
}

/// The answer if the list lacks the order's member.
fn without_member(observed: &Observed, order: &Order, list: &MemberList, seen: Time) -> (OrderState, String) {
    let (name, seat) = (name(order), order.seat);
    if observed.list.seen.as_ref().is_none_or(|(asked, _)| *asked < seen) {
        return waiting(format!("confirming that {name} is removed"));
    }
    match list.of(seat).next() {
        None => (
            OrderState::Removed,
            format!("{name} is removed, and the seat has no other member"),
        ),
        Some((id, other)) if other.started() => (
            OrderState::Obsolete,
            format!("{seat} has another member, {id}, than the order names"),
        ),
        // Its `MemberAdd` may have been in flight when the order came. The order is not obsolete: it keeps this learner
        // from starting.
        Some((id, _)) => waiting(format!(
            "{seat} has a learner, {id}, that has not started; it is removed once it counts as stalled"
        )),
    }
}

fn waiting(why: String) -> (OrderState, String) {
    (OrderState::Waiting, why)
}

fn name(order: &Order) -> String {
    format!("member {} of {}", order.member, order.seat)
}
