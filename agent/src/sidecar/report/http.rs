//! The agent's HTTP servers: one for `/status`, `/cluster`, `/metrics`, `/livez` and `/readyz`, and one with mutual TLS
//! from which other agents read `/status` and `/links`. Without TLS, they read both from the first.

use std::net::SocketAddr;
use std::sync::Arc;

use muster_api::crd::status::SeatStatus;
use muster_api::protocol::status_report::{CLUSTER_PATH, StatusReport};
use muster_http::{Answer, JSON, METRICS, StatusCode};
use prometheus_client::registry::Registry;
use tokio::net::TcpListener;
use tokio::sync::watch;

use crate::kubernetes::{LeaderView, Publisher};
use crate::net::peer_links::{LINKS_PATH, PeerLinks};
use crate::pod::certificates::Certificates;

/// Serves the report, the metrics and the probes until the process exits.
///
/// # Errors
/// The port cannot be bound.
pub(crate) async fn serve(
    address: SocketAddr,
    report: watch::Receiver<Option<StatusReport>>,
    registry: Arc<Registry>,
    publisher: &Publisher,
) -> std::io::Result<()> {
    let listener = TcpListener::bind(address).await?;
    let (seat, leader) = (publisher.seat.subscribe(), publisher.leader.subscribe());
    // Connections are kept open, because a draining pod would mistake each new one from another agent for a client.
    let plain = async |stream| Ok::<_, !>(stream);
    tokio::spawn(muster_http::serve_over(listener, plain, move |path| match path {
        CLUSTER_PATH => cluster(seat.borrow().as_ref(), leader.borrow().as_ref()),
        _ => answer(path, &report, &registry),
    }));
    Ok(())
}

/// What the agent would write to an EtcdCluster's status.
fn cluster(seat: Option<&SeatStatus>, leader: Option<&LeaderView>) -> Answer {
    let mut fields = leader.map(LeaderView::fields).unwrap_or_default();
    fields["seats"] = serde_json::json!(seat.as_slice());
    ok(JSON, fields.to_string())
}

/// Serves the report over mutual TLS until the process exits. Other agents base decisions on it, so they must be able
/// to authenticate the server.
///
/// # Errors
/// The port cannot be bound.
pub(crate) async fn serve_report(
    address: SocketAddr,
    certificates: Certificates,
    report: watch::Receiver<Option<StatusReport>>,
) -> std::io::Result<()> {
    let listener = TcpListener::bind(address).await?;
    let secure = move |stream| {
        let certificates = certificates.clone();
        async move { certificates.accept(stream).await }
    };
    tokio::spawn(muster_http::serve_over(listener, secure, move |path| match path {
        "/status" => status(&report),
        LINKS_PATH => links(),
        _ => Answer::text(StatusCode::NOT_FOUND, "not found; try /status"),
    }));
    Ok(())
}

fn ok(content_type: &'static str, body: String) -> Answer {
    Answer {
        status: StatusCode::OK,
        content_type,
        body,
    }
}

fn status(report: &watch::Receiver<Option<StatusReport>>) -> Answer {
    match &*report.borrow() {
        Some(report) => ok(JSON, serde_json::to_string(report).unwrap_or_default()),
        None => Answer::text(StatusCode::SERVICE_UNAVAILABLE, "the agent is still starting"),
    }
}

fn links() -> Answer {
    ok(
        JSON,
        serde_json::json!(PeerLinks::read().map(|links| links.reached)).to_string(),
    )
}

fn answer(path: &str, report: &watch::Receiver<Option<StatusReport>>, registry: &Registry) -> Answer {
    match path {
        "/livez" | "/readyz" => Answer::text(StatusCode::OK, "ok"),
        "/status" => status(report),
        LINKS_PATH => links(),
        "/metrics" => {
            let mut text = String::new();
            match prometheus_client::encoding::text::encode(&mut text, registry) {
                Ok(()) => ok(METRICS, text),
                Err(error) => Answer::text(StatusCode::INTERNAL_SERVER_ERROR, error.to_string()),
            }
        }
        _ => Answer::text(
            StatusCode::NOT_FOUND,
            "not found; try /status, /metrics, /livez or /readyz",
        ),
    }
}
