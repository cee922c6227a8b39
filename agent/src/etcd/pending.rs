//! Requests that outlive the poll that sent them.
//!
//! A poll waits about 1 s for a response. On a slow disk, every request can take longer: Status waits for the backend
//! to sync, and a linearizable read waits for a quorum to sync. A request therefore stays in flight after its poll, and
//! the next poll uses the response, timestamped with the time of sending. Each poll also sends a new request, so that
//! an in-flight one cannot mask a dead connection. From the third poll on, every poll has a response, provided that the
//! latency is below about 3 s.

use std::collections::BTreeMap;
use std::future::pending;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use muster_membership::timing;
use tokio::sync::Mutex as AsyncMutex;
use tokio::task::JoinSet;
use tokio::time::{timeout, timeout_at};

use super::Failure;
use crate::process::runtime::lock;

/// The age at which a request is abandoned, because its response would be too stale for any decision.
pub(super) const OLDEST: Duration = timing::FRESHNESS;
/// The maximum age of a request whose response is returned. The margin covers the rest of the poll, up to the decision.
const USABLE: Duration = timing::FRESHNESS.saturating_sub(Duration::from_millis(800));
/// How long to wait for the current request once an earlier response is available. A slow endpoint is unlikely to speed
/// up, and the available response must not go stale.
const SOON: Duration = Duration::from_millis(500);

/// Requests of one kind, by the URL that they were sent to.
#[derive(Debug)]
pub(super) struct Pending<T> {
    queues: Mutex<BTreeMap<String, Arc<AsyncMutex<Queue<T>>>>>,
}

/// The in-flight requests to one endpoint.
#[derive(Debug)]
struct Queue<T> {
    sent: JoinSet<(Instant, Result<T, Failure>)>,
    /// The send time of the request whose response was last returned.
    last: Option<Instant>,
}

impl<T> Default for Pending<T> {
    fn default() -> Self {
        Self {
            queues: Mutex::default(),
        }
    }
}

impl<T: Send + 'static> Pending<T> {
    /// Sends `request` to `url` and waits up to `within` for the response. On timeout, falls back to the newest
    /// response to an earlier request. Also returns when the corresponding request was sent.
    ///
    /// # Errors
    /// The request failed, or there is no response yet.
    pub(super) async fn ask(
        &self,
        url: &str,
        within: Duration,
        request: impl Future<Output = Result<T, Failure>> + Send + 'static,
    ) -> Result<(Instant, T), Failure> {
        self.send_until(url, within, pending(), request).await
    }

    /// Like [`Self::ask`], but stops waiting as soon as `enough` completes.
    ///
    /// # Errors
    /// See [`Self::ask`].
    pub(super) async fn send_until(
        &self,
        url: &str,
        within: Duration,
        enough: impl Future<Output = ()>,
        request: impl Future<Output = Result<T, Failure>> + Send + 'static,
    ) -> Result<(Instant, T), Failure> {
        // Boxed, because a task's own allocation lives until its result is collected, which may never happen.
        let request = Box::pin(request);
        let (queue, now) = (self.queue(url), tokio::time::Instant::now());
        let mut queue = queue.lock().await;
        let this = now.into_std();
        queue.sent.spawn(async move {
            let silent = || Failure::Unknown("no response".into());
            let answer = timeout(OLDEST, request).await;
            (this, answer.unwrap_or_else(|_| Err(silent())))
        });
        let mut best = None;
        let mut until = now + within;
        let mut enough = pin!(enough);
        loop {
            let next = tokio::select! {
                biased;
                next = timeout_at(until, queue.sent.join_next()) => next,
                () = &mut enough => break,
            };
            let Ok(Some(ended)) = next else { break };
            match ended {
                Ok((sent, Err(failure))) if sent == this => return Err(failure),
                Ok((sent, Ok(answer))) if queue.last.is_none_or(|last| sent > last) && usable(sent) => {
                    queue.last = Some(sent);
                    best = Some((sent, answer));
                    if sent == this {
                        break;
                    }
                    until = until.min(tokio::time::Instant::now() + SOON);
                }
                // An earlier request that is superseded, stale, failed or cancelled.
                _ => {}
            }
        }
        best.filter(|(sent, _)| usable(*sent))
            .ok_or_else(|| Failure::Unknown(format!("no response from {url} within {} ms", within.as_millis())))
    }

    fn queue(&self, url: &str) -> Arc<AsyncMutex<Queue<T>>> {
        let empty = || Queue {
            sent: JoinSet::new(),
            last: None,
        };
        let mut queues = lock(&self.queues);
        let queue = queues.entry(url.to_owned());
        queue.or_insert_with(|| Arc::new(AsyncMutex::new(empty()))).clone()
    }

    /// Cancels the requests to all endpoints for which `keep` returns false, and discards their responses.
    pub(super) fn retain(&self, keep: impl Fn(&str) -> bool) {
        lock(&self.queues).retain(|url, _| keep(url));
    }
}

fn usable(sent: Instant) -> bool {
    tokio::time::Instant::now().into_std() - sent < USABLE
}

#[cfg(test)]
mod tests {
    use super::*;

    const WITHIN: Duration = Duration::from_millis(1_000);

    async fn answers<T>(after: u64, answer: T) -> Result<T, Failure> {
        tokio::time::sleep(Duration::from_millis(after)).await;
        Ok(answer)
    }

    fn age(sent: Instant) -> u128 {
        (tokio::time::Instant::now().into_std() - sent).as_millis()
    }

    #[tokio::test(start_paused = true)]
    async fn polls_get_responses_from_a_slow_endpoint() {
        for takes in [1_100, 1_900, 2_500, 3_000] {
            let pending = Pending::default();
            assert!(pending.ask("a", WITHIN, answers(takes, 0)).await.is_err());
            let mut missed = 0;
            for look in 1..20 {
                match pending.ask("a", WITHIN, answers(takes, look)).await {
                    Ok((sent, _)) => assert!(age(sent) < USABLE.as_millis(), "{takes}"),
                    Err(_) => missed += 1,
                }
            }
            assert!(
                missed <= 2,
                "{missed} of 20 looks had no answer when they took {takes} ms"
            );
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_newer_response_supersedes_older_ones() {
        let pending = Pending::default();
        assert!(pending.ask("a", WITHIN, answers(2_500, 1)).await.is_err());
        assert_eq!(pending.ask("a", WITHIN, answers(10, 2)).await.unwrap().1, 2);
        let next = pending.ask("a", WITHIN, answers(3_000, 3)).await;
        assert!(next.is_err(), "{next:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_stale_response_is_discarded() {
        let pending = Pending::default();
        assert!(pending.ask("a", WITHIN, answers(1_500, 1)).await.is_err());
        tokio::time::sleep(OLDEST).await;
        assert!(pending.ask("a", WITHIN, answers(1_500, 2)).await.is_err());
        assert!(
            pending
                .ask("b", WITHIN, answers(OLDEST.as_millis() as u64 + 1, 1))
                .await
                .is_err()
        );
        tokio::time::sleep(OLDEST).await;
        assert!(pending.ask("b", WITHIN, answers(1_500, 2)).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn an_earlier_response_does_not_mask_a_failure() {
        let pending = Pending::default();
        assert!(pending.ask("a", WITHIN, answers(1_200, 1)).await.is_err());
        tokio::time::sleep(Duration::from_millis(300)).await;
        let refused = Failure::Refused("learner".into());
        let answer = pending.ask("a", WITHIN, std::future::ready(Err(refused.clone()))).await;
        assert_eq!(answer, Err(refused));
    }

    #[tokio::test(start_paused = true)]
    async fn a_cancelled_request_yields_no_response() {
        let pending = Pending::default();
        assert!(pending.ask("a", WITHIN, answers(1_500, 1)).await.is_err());
        pending.retain(|url| url != "a");
        assert!(pending.ask("a", WITHIN, answers(1_500, 2)).await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn a_late_response_is_used_in_the_next_poll() {
        let requests = Pending::default();
        let sleep = |millis| tokio::time::sleep(Duration::from_millis(millis));
        for (look, expected) in [(1, None), (2, Some(1)), (3, Some(2))] {
            let request = async move {
                sleep(50).await;
                Ok(look)
            };
            let answer = requests.send_until("a", OLDEST, sleep(10), request).await;
            assert_eq!(answer.ok().map(|(_, of_look)| of_look), expected);
            sleep(100).await;
        }
    }
}
