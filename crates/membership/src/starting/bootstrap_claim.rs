//! Passes the bootstrap claim to the seat's next volume, if the current one may be deleted before etcd has written a
//! WAL.
//!
//! An etcd that cannot start has bootstrapped nothing, and fixing its options replaces the pod. With ephemeral storage
//! the new pod has another volume, so the seat releases the claim before its pod terminates:
//!
//! ```text
//!   claimed by volume v ── no WAL, no etcd, v gets a new ID ──▶ released ── the next volume w ──▶ claimed by w
//! ```
//!
//! The claim keeps its token and the cluster ID that derives from it. At any time, at most one volume may start etcd
//! with it. The write that releases it may be lost or take effect late. By then no volume has the old ID, and the next
//! volume takes the claim by compare-and-swap, after which a late write fails.

use muster_reasons::Reason;

use crate::starting::founder::{unread, wait_for_founder, wait_to_bootstrap, wanted_to_bootstrap};
use crate::timing::{ASK_INTERVAL, RETRY_INTERVAL, TIME_TO_RETURN_CLAIM};
use crate::types::{
    Action, Birth, BirthPhase, Draft, Endpoint, Freshness, Launcher, Memory, Need, Observed, Phase, Seat, Time,
    founding_cluster_id,
};

/// Releases this volume's claim, because the pod is terminating and the next one may have another volume. `None` if
/// there is no claim to release, or no time left.
pub(crate) fn release(observed: &Observed, memory: &Memory, now: Time) -> Option<Draft> {
    let disk = &observed.disk;
    let empty = disk.wal.is_none() && !disk.wal_seen && disk.join.is_none() && disk.unreadable.is_none();
    // Only a launcher that waits for a plan proves that no etcd runs: it has none, and its lock excludes other pods.
    let idle = matches!(observed.launcher, Launcher::AwaitingPlan { .. });
    let in_time = |since: Time| now.since(since) < TIME_TO_RETURN_CLAIM;
    if observed.me.seat != Seat(0) || !empty || !idle || !memory.hook_since.is_some_and(in_time) {
        return None;
    }
    let why = "the pod is terminating before etcd wrote a WAL: releasing the bootstrap claim to the seat's next volume";
    let draft = match observed.birth.check(now) {
        Freshness::Stale => return Some(Draft::read([Need::Birth])),
        Freshness::Failed(_) => Draft::wait(Phase::Waiting, Reason::PodEnding, why, RETRY_INTERVAL),
        Freshness::Fresh(record) => {
            let volume = claimed_here(observed, record.as_ref()?)?.clone();
            let give = [Action::ReturnClaim { volume }];
            Draft::act(Phase::Waiting, Reason::PodEnding, why, give).within(ASK_INTERVAL)
        }
    };
    Some(draft.reading([Need::Birth]))
}

/// The ID under which this volume holds the claim: its current one, or the one from before it began to release the
/// claim.
fn claimed_here<'a>(observed: &Observed, birth: &'a Birth) -> Option<&'a String> {
    let (_, seat, volume) = birth.founder.as_ref()?;
    let named = [Some(&observed.me.volume), observed.disk.former_name.as_ref()].contains(&volume.as_ref());
    let counts = birth.phase == BirthPhase::Claimed && birth.cluster != birth.abandoned;
    volume.as_ref().filter(|_| counts && named && *seat == observed.me.seat)
}

/// Whether no volume may bootstrap with the claim, and this volume is bound to no member. That is so if the previous
/// volume released the claim, or this one began to.
pub(crate) fn is_free(observed: &Observed, birth: &Birth) -> bool {
    let given = birth.founder.as_ref().is_some_and(|(_, _, volume)| volume.is_none());
    let bound = observed.disk.join.or(observed.disk.tombstone).is_some();
    !bound && (given || claimed_here(observed, birth).is_some())
}

/// Takes the free claim, if this is the founder's seat. No cluster can have been bootstrapped meanwhile, and no seat
/// joins before the cluster has formed.
pub(crate) fn take_over(observed: &Observed, birth: &Birth, now: Time) -> Result<Draft, Draft> {
    let mine = birth.founder.as_ref().filter(|(_, seat, _)| *seat == observed.me.seat);
    let Some((token, ..)) = mine else {
        return Err(wait_for_founder());
    };
    let all = [Need::Birth, Need::Workload, Need::Peers];
    wanted_to_bootstrap(observed, &all, now)?;
    // A terminating pod must not take the claim, which it may have just released. The agent learns of its termination
    // from the EndpointSlices, so a pod that is not listed there may be terminating without knowing it.
    let endpoint = observed.endpoint.need(now, &all, |cause| {
        unread(cause, "cannot check whether this pod is terminating").reading([Need::Peers])
    })?;
    if *endpoint != Endpoint::Published {
        let why = "this pod is not in the EndpointSlices yet, so it may be terminating";
        return Err(wait_to_bootstrap(Reason::NameNotPublished, why).reading([Need::Peers]));
    }
    let why = "taking over the bootstrap claim, which the seat's previous volume released before etcd wrote a WAL";
    let take = Action::ClaimBirth {
        token: token.clone(),
        // The corrected spec may have changed the seat's URL, and with it the ID.
        cluster: founding_cluster_id(&observed.me.peer_url, token),
    };
    Ok(Draft::act(Phase::Founding, Reason::Founding, why, [take]).reading([Need::Birth]))
}
