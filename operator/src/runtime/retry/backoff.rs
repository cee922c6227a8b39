//! The delay after a transient failure: minimal after a conflict, otherwise an exponential backoff with jitter.

use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBuilder};

use crate::k8s::error::ReconcileError;

/// The first delay after a failure.
const FIRST: Duration = Duration::from_millis(50);
/// The first delay while something blocks the reconciliation.
const FIRST_WAIT: Duration = Duration::from_millis(100);
/// The longest delay.
pub(crate) const LONGEST: Duration = Duration::from_secs(30);
/// The delay after a conflict.
const CONFLICT: Duration = Duration::from_millis(10);

/// An exponential backoff, stored as the number of consecutive attempts. Each `jitter` argument is between 0 and 1.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Backoff(u8);

impl Backoff {
    /// Counts a failure, and returns the delay before the next attempt.
    pub(crate) fn after_failure(&mut self, error: &ReconcileError, jitter: f64) -> Duration {
        if error.is_conflict() {
            return CONFLICT.mul_f64(1.0 + jitter);
        }
        self.next(FIRST, jitter)
    }

    /// Returns the delay before the next check of something that no watch reports, such as a refused eviction.
    pub(crate) fn while_blocked(&mut self, jitter: f64) -> Duration {
        self.next(FIRST_WAIT, jitter)
    }

    /// Whether so many attempts have failed in a row that the cause is unlikely to pass: they take 6 to 13 seconds.
    pub(crate) fn persists(&self) -> bool {
        self.0 >= 8
    }

    /// Restarts at the shortest delay.
    pub(crate) fn reset(&mut self) {
        self.0 = 0;
    }

    fn next(&mut self, first: Duration, jitter: f64) -> Duration {
        let doubling = ExponentialBuilder::default()
            .with_min_delay(first)
            .with_max_delay(LONGEST)
            .with_factor(2.0);
        let delay = doubling
            .without_max_times()
            .build()
            .nth(self.0.into())
            .unwrap_or(LONGEST);
        self.0 = self.0.saturating_add(1);
        // backon multiplies in single precision, which adds a few nanoseconds. Its own jitter would exceed the bound.
        let delay = delay - Duration::from_nanos(u64::from(delay.subsec_nanos() % 1_000_000));
        delay.mul_f64(0.5 + jitter / 2.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn api_error(code: u16, reason: &str) -> ReconcileError {
        let status = kube::core::Status::failure("no", reason).with_code(code);
        ReconcileError::reading("thing")(kube::Error::Api(status.boxed()))
    }

    #[test]
    fn a_conflict_is_retried_at_once_every_time() {
        let (mut backoff, conflict) = (Backoff::default(), api_error(409, "Conflict"));
        for _ in 0..20 {
            assert!(backoff.after_failure(&conflict, 1.0) <= Duration::from_millis(20));
        }
    }

    #[test]
    fn waiting_starts_short_doubles_and_ends_at_a_bound() {
        let (mut backoff, error) = (Backoff::default(), api_error(500, "InternalError"));
        let mut waits = (0..300).map(|_| backoff.after_failure(&error, 1.0));
        assert_eq!(waits.next(), Some(FIRST));
        assert_eq!(waits.next(), Some(FIRST * 2));
        assert_eq!(waits.last(), Some(LONGEST));
    }

    #[test]
    fn a_blocked_cluster_is_checked_less_and_less_often() {
        let mut backoff = Backoff::default();
        let delays: Vec<_> = (0..10).map(|_| backoff.while_blocked(1.0)).collect();
        assert_eq!(delays[..2], [FIRST_WAIT, FIRST_WAIT * 2]);
        assert_eq!(delays[9], LONGEST);
        backoff.reset();
        assert_eq!(backoff.while_blocked(1.0), FIRST_WAIT);
    }

    #[test]
    fn jitter_spreads_the_waits() {
        assert!(Backoff::default().while_blocked(0.0) < Backoff::default().while_blocked(1.0));
    }
}
