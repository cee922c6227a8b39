//! Refusals of a seat whose etcd image has no `etcdutl`, the program that makes a data directory from a database.
//!
//! A recovery, a restore and an adoption all end with that step. They are refused before their first one, so the birth
//! record, etcd and its data stay as they are.

use muster_reasons::Reason;

use crate::advice;
use crate::timing::REST_INTERVAL;
use crate::types::{Birth, BirthPhase, Draft, Need, Observed, Phase};

/// Replaces the message of a seat without quorum by the refusal of the recovery that was requested for it.
pub(crate) fn tell_refused_recovery(draft: &mut Draft) {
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

/// The same for the snapshot that the next bootstrap claim is for, if there is one. A founder with ephemeral storage is
/// not evicted once it has the claim, so a corrected image would not reach it.
pub(crate) fn required_to_claim(observed: &Observed, birth: &Birth) -> Result<(), Draft> {
    // The snapshot of an abandoned cluster counts only if that cluster was still waiting for it.
    let awaited = birth.phase == BirthPhase::Claimed && birth.predecessors.is_empty();
    let snapshot = match birth.is_given_up() {
        true => birth.restore.as_ref().or(birth.snapshot.as_ref().filter(|_| awaited)),
        false => birth.snapshot.as_ref(),
    };
    snapshot.map_or(Ok(()), |snapshot| required(observed, snapshot))
}
