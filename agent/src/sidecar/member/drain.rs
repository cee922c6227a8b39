//! Tracks a pod's drain: the time from "not ready" until no Service sends it new clients.
//!
//! ```text
//!   agent ─▶ launcher ─▶ kubelet ─▶ EndpointSlices ─▶ kube-proxy on every node
//!            one seat after the other      read              until connections stop arriving
//! ```
//!
//! No API shows when every node has applied the change, so the evidence is the count of connections that the pod accepts.
//! Clients that dial the pod by its name never stop, which is one reason why the core limits the wait.

use std::collections::VecDeque;
use std::time::Duration;

use muster_membership::{Phase, Time};

/// The minimum time from an EndpointSlice update until the drain completes, for clients that connect too rarely to be
/// noticed. kube-proxy may wait 1 s between two writes of its rules (`minSyncPeriod`), and the write takes time too.
const PROXY_LAG: Duration = Duration::from_millis(1_250);
/// The time in which no more than [`PROBES`] connections may have arrived.
const QUIET: Duration = Duration::from_secs(1);
/// The connections that the kubelet's probes make in that time.
const PROBES: usize = 2;
/// How long to wait for each higher seat to appear as drained first. Kubernetes backs off for 1 s if a pod changes
/// before the controller has seen its own last write of that slice (`endpointslice_controller.go`,
/// `defaultSyncBackOff`).
const TIME_TO_DRAIN_FIRST: Duration = Duration::from_millis(300);
/// The limit for all higher seats together, because the core waits 4 s for a drain.
const LONGEST_TURN: Duration = Duration::from_secs(1);

/// The progress of a pod's drain.
#[derive(Debug, Default)]
pub(crate) struct DrainProgress {
    /// Since when, during this drain, the EndpointSlices have shown that this pod gets no new clients.
    unserved_since: Option<Time>,
    /// The number of higher seats that still get new clients.
    higher_serving: u32,
    /// The latest start of a drain that the core has requested.
    begins_by: Option<Time>,
    /// The last count of accepted connections.
    accepted: Option<u64>,
    /// When the latest connections were noticed, newest first.
    arrivals: VecDeque<Time>,
}

impl DrainProgress {
    /// Records a read of the EndpointSlices. One from before the drain does not count: the slices are not read in steady
    /// state, so the pod may have served since they showed it as starting.
    pub(crate) fn note_slices(&mut self, own_serves: bool, higher_serving: u32, at: Time) {
        let is_unserved = self.begins_by.is_some() && !own_serves;
        self.unserved_since = is_unserved.then(|| self.unserved_since.unwrap_or(at));
        self.higher_serving = higher_serving;
    }

    /// Records how many connections the pod has accepted so far, if that is known.
    pub(crate) fn note_accepted(&mut self, count: Option<u64>, at: Time) {
        let before = std::mem::replace(&mut self.accepted, count);
        let new = before.zip(count).map_or(0..0, |(before, now)| before..now);
        new.take(PROBES + 1).for_each(|_| self.arrivals.push_front(at));
        self.arrivals.truncate(PROBES + 1);
    }

    /// When new clients stop arriving, if the pod is being drained.
    pub(crate) fn done_at(&self) -> Option<Time> {
        let earliest = self.unserved_since?.after(PROXY_LAG);
        let quiet = self.arrivals.get(PROBES).map(|at| at.after(QUIET));
        Some(earliest).max(quiet)
    }

    /// Records whether the core requests the drain, and returns whether it may begin.
    pub(crate) fn may_begin(&mut self, wanted: bool, phase: Phase, now: Time) -> bool {
        let turn = (TIME_TO_DRAIN_FIRST * self.higher_serving).min(LONGEST_TURN);
        self.begins_by = wanted.then(|| self.begins_by.unwrap_or(now.after(turn)));
        if !wanted {
            (self.unserved_since, self.accepted) = (None, None);
        }
        let behind = phase == Phase::Leaving && self.higher_serving > 0;
        self.begins_by.is_some_and(|latest| !behind || latest <= now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_reads_during_the_drain_end_it() {
        let mut drain = DrainProgress::default();
        for (at, drains, serves, done_at) in [
            (1_000, false, false, None),
            // The pod became ready in between, when the agent did not read the slices.
            (4_000, true, false, Some(5_250)),
            (4_900, true, false, Some(5_250)),
            (4_950, true, true, None),
        ] {
            drain.may_begin(drains, Phase::Voter, Time(at));
            drain.note_slices(serves, 0, Time(at));
            assert_eq!(drain.done_at(), done_at.map(Time), "{at}");
        }
    }

    #[test]
    fn clients_prolong_the_drain_and_probes_do_not() {
        let mut drain = DrainProgress::default();
        drain.may_begin(true, Phase::Voter, Time(0));
        drain.note_slices(false, 0, Time(0));
        for (at, accepted, done_at) in [
            (0, 500, 1_250),
            (1_000, 502, 1_250),
            (1_200, 510, 2_200),
            (2_100, 511, 2_200),
        ] {
            drain.note_accepted(Some(accepted), Time(at));
            assert_eq!(drain.done_at(), Some(Time(done_at)), "{at}");
        }
    }

    #[test]
    fn a_seat_that_leaves_lets_higher_ones_drain_first_but_not_for_long() {
        let mut drain = DrainProgress::default();
        for (at, wanted, phase, higher_serving, begins) in [
            (0, true, Phase::Leaving, 2, false),
            (400, true, Phase::Leaving, 1, false),
            (500, true, Phase::Leaving, 0, true),
            (600, false, Phase::Leaving, 0, false),
            (1_000, true, Phase::Leaving, 7, false),
            // A pod that is only being replaced does not wait, because the higher seats stay.
            (1_100, true, Phase::Voter, 7, true),
            (2_000, true, Phase::Leaving, 7, true),
        ] {
            drain.note_slices(true, higher_serving, Time(at));
            assert_eq!(drain.may_begin(wanted, phase, Time(at)), begins, "{at}");
        }
    }
}
