//! Reports that the cluster which serves is not the one in the birth record, so that no seat can join it.
//!
//! That happens if older volumes return, or if a predecessor outlives its successor. The messages have the patch that records
//! the serving cluster. No agent applies it: only an administrator can know that the recorded cluster is not needed.

use std::collections::BTreeMap;

use muster_reasons::Reason;

use super::successor;
use crate::advice;
use crate::timing::{FRESHNESS, READ_TIMEOUT, REST_INTERVAL};
use crate::types::{Birth, BirthPhase, ClusterId, Draft, Observed, Peer, Phase, Seat, Time, Wanted};

/// Refuses to join if a predecessor has outlived the recorded cluster: the predecessor serves, and every other volume
/// is empty. A recovery cannot be requested while there is a leader.
pub(crate) fn refusal(observed: &Observed, wanted: Wanted, now: Time) -> Option<Draft> {
    let (birth, peers) = (observed.birth.fresh(now)?.as_ref()?, observed.peers.fresh(now)?);
    let mut statuses = peers.values().filter_map(|peer| peer.etcd.fresh(now));
    let serving = statuses.find(|status| status.leader.is_some())?.identity.cluster;
    let recorded = successor(birth, serving)?;
    has_only(serving, observed, peers, wanted, now).then(|| {
        let why = format!(
            "the birth record names cluster {recorded}, but no seat has its data, and cluster {serving} is serving; if \
             the volumes of {recorded} are permanently lost, {}",
            advice::continue_with(&observed.me, serving, recorded, birth, false)
        );
        Draft::wait(Phase::Refused, Reason::WrongCluster, why, REST_INTERVAL)
    })
}

/// The state of the leader of `serving`, if the birth record names another cluster. It is only a message, so it accepts
/// stale readings, and stays while they are renewed.
pub(crate) fn report(observed: &Observed, serving: ClusterId, now: Time) -> Option<Draft> {
    let birth = observed.known_record()?;
    let recorded = birth.cluster.filter(|id| *id != serving)?;
    if birth.predecessors.contains(&serving) && !is_left_alone(observed, birth, serving, now) {
        return None;
    }
    let why = format!(
        "cluster {serving} is serving, but the birth record names cluster {recorded}, so no new member can join; if you \
         do not need the data of {recorded}, {}",
        advice::continue_with(&observed.me, serving, recorded, birth, observed.disk.own_token_key)
    );
    Some(Draft::wait(
        Phase::Voter,
        Reason::BirthRecordDamaged,
        why,
        REST_INTERVAL,
    ))
}

/// Whether the record will keep naming the successor of `serving`, and no seat had its data at the last poll. Otherwise the recovery or the
/// rollback may be under way, or this is an old majority that is cut off from the successor.
fn is_left_alone(observed: &Observed, birth: &Birth, serving: ClusterId, now: Time) -> bool {
    let wanted = observed.hint.and_then(|hint| hint.seats());
    let (Some(wanted), Some((at, peers))) = (wanted, &observed.peers.seen) else {
        return false;
    };
    let is_recent = now.since(*at) <= FRESHNESS + READ_TIMEOUT;
    // Only the direct predecessor can withdraw a claim.
    let is_final = birth.phase == BirthPhase::Formed || birth.predecessors.last() != Some(&serving);
    is_final && is_recent && has_only(serving, observed, peers, wanted, *at)
}

/// Whether every other seat runs a member of `serving`, or has an empty volume.
fn has_only(serving: ClusterId, observed: &Observed, peers: &BTreeMap<Seat, Peer>, wanted: Wanted, now: Time) -> bool {
    let has_no_other = |seat: Seat| {
        peers.get(&seat).is_some_and(|peer| match peer.etcd.fresh(now) {
            Some(status) => status.identity.cluster == serving,
            None => peer.agent.fresh(now).is_some_and(|report| !report.has_data),
        })
    };
    let others = wanted.seats().filter(|seat| *seat != observed.me.seat);
    others.chain(peers.keys().copied()).all(has_no_other)
}
