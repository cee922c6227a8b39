//! The launcher's HTTP server for the kubelet's startup, readiness and liveness probes, and for the agent's look at etcd.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use muster_http::{Answer, StatusCode};
use tokio::net::TcpListener;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

use super::liveness::{self, Liveness};
use super::readiness::{self, Readiness};
use super::threads::examine;
use crate::socket::protocol::PROCESS_PATH;

/// How long a probe is held open for a change: etcd becoming started, ready or not ready. The kubelet would probe again
/// only after 1 s, and a leaving member serves until no Service sends it clients.
const PROBE_HOLD: Duration = Duration::from_millis(900);
/// The interval before binding a port that is in use is retried.
const BIND_RETRY: Duration = Duration::from_secs(1);

/// Polls etcd and serves the probes on `port`, until the future is dropped.
pub(crate) async fn serve(readiness: watch::Sender<Readiness>, port: u16) {
    let answers = readiness.subscribe();
    let listener = listen(port).await;
    let probed = Arc::new(Notify::new());
    let probe = probed.clone();
    let (life, life_probed) = (watch::Sender::<Liveness>::default(), Arc::new(Notify::new()));
    let (signs, life_probe) = (life.subscribe(), life_probed.clone());
    let known_as_ready = Arc::new(AtomicBool::new(false));
    let answer = move |path: &str| {
        let (mut answers, mut signs, known_as_ready) = (answers.clone(), signs.clone(), known_as_ready.clone());
        let asked = path.to_owned();
        match path {
            "/livez" => life_probe.notify_one(),
            _ => probe.notify_one(),
        }
        async move {
            match asked.as_str() {
                "/livez" => signs.borrow().answer(answers.borrow().runs.is_some(), Instant::now()),
                PROCESS_PATH => {
                    let pid = answers.borrow().runs.as_ref().map(|(pid, _)| *pid);
                    match pid {
                        Some(pid) => {
                            let process = examine(pid).await;
                            Answer::text(
                                StatusCode::OK,
                                format!("[{},{}]", process.is_active, process.page_reads),
                            )
                        }
                        None => Answer::text(StatusCode::SERVICE_UNAVAILABLE, "etcd is not running\n"),
                    }
                }
                "/startz" => {
                    _ = timeout(PROBE_HOLD, signs.wait_for(Liveness::has_started)).await;
                    signs.borrow().answer_start()
                }
                _ => {
                    let known = known_as_ready.load(Ordering::Relaxed);
                    _ = timeout(PROBE_HOLD, answers.wait_for(|now| now.is_ready() != known)).await;
                    known_as_ready.store(answers.borrow().is_ready(), Ordering::Relaxed);
                    answers.borrow().answer()
                }
            }
        }
    };
    tokio::select! {
        () = liveness::watch(readiness.subscribe(), &life, &life_probed) => {}
        () = readiness::poll(readiness, &probed) => {}
        never = muster_http::serve_in_time(listener, answer) => never,
    }
}

/// Listens on all addresses, dual-stack if possible.
async fn listen(port: u16) -> TcpListener {
    let addresses = [Ipv6Addr::UNSPECIFIED.into(), Ipv4Addr::UNSPECIFIED.into()].map(|ip| SocketAddr::new(ip, port));
    let mut logged = false;
    loop {
        // `bind` takes the first address that works, so a pod without IPv6 is no error.
        match TcpListener::bind(&addresses[..]).await {
            Ok(listener) => return listener,
            Err(error) if !logged => tracing::error!(%error, "cannot listen on port {port}"),
            Err(_) => {}
        }
        logged = true;
        sleep(BIND_RETRY).await;
    }
}
