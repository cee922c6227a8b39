//! Refusals for an etcd image without `etcdutl`, which builds a data directory from a database.
//!
//! Recovery, restore and adoption all need `etcdutl` as their last step. They are refused before their first step, so
//! that the birth record, etcd and its data remain unchanged.

use muster_reasons::Reason;

use crate::advice;
use crate::timing::REST_INTERVAL;
use crate::types::{Birth, BirthPhase, Draft, Need, Observed, Phase};

/// Replaces the "no quorum" message with the refusal of the recovery that was requested for this seat.
pub(crate) fn report_refused_recovery(draft: &mut Draft) {
    draft.phase = Some(Phase::Refused);
    draft.reason = Some(Reason::EtcdutlMissing);
    draft.why = format!(
        "cannot recover from this seat's data: the etcd image has no etcdutl; etcd and its data are unchanged; {}, \
         then request the recovery again",
        advice::change_image()
    );
}

/// Returns `Ok` only if this seat can bootstrap a cluster from `source`.
pub(crate) fn required(observed: &Observed, source: &str) -> Result<(), Draft> {
    if !observed.lacks_etcdutl {
        return Ok(());
    }
    let why = format!(
        "cannot bootstrap from {source}: the etcd image has no etcdutl; {}",
        advice::change_image()
    );
    Err(Draft::wait(Phase::Refused, Reason::EtcdutlMissing, why, REST_INTERVAL).reading([Need::Birth]))
}

/// Like [`required`], for the snapshot that the next bootstrap claim would restore, if any. This is checked before the
/// claim: a founder with ephemeral storage is not evicted once it holds the claim, so it would never get a corrected
/// image.
pub(crate) fn required_to_claim(observed: &Observed, birth: &Birth) -> Result<(), Draft> {
    // The snapshot of an abandoned cluster counts only if that cluster was still waiting for it.
    let awaited = birth.phase == BirthPhase::Claimed && birth.predecessors.is_empty();
    let snapshot = if birth.is_abandoned() {
        birth.restore.as_ref().or(birth.snapshot.as_ref().filter(|_| awaited))
    } else {
        birth.snapshot.as_ref()
    };
    snapshot.map_or(Ok(()), |snapshot| required(observed, snapshot))
}
