//! Migration: the seats join an external etcd cluster, whose members are removed when an administrator requests it.
//!
//! ```text
//!   unclaimed, with endpoints ── all external members respond ──▶ formed c ── the seats join c, one by one
//!                                                                   └─ retire ──▶ a seat leads ──▶ external members are removed
//! ```
//!
//! Once the first seat votes, both sides are one cluster, and its quorum counts all of them.

use std::collections::BTreeSet;

use muster_reasons::Reason;

use crate::quorum;
use crate::running::fallback::is_deputy;
use crate::running::housekeeping;
use crate::starting::bootstrap::wait_to_bootstrap;
use crate::timing::{REST_INTERVAL, RETRY_INTERVAL};
use crate::types::{
    Action, Birth, Draft, EtcdStatus, Freshness, LimitGap, MemberList, Need, Observed, Phase, Time, Unread, VersionGap,
};

/// Writes the external cluster's ID to the birth record, once all its members respond: they count for the quorum, and
/// one of them leads.
pub(crate) fn join_elsewhere(observed: &Observed, birth: &Birth, now: Time) -> Result<Draft, Draft> {
    let all = [
        Need::Birth,
        Need::Workload,
        Need::Peers,
        Need::StatusCluster,
        Need::List(None),
    ];
    let there = birth.joins.join(", ");
    let wait = |reason, clause: String| {
        wait_to_bootstrap(reason, &format!("waiting to join the cluster at {there}; {clause}")).reading(all)
    };
    let answer = |url: &String| observed.elsewhere.get(url)?.fresh(now);
    // A member that is down comes first: the agents seek access only once all respond.
    let missing = birth.joins.iter().filter(|url| answer(url).is_none());
    if let Some(url) = missing.min_by_key(|url| denial(observed, url, now).is_some()) {
        return Err(wait(Reason::NoMemberAnswers, no_answer(observed, url, now)));
    }
    // etcd would add the seat all the same, and only then fail to start.
    if let Some(VersionGap { there, here, fitting }) = &observed.version_gap {
        let remedy = match fitting {
            Some(release) => format!("set spec.version to {release} or another patch release of that minor version"),
            None => {
                "that version is not supported: upgrade the old cluster if it is too old, or Muster if it is too new"
                    .to_owned()
            }
        };
        let why = format!("the cluster to join runs etcd {there}, but the new members would run {here}: {remedy}");
        return Err(Draft::wait(Phase::Refused, Reason::VersionMismatch, why, REST_INTERVAL).reading(all));
    }
    limits_fit(observed).map_err(|refusal| refusal.reading(all))?;
    let list = observed.list.need(now, &all, |cause| {
        wait(
            Reason::NoMemberAnswers,
            cause.of_etcd("no member of it responds to a linearizable read"),
        )
    })?;
    let stranger = |url: &&String| answer(url).is_some_and(|status| status.identity.cluster != list.cluster);
    if let Some(url) = birth.joins.iter().find(stranger) {
        let why = format!(
            "cannot join the cluster at {there}: {url} is not a member of cluster {}; create the EtcdCluster with \
             the endpoints of a single cluster",
            list.cluster
        );
        return Err(Draft::wait(Phase::Refused, Reason::WrongCluster, why, REST_INTERVAL).reading(all));
    }
    if let Some(member) = list.members.values().find(|member| member.seat.is_some()) {
        let why = format!(
            "member {} of the cluster to join has the same name as a seat: give the EtcdCluster another name",
            member.peer_urls.join(", ")
        );
        return Err(Draft::wait(Phase::Refused, Reason::NameTaken, why, REST_INTERVAL).reading(all));
    }
    let answers = birth.joins.iter().filter_map(answer);
    let answering: BTreeSet<_> = answers.map(|status| status.identity.member).collect();
    if let Some((id, member)) = list.members.iter().find(|(id, _)| !answering.contains(id)) {
        let label = member.label();
        let clause = match member.name.is_empty() {
            true => format!("{label} was added to it but never started: start it, or remove member {id}"),
            false => format!("{label} is also a member, but its client URL is not listed"),
        };
        return Err(wait(Reason::NoMemberAnswers, clause));
    }
    let why = format!(
        "joining cluster {} at {there}: recording this in the birth record",
        list.cluster
    );
    let named = Action::RepublishBirth { cluster: list.cluster };
    Ok(Draft::act(Phase::Joining, Reason::Joining, why, [named]).reading([Need::Birth]))
}

/// Returns `Ok` only if a member with this seat's limits harms neither the external cluster nor its clients.
pub(crate) fn limits_fit(observed: &Observed) -> Result<(), Draft> {
    let Some(LimitGap { flag, here, needed }) = observed.limit_gap.as_ref().filter(|_| observed.moves_in()) else {
        return Ok(());
    };
    let why = match needed {
        Some(needed) => format!(
            "a member with {flag}={here} could make the old cluster refuse all writes: set {flag}={needed} in spec.etcdOptions, \
             or the old members' value if that is higher"
        ),
        None => format!(
            "the old cluster accepts requests that a member with {flag}={here} would refuse: copy {flag} from the old members \
             to spec.etcdOptions"
        ),
    };
    Err(Draft::wait(Phase::Refused, Reason::LimitTooLow, why, REST_INTERVAL).reading([Need::Birth, Need::Peers]))
}

/// Why an external member denies the agents access, if it does.
fn denial<'a>(observed: &'a Observed, url: &str, now: Time) -> Option<&'a str> {
    match observed.elsewhere.get(url)?.check(now) {
        Freshness::Failed(Unread::Refused(words)) => Some(words),
        _ => None,
    }
}

/// The clause about a member that returned no Status.
fn no_answer(observed: &Observed, url: &str, now: Time) -> String {
    if let Some(words) = denial(observed, url, now) {
        return format!("{url} denies access: {words}");
    }
    let clause = format!("{url} is not responding");
    match observed.elsewhere.get(url).map(|status| status.check(now)) {
        Some(Freshness::Failed(cause)) => cause.of_etcd(&clause),
        _ => clause,
    }
}

/// Removes the external members one by one, once `retire` is set and all wanted seats vote. `None` if there is nothing
/// to do, or another agent does it.
pub(crate) fn retirement(observed: &Observed, status: &EtcdStatus, leads: bool, now: Time) -> Option<Draft> {
    let elsewhere = |list: &MemberList| list.members.values().any(|member| member.seat.is_none());
    if !observed.retires || !observed.local_list.as_ref().is_some_and(elsewhere) {
        return None;
    }
    if !leads && !observed.is_led_from_elsewhere(status) {
        return None;
    }
    let (wanted, list) = match housekeeping::scene(observed, status.identity.cluster, now) {
        Ok(scene) => scene,
        Err(draft) => return Some(draft),
    };
    let all = housekeeping::needs(list.cluster);
    let live = observed.staying(list, wanted, now);
    let votes = |seat| {
        let mut members = list.of(seat);
        members.any(|(id, member)| !member.learner && live.following_one_leader.contains(id))
    };
    if let Some(seat) = wanted.seats().find(|seat| !votes(*seat)) {
        let why = format!("keeping the external members until {seat} is a voter");
        return Some(housekeeping::busy(Reason::AwaitingMembers, &why, all));
    }
    if !leads {
        let me = status.identity.member;
        let why = "serving; transferring leadership from an external member to this seat";
        let lead = Draft::act(Phase::Voter, Reason::MovingLeader, why, [Action::MoveLeader { to: me }]);
        return is_deputy(observed, list, status, now).then(|| lead.within(RETRY_INTERVAL).reading(all));
    }
    // Those first that are no loss.
    let mut others: Vec<_> = list
        .members
        .iter()
        .filter(|(_, member)| member.seat.is_none())
        .collect();
    others.sort_by_key(|(id, _)| live.answering.contains(id));
    let mut blocked = None;
    for (id, member) in others {
        match quorum::may_remove(list, &live, wanted, *id) {
            Ok(()) => {
                let why = format!("serving; removing external member {}", member.label());
                let remove = [Action::Remove { member: *id }];
                let draft = Draft::act(Phase::Voter, Reason::RemovingMember, why, remove);
                return Some(draft.within(RETRY_INTERVAL).reading(all));
            }
            Err(why) => _ = blocked.get_or_insert(format!("{} cannot be removed yet: {why}", member.label())),
        }
    }
    blocked.map(|why| housekeeping::busy(Reason::QuorumAtRisk, &why, all))
}

impl Observed {
    /// Whether the birth record, as last read, asks the seats to join an external cluster.
    pub(crate) fn moves_in(&self) -> bool {
        self.known_record().is_some_and(|birth| !birth.joins.is_empty())
    }

    /// Whether the leader is an external member, which has no agent.
    pub(crate) fn is_led_from_elsewhere(&self, status: &EtcdStatus) -> bool {
        let members = self.local_list.as_ref().map(|list| &list.members);
        let leader = status.leader.and_then(|leader| members?.get(&leader));
        leader.is_some_and(|leader| leader.seat.is_none())
    }
}
