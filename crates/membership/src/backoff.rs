//! Backoff for polls and retries, and the error message of the last failed attempt.
//!
//! A wait is polled quickly at first. The interval then grows to 5% of the time waited, so nothing takes noticeably
//! longer and a wait of hours costs little. The agent adds jitter to a long interval, and cuts any interval short on an
//! event from the launcher, the StatefulSet's watch or the preStop hook.

use std::mem::discriminant;

use muster_reasons::Reason;

use crate::timing::{BUSY_INTERVAL, LONGEST_PAUSE, PAUSE_PART, REST_INTERVAL};
use crate::types::{Action, Draft, Memory, Observed, Phase, Time, Wait};

/// Lengthens the interval of a draft that repeats the previous one. There is no backoff for a leaving seat, which
/// others wait for, or for a draft that only requests reads.
pub(crate) fn pace(draft: &mut Draft, observed: &Observed, memory: &mut Memory, now: Time) {
    let (Some(phase), Some(reason)) = (draft.phase, draft.reason) else {
        return;
    };
    let this = Wait {
        phase,
        reason: cause(reason),
        step: draft.actions.first().map(discriminant),
        since: now,
    };
    let Some(wait) = memory.wait.filter(|wait| Wait { since: now, ..*wait } == this) else {
        memory.wait = Some(this);
        return;
    };
    let hurries = observed.hook_waits || phase == Phase::Leaving;
    if hurries || draft.pause >= REST_INTERVAL {
        return;
    }
    let first = if draft.actions.is_empty() {
        draft.pause
    } else {
        // The action is being retried, so it must not run in a tight loop.
        draft.pause.max(BUSY_INTERVAL)
    };
    draft.pause = (wait.lasted(now) / PAUSE_PART).clamp(first, LONGEST_PAUSE);
}

/// Maps all causes of a failed read to one reason, since only their messages differ.
fn cause(reason: Reason) -> Reason {
    match reason {
        Reason::ApiServerRefused | Reason::ApiServerUnreadable | Reason::BirthRecordDamaged => Reason::ApiServerSilent,
        other => other,
    }
}

/// Appends the error of the action's last failed attempt to the message.
pub(crate) fn append_last_error(draft: &mut Draft, observed: &Observed, memory: &Memory) {
    let Some((failed, error)) = &observed.setback else {
        return;
    };
    let again = |action: &Action| discriminant(action) == discriminant(failed);
    let what = match failed {
        Action::PruneArchives if !memory.pruned => "older archives could not be deleted",
        Action::RepublishBirth { .. } | Action::MarkFormed if memory.record_attempts.is_some() => {
            "the birth record could not be written"
        }
        _ if draft.actions.iter().any(again) => "the last attempt failed",
        _ => return,
    };
    if draft.phase.is_some() && !draft.why.contains(error.as_str()) {
        draft.why.push_str(&format!("; {what}: {error}"));
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::types::Me;

    fn seat() -> Observed {
        let me = Me {
            seat: crate::types::Seat(1),
            name: "c-1".into(),
            peer_url: String::new(),
            volume: String::new(),
        };
        Observed::nothing_yet(me, String::new())
    }

    /// The times of the decisions during a wait of `seconds`, assuming that reads take no time.
    fn decisions(seconds: u64, draft: impl Fn() -> Draft) -> Vec<Time> {
        let (mut now, mut memory, mut times) = (Time(1_000), Memory::default(), vec![]);
        let end = now.after(Duration::from_secs(seconds));
        // The bound ends the loop if the interval never grows.
        while now < end && times.len() < 10_000 {
            times.push(now);
            let mut draft = draft();
            pace(&mut draft, &seat(), &mut memory, now);
            assert!(draft.pause <= LONGEST_PAUSE);
            now = now.after(draft.pause);
        }
        times
    }

    #[test]
    fn a_wait_is_polled_quickly_at_first_and_then_backs_off() {
        let wait = || Draft::wait(Phase::Waiting, Reason::NameNotPublished, "", BUSY_INTERVAL);
        assert_eq!(decisions(2, wait).len(), 20);
        assert!(decisions(60, wait).len() < 100, "{}", decisions(60, wait).len());
        assert!(decisions(3_660, wait).len() < 1_300, "{}", decisions(3_660, wait).len());
    }

    #[test]
    fn a_failing_action_is_not_retried_in_a_tight_loop() {
        let claim = || Draft::act(Phase::Founding, Reason::Founding, "", [Action::MarkFormed]).within(Duration::ZERO);
        let times = decisions(60, claim);
        // The first attempt may have succeeded, so the next decision follows at once.
        assert_eq!(times[0], times[1]);
        assert!(times.len() < 100, "{}", times.len());
    }

    #[test]
    fn a_new_phase_resets_the_backoff_and_a_leaving_seat_has_none() {
        let mut memory = Memory::default();
        let mut paused = |phase, at, observed: &Observed| {
            let mut draft = Draft::wait(phase, Reason::QuorumAtRisk, "", BUSY_INTERVAL);
            pace(&mut draft, observed, &mut memory, Time(at));
            draft.pause
        };
        assert_eq!(paused(Phase::Waiting, 0, &seat()), BUSY_INTERVAL);
        assert_eq!(paused(Phase::Waiting, 40_000, &seat()), Duration::from_secs(2));
        let hook = Observed {
            hook_waits: true,
            ..seat()
        };
        assert_eq!(paused(Phase::Waiting, 40_000, &hook), BUSY_INTERVAL);
        assert_eq!(paused(Phase::Leaving, 40_000, &seat()), BUSY_INTERVAL);
        assert_eq!(paused(Phase::Leaving, 90_000, &seat()), BUSY_INTERVAL);
        assert_eq!(paused(Phase::Waiting, 90_000, &seat()), BUSY_INTERVAL);
    }
}
