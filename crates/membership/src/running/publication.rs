//! Publishes the member list in the EtcdCluster's status if the leader's agent fails to.
//!
//! The leader's agent publishes every change at once, outside the core. A follower's agent reads the status once, 30 s
//! after its own etcd has shown a change. If the status is correct, it is not read again, so an idle cluster causes no
//! reads. Otherwise the fallback agent publishes the list.

use muster_reasons::Reason;

use crate::running::fallback::is_fallback;
use crate::running::{fallback, pending_work};
use crate::timing::RETRY_INTERVAL;
use crate::types::{
    Action, Attempts, Draft, EtcdStatus, Freshness, MemberId, MemberList, Memory, Need, Observed, Phase, Published,
    Time,
};

/// Whether the members or the leader have changed since the status was last known to be correct.
pub(crate) fn is_due(observed: &Observed, memory: &Memory) -> bool {
    let since = observed.view_since;
    since.is_some_and(|since| memory.published_as_of.is_none_or(|at| at < since))
}

/// Decides whether this agent publishes the member list. `None` if it neither publishes nor needs a read.
pub(crate) fn publication(
    observed: &Observed,
    status: &EtcdStatus,
    leads: bool,
    memory: &mut Memory,
    now: Time,
) -> Option<Draft> {
    let since = observed.view_since.filter(|_| !leads)?;
    if !is_due(observed, memory) {
        memory.publish_attempts = None;
        return None;
    }
    let waits = memory.publish_attempts.is_some_and(|attempts| !attempts.again(now));
    if waits || now.since(since) < fallback::patience(observed, status) {
        return None;
    }
    let cluster = status.identity.cluster;
    let all = fallback::needs(cluster);
    let published = match observed.published.check(now) {
        // Read together with what the other duties need.
        Freshness::Stale if pending_work::something_is_due(observed) => return Some(Draft::read(all)),
        Freshness::Stale => return Some(Draft::read(fallback::RECORDS)),
        Freshness::Failed(_) => return None,
        Freshness::Fresh(published) => published,
    };
    let read_at = observed.published.seen.as_ref().map(|(at, _)| *at)?;
    let leader = status.leader?;
    // Without an EtcdCluster there is nowhere to publish.
    let Some(published) = published else {
        memory.published_as_of = Some(read_at);
        return None;
    };
    if observed
        .local_list
        .as_ref()
        .is_some_and(|list| published.says(list, leader))
    {
        memory.published_as_of = Some(read_at);
        return None;
    }
    let list = match fallback::members(observed, cluster, now) {
        Ok(list) => list,
        Err(read) => return read,
    };
    // A list that was requested before the status was read may be older than the published one.
    if observed
        .list
        .seen
        .as_ref()
        .is_some_and(|(asked_at, _)| *asked_at < read_at)
    {
        return Some(Draft::read(all));
    }
    if list.cluster != cluster || published.says(list, leader) || !is_fallback(observed, list, status, now) {
        return None;
    }
    list.members.get(&leader)?;
    Attempts::note(&mut memory.publish_attempts, now);
    let why = "serving; publishing the member list, because the EtcdCluster's status is stale and the leader's \
         agent has not updated it";
    let draft = Draft::act(Phase::Voter, Reason::PublishingMembers, why, [Action::PublishMembers]);
    Some(draft.within(RETRY_INTERVAL).reading([Need::Published]))
}

impl Published {
    /// Whether the status shows these members and this leader.
    fn says(&self, list: &MemberList, leader: MemberId) -> bool {
        let name = list.members.get(&leader).map(|member| member.name.as_str());
        let published = |list: &MemberList| {
            let members = list.members.iter();
            let reported = members.map(|(id, member)| {
                let url = member.peer_urls.first().cloned();
                (*id, member.name.clone(), url, member.learner)
            });
            (list.cluster, reported.collect::<Vec<_>>())
        };
        self.leader.as_deref() == name && self.list.as_ref().map(published) == Some(published(list))
    }
}
