//! Decides for a voter whose data differs from that of the others, as a [comparison](crate::comparison) has found.
//!
//! # Flow
//!
//! Nothing happens unless the member is *outvoted*: a majority of all voters agrees on other data.
//!
//! 1. Its pod fails the readiness probe, and it transfers leadership to a member of that majority, or else to one that has replaced them.
//! 2. It claims a turn once that majority serves, no other member is about to stop, and no seat is joining.
//! 3. It takes the turn and stops etcd if that still holds after the claim, and a comparison after the claim proves the majority again.
//! 4. It archives its data if step 2 still holds. Otherwise etcd resumes. `starting::join` continues with the empty volume.
//!
//! # Guarantees
//!
//! - The majority is a quorum that stays. Like a terminating voter, the member reads the others after they could see its claim.
//! - No voter leaves on the strength of an outvoted one ([`Observed::staying`]). An agent that decided to leave before the finding was
//!   reported may still act, so a majority with an unwanted seat counts only after [`TIME_TO_SETTLE`].

use std::collections::BTreeSet;

use muster_reasons::Reason;

use crate::advice;
use crate::quorum::quorum;
use crate::recovery::rollback;
use crate::timing::{ASK_INTERVAL, REST_INTERVAL, TIME_TO_DRAIN, TIME_TO_SET_ASIDE, TIME_TO_SETTLE};
use crate::transferee;
use crate::types::{
    Action, ArchiveReason, Attempts, Birth, BirthPhase, Demand, Difference, Draft, EtcdStatus, Identity, MemberId,
    MemberList, Memory, Need, Observed, Phase, Repair, Seat, Stop, Time, Turn, Wanted,
};

/// What the finding means for the member, and what to do about it. `None` without a finding.
#[must_use]
pub fn describe(observed: &Observed) -> Option<String> {
    let difference = observed.own_difference()?;
    if !difference.is_outvoted() {
        if let Some(seat) = outvoted_seat(observed) {
            return Some(format!(
                "its data differs from that of {seat}, which a majority has outvoted, so that member is the one to repair"
            ));
        }
        return Some(format!(
            "its data differs from other members' at revision {}, and no majority agrees, so clients get different results: \
             restore a snapshot (docs/troubleshooting/failure-modes.md)",
            difference.revision
        ));
    }
    let next = match lasting_obstacle(observed) {
        Some(cause) => format!("it keeps that data because {cause}; {}", advice::replace(&observed.me)),
        None => "it will set that data aside and rejoin as a new member".into(),
    };
    Some(message(difference, &next))
}

/// Another seat that was outvoted at the last poll. Its majority may have lost members since, which leaves a tie.
fn outvoted_seat(observed: &Observed) -> Option<Seat> {
    let (at, peers) = observed.peers.seen.as_ref()?;
    peers.keys().copied().find(|seat| observed.is_outvoted(*seat, *at))
}

fn message(difference: &Difference, next: &str) -> String {
    let revision = difference.revision;
    format!("its data differs from the majority's at revision {revision}, so the Service sends it no clients; {next}")
}

/// Why the member does not set its data aside, however long it waits.
fn lasting_obstacle(observed: &Observed) -> Option<&'static str> {
    match observed.repair {
        Repair::Forbidden => Some("sickMemberPolicy is Report"),
        _ if observed.disk.corrupt_before => Some("bad data was set aside on this volume before"),
        Repair::NoSpace => Some("the volume has no space for a second copy"),
        Repair::Allowed => None,
    }
}

fn needs(difference: &Difference) -> [Need; 4] {
    let list = Need::List(Some(difference.identity.cluster));
    [Need::Workload, Need::Birth, Need::Peers, list]
}

/// Transfers leadership from an outvoted member, whose snapshots would overwrite the right data. `None` if it does not lead, or has no
/// successor.
pub(crate) fn step_down(observed: &Observed, status: &EtcdStatus, memory: &mut Memory, now: Time) -> Option<Draft> {
    let difference = observed.outvoted()?;
    if status.leader != Some(status.identity.member) {
        memory.transfer_attempts = None;
        return None;
    }
    if observed.peers.is_stale(now) {
        return Some(Draft::read(needs(difference)));
    }
    let list = observed.local_list.as_ref()?;
    // The majority's members may have been replaced since. A seat joins under no outvoted leader, so the new ones have that data too.
    let to = [&difference.majority, &difference.from]
        .into_iter()
        .find_map(|members| successor_among(members, observed, status, list, now))?;
    // An attempt that fails blocks all writes for an election timeout.
    if memory.transfer_attempts.is_some_and(|attempts| !attempts.again(now)) {
        return None;
    }
    Attempts::note(&mut memory.transfer_attempts, now);
    let why = message(difference, "transferring leadership");
    Some(Draft::act(
        Phase::Voter,
        Reason::MembersDiffer,
        why,
        [Action::MoveLeader { to }],
    ))
}

fn successor_among(
    members: &BTreeSet<MemberId>,
    observed: &Observed,
    status: &EtcdStatus,
    list: &MemberList,
    now: Time,
) -> Option<MemberId> {
    if observed.peers.fresh(now).is_none() {
        // Without the API server the pods are unknown, but etcd needs only an ID.
        return members.iter().find(|id| list.members.contains_key(id)).copied();
    }
    let mut candidates = transferee::candidates(observed, status, list, now, |seat| {
        observed.stop_of(seat, now) != Stop::Imminent
    });
    candidates.retain(|candidate| members.contains(&candidate.id));
    transferee::choose(&candidates)
}

/// Takes the turn, and stops etcd. `None` unless the member is outvoted and may set its data aside.
pub(crate) fn stop(observed: &Observed, memory: &mut Memory, now: Time) -> Option<Draft> {
    let difference = observed.outvoted()?;
    if lasting_obstacle(observed).is_some() || observed.container_ends {
        return None;
    }
    if is_stale(observed, now) {
        return Some(Draft::read(needs(difference)));
    }
    let wait = |until: &str, pause| {
        let why = message(difference, &format!("it will set that data aside once {until}"));
        Some(Draft::wait(Phase::Voter, Reason::MembersDiffer, why, pause).reading(needs(difference)))
    };
    if let Err(until) = can_be_spared(observed, difference, memory, now) {
        memory.repair_turn = None;
        return wait(&until, REST_INTERVAL);
    }
    let outvoted_for = now.since(memory.outvoted_since.unwrap_or(now));
    if !observed.drained && outvoted_for < TIME_TO_DRAIN {
        return wait("no new clients arrive", ASK_INTERVAL);
    }
    let Some(proven_at) = difference.proven_at else {
        memory.repair_turn = None;
        return wait("a comparison proves that the majority agrees", REST_INTERVAL);
    };
    // Of two members that claim at once, the lower seat gives way.
    let rival = other_seats(observed, now)
        .filter(|seat| is_repairing(observed, *seat, now))
        .max();
    if rival.is_some() && (memory.repair_turn.is_none() || rival > Some(observed.me.seat)) {
        memory.repair_turn = None;
        return wait("another member has done so", REST_INTERVAL);
    }
    let was_read_after = |claim: Time| observed.peers.seen.as_ref().is_some_and(|(at, _)| *at > claim);
    let turn = match *memory.repair_turn.get_or_insert(Turn::Claimed(now)) {
        Turn::Claimed(at) if rival.is_none() && was_read_after(at) && proven_at > at => Turn::Taken(now),
        turn => turn,
    };
    memory.repair_turn = Some(turn);
    if !matches!(turn, Turn::Taken(_)) {
        return wait("another comparison confirms this", ASK_INTERVAL);
    }
    let why = message(difference, "stopping etcd to set that data aside");
    Some(Draft::act(Phase::Voter, Reason::MembersDiffer, why, [Action::StopToRejoin]).reading(needs(difference)))
}

/// Archives the data after [`stop`]. `None` if etcd has to resume instead.
pub(crate) fn set_aside(observed: &Observed, memory: &Memory, now: Time) -> Option<Draft> {
    let difference = observed.outvoted()?;
    if !matches!(memory.repair_turn, Some(Turn::Taken(_))) || lasting_obstacle(observed).is_some() {
        return None;
    }
    if is_stale(observed, now) {
        return Some(Draft::read(needs(difference)));
    }
    can_be_spared(observed, difference, memory, now).ok()?;
    let why = format!(
        "its data differed from the majority's at revision {}: archiving the data to rejoin as a new member",
        difference.revision
    );
    let archive = Action::Archive(ArchiveReason::Differs);
    Some(Draft::act(Phase::Joining, Reason::MembersDiffer, why, [archive]))
}

/// Applies the finding to any decision: keeps an outvoted member out of the Service, names the finding in place of `Serving`, and
/// gives back a turn that no longer leads to [`set_aside`].
pub(crate) fn beside(draft: &mut Draft, observed: &Observed, memory: &mut Memory, now: Time) {
    let is_interrupted = match memory.repair_turn {
        Some(Turn::Taken(_)) => draft.actions.iter().any(|action| matches!(action, Action::Start(_))),
        _ => draft.phase.is_some() && draft.reason != Some(Reason::MembersDiffer),
    };
    let proven_at = observed.outvoted().and_then(|difference| difference.proven_at);
    let is_taken = matches!(memory.repair_turn, Some(Turn::Taken(_)));
    let has_expired = is_taken && proven_at.is_none_or(|at| now.since(at) > TIME_TO_SET_ASIDE);
    let is_barred = observed.outvoted().is_none() || observed.container_ends || lasting_obstacle(observed).is_some();
    if is_interrupted || has_expired || is_barred {
        memory.repair_turn = None;
    }
    if draft.reason == Some(Reason::Serving)
        && let Some(why) = describe(observed)
    {
        (draft.reason, draft.why) = (Some(Reason::MembersDiffer), why);
    }
    if observed.own_difference().is_some() {
        draft.needs.insert(Need::Peers);
    }
    if observed.outvoted().is_none() {
        (memory.outvoted_since, memory.transfer_attempts) = (None, None);
        return;
    }
    memory.outvoted_since.get_or_insert(now);
    draft.drains |= !all_others_are_outvoted(observed, now);
}

/// Findings from different times can contradict each other, and must not empty the Service.
fn all_others_are_outvoted(observed: &Observed, now: Time) -> bool {
    let mut seats = other_seats(observed, now).peekable();
    seats.peek().is_some() && seats.all(|seat| observed.is_outvoted(seat, now))
}

fn is_stale(observed: &Observed, now: Time) -> bool {
    observed.workload.is_stale(now)
        || observed.birth.is_stale(now)
        || observed.peers.is_stale(now)
        || observed.list.is_stale(now)
}

fn other_seats(observed: &Observed, now: Time) -> impl Iterator<Item = Seat> {
    observed
        .peers
        .fresh(now)
        .into_iter()
        .flat_map(|peers| peers.keys().copied())
}

fn is_repairing(observed: &Observed, seat: Seat, now: Time) -> bool {
    observed.is_outvoted(seat, now) && observed.stop_of(seat, now) == Stop::Imminent
}

/// Checks that the cluster can do without this member, and that the seat can rejoin. The error says what to wait for.
fn can_be_spared(observed: &Observed, difference: &Difference, memory: &Memory, now: Time) -> Result<(), String> {
    let Identity { member, cluster } = difference.identity;
    let demand = observed
        .workload
        .fresh(now)
        .map(|workload| workload.demand(observed.me.seat));
    let (Some(Demand::Wanted(wanted)), Some(_)) = (demand, observed.peers.fresh(now)) else {
        return Err("the API server shows that its seat is wanted".into());
    };
    let list = observed.list.fresh(now);
    let Some(list) = list.filter(|list| list.cluster == cluster && list.members.contains_key(&member)) else {
        return Err("a member responds to a linearizable read".into());
    };
    no_other_operation(observed, list, now)?;
    no_other_seat_is_absent(observed, list, wanted, now)?;
    if observed.leader_of(cluster, now) == Some(member) {
        return Err("another member leads".into());
    }
    let is_settled = memory
        .outvoted_since
        .is_some_and(|since| now.since(since) >= TIME_TO_SETTLE);
    let live = observed.live_without(list, now, |seat| {
        let may_be_leaving = !wanted.wants(seat) && !is_settled;
        may_be_leaving || observed.report_of(seat, now).is_none_or(|report| report.outvoted)
    });
    let staying = list.voters().filter(|(id, _)| live.following_one_leader.contains(id));
    let of_majority = staying.filter(|(id, _)| difference.majority.contains(id)).count();
    if of_majority < quorum(list.voters().count()) {
        return Err("the members of that majority and their agents respond, and none is leaving".into());
    }
    Ok(())
}

fn no_other_operation(observed: &Observed, list: &MemberList, now: Time) -> Result<(), String> {
    let record = observed.birth.fresh(now).and_then(Option::as_ref);
    let is_formed = |birth: &&Birth| {
        birth.phase == BirthPhase::Formed && birth.cluster == Some(list.cluster) && !birth.is_abandoned()
    };
    // During a recovery, the record names the successor.
    let birth = record
        .filter(is_formed)
        .ok_or("the birth record names this cluster as formed")?;
    let downgrades = |seat| observed.report_of(seat, now).is_some_and(|report| report.downgrades);
    let operation = if observed.rollback_hinted || rollback::is_under_way(birth) {
        "the rollback"
    } else if observed.is_migrating() && list.members.values().any(|member| member.seat.is_none()) {
        "the migration"
    } else if observed
        .order
        .as_ref()
        .is_some_and(|order| order.seat == observed.me.seat)
    {
        "the ordered replacement"
    } else if other_seats(observed, now).any(downgrades) {
        "the etcd downgrade"
    } else if observed.restart.is_some_and(|restart| restart.is_under_way()) {
        "its defragmentation"
    } else {
        return Ok(());
    };
    Err(format!("{operation} has ended"))
}

/// Members go one at a time, so this also waits for one that has set its data aside.
fn no_other_seat_is_absent(observed: &Observed, list: &MemberList, wanted: Wanted, now: Time) -> Result<(), String> {
    for seat in other_seats(observed, now) {
        let report = observed.report_of(seat, now);
        let joins = wanted.wants(seat) && report.is_some_and(|report| !report.has_data || !list.votes(seat));
        let stops = list.votes(seat) && observed.stop_of(seat, now) != Stop::Unplanned;
        // The pod of an unwanted seat terminates only after its member has left, which waits for this one.
        if joins || (stops && wanted.wants(seat) && !is_repairing(observed, seat, now)) {
            return Err(format!("{}-{} votes and stays", observed.me.cluster_name(), seat.0));
        }
    }
    Ok(())
}
