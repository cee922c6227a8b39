//! Classifies failed reads for the core: no response, a refusal, or an unparsable response.
//!
//! The core includes the error text in the seat's message, so the text is reduced to one line.

use muster_membership::Unread;

use crate::etcd::Failure;
use crate::kubernetes::BirthFailure;
use crate::wording::one_line::one_line;

/// An error from a read.
pub(super) trait Cause: std::fmt::Display {
    /// Classifies the error for the core.
    fn unread(&self) -> Unread;
}

impl Cause for kube::Error {
    fn unread(&self) -> Unread {
        match self {
            // A timeout, throttling or a server error does not mean that the request is invalid.
            Self::Api(status) if status.code == 408 || status.code == 429 || status.code >= 500 => Unread::Silent,
            Self::Api(status) => Unread::Refused(error_message(&status.message, &status.reason, status.code)),
            Self::SerdeError(error) => Unread::Unreadable(one_line(&error.to_string())),
            Self::FromUtf8(error) => Unread::Unreadable(one_line(&error.to_string())),
            // For example, a failed or broken connection, or an unreadable token.
            _ => Unread::Silent,
        }
    }
}

impl Cause for BirthFailure {
    fn unread(&self) -> Unread {
        match self {
            Self::Kube(error) => error.unread(),
            Self::Record(error) => Unread::Unreadable(one_line(&error.to_string())),
            Self::Silent | Self::Changed(_) => Unread::Silent,
        }
    }
}

impl Cause for Failure {
    fn unread(&self) -> Unread {
        match self {
            // A learner never serves these reads, so treat it as unavailable.
            Self::Refused(message) if message.contains("learner") => Unread::Silent,
            Self::Refused(message) => Unread::Refused(one_line(message)),
            Self::Unknown(_) => Unread::Silent,
        }
    }
}

/// Errors from reading another agent's report.
impl Cause for anyhow::Error {
    fn unread(&self) -> Unread {
        match self.downcast_ref::<serde_json::Error>() {
            Some(error) => Unread::Unreadable(one_line(&error.to_string())),
            None => Unread::Silent,
        }
    }
}

/// Formats an action's error as one line for the seat's message, quoting the server that rejected the request.
pub(in crate::sidecar) fn refusal(error: &anyhow::Error) -> String {
    match error.downcast_ref::<BirthFailure>().map(Cause::unread) {
        Some(Unread::Refused(message)) => format!("the API server rejected the request: {message}"),
        _ => one_line(&error.to_string()),
    }
}

/// The API server's error message, falling back to its reason and then to the HTTP status.
fn error_message(message: &str, reason: &str, code: u16) -> String {
    match (message, reason) {
        ("", "") => format!("HTTP {code}"),
        ("", reason) => one_line(reason),
        (message, _) => one_line(message),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use hyper::Response;
    use kube::client::Body;
    use muster_membership::{Birth, Workload};
    use serde_json::json;

    use super::*;
    use crate::kubernetes::mock_api::{config, pair};
    use crate::kubernetes::{BirthStore, Kubernetes, WorkloadReader};
    use crate::sidecar::observe::read::read_if;

    const WITHIN: Duration = Duration::from_secs(2);

    /// A client whose API server gives this response to every request, or never responds if it is `None`.
    fn api(answer: Option<(u16, String)>) -> Kubernetes {
        let (client, mut server) = pair();
        tokio::spawn(async move {
            let mut held = Vec::new();
            while let Some((_, send)) = server.next_request().await {
                match &answer {
                    Some((code, body)) => {
                        let response = Response::builder()
                            .status(*code)
                            .body(Body::from(body.clone().into_bytes()));
                        send.send_response(response.unwrap());
                    }
                    None => held.push(send),
                }
            }
        });
        Kubernetes::new(client, &config())
    }

    fn failure(code: u16, reason: &str, message: &str) -> Option<(u16, String)> {
        let status = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure",
            "reason": reason, "message": message, "code": code});
        Some((code, status.to_string()))
    }

    fn record(phase: &str, cluster: &str) -> Option<(u16, String)> {
        let object = json!({"metadata": {"name": "c-birth"}, "data": {"phase": phase, "clusterID": cluster}});
        Some((200, object.to_string()))
    }

    async fn workload(answer: Option<(u16, String)>) -> Result<Workload, Unread> {
        let reader = WorkloadReader::new(api(answer));
        read_if(true, "StatefulSet", WITHIN, reader.read()).await.unwrap()
    }

    async fn birth(answer: Option<(u16, String)>) -> Result<Option<Birth>, Unread> {
        let store = BirthStore::new(api(answer));
        read_if(true, "birth record", WITHIN, store.read()).await.unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn refusals_timeouts_and_unparsable_responses_are_distinguished() {
        let message = "statefulsets.apps \"c\" is forbidden:\n\tno such role";
        let refused = Unread::Refused("statefulsets.apps \"c\" is forbidden: no such role".into());
        assert_eq!(workload(failure(403, "Forbidden", message)).await, Err(refused));
        assert_eq!(workload(None).await, Err(Unread::Silent));
        let decoded = workload(Some((200, r#"{"metadata": 5}"#.into()))).await;
        assert!(
            matches!(&decoded, Err(Unread::Unreadable(message)) if message.contains("invalid type")),
            "{decoded:?}"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_rejected_action_is_reported_with_the_original_error() {
        let message = "configmaps \"c-birth\" is immutable:\n\tfield is immutable when `immutable` is set";
        let store = BirthStore::new(api(failure(422, "Invalid", message)));
        let error = anyhow::Error::from(store.read().await.unwrap_err());
        assert_eq!(
            refusal(&error),
            "the API server rejected the request: configmaps \"c-birth\" is immutable: field is immutable when `immutable` is set"
        );
        let full = anyhow::anyhow!("cannot write /var/lib/etcd/identity.json:\nNo space left on device");
        assert_eq!(
            refusal(&full),
            "cannot write /var/lib/etcd/identity.json: No space left on device"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_transient_server_error_counts_as_no_response() {
        for code in [408, 429, 500, 503, 504] {
            let answer = workload(failure(code, "ServiceUnavailable", "try again")).await;
            assert_eq!(answer, Err(Unread::Silent), "{code}");
        }
        for code in [401, 422] {
            let answer = workload(failure(code, "Unauthorized", "who are you")).await;
            assert_eq!(answer, Err(Unread::Refused("who are you".into())), "{code}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_missing_object_is_no_failure() {
        assert_eq!(workload(failure(404, "NotFound", "gone")).await, Ok(Workload::Missing));
        assert_eq!(birth(failure(404, "NotFound", "gone")).await, Ok(None));
    }

    #[tokio::test(start_paused = true)]
    async fn a_damaged_birth_record_says_what_is_damaged() {
        let damaged = birth(record("formed", "not an ID")).await;
        assert!(
            matches!(&damaged, Err(Unread::Unreadable(message)) if message.contains("not an ID")),
            "{damaged:?}"
        );
        let refused = birth(failure(403, "Forbidden", "no")).await;
        assert_eq!(refused, Err(Unread::Refused("no".into())));
        assert_eq!(birth(None).await, Err(Unread::Silent));
    }

    #[test]
    fn a_learner_that_serves_no_reads_does_not_refuse_and_a_missing_user_does() {
        let learner = Failure::Refused("etcdserver: rpc not supported for learner".into());
        assert_eq!(learner.unread(), Unread::Silent);
        let user = Failure::Refused("etcdserver: user name is empty".into());
        assert_eq!(user.unread(), Unread::Refused("etcdserver: user name is empty".into()));
        assert_eq!(
            Failure::Unknown("etcdserver: no leader".into()).unread(),
            Unread::Silent
        );
    }

    #[test]
    fn an_error_without_a_message_falls_back_to_its_reason_or_status() {
        assert_eq!(error_message("", "", 418), "HTTP 418");
        assert_eq!(error_message("", "Forbidden", 403), "Forbidden");
    }
}
