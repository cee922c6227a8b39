//! Tracks the API server's clock through the `Date` header of its responses.
//!
//! No membership decision depends on it. It explains why a member rejects valid certificates, and it is the common
//! clock from which restored clusters derive their first revision.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use hyper::HeaderMap;
use hyper::header::DATE;
use k8s_openapi::jiff::Timestamp;
use k8s_openapi::jiff::fmt::rfc2822;

use crate::process::runtime::lock;

/// The smallest skew that is reported, in seconds.
const MIN_SKEW_SECONDS: i64 = 60;
/// The minimum interval between changes of the reported skew. API servers may disagree on the time, and each change
/// causes a status write whose response could change the skew again.
const UPDATE_INTERVAL: Duration = Duration::from_secs(300);

/// The difference between this machine's clock and the API server's.
#[derive(Debug, Clone, Default)]
pub(crate) struct ApiClock(Arc<Mutex<Skew>>);

#[derive(Debug, Default)]
struct Skew {
    /// Seconds by which this machine's clock is ahead.
    ahead: i64,
    changed: Option<Instant>,
    /// The `Date` of the last response, and when that response arrived.
    last_date: Option<(Timestamp, Instant)>,
}

impl ApiClock {
    /// Seconds by which this machine's clock is ahead, or behind if negative; none if they agree within a minute.
    pub(crate) fn ahead(&self) -> Option<i64> {
        let ahead = lock(&self.0).ahead;
        (ahead.abs() >= MIN_SKEW_SECONDS).then_some(ahead)
    }

    /// The API server's time, up to 1 s behind. Before the first response, the local time.
    pub(crate) fn now(&self) -> Timestamp {
        let last_date = lock(&self.0).last_date;
        let now = last_date.and_then(|(time, at)| time.checked_add(at.elapsed()).ok());
        now.unwrap_or_else(Timestamp::now)
    }

    /// Records the `Date` header of a response that arrived at `now`.
    pub(super) fn record_date(&self, headers: &HeaderMap, now: Timestamp, at: Instant) {
        let date = headers.get(DATE).and_then(|date| date.to_str().ok());
        let Some(date) = date.and_then(|date| rfc2822::parse(date).ok()) else {
            return;
        };
        let ahead = now.as_second() - date.timestamp().as_second();
        let mut skew = lock(&self.0);
        let is_throttled = skew
            .changed
            .is_some_and(|changed| at.duration_since(changed) < UPDATE_INTERVAL);
        // Ignore small fluctuations.
        if !is_throttled && (ahead - skew.ahead).abs() >= MIN_SKEW_SECONDS / 2 {
            (skew.ahead, skew.changed) = (ahead, Some(at));
        }
        skew.last_date = Some((date.timestamp(), at));
    }
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderValue;

    use super::*;

    /// The reported skew after each response. A response is given as its skew and the time since the previous one.
    fn skew(answers: &[(i64, Duration)]) -> Vec<Option<i64>> {
        let (clock, mut at) = (ApiClock::default(), Instant::now());
        let now: Timestamp = "2026-12-20T10:00:00Z".parse().unwrap();
        let date = HeaderValue::from_static("Sun, 20 Dec 2026 10:00:00 GMT");
        let headers = HeaderMap::from_iter([(DATE, date)]);
        let record_date = |(ahead, pause): &(i64, Duration)| {
            at += *pause;
            let now = Timestamp::from_second(now.as_second() + ahead).unwrap();
            clock.record_date(&headers, now, at);
            clock.ahead()
        };
        answers.iter().map(record_date).collect()
    }

    #[test]
    fn skew_is_reported_from_one_minute() {
        let of = |seconds: &[i64]| {
            skew(
                &seconds
                    .iter()
                    .map(|ahead| (*ahead, UPDATE_INTERVAL))
                    .collect::<Vec<_>>(),
            )
        };
        assert_eq!(of(&[0, 29, 3600, 3601, 0]), [None, None, Some(3600), Some(3600), None]);
        assert_eq!(of(&[-3600, 1]), [Some(-3600), None]);
    }

    #[test]
    fn api_servers_that_disagree_do_not_make_the_skew_flap() {
        let answers: Vec<_> = (0..300).map(|n| (n % 2 * 120, Duration::from_secs(1))).collect();
        let mut skew = skew(&answers);
        skew.dedup();
        assert_eq!(skew, [None, Some(120)]);
    }

    #[test]
    fn now_follows_the_api_servers_clock() {
        let clock = ApiClock::default();
        let headers = HeaderMap::from_iter([(DATE, "Sat, 01 Jan 2000 00:00:00 GMT".parse().unwrap())]);
        clock.record_date(&headers, Timestamp::now(), Instant::now());
        assert!(clock.now().to_string().starts_with("2000-01-01T"));
    }
}
