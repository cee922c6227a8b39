//! The backoffs and grace periods of one cluster.

use std::time::{Duration, Instant};

use crate::runtime::retry::Backoff;

/// How long evictions may be refused before that is reported. The PodDisruptionBudget counts a ready pod with some delay.
const EVICTION_GRACE: Duration = Duration::from_secs(15);
/// How long the StatefulSet controller gets to create a pod before it is woken.
const POD_GRACE: Duration = Duration::from_secs(3);
/// The bounds of the delay between two reverts of the pod template.
const FIRST_REVERT_DELAY: Duration = Duration::from_secs(1);
const LONGEST_REVERT_DELAY: Duration = Duration::from_secs(30);
/// After this many delays, another change of the template is not a reaction to the revert.
const UNRELATED_AFTER: u32 = 4;

/// The timers of one cluster. The default is that of a cluster which waits for nothing.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Timers {
    /// The backoff while the cluster waits for something that no watch reports.
    pub(crate) blocked: Backoff,
    /// The first of the consecutive refusals of an eviction.
    refused_since: Option<Instant>,
    /// When a pod was first missed, and when the StatefulSet controller was last woken.
    missing_pod: Option<(Instant, Instant)>,
    /// The last revert of the pod template, and the delay after it.
    revert: Option<(Instant, Duration)>,
}

impl Timers {
    /// Records that the cluster waits for nothing.
    pub(crate) fn settled(&mut self) {
        self.eviction_ended();
        self.blocked.reset();
    }

    /// Records a refused eviction. Returns true if the refusals have outlasted the grace period.
    pub(crate) fn eviction_refused(&mut self, now: Instant) -> bool {
        now.duration_since(*self.refused_since.get_or_insert(now)) >= EVICTION_GRACE
    }

    /// Records that no eviction is pending.
    pub(crate) fn eviction_ended(&mut self) {
        self.refused_since = None;
    }

    /// Records whether a pod is missing. Returns true if it is time to wake the StatefulSet controller, at doubling intervals.
    pub(crate) fn pod_missing(&mut self, missing: bool, now: Instant) -> bool {
        if !missing {
            self.missing_pod = None;
            return false;
        }
        let (first, last) = self.missing_pod.get_or_insert((now, now));
        let due = now.duration_since(*last) >= last.duration_since(*first).max(POD_GRACE);
        if due {
            *last = now;
        }
        due
    }

    /// The time until the pod template may be reverted again. Another controller may change it back each time.
    pub(crate) fn revert_delay(&self, now: Instant) -> Option<Duration> {
        let (at, delay) = self.revert?;
        delay.checked_sub(now.duration_since(at)).filter(|left| !left.is_zero())
    }

    /// Records a revert of the pod template. The delay doubles while changes follow closely.
    pub(crate) fn reverted(&mut self, now: Instant) {
        let recent = self
            .revert
            .filter(|(at, delay)| now.duration_since(*at) < *delay * UNRELATED_AFTER);
        let delay = recent.map_or(FIRST_REVERT_DELAY, |(_, delay)| LONGEST_REVERT_DELAY.min(delay * 2));
        self.revert = Some((now, delay));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_lasts_when_no_eviction_was_allowed_in_between() {
        let (mut timers, start) = (Timers::default(), Instant::now());
        assert!(!timers.eviction_refused(start));
        assert!(!timers.eviction_refused(start + EVICTION_GRACE / 2));
        assert!(timers.eviction_refused(start + EVICTION_GRACE));
        timers.eviction_ended();
        assert!(!timers.eviction_refused(start + EVICTION_GRACE));
    }

    #[test]
    fn a_missing_pod_wakes_the_controller_after_a_while_and_then_less_and_less_often() {
        let (mut timers, start) = (Timers::default(), Instant::now());
        let woken: Vec<u64> = (0..60)
            .filter(|second| timers.pod_missing(true, start + Duration::from_secs(*second)))
            .collect();
        assert_eq!(woken, [3, 6, 12, 24, 48]);
        assert!(!timers.pod_missing(false, start + Duration::from_secs(60)));
        assert!(!timers.pod_missing(true, start + Duration::from_secs(200)));
    }

    #[test]
    fn a_template_that_is_changed_again_at_once_is_reverted_later_each_time() {
        let (mut timers, mut now) = (Timers::default(), Instant::now());
        assert_eq!(timers.revert_delay(now), None);
        let mut delays = vec![];
        for _ in 0..7 {
            timers.reverted(now);
            let delay = timers.revert_delay(now).unwrap();
            delays.push(delay.as_secs());
            now += delay;
            assert_eq!(timers.revert_delay(now), None);
        }
        assert_eq!(delays, [1, 2, 4, 8, 16, 30, 30]);
    }

    #[test]
    fn a_much_later_change_starts_with_the_first_delay() {
        let (mut timers, now) = (Timers::default(), Instant::now());
        timers.reverted(now);
        let later = now + FIRST_REVERT_DELAY * UNRELATED_AFTER;
        timers.reverted(later);
        assert_eq!(timers.revert_delay(later), Some(FIRST_REVERT_DELAY));
    }
}
