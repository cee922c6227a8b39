//! Keeps the birth record in the phase `formed`, recreates it if it was deleted or emptied, and adopts a copy of it.

use muster_reasons::Reason;

use crate::running::fallback::is_fallback;
use crate::running::{fallback, pending_work, publication};
use crate::timing::{BIRTH_RECORD_INTERVAL, BIRTH_RECORD_INTERVAL_AT_REST, RETRY_INTERVAL, TIME_TO_DEPUTISE};
use crate::types::{
    Action, Attempts, Birth, BirthPhase, ClusterId, Draft, EtcdStatus, Freshness, Memory, Need, Observed, Phase,
    Provenance, Time,
};

/// Decides whether this agent reads or writes the birth record. `None` if neither.
///
/// The founder's agent writes `formed` once. The leader's agent rewrites a record that is gone, and checks often only
/// while a seat is known to need it. The followers' agents check [`TIME_TO_DEPUTISE`] later, and of them only the
/// fallback agent writes.
pub(crate) fn birth_record(
    observed: &Observed,
    status: &EtcdStatus,
    leads: bool,
    memory: &mut Memory,
    now: Time,
) -> Option<Draft> {
    let cluster = status.identity.cluster;
    if !is_due(observed, cluster, leads, memory, now) {
        return None;
    }
    let lacks_uid = |birth: &Birth| birth.cluster == Some(cluster) && birth.provenance != Provenance::Original;
    let formed = |record: &Option<Birth>| {
        let birth = record.as_ref();
        birth.is_some_and(|birth| birth.phase == BirthPhase::Formed && !lacks_uid(birth))
    };
    let written = observed.birth.fresh(now).is_some_and(formed);
    // A failed write is retried with backoff, and blocks nothing else.
    if memory.record_attempts.is_some_and(|attempts| !attempts.again(now)) && !written {
        return None;
    }
    let all = if leads {
        vec![Need::Birth, Need::Workload, Need::Peers, Need::List(Some(cluster))]
    } else {
        fallback::needs(cluster).to_vec()
    };
    let record = match observed.birth.check(now) {
        // Read together with housekeeping's needs. Read alternately, each could be stale when the other arrives,
        // forever.
        Freshness::Stale if pending_work::something_is_due(observed) => return Some(Draft::read(all)),
        Freshness::Stale if !leads && publication::is_due(observed, memory) => {
            return Some(Draft::read(fallback::RECORDS));
        }
        Freshness::Stale => return Some(Draft::read([Need::Birth])),
        // Only other seats need the record, so this seat continues its own work.
        Freshness::Failed(_) => return None,
        Freshness::Fresh(record) => record,
    };
    let write = match record {
        None => Action::RepublishBirth { cluster },
        Some(birth) if birth.phase == BirthPhase::Unclaimed => Action::RepublishBirth { cluster },
        Some(birth) if birth.phase == BirthPhase::Claimed && birth.cluster == Some(cluster) => Action::MarkFormed,
        Some(birth) if lacks_uid(birth) => Action::RepublishBirth { cluster },
        Some(_) => {
            memory.formed_as_of = Some(now);
            memory.record_unknown_since = None;
            memory.record_attempts = None;
            return None;
        }
    };
    if !leads {
        let list = match fallback::members(observed, cluster, now) {
            Ok(list) => list,
            Err(read) => return read,
        };
        if list.cluster != cluster || !is_fallback(observed, list, status, now) {
            return None;
        }
    }
    Attempts::note(&mut memory.record_attempts, now);
    Some(
        Draft::act(
            Phase::Voter,
            Reason::WritingBirthRecord,
            "marking the cluster as formed in the birth record",
            [write],
        )
        .reading([Need::Birth]),
    )
}

/// Whether it is time to read the birth record.
fn is_due(observed: &Observed, cluster: ClusterId, leads: bool, memory: &mut Memory, now: Time) -> bool {
    // The leader's agent reports such a record, and must notice its correction.
    let names_another = observed
        .known_record()
        .is_some_and(|birth| birth.cluster.is_some_and(|id| id != cluster));
    // A seat that lost its volume needs the record too, but its old member is still listed. The slow check covers it.
    let interval = if observed.record_overwritten && !names_another {
        RETRY_INTERVAL
    } else if names_another || pending_work::lacks_members(observed) {
        BIRTH_RECORD_INTERVAL
    } else {
        BIRTH_RECORD_INTERVAL_AT_REST
    };
    match memory.formed_as_of {
        Some(at) if leads => now.since(at) > interval,
        None if leads => true,
        known => {
            let since = known.unwrap_or_else(|| *memory.record_unknown_since.get_or_insert(now));
            now.since(since) > interval + TIME_TO_DEPUTISE
        }
    }
}
