//! Going on from one seat's data when the quorum is lost for good. Only a person can order that.
//!
//! A seat whose etcd has had no leader for a while gives this outage a name, which its status shows. The order is that name,
//! written into the birth record. So it counts for one seat and for one outage: when the quorum comes back the name is gone,
//! and an order that was forgotten cannot strike years later.
//!
//! ```text
//!   formed c ── the seat claims ──▶ claimed n after c ── etcd ends, its database is kept ──▶ begun ──▶ n is founded with it
//!      ▲                                  │                                │
//!      └────── c has a leader after all ──┴────────────────────────────────┘
//! ```
//!
//! Until it has begun, every agent beside a leader of c may take the claim back: its seat may never return.
//!
//! The other seats go on as they are until n has formed and answers. Then their data of c makes way, and they join.

pub(crate) mod etcdutl;
pub(crate) mod rollback;

use muster_reasons::Reason;

use crate::advice;
use crate::timing::{REST_INTERVAL, TIME_TO_APPLY};
use crate::types::{
    Action, Birth, BirthPhase, ClusterId, Draft, Freshness, Identity, Need, Observed, Phase, Seat, Time, Wanted,
    founding_cluster_id,
};

/// The reads of a seat without a leader.
const NEEDS: [Need; 2] = [Need::Birth, Need::Peers];

/// The reads beside an etcd that runs: for an order of a person, for a claim that may have to be withdrawn, and for a successor that
/// the record names. Every few seconds, since an outage can last.
pub(crate) fn needs(observed: &Observed, now: Time) -> impl Iterator<Item = Need> + use<> {
    let own = observed.disk.wal.map(|wal| wal.cluster);
    let record = observed.known_record();
    let succeeded = own
        .zip(record)
        .is_some_and(|(own, birth)| successor(birth, own).is_some());
    let concerns = (observed.outage.is_some() && is_left_alone(observed, now)) || has_claimed(observed) || succeeded;
    let due = observed.birth.is_stale(now) || observed.peers.is_stale(now);
    NEEDS.into_iter().filter(move |_| concerns && due)
}

/// The cluster that has taken the place of `cluster`, or is about to, by the order of a person. It may be the one before: when its
/// quorum came back, and the successor was given up, that may have begun while nobody saw it.
pub(crate) fn successor(birth: &Birth, cluster: ClusterId) -> Option<ClusterId> {
    let present = birth
        .cluster
        .filter(|id| Some(*id) != birth.abandoned && *id != cluster);
    present.filter(|_| birth.predecessors.contains(&cluster))
}

/// The successor of `cluster`, if it has formed and one of its members answers: the record alone ends nobody.
pub(crate) fn serving_successor(observed: &Observed, cluster: ClusterId, now: Time) -> Option<ClusterId> {
    let birth = observed.birth.fresh(now)?.as_ref()?;
    let successor = successor(birth, cluster).filter(|_| birth.phase == BirthPhase::Formed)?;
    (!observed.live(successor, now).answering.is_empty()).then_some(successor)
}

/// Decides beside an etcd that runs. `None` if it is to go on.
pub(crate) fn beside_etcd(observed: &Observed, now: Time) -> Option<Draft> {
    // Data that came from elsewhere never runs.
    let own = observed.disk.wal.filter(|_| !observed.disk.foreign)?.cluster;
    let birth = observed
        .birth
        .fresh(now)?
        .as_ref()
        .filter(|_| !observed.container_ends)?;
    let has_leader = observed.local.fresh(now).is_some_and(|status| status.leader.is_some());
    if let Some(successor) = serving_successor(observed, own, now) {
        let why =
            format!("the cluster was recovered on request from another seat's data, as {successor}: stopping etcd");
        return Some(Draft::act(Phase::Joining, Reason::Superseded, why, [Action::EndForSuccessor]).reading(NEEDS));
    }
    if has_leader {
        let open = birth.phase == BirthPhase::Claimed && !birth.begun;
        let after = birth.predecessors.last() == Some(&own) && (open || birth.is_given_up());
        return (has_claimed(observed) || after).then(|| {
            recovering(
                "the cluster has quorum: canceling the recovery and keeping the existing cluster",
                Action::WithdrawRecovery,
            )
        });
    }
    if !is_left_alone(observed, now) || observed.lacks_etcdutl {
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

/// True if this seat is asked for a recovery that it could not finish. Only messages depend on this, so the record may be of
/// any age: the refusal stays while the record is read again.
pub(crate) fn is_refused(observed: &Observed, now: Time) -> bool {
    let Some((wal, birth)) = observed.disk.wal.zip(observed.known_record()) else {
        return false;
    };
    let claimed = successor(birth, wal.cluster).is_some() && claims(observed, birth);
    let asked = claimed || is_ordered(observed, birth, wal.cluster);
    observed.lacks_etcdutl && asked && is_left_alone(observed, now)
}

/// Decides over the data of a cluster that this volume has claimed to succeed. `None` if etcd is to start from it.
pub(crate) fn without_etcd(observed: &Observed, wal: Identity, now: Time) -> Option<Draft> {
    if !has_claimed(observed) || observed.lacks_etcdutl {
        return None;
    }
    match observed.birth.check(now) {
        Freshness::Stale => Some(Draft::look([Need::Birth, Need::List(Some(wal.cluster))])),
        Freshness::Fresh(Some(birth)) if successor(birth, wal.cluster).is_some() && claims(observed, birth) => {
            Some(recovering(
                "archiving this seat's data and keeping its database for the new cluster",
                Action::KeepDatabase,
            ))
        }
        // Nothing is lost: etcd starts from its data, and ends again when the record can be read.
        _ => None,
    }
}

/// Makes sure, before the claimed cluster is founded, that the one before it does not serve again and cannot take the claim back. It
/// may have come back days after its data was taken here.
pub(crate) fn may_found(observed: &Observed, birth: &Birth, now: Time) -> Result<(), Draft> {
    // A rollback has stopped it for good, and a member list of it can only be from before that.
    let Some(before) = birth.predecessors.last().filter(|_| birth.begun_rollback().is_none()) else {
        return Ok(());
    };
    match observed.list.check(now) {
        Freshness::Stale => Err(Draft::look([Need::Birth, Need::List(Some(*before))])),
        Freshness::Fresh(list) if list.cluster == *before => Err(recovering(
            "the previous cluster regained quorum: canceling the recovery and rejoining it",
            Action::WithdrawRecovery,
        )),
        _ if !birth.begun && observed.disk.snapshot.is_some() && !observed.lacks_etcdutl => Err(recovering(
            "starting the new cluster: the previous cluster can no longer be resumed",
            Action::BeginRecovery,
        )),
        _ => Ok(()),
    }
}

/// The refusal of a seat without data, if a predecessor of the record's cluster serves and every other volume is empty. No recovery
/// can be ordered beside a leader, and only an administrator can know that no volume of the record's cluster will come back.
pub(crate) fn outlived(observed: &Observed, wanted: Wanted, now: Time) -> Option<Draft> {
    let (birth, peers) = (observed.birth.fresh(now)?.as_ref()?, observed.peers.fresh(now)?);
    let mut statuses = peers.values().filter_map(|peer| peer.etcd.fresh(now));
    let serving = statuses.find(|status| status.leader.is_some())?.identity.cluster;
    let recorded = successor(birth, serving)?;
    let lacks_recorded = |seat: Seat| {
        peers.get(&seat).is_some_and(|peer| match peer.etcd.fresh(now) {
            Some(status) => status.identity.cluster == serving,
            None => peer.agent.fresh(now).is_some_and(|report| !report.has_data),
        })
    };
    let others = wanted.seats().filter(|seat| *seat != observed.me.seat);
    others.chain(peers.keys().copied()).all(lacks_recorded).then(|| {
        let earlier = birth.predecessors.iter().copied().filter(|id| *id != serving);
        let why = format!(
            "the birth record names cluster {recorded}, but no seat has its data, and cluster {serving} is serving; if \
             the volumes of {recorded} are permanently lost, {}",
            advice::continue_with(&observed.me, serving, earlier.chain([recorded]))
        );
        Draft::wait(Phase::Refused, Reason::WrongCluster, why, REST_INTERVAL)
    })
}

impl Observed {
    /// Whether this volume claimed a recovery that has been given up, and that no other one has replaced. Even without a WAL,
    /// the volume then has the database that was kept for it, which may be the last copy of the data.
    #[must_use]
    pub fn holds_abandoned_recovery(&self) -> bool {
        self.known_record().is_some_and(|birth| {
            let is_recovery = birth.phase == BirthPhase::Claimed && !birth.predecessors.is_empty();
            is_recovery && birth.is_given_up() && self.disk.claimed == birth.cluster
        })
    }
}

/// True if etcd has had no leader for a while. What it has applied is in its database within a tenth of a second, and nothing new is
/// agreed to without a leader. One that has just started may yet find one.
pub(crate) fn is_left_alone(observed: &Observed, now: Time) -> bool {
    let since = observed.leaderless_since;
    since.is_some_and(|since| now.since(since) >= TIME_TO_APPLY)
}

/// The order counts for this outage.
fn is_ordered(observed: &Observed, birth: &Birth, own: ClusterId) -> bool {
    let names_it = birth.recover.is_some() && birth.recover == observed.outage;
    // The second: another seat had claimed or founded, and a person has given that up.
    let is_back = birth.is_given_up() && birth.predecessors.last() == Some(&own);
    names_it && (birth.cluster == Some(own) || is_back)
}

/// True if the volume notes a claim to found another cluster than that of its data.
fn has_claimed(observed: &Observed) -> bool {
    let data = observed.disk.wal.map(|wal| wal.cluster);
    data.is_some() && observed.disk.claimed.is_some() && observed.disk.claimed != data
}

/// True if this volume has the claim in the record.
pub(crate) fn claims(observed: &Observed, birth: &Birth) -> bool {
    let mine = |(_, seat, volume): &(_, _, Option<String>)| {
        *seat == observed.me.seat && volume.as_ref() == Some(&observed.me.volume)
    };
    birth.phase == BirthPhase::Claimed && birth.founder.as_ref().is_some_and(mine)
}

fn recovering(why: &str, step: Action) -> Draft {
    Draft::act(Phase::Founding, Reason::Recovering, why, [step]).reading([Need::Birth])
}
