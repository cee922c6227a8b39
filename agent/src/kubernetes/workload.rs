//! Reads and watches the StatefulSet that owns this pod, and reads the EtcdCluster that owns the StatefulSet.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use futures::StreamExt;
use k8s_openapi::api::core::v1::ObjectReference;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::api::DynamicObject;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Resource, ResourceExt};
use muster_api::crd::chart::is_of_chart;
use muster_api::crd::cluster::is_etcd_cluster;
use muster_api::crd::compaction::EarlyCompaction;
use muster_api::crd::defragmentation::Defragmentation;
use muster_api::crd::leader_change::LeaderChange;
use muster_api::crd::sick_member::SickMemberPolicy;
use muster_api::crd::slow_disk::SlowDiskPolicy;
use muster_api::protocol::declared_users;
use muster_api::protocol::rollback::record as rollback;
use muster_api::protocol::transport::PeerListener;
use muster_api::protocol::workload::{self, AuthWish, wanted_seats};
use muster_api::reasons::cure::Installer;
use muster_api::values::version::MinorVersion;
use muster_membership::{ClusterId, Order, Published, Wanted, Workload};
use tokio::sync::watch;

use super::stateful_set::SeatSet;
use super::{Kubernetes, cluster, replacement};
use crate::net::backoff::Backoff;
use crate::process::runtime::{lock, send_change};

/// The initial and maximum backoff before a failed watch is restarted. Jitter can double them.
const MIN_BACKOFF: Duration = Duration::from_millis(150);
const MAX_BACKOFF: Duration = Duration::from_secs(6);
/// How long the read of this pod may delay a watch event.
const POD_TIMEOUT: Duration = Duration::from_secs(1);

/// What the StatefulSet showed at the last read or watch event.
#[derive(Debug, Clone, Default)]
pub(crate) struct Settings {
    pub(crate) installer: Installer,
    pub(crate) leader_change: LeaderChange,
    pub(crate) replicas: Option<u32>,
    /// The operator's request to confirm the member list.
    pub(crate) question: Option<String>,
    /// The listener that the operator wants peer URLs to point to.
    pub(crate) peer_listener: Option<PeerListener>,
    /// The requested state of etcd authentication.
    pub(crate) auth: AuthWish,
    /// The digest of the declared users.
    pub(crate) users: Option<String>,
    /// The target version of a requested downgrade.
    pub(crate) downgrade: Option<MinorVersion>,
    /// Whether members without a seat must be removed.
    pub(crate) retires: bool,
    /// Whether there is a member replacement order.
    pub(crate) has_order: bool,
    /// Whether a rollback is announced.
    pub(crate) has_rollback: bool,
    pub(crate) early_compaction: EarlyCompaction,
    pub(crate) defragmentation: Defragmentation,
    pub(crate) slow_disk_policy: SlowDiskPolicy,
    pub(crate) sick_member_policy: SickMemberPolicy,
    /// Whether a rollout is in progress.
    pub(crate) rolls: bool,
    /// Whether Kubernetes' own rollout has yet to replace this pod.
    pub(crate) awaits_rollout: bool,
    /// See [`SeatSet::size_limit`].
    pub(crate) size_limit: Option<u64>,
}

/// Reads the StatefulSet that owns this pod. The getters return cached values from the last read or watch event.
#[derive(Debug)]
pub(crate) struct WorkloadReader {
    api: Kubernetes,
    /// The StatefulSet that owns this pod, by UID, as last read from the pod.
    owner: Mutex<Option<String>>,
    /// The revision of this pod's template, once the pod has been read.
    revision: OnceLock<String>,
    /// The EtcdCluster that owns the StatefulSet, if there is one.
    cluster: watch::Sender<Option<String>>,
    /// The EtcdCluster, or else the StatefulSet.
    subject: watch::Sender<Option<ObjectReference>>,
    settings: watch::Sender<Arc<Settings>>,
}

impl WorkloadReader {
    pub(crate) fn new(api: Kubernetes) -> Self {
        Self {
            api,
            owner: Mutex::default(),
            revision: OnceLock::new(),
            cluster: watch::Sender::new(None),
            subject: watch::Sender::new(None),
            // Nothing automatic is done until the StatefulSet has been read.
            settings: watch::Sender::new(Arc::new(Settings {
                early_compaction: EarlyCompaction::Disabled,
                defragmentation: Defragmentation::MANUAL,
                slow_disk_policy: SlowDiskPolicy::Report,
                sick_member_policy: SickMemberPolicy::Report,
                ..Settings::default()
            })),
        }
    }

    /// The name of the EtcdCluster, as it becomes known.
    pub(crate) fn cluster(&self) -> watch::Receiver<Option<String>> {
        self.cluster.subscribe()
    }

    /// Whether the etcd chart runs this cluster.
    pub(crate) fn is_of_chart(&self) -> bool {
        self.settings().installer == Installer::Chart
    }

    pub(crate) fn settings(&self) -> Arc<Settings> {
        self.settings.borrow().clone()
    }

    /// The object that Events are about, as it becomes known: the EtcdCluster, or the StatefulSet where there is none.
    pub(crate) fn subject(&self) -> watch::Receiver<Option<ObjectReference>> {
        self.subject.subscribe()
    }

    /// Reads the StatefulSet from the API server. Also reads the pod, unless the StatefulSet is known to own it.
    ///
    /// # Errors
    /// A request failed.
    pub(crate) async fn read(&self) -> Result<Workload, kube::Error> {
        Ok(self.read_with_order().await?.0)
    }

    /// Like [`Self::read`], but also returns the member replacement order from the same response.
    ///
    /// # Errors
    /// A request failed.
    pub(crate) async fn read_with_order(&self) -> Result<(Workload, Option<Order>), kube::Error> {
        let name = self.api.config.names().stateful_set().to_owned();
        let Some(set) = self.api.stateful_sets.get_opt(&name).await? else {
            return Ok((Workload::Missing, None));
        };
        let uid = set.uid().unwrap_or_default();
        self.note(&set);
        if !self.is_owned_by(&uid) {
            self.read_pod().await?;
        }
        Ok(if self.is_owned_by(&uid) {
            (wants(&set), replacement::order(&set))
        } else {
            (Workload::NotMine, None)
        })
    }

    /// Reads this pod's owner and revision.
    async fn read_pod(&self) -> Result<(), kube::Error> {
        let pod = self.api.pods.get_metadata(&self.api.config.pod).await?;
        let is_own = pod.uid().as_deref() == Some(self.api.config.pod_uid.as_str());
        let owner = pod
            .owner_references()
            .iter()
            .find(|o| o.controller == Some(true) && o.kind == "StatefulSet");
        *lock(&self.owner) = if is_own { owner.map(|o| o.uid.clone()) } else { None };
        if is_own && let Some(revision) = pod.labels().get("controller-revision-hash") {
            _ = self.revision.set(revision.clone());
        }
        Ok(())
    }

    /// Watches the StatefulSet and sends each change to `hint`. A hint triggers a fresh read, but never a membership
    /// change.
    pub(crate) async fn watch(&self, hint: watch::Sender<Option<Workload>>) {
        let name = self.api.config.names().stateful_set().to_owned();
        let scope = watcher::Config::default().fields(&format!("metadata.name={name}"));
        let mut events = std::pin::pin!(watcher(self.api.stateful_sets.clone(), scope));
        let mut backoff = Backoff::with_jitter(MIN_BACKOFF, MAX_BACKOFF);
        // A deletion while the watch is down produces no event. Only an empty relist reveals it.
        let mut listed = false;
        while let Some(event) = events.next().await {
            let set = match event {
                Ok(Event::Init) => {
                    listed = false;
                    continue;
                }
                Ok(Event::InitDone) if listed => continue,
                Ok(Event::InitDone | Event::Delete(_)) => None,
                Ok(Event::Apply(set) | Event::InitApply(set)) => Some(set),
                Err(error) => {
                    tracing::debug!(%error, "the StatefulSet watch failed; restarting it");
                    tokio::time::sleep(backoff.pause()).await;
                    continue;
                }
            };
            backoff.reset();
            listed = set.is_some();
            if set.as_ref().is_some_and(SeatSet::rolls) && self.revision.get().is_none() {
                // After a failure, the pod counts as outdated until the next read.
                _ = tokio::time::timeout(POD_TIMEOUT, self.read_pod()).await;
            }
            match &set {
                Some(set) => self.note(set),
                // A recreated StatefulSet will specify its own listener.
                None => self.settings.send_modify(|it| Arc::make_mut(it).peer_listener = None),
            }
            let next = set.as_ref().map_or(Workload::Missing, wants);
            tracing::trace!(
                ?next,
                version = set.and_then(|set| set.resource_version()),
                "StatefulSet watch event"
            );
            send_change(&hint, Some(next));
        }
    }

    fn is_owned_by(&self, uid: &str) -> bool {
        lock(&self.owner).as_deref() == Some(uid)
    }

    fn note(&self, set: &SeatSet) {
        let name = cluster_of(set).map(|o| o.name.clone());
        let revision = self.revision.get().map_or("", String::as_str);
        let is_replaced = |seat: u32| set.replaces(seat, revision);
        self.settings.send_replace(Arc::new(Settings {
            installer: match name {
                Some(_) => Installer::Operator,
                None if is_of_chart(set) => Installer::Chart,
                None => Installer::Manifest,
            },
            leader_change: LeaderChange::of(set),
            replicas: Some(workload::replicas(set)),
            question: workload::question(set).map(str::to_owned),
            peer_listener: workload::peer_listener(set),
            auth: workload::auth(set),
            users: set.annotations().get(declared_users::ANNOTATION).cloned(),
            downgrade: workload::downgrade(set),
            retires: workload::retires(set),
            has_order: replacement::order(set).is_some(),
            has_rollback: set.annotations().contains_key(rollback::HINT),
            early_compaction: EarlyCompaction::of(set),
            // The copy of an ephemeral database would count against the pod's limits, and an evicted pod loses its data.
            defragmentation: if set.size_limit().is_some() {
                Defragmentation::MANUAL
            } else {
                Defragmentation::of(set)
            },
            slow_disk_policy: SlowDiskPolicy::of(set),
            sick_member_policy: SickMemberPolicy::of(set),
            rolls: set.rolls(),
            awaits_rollout: set.rolls() && self.api.config.seat().is_ok_and(is_replaced),
            size_limit: set.size_limit(),
        }));
        send_change(&self.cluster, name);
        send_change(&self.subject, Some(subject(set)));
    }

    /// Reads the cluster ID from the EtcdCluster's status. `None` if there is no EtcdCluster or no ID.
    ///
    /// # Errors
    /// The request failed, or the status cannot be decoded.
    pub(crate) async fn status_cluster(&self) -> Result<Option<ClusterId>, kube::Error> {
        match self.read_cluster().await? {
            Some(found) => cluster::id(&found),
            None => Ok(None),
        }
    }

    /// Reads the members from the EtcdCluster's status. `None` if there is no EtcdCluster.
    ///
    /// # Errors
    /// The request failed, or the status cannot be decoded.
    pub(crate) async fn published(&self) -> Result<Option<Published>, kube::Error> {
        let names = self.api.config.names();
        let found = self.read_cluster().await?;
        found.map(|found| cluster::published(&found, &names)).transpose()
    }

    /// Reads the EtcdCluster that owns the StatefulSet, if one does.
    async fn read_cluster(&self) -> Result<Option<DynamicObject>, kube::Error> {
        let name = self.cluster.borrow().clone();
        match name {
            Some(name) => self.api.clusters.get_opt(&name).await,
            None => Ok(None),
        }
    }
}

fn cluster_of(set: &SeatSet) -> Option<&OwnerReference> {
    set.owner_references()
        .iter()
        .find(|o| o.controller == Some(true) && is_etcd_cluster(o))
}

/// A reference by UID, without which `kubectl describe` does not find the Events.
fn subject(set: &SeatSet) -> ObjectReference {
    let Some(owner) = cluster_of(set) else {
        return ObjectReference {
            resource_version: None,
            ..set.object_ref(&())
        };
    };
    ObjectReference {
        api_version: Some(owner.api_version.clone()),
        kind: Some(owner.kind.clone()),
        name: Some(owner.name.clone()),
        namespace: set.namespace(),
        uid: Some(owner.uid.clone()),
        ..ObjectReference::default()
    }
}

fn wants(set: &SeatSet) -> Workload {
    if set.metadata.deletion_timestamp.is_some() {
        return Workload::Deleting;
    }
    let start = set.spec.ordinals.as_ref().and_then(|ordinals| ordinals.start);
    if start.is_some_and(|start| start != 0) {
        // Seats start at 0, so a StatefulSet with another first ordinal does not show which are wanted.
        return Workload::NotMine;
    }
    Workload::Wants(Wanted(wanted_seats(set)))
}

#[cfg(test)]
mod tests {
    use hyper::Response;
    use kube::client::Body;
    use muster_api::protocol::workload::{SHRINK, SHRINK_GENERATION};

    use super::*;
    use crate::kubernetes::mock_api::{MockApi, config, pair};

    /// The StatefulSet as the API server returns it.
    fn stored(replicas: i32, shrink: Option<&str>) -> serde_json::Value {
        serde_json::json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": {"name": "c", "annotations": shrink.map(|s| serde_json::json!({SHRINK: s}))},
            "spec": {"replicas": replicas, "selector": {}, "serviceName": "c-peer", "template": {}},
        })
    }

    fn set(replicas: i32, shrink: Option<&str>) -> SeatSet {
        serde_json::from_value(stored(replicas, shrink)).unwrap()
    }

    #[test]
    fn a_target_counts_only_for_the_replicas_that_it_was_made_for() {
        assert_eq!(wants(&set(5, Some("5->3"))), Workload::Wants(Wanted(3)));
        assert_eq!(wants(&set(4, Some("5->3"))), Workload::Wants(Wanted(4)));
        assert_eq!(wants(&set(5, Some("nonsense"))), Workload::Wants(Wanted(5)));
        let mut again = set(5, Some("5->3"));
        again.metadata.generation = Some(10);
        let annotations = again.metadata.annotations.as_mut().unwrap();
        annotations.insert(SHRINK_GENERATION.into(), "8".into());
        assert_eq!(wants(&again), Workload::Wants(Wanted(5)));
    }

    #[test]
    fn events_are_about_the_etcd_cluster_or_else_the_stateful_set() {
        let mut set = set(3, None);
        set.metadata.uid = Some("s".into());
        set.metadata.namespace = Some("ns".into());
        let told = |set: &SeatSet| {
            let about = subject(set);
            (about.api_version, about.kind, about.name, about.namespace, about.uid)
        };
        let expected =
            |api: &str, kind: &str, uid: &str| [api, kind, "c", "ns", uid].map(|text| Some(text.to_owned())).into();
        assert_eq!(told(&set), expected("apps/v1", "StatefulSet", "s"));
        set.metadata.owner_references = Some(vec![OwnerReference {
            api_version: "etcd.etcd.io/v1alpha1".into(),
            kind: "EtcdCluster".into(),
            name: "c".into(),
            uid: "e".into(),
            controller: Some(true),
            block_owner_deletion: None,
        }]);
        assert_eq!(told(&set), expected("etcd.etcd.io/v1alpha1", "EtcdCluster", "e"));
    }

    #[test]
    fn a_stateful_set_with_a_nonzero_first_ordinal_is_ignored() {
        let mut odd = set(3, None);
        odd.spec.ordinals = Some(k8s_openapi::api::apps::v1::StatefulSetOrdinals { start: Some(2) });
        assert_eq!(wants(&odd), Workload::NotMine);
    }

    /// Responds to the next request with `body`, and returns the request's URI.
    async fn answer(server: &mut MockApi, status: u16, body: serde_json::Value) -> String {
        let (request, send) = server.next_request().await.unwrap();
        let answer = Response::builder()
            .status(status)
            .body(Body::from(body.to_string().into_bytes()));
        send.send_response(answer.unwrap());
        request.uri().to_string()
    }

    fn listed(sets: &[serde_json::Value]) -> serde_json::Value {
        serde_json::json!({
            "kind": "StatefulSetList", "apiVersion": "apps/v1", "metadata": {"resourceVersion": "7"}, "items": sets,
        })
    }

    #[tokio::test(start_paused = true)]
    async fn an_empty_relist_means_the_stateful_set_is_missing() {
        let (client, mut server) = pair();
        let reader = Arc::new(WorkloadReader::new(Kubernetes::new(client, &config())));
        let (sender, mut hint) = watch::channel(None);
        let watching = tokio::spawn(async move { reader.watch(sender).await });
        answer(&mut server, 200, listed(&[stored(3, None)])).await;
        let wants = hint.wait_for(Option::is_some).await.unwrap().unwrap();
        assert_eq!(wants, Workload::Wants(Wanted(3)));
        // The watch's resource version has expired, and the StatefulSet is deleted before the relist.
        let gone = serde_json::json!({
            "type": "ERROR", "object": {"kind": "Status", "apiVersion": "v1", "metadata": {}, "code": 410,
                "status": "Failure", "reason": "Expired", "message": "too old resource version"},
        });
        assert!(answer(&mut server, 200, gone).await.contains("watch="));
        answer(&mut server, 200, listed(&[])).await;
        assert!(answer(&mut server, 200, serde_json::json!({})).await.contains("watch="));
        assert_eq!(*hint.borrow_and_update(), Some(Workload::Missing));
        watching.abort();
    }
}
