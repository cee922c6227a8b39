//! Publication of the members in the EtcdCluster's status, where the agent beside the leader fails to do it.
//!
//! That agent publishes each change at once, and needs no decision for it. An agent beside a follower looks at the
//! status once, half a minute after a change that its own etcd shows. What is published correctly by then is not looked
//! at again, so that nothing is read at rest. The deputy publishes what is not.

use muster_reasons::Reason;

use crate::running::fallback::is_deputy;
use crate::running::{fallback, pending_work};
use crate::timing::RETRY_INTERVAL;
use crate::types::{
    Action, Attempts, Draft, EtcdStatus, Freshness, MemberId, MemberList, Memory, Need, Observed, Phase, Published,
    Time,
};

/// True if the members or the leader may be others than those published.
pub(crate) fn is_due(observed: &Observed, memory: &Memory) -> bool {
    let since = observed.view_since;
    since.is_some_and(|since| memory.published_as_of.is_none_or(|at| at < since))
}

/// Decides whether this agent publishes the members. `None`: it does not, and needs nothing for it.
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
        // With what the other duties need.
        Freshness::Stale if pending_work::something_is_due(observed) => return Some(Draft::look(all)),
        Freshness::Stale => return Some(Draft::look(fallback::RECORDS)),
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
        Err(look) => return look,
    };
    // An older list may be the one that what is published has replaced.
    if observed
        .list
        .seen
        .as_ref()
        .is_some_and(|(asked_at, _)| *asked_at < read_at)
    {
        return Some(Draft::look(all));
    }
    if list.cluster != cluster || published.says(list, leader) || !is_deputy(observed, list, status, now) {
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
    /// True if these members and this leader are published.
    fn says(&self, list: &MemberList, leader: MemberId) -> bool {
        let name = list.members.get(&leader).map(|member| member.name.as_str());
        let published = |list: &MemberList| {
            let members = list.members.iter();
            let told = members.map(|(id, member)| {
                let url = member.peer_urls.first().cloned();
                (*id, member.name.clone(), url, member.learner)
            });
            (list.cluster, told.collect::<Vec<_>>())
        };
        self.leader.as_deref() == name && self.list.as_ref().map(published) == Some(published(list))
    }
}
