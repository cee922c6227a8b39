//! Decides for a volume with a WAL: etcd restarts from it, unless there is proof that it must not.
//!
//! It is not proof that no member responds: that is normal in a cold start, and etcd itself exits if its member was
//! removed. The exceptions are:
//!
//! | Evidence | Result |
//! |---|---|
//! | A tombstone, or a fenced list without the member | The data is archived |
//! | A successor of the cluster serves | The data is archived |
//! | This seat stopped etcd for a [`recovery`] | The data is archived, and its database kept |
//! | etcd cannot open the data, and the others have a quorum | The data is archived, once per volume |
//! | This seat stopped etcd because a majority has [`other_data`] | The data is archived, once per volume |
//! | Its cluster was abandoned for a restore, and is [`forgotten`] | The data is archived |
//! | Another seat has a [`second_cluster`] that serves or starts | The seat waits |
//! | The birth record is one of the [`copies`] that a tool restores | The seat waits |
//! | The birth record and the peers name another cluster | The seat refuses to start |
//! | The volume has no recorded owner | The seat waits for [`origin`] to confirm it |

use muster_reasons::Reason;

use crate::quorum::quorum;
use crate::recovery::forgotten;
use crate::starting::{copies, origin};
use crate::timing::REST_INTERVAL;
use crate::types::{
    Action, ArchiveReason, ClusterId, Draft, Freshness, Identity, MemberList, Memory, Need, Observed, Phase, StartPlan,
    Time, either,
};
use crate::{other_data, recovery, rejoin, second_cluster};

/// Decides for a volume with a WAL. `corrupt` is true if etcd could not open it at the last start.
pub(crate) fn resume(observed: &Observed, wal: Identity, corrupt: bool, memory: &mut Memory, now: Time) -> Draft {
    if observed.disk.tombstone == Some(wal) {
        return either(rejoin::removed(observed, wal, now));
    }
    if observed.disk.nameless
        && let Err(draft) = origin::verify(observed, wal, now)
    {
        return draft;
    }
    if let Some(successor) = recovery::serving_successor(observed, wal.cluster, now) {
        return either(superseded(observed, wal, successor, now));
    }
    let list = observed.list.check(now);
    // A recovery continues only without a quorum, and only if this agent stopped etcd for it. Otherwise all nodes may
    // be restarting, and etcd may still find its quorum.
    let serves = matches!(list, Freshness::Fresh(list) if list.cluster == wal.cluster);
    if !serves
        && list != Freshness::Stale
        && memory.ended_for_successor
        && let Some(draft) =
            recovery::without_etcd(observed, wal, now).or_else(|| forgotten::set_aside(observed, wal, now))
    {
        return draft;
    }
    if let Some(draft) = other_data::set_aside(observed, memory, now) {
        return draft;
    }
    match list {
        Freshness::Stale => Draft::read([Need::List(Some(wal.cluster)), Need::Peers]),
        Freshness::Failed(_) => either(may_start_alone(observed, wal.cluster, memory, now).map(|()| {
            start(
                Reason::Resuming,
                "no member of this cluster responds to a linearizable read: starting etcd from its data",
            )
        })),
        Freshness::Fresh(list) if list.cluster == wal.cluster => {
            if !list.members.contains_key(&wal.member) {
                either(rejoin::removed(observed, wal, now))
            } else if memory.rival.is_some()
                && let Err(draft) = second_cluster::may_resume(observed, wal.cluster, memory, now)
            {
                // The members that still serve are about to give way too, and must not get their quorum back meanwhile.
                draft
            } else if corrupt && !observed.disk.corrupt_before {
                archive_corrupt_data(observed, wal, list, now)
            } else {
                start(
                    Reason::Resuming,
                    "the cluster still lists this member: starting etcd from its data",
                )
            }
        }
        Freshness::Fresh(list) => either(another_cluster_answers(observed, wal, list, memory, now)),
    }
}

/// Returns `Ok` if etcd may start although no member of its `own` cluster responds.
fn may_start_alone(observed: &Observed, own: ClusterId, memory: &mut Memory, now: Time) -> Result<(), Draft> {
    copies::may_resume(observed, own, now)?;
    second_cluster::may_resume(observed, own, memory, now)
}

fn start(reason: Reason, why: &str) -> Draft {
    Draft::act(Phase::Joining, reason, why, [Action::Start(StartPlan::Resume)])
}

/// Archives the data of a cluster that was recovered as `successor`, so that this seat can join that.
fn superseded(observed: &Observed, wal: Identity, successor: ClusterId, now: Time) -> Result<Draft, Draft> {
    let gone = format!(
        "cluster {} was replaced on request by {successor}, from another seat's data",
        wal.cluster
    );
    rejoin::superseded_cluster(observed, wal, &gone, now)
}

/// Archives data that etcd cannot open, but only if the other voters are a quorum without this member.
fn archive_corrupt_data(observed: &Observed, wal: Identity, list: &MemberList, now: Time) -> Draft {
    if observed.peers.is_stale(now) {
        return Draft::read([Need::Peers, Need::List(Some(wal.cluster))]);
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

/// Decides when the peers respond with another cluster's ID. That alone proves nothing, because pod addresses are
/// reused. The seat waits only if that pod's agent or the birth record confirms it.
fn another_cluster_answers(
    observed: &Observed,
    wal: Identity,
    list: &MemberList,
    memory: &mut Memory,
    now: Time,
) -> Result<Draft, Draft> {
    let all = [Need::Birth, Need::Peers, Need::List(Some(wal.cluster))];
    let record = match observed.birth.check(now) {
        Freshness::Stale => return Err(Draft::read(all)),
        Freshness::Fresh(record) => record.as_ref(),
        Freshness::Failed(_) => None,
    };
    if record.is_some_and(|birth| recovery::successor(birth, wal.cluster) == Some(list.cluster)) {
        return superseded(observed, wal, list.cluster, now);
    }
    let permission = may_start_alone(observed, wal.cluster, memory, now);
    let is_recorded = record.is_some_and(|birth| birth.cluster == Some(list.cluster));
    // An agent's report leads to a message with the choices.
    if is_recorded && memory.rival.is_none() && !observed.peers.is_stale(now) {
        let why = format!(
            "the volume holds data of cluster {}, but the birth record and the members name cluster {}: give \
             the seat the correct volume or an empty one",
            wal.cluster, list.cluster
        );
        return Err(Draft::wait(Phase::Refused, Reason::WrongCluster, why, REST_INTERVAL).reading(all));
    }
    permission?;
    Ok(start(
        Reason::Resuming,
        "no member of this cluster responds: starting etcd from its data",
    ))
}
