//! The operator's HTTP endpoints: `/livez`, `/readyz` and `/metrics`.

use std::fmt::Debug;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Instant;

use muster_http::{Answer, METRICS, StatusCode};
use tokio::net::TcpListener;

use crate::runtime::metrics::{ClusterNumbers, Metrics};

/// What the endpoints read from a controller's cache.
pub(crate) trait ClusterSource: Debug + Send + Sync {
    /// Adds the metric values of the cached clusters.
    fn add_numbers(&self, numbers: &mut ClusterNumbers);

    /// Why the watches that fill the cache are failing; `None` if they are healthy.
    fn watch_problem(&self, now: Instant) -> Option<String>;
}

/// The state that the endpoints report.
#[derive(Debug, Default)]
pub(crate) struct Vitals {
    pub(crate) metrics: Metrics,
    /// Whether the API server has responded since startup.
    pub(crate) ready: AtomicBool,
    /// The caches of the current leadership term, one for each separately watched namespace. The references are weak,
    /// so nothing remains of an earlier term.
    clusters: Mutex<Vec<Weak<dyn ClusterSource>>>,
}

impl Vitals {
    /// Registers the caches of a new leadership term.
    pub(crate) fn begin_term<'a, S: ClusterSource + 'static>(&self, caches: impl Iterator<Item = &'a Arc<S>>) {
        let caches = caches.map(|cache| Arc::downgrade(cache) as Weak<dyn ClusterSource>);
        *self.clusters.lock().unwrap_or_else(PoisonError::into_inner) = caches.collect();
    }

    fn clusters(&self) -> Vec<Arc<dyn ClusterSource>> {
        let clusters = self.clusters.lock().unwrap_or_else(PoisonError::into_inner);
        clusters.iter().filter_map(Weak::upgrade).collect()
    }

    fn metrics(&self) -> String {
        let (now, mut numbers) = (Instant::now(), ClusterNumbers::default());
        for clusters in self.clusters() {
            clusters.add_numbers(&mut numbers);
            numbers.unwatched += i64::from(clusters.watch_problem(now).is_some());
        }
        self.metrics.text(numbers)
    }
}

/// Serves the endpoints until the future is dropped.
///
/// # Errors
/// The address cannot be bound.
pub(crate) async fn serve(address: SocketAddr, vitals: Arc<Vitals>) -> std::io::Result<!> {
    let listener = TcpListener::bind(address).await?;
    muster_http::serve(listener, move |path| answer(path, &vitals)).await
}

fn answer(path: &str, vitals: &Vitals) -> Answer {
    match path {
        "/livez" => Answer::text(StatusCode::OK, "ok\n"),
        "/readyz" => match not_ready(vitals) {
            None => Answer::text(StatusCode::OK, "ok\n"),
            Some(why) => Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n")),
        },
        "/metrics" => Answer {
            status: StatusCode::OK,
            content_type: METRICS,
            body: vitals.metrics(),
        },
        _ => Answer::text(StatusCode::NOT_FOUND, "not found; use /livez, /readyz or /metrics\n"),
    }
}

/// Why the operator is not ready; `None` if it is.
fn not_ready(vitals: &Vitals) -> Option<String> {
    if !vitals.ready.load(Ordering::Relaxed) {
        return Some("the API server has not responded yet".into());
    }
    // Stay ready while any namespace is watched: one that is deleted or forbidden does not affect the others.
    let (now, clusters) = (Instant::now(), vitals.clusters());
    let problems: Option<Vec<String>> = clusters.iter().map(|one| one.watch_problem(now)).collect();
    problems?.into_iter().next()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::cluster::cache::Cache;

    #[test]
    fn readiness_follows_the_api_server_and_liveness_does_not() {
        let vitals = Vitals::default();
        assert_eq!(answer("/livez", &vitals).status, StatusCode::OK);
        assert_eq!(answer("/readyz", &vitals).status, StatusCode::SERVICE_UNAVAILABLE);
        vitals.ready.store(true, Ordering::Relaxed);
        assert_eq!(answer("/readyz", &vitals).status, StatusCode::OK);
    }

    #[test]
    fn an_operator_is_not_ready_and_says_why_when_the_watches_of_every_namespace_fail() {
        let (vitals, namespaces) = (Vitals::default(), [Arc::<Cache>::default(), Arc::default()]);
        vitals.ready.store(true, Ordering::Relaxed);
        vitals.begin_term(namespaces.iter());
        let answer = |path| answer(path, &vitals);
        let fail = |clusters: &Cache| {
            for seconds in 0..=30 {
                let now = Instant::now() + Duration::from_secs(seconds);
                clusters.watches.failed("forbidden".into(), now);
            }
        };
        fail(&namespaces[0]);
        assert_eq!(answer("/readyz").status, StatusCode::OK);
        let metrics = answer("/metrics").body;
        assert!(metrics.contains("muster_operator_unwatched_namespaces 1"), "{metrics}");
        fail(&namespaces[1]);
        assert_eq!(answer("/readyz").status, StatusCode::SERVICE_UNAVAILABLE);
        assert!(answer("/readyz").body.contains("forbidden"), "{:?}", answer("/readyz"));
        assert_eq!(answer("/livez").status, StatusCode::OK);
        drop(namespaces);
        assert_eq!(
            answer("/readyz").status,
            StatusCode::OK,
            "an earlier term says nothing about this one"
        );
    }

    #[test]
    fn metrics_have_the_content_type_that_scrapers_ask_for() {
        let metrics = answer("/metrics", &Vitals::default());
        assert!(
            metrics
                .content_type
                .starts_with("application/openmetrics-text; version=1.0.0")
        );
        assert!(metrics.body.ends_with("# EOF\n"), "{}", metrics.body);
    }

    #[test]
    fn other_paths_are_not_found() {
        assert_eq!(answer("/", &Vitals::default()).status, StatusCode::NOT_FOUND);
    }
}
