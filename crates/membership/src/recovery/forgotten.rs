//! A volume that has outlived the birth record, while the new one asks for a restore.
//!
//! The founder waits for as long as a volume has data. A recovery would end that wait too, but with the volume's data instead of the
//! snapshot. So the seat first advises abandoning its cluster, and then archives its data. A quorum that returns before that wins.

use muster_reasons::Reason;

use super::is_leaderless;
use crate::rejoin;
use crate::types::{Action, Birth, BirthPhase, ClusterId, Draft, Identity, Need, Observed, Phase, Time, either};

/// The snapshot from which an unclaimed record's cluster is to start.
pub(crate) fn awaited_restore(birth: &Birth) -> Option<&str> {
    if birth.phase == BirthPhase::Unclaimed {
        birth.restore.as_deref()
    } else {
        None
    }
}

/// The snapshot in favor of which an administrator has abandoned `cluster`.
fn preferred_restore(observed: &Observed, cluster: ClusterId, now: Time) -> Option<&str> {
    let birth = observed.birth.fresh(now)?.as_ref()?;
    if birth.abandoned != Some(cluster) {
        return None;
    }
    awaited_restore(birth)
}

/// Stops an etcd without a leader whose cluster was abandoned for the restore.
pub(super) fn stop(observed: &Observed, own: ClusterId, now: Time) -> Option<Draft> {
    let restore = preferred_restore(observed, own, now)?;
    is_leaderless(observed, now).then(|| {
        let why = format!("cluster {own} was abandoned to restore from {restore}: stopping etcd");
        Draft::act(Phase::Joining, Reason::Superseded, why, [Action::EndForSuccessor]).reading([Need::Birth])
    })
}

/// Archives the data after [`stop`]. The caller knows that this agent stopped etcd, and that the cluster has no quorum.
pub(crate) fn set_aside(observed: &Observed, wal: Identity, now: Time) -> Option<Draft> {
    let again = [Need::Birth, Need::Workload, Need::List(Some(wal.cluster))];
    if observed.birth.is_stale(now) && observed.known_record().and_then(awaited_restore).is_some() {
        return Some(Draft::read(again));
    }
    let restore = preferred_restore(observed, wal.cluster, now)?;
    let gone = format!("cluster {} was abandoned to restore from {restore}", wal.cluster);
    Some(either(rejoin::superseded_cluster(observed, wal, &gone, now)).reading(again))
}
