//! Records a refusal as an Event on the StatefulSet.
//!
//! An installer that answers a refusal with a rollback runs the check again, which replaces its Job and so its log.

use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::Client;
use kube::runtime::events::{Event, EventType, Recorder};
use kube::runtime::reflector::ObjectRef;
use muster_api::{Names, Reason, event_note};

use super::read::api;

/// Helm waits for the check, so an API server that does not respond must not hold it up.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Writes the Event. A failure is only logged, because the verdict does not depend on it.
pub(super) async fn record(client: &Client, names: &Names, cause: &str) {
    match tokio::time::timeout(TIMEOUT, publish(client, names, cause)).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::warn!("cannot record the refusal as an Event: {error}"),
        Err(late) => tracing::warn!("cannot record the refusal as an Event: {late}"),
    }
}

async fn publish(client: &Client, names: &Names, cause: &str) -> kube::Result<()> {
    let namespace = client.default_namespace();
    let mut subject = ObjectRef::<StatefulSet>::new(names.stateful_set()).within(namespace);
    // `kubectl describe` finds Events by the UID. Some cures delete the StatefulSet, and then the name has to do.
    let set = api::<StatefulSet>(client).get_opt(names.stateful_set()).await?;
    subject.extra.uid = set.and_then(|set| set.metadata.uid);
    let note = format!(
        "The etcd chart's check refused a change: {cause}. `kubectl logs job/{names}-check -n {namespace}` has the commands that \
         fix it, if there are any. If an automatic rollback has removed that Job, repeat the upgrade without Flux's \
         upgrade.remediation, or Helm's --atomic or --rollback-on-failure."
    );
    let event = Event {
        type_: EventType::Warning,
        reason: Reason::UpgradeRefused.name().to_owned(),
        note: Some(event_note(&note)),
        action: "Upgrade".to_owned(),
        secondary: None,
    };
    let recorder = Recorder::new(client.clone(), "muster-agent".into());
    recorder.publish(&event, &subject.into()).await
}

#[cfg(test)]
mod tests {
    use hyper::Response;
    use kube::client::Body;
    use serde_json::{Value, json};

    use super::*;
    use crate::kubernetes::mock_api::{MockApi, pair};

    /// Responds to the next request, and returns its body.
    async fn respond(server: &mut MockApi, code: u16, body: Value) -> Value {
        let (request, send) = server.next_request().await.unwrap();
        let sent = request.into_body().collect_bytes().await.unwrap();
        let response = Response::builder().status(code);
        send.send_response(response.body(Body::from(body.to_string().into_bytes())).unwrap());
        serde_json::from_slice(&sent).unwrap_or_default()
    }

    fn failure(code: u16, reason: &str) -> Value {
        json!({ "status": "Failure", "reason": reason, "message": "no", "code": code })
    }

    #[tokio::test]
    async fn the_event_names_the_stateful_set_whether_or_not_it_exists() {
        let found = json!({ "metadata": { "uid": "u" } });
        for (code, set, uid) in [(200, found, json!("u")), (404, failure(404, "NotFound"), Value::Null)] {
            let (client, mut server) = pair();
            let names = Names::new("c");
            let serve = async {
                respond(&mut server, code, set).await;
                respond(&mut server, 403, failure(403, "Forbidden")).await
            };
            let ((), event) = tokio::join!(record(&client, &names, "c-0 is down"), serve);
            assert_eq!(event["regarding"]["kind"], "StatefulSet");
            assert_eq!(event["regarding"]["name"], "c");
            assert_eq!(event["regarding"]["uid"], uid);
            assert!(event["note"].as_str().unwrap().contains(": c-0 is down. "), "{event}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_unresponsive_api_server_delays_the_verdict_only_briefly() {
        let (client, _server) = pair();
        let names = Names::new("c");
        let recorded = tokio::time::timeout(2 * TIMEOUT, record(&client, &names, "c-0 is down"));
        assert!(recorded.await.is_ok());
    }
}
