//! Writes Events on the EtcdCluster, or on the StatefulSet if there is none. Delivery is asynchronous and best-effort.

use std::time::Duration;

use backon::{ExponentialBuilder, Retryable};
use k8s_openapi::api::core::v1::ObjectReference;
use kube::runtime::events::{Event, EventType, Recorder, Reporter};
use tokio::sync::{mpsc, watch};

use super::SeatEvent;
use crate::pod::config::Config;

/// The queue's capacity. Further Events are dropped.
const QUEUE: usize = 32;
/// How long to wait until the involved object is known. After that, the Event is attached to the pod.
const SUBJECT_TIMEOUT: Duration = Duration::from_secs(10);
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);
/// Retries follow after 0.5 s, 2 s and 8 s. Then the Event is dropped.
const RETRIES: usize = 3;

/// Sends Events, in the background.
#[derive(Debug, Clone)]
pub(crate) struct EventWriter {
    queue: mpsc::Sender<SeatEvent>,
}

impl EventWriter {
    /// Starts a writer of Events about `subject`, as soon as that is known.
    #[must_use]
    pub(crate) fn start(
        client: kube::Client,
        config: &Config,
        subject: watch::Receiver<Option<ObjectReference>>,
    ) -> Self {
        let (queue, events) = mpsc::channel(QUEUE);
        let reporter = Reporter {
            controller: "muster-agent".into(),
            instance: Some(config.pod.clone()),
        };
        // A reused recorder would merge Events with the same reason into a series, and drop the later messages.
        let recorder = move || Recorder::new(client.clone(), reporter.clone());
        tokio::spawn(write(recorder, config.clone(), subject, events));
        Self { queue }
    }

    /// Queues an Event, or drops it if the queue is full.
    pub(crate) fn send(&self, event: SeatEvent) {
        if let Err(error) = self.queue.try_send(event) {
            tracing::debug!(%error, "dropped an Event");
        }
    }
}

async fn write(
    recorder: impl Fn() -> Recorder,
    config: Config,
    mut subject: watch::Receiver<Option<ObjectReference>>,
    mut queue: mpsc::Receiver<SeatEvent>,
) {
    let pauses = ExponentialBuilder::new()
        .with_min_delay(Duration::from_millis(500))
        .with_factor(4.0)
        .with_max_times(RETRIES);
    while let Some(seat_event) = queue.recv().await {
        let known = tokio::time::timeout(SUBJECT_TIMEOUT, subject.wait_for(Option::is_some)).await;
        let known = known.ok().and_then(Result::ok).and_then(|subject| subject.clone());
        let about = known.unwrap_or_else(|| pod(&config, &config.pod));
        let event = event(&config, &seat_event);
        let attempt = || async {
            let recorder = recorder();
            anyhow::Ok(tokio::time::timeout(ATTEMPT_TIMEOUT, recorder.publish(&event, &about)).await??)
        };
        if let Err(error) = attempt.retry(pauses).await {
            let error = error.to_string();
            tracing::debug!(error, reason = seat_event.reason.name(), "failed to write an Event");
        }
    }
}

/// A reference to a pod. Only the UID of this one is known.
fn pod(config: &Config, name: &str) -> ObjectReference {
    ObjectReference {
        api_version: Some("v1".into()),
        kind: Some("Pod".into()),
        name: Some(name.to_owned()),
        namespace: Some(config.namespace.clone()),
        uid: (name == config.pod).then(|| config.pod_uid.clone()),
        ..ObjectReference::default()
    }
}

/// Converts the Event to kube's type, with the seat's pod as the related object.
fn event(config: &Config, event: &SeatEvent) -> Event {
    let name = config.names().pod(event.seat.0);
    let note = muster_api::event_note(&format!("{name}: {}", event.note));
    Event {
        type_: if event.warning {
            EventType::Warning
        } else {
            EventType::Normal
        },
        reason: event.reason.name().to_owned(),
        note: Some(note),
        action: "Membership".to_owned(),
        secondary: Some(pod(config, &name)),
    }
}

#[cfg(test)]
mod tests {
    use hyper::Response;
    use kube::client::Body;
    use muster_membership::Reason;

    use super::*;
    use crate::kubernetes::mock_api::{MockApi, config, pair};

    fn of(reason: Reason, seat: u32) -> SeatEvent {
        SeatEvent {
            warning: true,
            reason,
            note: "for a reason".into(),
            seat: muster_membership::Seat(seat),
            member: None,
        }
    }

    /// A writer, and the API server that it writes to.
    fn writer(subject: Option<ObjectReference>) -> (EventWriter, MockApi) {
        let (client, server) = pair();
        let (keep, subject) = watch::channel(subject);
        // Keep the channel open, as the agent does.
        std::mem::forget(keep);
        (EventWriter::start(client, &config(), subject), server)
    }

    /// Responds to the next request, and returns its body.
    async fn answer(server: &mut MockApi, code: u16) -> serde_json::Value {
        let (request, send) = server.next_request().await.unwrap();
        assert_eq!(request.uri().path(), "/apis/events.k8s.io/v1/namespaces/ns/events");
        let body = request.into_body().collect_bytes().await.unwrap();
        let event: serde_json::Value = serde_json::from_slice(&body).unwrap();
        let text = if code == 201 {
            event.to_string()
        } else {
            serde_json::json!({"status": "Failure", "reason": "x", "message": "no", "code": code}).to_string()
        };
        let response = Response::builder().status(code).body(Body::from(text.into_bytes()));
        send.send_response(response.unwrap());
        event
    }

    fn cluster() -> ObjectReference {
        ObjectReference {
            api_version: Some("etcd.etcd.io/v1alpha1".into()),
            kind: Some("EtcdCluster".into()),
            name: Some("c".into()),
            namespace: Some("ns".into()),
            uid: Some("e".into()),
            ..ObjectReference::default()
        }
    }

    #[tokio::test]
    async fn an_event_is_about_the_cluster_and_names_the_pod() {
        let (writer, mut server) = writer(Some(cluster()));
        writer.send(of(Reason::MemberRemoved, 3));
        let event = answer(&mut server, 201).await;
        assert_eq!(event["regarding"]["kind"], "EtcdCluster");
        assert_eq!(event["regarding"]["uid"], "e");
        assert_eq!(event["related"]["name"], "c-3");
        assert_eq!(event["note"], "c-3: for a reason");
        assert_eq!(event["type"], "Warning");
        assert_eq!(event["reportingInstance"], "c-0");
    }

    #[tokio::test]
    async fn events_with_the_same_reason_are_not_merged() {
        let (writer, mut server) = writer(Some(cluster()));
        for note in ["member 1", "member 2"] {
            let event = SeatEvent {
                note: note.into(),
                ..of(Reason::MemberRemoved, 3)
            };
            writer.send(event);
            assert_eq!(answer(&mut server, 201).await["note"], format!("c-3: {note}"));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn without_a_stateful_set_it_is_about_the_pod() {
        let (writer, mut server) = writer(None);
        writer.send(of(Reason::Refused, 0));
        let event = answer(&mut server, 201).await;
        assert_eq!(
            (&event["regarding"]["kind"], &event["regarding"]["uid"]),
            (&"Pod".into(), &"p".into())
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_event_is_retried_and_then_dropped() {
        let (writer, mut server) = writer(Some(cluster()));
        writer.send(of(Reason::Joining, 0));
        writer.send(of(Reason::Promoted, 0));
        for _ in 0..=RETRIES {
            assert_eq!(answer(&mut server, 500).await["reason"], "Joining");
        }
        assert_eq!(answer(&mut server, 201).await["reason"], "Promoted");
    }

    #[tokio::test(start_paused = true)]
    async fn an_unresponsive_api_server_does_not_block_the_sender() {
        let (writer, _server) = writer(Some(cluster()));
        // Sending never blocks, even if the queue overflows.
        for _ in 0..QUEUE * 4 {
            writer.send(of(Reason::Refused, 0));
        }
    }
}
