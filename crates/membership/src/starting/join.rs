//! Joins an existing cluster as a learner, with a volume that has no WAL.
//!
//! # Flow
//!
//! 1. Wait until the seat is wanted, its DNS name is published, and the cluster has formed.
//! 2. Remove the member of the seat's previous volume, if there is one.
//! 3. Wait for the seat's turn ([`join_order`]), add a learner, and record its ID on the volume.
//! 4. Read the member list and the StatefulSet again, and start etcd. `running::promote` continues from there.
//!
//! # Guarantees
//!
//! - An empty volume starts only under an ID that it registered itself, and that has never started (invariant 2).
//! - A seat neither adds nor starts a learner while a replacement order names it, or while the leader is outvoted.

use std::time::Duration;

use muster_reasons::Reason;

use crate::starting::{join_order, migration};
use crate::timing::{ASK_INTERVAL, REST_INTERVAL, RETRY_INTERVAL, TURN_INTERVAL};
use crate::types::{
    Action, ArchiveReason, ClusterId, Draft, Endpoint, Freshness, Identity, Member, MemberId, MemberList, Memory, Need,
    Observed, Phase, StartPlan, Stop, Time, Unread, Wanted, either,
};
use crate::{advice, quorum, recovery};

/// Decides the next step of joining `cluster`, which has either `formed` or only been claimed.
///
/// No seat joins before the birth record says `formed`. The founder marks its volume as having had a WAL before it
/// writes that, so until then it can safely bootstrap again from scratch.
pub(crate) fn join(observed: &Observed, cluster: ClusterId, formed: bool, memory: &mut Memory, now: Time) -> Draft {
    either(next_step(observed, cluster, formed, memory, now))
}

fn next_step(
    observed: &Observed,
    cluster: ClusterId,
    formed: bool,
    memory: &mut Memory,
    now: Time,
) -> Result<Draft, Draft> {
    let list = Need::List(Some(cluster));
    let all = [Need::Birth, Need::Workload, Need::Peers, list];
    let wanted = observed.wanted_here(
        now,
        &all,
        |cause| unread(cause, "cannot check whether this seat is wanted").reading([Need::Workload]),
        || {
            let why = "this seat is not wanted by the StatefulSet";
            wait(Reason::SeatNotWanted, why, REST_INTERVAL).reading([Need::Workload])
        },
    )?;
    // DNS caches may keep a negative answer for 30 s, so no member may dial this seat before its name is published.
    let endpoint = observed.endpoint.need(now, &all, |cause| {
        unread(cause, "cannot check whether this pod's name is published").reading([Need::Peers])
    })?;
    if *endpoint == Endpoint::Unpublished {
        let why = "waiting for this pod's name to be published in the EndpointSlice";
        return Err(wait(Reason::NameNotPublished, why, TURN_INTERVAL).reading([Need::Peers]));
    }
    if matches!(observed.list.check(now), Freshness::Failed(_)) {
        // An earlier `MemberAdd` may still commit once there is a leader again, so the wait for this seat's turn
        // restarts.
        memory.line = None;
    }
    let nobody =
        format!("this seat's volume is empty, and no member of cluster {cluster} responds to a linearizable read");
    let no_answer = |why: String| match recovery::outlived::refusal(observed, wanted, now) {
        Some(refusal) => refusal.reading([Need::Birth, Need::Peers, list]),
        None => wait(Reason::NoMemberAnswers, why, RETRY_INTERVAL).reading([Need::Peers, list]),
    };
    Ok(match observed.list.check(now) {
        Freshness::Stale => Draft::read(all),
        Freshness::Fresh(members) if members.cluster == cluster && formed => {
            either(step(observed, members, wanted, memory, now))
        }
        // In a migration, the external members have volumes that no agent can see.
        Freshness::Failed(_) if !observed.is_migrating() && every_volume_is_empty(observed, wanted, now) => {
            lost(observed, cluster, formed).reading([Need::Birth, Need::Peers, list])
        }
        _ if !formed => wait(
            Reason::WaitingForFounder,
            format!("waiting for the founder to finish bootstrapping cluster {cluster}"),
            TURN_INTERVAL,
        )
        .reading([Need::Birth, Need::Peers, list]),
        // Another cluster responds at a reused address.
        Freshness::Fresh(_) => no_answer(nobody),
        Freshness::Failed(cause) => no_answer(cause.of_etcd(&nobody)),
    })
}

/// Reports that every reachable volume is empty. Only an administrator can know that no other volume is left.
fn lost(observed: &Observed, cluster: ClusterId, formed: bool) -> Draft {
    let restore = observed.known_record().and_then(|birth| birth.restore.as_deref());
    let what = if formed { "was formed" } else { "began to bootstrap" };
    Draft::wait(
        Phase::Lost,
        Reason::ClusterLost,
        format!(
            "cluster {cluster} {what}, but no wanted seat's volume holds its data: it is lost unless a volume comes \
             back or a higher, unwanted seat has the data (if so, scale up to include it); {}",
            advice::start_over(&observed.me, cluster, restore)
        ),
        REST_INTERVAL,
    )
}

/// Archives what remains after the loss of the WAL. The volume's member must never run again.
pub(crate) fn lost_wal() -> Draft {
    Draft::act(
        Phase::Joining,
        Reason::VolumeLost,
        "the WAL on this volume is missing: archiving the remaining data to rejoin as a new member",
        [Action::Archive(ArchiveReason::LostWal)],
    )
}

fn wait(reason: Reason, why: impl Into<String>, pause: Duration) -> Draft {
    Draft::wait(Phase::Waiting, reason, why, pause)
}

fn unread(cause: &Unread, rest: &str) -> Draft {
    let (reason, clause) = cause.of_api_server();
    wait(reason, format!("{clause}; {rest}"), RETRY_INTERVAL)
}

fn step(
    observed: &Observed,
    list: &MemberList,
    wanted: Wanted,
    memory: &mut Memory,
    now: Time,
) -> Result<Draft, Draft> {
    let again = Need::List(Some(list.cluster));
    let registered = observed
        .disk
        .join
        .filter(|join| join.cluster == list.cluster && list.members.contains_key(&join.member));
    // A member publishes its name only after it has a WAL, so a name proves the loss even if the volume has no marker.
    if registered.is_some_and(|join| list.members.get(&join.member).is_some_and(Member::started)) {
        return Ok(lost_wal());
    }
    let stranger = list
        .of(observed.me.seat)
        .map(|(id, _)| *id)
        .find(|id| registered.is_none_or(|join| join.member != *id));
    if let Some(old) = stranger {
        // Other seats have not waited for this one, because it had a member. Its own wait starts after the removal.
        memory.line = None;
        return remove_old(observed, list, wanted, old, now);
    }
    may_join(observed).inspect_err(|_| memory.line = None)?;
    // The peers tell who the leader is, which gets the request, and how many learner slots there are.
    if observed.peers.is_stale(now) {
        return Err(Draft::read([Need::Birth, Need::Workload, Need::Peers, again]));
    }
    leader_has_the_right_data(observed, list, now)?;
    if let Some(join) = registered {
        memory.line = None;
        let learner_places =
            join_order::slots_of_members(observed, list, now).ok_or_else(|| join_order::unknown(list))?;
        join_order::wait_to_start(observed, list, memory, now)?;
        return Ok(Draft::act(
            Phase::Joining,
            Reason::Joining,
            "the member is registered: starting etcd to catch up",
            [Action::Start(StartPlan::Existing {
                initial_cluster: initial_cluster(observed, list, join),
                learner_places,
            })],
        )
        .reading([again]));
    }
    if observed.disk.leftovers {
        return Ok(Draft::act(
            Phase::Joining,
            Reason::Joining,
            "archiving files left behind by a removed member",
            [Action::Archive(ArchiveReason::Leftovers)],
        ));
    }
    // The external cluster's database may have grown since the first seat joined.
    migration::limits_fit(observed)?;
    join_order::wait_in_line(observed, list, wanted, memory, now)?;
    Ok(add_learner(observed, again))
}

/// Returns `Ok` unless an order keeps this seat from joining. The caller has a fresh read of the StatefulSet.
fn may_join(observed: &Observed) -> Result<(), Draft> {
    if observed
        .order
        .as_ref()
        .is_none_or(|order| order.seat != observed.me.seat)
    {
        return Ok(());
    }
    let why = "not joining: this seat's PVC is about to be deleted; waiting for the operator to replace it and to \
               remove the StatefulSet's annotation etcd.etcd.io/replace";
    Err(Draft::wait(Phase::Waiting, Reason::AwaitingNewVolume, why, REST_INTERVAL).reading([Need::Workload]))
}

/// Returns `Ok` unless the leader, whose data a learner gets, is outvoted or has yet to be compared. Its own agent ends both.
fn leader_has_the_right_data(observed: &Observed, list: &MemberList, now: Time) -> Result<(), Draft> {
    let leader = observed.leader_of(list.cluster, now);
    let report = leader.and_then(|leader| observed.report_of(list.members.get(&leader)?.seat?, now));
    let (reason, why) = match report {
        Some(report) if report.outvoted => (
            Reason::MembersDiffer,
            "waiting for another leader: the present one's data differs from the majority's",
        ),
        Some(report) if report.unverified => (
            Reason::Joining,
            "waiting until the leader's data has been compared with the other members'",
        ),
        _ => return Ok(()),
    };
    Err(wait(reason, why, TURN_INTERVAL).reading([Need::Peers, Need::List(Some(list.cluster))]))
}

fn add_learner(observed: &Observed, list: Need) -> Draft {
    let (reason, why) = match &observed.refusal {
        Some(refusal) => (
            Reason::RefusedByEtcd,
            format!("requesting to join as a learner; last error from etcd: {refusal}"),
        ),
        None => (Reason::Joining, "requesting to join as a learner".into()),
    };
    Draft::act(Phase::Joining, reason, why, [Action::AddLearner])
        .within(pause(observed))
        // While etcd refuses, the pod of a lower seat may appear.
        .reading(observed.refusal.as_ref().map(|_| Need::Peers))
        // etcd starts only on reads made after the add, because a replacement order may have arrived meanwhile.
        .reading([Need::Workload, list])
}

/// The delay after a membership request: none, unless the last one was refused.
fn pause(observed: &Observed) -> Duration {
    if observed.refusal.is_some() {
        ASK_INTERVAL
    } else {
        Duration::ZERO
    }
}

/// Removes the member of the seat's lost volume. An empty volume must never reuse its ID: under the same leader etcd
/// panics, and after a leader change it is accepted and data is lost.
fn remove_old(
    observed: &Observed,
    list: &MemberList,
    wanted: Wanted,
    old: MemberId,
    now: Time,
) -> Result<Draft, Draft> {
    let again = [Need::Peers, Need::List(Some(list.cluster))];
    let all = [Need::Birth, Need::Workload, again[0], again[1]];
    observed.peers.need(now, &all, |cause| {
        let (reason, clause) = cause.of_api_server();
        let why = format!("this seat's member {old} lost its data; cannot check the other members: {clause}");
        wait(reason, why, RETRY_INTERVAL).reading(again)
    })?;
    // A terminating voter that awaits its turn counts, because it waits for this very seat.
    let stops = |seat| wanted.wants(seat) && observed.stop_of(seat, now) == Stop::Imminent;
    quorum::may_remove(list, &observed.live_without(list, now, stops), wanted, old).map_err(|why| {
        let why = format!("this seat's member {old} lost its data but cannot be removed yet: {why}");
        wait(Reason::QuorumAtRisk, why, RETRY_INTERVAL).reading(again)
    })?;
    Ok(Draft::act(
        Phase::Joining,
        Reason::ReplacingMember,
        format!("this seat's member {old} lost its data: removing it before rejoining"),
        [Action::Remove { member: old }],
    )
    .within(pause(observed))
    .reading(again))
}

/// The value of `--initial-cluster`, which etcd compares with its peers' member list. It must have every member,
/// including this one, under a unique name. The URLs must match byte for byte, or etcd resolves them by DNS, for up to
/// 30 s.
fn initial_cluster(observed: &Observed, list: &MemberList, join: Identity) -> Vec<(String, String)> {
    list.members
        .iter()
        .flat_map(|(id, member)| {
            let name = if *id == join.member {
                observed.me.name.clone()
            } else {
                format!("m{id}")
            };
            member.peer_urls.iter().map(move |url| (name.clone(), url.clone()))
        })
        .collect()
}

fn every_volume_is_empty(observed: &Observed, wanted: Wanted, now: Time) -> bool {
    let Some(peers) = observed.peers.fresh(now) else {
        return false;
    };
    // A founder reports its data before it writes its claim, so older reports say nothing about the record's cluster.
    if observed.peers.read_at() < observed.birth.read_at() {
        return false;
    }
    let empty = |seat| {
        peers
            .get(&seat)
            .and_then(|peer| peer.agent.fresh(now))
            .is_some_and(|report| !report.has_data)
    };
    peers.values().all(|peer| peer.etcd.fresh(now).is_none())
        && peers
            .values()
            .all(|peer| peer.agent.fresh(now).is_some_and(|report| !report.has_data))
        && wanted.seats().filter(|seat| *seat != observed.me.seat).all(empty)
}
