//! Moves that change objects in the API server.

use crate::etcd;
use crate::intern::Pools;
use crate::moves::{Move, Settings};
use crate::state::{Pod, Record, State};

/// The birth record is deleted or recreated.
pub fn record(settings: &Settings, pools: &Pools, s: &mut State, m: Move) -> Option<()> {
    if m == Move::RecordDeleted {
        (s.record != Record::Missing).then_some(())?;
        s.record = Record::Missing;
    } else {
        (s.record == Record::Missing && s.api_cut != State::API_DOWN && !s.deleting).then_some(())?;
        s.record = if settings.operator {
            // While the StatefulSet exists, the operator recreates the record only for a cluster that it knows.
            s.published.then_some(Record::Formed {
                claim: s.cluster,
                founder_known: false,
            })?
        } else {
            // An administrator recreates it as unclaimed. That is not modeled for a cluster that is down, or may go
            // down before its leader's agent has rewritten the record (see "Limits" in docs/design/invariants.md).
            let last = s.faults == 0;
            let young = s.cluster == 0 && (s.claims == 0 || last);
            let alive = etcd::working_leader(s, pools).is_some() && last;
            (young || alive).then_some(Record::Unclaimed { attested: false })?
        };
    }
    s.record_rev += 1;
    s.returning = false;
    Some(())
}

/// The write that releases the bootstrap claim takes effect.
pub fn returned(s: &mut State) -> Option<Result<(), String>> {
    let Record::Claimed(claim) = s.record else { return None };
    s.returning.then_some(())?;
    s.returning = false;
    s.record = Record::Returned(claim);
    let founded = s.seats.iter().any(|seat| seat.claim == claim && seat.wal.is_some());
    let why = "one cluster: the claim is given back, and its volume has founded by it";
    Some(if founded { Err(why.into()) } else { Ok(()) })
}

/// The leader's agent publishes the cluster ID in the EtcdCluster's status.
pub fn publish(settings: &Settings, pools: &Pools, s: &mut State) -> Option<()> {
    let leader = etcd::working_leader(s, pools)?;
    // The agent marks the volume as having a WAL before it publishes.
    let noted = s.seats[leader.seat()].wal_seen && s.api_answers(leader.seat());
    (settings.operator && !s.published && noted).then(|| s.published = true)
}

/// An administrator or the operator changes the replicas. Pods above the new number start to terminate at once.
pub fn scale(pools: &Pools, s: &mut State, m: Move) -> Option<()> {
    match m {
        Move::Scale(to) => {
            s.scalings = s.scalings.checked_sub(1)?;
            s.replicas = to;
            s.shrink = None;
        }
        Move::Shrink(to) => {
            s.scalings = s.scalings.checked_sub(1)?;
            (s.replicas > to).then_some(())?;
            s.shrink = Some(to);
        }
        _ => {
            let to = s.shrink?;
            etcd::working_leader(s, pools)?;
            let config = pools.configs.get(s.config);
            let left = config.iter().all(|e| e.id.seat() < usize::from(to));
            left.then_some(())?;
            s.replicas = to;
            s.shrink = None;
        }
    }
    let unwanted = s.seats.iter_mut().skip(s.replicas.into());
    unwanted
        .filter(|seat| seat.pod != Pod::Gone)
        .for_each(|seat| seat.pod = Pod::Ending);
    Some(())
}
