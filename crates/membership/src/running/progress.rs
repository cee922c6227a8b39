//! Tracks a learner's progress, and decides when it counts as stalled.
//!
//! A learner serves no clients until it has received the leader's snapshot, restored it, and applied the entry that
//! publishes its name. Until then, its agent reports the size of its snapshot and WAL files, and whether it is
//! [busy](crate::busy).
//!
//! ```text
//!   receiving ────────────▶ restoring ─────────────────▶ replaying the log ──────▶ promoted
//!   the files grow          it is busy                   Status responds, and
//!                                                        the applied index grows
//! ```

use std::time::Duration;

use crate::timing::{EVICTION_PATIENCE, LONGEST_RESTORE, PATIENCE_DOUBLINGS, RECEIVED_ANEW, RESTORE_RATE};
use crate::types::{LearnerWatch, Time};

/// One observation of a learner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Sample {
    /// Its applied index, if its etcd responds.
    pub(crate) applied: Option<u64>,
    /// The size of its snapshot and WAL files, if its agent responds.
    pub(crate) bytes: Option<u64>,
    /// The number of times that its seat has tried to join, if its agent responds.
    pub(crate) join_attempts: Option<u32>,
    /// Whether its agent reports that it is busy.
    pub(crate) busy: bool,
    /// Whether it has caught up, which counts as progress.
    pub(crate) caught_up: bool,
}

/// Updates the watch with a sample. Missing values keep their previous state, so no response is no progress.
pub(crate) fn note(before: Option<LearnerWatch>, sample: Sample, now: Time) -> LearnerWatch {
    let Some(mut watch) = before else {
        return LearnerWatch {
            progress: (sample.applied.unwrap_or(0), sample.bytes.unwrap_or(0)),
            since: now,
            heard: sample.bytes.filter(|bytes| *bytes > 0).map(|_| now),
            busy_at: sample.busy.then_some(now),
            anew: 0,
            join_attempts: sample.join_attempts.unwrap_or(0),
        };
    };
    let (applied, bytes) = &mut watch.progress;
    let mut moved = sample.caught_up;
    if let Some(index) = sample.applied {
        moved |= index != *applied;
        *applied = index;
    }
    if let Some(reported) = sample.bytes {
        if reported > *bytes {
            moved = true;
            *bytes = reported;
        } else if reported < *bytes && watch.anew < RECEIVED_ANEW {
            watch.anew += 1;
            *bytes = reported;
        }
        if reported > 0 {
            watch.heard = Some(now);
        }
    }
    if sample.busy {
        watch.busy_at = Some(now);
    }
    if moved {
        watch.since = now;
    }
    watch.join_attempts = sample.join_attempts.unwrap_or(watch.join_attempts);
    watch
}

/// Whether the learner has gone without progress for longer than its timeout. `answers` says whether its etcd responds.
/// If it does not, but its agent reports files, it may be restoring them and gets extra time.
pub(crate) fn has_timed_out(watch: LearnerWatch, answers: bool, now: Time) -> bool {
    let (still, patience) = (now.since(watch.since), patience(watch.join_attempts));
    // The limit is for a learner that keeps crashing at its work.
    let is_busy = watch.busy_at.is_some_and(|at| now.since(at) < patience);
    if is_busy && watch.anew < RECEIVED_ANEW && still < patience + LONGEST_RESTORE {
        return false;
    }
    match watch.heard {
        Some(heard) if !answers => {
            let gone = now.since(heard.max(watch.since));
            gone >= patience || still >= patience + restore_time(watch.progress.1)
        }
        _ => still >= patience,
    }
}

/// The time allowed for restoring a snapshot of this size, even if its agent does not report that it is busy.
fn restore_time(bytes: u64) -> Duration {
    Duration::from_secs(bytes / RESTORE_RATE).min(LONGEST_RESTORE)
}

/// The timeout for a seat's learner, which doubles with each join attempt. The seat keeps the count on its volume, so
/// it survives leader changes and agent restarts.
fn patience(attempts: u32) -> Duration {
    EVICTION_PATIENCE * 2_u32.pow(attempts.saturating_sub(1).min(PATIENCE_DOUBLINGS))
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Time = Time(1_000_000);
    const GIB: u64 = 1 << 30;

    fn at(seconds: u64) -> Time {
        START.after(Duration::from_secs(seconds))
    }

    fn sample(bytes: Option<u64>) -> Sample {
        Sample {
            applied: None,
            bytes,
            join_attempts: None,
            busy: false,
            caught_up: false,
        }
    }

    fn over(watch: LearnerWatch, seconds: u64) -> bool {
        has_timed_out(watch, false, at(seconds))
    }

    #[test]
    fn a_learner_never_times_out_while_its_snapshot_grows() {
        let mut watch = note(None, sample(Some(0)), START);
        for second in 1..10_000 {
            // An occasional missed report neither counts as progress nor resets it.
            let bytes = (second % 7 != 0).then_some(second * 500_000);
            watch = note(Some(watch), sample(bytes), at(second));
            assert!(!over(watch, second), "after {second} s");
        }
    }

    #[test]
    fn the_restore_timeout_grows_with_the_snapshot_while_the_agent_responds() {
        let mut watch = note(None, sample(Some(8 * GIB)), START);
        for second in 1..=970 {
            watch = note(Some(watch), sample(Some(8 * GIB)), at(second));
            assert!(!over(watch, second), "after {second} s");
        }
        watch = note(Some(watch), sample(Some(8 * GIB)), at(980));
        assert!(over(watch, 980));
    }

    #[test]
    fn a_busy_learner_gets_an_hour_whatever_the_size_of_its_snapshot() {
        let busy = Sample {
            busy: true,
            ..sample(Some(1))
        };
        let until = |second| note(Some(note(None, busy, START)), busy, at(second));
        assert!(!over(until(3_700), 3_700));
        assert!(over(until(3_720), 3_720));
        assert!(over(until(500), 620));
    }

    #[test]
    fn a_learner_whose_agent_is_unresponsive_gets_no_time_for_a_restore() {
        let watch = note(None, sample(Some(8 * GIB)), START);
        let later = note(Some(watch), sample(None), at(119));
        assert!(!over(later, 119));
        assert!(over(later, 120));
        let never_heard = note(None, sample(None), START);
        assert!(!over(never_heard, 119) && over(never_heard, 120));
    }

    #[test]
    fn a_learner_that_responds_gets_no_time_for_a_restore() {
        let watch = note(None, sample(Some(8 * GIB)), START);
        assert!(has_timed_out(watch, true, at(120)));
    }

    #[test]
    fn the_timeout_doubles_with_each_join_attempt() {
        let third = Sample {
            join_attempts: Some(3),
            ..sample(Some(0))
        };
        let mut watch = note(None, third, START);
        // The agent's last report still counts while the agent is unresponsive.
        watch = note(Some(watch), sample(None), at(400));
        assert!(!over(watch, 479) && over(watch, 480));
        assert_eq!(patience(u32::MAX), EVICTION_PATIENCE * 128);
    }

    #[test]
    fn only_a_few_restarted_transfers_count_as_progress() {
        let mut watch = note(None, sample(Some(0)), START);
        for second in 1..1_000 {
            // The disk fills up after 100 bytes, again and again.
            watch = note(Some(watch), sample(Some(second * 10 % 100)), at(second));
        }
        assert_eq!(watch.anew, RECEIVED_ANEW);
        assert!(over(watch, 1_000));
    }

    #[test]
    fn a_restarted_transfer_counts_as_progress_once_it_grows() {
        let watch = note(None, sample(Some(5 * GIB)), START);
        let killed = note(Some(watch), sample(Some(0)), at(10));
        assert_eq!(killed.since, START);
        assert_eq!(note(Some(killed), sample(Some(1)), at(20)).since, at(20));
    }
}
