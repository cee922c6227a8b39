//! Decides the next step of defragmentation. No I/O and no clock. The rules are in [`super::routine`] for a cluster that
//! takes writes, and in [`super::full`] for one that refuses them.

use std::time::Duration;

use muster_api::values::version::defragmentation_defect;
use muster_membership::Time;

use super::super::members::Member;
use super::full::Attempts;
use super::routine;
use super::step::{DefragFacts, DefragStep, details, waits};
use crate::etcd::DatabaseUsage;

/// The delay after the local member has become the leader.
pub(crate) const INITIAL_DELAY: Duration = Duration::from_secs(30);
/// How long all clients can wait without failing. The clients of the Kubernetes API server allow 10 s or more.
const BRIEF: Duration = Duration::from_secs(3);
/// The backoff after a failure. With a full database it begins at a minute, and doubles.
const FAILURE_BACKOFF: Duration = Duration::from_secs(3_600);

/// The state from one decision to the next.
#[derive(Debug, Clone, Default)]
pub(in super::super) struct Defragmenter {
    history: routine::History,
    /// The end of the last defragmentation, and the time that it took.
    last: Option<(Time, Duration)>,
    /// The time and the error of the last step if it failed, and the number of failures before it.
    failure: Option<(Time, String, u32)>,
    attempts: Attempts,
}

impl Defragmenter {
    pub(crate) fn decide(&mut self, facts: &DefragFacts<'_>) -> DefragStep {
        let full = facts.is_full();
        let chosen = if full {
            self.attempts.choose(facts)
        } else {
            self.attempts = Attempts::default();
            routine::choose(facts, &self.history)
        };
        let due = match chosen {
            Ok(due) => due,
            Err(step) => return step,
        };
        if let Some(defect) = (due.status.iter()).find_map(|it| defragmentation_defect(&it.release.version)) {
            return waits(due, &format!("{defect}, so upgrade etcd"));
        }
        // The other members have the same data and the same limit.
        let has_died = |it: &&Member| details(it, it).is_ok_and(|it| it.room.defragmentation_was_fatal);
        if let Some(Member { name, .. }) = facts.members.iter().find(has_died) {
            let cure = "raise etcd's memory limit if it was OOMKilled, or try again with kubectl muster defrag";
            return waits(due, &format!("etcd in {name} exited during the last one, so {cure}"));
        }
        if let Some((at, error, before)) = &self.failure {
            // A full database is retried after a minute, and the backoff doubles with each failure.
            let pause = if full {
                FAILURE_BACKOFF.min(Duration::from_secs(60 << (*before).min(6)))
            } else {
                FAILURE_BACKOFF
            };
            if facts.now.since(*at) < pause {
                let minutes = pause.as_secs() / 60;
                return waits(
                    due,
                    &format!("the last attempt failed, retrying after {minutes} min: {error}"),
                );
            }
        }
        // The followers were just defragmented with the same data, so their duration predicts the leader's.
        let brief = (self.last).is_some_and(|(end, took)| facts.now.since(end) < FAILURE_BACKOFF && took <= BRIEF);
        // Leases expire while the leader is blocked, and a full database grants no new ones.
        let can_lead =
            |it: &Member| it.id != facts.me && !it.learner && it.follows(facts.me) && it.usage().has_headroom();
        let may_transfer = !full || (self.failure.is_none() && facts.members.iter().any(can_lead));
        let would_block_leader = due.id == facts.me && !brief && !facts.moves_clients_of(due);
        if would_block_leader && may_transfer {
            DefragStep::TransferLeadership
        } else {
            DefragStep::Defragment(due.id, due.name.clone())
        }
    }

    /// Records the outcome of the step that was decided in `scene`: for a defragmentation, the database after it.
    pub(crate) fn record(
        &mut self,
        facts: &DefragFacts<'_>,
        step: &DefragStep,
        outcome: Result<Option<DatabaseUsage>, String>,
        now: Time,
    ) {
        match (step, outcome) {
            // If it failed, the bytes in use are too high, which is safe.
            (DefragStep::Recount(revision), _) => self.attempts.recounted(*revision),
            (_, Err(error)) => {
                let before = self.failure.as_ref().map_or(0, |(.., before)| before + 1);
                self.failure = Some((now, error, before));
            }
            (DefragStep::Defragment(member, _), Ok(after)) => {
                self.history.record(facts, *member, after, now);
                (self.last, self.failure) = (Some((now, now.since(facts.now))), None);
                if after.is_some_and(|after| after.full && !after.has_headroom()) {
                    self.attempts.was_futile(facts, *member);
                }
            }
            (DefragStep::TransferLeadership, Ok(_)) => self.history.record(facts, facts.me, None, now),
            _ => {}
        }
    }
}
