//! The time from "this pod is not ready" until no Service sends it new clients.
//!
//! ```text
//!   agent ─▶ launcher ─▶ kubelet ─▶ EndpointSlices ─▶ kube-proxy on every node
//!            one seat after the other      read              a second later at most
//! ```

use std::time::Duration;

use muster_membership::timing::FRESHNESS;
use muster_membership::{Decision, Phase, Time};

use super::agent::Agent;

/// Time after the EndpointSlices say that a pod gets no new clients until that is true on every node: kube-proxy may
/// wait for a second between two writes of its rules (its `minSyncPeriod`).
const PROXY_LAG: Duration = Duration::from_secs(1);
/// Time that higher seats get to be shown as drained first. Kubernetes pauses for a second if a pod changes before it has
/// seen its own last write of that slice (`endpointslice_controller.go`, `defaultSyncBackOff`).
const TIME_TO_DRAIN_FIRST: Duration = Duration::from_millis(300);

/// The progress of a pod's drain.
#[derive(Debug, Default)]
pub(crate) struct DrainProgress {
    /// The time of the last read of the EndpointSlices.
    read_at: Option<Time>,
    /// The time since which they have said that this pod gets no new clients.
    unserved_since: Option<Time>,
    /// True if they say that the pod of a higher seat gets some.
    higher_serves: bool,
    /// The time since which the core has wanted the drain.
    wanted_since: Option<Time>,
}

impl DrainProgress {
    /// Notes a read of the EndpointSlices. What they said while etcd started does not count hours later: nobody reads them in
    /// between, and the pod has served since.
    pub(super) fn note_slices(&mut self, own_serves: bool, higher_serves: bool, at: Time) {
        let lately = self.read_at.replace(at).is_some_and(|read| at.since(read) <= FRESHNESS);
        self.unserved_since = (!own_serves).then(|| self.unserved_since.filter(|_| lately).unwrap_or(at));
        self.higher_serves = higher_serves;
    }

    /// The time from which on no new client comes, if one is in sight.
    pub(super) fn done_at(&self) -> Option<Time> {
        self.unserved_since.map(|since| since.after(PROXY_LAG))
    }

    /// Notes whether the core wants the drain; true if it may begin.
    fn may_begin(&mut self, wanted: bool, phase: Phase, now: Time) -> bool {
        self.wanted_since = wanted.then(|| self.wanted_since.unwrap_or(now));
        let behind = phase == Phase::Leaving && self.higher_serves && self.unserved_since.is_none();
        self.wanted_since
            .is_some_and(|since| !behind || now.since(since) >= TIME_TO_DRAIN_FIRST)
    }
}

impl Agent {
    /// Has the launcher tell the kubelet whether Services may send new clients here.
    pub(super) fn tell_readiness(&mut self, decision: &Decision, now: Time) {
        let Some(phase) = decision.phase else { return };
        let draining = self.launcher.state().draining;
        let drains = self.drain.may_begin(decision.drains, phase, now) || (decision.drains && draining);
        if drains != draining {
            // Without a launcher there is no etcd that could be ready.
            _ = self.launcher.send_drain(drains);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_that_served_for_hours_is_not_drained_the_moment_it_ends() {
        let mut drain = DrainProgress::default();
        for (at, serves, done_at) in [
            (1_000, false, Some(2_000)),
            // Nothing was due in between, so that the slices were not read.
            (3_600_000, false, Some(3_601_000)),
            (3_600_900, false, Some(3_601_000)),
            (3_600_950, true, None),
        ] {
            drain.note_slices(serves, false, Time(at));
            assert_eq!(drain.done_at(), done_at.map(Time), "{at}");
        }
    }

    #[test]
    fn a_seat_that_leaves_lets_higher_ones_drain_first_but_not_for_long() {
        let mut drain = DrainProgress::default();
        for (at, wanted, phase, higher_serves, begins) in [
            (0, true, Phase::Leaving, true, false),
            (100, true, Phase::Leaving, false, true),
            (200, false, Phase::Leaving, false, false),
            (1_000, true, Phase::Leaving, true, false),
            // A pod that is only replaced: the others stay.
            (1_100, true, Phase::Voter, true, true),
            (1_300, true, Phase::Leaving, true, true),
        ] {
            drain.note_slices(true, higher_serves, Time(at));
            assert_eq!(drain.may_begin(wanted, phase, Time(at)), begins, "{at}");
        }
    }
}
