//! Adoption (`spec.bootstrap.volumes`): bootstraps a new cluster from cloned or restored volumes of another cluster.
//!
//! The data is never started as it is, so the original cluster, which may still be running, is unaffected. The seat
//! with the highest revision bootstraps from its database, as in a [`recovery`]. The other seats archive their data and
//! join.
//!
//! A seat that has its own volume back starts etcd from it. If that finds no quorum while another seat has foreign data, the seat takes
//! part like the others.

use muster_reasons::Reason;

use crate::recovery::{self, etcdutl};
use crate::starting::founder::{unread, wait_for_founder, wait_to_bootstrap, wanted_to_bootstrap};
use crate::timing::RETRY_INTERVAL;
use crate::types::{
    Action, ArchiveReason, Birth, BirthPhase, Draft, Identity, Need, Observed, Phase, Time, Wanted, either,
    founding_cluster_id,
};

/// The source of the new cluster's data, in messages.
const SOURCE: &str = "the data on this volume";

/// The reads that choose the founder.
const NEEDS: [Need; 3] = [Need::Birth, Need::Workload, Need::Peers];

/// Decides for a volume with another cluster's data, which can only seed a new cluster.
pub(crate) fn foreign_data(observed: &Observed, wal: Identity, now: Time) -> Draft {
    either(step(observed, wal, now))
}

impl Observed {
    /// Whether the volume's revision counts in an adoption, although the data is this seat's own. Its etcd has had no leader for
    /// long enough that the database is final.
    #[must_use]
    pub fn offers_own_data(&self, now: Time) -> bool {
        let is_requested =
            |birth: &Birth| birth.adopts && (birth.phase == BirthPhase::Unclaimed || birth.is_formed_copy());
        let has_own_data = self.disk.wal.is_some() && !self.disk.foreign;
        let has_outage = self.outage.is_some() && recovery::is_leaderless(self, now);
        has_own_data && has_outage && self.known_record().is_some_and(is_requested)
    }
}

/// Claims the birth record while etcd runs from the seat's own data, if that is the newest. The seat then continues as in a
/// [`recovery`], which is canceled if the quorum returns. `None` while it waits for a leader or for another founder.
pub(crate) fn own_data(observed: &Observed, now: Time) -> Option<Draft> {
    let has_leader = observed.local.fresh(now).is_some_and(|status| status.leader.is_some());
    if !observed.offers_own_data(now) || has_leader || observed.container_ends || observed.hook_waits {
        return None;
    }
    if observed.birth.is_stale(now) || observed.workload.is_stale(now) || observed.peers.is_stale(now) {
        return Some(Draft::read(NEEDS));
    }
    observed.birth.fresh(now)?;
    let wanted = wanted_to_bootstrap(observed, &NEEDS, now).ok()?;
    // If every seat has its own data, this is an ordinary outage, and only an administrator may order a recovery.
    let mut reports = wanted.seats().filter_map(|seat| observed.report_of(seat, now));
    if !reports.any(|report| report.foreign_revision.is_some() && !report.offers_own_data) {
        return None;
    }
    found(observed, wanted, now).ok()
}

fn step(observed: &Observed, wal: Identity, now: Time) -> Result<Draft, Draft> {
    let all = NEEDS;
    let wait = |reason, why: &str| Draft::wait(Phase::Waiting, reason, why, RETRY_INTERVAL).reading(all);
    let record = observed.birth.need(now, &all, |cause| {
        let (reason, clause) = cause.of_birth_record();
        wait(
            reason,
            &format!("the volume holds another cluster's data, and the birth record cannot be read: {clause}"),
        )
    })?;
    let why = "the volume holds another cluster's data, and the birth record is missing";
    let birth = record.as_ref().ok_or_else(|| wait(Reason::BirthRecordMissing, why))?;
    let wanted = wanted_to_bootstrap(observed, &all, now)?;
    if let Some(draft) = recovery::without_etcd(observed, wal, now) {
        return Ok(draft);
    }
    let is_open = birth.is_abandoned() || (birth.adopts && birth.is_formed_copy());
    match (birth.phase, birth.cluster) {
        (BirthPhase::Unclaimed, _) => found(observed, wanted, now),
        _ if is_open => found(observed, wanted, now),
        (BirthPhase::Formed, Some(cluster)) => {
            let list = Need::List(Some(cluster));
            let nobody = |clause: String| wait(Reason::NoMemberAnswers, &clause).reading([list]);
            let text = format!("no member of cluster {cluster} responds to a linearizable read");
            let members = observed
                .list
                .need(now, &[list, all[0], all[1]], |cause| nobody(cause.of_etcd(&text)))?;
            if members.cluster != cluster {
                return Err(nobody(text));
            }
            let why = format!(
                "cluster {cluster} was bootstrapped from another volume: archiving this volume's data to join it"
            );
            let aside = Action::Archive(ArchiveReason::Superseded);
            Ok(Draft::act(Phase::Joining, Reason::Superseded, why, [aside]))
        }
        (_, cluster) => {
            if cluster.is_some() && observed.disk.claimed == cluster {
                etcdutl::required(observed, SOURCE)?;
            }
            Err(wait_for_founder())
        }
    }
}

/// Claims the birth record if this seat has the highest revision, because other volumes may come from members that
/// lagged. The lowest seat wins a tie. Every wanted seat must have reported first, since it may have a higher revision.
fn found(observed: &Observed, wanted: Wanted, now: Time) -> Result<Draft, Draft> {
    let again = |reason, why: String| wait_to_bootstrap(reason, &why).reading([Need::Peers]);
    let peers = observed
        .peers
        .need(now, &[Need::Peers, Need::Birth, Need::Workload], |cause| {
            unread(cause, "cannot check whether a lower seat has data").reading([Need::Peers])
        })?;
    for seat in wanted.seats().filter(|seat| *seat != observed.me.seat) {
        match peers.get(&seat).and_then(|peer| peer.agent.fresh(now)) {
            None => {
                return Err(again(
                    Reason::OlderDataPossible,
                    format!("{seat} has not reported whether its volume has data"),
                ));
            }
            Some(report) if report.has_data => {
                let Some(revision) = report.foreign_revision else {
                    let why = format!("{seat} also has data, but has not reported its revision");
                    return Err(again(Reason::OlderDataPossible, why));
                };
                if (revision, observed.me.seat) > (observed.disk.revision, seat) {
                    let why = format!("{seat} has data up to revision {revision} and takes precedence");
                    return Err(again(Reason::WaitingForFounder, why));
                }
            }
            Some(_) => {}
        }
    }
    etcdutl::required(observed, SOURCE).map_err(|refusal| refusal.reading([Need::Peers, Need::Workload]))?;
    let token = observed.token.clone();
    let cluster = founding_cluster_id(&observed.me.peer_url, &token);
    let why = format!("bootstrapping from {SOURCE}: claiming the birth record");
    let claim = Action::ClaimRecovery { token, cluster };
    Ok(Draft::act(Phase::Founding, Reason::Recovering, why, [claim]).reading([Need::Birth]))
}
