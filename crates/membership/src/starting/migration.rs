//! Migration: the seats join an external etcd cluster. On request, `running::retirement` later removes the external
//! members.
//!
//! ```text
//!   unclaimed, with endpoints ── all external members respond ──▶ formed c ── the seats join c, one by one
//!                                                                   └─ retire ──▶ a seat leads ──▶ external members are removed
//! ```
//!
//! Once the first seat votes, both sides are one cluster, and its quorum counts all of them.

use std::collections::BTreeSet;

use muster_reasons::Reason;

use crate::starting::founder::wait_to_bootstrap;
use crate::timing::REST_INTERVAL;
use crate::types::{Action, Birth, Draft, Freshness, LimitGap, Need, Observed, Phase, Time, Unread, VersionGap};

/// Writes the external cluster's ID to the birth record, once all its members respond: they count for the quorum, and
/// one of them leads.
pub(crate) fn join_external(observed: &Observed, birth: &Birth, now: Time) -> Result<Draft, Draft> {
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
    // Report a member that is down before one that denies access: the agents set up their access only once all respond.
    let missing = birth.joins.iter().filter(|url| answer(url).is_none());
    if let Some(url) = missing.min_by_key(|url| denial(observed, url, now).is_some()) {
        return Err(wait(Reason::NoMemberAnswers, no_answer(observed, url, now)));
    }
    version_fits(observed).map_err(|refusal| refusal.reading(all))?;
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
        let clause = if member.name.is_empty() {
            format!("{label} was added to it but never started: start it, or remove member {id}")
        } else {
            format!("{label} is also a member, but its client URL is not listed")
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

/// Returns `Ok` only if this seat's etcd can join the external cluster. etcd would accept the `MemberAdd`, and the new member would
/// then fail to start.
fn version_fits(observed: &Observed) -> Result<(), Draft> {
    let Some(VersionGap { there, here, fitting }) = &observed.version_gap else {
        return Ok(());
    };
    let remedy = match fitting {
        Some(release) => format!("set spec.version to {release} or another patch release of that minor version"),
        None => "that version is not supported: upgrade the old cluster if it is too old, or Muster if it is too new"
            .to_owned(),
    };
    let why = format!("the cluster to join runs etcd {there}, but the new members would run {here}: {remedy}");
    Err(Draft::wait(Phase::Refused, Reason::VersionMismatch, why, REST_INTERVAL))
}

/// Returns `Ok` only if a member with this seat's limits harms neither the external cluster nor its clients.
pub(crate) fn limits_fit(observed: &Observed) -> Result<(), Draft> {
    let Some(LimitGap { flag, here, needed }) = observed.limit_gap.as_ref().filter(|_| observed.is_migrating()) else {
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
        Freshness::Failed(Unread::Refused(error)) => Some(error),
        _ => None,
    }
}

/// The message for an external member that returned no Status.
fn no_answer(observed: &Observed, url: &str, now: Time) -> String {
    if let Some(error) = denial(observed, url, now) {
        return format!("{url} denies access: {error}");
    }
    let clause = format!("{url} is not responding");
    match observed.elsewhere.get(url).map(|status| status.check(now)) {
        Some(Freshness::Failed(cause)) => cause.of_etcd(&clause),
        _ => clause,
    }
}
