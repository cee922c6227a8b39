//! The readiness of etcd's container, for the kubelet; [`super::liveness`] has the other half of its health.
//!
//! Services go by it, and an etcd that is about to leave has to say no while it still serves the clients it has. etcd
//! itself knows no such state, so the launcher answers in its place: what etcd says, unless the agent has said that the
//! pod is drained, or etcd does not run. The launcher is process 1 of the container: no agent is needed for it.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use muster_api::protocol::names::METRICS_PORT;
use muster_http::{Answer, StatusCode};
use tokio::net::TcpStream;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::net::http_get::{HttpConnection, ask_for};

/// Interval at which an etcd that is not ready is asked.
const ASK_SOON: Duration = Duration::from_millis(100);
/// Time for which what one that is ready has said counts at the least, and at the most.
const ASK: Duration = Duration::from_millis(900);
const ASK_LATE: Duration = Duration::from_secs(5);
/// Time that etcd gets to answer; its own probe reads the store.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(4);
/// Answers in a row that may be missing: a slow disk is no reason to send all clients away.
const MISSES: u8 = 2;

/// The readiness, and the facts behind it.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Readiness {
    /// The data directory of the etcd that runs, if one does.
    pub(super) runs: Option<PathBuf>,
    /// True if the agent has said that Services shall send no new clients.
    pub(crate) draining: bool,
    /// True if etcd was told to end: it answers for a while, and no new client must come, whatever the agent makes of that.
    ends: bool,
    /// True if etcd has said that it is ready, and has not been silent for long since.
    ready: bool,
    misses: u8,
}

impl Readiness {
    /// Notes that etcd was started with a data directory, or has ended: it has yet to say that it is ready.
    pub(crate) fn note_run(&mut self, runs: Option<PathBuf>) {
        (self.runs, self.ready, self.misses, self.ends) = (runs, false, 0, false);
    }

    /// Notes that etcd was told to end.
    pub(super) fn note_end(&mut self) {
        self.ends = true;
    }

    /// Notes an answer of etcd, or that there was none.
    fn note_answer(&mut self, ready: bool) {
        if ready {
            (self.ready, self.misses) = (true, 0);
        } else {
            self.misses = self.misses.saturating_add(1);
            self.ready &= self.misses <= MISSES;
        }
    }

    pub(super) fn is_ready(&self) -> bool {
        self.runs.is_some() && !self.draining && !self.ends && self.ready
    }

    pub(super) fn answer(&self) -> Answer {
        let why = match self {
            Self { runs: None, .. } => "etcd is not running",
            Self { draining: true, .. } => "draining: the member is leaving or the pod is terminating",
            Self { ends: true, .. } => "etcd is shutting down",
            Self { ready: false, .. } => "etcd does not report ready",
            _ => return Answer::text(StatusCode::OK, "ok\n"),
        };
        Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n"))
    }
}

/// Asks etcd, for as long as it is polled.
pub(super) async fn ask(readiness: watch::Sender<Readiness>, probed: &Notify) {
    let etcd = SocketAddr::from((Ipv4Addr::LOCALHOST, METRICS_PORT));
    let mut changes = readiness.subscribe();
    let mut kept = None;
    loop {
        if changes.wait_for(|now| now.runs.is_some()).await.is_err() {
            return;
        }
        let was_ready = readiness.borrow().ready;
        let ready = says_ready(etcd, was_ready, &mut kept).await;
        readiness.send_modify(|now| now.note_answer(ready && now.runs.is_some()));
        if readiness.borrow().ready {
            // The kubelet asks once a second. This process is awake then, and has the answer for the next time.
            let asked = Instant::now();
            let next = async {
                while asked.elapsed() < ASK {
                    probed.notified().await;
                }
            };
            _ = timeout(ASK_LATE, next).await;
        } else {
            sleep(ASK_SOON).await;
        }
    }
}

/// Asks etcd whether it is ready. A first yes must be repeated: a joiner may check that it is no learner before it knows any member,
/// then wait for its linearizable read, and say yes as a learner.
async fn says_ready(etcd: SocketAddr, was_ready: bool, kept: &mut Option<HttpConnection>) -> bool {
    says_ok(etcd, "/readyz", ANSWER_TIMEOUT, kept).await
        && (was_ready || says_ok(etcd, "/readyz", ANSWER_TIMEOUT, kept).await)
}

/// Asks etcd for its health; one that takes longer than `within` does not say that it is well.
pub(super) async fn says_ok(etcd: SocketAddr, path: &str, within: Duration, kept: &mut Option<HttpConnection>) -> bool {
    matches!(timeout(within, ask_etcd(etcd, path, kept)).await, Ok(Ok(true)))
}

/// Asks etcd, over the connection of the last time if that still stands: each second another one would cost both sides more
/// than the answer.
async fn ask_etcd(etcd: SocketAddr, path: &str, kept: &mut Option<HttpConnection>) -> anyhow::Result<bool> {
    let mut connection = match kept.take().filter(HttpConnection::is_ready) {
        Some(kept) => kept,
        None => HttpConnection::open(TcpStream::connect(etcd).await?).await?,
    };
    let answer = ask_for(&mut connection, etcd, path).await?;
    *kept = Some(connection);
    Ok(answer.status() == StatusCode::OK)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use tokio::net::TcpListener;

    use super::*;
    use crate::launcher::probes::serve;
    use crate::net::http_get::HttpConnection;

    pub(super) fn is_ready(readiness: &Readiness) -> bool {
        assert_eq!(readiness.answer().status == StatusCode::OK, readiness.is_ready());
        readiness.is_ready()
    }

    #[test]
    fn etcd_is_ready_once_it_says_so_and_a_missing_answer_or_two_change_nothing() {
        let mut readiness = Readiness::default();
        readiness.note_run(Some("data".into()));
        readiness.note_answer(false);
        assert!(!is_ready(&readiness));
        readiness.note_answer(true);
        for _ in 0..MISSES {
            readiness.note_answer(false);
            assert!(is_ready(&readiness));
        }
        readiness.note_answer(false);
        assert!(!is_ready(&readiness));
        readiness.note_answer(true);
        assert!(is_ready(&readiness));
    }

    #[test]
    fn a_drained_pod_is_not_ready_and_neither_is_one_whose_etcd_has_ended() {
        let mut readiness = Readiness::default();
        readiness.note_run(Some("data".into()));
        readiness.note_answer(true);
        readiness.draining = true;
        assert!(!is_ready(&readiness));
        readiness.draining = false;
        assert!(is_ready(&readiness));
        readiness.note_end();
        readiness.note_answer(true);
        assert!(!is_ready(&readiness));
        readiness.note_run(None);
        assert!(!is_ready(&readiness));
        // The next run has yet to say it.
        readiness.note_run(Some("data".into()));
        assert!(!is_ready(&readiness));
    }

    #[tokio::test]
    async fn a_kubelet_hears_it_when_etcd_is_ready_and_when_the_pod_is_drained() {
        let free = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = free.local_addr().unwrap();
        drop(free);
        let readiness = watch::Sender::new(Readiness::default());
        tokio::spawn(serve(readiness.clone(), address.port()));
        let ask_while = async |change: fn(&mut Readiness)| {
            let mut connection: HttpConnection = loop {
                if let Ok(stream) = TcpStream::connect(address).await {
                    break HttpConnection::open(stream).await.unwrap();
                }
                tokio::task::yield_now().await;
            };
            let asked = ask_for(&mut connection, address, "/readyz");
            let changes = async {
                sleep(Duration::from_millis(50)).await;
                readiness.send_modify(change);
            };
            let (answer, ()) = tokio::join!(asked, changes);
            answer.unwrap().status()
        };
        let ready = ask_while(|now| {
            now.note_run(Some("data".into()));
            now.note_answer(true);
        });
        assert_eq!(ready.await, StatusCode::OK);
        let drained = ask_while(|now| now.draining = true);
        assert_eq!(drained.await, StatusCode::SERVICE_UNAVAILABLE);
    }

    #[tokio::test]
    async fn etcd_is_asked_over_one_connection_and_over_another_when_that_has_ended() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let etcd = listener.local_addr().unwrap();
        let made = Arc::new(AtomicUsize::new(0));
        let count = made.clone();
        let accept = move |stream| {
            count.fetch_add(1, Ordering::SeqCst);
            async move { anyhow::Ok(stream) }
        };
        let answer = |_: &str| Answer::text(StatusCode::OK, "ok");
        tokio::spawn(muster_http::serve_over(listener, accept, answer));
        let mut kept = None;
        for _ in 0..3 {
            assert!(ask_etcd(etcd, "/readyz", &mut kept).await.unwrap());
        }
        assert_eq!(made.load(Ordering::SeqCst), 1);
        // etcd was started anew.
        let gone = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let ending = TcpStream::connect(gone.local_addr().unwrap()).await.unwrap();
        drop(gone);
        let mut ended = HttpConnection::open(ending).await.unwrap();
        _ = ask_for(&mut ended, etcd, "/readyz").await;
        kept = Some(ended);
        assert!(ask_etcd(etcd, "/readyz", &mut kept).await.unwrap());
        assert_eq!(made.load(Ordering::SeqCst), 2);
    }

    #[tokio::test]
    async fn a_joiner_that_says_yes_once_is_not_ready() {
        for (was_ready, yeses, ready) in [(false, 1, false), (false, 2, true), (true, 1, true)] {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let etcd = listener.local_addr().unwrap();
            let asked = Arc::new(AtomicUsize::new(0));
            let answer = move |_: &str| match asked.fetch_add(1, Ordering::SeqCst) < yeses {
                true => Answer::text(StatusCode::OK, "ok"),
                false => Answer::text(StatusCode::SERVICE_UNAVAILABLE, "[-]non_learner failed"),
            };
            tokio::spawn(muster_http::serve(listener, answer));
            assert_eq!(says_ready(etcd, was_ready, &mut None).await, ready, "{yeses}");
        }
    }
}
