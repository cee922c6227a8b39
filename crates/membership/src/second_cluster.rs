//! Keeps two clusters from serving in one StatefulSet, whose volumes may come from several installations or recoveries.
//!
//! # Flow
//!
//! The evidence is the report of another seat's agent, which names the cluster of its data and says whether it [serves](Service).
//!
//! | The other cluster | This seat |
//! |---|---|
//! | is the successor of this one in the birth record | gives way |
//! | serves | gives way, unless it is a predecessor, or this one serves too and the record names it |
//! | is starting | waits for the outcome |
//! | is stopped, or has no quorum | starts |
//!
//! A seat that gives way stops etcd and keeps its data. It continues when an administrator has chosen a cluster, or when the other seat
//! no longer has that data. It does not take over while that seat restarts, or clients would get the two histories in turn.
//!
//! # Guarantees
//!
//! A seat reports that it is starting before it reads the other seats for the last time. So of two that start together, at least one
//! sees the other. The seat of the recorded cluster then goes first, or else the lower seat.
//!
//! # Caveats
//!
//! A seat that cannot read the others starts all the same (invariant 7). The leaders' agents find the other cluster later, because each
//! misses a member.

use std::cmp::Reverse;
use std::time::Duration;

use muster_reasons::Reason;

use crate::timing::{ASK_INTERVAL, REST_INTERVAL, TIME_TO_OFFER_CHOICE};
use crate::types::{
    Action, Birth, BirthPhase, ClusterId, Draft, Memory, Need, Observed, Phase, Rival, Seat, Service, Time,
};
use crate::{advice, recovery};

const NEEDS: [Need; 2] = [Need::Birth, Need::Peers];

/// Stops the local etcd if its cluster has to give way. `None` if it may continue.
pub(crate) fn while_running(observed: &Observed, memory: &mut Memory, now: Time) -> Option<Draft> {
    let own = observed.disk.wal?.cluster;
    if observed.disk.foreign || observed.container_ends {
        return None;
    }
    let has_leader = observed.local.fresh(now).is_some_and(|status| status.leader.is_some());
    let keeps_serving = has_leader && is_recorded(observed, own);
    let mut rivals = rivals(observed, own, now).into_iter();
    let (rival, _) = rivals.find(|(rival, service)| {
        if keeps_serving {
            replaces(observed, rival.cluster, own)
        } else {
            prevails(observed, *rival, *service, own)
        }
    })?;
    if is_record_outdated(observed, now) {
        return Some(Draft::read(NEEDS));
    }
    memory.rival = Some(rival);
    let why = format!("{}: stopping etcd", conflict(own, rival));
    Some(Draft::act(Phase::Waiting, Reason::WrongCluster, why, [Action::EndForSuccessor]).reading(NEEDS))
}

/// The reads with which a running member finds another cluster, and then an administrator's choice. `misses_a_seat` says whether to look.
pub(crate) fn needs(observed: &Observed, misses_a_seat: bool, now: Time) -> Vec<Need> {
    let own = observed.disk.wal.map(|wal| wal.cluster);
    if own.is_some_and(|own| !rivals(observed, own, now).is_empty()) {
        NEEDS.to_vec()
    } else if misses_a_seat && observed.peers.is_stale(now) {
        vec![Need::Peers]
    } else {
        Vec::new()
    }
}

/// Returns `Ok` if etcd may start from the data of `own`.
pub(crate) fn may_resume(observed: &Observed, own: ClusterId, memory: &mut Memory, now: Time) -> Result<(), Draft> {
    let all = [Need::Birth, Need::Peers, Need::List(Some(own))];
    if observed.peers.is_stale(now) {
        return Err(Draft::read([Need::Peers]));
    }
    let rivals = rivals(observed, own, now);
    if rivals.is_empty() && memory.rival.is_none() {
        return Ok(());
    }
    if is_record_outdated(observed, now) {
        return Err(Draft::read(all));
    }
    let prevailing = rivals
        .iter()
        .find(|(rival, service)| prevails(observed, *rival, *service, own));
    let remembered = memory.rival.filter(|rival| still_prevails(observed, *rival, own, now));
    memory.rival = prevailing.map(|(rival, _)| *rival).or(remembered);
    let draft = match memory.rival {
        Some(rival) => give_way(observed, own, rival, memory, now),
        None => match take_turn(observed, own, &rivals, memory, now) {
            Ok(()) => return Ok(()),
            Err(draft) => draft,
        },
    };
    Err(draft.reading(all))
}

/// Returns `Ok` unless another cluster has begun to serve since this seat claimed the birth record.
pub(crate) fn may_found(observed: &Observed, birth: &Birth, now: Time) -> Result<(), Draft> {
    // A rollback has just stopped the cluster that had these seats, and its clients are waiting.
    if birth.begun_rollback().is_some() {
        return Ok(());
    }
    let Some(own) = birth.cluster else {
        return Ok(());
    };
    let predecessor = birth.predecessors.last().map(|cluster| Need::List(Some(*cluster)));
    let all = NEEDS.into_iter().chain(predecessor);
    if observed.peers.is_stale(now) {
        return Err(Draft::read(all));
    }
    let mut rivals = rivals(observed, own, now).into_iter();
    let Some((rival, _)) = rivals.find(|(_, service)| *service != Service::Stopped) else {
        return Ok(());
    };
    let why = format!(
        "cluster {own} does not start beside cluster {} of {}; give the seats of that cluster empty volumes, or {}",
        rival.cluster,
        rival.seat,
        advice::continue_with(&observed.me, rival.cluster, own, birth, rival.own_token_key)
    );
    Err(Draft::wait(Phase::Waiting, Reason::WrongCluster, why, REST_INTERVAL).reading(all))
}

/// Whether `own` gives way to the cluster of `rival`: that cluster replaces it, or serves and is not replaced by it.
fn prevails(observed: &Observed, rival: Rival, service: Service, own: ClusterId) -> bool {
    replaces(observed, rival.cluster, own) || (service == Service::Serving && !replaces(observed, own, rival.cluster))
}

/// Ends the wait for another cluster once etcd starts, as it does after this seat has joined that cluster.
pub(crate) fn forget_at_start(draft: &Draft, memory: &mut Memory) {
    if draft.actions.iter().any(|action| matches!(action, Action::Start(_))) {
        memory.rival = None;
    }
}

/// The other seats that have data of another cluster than `own`. A recovery that is under way settles its own clusters' precedence.
fn rivals(observed: &Observed, own: ClusterId, now: Time) -> Vec<(Rival, Service)> {
    let claim = observed
        .known_record()
        .filter(|birth| birth.phase == BirthPhase::Claimed);
    let founded_by = |seat: Seat| {
        let (_, founder, _) = claim?.founder.as_ref()?;
        if *founder == seat { claim?.cluster } else { None }
    };
    let is_recovered_as = |old, new| {
        claim.is_some_and(|birth| {
            birth.predecessors.last() == Some(&old) && recovery::successor(birth, old) == Some(new)
        })
    };
    let seats = observed.peers.fresh(now).into_iter().flat_map(|peers| peers.keys());
    let rival = |&seat: &Seat| {
        let report = observed.report_of(seat, now)?;
        let cluster = match report.cluster {
            Some(cluster) => cluster,
            // The founder has no WAL until etcd has started. One that only waits holds up nothing but its predecessors.
            None if report.has_data => founded_by(seat)
                .filter(|claimed| report.service != Service::Stopped || replaces(observed, *claimed, own))?,
            None => return None,
        };
        let rival = Rival {
            seat,
            cluster,
            own_token_key: report.own_token_key,
        };
        let is_related = cluster == own || is_recovered_as(own, cluster) || is_recovered_as(cluster, own);
        (!is_related).then_some((rival, report.service))
    };
    seats.filter_map(rival).collect()
}

/// Whether the birth record must be read, because it may predate a recovery or a choice that the other seats already show.
fn is_record_outdated(observed: &Observed, now: Time) -> bool {
    let is_older = observed.birth.read_at() < observed.peers.read_at();
    observed.birth.is_stale(now) || (is_older && observed.birth.fresh(now).is_some())
}

fn is_recorded(observed: &Observed, cluster: ClusterId) -> bool {
    let record = observed.known_record();
    record.is_some_and(|birth| birth.cluster == Some(cluster) && !birth.is_abandoned())
}

/// Whether the birth record says that `new` has replaced `old`.
fn replaces(observed: &Observed, new: ClusterId, old: ClusterId) -> bool {
    let record = observed.known_record();
    record.is_some_and(|birth| recovery::successor(birth, old) == Some(new))
}

/// Whether a seat that has given way keeps waiting, although the other cluster is not seen to serve.
fn still_prevails(observed: &Observed, rival: Rival, own: ClusterId, now: Time) -> bool {
    let report = observed.report_of(rival.seat, now);
    let has_lost_its_data = report.is_some_and(|report| report.cluster != Some(rival.cluster));
    let is_abandoned = observed
        .known_record()
        .is_some_and(|birth| birth.abandoned == Some(rival.cluster));
    !has_lost_its_data && !is_abandoned && !replaces(observed, own, rival.cluster)
}

/// Waits for an administrator's choice or, if that is made, for the chosen cluster to serve.
fn give_way(observed: &Observed, own: ClusterId, rival: Rival, memory: &Memory, now: Time) -> Draft {
    let conflict = conflict(own, rival);
    if !replaces(observed, rival.cluster, own) {
        let choices = choices(observed, own, rival);
        let why = format!("{conflict}, which served first: etcd stays stopped, and keeps its data{choices}");
        return Draft::wait(Phase::Refused, Reason::WrongCluster, why, REST_INTERVAL);
    }
    let mut why = format!("{conflict}, which has replaced it: this seat joins once that serves");
    if has_lasted(memory, now) {
        let recover = advice::recover_command(&observed.me);
        why += &format!("; if it has lost its quorum, recover it: `{recover}`");
        if let Some(birth) = observed.known_record() {
            let back = advice::continue_with(&observed.me, own, rival.cluster, birth, observed.disk.own_token_key);
            why += &format!("; only to go back and give that cluster up, {back}");
        }
    }
    Draft::wait(Phase::Waiting, Reason::WrongCluster, why, ASK_INTERVAL)
}

/// Returns `Ok` once a read after this seat's announcement has shown that no other cluster serves or is starting.
fn take_turn(
    observed: &Observed,
    own: ClusterId,
    rivals: &[(Rival, Service)],
    memory: &Memory,
    now: Time,
) -> Result<(), Draft> {
    let precedence = |cluster, seat| (is_recorded(observed, cluster), Reverse(seat));
    let active = rivals.iter().filter(|(_, service)| *service != Service::Stopped);
    let first = active.max_by_key(|(rival, _)| precedence(rival.cluster, rival.seat));
    let Some((rival, _)) = first else {
        let announcement = memory.wait.filter(|wait| wait.reason == Reason::Resuming);
        if rivals.is_empty() || announcement.is_some_and(|wait| observed.peers.read_at() > Some(wait.since)) {
            return Ok(());
        }
        let why = "another seat has data of another cluster: checking that it does not start too";
        return Err(Draft::wait(Phase::Waiting, Reason::Resuming, why, Duration::ZERO));
    };
    // The other seats take the reason `Resuming` for the announcement.
    let reason = if precedence(rival.cluster, rival.seat) > precedence(own, observed.me.seat) {
        Reason::WrongCluster
    } else {
        Reason::Resuming
    };
    let mut why = format!("{}: waiting while that cluster starts or stops", conflict(own, *rival));
    if replaces(observed, own, rival.cluster) {
        why = format!(
            "cluster {own} was chosen: waiting for {} to stop cluster {}",
            rival.seat, rival.cluster
        );
    } else if has_lasted(memory, now) {
        why += &choices(observed, own, *rival);
    }
    Err(Draft::wait(Phase::Waiting, reason, why, ASK_INTERVAL))
}

fn has_lasted(memory: &Memory, now: Time) -> bool {
    let wait = memory
        .wait
        .filter(|wait| matches!(wait.reason, Reason::WrongCluster | Reason::Resuming));
    wait.is_some_and(|wait| wait.lasted(now) >= TIME_TO_OFFER_CHOICE)
}

fn conflict(own: ClusterId, rival: Rival) -> String {
    format!(
        "this volume has data of cluster {own}, but {} has cluster {}",
        rival.seat, rival.cluster
    )
}

/// The command for each choice. The first keeps things as they are.
fn choices(observed: &Observed, own: ClusterId, rival: Rival) -> String {
    let Some(birth) = observed.known_record() else {
        return String::new();
    };
    let sides = [
        (rival.cluster, own, rival.own_token_key),
        (own, rival.cluster, observed.disk.own_token_key),
    ];
    let open = sides.into_iter().filter(|(chosen, ..)| {
        let has_yet_to_form = birth.cluster == Some(*chosen) && birth.phase != BirthPhase::Formed;
        !has_yet_to_form
    });
    let commands: Vec<String> = open
        .map(|(chosen, other, own_token_key)| advice::continue_with(&observed.me, chosen, other, birth, own_token_key))
        .collect();
    format!(
        "; the cluster that you do not choose stops, and sets its data aside; {}",
        commands.join("; or ")
    )
}
