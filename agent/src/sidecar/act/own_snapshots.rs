//! Receives a list of the cluster's own snapshots from a Job. It shows whether the cluster may start empty, or is passed on to the
//! other Job of a restore, which may be unable to mount their store.

use http_body_util::{BodyExt as _, Limited};
use hyper::body::Incoming;
use hyper::{Method, Request, StatusCode};
use muster_api::protocol::backup_result::{BackupFailure, SavedSnapshot};
use muster_api::protocol::snapshot_source::LONGEST_OWN_SNAPSHOTS;
use muster_membership::{ClusterId, StoreListing};
use tokio::sync::watch;
use tokio::time::{Duration, timeout};

use crate::wording::one_line::one_line;

const BODY_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct OwnSnapshots(watch::Sender<Option<String>>);

impl OwnSnapshots {
    /// What the last list says, if one has arrived.
    pub(super) fn listing(&self) -> Option<StoreListing> {
        self.0.borrow().as_deref().map(listing_in)
    }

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

/// Reads a Job's list, which has the oldest snapshot first, or the cause of its failure.
fn listing_in(body: &str) -> StoreListing {
    if let Ok(failure) = serde_json::from_str::<BackupFailure>(body) {
        return StoreListing::Failed(one_line(&failure.message));
    }
    match serde_json::from_str::<Vec<SavedSnapshot>>(body).as_deref() {
        Ok([]) => StoreListing::Empty,
        Ok([.., newest]) => StoreListing::Holds(ClusterId(newest.cluster_id.0), one_line(&newest.as_finding())),
        Err(error) => StoreListing::Failed(format!("the Job's list cannot be read: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_empty_list_shows_an_empty_store() {
        assert_eq!(listing_in("[]"), StoreListing::Empty);
        let refused = listing_in(r#"{"reason":"StoreRefused","message":"denied"}"#);
        assert_eq!(refused, StoreListing::Failed("denied".into()));
        for other in ["", "{}", "null", r#"[{"key":"prod/db/1"}]"#] {
            assert!(matches!(listing_in(other), StoreListing::Failed(_)), "{other}");
        }
    }
}
