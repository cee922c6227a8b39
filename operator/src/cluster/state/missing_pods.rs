//! The time since which a cluster has lacked a pod, and the pauses in which Kubernetes is told of it.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Time that Kubernetes gets to make a pod by itself.
const PATIENCE: Duration = Duration::from_secs(3);

/// The clusters that lack a pod, by `namespace/name`: the time since which they do, and the last time that it was told.
#[derive(Debug, Default)]
pub(crate) struct MissedPods {
    since: Mutex<BTreeMap<String, (Instant, Instant)>>,
}

impl MissedPods {
    /// Notes whether a cluster lacks a pod; returns true if it is time to tell it: each pause is as long as all before it.
    pub(crate) fn note(&self, cluster: &str, lacks: bool, now: Instant) -> bool {
        let mut since = self.since.lock().unwrap_or_else(PoisonError::into_inner);
        if !lacks {
            since.remove(cluster);
            return false;
        }
        let (first, last) = since.entry(cluster.to_owned()).or_insert((now, now));
        let due = now.duration_since(*last) >= last.duration_since(*first).max(PATIENCE);
        if due {
            *last = now;
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_that_is_missing_is_told_after_a_while_and_then_ever_more_seldom() {
        let (missed, start) = (MissedPods::default(), Instant::now());
        let told: Vec<u64> = (0..60)
            .filter(|second| missed.note("db", true, start + Duration::from_secs(*second)))
            .collect();
        assert_eq!(told, [3, 6, 12, 24, 48]);
        assert!(!missed.note("db", false, start + Duration::from_secs(60)));
        assert!(!missed.note("db", true, start + Duration::from_secs(200)));
    }
}
