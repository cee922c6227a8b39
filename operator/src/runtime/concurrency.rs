//! Turns of reconciliations: a bounded number looks at what the watches have brought or asks the API server for anything,
//! and a cluster that somebody has just changed does not wait behind thousands that are only looked after.

use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};

/// Reconciliations at a time of clusters whose spec has changed, and of others.
const CHANGED: usize = 8;
const OTHERS: usize = 12;
/// Looks at a time at clusters that nobody has changed. Each keeps a processor busy for a moment, and when the operator
/// starts there are thousands.
const CACHE_CHECKS: usize = 2;
/// The interval at which a waiting reconciliation looks whether its cluster's spec has changed meanwhile.
const POLL: Duration = Duration::from_millis(500);
/// Pause after a reconciliation, and the interval at which it looks whether the spec has changed.
const DEBOUNCE: Duration = Duration::from_millis(250);
const DEBOUNCE_POLL: Duration = Duration::from_millis(50);

/// The turns.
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
    /// Waits until a cluster may be looked at, if nobody has changed it. The look ends when the result is dropped.
    pub(crate) async fn cache_check(&self, has_changed: impl Fn() -> bool) -> Option<SemaphorePermit<'_>> {
        unless_changed(&self.cache_checks, has_changed).await
    }

    /// Waits for a turn, which ends when the result is dropped. `has_changed` tells if the cluster's spec has changed.
    pub(crate) async fn turn(&self, has_changed: impl Fn() -> bool) -> Option<SemaphorePermit<'_>> {
        match unless_changed(&self.others, has_changed).await {
            Some(turn) => Some(turn),
            // An error means that the turns are closed, which nobody does.
            None => self.changed.acquire().await.ok(),
        }
    }
}

/// Lets a cluster's news gather before its next reconciliation, unless its spec changes. While seats join there are twenty a second,
/// and each reconciliation reads all of the cluster.
pub(crate) async fn debounce(has_changed: impl Fn() -> bool) {
    let changed = async {
        while !has_changed() {
            tokio::time::sleep(DEBOUNCE_POLL).await;
        }
    };
    _ = tokio::time::timeout(DEBOUNCE, changed).await;
}

/// Waits for one of these turns until the cluster's spec has changed.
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
