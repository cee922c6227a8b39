//! Reads the inputs of a reconciliation from the API server, never from the cache.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::{Api, Client, Resource, ResourceExt};
use muster_api::Reason;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::status::{EtcdClusterStatus, SeatStatus};
use muster_api::protocol::names::{Names, selector_text};

pub(crate) use self::pvcs::PvcView;
pub(crate) use self::pvcs::VolumeView;
use crate::k8s::decode;
use crate::k8s::diagnose::absence::Absence;
use crate::k8s::diagnose::silence::{Silence, silence};
use crate::k8s::diagnose::{self, Obstacle};
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::ownership::{self, has_v1_labels};
use crate::k8s::read::{get, list, namespaced};

mod admission;
pub(crate) mod birth_record;
pub(crate) mod format_v1;
pub(crate) mod members;
mod obstacles;
mod own;
pub(crate) mod pvcs;
mod revision;
pub(crate) mod stateful_set;
pub(crate) mod volumes;

/// The time within which the kubelet renews an agent's token: 80% of its hour, and the next sync of the pod.
const TOKEN_RENEWAL: SignedDuration = SignedDuration::from_mins(50);
/// By how much the creation times from different API servers may disagree.
const CLOCK_SLACK: SignedDuration = SignedDuration::from_secs(1);

/// A cluster's objects as they were read.
#[derive(Debug, Clone)]
pub(crate) struct ObservedCluster {
    pub(crate) cluster: EtcdCluster,
    /// The StatefulSet with the cluster's name, whatever owns it.
    pub(crate) set: Option<StatefulSet>,
    /// The birth record with the cluster's name, whatever owns it.
    pub(crate) record: Option<ConfigMap>,
    /// Sorted by seat.
    pub(crate) pods: Vec<PodView>,
    /// The PVCs with the cluster label, and the unlabelled PVCs of scheduled pods. Those of all seats if the StatefulSet or
    /// the birth record is missing, or the StatefulSet is of format version 1.
    pub(crate) pvcs: Vec<PvcView>,
    /// The ControllerRevision of pods that have outlived their StatefulSet, or that of the operator's pod template if
    /// another writer has changed the template since.
    pub(crate) revision: Option<ControllerRevision>,
    /// What keeps pods from running, by seat.
    pub(crate) obstacles: BTreeMap<u32, Obstacle>,
    /// Whether the pods are selected by the labels of format version 1; see [`format_v1`].
    pub(crate) legacy_selector: bool,
}

/// The parts of a seat's pod that the operator uses.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PodView {
    pub(crate) name: String,
    pub(crate) seat: u32,
    pub(crate) uid: String,
    pub(crate) created: Option<Timestamp>,
    /// Whether the agent's token may name a deleted ServiceAccount. It is not read with the pod: the cache fills it in.
    pub(crate) stale_token: bool,
    /// Whether the pod's `Ready` condition is true.
    pub(crate) ready: bool,
    /// When the pod became unready.
    pub(crate) unready_since: Option<Timestamp>,
    /// Since when the pod's agent has been unable to report, and why.
    pub(crate) silence: Option<Silence>,
    /// The sign that the pod has lost its node.
    pub(crate) absence: Option<Absence>,
    pub(crate) terminating: bool,
    /// Whether the pod has no controller.
    pub(crate) orphaned: bool,
    /// The name of the ControllerRevision that the pod was created from.
    pub(crate) revision: Option<String>,
    pub(crate) node: Option<String>,
    /// The zone of the node. It is not read with the pod: the cache fills it in.
    pub(crate) zone: Option<Zone>,
}

/// The zone of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Zone {
    pub(crate) name: Arc<str>,
    /// The number of zones that have nodes.
    pub(crate) among: usize,
}

impl ObservedCluster {
    /// Whether the cluster may have a running member.
    pub(crate) fn is_running(&self) -> bool {
        self.pods.iter().any(PodView::may_run)
    }

    /// Whether the API server may reject an agent. No watch reports the end of that.
    pub(crate) fn has_stale_tokens(&self) -> bool {
        self.pods.iter().any(|pod| pod.stale_token)
    }

    /// The stored status, including the agents' fields; empty if there is none yet.
    pub(crate) fn published(&self) -> EtcdClusterStatus {
        self.cluster.status.clone().unwrap_or_default()
    }
}

/// Reads a cluster's objects. Returns `None` if the EtcdCluster does not exist or is being deleted.
///
/// # Errors
/// A request failed, or this release cannot decode the EtcdCluster.
pub(crate) async fn observe(
    client: &Client,
    namespace: &str,
    name: &str,
) -> Result<Option<ObservedCluster>, ReconcileError> {
    let names = Names::new(name);
    let clusters = decode::clusters(client, namespace);
    let sets = namespaced::<StatefulSet>(client, namespace);
    let records = namespaced::<ConfigMap>(client, namespace);
    let pods = namespaced::<Pod>(client, namespace);
    let selected = names.selector_text();
    let record = names.birth_record();
    let (cluster, set, record, found) = futures::try_join!(
        get(&clusters, name, "EtcdCluster"),
        get(&sets, names.stateful_set(), "StatefulSet"),
        get(&records, &record, "birth record"),
        list(&pods, Some(&selected), "pods", |pod| seen(&names, pod)),
    )?;
    let Some(cluster) = cluster.filter(|cluster| cluster.meta().deletion_timestamp.is_none()) else {
        return Ok(None);
    };
    let cluster = decode::read(cluster)?;
    let has_selector = set.as_ref().is_some_and(|set| format_v1::has_selector(set, &names));
    let was_legacy = has_selector || is_legacy(record.as_ref(), &names);
    // If the StatefulSet is missing, its pods of format version 1 may still run.
    let (found, legacy_selector) = if has_selector || (was_legacy && set.is_none()) {
        with_legacy_pods(&pods, &names, found, has_selector).await?
    } else {
        (found, false)
    };
    let (mut pods, found): (Vec<PodView>, Vec<Pod>) = found.into_iter().unzip();
    pods.sort_by_key(|pod| pod.seat);
    let all = set.is_none() || record.is_none();
    let mut pvcs = if all || cluster.spec.storage.ephemeral.is_none() {
        pvcs::read(client, namespace, &names, &pods, all || has_selector, was_legacy).await?
    } else {
        Vec::new()
    };
    volumes::read(client, &cluster, set.as_ref(), &mut pvcs).await?;
    let revision = revision::read(client, namespace, set.as_ref(), &pods).await?;
    let obstacles = match &set {
        Some(set) => {
            let sight = obstacles::ObstacleInput {
                cluster: &cluster,
                names: &names,
                set,
                pods: &found,
                pvcs: &pvcs,
                now: Timestamp::now(),
            };
            obstacles::read(client, namespace, &sight).await
        }
        None => BTreeMap::new(),
    };
    Ok(Some(ObservedCluster {
        cluster,
        set,
        record,
        pods,
        pvcs,
        revision,
        obstacles,
        legacy_selector,
    }))
}

/// Whether the birth record has the labels of format version 1.
fn is_legacy(record: Option<&ConfigMap>, names: &Names) -> bool {
    record.is_some_and(|record| has_v1_labels(&record.metadata, names))
}

/// Adds the pods that have only the labels of format version 1. Returns all pods, and whether they need that selector.
async fn with_legacy_pods(
    api: &Api<Lenient<Pod>>,
    names: &Names,
    mut pods: Vec<(PodView, Pod)>,
    has_selector: bool,
) -> Result<(Vec<(PodView, Pod)>, bool), ReconcileError> {
    let selected = selector_text(&names.legacy_labels());
    let mut listed = list(api, Some(&selected), "pods", |pod| seen(names, pod)).await?;
    listed.retain(|(view, _)| pods.iter().all(|(known, _)| known.seat != view.seat));
    let needs_selector = has_selector || listed.iter().any(|(view, _)| !view.terminating);
    pods.extend(listed);
    Ok((pods, needs_selector))
}

/// The view of a seat's pod, and the pod without the large fields that the diagnosis of obstacles does not need.
fn seen(names: &Names, mut pod: Pod) -> Option<(PodView, Pod)> {
    let view = PodView::of(names, &pod)?;
    pod.spec = None;
    pod.metadata.annotations = None;
    pod.metadata.managed_fields = None;
    Some((view, pod))
}

/// Whether the pod has no controller, or a present or earlier StatefulSet with the cluster's name controls it. Labels
/// alone do not make a pod a seat.
fn is_of_set(names: &Names, pod: &Pod) -> bool {
    let controller = ownership::controller(&pod.metadata);
    controller.is_none_or(|owner| ownership::is_stateful_set(owner, names.stateful_set()))
}

/// The seats whose pods are ready and not terminating.
pub(crate) fn ready_seats(pods: &[PodView]) -> BTreeSet<u32> {
    let ready = pods.iter().filter(|pod| pod.ready && !pod.terminating);
    ready.map(|pod| pod.seat).collect()
}

impl PodView {
    /// Whether the pod has a node, so that its member may be running.
    pub(crate) fn may_run(&self) -> bool {
        self.ready || self.node.is_some()
    }

    /// Sets [`Self::stale_token`] from the creation time of the agents' ServiceAccount.
    pub(crate) fn check_token(&mut self, account: Option<Timestamp>, now: Timestamp) {
        let account = account.filter(|account| self.may_run() && now.duration_since(*account) < TOKEN_RENEWAL);
        let times = account.zip(self.created);
        self.stale_token = times.is_some_and(|(account, pod)| account.duration_since(pod) > CLOCK_SLACK);
    }

    /// The seat's entry, unless an earlier pod wrote it.
    pub(crate) fn entry<'a>(&self, status: &'a EtcdClusterStatus) -> Option<&'a SeatStatus> {
        let is_own = |it: &&SeatStatus| it.name == self.name && it.pod_uid.as_ref().is_none_or(|uid| *uid == self.uid);
        status.seats.iter().find(is_own)
    }

    /// Whether the pod's agent last reported a hung disk. Such a pod stays ready until etcd has to write.
    pub(crate) fn disk_hangs(&self, status: &EtcdClusterStatus) -> bool {
        self.entry(status)
            .is_some_and(|seat| seat.reason == Reason::DiskStalled.name())
    }

    /// Returns `None` if the pod does not belong to a seat.
    pub(crate) fn of(names: &Names, pod: &Pod) -> Option<Self> {
        let name = pod.name_any();
        Some(Self {
            seat: names.seat_of_pod(&name).filter(|_| is_of_set(names, pod))?,
            uid: pod.uid()?,
            created: pod.creation_timestamp().map(|time| time.0),
            stale_token: false,
            ready: diagnose::pod::is_ready(pod),
            unready_since: diagnose::pod::unready_since(pod),
            silence: silence(pod),
            absence: Absence::of(pod),
            terminating: pod.meta().deletion_timestamp.is_some(),
            orphaned: ownership::controller(&pod.metadata).is_none(),
            revision: pod.labels().get("controller-revision-hash").cloned(),
            node: pod.spec.as_ref().and_then(|spec| spec.node_name.clone()),
            zone: None,
            name,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pod_of_another_controller_is_no_seat_whatever_its_labels_say() {
        let of = |kind: &str, name: &str| {
            let (group, kind) = kind.split_once('/').unwrap_or(("apps", kind));
            let owner = json!({
                "apiVersion": format!("{group}/v1"), "kind": kind, "name": name, "uid": "1", "controller": true,
            });
            let labels = Names::new("db").pod_labels();
            let pod = json!({ "metadata": { "name": "db-0", "labels": labels, "ownerReferences": [owner] } });
            is_of_set(&Names::new("db"), &serde_json::from_value(pod).unwrap())
        };
        assert!(of("StatefulSet", "db"));
        assert!(!of("StatefulSet", "other"));
        assert!(!of("apps.example.com/StatefulSet", "db"));
        assert!(!of("ReplicaSet", "db"));
        assert!(is_of_set(&Names::new("db"), &Pod::default()), "an orphan is taken over");
    }
}
