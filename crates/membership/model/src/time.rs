//! Abstract time: every timestamp in the core's memory is either now, or so long ago that every timeout has expired.

use std::collections::BTreeMap;

use muster_membership::{LearnerWatch, Line, MemberId, Memory, OrderWatch, Time, Turn};

/// The moment of every decision.
pub const NOW: Time = Time(1 << 40);
/// A moment long ago.
pub(crate) const LONG_AGO: Time = Time(1);

/// Clears the parts of the memory that the model ignores. Housekeeping's timers never lapse, and archives and
/// publication are not modeled. A follower's agent checks the birth record only if it has read it before, or the
/// searches would be several times as large.
#[must_use]
pub fn without_time(memory: &Memory) -> Memory {
    Memory {
        wait: None,
        turn: match memory.turn {
            // The reads of the next look follow the claim.
            Some(Turn::Claimed(_)) => Some(Turn::Claimed(LONG_AGO)),
            turn => turn,
        },
        draining_since: None,
        pruned: true,
        prune_attempts: None,
        record_attempts: None,
        noted_at: None,
        record_unknown_since: None,
        published_as_of: None,
        publish_attempts: None,
        ..memory.clone()
    }
}

/// The memory after every timeout has expired, while the agent kept polling.
#[must_use]
pub fn long_after(memory: &Memory) -> Memory {
    let age = |time: &Option<Time>| time.map(|_| LONG_AGO);
    let notes = |notes: &BTreeMap<MemberId, Time>| notes.keys().map(|id| (*id, LONG_AGO)).collect();
    let watch = |(id, watch): (&MemberId, &LearnerWatch)| {
        (
            *id,
            LearnerWatch {
                since: LONG_AGO,
                heard: age(&watch.heard),
                busy_at: age(&watch.busy_at),
                ..*watch
            },
        )
    };
    Memory {
        leaving_since: age(&memory.leaving_since),
        hook_since: age(&memory.hook_since),
        turn: match memory.turn {
            Some(Turn::Taken(_)) => Some(Turn::Taken(LONG_AGO)),
            Some(Turn::Skipped(_)) => Some(Turn::Skipped(LONG_AGO)),
            turn => turn,
        },
        formed_as_of: age(&memory.formed_as_of),
        unwanted_since: notes(&memory.unwanted_since),
        ready_since: notes(&memory.ready_since),
        learners: memory.learners.iter().map(watch).collect(),
        due_since: age(&memory.due_since),
        line: memory.line.map(|line| Line {
            since: LONG_AGO,
            ..line
        }),
        refused_since: age(&memory.refused_since),
        order: memory.order.clone().map(|watch| OrderWatch {
            silent_since: age(&watch.silent_since),
            ..watch
        }),
        held_since: age(&memory.held_since),
        ..memory.clone()
    }
}
