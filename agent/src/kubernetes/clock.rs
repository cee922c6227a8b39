//! The API server's clock, as its answers tell it. No membership decision rests on it. It explains a member that refuses
//! valid certificates, and it is the one clock from which all restored clusters take their revision.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hyper::HeaderMap;
use hyper::header::DATE;
use k8s_openapi::jiff::Timestamp;
use k8s_openapi::jiff::fmt::rfc2822;

/// Seconds of difference that are worth telling.
const NOTABLE: i64 = 60;
/// Pause between two changes of what is told. API servers may have different clocks, and each change is a write that one of
/// them answers.
const PAUSE: Duration = Duration::from_secs(300);

/// The difference between this machine's clock and the API server's.
#[derive(Debug, Clone, Default)]
pub(crate) struct ApiClock(Arc<Mutex<Skew>>);

#[derive(Debug, Default)]
struct Skew {
    /// Seconds by which this machine's clock is ahead.
    ahead: i64,
    changed: Option<Instant>,
    /// The time in the last answer, and the moment at which that came.
    heard: Option<(Timestamp, Instant)>,
}

impl ApiClock {
    /// Seconds by which this machine's clock is ahead, or behind if negative; none if they agree within a minute.
    pub(crate) fn ahead(&self) -> Option<i64> {
        let ahead = self.told().ahead;
        (ahead.abs() >= NOTABLE).then_some(ahead)
    }

    /// The API server's time, up to a second behind; this machine's before the first answer.
    pub(crate) fn now(&self) -> Timestamp {
        let heard = self.told().heard;
        let now = heard.and_then(|(time, at)| time.checked_add(at.elapsed()).ok());
        now.unwrap_or_else(Timestamp::now)
    }

    /// Notes the time in the headers of an answer that came `now`.
    pub(super) fn hear(&self, headers: &HeaderMap, now: Timestamp, at: Instant) {
        let date = headers.get(DATE).and_then(|date| date.to_str().ok());
        let Some(date) = date.and_then(|date| rfc2822::parse(date).ok()) else {
            return;
        };
        let ahead = now.as_second() - date.timestamp().as_second();
        let mut told = self.told();
        let rests = told.changed.is_some_and(|changed| at.duration_since(changed) < PAUSE);
        // A second more or less is no news.
        if !rests && (ahead - told.ahead).abs() >= NOTABLE / 2 {
            (told.ahead, told.changed) = (ahead, Some(at));
        }
        told.heard = Some((date.timestamp(), at));
    }

    fn told(&self) -> MutexGuard<'_, Skew> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderValue;

    use super::*;

    /// Hears answers, each with the seconds ahead and the time since the one before; returns what is told after each.
    fn told(answers: &[(i64, Duration)]) -> Vec<Option<i64>> {
        let (clock, mut at) = (ApiClock::default(), Instant::now());
        let now: Timestamp = "2026-12-20T10:00:00Z".parse().unwrap();
        let date = HeaderValue::from_static("Sun, 20 Dec 2026 10:00:00 GMT");
        let headers = HeaderMap::from_iter([(DATE, date)]);
        let hear = |(ahead, pause): &(i64, Duration)| {
            at += *pause;
            let now = Timestamp::from_second(now.as_second() + ahead).unwrap();
            clock.hear(&headers, now, at);
            clock.ahead()
        };
        answers.iter().map(hear).collect()
    }

    #[test]
    fn a_clock_is_told_once_it_is_a_minute_off() {
        let of = |seconds: &[i64]| told(&seconds.iter().map(|ahead| (*ahead, PAUSE)).collect::<Vec<_>>());
        assert_eq!(of(&[0, 29, 3600, 3601, 0]), [None, None, Some(3600), Some(3600), None]);
        assert_eq!(of(&[-3600, 1]), [Some(-3600), None]);
    }

    #[test]
    fn api_servers_that_disagree_make_no_news_of_each_answer() {
        let answers: Vec<_> = (0..300).map(|n| (n % 2 * 120, Duration::from_secs(1))).collect();
        let mut told = told(&answers);
        told.dedup();
        assert_eq!(told, [None, Some(120)]);
    }

    #[test]
    fn the_time_is_the_api_servers_whatever_this_machine_says() {
        let clock = ApiClock::default();
        let headers = HeaderMap::from_iter([(DATE, "Sat, 01 Jan 2000 00:00:00 GMT".parse().unwrap())]);
        clock.hear(&headers, Timestamp::now(), Instant::now());
        assert!(clock.now().to_string().starts_with("2000-01-01T"));
    }
}
