//! Finds the obstacle of a pod or a Job, reading Events only if its status does not explain it.

use std::time::Duration;

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Event, Pod};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt};
use muster_api::Reason;

use crate::k8s::diagnose::{Obstacle, event, pod};
use crate::k8s::error::error_message;

/// The age by which a pod should have its volume and its sandbox.
pub(crate) const SET_UP: SignedDuration = SignedDuration::from_secs(4);

/// The timeout for listing Events. Without them, a message only has less detail.
pub(crate) const EVENTS_TIMEOUT: Duration = Duration::from_secs(3);

/// The maximum number of Events read per object. Anyone who can create Events can add any number.
pub(crate) const MOST: u32 = 100;

/// Finds the obstacle that keeps a Job from creating a pod, or its newest pod from running.
pub(crate) async fn of_job(events: &Events, job: &Job, newest: Option<&Pod>, now: Timestamp) -> Option<Obstacle> {
    match newest {
        Some(pod) => of_pod(events, pod, None, now).await,
        None if is_new(job, now) => None,
        None => event::no_pod_of_job(&events.of(job.uid()).await),
    }
}

/// Finds the obstacle of a pod that is not ready. `pvc` is the name and UID of its PVC, if that is unbound.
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
        // A pod with an unbound PVC is unschedulable, but only the PVC's Events say why it is unbound.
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

/// Whether the object is younger than [`SET_UP`].
pub(crate) fn is_new(object: &impl ResourceExt, now: Timestamp) -> bool {
    let created = object.creation_timestamp();
    created.is_some_and(|created| now.duration_since(created.0) < SET_UP)
}

/// Reads the Events of one namespace.
pub(crate) struct Events {
    api: Api<Event>,
    /// The name of the cluster or Job, for logs.
    cluster: String,
}

impl Events {
    pub(crate) fn new(client: &Client, namespace: &str, cluster: String) -> Self {
        Self {
            api: Api::namespaced(client.clone(), namespace),
            cluster,
        }
    }

    /// Lists the Events of the object with this UID; returns none if the request fails. Normal Events are included,
    /// because later progress supersedes an earlier failure.
    pub(crate) async fn of(&self, uid: Option<String>) -> Vec<Event> {
        let Some(uid) = uid else { return Vec::new() };
        let of_object = ListParams::default()
            .fields(&format!("involvedObject.uid={uid}"))
            .limit(MOST);
        let problem = match tokio::time::timeout(EVENTS_TIMEOUT, self.api.list(&of_object)).await {
            Ok(Ok(events)) => return events.items,
            Ok(Err(error)) => error_message(&error),
            Err(_) => "request timed out".to_owned(),
        };
        tracing::debug!(cluster = self.cluster, problem, "cannot read Events");
        Vec::new()
    }
}
