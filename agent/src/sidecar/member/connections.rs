//! Remembers the connections to other pods that keep failing, so that the status can name them. No decision depends on this.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_membership::Time;

use crate::wording::one_line::one_line;

/// How long a connection must fail before it is reported. A pod starts in less time.
const REPORT_AFTER: Duration = Duration::from_secs(10);
/// How long a failure counts without another attempt.
const KEPT: Duration = Duration::from_secs(15);
/// The shortest time between two changes of an error, each of which is written to the status.
const STEADY: Duration = Duration::from_secs(60);
/// The most connections that one message names.
const MOST_NAMED: usize = 4;

#[derive(Debug, Clone)]
struct Failing {
    since: Time,
    error: (Time, String),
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
            let known = self.failing.get(address).filter(|_| continues);
            let kept = known.filter(|known| at.since(known.error.0) < STEADY);
            let failing = Failing {
                since: known.map_or(at, |known| known.since),
                error: kept.map_or_else(|| (at, one_line(error)), |known| known.error.clone()),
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
        let named = Vec::from_iter(lasting.map(|(address, it)| format!("{address} ({})", it.error.1))).join(", ");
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
}
