//! Decides for a volume without a WAL: the birth record says whether to bootstrap the cluster or to join it.
//!
//! # Flow
//!
//! ```text
//!   unclaimed ── seat 0 claims it ──▶ claimed ── the founder's etcd serves ──▶ formed ── the other seats join
//! ```
//!
//! The claim names the founder's volume and the cluster ID, which is computed in advance. The founder then starts a
//! one-member cluster, either empty or from the snapshot that the record names.
//!
//! # Guarantees
//!
//! - The claim is a compare-and-swap, and only the volume that it names bootstraps (invariant 1).
//! - Seat 0 claims only if no older data can exist. Neither the EtcdCluster's status nor its own volume may know of a
//!   cluster that was not abandoned, and no other pod may report data. In addition, either the record's creator attests
//!   that there were no PVCs, or every other seat reports an empty volume.
//! - No cluster starts empty while its [`own_store`] may have an earlier cluster's data.
//!
//! # Caveats
//!
//! The volume of an unwanted seat without a pod cannot be seen.

use std::collections::BTreeSet;
use std::time::Duration;

use muster_reasons::Reason;

use crate::recovery::{self, etcdutl};
use crate::starting::founder::{unread, wait, wait_for_founder, wait_to_bootstrap, wanted_to_bootstrap};
use crate::starting::{bootstrap_claim, join, migration, own_store};
use crate::timing::{REST_INTERVAL, RETRY_INTERVAL};
use crate::types::{
    Action, Birth, BirthPhase, ClusterId, Draft, Freshness, Memory, Need, Observed, Phase, Seat, StartPlan, Time,
    Wanted, either, founding_cluster_id,
};
use crate::{advice, second_cluster};

/// Decides for a volume without a WAL.
pub(crate) fn without_data(observed: &Observed, memory: &mut Memory, now: Time) -> Draft {
    if observed.disk.wal_seen {
        return join::lost_wal();
    }
    either(by_birth_record(observed, memory, now))
}

fn by_birth_record(observed: &Observed, memory: &mut Memory, now: Time) -> Result<Draft, Draft> {
    let record = observed.birth.need(now, &[Need::Birth], |cause| {
        let (reason, clause) = cause.of_birth_record();
        wait(
            reason,
            format!(
                "the volume is empty, and the birth record, which shows whether the cluster exists, cannot be read: \
                 {clause}"
            ),
            RETRY_INTERVAL,
        )
    })?;
    let Some(birth) = record else {
        return Err(wait(
            Reason::BirthRecordMissing,
            "the volume is empty and the birth record is missing",
            RETRY_INTERVAL,
        ));
    };
    let abandoned = birth.is_abandoned();
    let founder_here = birth
        .founder
        .as_ref()
        .filter(|(_, seat, volume)| *seat == observed.me.seat && volume.as_ref() == Some(&observed.me.volume));
    match (birth.phase, founder_here) {
        // The attestation predates any abandoned cluster, and does not cover adopted volumes.
        (BirthPhase::Unclaimed, _) => {
            let attested = birth.no_older_volumes && birth.abandoned.is_none() && !birth.adopts;
            bootstrap(observed, birth, attested, now)
        }
        _ if observed.holds_abandoned_recovery() => {
            let why = format!(
                "this volume holds the data of an abandoned recovery: {}",
                advice::resume_or_discard()
            );
            Err(wait_to_bootstrap(Reason::OlderDataPossible, &why))
        }
        _ if abandoned => bootstrap(observed, birth, false, now),
        (BirthPhase::Claimed, None) if bootstrap_claim::is_free(observed, birth) => {
            bootstrap_claim::take_over(observed, birth, now)
        }
        (BirthPhase::Claimed, Some((token, ..))) if observed.disk.join.is_none() => {
            recovery::may_bootstrap(observed, birth, now)?;
            own_store::may_start(observed)?;
            if let Some(snapshot) = &birth.snapshot {
                etcdutl::required(observed, snapshot)?;
            }
            let draft = found(observed, birth, token);
            if !draft.actions.is_empty() {
                second_cluster::may_found(observed, birth, now)?;
            }
            Ok(draft)
        }
        // The founder has served, so this volume had a WAL, even if the marker for that is gone too.
        (BirthPhase::Formed, Some(_)) => Ok(join::lost_wal()),
        _ => Ok(match birth.cluster {
            Some(cluster) => join::join(observed, cluster, birth.phase == BirthPhase::Formed, memory, now),
            None => Draft::wait(
                Phase::Refused,
                Reason::BirthRecordDamaged,
                format!(
                    "the birth record is claimed but has no cluster ID: {}",
                    advice::complete_the_record()
                ),
                REST_INTERVAL,
            )
            .reading([Need::Birth]),
        }),
    }
}

/// Starts the first member of the cluster that this volume has claimed. If the record names a snapshot, it never starts
/// without it.
fn found(observed: &Observed, birth: &Birth, token: &str) -> Draft {
    let start = |why: &str, from_snapshot| {
        let token = token.to_owned();
        let plan = StartPlan::New { token, from_snapshot };
        Draft::act(Phase::Founding, Reason::Founding, why, [Action::Start(plan)])
    };
    match &birth.snapshot {
        None if observed.lacks_password => wait(
            Reason::AuthenticationUnsettled,
            "the cluster does not start without a usable root password",
            RETRY_INTERVAL,
        ),
        None => start(
            "this volume holds the bootstrap claim: starting etcd as the first member",
            false,
        ),
        Some(_) if observed.disk.snapshot.as_deref() == Some(token) => start(
            "snapshot received: restoring it and starting etcd as the first member",
            true,
        ),
        Some(snapshot) => wait(
            Reason::WaitingForSnapshot,
            match &observed.failed_starts {
                Some(failed) => format!(
                    "cannot restore from {snapshot}: {}; waiting for another snapshot",
                    failed.error
                ),
                None => format!("restoring from {snapshot}: waiting for the snapshot to be uploaded"),
            },
            RETRY_INTERVAL,
        ),
    }
}

/// Claims the birth record, if it is certain that no older data exists.
fn bootstrap(observed: &Observed, birth: &Birth, attested: bool, now: Time) -> Result<Draft, Draft> {
    let all = [Need::Birth, Need::Workload, Need::Peers, Need::StatusCluster];
    let wanted = wanted_to_bootstrap(observed, &all, now)?;
    if observed.me.seat != Seat(0) {
        return Err(wait_for_founder());
    }
    etcdutl::required_to_claim(observed, birth)?;
    // Abandoning a successor also abandons the clusters that it was to replace.
    let took_place = birth.is_abandoned();
    let abandoned =
        |known: &ClusterId| birth.abandoned == Some(*known) || (took_place && birth.predecessors.contains(known));
    let in_status = observed.status_cluster.need(now, &all, |cause| {
        unread(cause, "cannot check the EtcdCluster's status for an older cluster").reading([Need::StatusCluster])
    })?;
    if let Some(known) = in_status.filter(|known| !abandoned(known)) {
        let what = format!("the EtcdCluster's status names cluster {known}, but the birth record is unclaimed");
        return Err(refuse_a_second_cluster(&what, known).reading([Need::StatusCluster]));
    }
    // If the volume itself remembers a cluster, the birth record must have been lost and recreated.
    let bound = observed.disk.join.or(observed.disk.tombstone);
    if let Some(known) = bound.map(|identity| identity.cluster).filter(|known| !abandoned(known)) {
        let what = format!("this volume was registered in cluster {known}, but the birth record is unclaimed");
        return Err(refuse_a_second_cluster(&what, known));
    }
    nobody_has_data(observed, wanted, attested, now)
        .map_err(|(reason, why)| wait_to_bootstrap(reason, &why).reading([Need::Peers]))?;
    // An adoption falls back to an empty cluster only if an administrator has abandoned the adopted one.
    if birth.adopts && !birth.is_abandoned() {
        let why = format!(
            "it must start from existing data, but all volumes are empty: scale to 0, recreate PVC data-{} from the \
             clone, and scale up again",
            observed.me.name
        );
        return Err(wait_to_bootstrap(Reason::WaitingForVolume, &why).reading([Need::Peers]));
    }
    if !birth.joins.is_empty() {
        return migration::join_external(observed, birth, now);
    }
    own_store::may_start(observed)?;
    Ok(Draft::act(
        Phase::Founding,
        Reason::Founding,
        "no existing data found: claiming the birth record to bootstrap",
        [Action::ClaimBirth {
            token: observed.token.clone(),
            cluster: founding_cluster_id(&observed.me.peer_url, &observed.token),
        }],
    )
    .within(Duration::ZERO)
    .reading([Need::Birth]))
}

fn refuse_a_second_cluster(what: &str, known: ClusterId) -> Draft {
    let why = format!(
        "{what}: refusing to bootstrap a second cluster; {}",
        advice::restore_or_give_up(known)
    );
    Draft::wait(Phase::Refused, Reason::SecondCluster, why, REST_INTERVAL).reading([Need::Birth])
}

fn nobody_has_data(observed: &Observed, wanted: Wanted, attested: bool, now: Time) -> Result<(), (Reason, String)> {
    let possible = |why: String| Err((Reason::OlderDataPossible, why));
    let peers = match observed.peers.check(now) {
        Freshness::Fresh(peers) => peers,
        Freshness::Stale => return possible("the other seats' pods are unknown".into()),
        Freshness::Failed(cause) => {
            let (reason, clause) = cause.of_api_server();
            return Err((reason, format!("cannot list the other seats' pods: {clause}")));
        }
    };
    for (seat, peer) in peers {
        if peer.etcd.fresh(now).is_some() {
            return possible(format!("{seat} is already a member of a cluster"));
        }
        if peer.agent.fresh(now).is_some_and(|report| report.has_data) {
            return possible(format!("the volume of {seat} already holds etcd data"));
        }
    }
    if attested {
        return Ok(());
    }
    // The pods of unwanted seats must report too, as long as they exist: an unreachable volume may have data.
    let others = wanted.seats().filter(|seat| *seat != observed.me.seat);
    let asked: BTreeSet<_> = others.chain(peers.keys().copied()).collect();
    for seat in asked {
        if peers.get(&seat).and_then(|peer| peer.agent.fresh(now)).is_none() {
            return possible(format!("{seat} has not reported that its volume is empty"));
        }
    }
    Ok(())
}
