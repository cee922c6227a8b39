//! The pause before a reconciliation is repeated, after a failure or while something is in the way: almost none when
//! somebody else was quicker, and otherwise an exponential back-off for each cluster, with jitter.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};

use crate::k8s::error::ReconcileError;

/// The first pause after a failure. Each is twice as long as the one before.
const FIRST: Duration = Duration::from_millis(50);
/// The first pause while something is in the way.
const FIRST_WAIT: Duration = Duration::from_millis(100);
const LONGEST: Duration = Duration::from_secs(30);
/// The pause after a conflict.
const CONFLICT: Duration = Duration::from_millis(10);

/// The back-offs of clusters, by `namespace/name`.
#[derive(Debug, Default)]
struct Backoffs(Mutex<BTreeMap<String, ExponentialBackoff>>);

impl Backoffs {
    /// Returns the next pause of a cluster. `jitter` is between 0 and 1.
    fn next(&self, cluster: &str, first: Duration, jitter: f64) -> Duration {
        let mut backoffs = self.lock();
        let backoff = backoffs.entry(cluster.to_owned()).or_insert_with(|| doubling(first));
        let pause = backoff.next().unwrap_or(LONGEST);
        // backon multiplies in single precision, which leaves a few nanoseconds too many; and its own jitter
        // lengthens a pause beyond the bound, while this one shortens it.
        let pause = pause - Duration::from_nanos(u64::from(pause.subsec_nanos() % 1_000_000));
        pause.mul_f64(0.5 + jitter / 2.0)
    }

    fn forget(&self, cluster: &str) {
        self.lock().remove(cluster);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, ExponentialBackoff>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The clusters whose last reconciliation failed.
#[derive(Debug, Default)]
pub(crate) struct Failures(Backoffs);

impl Failures {
    /// Counts a failure; returns the pause before the next attempt. `jitter` is between 0 and 1.
    pub(crate) fn failed(&self, cluster: &str, error: &ReconcileError, jitter: f64) -> Duration {
        if error.is_conflict() {
            return CONFLICT.mul_f64(1.0 + jitter);
        }
        self.0.next(cluster, FIRST, jitter)
    }

    /// Forgets the failures of a cluster.
    pub(crate) fn succeeded(&self, cluster: &str) {
        self.0.forget(cluster);
    }
}

/// The clusters that wait for something that no watch shows: an object of somebody else, or an eviction that is not
/// allowed yet.
#[derive(Debug, Default)]
pub(crate) struct Waits(Backoffs);

impl Waits {
    /// Returns the pause before the next look. `jitter` is between 0 and 1.
    pub(crate) fn next(&self, cluster: &str, jitter: f64) -> Duration {
        self.0.next(cluster, FIRST_WAIT, jitter)
    }

    /// Notes that the cluster waits no more.
    pub(crate) fn ended(&self, cluster: &str) {
        self.0.forget(cluster);
    }
}

fn doubling(first: Duration) -> ExponentialBackoff {
    ExponentialBuilder::default()
        .with_min_delay(first)
        .with_max_delay(LONGEST)
        .with_factor(2.0)
        .without_max_times()
        .build()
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
        let failures = Failures::default();
        let conflict = api_error(409, "Conflict");
        for _ in 0..20 {
            assert!(failures.failed("db", &conflict, 1.0) <= Duration::from_millis(20));
        }
    }

    #[test]
    fn waiting_starts_short_doubles_and_ends_at_a_bound() {
        let failures = Failures::default();
        let error = api_error(500, "InternalError");
        let mut waits = (0..40).map(|_| failures.failed("db", &error, 1.0));
        assert_eq!(waits.next(), Some(FIRST));
        assert_eq!(waits.next(), Some(FIRST * 2));
        assert_eq!(waits.last(), Some(LONGEST));
    }

    #[test]
    fn success_forgets_failures_of_that_cluster_only() {
        let failures = Failures::default();
        let error = api_error(500, "InternalError");
        for cluster in ["a", "b"] {
            failures.failed(cluster, &error, 1.0);
        }
        failures.succeeded("a");
        assert_eq!(failures.failed("a", &error, 1.0), FIRST);
        assert_eq!(failures.failed("b", &error, 1.0), FIRST * 2);
    }

    #[test]
    fn a_cluster_that_waits_is_looked_at_less_and_less_often() {
        let waits = Waits::default();
        let pauses: Vec<_> = (0..10).map(|_| waits.next("db", 1.0)).collect();
        assert_eq!(pauses[..2], [FIRST_WAIT, FIRST_WAIT * 2]);
        assert_eq!(pauses[9], LONGEST);
        waits.ended("db");
        assert_eq!(waits.next("db", 1.0), FIRST_WAIT);
    }

    #[test]
    fn jitter_spreads_the_waits() {
        let error = api_error(500, "InternalError");
        assert!(Failures::default().failed("db", &error, 0.0) < Failures::default().failed("db", &error, 1.0));
    }
}
