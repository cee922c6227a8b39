//! The archiver's HTTP port: probes, metrics, the catalog and the revision of a time. None of them needs etcd.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::rc::Rc;
use std::time::{Duration, Instant};

use muster_api::protocol::archiver::{FAILING, PROBE_PATH, RevisionAt};
use muster_http::{Answer, JSON, METRICS, StatusCode};
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot, watch};

use super::lookup::{self, Lookup};
use super::progress::Progress;
use super::{Context, upload};
use crate::error::BackupError;

/// The minimum time for which a catalog is cached.
const CACHED: Duration = Duration::from_secs(2);
/// A catalog is also cached for this multiple of its listing time, so that no client can keep a large store busy.
const REST: u32 = 4;

type CatalogRequest = oneshot::Sender<Answer>;

/// Listens on an address. `[::]` stands for both families, or for IPv4 alone on a kernel without IPv6.
///
/// # Errors
/// The address is taken, or not one of this machine.
pub(super) async fn listen(address: SocketAddr) -> Result<TcpListener, BackupError> {
    let mut bound = TcpListener::bind(address).await;
    if bound.is_err() && address.ip() == Ipv6Addr::UNSPECIFIED {
        bound = TcpListener::bind((Ipv4Addr::UNSPECIFIED, address.port())).await;
    }
    bound.map_err(|error| BackupError::setting(format!("cannot listen on {address}: {error}. Choose another --listen")))
}

pub(super) async fn serve(ctx: Rc<Context>, listener: TcpListener) -> ! {
    let (requests, received) = mpsc::channel(1);
    let (lookups, looked_up) = mpsc::channel(1);
    let progress = ctx.progress.subscribe();
    let answer = move |path: &str| answer(path.to_owned(), progress.clone(), requests.clone(), lookups.clone());
    tokio::select! {
        never = muster_http::serve_in_time(listener, answer) => never,
        never = catalogs(&ctx, received) => never,
        never = lookup::serve(&ctx, looked_up) => never,
    }
}

fn unavailable(cause: &str) -> Answer {
    Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{cause}\n"))
}

fn json(value: &impl serde::Serialize) -> Answer {
    Answer {
        status: StatusCode::OK,
        content_type: JSON,
        body: serde_json::to_string(value).unwrap_or_default(),
    }
}

async fn answer(
    path: String,
    progress: watch::Receiver<Progress>,
    catalogs: mpsc::Sender<CatalogRequest>,
    lookups: mpsc::Sender<Lookup>,
) -> Answer {
    if let Some((timeline, time)) = RevisionAt::requested(&path) {
        let (timeline, (answer, answered)) = (timeline.to_owned(), oneshot::channel());
        _ = lookups.send(Lookup { timeline, time, answer }).await;
        return match answered.await {
            Ok(found) => found.map_or_else(|error| unavailable(&error.to_string()), |found| json(&found)),
            Err(_) => unavailable("the archiver is stopping"),
        };
    }
    match path.as_str() {
        PROBE_PATH => {
            let progress = progress.borrow();
            match (progress.readiness(Instant::now()), progress.failure()) {
                (Ok(_), _) => Answer::text(StatusCode::OK, "ok\n"),
                (Err(_), Some(failure)) => unavailable(&format!("{FAILING}{failure}")),
                (Err(_), None) => unavailable(&progress.causes()),
            }
        }
        "/healthz" => Answer::text(StatusCode::OK, "ok\n"),
        "/readyz" => match progress.borrow().readiness(Instant::now()) {
            Ok(state) => Answer::text(StatusCode::OK, format!("{state}\n")),
            Err(cause) => unavailable(&cause),
        },
        "/metrics" => metrics(&progress.borrow()),
        "/catalog" => {
            let (request, answer) = oneshot::channel();
            _ = catalogs.send(request).await;
            answer.await.unwrap_or_else(|_| unavailable("the archiver is stopping"))
        }
        _ => Answer::text(StatusCode::NOT_FOUND, "try /readyz, /healthz, /metrics or /catalog\n"),
    }
}

/// Refreshes the index for one request at a time. A listing is finished and kept even if its client has gone.
async fn catalogs(ctx: &Context, mut requests: mpsc::Receiver<CatalogRequest>) -> ! {
    let mut cached: Option<(Answer, Instant)> = None;
    while let Some(request) = requests.recv().await {
        let (answer, expiry) = match cached.take().filter(|(_, expiry)| Instant::now() < *expiry) {
            Some(fresh) => fresh,
            None => {
                let mut index = ctx.index.lock().await;
                let began = Instant::now();
                let listed = async { index.refresh(&upload::open(ctx)?).await };
                match listed.await.map(|history| json(&history.catalog())) {
                    Ok(answer) => (answer, Instant::now() + CACHED.max(REST * began.elapsed())),
                    Err(error) => (unavailable(&error.to_string()), Instant::now() + CACHED),
                }
            }
        };
        _ = request.send(answer.clone());
        cached = Some((answer, expiry));
    }
    std::future::pending().await
}

fn metrics(progress: &Progress) -> Answer {
    let mut registry = Registry::with_prefix("muster_archive");
    let lag = ConstGauge::new(progress.lag(Instant::now()).as_secs_f64());
    registry.register(
        "lag_seconds",
        "Time since all revisions were last known to be in the store",
        lag,
    );
    let count = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
    for (name, help, value) in [
        ("revision", "Last revision that can be restored", progress.revision()),
        (
            "buffered_bytes",
            "Changes that wait for the store",
            count(progress.queued + progress.open),
        ),
        ("gaps", "Gaps within the window", count(progress.gaps)),
        (
            "last_gap_timestamp_seconds",
            "End of the latest gap within the window, or 0",
            progress.last_gap,
        ),
    ] {
        registry.register(name, help, ConstGauge::new(value));
    }
    for (name, help, value) in [
        ("segments", "Segments written", progress.segments),
        ("store_errors", "Failed operations on the store", progress.store_errors),
        ("bases", "Base snapshots taken", progress.bases),
    ] {
        registry.register(name, help, ConstCounter::new(value));
    }
    let mut body = String::new();
    // Writing to a string cannot fail.
    _ = prometheus_client::encoding::text::encode(&mut body, &registry);
    Answer {
        status: StatusCode::OK,
        content_type: METRICS,
        body,
    }
}
