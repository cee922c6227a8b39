//! The archiver's clock. Timestamps come from the wall clock and never decrease. Durations come from the monotonic
//! clock.

use std::cell::Cell;
use std::time::Instant;

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::values::time;

/// One moment on both clocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Moment {
    /// In milliseconds, as it is stored.
    pub(crate) stamp: Timestamp,
    pub(crate) instant: Instant,
}

#[derive(Debug, Default)]
pub(crate) struct Clock {
    latest: Cell<Timestamp>,
    is_held: Cell<bool>,
}

impl Clock {
    pub(crate) fn now(&self) -> Moment {
        Moment {
            stamp: self.stamp(Timestamp::now()),
            instant: Instant::now(),
        }
    }

    /// Continues after the last stamp of a timeline, or starts again for a new one.
    pub(super) fn restart(&self, latest: Timestamp) {
        self.latest.set(latest);
    }

    fn stamp(&self, wall: Timestamp) -> Timestamp {
        let stamp = time::whole_millis(wall).max(self.latest.get());
        let is_held = stamp.duration_since(wall) > SignedDuration::from_secs(1);
        if !self.is_held.replace(is_held) && is_held {
            let stamp = time::format(stamp).replace('T', " ").replace('Z', " UTC");
            tracing::warn!("the clock is behind the last archived time, {stamp}: revisions get that time until then");
        }
        self.latest.set(stamp);
        stamp
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stamps_stand_still_while_the_clock_is_behind() {
        let at = |seconds| Timestamp::from_second(seconds).unwrap();
        let clock = Clock::default();
        clock.restart(at(10));
        assert_eq!([5, 20, 15, 21].map(|it| clock.stamp(at(it))), [10, 20, 20, 21].map(at));
    }
}
