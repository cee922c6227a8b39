//! The one entry: the situation, and the module that decides in it.

use muster_reasons::Reason;

use crate::backoff;
use crate::recovery::rollback;
use crate::running::{self, leave, refused_removals, replacement};
use crate::starting::{self, bootstrap_claim, failed_starts};
use crate::timing::{BUSY_INTERVAL, REST_INTERVAL, RETRY_INTERVAL, TIME_TO_CONNECT};
use crate::types::{Action, Decision, Draft, Launcher, Memory, Need, Observed, Phase, Time};

/// Decides what this seat's agent does next.
///
/// Total and deterministic: every observation has a decision, and the same one every time. Carry out
/// [`Decision::actions`] in order, stopping at the first that did not surely succeed; read
/// [`Decision::needs`]; then decide again, at [`Decision::next_check`] at the latest.
#[must_use]
pub fn decide(observed: &Observed, memory: &Memory, now: Time) -> Decision {
    let mut memory = memory.clone();
    if observed.hook_waits {
        memory.hook_since.get_or_insert(now);
    } else {
        memory.hook_since = None;
    }
    // A volume that cannot be read forbids to start etcd. An etcd that runs goes on, and a pod without etcd may end,
    // whatever its volume is.
    let forbids = observed.launcher != Launcher::Running && !observed.hook_waits;
    let mut draft = if let Some(problem) = observed.disk.unreadable.as_ref().filter(|_| forbids) {
        // The record says whether volumes that came from elsewhere are to be taken over.
        let record = observed.disk.of_another.then_some(Need::Birth);
        Draft::wait(Phase::Refused, Reason::VolumeUnreadable, problem.clone(), REST_INTERVAL).reading(record)
    } else if let Some(draft) = rollback::interrupt(observed, &mut memory, now) {
        draft
    } else {
        match &observed.launcher {
            Launcher::Running => running::running(observed, &mut memory, now),
            // An agent that has just started cannot tell yet whether etcd runs.
            Launcher::Absent
                if memory
                    .hook_since
                    .is_some_and(|since| now.since(since) < TIME_TO_CONNECT) =>
            {
                wait_for_container("the pod is terminating; waiting for the etcd container to report its state")
            }
            _ if observed.hook_waits => leave::cut_short(observed, &memory, now)
                .or_else(|| bootstrap_claim::give_back(observed, &memory, now))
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
                // What makes way now is one archive more when the seat votes again.
                memory.pruned = false;
                memory.prune_attempts = None;
                starting::awaiting_plan(observed, *corrupt, &mut memory, now)
            }
        }
    };
    rollback::beside(&mut draft, observed, &mut memory, now);
    replacement::forget_if_unchecked(&draft, &mut memory);
    failed_starts::tell(&mut draft, observed, now);
    backoff::tell_setback(&mut draft, observed, &memory);
    backoff::pace(&mut draft, observed, &mut memory, now);
    refused_removals::replace_leader(&mut draft, observed, &mut memory, now);
    draft.decision(memory, now)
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
