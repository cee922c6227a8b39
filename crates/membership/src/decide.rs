//! The entry point: dispatches on the state of the etcd container, then applies the rules common to all decisions.

use muster_reasons::Reason;

use crate::recovery::rollback;
use crate::running::{self, leave, planned_restart, refused_removals, replacement};
use crate::starting::{self, bootstrap_claim, failed_starts};
use crate::timing::{BUSY_INTERVAL, REST_INTERVAL, RETRY_INTERVAL, TIME_TO_CONNECT};
use crate::types::{Action, Decision, Draft, Launcher, Memory, Need, Observed, Phase, PlannedRestart, Time};
use crate::{backoff, other_data, second_cluster};

/// Decides what this seat's agent does next.
///
/// The function is total and deterministic. The caller must:
///
/// 1. run [`Decision::actions`] in order, and stop at the first that did not certainly succeed;
/// 2. read [`Decision::needs`];
/// 3. call again with [`Decision::memory`], no later than [`Decision::next_check`].
#[must_use]
pub fn decide(observed: &Observed, memory: &Memory, now: Time) -> Decision {
    let mut memory = memory.clone();
    note_hook(observed, &mut memory, now);
    // Only a leader adds entries, so the quorum returned just as etcd was stopped for a recovery.
    memory.ended_for_successor &= !observed.disk.late_entries;
    // An unreadable volume only prevents etcd from starting. A running etcd continues, and a pod without etcd may
    // terminate.
    let forbids = observed.launcher != Launcher::Running && !observed.hook_waits;
    let mut draft = if let Some(problem) = observed.disk.unreadable.as_ref().filter(|_| forbids) {
        // The birth record says whether another cluster's volumes are to be adopted, and the other seats whether they miss theirs.
        let needs = observed.disk.of_another.then_some([Need::Birth, Need::Peers]);
        let refusal = Draft::wait(Phase::Refused, Reason::VolumeUnreadable, problem.clone(), REST_INTERVAL);
        refusal.reading(needs.into_iter().flatten())
    } else if let Some(draft) = rollback::interrupt(observed, &mut memory, now) {
        draft
    } else {
        match &observed.launcher {
            Launcher::Running => running::running(observed, &mut memory, now),
            // An agent that has just started does not know whether etcd runs until the launcher connects.
            Launcher::Absent
                if memory
                    .hook_since
                    .is_some_and(|since| now.since(since) < TIME_TO_CONNECT) =>
            {
                wait_for_container("the pod is terminating; waiting for the etcd container to report its state")
            }
            _ if observed.hook_waits => leave::after_failed_removal(observed, &mut memory, now)
                .or_else(|| bootstrap_claim::release(observed, &memory, now))
                .unwrap_or_else(|| nothing_to_leave(observed)),
            Launcher::Absent => wait_for_container("waiting for the etcd container to start"),
            Launcher::Blocked => Draft::wait(
                Phase::Waiting,
                Reason::VolumeLocked,
                "waiting for the volume lock: another pod of this seat still holds it",
                RETRY_INTERVAL,
            ),
            Launcher::LockFails { why } => lock_fails(why),
            Launcher::AwaitingPlan { corrupt } => {
                memory.leaving_since = None;
                // Data may be archived now, so prune the archives again once the seat votes.
                memory.pruned = false;
                memory.prune_attempts = None;
                starting::awaiting_plan(observed, *corrupt, &mut memory, now)
            }
        }
    };
    planned_restart::report(&mut draft, observed);
    rollback::beside(&mut draft, observed, &mut memory, now);
    replacement::forget_if_unchecked(&draft, &mut memory);
    failed_starts::report(&mut draft, observed, now);
    backoff::append_last_error(&mut draft, observed, &memory);
    backoff::pace(&mut draft, observed, &mut memory, now);
    refused_removals::replace_leader(&mut draft, observed, &mut memory, now);
    leave::forget_ended_drain(&draft, &mut memory);
    planned_restart::forget_interrupted_turn(&draft, observed, &mut memory);
    second_cluster::forget_at_start(&draft, &mut memory);
    other_data::beside(&mut draft, observed, &mut memory, now);
    draft.decision(memory, now)
}

/// Starts or stops the hook's timer. A turn belongs to the hook or to the planned restart that sought it, and ends with that.
fn note_hook(observed: &Observed, memory: &mut Memory, now: Time) {
    let hook_changed = observed.hook_waits != memory.hook_since.is_some();
    let seeks_turn = observed.hook_waits || observed.restart.is_some_and(PlannedRestart::is_requested);
    if hook_changed {
        memory.hook_since = observed.hook_waits.then_some(now);
    }
    if hook_changed || !seeks_turn {
        memory.turn = None;
    }
}

fn wait_for_container(why: &str) -> Draft {
    Draft::wait(Phase::Waiting, Reason::WaitingForEtcdContainer, why, BUSY_INTERVAL)
}

fn nothing_to_leave(observed: &Observed) -> Draft {
    Draft::act(
        Phase::Waiting,
        Reason::PodEnding,
        "the pod is terminating and etcd is not running: nothing to do",
        [Action::ReleaseHook {
            left: observed.disk.tombstone.is_some(),
        }],
    )
}

fn lock_fails(why: &str) -> Draft {
    Draft::wait(
        Phase::Waiting,
        Reason::VolumeLockFailed,
        format!(
            "cannot lock the volume: {why}; etcd cannot start until the volume is mounted read-write, is writable \
             by the pod's group, has free space, and supports file locks"
        ),
        RETRY_INTERVAL,
    )
}
