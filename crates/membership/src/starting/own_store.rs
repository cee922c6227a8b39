//! Keeps a cluster from starting empty beside its own backups, as it would when its manifests are applied again in a new namespace.

use muster_reasons::Reason;

use crate::advice;
use crate::starting::founder::{wait, wait_to_bootstrap};
use crate::timing::REST_INTERVAL;
use crate::types::{Birth, BirthPhase, Draft, Need, Observed, Phase, Seat, StoreListing};

impl Observed {
    /// Whether this seat would be the founder of an empty cluster, and needs a listing of its store first.
    #[must_use]
    pub fn awaits_listing(&self) -> bool {
        let checks = |birth: &Birth| birth.checks_store && birth.phase != BirthPhase::Formed;
        let is_empty = self.own_store == Some(StoreListing::Empty);
        self.me.seat == Seat(0) && self.disk.wal.is_none() && self.known_record().is_some_and(checks) && !is_empty
    }
}

/// Returns `Ok` unless the cluster would start empty, and its store may have an earlier cluster's data.
pub(super) fn may_start(observed: &Observed) -> Result<(), Draft> {
    if !observed.awaits_listing() {
        return Ok(());
    }
    Err(match &observed.own_store {
        Some(StoreListing::Holds(earlier, data)) => {
            let why = format!(
                "no volume has data, but the backup store has {data}, so this cluster does not start empty; {}",
                advice::restore_or_start_empty(&observed.me, *earlier)
            );
            Draft::wait(Phase::Lost, Reason::ClusterLost, why, REST_INTERVAL).reading([Need::Birth])
        }
        Some(StoreListing::Failed(cause)) => {
            let why = format!(
                "cannot check the backup store for an earlier cluster's data: {cause}; the cluster starts once that works, or {}",
                advice::skip_listing()
            );
            wait(Reason::OlderDataPossible, why, REST_INTERVAL)
        }
        Some(StoreListing::Empty) | None => wait_to_bootstrap(
            Reason::OlderDataPossible,
            &format!(
                "the backup store may have an earlier cluster's data; {}",
                advice::inspect_listing(&observed.me)
            ),
        ),
    })
}
