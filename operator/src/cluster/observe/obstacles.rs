//! The obstacles that keep wanted pods from running. Client required: Events are read only of objects that something
//! is wrong with and that do not say what.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Event, Pod};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt};
use muster_api::Reason;
use muster_api::cluster::EtcdCluster;
use muster_api::names::Names;
use muster_api::workload::replicas;

use super::ClaimView;
use crate::k8s::conditions::{READY, previous};
use crate::k8s::diagnose::{Obstacle, event, pod};
use crate::k8s::error::{named, said};

#[cfg(test)]
mod tests;

/// Age at which a pod should have a volume and a sandbox.
const SET_UP: SignedDuration = SignedDuration::from_secs(4);
/// Longest wait for Events: without them a sentence is poorer, and nothing else.
const PATIENCE: Duration = Duration::from_secs(3);
/// The number of Events that are read of an object. Everybody may write more.
const MOST: u32 = 100;

/// The objects that the obstacles of a cluster are told from.
pub(super) struct Sight<'a> {
    pub(super) cluster: &'a EtcdCluster,
    pub(super) names: &'a Names,
    pub(super) set: &'a StatefulSet,
    pub(super) pods: &'a [Pod],
    pub(super) claims: &'a [ClaimView],
    pub(super) now: Timestamp,
}

/// Reads the obstacles of the seats that the StatefulSet and the EtcdCluster want, by seat.
pub(super) async fn read(client: &Client, namespace: &str, sight: &Sight<'_>) -> BTreeMap<u32, Obstacle> {
    let events = Events::new(client, namespace, named(sight.cluster));
    let wanted = replicas(sight.set).min(sight.cluster.spec.size.max(0) as u32);
    let pod = |seat: u32| sight.pods.iter().find(|pod| pod.name_any() == sight.names.pod(seat));
    let missing = (0..wanted).any(|seat| pod(seat).is_none());
    let refusals = if missing {
        events.of(sight.set.uid()).await
    } else {
        Vec::new()
    };
    let (events, refusals) = (&events, &refusals);
    let found = join_all((0..wanted).map(|seat| async move {
        match pod(seat) {
            Some(pod) => sight.of_pod(events, seat, pod).await,
            None => event::not_created(refusals, &sight.names.pod(seat), sight.whole_until(), sight.now),
        }
    }));
    let found = (0..wanted).zip(found.await);
    found.filter_map(|(seat, obstacle)| Some((seat, obstacle?))).collect()
}

impl Sight<'_> {
    async fn of_pod(&self, events: &Events, seat: u32, pod: &Pod) -> Option<Obstacle> {
        let claim = self.claims.iter().find(|claim| claim.seat == seat && !claim.bound);
        match pod.metadata.deletion_timestamp {
            Some(_) => pod::stuck(pod, self.now),
            None if pod::is_ready(pod) => None,
            None => of_pod(events, pod, claim, self.now).await,
        }
    }

    /// The time at which the cluster was whole last, as far as its status tells.
    fn whole_until(&self) -> Option<Timestamp> {
        let ready = previous(self.cluster, READY)?;
        Some(match ready.status.as_str() {
            "True" => self.now,
            _ => ready.last_transition_time.0,
        })
    }
}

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

/// Reads the obstacle of a pod that is not ready. `claim` is its volume claim, if that has no volume.
async fn of_pod(events: &Events, pod: &Pod, claim: Option<&ClaimView>, now: Timestamp) -> Option<Obstacle> {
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
        let unprovisioned = match claim {
            Some(claim) => {
                let events = events.of(Some(claim.uid.clone())).await;
                event::not_provisioned(&events, &claim.name, now)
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

fn is_new(object: &impl ResourceExt, now: Timestamp) -> bool {
    let created = object.creation_timestamp();
    created.is_some_and(|created| now.duration_since(created.0) < SET_UP)
}

/// The Events of the cluster's namespace.
pub(super) struct Events {
    api: Api<Event>,
    /// The cluster's name, for logs.
    cluster: String,
}

impl Events {
    pub(super) fn new(client: &Client, namespace: &str, cluster: String) -> Self {
        Self {
            api: Api::namespaced(client.clone(), namespace),
            cluster,
        }
    }

    /// Reads the Events of an object. One of progress ends what an earlier one tells of, so all types are read.
    pub(super) async fn of(&self, uid: Option<String>) -> Vec<Event> {
        let Some(uid) = uid else { return Vec::new() };
        let of_object = ListParams::default()
            .fields(&format!("involvedObject.uid={uid}"))
            .limit(MOST);
        let problem = match tokio::time::timeout(PATIENCE, self.api.list(&of_object)).await {
            Ok(Ok(events)) => return events.items,
            Ok(Err(error)) => said(&error),
            Err(_) => "no answer in time".to_owned(),
        };
        tracing::debug!(cluster = self.cluster, problem, "Events cannot be read");
        Vec::new()
    }
}
