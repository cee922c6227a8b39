//! Passes a list of the cluster's own snapshots from one Job of a restore to the other, which may be unable to mount their store.
//! The agent does not read the list.

use http_body_util::{BodyExt as _, Limited};
use hyper::body::Incoming;
use hyper::{Method, Request, StatusCode};
use muster_api::protocol::snapshot_source::LONGEST_OWN_SNAPSHOTS;
use tokio::sync::watch;
use tokio::time::{Duration, timeout};

const BODY_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct OwnSnapshots(watch::Sender<Option<String>>);

impl OwnSnapshots {
    /// Stores the body of a `POST`, and returns it to any other request.
    pub(super) async fn answer(&self, request: Request<Incoming>) -> (StatusCode, String) {
        if request.method() != Method::POST {
            return match self.0.borrow().clone() {
                Some(list) => (StatusCode::OK, list),
                None => (StatusCode::NOT_FOUND, "no Job has listed them yet".into()),
            };
        }
        let body = Limited::new(request.into_body(), LONGEST_OWN_SNAPSHOTS).collect();
        let Ok(Ok(body)) = timeout(BODY_TIMEOUT, body).await else {
            return (StatusCode::BAD_REQUEST, "the list is too long or incomplete".into());
        };
        self.0
            .send_replace(Some(String::from_utf8_lossy(&body.to_bytes()).into_owned()));
        (StatusCode::OK, "received the list".into())
    }
}
