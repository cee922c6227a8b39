//! Publishes Kubernetes Events, with a rate limit. Events are informational, so a failure to publish one is ignored.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use kube::runtime::events::{Event, EventType, Recorder, Reporter};
use kube::{Client, Resource, ResourceExt};
use muster_api::crd::cluster::EtcdCluster;
use muster_api::reasons::{Place, Reason};

use crate::k8s::error::error_message;

/// The window in which an identical Event is published at most [`MOST`] times. Without the limit, a field that is
/// toggled constantly or a pod with flapping readiness would fill the API server's storage.
const WINDOW: Duration = Duration::from_secs(600);
const MOST: u32 = 5;

/// Publishes Events with the operator as the reporting controller.
pub(crate) struct EventRecorder {
    client: Client,
    reporter: Reporter,
    sent: Mutex<Sent>,
}

/// The count of each Event in the current window, by its hash.
struct Sent {
    since: Instant,
    events: HashMap<u64, u32>,
}

impl Sent {
    /// Counts an Event. Returns false if it exceeds the limit.
    fn count(&mut self, event: impl Hash, now: Instant) -> bool {
        if now.duration_since(self.since) >= WINDOW {
            *self = Self {
                since: now,
                events: HashMap::new(),
            };
        }
        let mut hasher = DefaultHasher::new();
        event.hash(&mut hasher);
        let count = self.events.entry(hasher.finish()).or_default();
        *count = count.saturating_add(1);
        *count <= MOST
    }
}

impl EventRecorder {
    /// Creates a recorder that uses `identity` as the reporting instance.
    pub(crate) fn new(client: Client, identity: &str) -> Self {
        let reporter = Reporter {
            controller: "muster-operator".into(),
            instance: Some(identity.to_owned()),
        };
        let sent = Mutex::new(Sent {
            since: Instant::now(),
            events: HashMap::new(),
        });
        Self { client, reporter, sent }
    }

    fn is_wanted(&self, event: impl Hash) -> bool {
        let mut sent = self.sent.lock().unwrap_or_else(PoisonError::into_inner);
        sent.count(event, Instant::now())
    }

    /// Publishes Events about a cluster, except those over the rate limit.
    pub(crate) async fn publish(&self, cluster: &EtcdCluster, events: &[Event]) {
        // A reused `Recorder` merges Events of the same reason into a series and drops the later messages, such as a
        // second error in a spec or a second replaced pod. Callers publish only changes, so no merging is needed.
        let recorder = || Recorder::new(self.client.clone(), self.reporter.clone());
        for event in events {
            if !self.is_wanted((cluster.uid(), &event.reason, &event.note)) {
                continue;
            }
            if let Err(error) = recorder().publish(event, &cluster.object_ref(&())).await {
                tracing::debug!(error = error_message(&error), "cannot publish an Event");
            }
        }
    }
}

/// Builds an Event about an EtcdCluster.
pub(crate) fn event(type_: EventType, reason: Reason, note: &str) -> Event {
    debug_assert!(reason.places().contains(&Place::OperatorEvent), "{reason} in an Event");
    named_event(type_, reason.name(), note)
}

/// Builds an Event whose reason is a string taken from a condition. Conditions and Events share one table of reasons.
pub(crate) fn named_event(type_: EventType, reason: &str, note: &str) -> Event {
    Event {
        type_,
        reason: reason.to_owned(),
        note: Some(muster_api::event_note(note)),
        action: "Reconcile".to_owned(),
        secondary: None,
    }
}

#[cfg(test)]
mod tests {
    use hyper::{Method, Request, Response};
    use kube::client::Body;
    use kube::runtime::events::EventType;
    use muster_api::Reason;
    use muster_api::crd::cluster::EtcdClusterSpec;

    use super::*;
    use crate::k8s::events::event;

    #[tokio::test]
    async fn each_event_says_its_own_sentence() {
        let (service, mut server) = tower_test::mock::pair::<Request<Body>, Response<Body>>();
        let publisher = EventRecorder::new(Client::new(service, "ns"), "me");
        let cluster = EtcdCluster::new("db", EtcdClusterSpec::of_size(1));
        let events = ["size 12", "size 13"].map(|note| event(EventType::Warning, Reason::InvalidSpec, note));
        let sending = publisher.publish(&cluster, &events);
        let answering = async {
            let mut notes = Vec::new();
            for _ in 0..2 {
                let (request, send) = server.next_request().await.unwrap();
                assert_eq!(request.method(), Method::POST);
                let body = request.into_body().collect_bytes().await.unwrap();
                let sent: serde_json::Value = serde_json::from_slice(&body).unwrap();
                notes.push(sent["note"].as_str().unwrap().to_owned());
                send.send_response(Response::new(Body::from(body.to_vec())));
            }
            notes
        };
        let ((), notes) = tokio::join!(sending, answering);
        assert_eq!(notes, ["size 12", "size 13"]);
    }

    #[test]
    fn the_same_event_is_sent_a_few_times_and_again_much_later() {
        let now = Instant::now();
        let mut sent = Sent {
            since: now,
            events: HashMap::new(),
        };
        let told = |sent: &mut Sent, at| (0..9).filter(|_| sent.count(("db", "Paused"), at)).count();
        assert_eq!(told(&mut sent, now), 5);
        assert!(sent.count(("db", "Ready"), now));
        assert_eq!(told(&mut sent, now + WINDOW), 5);
    }
}
