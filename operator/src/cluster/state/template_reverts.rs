//! The pause before a pod template is put back once more: another controller may change it again at once, each time.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Pause after a template was put back. Each is twice as long as the one before, as long as the changes follow soon.
const FIRST: Duration = Duration::from_secs(1);
const LONGEST: Duration = Duration::from_secs(30);
/// Pauses after which a change is no answer to what was put back.
const SOON: u32 = 4;

/// The last time that a template was put back, by `namespace/name` of the cluster.
#[derive(Debug, Default)]
pub(crate) struct PutBacks {
    last: Mutex<BTreeMap<String, PutBack>>,
}

#[derive(Debug, Clone, Copy)]
struct PutBack {
    at: Instant,
    pause: Duration,
}

impl PutBacks {
    /// The time that is left until the template may be put back again, if any is.
    pub(crate) fn time_left(&self, cluster: &str, now: Instant) -> Option<Duration> {
        let last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let PutBack { at, pause } = last.get(cluster)?;
        pause
            .checked_sub(now.duration_since(*at))
            .filter(|left| !left.is_zero())
    }

    /// Notes that the template is put back.
    pub(crate) fn note(&self, cluster: &str, now: Instant) {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let again = last
            .get(cluster)
            .filter(|last| now.duration_since(last.at) < last.pause * SOON);
        let pause = again.map_or(FIRST, |last| LONGEST.min(last.pause * 2));
        last.insert(cluster.to_owned(), PutBack { at: now, pause });
    }

    /// Forgets a cluster that is gone.
    pub(crate) fn forget(&self, cluster: &str) {
        self.last.lock().unwrap_or_else(PoisonError::into_inner).remove(cluster);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_changes_it_again_at_once_waits_longer_each_time() {
        let (put_backs, mut now) = (PutBacks::default(), Instant::now());
        assert_eq!(put_backs.time_left("db", now), None);
        let mut pauses = vec![];
        for _ in 0..7 {
            put_backs.note("db", now);
            let pause = put_backs.time_left("db", now).unwrap();
            pauses.push(pause.as_secs());
            now += pause;
            assert_eq!(put_backs.time_left("db", now), None);
            assert_eq!(put_backs.time_left("another", now), None);
        }
        assert_eq!(pauses, [1, 2, 4, 8, 16, 30, 30]);
    }

    #[test]
    fn a_change_that_comes_much_later_is_another_one() {
        let (put_backs, now) = (PutBacks::default(), Instant::now());
        put_backs.note("db", now);
        let later = now + FIRST * SOON;
        put_backs.note("db", later);
        assert_eq!(put_backs.time_left("db", later), Some(FIRST));
    }
}
