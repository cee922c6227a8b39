//! Tracks watch failures. An operator whose watches fail sees no changes, and must not report itself as ready.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long watches may fail before that counts as a problem. An API server restarts in less time.
const GRACE: Duration = Duration::from_secs(15);
/// The time without a failure after which watches count as healthy again. A failed watch restarts within 5 s and its
/// requests time out after a few seconds, so a persistent failure recurs more often than this.
const QUIET: Duration = Duration::from_secs(45);
/// The interval at which a persistent failure is logged again. It may never stop, for example if a namespace is
/// deleted.
const AGAIN: Duration = Duration::from_secs(60);

/// The current run of consecutive watch failures.
#[derive(Debug, Default)]
pub(crate) struct WatchHealth {
    failing: Mutex<Option<Failing>>,
}

#[derive(Debug, Clone)]
struct Failing {
    since: Instant,
    last: Instant,
    told: Instant,
    words: String,
}

impl WatchHealth {
    /// Records a watch failure with its error message. Returns whether the caller should log it.
    pub(crate) fn failed(&self, words: String, now: Instant) -> bool {
        let mut failing = self.failing.lock().unwrap_or_else(PoisonError::into_inner);
        let before = failing.take().filter(|before| now.duration_since(before.last) < QUIET);
        let told = before.as_ref().map(|before| before.told);
        let tell = told.is_none_or(|told| now.duration_since(told) >= AGAIN);
        *failing = Some(Failing {
            since: before.map_or(now, |before| before.since),
            last: now,
            told: told.filter(|_| !tell).unwrap_or(now),
            words,
        });
        tell
    }

    /// A message that explains why the watches are failing; `None` if they are healthy.
    pub(crate) fn problem(&self, now: Instant) -> Option<String> {
        let failing = self.failing.lock().unwrap_or_else(PoisonError::into_inner).clone()?;
        let lasts = failing.last.duration_since(failing.since) >= GRACE;
        (lasts && now.duration_since(failing.last) < QUIET).then(|| {
            let seconds = now.duration_since(failing.since).as_secs();
            format!(
                "a watch has been failing for {seconds} seconds, so changes are not detected: {}",
                failing.words
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(start: Instant, seconds: u64) -> Instant {
        start + Duration::from_secs(seconds)
    }

    #[test]
    fn a_failure_that_lasts_is_told_in_its_own_words() {
        let (watches, start) = (WatchHealth::default(), Instant::now());
        for seconds in 0..=20 {
            watches.failed(format!("no {seconds}"), after(start, seconds));
        }
        let problem = watches.problem(after(start, 21)).unwrap();
        assert!(
            problem.contains("21 seconds") && problem.ends_with("no 20"),
            "{problem}"
        );
    }

    #[test]
    fn a_short_outage_is_none() {
        let (watches, start) = (WatchHealth::default(), Instant::now());
        for seconds in 0..10 {
            watches.failed("no".into(), after(start, seconds));
        }
        assert_eq!(watches.problem(after(start, 10)), None);
    }

    #[test]
    fn two_failures_that_lie_far_apart_are_not_one() {
        let (watches, start) = (WatchHealth::default(), Instant::now());
        watches.failed("no".into(), start);
        watches.failed("no".into(), after(start, 3_600));
        assert_eq!(watches.problem(after(start, 3_600)), None);
    }

    #[test]
    fn what_has_stopped_to_fail_works_again() {
        let (watches, start) = (WatchHealth::default(), Instant::now());
        for seconds in 0..=20 {
            watches.failed("no".into(), after(start, seconds));
        }
        assert_eq!(watches.problem(after(start, 20 + QUIET.as_secs())), None);
    }

    #[test]
    fn a_failure_that_lasts_is_told_once_a_minute() {
        let (watches, start) = (WatchHealth::default(), Instant::now());
        let told = (0..=130).filter(|seconds| watches.failed("no".into(), after(start, *seconds)));
        assert_eq!(told.collect::<Vec<_>>(), [0, 60, 120]);
    }
}
