//! Remembers the connections to other pods that keep failing, so that the status can name them. No decision depends on this.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_membership::Time;

use crate::wording::one_line::one_line;

/// How long a connection must fail before it is reported. A pod starts in less time.
const REPORT_AFTER: Duration = Duration::from_secs(10);
/// How long a failure counts without another attempt.
const KEPT: Duration = Duration::from_secs(15);
/// How long an error is reported after it last occurred. One fault can cause several errors in turn, and each change of the
/// message makes the operator reconcile.
const STEADY: Duration = Duration::from_secs(60);
/// The most connections that one message names.
const MOST_NAMED: usize = 4;

#[derive(Debug, Clone)]
struct Failing {
    since: Time,
    error: String,
    /// When an attempt last failed with that error.
    error_at: Time,
}

impl Failing {
    /// The state after another failed attempt.
    fn again(mut self, at: Time, error: String) -> Self {
        if error == self.error || at.since(self.error_at) >= STEADY {
            (self.error, self.error_at) = (error, at);
        }
        self
    }
}

/// The failures of the last attempt, by pod, host and port.
#[derive(Debug, Default)]
pub(crate) struct FailedConnections {
    at: Option<Time>,
    failing: BTreeMap<String, Failing>,
}

impl FailedConnections {
    /// Records an attempt to reach all pods, with the address and the error of each failure.
    pub(crate) fn record<'a>(&mut self, at: Time, failures: impl IntoIterator<Item = &'a (String, String)>) {
        let continues = self.is_recent(at);
        let next = |(address, error): &(String, String)| {
            let failing = match self.failing.get(address) {
                Some(known) if continues => known.clone().again(at, one_line(error)),
                _ => Failing {
                    since: at,
                    error: one_line(error),
                    error_at: at,
                },
            };
            (address.clone(), failing)
        };
        (self.at, self.failing) = (Some(at), failures.into_iter().map(next).collect());
    }

    fn is_recent(&self, now: Time) -> bool {
        self.at.is_some_and(|at| now.since(at) < KEPT)
    }

    /// Names the persistent failures, if there are any.
    pub(crate) fn lasting(&self, now: Time) -> Option<String> {
        let lasts = |it: &Failing| self.is_recent(now) && self.at >= Some(it.since.after(REPORT_AFTER));
        let lasting = self.failing.iter().filter(|(_, it)| lasts(it)).take(MOST_NAMED);
        let named = Vec::from_iter(lasting.map(|(address, it)| format!("{address} ({})", it.error))).join(", ");
        (!named.is_empty()).then_some(named)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_is_reported_while_it_keeps_failing() {
        let mut connections = FailedConnections::default();
        let mut after = |second: u64, error: Option<&str>| {
            let failure = error.map(|error| ("db-0 at 10.0.0.1:2379".to_owned(), error.to_owned()));
            connections.record(Time(second * 1_000), &failure);
            connections.lasting(Time(second * 1_000)).unwrap_or_default()
        };
        assert_eq!(after(0, Some("timeout")), "");
        assert_eq!(after(10, Some("reset")), "db-0 at 10.0.0.1:2379 (timeout)");
        assert_eq!(after(11, None), "");
        assert_eq!(after(12, Some("reset")), "");
        assert_eq!(after(60, Some("reset")), "", "nothing is known about the time between");
    }

    #[test]
    fn an_error_is_replaced_only_when_it_has_stopped_occurring() {
        let mut connections = FailedConnections::default();
        let mut after = |second: u64, error: &str| {
            connections.record(Time(second * 1_000), &[("db-0".to_owned(), error.to_owned())]);
            connections.lasting(Time(second * 1_000)).unwrap_or_default()
        };
        after(0, "timeout");
        for second in (10..=300).step_by(10) {
            let error = if second % 50 == 0 { "timeout" } else { "reset" };
            assert_eq!(after(second, error), "db-0 (timeout)", "after {second} s");
        }
        for second in (310..360).step_by(10) {
            assert_eq!(after(second, "refused"), "db-0 (timeout)", "after {second} s");
        }
        assert_eq!(after(360, "refused"), "db-0 (refused)");
    }
}
