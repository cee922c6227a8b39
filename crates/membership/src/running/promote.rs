//! Promotes the local learner once it has caught up.
//!
//! etcd's own check is too weak: it accepts a learner that caught up once and then died, and one that lags by 10% of
//! the log. So the agent requires that the seat is wanted and its pod is not terminating, that the learner is within
//! [`PROMOTION_LAG`] entries of the leader, and that [`quorum::may_promote`] holds.

use muster_reasons::Reason;

use crate::quorum;
use crate::starting::join_order;
use crate::timing::{PROMOTION_LAG, REST_INTERVAL, RETRY_INTERVAL, TIME_TO_HOLD, TURN_INTERVAL};
use crate::types::{Action, Draft, EtcdStatus, Identity, Memory, Need, Observed, Phase, Time, either};

/// Decides while the local etcd is a learner.
pub(crate) fn learner(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Draft {
    either(own_promotion(observed, status, memory, now))
}

fn own_promotion(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Result<Draft, Draft> {
    let cluster = status.identity.cluster;
    let me = status.identity.member;
    let again = [Need::Peers, Need::List(Some(cluster))];
    let all = [Need::Workload, again[0], again[1]];
    let retry = |reason, why: String| wait(reason, why).within(RETRY_INTERVAL).reading(all);
    if observed.container_ends {
        let why = "not promoted: the pod is terminating";
        return Err(wait(Reason::PodEnding, why).within(REST_INTERVAL));
    }
    let wanted = observed.wanted_here(
        now,
        &all,
        |cause| {
            let (reason, clause) = cause.of_api_server();
            let why = format!("not promoted yet: cannot check whether the seat is wanted: {clause}");
            retry(reason, why)
        },
        || {
            let why = "not promoted: this seat is not wanted by the StatefulSet".into();
            retry(Reason::SeatNotWanted, why)
        },
    )?;
    if observed.peers.is_stale(now) {
        return Err(Draft::read(all));
    }
    let nobody = "catching up; promotion is delayed: no member responds to a linearizable read";
    let list = observed
        .list
        .need(now, &all, |cause| retry(Reason::NoMemberAnswers, cause.of_etcd(nobody)))?;
    if list.cluster != cluster {
        return Err(retry(Reason::NoMemberAnswers, nobody.into()));
    }
    match list.members.get(&me) {
        None => {
            let why = "no longer in the member list; waiting for etcd to exit";
            return Err(wait(Reason::MemberRemoved, why).reading(again));
        }
        Some(listed) if !listed.learner => {
            let why = "promoted; waiting for etcd to apply it";
            return Err(wait(Reason::Promoted, why).reading(again));
        }
        Some(_) => {}
    }
    let Some(lag) = lag_behind_leader(observed, status, now) else {
        let why = "catching up; the leader is not responding";
        return Err(wait(Reason::LeaderNotAnswering, why).reading(again));
    };
    if lag > PROMOTION_LAG {
        return Err(wait(Reason::CatchingUp, "catching up with the leader").reading(again));
    }
    if let Some(seat) = join_order::next_to_come(observed, list, wanted, now)
        && now.since(*memory.held_since.get_or_insert(now)) < TIME_TO_HOLD
    {
        let why = format!("caught up; waiting for {seat} to be added first, which this promotion would delay");
        return Err(wait(Reason::AwaitingMembers, why).reading([Need::List(Some(cluster))]));
    }
    quorum::may_promote(list, &observed.live(cluster, now), me).map_err(|(reason, why)| {
        wait(reason, format!("caught up, but cannot be promoted yet: {why}")).reading(again)
    })?;
    let (reason, why) = match &observed.refusal {
        Some(refusal) => (
            Reason::RefusedByEtcd,
            format!("caught up: requesting promotion; last error from etcd: {refusal}"),
        ),
        None => (Reason::Promoting, "caught up: requesting promotion".into()),
    };
    Ok(Draft::act(Phase::Learner, reason, why, [Action::Promote { member: me }]).reading(again))
}

/// Whether the leader responds, and the learner's applied index is within [`PROMOTION_LAG`] of the leader's.
pub(crate) fn has_caught_up(observed: &Observed, learner: &EtcdStatus, now: Time) -> bool {
    lag_behind_leader(observed, learner, now).is_some_and(|lag| lag <= PROMOTION_LAG)
}

/// The number of entries by which the learner's applied index lags the leader's. `None` if no leader confirms its role.
fn lag_behind_leader(observed: &Observed, learner: &EtcdStatus, now: Time) -> Option<u64> {
    let identity = Identity {
        member: learner.leader?,
        cluster: learner.identity.cluster,
    };
    let leader = observed.status_of(identity, now)?;
    (leader.leader == learner.leader).then(|| leader.applied.saturating_sub(learner.applied))
}

fn wait(reason: Reason, why: impl Into<String>) -> Draft {
    Draft::wait(Phase::Learner, reason, why, TURN_INTERVAL)
}
