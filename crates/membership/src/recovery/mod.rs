//! Recovery from permanent quorum loss, at an administrator's request: a new cluster, the *successor*, is bootstrapped
//! from one seat's database. [`rollback`] replaces a cluster that is still serving, and ends in the same bootstrap.
//!
//! # Flow
//!
//! 1. When a seat's etcd has had no leader for a while, its agent generates a name for the outage and reports it.
//! 2. The administrator writes that name to the birth record, which must name the seat's cluster.
//! 3. The seat claims the record for the successor, stops etcd, and checks once more that the old cluster has no quorum.
//! 4. It records `begun`, archives its data except for the database, and bootstraps the successor.
//! 5. Once the successor has formed and responds, the other seats archive their data and join it.
//!
//! ```text
//!   formed (old) ── claim ──▶ claimed (new) ── etcd stops ──▶ begun ── data archived ──▶ formed (new)
//!       ▲                          │
//!       └── a leader after all ────┘
//! ```
//!
//! # Guarantees
//!
//! - A request applies to one seat and one outage. The name is discarded when the quorum returns, so a forgotten
//!   request cannot trigger a recovery years later.
//! - Until `begun`, any agent whose member of the old cluster has a leader and a working disk may withdraw the claim,
//!   because the claiming seat may never return. The data is untouched until then, because that quorum may need this member.
//! - If the WAL shows that a leader appeared while etcd was stopping, etcd starts again and gets time to find it.
//! - No other member of the old cluster is stopped before the successor has formed.
//!
//! # Assumptions
//!
//! Only the administrator can know that the quorum is lost permanently. No agent starts a recovery by itself.

pub(crate) mod etcdutl;
pub(crate) mod forgotten;
pub(crate) mod outlived;
pub(crate) mod rollback;

use muster_reasons::Reason;

use crate::timing::TIME_TO_APPLY;
use crate::types::{
    Action, Birth, BirthPhase, ClusterId, Draft, Freshness, Identity, Need, Observed, Phase, Time, founding_cluster_id,
};

/// The reads of a seat that has no leader.
const NEEDS: [Need; 2] = [Need::Birth, Need::Peers];

/// The reads that recovery needs while etcd runs: to find a request, a claim that may have to be withdrawn, or a
/// successor. An outage can be long, so they are repeated only when stale.
pub(crate) fn needs(observed: &Observed, now: Time) -> impl Iterator<Item = Need> + use<> {
    let own = observed.disk.wal.map(|wal| wal.cluster);
    let record = observed.known_record();
    let succeeded = own
        .zip(record)
        .is_some_and(|(own, birth)| successor(birth, own).is_some());
    let concerns =
        (observed.outage.is_some() && is_leaderless(observed, now)) || observed.claims_successor() || succeeded;
    let due = observed.birth.is_stale(now) || observed.peers.is_stale(now);
    NEEDS.into_iter().filter(move |_| concerns && due)
}

/// The cluster that has replaced `cluster`, or is about to, according to the birth record.
///
/// The result can be the older of the two. If the old quorum returned and the successor was abandoned, the record lists
/// the successor as a predecessor, because it may have started unnoticed.
pub(crate) fn successor(birth: &Birth, cluster: ClusterId) -> Option<ClusterId> {
    let present = birth
        .cluster
        .filter(|id| Some(*id) != birth.abandoned && *id != cluster);
    present.filter(|_| birth.predecessors.contains(&cluster))
}

/// The successor of `cluster`, if it has formed and one of its members responds. The birth record alone stops no
/// member.
pub(crate) fn serving_successor(observed: &Observed, cluster: ClusterId, now: Time) -> Option<ClusterId> {
    let birth = observed.birth.fresh(now)?.as_ref()?;
    let successor = successor(birth, cluster).filter(|_| birth.phase == BirthPhase::Formed)?;
    (!observed.live(successor, now).answering.is_empty()).then_some(successor)
}

/// Decides the next recovery step while etcd runs. `None` if there is none.
pub(crate) fn while_running(observed: &Observed, now: Time) -> Option<Draft> {
    // Data from another cluster is never started, so it is not the running etcd's.
    let own = observed.disk.wal.filter(|_| !observed.disk.foreign)?.cluster;
    let birth = observed
        .birth
        .fresh(now)?
        .as_ref()
        .filter(|_| !observed.container_ends)?;
    let has_leader = observed.local.fresh(now).is_some_and(|status| status.leader.is_some());
    if let Some(successor) = serving_successor(observed, own, now) {
        let why =
            format!("the cluster was replaced on request by {successor}, from another seat's data: stopping etcd");
        return Some(Draft::act(Phase::Joining, Reason::Superseded, why, [Action::EndForSuccessor]).reading(NEEDS));
    }
    if has_leader {
        // An etcd that is blocked on its disk keeps naming its last leader, long after the quorum is lost.
        if observed.disk_hangs {
            return None;
        }
        let open = birth.phase == BirthPhase::Claimed && !birth.begun;
        let after = birth.predecessors.last() == Some(&own) && (open || birth.is_abandoned());
        return (observed.claims_successor() || after).then(|| {
            recovering(
                "the cluster has quorum: canceling the recovery and keeping the existing cluster",
                Action::WithdrawRecovery,
            )
        });
    }
    if let Some(draft) = forgotten::stop(observed, own, now) {
        return Some(draft);
    }
    if !is_leaderless(observed, now) || observed.lacks_etcdutl {
        return None;
    }
    if successor(birth, own).is_some() && claims(observed, birth) {
        return Some(recovering(
            "recovery from this seat's data was requested: stopping etcd first",
            Action::EndForSuccessor,
        ));
    }
    is_ordered(observed, birth, own).then(|| {
        let token = observed.token.clone();
        let cluster = founding_cluster_id(&observed.me.peer_url, &token);
        recovering(
            "recovery from this seat's data was requested: claiming the birth record for a new cluster",
            Action::ClaimRecovery { token, cluster },
        )
    })
}

/// Whether a recovery was requested from this seat, which lacks `etcdutl` to finish it. Only messages depend on this,
/// so a stale birth record is accepted: the refusal stays visible while the record is read again.
pub(crate) fn is_refused(observed: &Observed, now: Time) -> bool {
    let Some((wal, birth)) = observed.disk.wal.zip(observed.known_record()) else {
        return false;
    };
    let claimed = successor(birth, wal.cluster).is_some() && claims(observed, birth);
    let asked = claimed || is_ordered(observed, birth, wal.cluster);
    observed.lacks_etcdutl && asked && is_leaderless(observed, now)
}

/// Records `begun` and then archives the old cluster's data, keeping its database, if this volume holds the claim for
/// the successor. `None` if etcd should start from that data instead.
pub(crate) fn without_etcd(observed: &Observed, wal: Identity, now: Time) -> Option<Draft> {
    if !observed.claims_successor() || observed.lacks_etcdutl {
        return None;
    }
    match observed.birth.check(now) {
        Freshness::Stale => Some(Draft::read([Need::Birth, Need::List(Some(wal.cluster))])),
        Freshness::Fresh(Some(birth)) if successor(birth, wal.cluster).is_some() && claims(observed, birth) => {
            Some(if birth.begun {
                recovering(
                    "archiving this seat's data and keeping its database for the new cluster",
                    Action::KeepDatabase,
                )
            } else {
                begin()
            })
        }
        // This is safe even if the record is unreadable: etcd starts from its data, and is stopped again once the
        // record can be read.
        _ => None,
    }
}

/// Returns `Ok` if the claimed cluster may be bootstrapped: its predecessor, if any, has no quorum and can no longer
/// withdraw the claim. The predecessor may have come back in the days since this seat archived its data.
pub(crate) fn may_bootstrap(observed: &Observed, birth: &Birth, now: Time) -> Result<(), Draft> {
    // A rollback has stopped the predecessor permanently, so any member list of it is outdated.
    let Some(before) = birth.predecessors.last().filter(|_| birth.begun_rollback().is_none()) else {
        return Ok(());
    };
    match observed.list.check(now) {
        Freshness::Stale => Err(Draft::read([Need::Birth, Need::List(Some(*before))])),
        Freshness::Fresh(list) if list.cluster == *before => Err(recovering(
            "the previous cluster regained quorum: canceling the recovery and rejoining it",
            Action::WithdrawRecovery,
        )),
        // Before format 6, a recovery archived the data without recording `begun`.
        _ if !birth.begun && observed.disk.snapshot.is_some() && !observed.lacks_etcdutl => Err(begin()),
        _ => Ok(()),
    }
}

impl Observed {
    /// Whether the volume records a claim for a cluster other than the one in its WAL.
    #[must_use]
    pub fn claims_successor(&self) -> bool {
        let data = self.disk.wal.map(|wal| wal.cluster);
        data.is_some() && self.disk.claimed.is_some() && self.disk.claimed != data
    }

    /// Whether this volume claimed a recovery that was abandoned and not replaced by another. Even without a WAL, the
    /// volume then has the database that was kept for the recovery, which may be the last copy of the data.
    #[must_use]
    pub fn holds_abandoned_recovery(&self) -> bool {
        self.known_record().is_some_and(|birth| {
            let is_recovery = birth.phase == BirthPhase::Claimed && !birth.predecessors.is_empty();
            is_recovery && birth.is_abandoned() && self.disk.claimed == birth.cluster
        })
    }
}

/// Whether etcd has had no leader for [`TIME_TO_APPLY`]. Its database is then final: etcd flushes applied entries
/// within 100 ms, and commits nothing without a leader. An etcd that has only just started may still find one.
pub(crate) fn is_leaderless(observed: &Observed, now: Time) -> bool {
    let since = observed.leaderless_since;
    since.is_some_and(|since| now.since(since) >= TIME_TO_APPLY)
}

/// Whether the birth record requests a recovery for this seat's current outage.
fn is_ordered(observed: &Observed, birth: &Birth, own: ClusterId) -> bool {
    let names_it = birth.recover.is_some() && birth.recover == observed.outage;
    // Another seat claimed or bootstrapped a successor, which an administrator has since abandoned.
    let is_back = birth.is_abandoned() && birth.predecessors.last() == Some(&own);
    names_it && (birth.cluster == Some(own) || is_back)
}

/// Whether the birth record names this volume as the holder of its claim.
pub(crate) fn claims(observed: &Observed, birth: &Birth) -> bool {
    let mine = |(_, seat, volume): &(_, _, Option<String>)| {
        *seat == observed.me.seat && volume.as_ref() == Some(&observed.me.volume)
    };
    birth.phase == BirthPhase::Claimed && birth.founder.as_ref().is_some_and(mine)
}

fn begin() -> Draft {
    recovering(
        "starting the new cluster: the previous cluster can no longer be resumed",
        Action::BeginRecovery,
    )
}

fn recovering(why: &str, step: Action) -> Draft {
    Draft::act(Phase::Founding, Reason::Recovering, why, [step]).reading([Need::Birth])
}
