//! Finds the obstacle of a pod or a Job, reading Events only if its status does not explain it.

use std::time::Duration;

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Event, Pod};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt};
use muster_api::Reason;

use crate::k8s::diagnose::{Obstacle, event, pod};
use crate::k8s::error::{error_message, named};

/// Age at which a pod should have a volume and a sandbox.
pub(crate) const SET_UP: SignedDuration = SignedDuration::from_secs(4);

/// Longest wait for Events: without them a sentence is poorer, and nothing else.
pub(crate) const PATIENCE: Duration = Duration::from_secs(3);

/// The number of Events that are read of an object. Everybody may write more.
pub(crate) const MOST: u32 = 100;

/// Reads the obstacle that keeps a Job from having a pod, or its newest pod from running.
pub(crate) async fn of_job(
    client: &Client,
    namespace: &str,
    job: &Job,
    newest: Option<&Pod>,
    now: Timestamp,
) -> Option<Obstacle> {
    let events = Events::new(client, namespace, named(job));
    match newest {
        Some(pod) => of_pod(&events, pod, None, now).await,
        None if is_new(job, now) => None,
        None => event::no_pod_of_job(&events.of(job.uid()).await),
    }
}

/// Reads the obstacle of a pod that is not ready. `pvc` is the name and UID of its PVC, if that is unbound.
pub(crate) async fn of_pod(events: &Events, pod: &Pod, pvc: Option<(&str, &str)>, now: Timestamp) -> Option<Obstacle> {
    let told = pod::obstacle(pod, now);
    match &told {
        Some(image) if pod::lacks_cause(image) => {
            return event::not_pulled(&events.of(pod.uid()).await).or(told);
        }
        Some(other) if other.reason != Reason::Unschedulable => return told,
        None if !pod::waits(pod) || is_new(pod, now) => return None,
        _ => {}
    }
    let being_set_up = pod::is_being_set_up(pod);
    if being_set_up {
        // Without its volume a pod gets no node, and the scheduler does not know why it has none.
        let unprovisioned = match pvc {
            Some((name, uid)) => {
                let events = events.of(Some(uid.to_owned())).await;
                event::not_provisioned(&events, name, now)
            }
            None => None,
        };
        if let Some(obstacle) = unprovisioned.or(told) {
            return Some(obstacle);
        }
    }
    let events = events.of(pod.uid()).await;
    let not_set_up = || event::not_set_up(&events, now).filter(|_| being_set_up);
    event::not_pulled(&events).or_else(not_set_up)
}

pub(crate) fn is_new(object: &impl ResourceExt, now: Timestamp) -> bool {
    let created = object.creation_timestamp();
    created.is_some_and(|created| now.duration_since(created.0) < SET_UP)
}

/// The Events of the cluster's namespace.
pub(crate) struct Events {
    api: Api<Event>,
    /// The cluster's name, for logs.
    cluster: String,
}

impl Events {
    pub(crate) fn new(client: &Client, namespace: &str, cluster: String) -> Self {
        Self {
            api: Api::namespaced(client.clone(), namespace),
            cluster,
        }
    }

    /// Reads the Events of an object. One of progress ends what an earlier one tells of, so all types are read.
    pub(crate) async fn of(&self, uid: Option<String>) -> Vec<Event> {
        let Some(uid) = uid else { return Vec::new() };
        let of_object = ListParams::default()
            .fields(&format!("involvedObject.uid={uid}"))
            .limit(MOST);
        let problem = match tokio::time::timeout(PATIENCE, self.api.list(&of_object)).await {
            Ok(Ok(events)) => return events.items,
            Ok(Err(error)) => error_message(&error),
            Err(_) => "no answer in time".to_owned(),
        };
        tracing::debug!(cluster = self.cluster, problem, "Events cannot be read");
        Vec::new()
    }
}
