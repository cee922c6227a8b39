//! Keeps two clusters from serving in one StatefulSet, whose volumes may come from several installations or recoveries.
//!
//! # Flow
//!
//! The evidence is the report of another seat's agent, which names the cluster of its data and says whether it [serves](Service).
//!
//! | The other cluster | This seat |
//! |---|---|
//! | is the formed one in the birth record, or the successor of this one | gives way |
//! | is any, while the record names a third | does not start |
//! | serves | gives way, unless the record puts this one first |
//! | is starting, or has yet to stop | waits for the outcome |
//! | is stopped, or has no quorum | starts |
//!
//! A seat that gives way stops etcd and keeps its data. It continues when an administrator has chosen a cluster, or when the other seat
//! no longer has that data.
//!
//! # Guarantees
//!
//! Without an administrator's choice, the Service changes its history only towards the recorded cluster, whichever pods restart. So
//! while the record names another cluster, a seat first waits for the seats that have not reported.
//!
//! A seat reports that it is starting before it reads the other seats for the last time. So of two that start together, at least one
//! sees the other. The seat of the recorded cluster then goes first, or else the lower seat.
//!
//! # Caveats
//!
//! The record may be stale, so the wait for a report ends after [`TIME_TO_REPORT`], unless the record has given this cluster up. A seat that
//! has never read the record starts at once (invariant 7). The leaders' agents find the other cluster later, because each misses a member.

use std::cmp::Reverse;
use std::time::Duration;

use muster_reasons::Reason;

use crate::timing::{ASK_INTERVAL, REST_INTERVAL, TIME_TO_OFFER_CHOICE, TIME_TO_REPORT};
use crate::types::{
    Action, Birth, BirthPhase, ClusterId, Draft, Memory, Need, Observed, Phase, Rival, Seat, Service, Time, Workload,
};
use crate::{advice, recovery};

const NEEDS: [Need; 2] = [Need::Birth, Need::Peers];
/// The revision of a cluster that has never had a write.
const EMPTY: u64 = 1;

/// Stops the local etcd if its cluster has to give way. `None` if it may continue.
pub(crate) fn while_running(observed: &Observed, memory: &mut Memory, now: Time) -> Option<Draft> {
    let own = observed.disk.wal?.cluster;
    if observed.disk.foreign || observed.container_ends {
        return None;
    }
    let has_leader = observed.local.fresh(now).is_some_and(|status| status.leader.is_some());
    if has_leader && is_recorded(observed, own) {
        return None;
    }
    let mut rivals = rivals(observed, own, now).into_iter();
    let (rival, _) = rivals.find(|(rival, service)| prevails(observed, *rival, *service, own))?;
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
    let recorded_other = formed_cluster(observed).filter(|recorded| *recorded != own);
    if rivals.is_empty() && memory.rival.is_none() && recorded_other.is_none() {
        return Ok(());
    }
    if is_record_outdated(observed, now) {
        return Err(Draft::read(all));
    }
    // Of two clusters that the record does not name, either could win the next restart.
    let prevailing = rivals
        .iter()
        .filter(|(rival, service)| recorded_other.is_some() || prevails(observed, *rival, *service, own))
        .min_by_key(|(rival, _)| Some(rival.cluster) != recorded_other);
    let remembered = memory.rival.filter(|rival| still_prevails(observed, *rival, own, now));
    memory.rival = match (prevailing, remembered) {
        // The message would otherwise change with every write.
        (Some((seen, _)), Some(known)) if seen.cluster == known.cluster && known.revision > EMPTY => Some(known),
        (Some((seen, _)), _) => Some(*seen),
        (None, remembered) => remembered,
    };
    let outcome = match (memory.rival, recorded_other) {
        (Some(rival), _) => Err(give_way(observed, own, rival, memory, now)),
        (None, Some(recorded)) => await_reports(observed, own, recorded, memory, now),
        (None, None) => take_turn(observed, own, &rivals, memory, now),
    };
    outcome.map_err(|draft| draft.reading(all))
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

/// Whether `own` gives way to the cluster of `rival`: the record puts that first, or it serves and the record has no preference.
fn prevails(observed: &Observed, rival: Rival, service: Service, own: ClusterId) -> bool {
    outranks(observed, rival.cluster, own) || (service == Service::Serving && !outranks(observed, own, rival.cluster))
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
            revision: report.revision,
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

/// The cluster that the birth record names, if that has formed and was not abandoned.
fn formed_cluster(observed: &Observed) -> Option<ClusterId> {
    let birth = observed.known_record()?;
    if birth.phase == BirthPhase::Formed && !birth.is_abandoned() {
        birth.cluster
    } else {
        None
    }
}

/// Whether the birth record puts `first` before `other`.
fn outranks(observed: &Observed, first: ClusterId, other: ClusterId) -> bool {
    formed_cluster(observed) == Some(first) || replaces(observed, first, other)
}

/// Whether the birth record says that `new` has replaced `old`.
fn replaces(observed: &Observed, new: ClusterId, old: ClusterId) -> bool {
    let record = observed.known_record();
    record.is_some_and(|birth| recovery::successor(birth, old) == Some(new))
}

/// Whether a seat that has given way keeps waiting, although it does not see the other cluster now.
fn still_prevails(observed: &Observed, rival: Rival, own: ClusterId, now: Time) -> bool {
    let report = observed.report_of(rival.seat, now);
    let has_lost_its_data = report.is_some_and(|report| report.cluster != Some(rival.cluster));
    let is_abandoned = observed
        .known_record()
        .is_some_and(|birth| birth.abandoned == Some(rival.cluster));
    !has_lost_its_data && !is_abandoned && !outranks(observed, own, rival.cluster)
}

/// Waits for an administrator's choice or, if that is made, for the chosen cluster to serve.
fn give_way(observed: &Observed, own: ClusterId, rival: Rival, memory: &Memory, now: Time) -> Draft {
    let conflict = conflict(own, rival);
    if !replaces(observed, rival.cluster, own) {
        let choices = choices(observed, own, rival);
        let why = format!("{conflict}: etcd stays stopped, and keeps its data{choices}");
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

/// Returns `Ok` once every wanted seat has shown that it lacks the data of the `recorded` cluster, or has had its time for that.
fn await_reports(
    observed: &Observed,
    own: ClusterId,
    recorded: ClusterId,
    memory: &Memory,
    now: Time,
) -> Result<(), Draft> {
    let has_reported = |seat: &Seat| {
        let report = observed.report_of(*seat, now);
        *seat == observed.me.seat || report.is_some_and(|report| report.cluster.is_some() || !report.has_data)
    };
    let awaited = match observed.hint.and_then(Workload::seats) {
        Some(wanted) => wanted
            .seats()
            .find(|seat| !has_reported(seat))
            .map(|seat| seat.to_string()),
        None => Some("another seat".to_owned()),
    };
    let (Some(awaited), Some(birth)) = (awaited, observed.known_record()) else {
        return Ok(());
    };
    let mut why = format!(
        "this volume has data of cluster {own}, but the birth record names cluster {recorded}, whose data {awaited} may have: \
         waiting for its report"
    );
    // A record that knows this cluster is later than the volume, and so is not stale.
    let is_given_up = birth.predecessors.contains(&own) || birth.abandoned == Some(own);
    if !is_given_up {
        let wait = memory
            .wait
            .filter(|wait| wait.phase == Phase::Waiting && wait.reason == Reason::WrongCluster);
        if wait.is_some_and(|wait| wait.lasted(now) >= TIME_TO_REPORT) {
            return Ok(());
        }
        why += &format!(", for {} s at most", TIME_TO_REPORT.as_secs());
    } else if has_lasted(memory, now) {
        let back = advice::continue_with(&observed.me, own, recorded, birth, observed.disk.own_token_key);
        why += &format!("; bring that seat back; only if the data of {recorded} is permanently lost, {back}");
    }
    Err(Draft::wait(Phase::Waiting, Reason::WrongCluster, why, ASK_INTERVAL))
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

/// The command for each choice. The first is for the other cluster, which has prevailed, unless only this one has had a write.
fn choices(observed: &Observed, own: ClusterId, rival: Rival) -> String {
    let Some(birth) = observed.known_record() else {
        return String::new();
    };
    let here = Rival {
        seat: observed.me.seat,
        cluster: own,
        revision: observed.disk.revision,
        own_token_key: observed.disk.own_token_key,
    };
    let mut sides = [(rival, own), (here, rival.cluster)];
    if rival.revision == EMPTY && here.revision > EMPTY {
        sides.reverse();
    }
    let open = sides.into_iter().filter(|(chosen, _)| {
        let has_yet_to_form = birth.cluster == Some(chosen.cluster) && birth.phase != BirthPhase::Formed;
        !has_yet_to_form
    });
    let commands: Vec<String> = open
        .map(|(chosen, other)| advice::continue_with(&observed.me, chosen.cluster, other, birth, chosen.own_token_key))
        .collect();
    let recorded = match birth.cluster {
        Some(cluster) if is_recorded(observed, cluster) => cluster.to_string(),
        _ => "neither".to_owned(),
    };
    format!(
        "; the birth record names {recorded}; {}, and {}; the cluster that you do not choose stops, and sets its data aside; {}",
        extent(rival),
        extent(here),
        commands.join("; or ")
    )
}

/// How much data a cluster has. One that serves may have had more writes since.
fn extent(side: Rival) -> String {
    let Rival { cluster, revision, .. } = side;
    match revision {
        0 => format!("the revision of {cluster} is unknown"),
        EMPTY => format!("{cluster} is empty, at revision {EMPTY}"),
        _ => format!("{cluster} has reached revision {revision}"),
    }
}
