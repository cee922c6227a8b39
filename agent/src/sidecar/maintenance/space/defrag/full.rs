//! Chooses the next member to defragment while etcd refuses writes. No I/O and no clock.
//!
//! A quorum is enough, whatever else waits: etcd checks the quota against each member's own file, and a member that returns
//! with a full one raises the alarm again.
//!
//! The bytes in use count whole pages, which a compaction can leave partly empty. So if they say that the data does not fit,
//! one member is tried anyway. It is tried again only after compactions have removed enough to change the result.

use std::collections::BTreeMap;

use muster_membership::MemberId;

use super::super::members::{Details, Member, quorum};
use super::super::room::budget::WAL_FILE;
use super::step::{DefragFacts, DefragStep, details, ensure_copy, waits};
use crate::etcd::DatabaseUsage;

/// The most that a removed revision leaves unused in a page that stays.
const PAGE: u64 = 4_096;

/// What this agent has tried since the database became full.
#[derive(Debug, Clone, Default)]
pub(super) struct Attempts {
    /// The compaction revision that the leader's bytes in use are known to reflect.
    recounted: Option<i64>,
    /// The members that a defragmentation has left full, with the leader's bytes in use before it.
    futile: BTreeMap<MemberId, u64>,
    /// The number of such defragmentations, and the leader's count of removed revisions at the last one.
    count: u32,
    removed: u64,
}

impl Attempts {
    pub(super) fn recounted(&mut self, revision: i64) {
        self.recounted = Some(revision);
    }

    pub(super) fn was_futile(&mut self, facts: &DefragFacts<'_>, member: MemberId) {
        let Some(own) = facts.own() else { return };
        self.futile.insert(member, own.usage().used);
        self.count += 1;
        self.removed = details(own, own).map_or(0, |details| details.removed);
    }

    /// The member that is due, or the step to take instead.
    pub(super) fn choose<'a>(&self, facts: &DefragFacts<'a>) -> Result<&'a Member, DefragStep> {
        let own = facts
            .own()
            .filter(|own| own.follows(facts.me))
            .ok_or(DefragStep::Idle)?;
        if let Some(why) = facts.activity.comes_first {
            return Err(waits(own, why));
        }
        let voters = quorum(facts.me, facts.members).ok_or_else(|| waits(own, &no_quorum(facts.members)))?;
        if facts.activity.compacts {
            return Err(DefragStep::Idle);
        }
        let (roomy, mut due): (Vec<_>, Vec<_>) = voters.into_iter().partition(|it| it.usage().has_headroom());
        due.sort_by_key(|member| member.id == facts.me);
        let first = *due.first().ok_or(DefragStep::Idle)?;
        let leader = details(own, first)?;
        self.ensure_counted(leader, first)?;

        // A member that has just been defragmented shows the true size of the data.
        let usage = own.usage();
        let compacted = leader.compaction.revision.map_or(usage.revision, i64::unsigned_abs);
        let is_done = |it: &DatabaseUsage| it.revision >= compacted && it.size <= it.used + usage.share(1);
        let done = roomy
            .iter()
            .map(|it| it.usage())
            .filter(is_done)
            .map(|it| it.size)
            .min();
        let live = usage.used.min(done.unwrap_or(u64::MAX));
        let rooms = facts.members.iter().filter_map(|it| Some(&details(it, it).ok()?.room));
        if live > usage.headroom_limit() {
            // After a futile attempt, refused writes reach the log for as long as the database stays full.
            let is_safe = rooms.clone().all(|room| !room.log_is_too_long);
            if !is_safe || !self.may_hide(leader, live - usage.headroom_limit()) {
                return Err(DefragStep::Futile);
            }
            return ensure_ready(facts, first, live, leader).map(|()| first);
        }
        let is_new = |it: &&Member| (self.futile.get(&it.id)).is_none_or(|used| usage.used + usage.share(1) < *used);
        let next = due.iter().copied().find(is_new).ok_or(DefragStep::Futile)?;
        // For the same reason, the first member waits until all are ready, and the others then follow in any case.
        if done.is_none() {
            if let Some(shortage) = rooms.filter_map(|room| room.shortage.as_ref()).next() {
                return Err(waits(next, shortage));
            }
            due.iter()
                .try_for_each(|member| ensure_ready(facts, member, live, leader))?;
        }
        ensure_ready(facts, next, live, leader).map(|()| next)
    }

    /// etcd counts the pages that a compaction has freed at its next commit, and a refused write commits nothing.
    fn ensure_counted(&self, leader: &Details, due: &Member) -> Result<(), DefragStep> {
        match leader.compaction.revision {
            _ if leader.compaction.running => Err(DefragStep::Idle),
            revision if revision == self.recounted => Ok(()),
            _ if leader.sends > 0 => Err(waits(due, "the leader is sending a snapshot, for example for a backup")),
            revision => revision.map_or(Ok(()), |revision| Err(DefragStep::Recount(revision))),
        }
    }

    /// Whether the pages in use may have this many bytes unused. Each futile attempt doubles the evidence that is
    /// needed.
    fn may_hide(&self, leader: &Details, bytes: u64) -> bool {
        // A lower count is that of a restarted etcd.
        let removed = leader.removed.checked_sub(self.removed).unwrap_or(leader.removed);
        leader.compaction.revision.is_some() && (self.count == 0 || (removed * PAGE) >> self.count.min(63) >= bytes)
    }
}

/// Says that too few members respond, with the error of each one that does not.
fn no_quorum(members: &[Member]) -> String {
    let silent = members.iter().filter(|member| member.status.is_none());
    let errors = silent.filter_map(|member| member.details.as_ref()?.as_ref().err());
    errors.fold("no quorum of the members responds".into(), |text, error| {
        format!("{text}; {error}")
    })
}

/// Checks that the member has compacted like the leader, and has the disk space and the memory for a copy.
fn ensure_ready(facts: &DefragFacts<'_>, member: &Member, live: u64, leader: &Details) -> Result<(), DefragStep> {
    let details = details(member, member)?;
    if details.compaction.running || details.compaction.revision < leader.compaction.revision {
        return Err(waits(member, "it is still compacting"));
    }
    ensure_copy(facts, member, live, WAL_FILE)
}
