//! A WAL is on the volume: start from it, unless it is certain that it must not start.

use muster_reasons::Reason;

use crate::quorum::quorum;
use crate::starting::origin;
use crate::timing::REST_INTERVAL;
use crate::types::{
    Action, ArchiveReason, ClusterId, Draft, Freshness, Identity, MemberList, Memory, Need, Observed, Phase, StartPlan,
    Time, either,
};
use crate::{recovery, rejoin};

/// Decides over data that is there. Only certain knowledge stops a start: nobody answering is the
/// normal case of a cold start, and etcd itself ends a member that was removed.
pub(crate) fn resume(observed: &Observed, wal: Identity, corrupt: bool, memory: &Memory, now: Time) -> Draft {
    if observed.disk.tombstone == Some(wal) {
        return either(rejoin::removed(observed, wal, now));
    }
    if observed.disk.nameless
        && let Err(draft) = origin::certain(observed, wal, now)
    {
        return draft;
    }
    if let Some(successor) = recovery::serving_successor(observed, wal.cluster, now) {
        return either(superseded(observed, wal, successor, now));
    }
    let list = observed.list.check(now);
    // With a quorum nothing has to be recovered. An etcd that this agent has not ended may yet find one: all nodes may be starting.
    let serves = matches!(list, Freshness::Fresh(list) if list.cluster == wal.cluster);
    if !serves
        && list != Freshness::Stale
        && memory.ended_for_successor
        && let Some(draft) = recovery::without_etcd(observed, wal, now)
    {
        return draft;
    }
    match list {
        Freshness::Stale => Draft::look([Need::List(Some(wal.cluster))]),
        Freshness::Failed(_) => start(
            Reason::Resuming,
            "no member of this cluster responds to a linearizable read: starting etcd from its data",
        ),
        Freshness::Fresh(list) if list.cluster == wal.cluster => {
            if !list.members.contains_key(&wal.member) {
                either(rejoin::removed(observed, wal, now))
            } else if corrupt && !observed.disk.corrupt_before {
                set_corrupt_data_aside(observed, wal, list, now)
            } else {
                start(
                    Reason::Resuming,
                    "the cluster still lists this member: starting etcd from its data",
                )
            }
        }
        Freshness::Fresh(list) => another_cluster_answers(observed, wal, list, now),
    }
}

fn start(reason: Reason, why: &str) -> Draft {
    Draft::act(Phase::Joining, reason, why, [Action::Start(StartPlan::Resume)])
}

/// The cluster on this volume goes on as another one, by the order of a person: this seat joins that.
fn superseded(observed: &Observed, wal: Identity, successor: ClusterId, now: Time) -> Result<Draft, Draft> {
    let gone = format!(
        "cluster {} was recovered on request from another seat's data, as {successor}",
        wal.cluster
    );
    rejoin::make_way(observed, wal, &gone, now)
}

/// Data that etcd cannot open makes way once per volume, and only while the others can do without it.
fn set_corrupt_data_aside(observed: &Observed, wal: Identity, list: &MemberList, now: Time) -> Draft {
    if observed.peers.is_stale(now) {
        return Draft::look([Need::Peers, Need::List(Some(wal.cluster))]);
    }
    let live = observed.live(wal.cluster, now);
    let voters = list.voters().count();
    let others = list
        .voters()
        .filter(|(id, _)| **id != wal.member && live.following_one_leader.contains(id))
        .count();
    if others >= quorum(voters) {
        Draft::act(
            Phase::Joining,
            Reason::CorruptData,
            "etcd cannot open the data on this volume, and the other members have quorum: archiving the data to \
             rejoin as a new member",
            [Action::Archive(ArchiveReason::Corrupt)],
        )
    } else {
        start(
            Reason::CorruptData,
            "etcd cannot open the data on this volume, but the other members have no quorum without it: retrying",
        )
    }
}

/// Peers of these names answer for another cluster. Pod addresses are re-used, so that alone says
/// nothing; only together with the birth record does it show that the volume is foreign.
fn another_cluster_answers(observed: &Observed, wal: Identity, list: &MemberList, now: Time) -> Draft {
    match observed.birth.check(now) {
        Freshness::Stale => Draft::look([Need::Birth, Need::List(Some(wal.cluster))]),
        Freshness::Fresh(Some(birth)) if recovery::successor(birth, wal.cluster) == Some(list.cluster) => {
            either(superseded(observed, wal, list.cluster, now))
        }
        Freshness::Fresh(Some(birth)) if birth.cluster == Some(list.cluster) => Draft::wait(
            Phase::Refused,
            Reason::WrongCluster,
            format!(
                "the volume holds data of cluster {}, but the birth record and the members name cluster {}: give \
                 the seat the correct volume or an empty one",
                wal.cluster, list.cluster
            ),
            REST_INTERVAL,
        )
        .reading([Need::Birth, Need::List(Some(wal.cluster))]),
        _ => start(
            Reason::Resuming,
            "no member of this cluster responds: starting etcd from its data",
        ),
    }
}
