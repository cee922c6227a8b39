//! Limits how many reconciliations check the cache or call the API server at once. A cluster whose spec has just
//! changed uses separate permits, so it does not wait behind thousands of routine reconciliations.

use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};

/// The maximum number of concurrent reconciliations of clusters whose spec has changed, and of all others.
const CHANGED: usize = 8;
const OTHERS: usize = 12;
/// The maximum number of concurrent cache checks of unchanged clusters. Each is CPU-bound, and there are thousands at
/// startup.
const CACHE_CHECKS: usize = 2;
/// The interval at which a waiting reconciliation checks whether its cluster's spec has changed.
const POLL: Duration = Duration::from_millis(500);
/// The delay after a reconciliation, and the interval at which a spec change is checked for during that delay.
const DEBOUNCE: Duration = Duration::from_millis(250);
const DEBOUNCE_POLL: Duration = Duration::from_millis(50);

/// The permits for cache checks and reconciliations.
#[derive(Debug)]
pub(crate) struct ConcurrencyLimits {
    changed: Semaphore,
    others: Semaphore,
    cache_checks: Semaphore,
}

impl Default for ConcurrencyLimits {
    fn default() -> Self {
        Self {
            changed: Semaphore::new(CHANGED),
            others: Semaphore::new(OTHERS),
            cache_checks: Semaphore::new(CACHE_CHECKS),
        }
    }
}

impl ConcurrencyLimits {
    /// Waits for a permit to check a cluster against the cache. Returns `None` as soon as the cluster's spec has
    /// changed.
    pub(crate) async fn cache_check(&self, has_changed: impl Fn() -> bool) -> Option<SemaphorePermit<'_>> {
        unless_changed(&self.cache_checks, has_changed).await
    }

    /// Waits for a permit to reconcile a cluster. `has_changed` returns whether the cluster's spec has changed.
    pub(crate) async fn turn(&self, has_changed: impl Fn() -> bool) -> Option<SemaphorePermit<'_>> {
        match unless_changed(&self.others, has_changed).await {
            Some(turn) => Some(turn),
            // This fails only if the semaphore is closed, which never happens.
            None => self.changed.acquire().await.ok(),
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

/// Waits for a permit, but returns `None` as soon as the cluster's spec has changed.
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

    #[tokio::test(start_paused = true)]
    async fn a_changed_cluster_does_not_wait_behind_the_others() {
        let turns = ConcurrencyLimits::default();
        let mut taken = Vec::new();
        for _ in 0..OTHERS {
            taken.push(turns.turn(|| false).await);
        }
        assert!(turns.turn(|| false).now_or_never().is_none(), "one more than may be");
        assert!(turns.turn(|| true).now_or_never().is_some());
        drop(taken.pop());
        assert!(turns.turn(|| false).now_or_never().is_some());
    }

    #[tokio::test]
    async fn a_changed_cluster_does_not_wait_for_the_looks_at_thousands() {
        let turns = ConcurrencyLimits::default();
        let cache_checks = [turns.cache_check(|| false).await, turns.cache_check(|| false).await];
        assert!(turns.cache_check(|| false).now_or_never().is_none());
        assert!(turns.cache_check(|| true).now_or_never().is_some());
        drop(cache_checks);
        assert!(turns.cache_check(|| false).now_or_never().is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_cluster_that_changes_while_it_waits_gets_its_turn() {
        let turns = ConcurrencyLimits::default();
        let mut taken = Vec::new();
        for _ in 0..OTHERS {
            taken.push(turns.turn(|| false).await);
        }
        let changed = Cell::new(false);
        let waiting = turns.turn(|| changed.get());
        tokio::pin!(waiting);
        assert!(tokio::time::timeout(POLL * 10, &mut waiting).await.is_err());
        changed.set(true);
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
