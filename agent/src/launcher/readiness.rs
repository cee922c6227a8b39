//! The readiness probe of the etcd container. See also [`super::liveness`].
//!
//! Services route by readiness, so a leaving member must become unready while it still serves its existing clients.
//! etcd has no such state, so the launcher serves the probe. It reports etcd's own readiness, unless the agent is
//! draining the pod or etcd is stopping or stopped. The launcher is PID 1 of the container, so the probe works without
//! the agent. After a resumption it waits for the agent to compare the member's data, but only while the agent is connected,
//! and for [`TIME_TO_VERIFY`] at most.
//!
//! Kubernetes 1.37 deletes an unready pod that its rollout has yet to replace. If the data is in such a pod, the agent therefore has it kept
//! ready. Only a withdrawal overrides that, and the agent withdraws only if a quorum serves without this member.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;

use muster_api::protocol::names::METRICS_PORT;
use muster_http::{Answer, StatusCode};
use muster_membership::timing::TIME_TO_VERIFY;
use rustix::process::Pid;
use tokio::net::TcpStream;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::net::http_get::{HttpConnection, send_get};

/// The polling interval while etcd is not ready.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// The minimum and maximum polling interval while etcd is ready.
const MIN_INTERVAL: Duration = Duration::from_millis(900);
const MAX_INTERVAL: Duration = Duration::from_secs(5);
/// The timeout of `/readyz`, which makes a linearizable read. It exceeds etcd's own request timeout of 7 s, so that slow
/// disks do not empty the Service of a cluster that still serves.
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);
/// After this time, a pending check also counts as a miss, so that a hung etcd leaves the Service sooner.
const OVERDUE: Duration = Duration::from_secs(4);
/// The number of consecutive failed checks that are tolerated, so that a slow disk does not turn all clients away.
const MISSES: u8 = 2;
/// How long a withdrawal outweighs `/readyz`, which an etcd can pass without serving. The agent repeats it every second while that lasts, so
/// an agent that is down keeps no pod unready.
const WITHDRAWAL: Duration = Duration::from_secs(3);

/// The readiness, and the facts behind it.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Readiness {
    /// The process and its data directory, if etcd is running.
    pub(super) runs: Option<(Pid, PathBuf)>,
    /// True from the order to restart etcd until the next one starts.
    pub(super) restarting: bool,
    /// True if the agent wants Services to send no new clients.
    pub(crate) draining: bool,
    /// True if etcd is shutting down. It still responds for a while, but must get no new clients, even without
    /// draining.
    stopping: bool,
    /// True if etcd has reported ready, and has not failed too many checks since.
    ready: bool,
    misses: u8,
    /// The time before which no check counts as successful.
    withdrawn_until: Option<Instant>,
    hold: Option<Hold>,
    /// True if an agent is connected, however slow it is.
    has_agent: bool,
    /// True if this etcd has reported ready, and if the connected agent was told so.
    has_served: bool,
    is_announced: bool,
    /// True if the agent wants the pod to stay ready once it is.
    keeps_ready: bool,
    /// True if it has been ready since that order, and since the last withdrawal.
    is_kept: bool,
}

/// The wait for the agent's verdict about the data from which etcd has resumed.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Hold {
    /// The number of etcd's start order.
    plan: u64,
    /// The end of the wait, once etcd serves.
    until: Option<Instant>,
}

impl Readiness {
    /// Records that etcd has started with this data directory, or has exited. Either resets its readiness.
    pub(crate) fn note_run(&mut self, runs: Option<(Pid, PathBuf)>) {
        self.restarting &= runs.is_none();
        (self.runs, self.ready, self.misses, self.stopping) = (runs, false, 0, false);
        self.withdrawn_until = None;
        self.hold = None;
        (self.has_served, self.is_announced) = (false, false);
    }

    /// Keeps the etcd of this plan, if there is one, unready until it is admitted.
    pub(super) fn hold(&mut self, plan: Option<u64>) {
        self.hold = plan.map(|plan| Hold { plan, until: None });
    }

    /// Ends the hold of this plan's etcd.
    pub(super) fn admit(&mut self, plan: u64) {
        self.hold.take_if(|hold| hold.plan == plan);
    }

    /// Starts or stops keeping the pod ready.
    pub(super) fn keep_ready(&mut self, keep: bool) {
        self.keeps_ready = keep;
        self.is_kept = keep && self.is_ready();
    }

    /// Records that the agent was told that etcd serves.
    pub(super) fn note_announced(&mut self) {
        self.is_announced = true;
    }

    /// Records that an agent has connected, or is gone.
    pub(super) fn note_agent(&mut self, is_connected: bool) {
        (self.has_agent, self.is_announced) = (is_connected, false);
    }

    /// Records that etcd was signaled to shut down.
    pub(super) fn note_stopping(&mut self) {
        self.stopping = true;
    }

    /// Records the order to restart etcd.
    pub(super) fn note_restart(&mut self) {
        (self.stopping, self.restarting) = (true, true);
    }

    /// Tolerates no more failed checks, because other members serve. The first successful check after [`WITHDRAWAL`] ends this.
    pub(super) fn withdraw(&mut self) {
        self.ready = false;
        self.is_kept = false;
        self.withdrawn_until = Some(Instant::now() + WITHDRAWAL);
    }

    /// Records the result of a check.
    fn note_check(&mut self, ready: bool) {
        let is_withdrawn = self.withdrawn_until.is_some_and(|until| Instant::now() < until);
        if ready {
            let now = Instant::now();
            let is_overdue = |hold: &mut Hold| *hold.until.get_or_insert(now + TIME_TO_VERIFY) <= now;
            self.hold.take_if(|hold| is_overdue(hold) || !self.has_agent);
            self.has_served = true;
        }
        if ready && !is_withdrawn {
            (self.ready, self.misses) = (true, 0);
        } else {
            self.misses = self.misses.saturating_add(1);
            self.ready &= self.misses <= MISSES;
        }
        self.keep_ready(self.keeps_ready);
    }

    pub(super) fn is_ready(&self) -> bool {
        let serves = self.runs.is_some() && !self.stopping && self.ready && self.hold.is_none();
        !self.draining && (serves || self.is_kept)
    }

    pub(super) fn answer(&self) -> Answer {
        let why = match self {
            _ if self.is_ready() => return Answer::text(StatusCode::OK, "ok\n"),
            Self { runs: None, .. } => "etcd is not running",
            Self { draining: true, .. } => {
                "draining: the member is leaving, is being defragmented or has other data than the majority, or the pod is terminating"
            }
            Self { stopping: true, .. } => "etcd is shutting down",
            Self { ready: false, .. } => "etcd does not report ready",
            _ => "the member's data is being compared with the other members'",
        };
        Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n"))
    }
}

/// Returns once etcd has begun to serve, and the agent has not been told. The agent may be in a long backoff by then.
pub(super) async fn until_serving_unannounced(readiness: &mut watch::Receiver<Readiness>) {
    _ = readiness.wait_for(|now| now.has_served && !now.is_announced).await;
}

/// Polls etcd's readiness until the future is dropped.
pub(super) async fn poll(readiness: watch::Sender<Readiness>, probed: &Notify) {
    let etcd = SocketAddr::from((Ipv4Addr::LOCALHOST, METRICS_PORT));
    let mut changes = readiness.subscribe();
    let mut kept = None;
    loop {
        if changes.wait_for(|now| now.runs.is_some()).await.is_err() {
            return;
        }
        let was_ready = readiness.borrow().ready;
        record(check_ready(etcd, was_ready, &mut kept), &readiness).await;
        if readiness.borrow().ready && readiness.borrow().hold.is_none() {
            // Check right after the kubelet's probe, which wakes this process every second anyway. The next probe gets
            // the result.
            let asked = Instant::now();
            let next = async {
                while asked.elapsed() < MIN_INTERVAL {
                    probed.notified().await;
                }
            };
            _ = timeout(MAX_INTERVAL, next).await;
        } else {
            sleep(RETRY_INTERVAL).await;
        }
    }
}

/// Records the result of a check, and a miss before it if the check is overdue.
async fn record(check: impl Future<Output = bool>, readiness: &watch::Sender<Readiness>) {
    let mut check = pin!(check);
    let ready = if let Ok(ready) = timeout(OVERDUE, &mut check).await {
        ready
    } else {
        readiness.send_modify(|now| now.note_check(false));
        check.await
    };
    readiness.send_modify(|now| now.note_check(ready && now.runs.is_some()));
}

/// Checks `/readyz`, and confirms a first success with a second request. A joining etcd can pass the non-learner check
/// before it knows any members, then wait for its linearizable read, and so report ready as a learner.
async fn check_ready(etcd: SocketAddr, was_ready: bool, kept: &mut Option<HttpConnection>) -> bool {
    is_healthy(etcd, "/readyz", CHECK_TIMEOUT, kept).await
        && (was_ready || is_healthy(etcd, "/readyz", CHECK_TIMEOUT, kept).await)
}

/// Whether a health endpoint of etcd returns 200 before the timeout.
pub(super) async fn is_healthy(
    etcd: SocketAddr,
    path: &str,
    within: Duration,
    kept: &mut Option<HttpConnection>,
) -> bool {
    matches!(timeout(within, get_health(etcd, path, kept)).await, Ok(Ok(true)))
}

/// Requests a health endpoint, and reuses the last connection if it is still open. A new connection every second would
/// cost both sides more than the request.
async fn get_health(etcd: SocketAddr, path: &str, kept: &mut Option<HttpConnection>) -> anyhow::Result<bool> {
    let mut connection = match kept.take().filter(HttpConnection::is_ready) {
        Some(kept) => kept,
        None => HttpConnection::open(TcpStream::connect(etcd).await?).await?,
    };
    let answer = send_get(&mut connection, etcd, path).await?;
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
    fn readiness_tolerates_two_failed_checks() {
        let mut readiness = Readiness::default();
        readiness.note_run(Some((Pid::INIT, "data".into())));
        readiness.note_check(false);
        assert!(!is_ready(&readiness));
        readiness.note_check(true);
        for _ in 0..MISSES {
            readiness.note_check(false);
            assert!(is_ready(&readiness));
        }
        readiness.note_check(false);
        assert!(!is_ready(&readiness));
        readiness.note_check(true);
        assert!(is_ready(&readiness));
    }

    #[test]
    fn a_pod_that_is_kept_ready_outlasts_its_quorum_and_a_restart_but_not_a_withdrawal() {
        let mut readiness = Readiness::default();
        readiness.note_run(Some((Pid::INIT, "data".into())));
        readiness.keep_ready(true);
        assert!(!is_ready(&readiness), "it has never served");
        readiness.note_check(true);
        for _ in 0..=MISSES {
            readiness.note_check(false);
        }
        readiness.note_run(None);
        assert!(is_ready(&readiness));
        let mut released = readiness.clone();
        released.keep_ready(false);
        readiness.withdraw();
        assert!(!is_ready(&released) && !is_ready(&readiness));
    }

    /// A check that ends with this result after so many seconds.
    async fn check_of(seconds: u64, ready: bool) -> bool {
        sleep(Duration::from_secs(seconds)).await;
        ready
    }

    fn running() -> watch::Sender<Readiness> {
        let mut readiness = Readiness::default();
        readiness.note_run(Some((Pid::INIT, "data".into())));
        watch::Sender::new(readiness)
    }

    #[tokio::test(start_paused = true)]
    async fn an_etcd_with_slow_reads_becomes_ready_and_stays_ready() {
        let readiness = running();
        for _ in 0..5 {
            record(check_of(6, true), &readiness).await;
            assert!(is_ready(&readiness.borrow()));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_hung_etcd_is_unready_before_its_second_check_times_out() {
        let readiness = running();
        record(check_of(0, true), &readiness).await;
        record(check_of(CHECK_TIMEOUT.as_secs(), false), &readiness).await;
        assert!(is_ready(&readiness.borrow()));
        let second = record(check_of(CHECK_TIMEOUT.as_secs(), false), &readiness);
        assert!(timeout(Duration::from_secs(5), second).await.is_err());
        assert!(!is_ready(&readiness.borrow()));
    }

    #[tokio::test(start_paused = true)]
    async fn a_withdrawal_outweighs_successful_checks_until_it_is_not_repeated() {
        let readiness = running();
        for _ in 0..5 {
            readiness.send_modify(Readiness::withdraw);
            record(check_of(2, true), &readiness).await;
            assert!(!is_ready(&readiness.borrow()));
        }
        record(check_of(1, true), &readiness).await;
        assert!(is_ready(&readiness.borrow()));
    }

    /// An etcd that has resumed beside an agent, with the plan 7.
    fn held() -> watch::Sender<Readiness> {
        let readiness = running();
        readiness.send_modify(|now| now.note_agent(true));
        readiness.send_modify(|now| now.hold(Some(7)));
        readiness
    }

    #[tokio::test(start_paused = true)]
    async fn a_resumed_etcd_is_ready_once_its_agent_is_gone() {
        let readiness = held();
        record(check_of(0, true), &readiness).await;
        assert!(!is_ready(&readiness.borrow()));
        readiness.send_modify(|now| now.note_agent(false));
        record(check_of(0, true), &readiness).await;
        assert!(is_ready(&readiness.borrow()));
    }

    #[tokio::test(start_paused = true)]
    async fn a_resumed_etcd_is_ready_once_it_is_admitted() {
        let readiness = held();
        record(check_of(0, true), &readiness).await;
        until_serving_unannounced(&mut readiness.subscribe()).await;
        readiness.send_modify(|now| now.admit(6));
        assert!(!is_ready(&readiness.borrow()), "that verdict is about an earlier etcd");
        readiness.send_modify(|now| now.admit(7));
        assert!(is_ready(&readiness.borrow()));
    }

    #[tokio::test(start_paused = true)]
    async fn without_a_verdict_it_is_ready_a_minute_after_it_serves() {
        let readiness = held();
        for (seconds, serves, ready) in [(60, false, false), (0, true, false), (59, true, false), (1, true, true)] {
            record(check_of(seconds, serves), &readiness).await;
            assert_eq!(is_ready(&readiness.borrow()), ready, "{seconds}");
        }
    }

    #[test]
    fn a_pod_is_not_ready_while_it_drains_or_etcd_stops() {
        let mut readiness = Readiness::default();
        readiness.note_run(Some((Pid::INIT, "data".into())));
        readiness.note_check(true);
        readiness.draining = true;
        assert!(!is_ready(&readiness));
        readiness.draining = false;
        assert!(is_ready(&readiness));
        readiness.note_stopping();
        readiness.note_check(true);
        assert!(!is_ready(&readiness));
        readiness.note_run(None);
        assert!(!is_ready(&readiness));
        // A restarted etcd must report ready again.
        readiness.note_run(Some((Pid::INIT, "data".into())));
        assert!(!is_ready(&readiness));
    }

    #[tokio::test]
    async fn an_open_probe_returns_when_readiness_changes() {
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
            let asked = send_get(&mut connection, address, "/readyz");
            let changes = async {
                sleep(Duration::from_millis(50)).await;
                readiness.send_modify(change);
            };
            let (answer, ()) = tokio::join!(asked, changes);
            answer.unwrap().status()
        };
        let ready = ask_while(|now| {
            now.note_run(Some((Pid::INIT, "data".into())));
            now.note_check(true);
        });
        assert_eq!(ready.await, StatusCode::OK);
        let drained = ask_while(|now| now.draining = true);
        assert_eq!(drained.await, StatusCode::SERVICE_UNAVAILABLE);
    }

    #[tokio::test]
    async fn checks_reuse_a_connection_until_it_closes() {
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
            assert!(get_health(etcd, "/readyz", &mut kept).await.unwrap());
        }
        assert_eq!(made.load(Ordering::SeqCst), 1);
        // etcd has restarted.
        let gone = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let ending = TcpStream::connect(gone.local_addr().unwrap()).await.unwrap();
        drop(gone);
        let mut ended = HttpConnection::open(ending).await.unwrap();
        _ = send_get(&mut ended, etcd, "/readyz").await;
        kept = Some(ended);
        assert!(get_health(etcd, "/readyz", &mut kept).await.unwrap());
        assert_eq!(made.load(Ordering::SeqCst), 2);
    }

    #[tokio::test]
    async fn a_first_successful_check_must_be_confirmed() {
        for (was_ready, yeses, ready) in [(false, 1, false), (false, 2, true), (true, 1, true)] {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let etcd = listener.local_addr().unwrap();
            let asked = Arc::new(AtomicUsize::new(0));
            let answer = move |_: &str| {
                if asked.fetch_add(1, Ordering::SeqCst) < yeses {
                    Answer::text(StatusCode::OK, "ok")
                } else {
                    Answer::text(StatusCode::SERVICE_UNAVAILABLE, "[-]non_learner failed")
                }
            };
            tokio::spawn(muster_http::serve(listener, answer));
            assert_eq!(check_ready(etcd, was_ready, &mut None).await, ready, "{yeses}");
        }
    }
}
