//! Sends Events. They are for people: one that cannot be sent changes nothing. Client required.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use kube::runtime::events::{Event, EventType, Recorder, Reporter};
use kube::{Client, Resource, ResourceExt};
use muster_api::cluster::EtcdCluster;
use muster_api::reasons::{Place, Reason};

use crate::k8s::error::error_message;

/// Time in which the same Event is sent a few times at most: a field that somebody changes there and back all the time,
/// and a pod that is ready now and then, would fill the API server's store.
const WINDOW: Duration = Duration::from_secs(600);
const MOST: u32 = 5;

/// Sends Events in the operator's name.
pub(crate) struct EventRecorder {
    client: Client,
    reporter: Reporter,
    sent: Mutex<Sent>,
}

/// The Events of the present window: how many of each.
struct Sent {
    since: Instant,
    events: HashMap<u64, u32>,
}

impl Sent {
    /// Counts an Event; false if it was sent often enough.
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
    /// A recorder for the operator called `identity`.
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

    /// Sends Events about a cluster.
    pub(crate) async fn publish(&self, cluster: &EtcdCluster, events: &[Event]) {
        // A recorder that is kept counts a reason that repeats, and drops what the next one says: the
        // second mistake in a spec, the second pod that is replaced. Only changes come here anyway.
        let recorder = || Recorder::new(self.client.clone(), self.reporter.clone());
        for event in events {
            if !self.is_wanted((cluster.uid(), &event.reason, &event.note)) {
                continue;
            }
            if let Err(error) = recorder().publish(event, &cluster.object_ref(&())).await {
                tracing::debug!(error = error_message(&error), "cannot publish an event");
            }
        }
    }
}

/// An Event about the EtcdCluster.
pub(crate) fn event(type_: EventType, reason: Reason, note: &str) -> Event {
    debug_assert!(reason.places().contains(&Place::OperatorEvent), "{reason} in an Event");
    named_event(type_, reason.name(), note)
}

/// An Event with the reason of a condition, which is from the same table.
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
    use muster_api::cluster::EtcdClusterSpec;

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
