//! Volumes that a tool such as Velero has restored under the same name, together with the birth record.
//!
//! They lack the writes since the copy was made, so their members would use those revisions again, and watchers would miss events. An
//! [`adoption`](super::adoption) makes the revisions jump, but drops what was only in a WAL. The volumes may be the originals, too, so only
//! an administrator can choose.

use muster_reasons::Reason;

use crate::advice;
use crate::recovery::etcdutl;
use crate::timing::{REST_INTERVAL, RETRY_INTERVAL};
use crate::types::{Action, ClusterId, Draft, Need, Observed, Phase, Seat, Service, Time};

/// Returns `Ok` unless the birth record of `own` is a copy, and no member serves. A record that cannot be read holds nothing up.
pub(super) fn may_resume(observed: &Observed, own: ClusterId, now: Time) -> Result<(), Draft> {
    let all = [Need::Birth, Need::Peers, Need::List(Some(own))];
    if observed.awaits_permissions {
        let why = "this volume last ran under another service account, and the present one may not read the birth record: \
                   waiting for its Role and RoleBinding, which may be about to be restored";
        return Err(Draft::wait(Phase::Waiting, Reason::ApiServerRefused, why, RETRY_INTERVAL).reading(all));
    }
    let record = observed.known_record();
    let Some(birth) = record.filter(|birth| birth.is_formed_copy() && birth.cluster == Some(own)) else {
        return Ok(());
    };
    if observed.birth.is_stale(now) || observed.peers.is_stale(now) {
        return Err(Draft::read(all));
    }
    let serves = |seat: &Seat| {
        let report = observed.report_of(*seat, now);
        report.is_some_and(|report| report.cluster == Some(own) && report.service == Service::Serving)
    };
    let peers = observed.peers.fresh(now);
    if peers.is_some_and(|peers| peers.keys().any(serves)) {
        return Ok(());
    }
    // An adoption cannot be taken back, so it needs a fresh record, and the other seats' reports.
    if birth.adopts && observed.birth.fresh(now).is_some() && peers.is_some() {
        etcdutl::required(observed, "the data on this volume")?;
        let why = format!("this volume is a copy from cluster {own}: offering its data to a new cluster");
        return Err(Draft::act(Phase::Founding, Reason::Recovering, why, [Action::AdoptVolume]).reading(all));
    }
    let why = format!(
        "the birth record is a restored copy, so this volume may lack the last writes of cluster {own}, whose revisions would be \
         used again: etcd stays stopped, and keeps its data; {}",
        advice::adopt_or_resume(&observed.me)
    );
    Err(Draft::wait(Phase::Refused, Reason::WrongCluster, why, REST_INTERVAL).reading(all))
}
