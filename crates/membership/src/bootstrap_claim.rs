//! The claim to found, when its volume may go before etcd ever had a log on it: it goes to the seat's next volume.
//!
//! An etcd that cannot start has founded nothing, and a mistake in its options is mended by another pod. If the pods hold
//! the data, that pod has another volume. So the seat gives the claim back before its pod ends:
//!
//! ```text
//!   claimed by volume v ── no log, etcd does not run, v is renamed ──▶ claimed by none ── the next volume ──▶ claimed by w
//! ```
//!
//! The claim itself stays as it is, with its token and the cluster ID that follows from it. At any time one volume at most
//! may start etcd by it. The write that gives it back may be lost, or land late: by then no volume has the old name, and
//! whoever takes the claim over does so by compare-and-swap, after which a late write fails.

use muster_reasons::Reason;

use crate::bootstrap::{unread, wait_for_founder, wait_to_bootstrap, wanted_to_found};
use crate::decision::{Action, Draft, Need, Phase};
use crate::ids::{Seat, Time, founding_cluster_id};
use crate::memory::Memory;
use crate::observed::{Birth, BirthPhase, Endpoint, Freshness, Launcher, Observed};
use crate::timing::{ASK_INTERVAL, RETRY_INTERVAL, TIME_TO_RETURN_CLAIM};

/// Gives the claim of this volume back: the pod ends, and the next one may have another volume. `None` if there is
/// nothing to give back, or no time left for it.
pub(crate) fn give_back(observed: &Observed, memory: &Memory, now: Time) -> Option<Draft> {
    let disk = &observed.disk;
    let empty = disk.wal.is_none() && !disk.wal_seen && disk.join.is_none() && disk.unreadable.is_none();
    // Only a launcher that waits for a plan runs no etcd for certain, and keeps every other from the volume.
    let idle = matches!(observed.launcher, Launcher::AwaitingPlan { .. });
    let in_time = |since: Time| now.since(since) < TIME_TO_RETURN_CLAIM;
    if observed.me.seat != Seat(0) || !empty || !idle || !memory.hook_since.is_some_and(in_time) {
        return None;
    }
    let why = "the pod is ending before etcd had a log: the seat's next volume may found the cluster";
    let draft = match observed.birth.check(now) {
        Freshness::Stale => return Some(Draft::look([Need::Birth])),
        Freshness::Failed(_) => Draft::wait(Phase::Waiting, Reason::PodEnding, why, RETRY_INTERVAL),
        Freshness::Fresh(record) => {
            let volume = claimed_here(observed, record.as_ref()?)?.clone();
            let give = [Action::ReturnClaim { volume }];
            Draft::act(Phase::Waiting, Reason::PodEnding, why, give).within(ASK_INTERVAL)
        }
    };
    Some(draft.reading([Need::Birth]))
}

/// The name under which this volume has the claim: its own, or the one it had before it began to give the claim back.
fn claimed_here<'a>(observed: &Observed, birth: &'a Birth) -> Option<&'a String> {
    let (_, seat, volume) = birth.founder.as_ref()?;
    let named = [Some(&observed.me.volume), observed.disk.former_name.as_ref()].contains(&volume.as_ref());
    let counts = birth.phase == BirthPhase::Claimed && birth.cluster != birth.abandoned;
    volume.as_ref().filter(|_| counts && named && *seat == observed.me.seat)
}

/// True if no volume may found by the claim, and this one is bound to no member: the last one gave it back, or this one
/// began to.
pub(crate) fn is_free(observed: &Observed, birth: &Birth) -> bool {
    let given = birth.founder.as_ref().is_some_and(|(_, _, volume)| volume.is_none());
    let bound = observed.disk.join.or(observed.disk.tombstone).is_some();
    !bound && (given || claimed_here(observed, birth).is_some())
}

/// Takes over the claim that is free, if this is the founder's seat. Nobody can have founded meanwhile, and nobody joins
/// before the cluster has formed.
pub(crate) fn take_over(observed: &Observed, birth: &Birth, now: Time) -> Result<Draft, Draft> {
    let mine = birth.founder.as_ref().filter(|(_, seat, _)| *seat == observed.me.seat);
    let Some((token, ..)) = mine else {
        return Err(wait_for_founder());
    };
    let all = [Need::Birth, Need::Workload, Need::Peers];
    wanted_to_found(observed, &all, now)?;
    // They also say whether this very pod ends: it may be the one that has just given the claim back.
    // One that is not published, or no longer, may be ending unseen.
    let endpoint = observed.endpoint.need(now, &all, |cause| {
        unread(cause, "the EndpointSlices say whether this pod is ending").reading([Need::Peers])
    })?;
    if *endpoint != Endpoint::Published {
        let why = "this pod is not in the EndpointSlices yet, which say whether it is ending";
        return Err(wait_to_bootstrap(Reason::NameNotPublished, why).reading([Need::Peers]));
    }
    let why = "the seat's last volume gave the claim back before etcd had a log: this volume takes it over";
    let take = Action::ClaimBirth {
        token: token.clone(),
        // The corrected spec may have changed the seat's URL, and with it the ID.
        cluster: founding_cluster_id(&observed.me.peer_url, token),
    };
    Ok(Draft::act(Phase::Founding, Reason::Founding, why, [take]).reading([Need::Birth]))
}
