//! Limits how many reconciliations check the cache or call the API server at once. Each [`Lane`] has its own permits, so
//! that a changed spec does not wait behind thousands of routine reconciliations, nor these behind failing ones.

use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};

/// The maximum number of concurrent reconciliations in each [`Lane`], for EtcdClusters.
const CLUSTERS: [usize; 5] = [8, 8, 12, 4, 2];
/// The same for EtcdBackups, and for schedules. They use two lanes, and fewer permits because EtcdClusters have priority.
const BACKUPS: [usize; 5] = [1, 1, 4, 1, 1];
/// The maximum number of concurrent cache checks of unchanged clusters. Each is CPU-bound, and there are thousands at
/// startup.
const CACHE_CHECKS: usize = 2;
/// The interval at which a waiting reconciliation checks whether its lane has changed.
const POLL: Duration = Duration::from_millis(500);
/// The delay after a reconciliation, and the interval at which a spec change is checked for during that delay.
const DEBOUNCE: Duration = Duration::from_millis(250);
const DEBOUNCE_POLL: Duration = Duration::from_millis(50);

/// The kinds of reconciliations that do not wait for each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lane {
    /// The spec of an existing cluster has changed.
    Changed,
    /// The first reconciliation of a cluster.
    New,
    Routine,
    /// A refused cluster that has running members.
    FailingWithMembers,
    Failing,
}

/// The permits for cache checks and reconciliations.
#[derive(Debug)]
pub(crate) struct ConcurrencyLimits {
    lanes: [Semaphore; 5],
    cache_checks: Semaphore,
}

impl ConcurrencyLimits {
    pub(crate) fn of_clusters() -> Self {
        Self::new(CLUSTERS)
    }

    pub(crate) fn of_backups() -> Self {
        Self::new(BACKUPS)
    }

    fn new(permits: [usize; 5]) -> Self {
        Self {
            lanes: permits.map(Semaphore::new),
            cache_checks: Semaphore::new(CACHE_CHECKS),
        }
    }

    /// Waits for a permit to check a cluster against the cache. Returns `None` as soon as the cluster's spec has
    /// changed.
    pub(crate) async fn cache_check(&self, has_changed: impl Fn() -> bool) -> Option<SemaphorePermit<'_>> {
        unless_changed(&self.cache_checks, has_changed).await
    }

    /// Waits for a permit to reconcile an object, in whichever lane it belongs to meanwhile.
    pub(crate) async fn turn(&self, lane: impl Fn() -> Lane) -> SemaphorePermit<'_> {
        loop {
            let chosen = lane();
            if let Some(turn) = unless_changed(&self.lanes[chosen as usize], || lane() != chosen).await {
                return turn;
            }
        }
    }
}

/// Delays a cluster's next reconciliation to batch status updates, unless its spec changes. While members join there
/// are 20 updates per second, and each reconciliation reads all of the cluster's objects.
pub(crate) async fn debounce(has_changed: impl Fn() -> bool) {
    let changed = async {
        while !has_changed() {
            tokio::time::sleep(DEBOUNCE_POLL).await;
        }
    };
    _ = tokio::time::timeout(DEBOUNCE, changed).await;
}

/// Waits for a permit, but returns `None` as soon as `has_changed` is true.
async fn unless_changed(turns: &Semaphore, has_changed: impl Fn() -> bool) -> Option<SemaphorePermit<'_>> {
    let turn = turns.acquire();
    tokio::pin!(turn);
    while !has_changed() {
        if let Ok(turn) = tokio::time::timeout(POLL, &mut turn).await {
            return turn.ok();
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures::FutureExt;

    use super::*;

    async fn fill(turns: &ConcurrencyLimits, lane: Lane) -> Vec<SemaphorePermit<'_>> {
        let mut taken = Vec::new();
        for _ in 0..CLUSTERS[lane as usize] {
            taken.push(turns.turn(|| lane).await);
        }
        taken
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_lane_holds_up_no_other() {
        use Lane::{Changed, Failing, FailingWithMembers, New, Routine};
        let lanes = [Changed, New, Routine, FailingWithMembers, Failing];
        for full in lanes {
            let turns = ConcurrencyLimits::of_clusters();
            let mut taken = fill(&turns, full).await;
            for lane in lanes {
                assert_eq!(turns.turn(|| lane).now_or_never().is_some(), lane != full);
            }
            drop(taken.pop());
            assert!(turns.turn(|| full).now_or_never().is_some());
        }
    }

    #[tokio::test]
    async fn a_changed_cluster_does_not_wait_for_the_looks_at_thousands() {
        let turns = ConcurrencyLimits::of_clusters();
        let cache_checks = [turns.cache_check(|| false).await, turns.cache_check(|| false).await];
        assert!(turns.cache_check(|| false).now_or_never().is_none());
        assert!(turns.cache_check(|| true).now_or_never().is_some());
        drop(cache_checks);
        assert!(turns.cache_check(|| false).now_or_never().is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_cluster_that_changes_while_it_waits_gets_its_turn() {
        let turns = ConcurrencyLimits::of_clusters();
        let _taken = fill(&turns, Lane::Failing).await;
        let lane = Cell::new(Lane::Failing);
        let waiting = turns.turn(|| lane.get());
        tokio::pin!(waiting);
        assert!(tokio::time::timeout(POLL * 10, &mut waiting).await.is_err());
        lane.set(Lane::Changed);
        assert!(tokio::time::timeout(POLL * 2, &mut waiting).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn news_gather_until_the_spec_changes() {
        for (changes_after, pause) in [(0, 0), (70, 100), (9_000, 250)] {
            let start = tokio::time::Instant::now();
            debounce(|| start.elapsed().as_millis() >= changes_after).await;
            assert_eq!(start.elapsed().as_millis(), pause);
        }
    }
}
