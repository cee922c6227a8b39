//! Reads and patches a cluster's Kubernetes objects.
//!
//! Only a few fields of the spec are decoded, so that the plugin can also inspect clusters of other releases.

mod suggestion;

use std::collections::BTreeMap;
use std::fmt::Debug;

use anyhow::{Result, anyhow, bail};
use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Container, Event, PersistentVolumeClaim, Pod, PodCondition};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::jiff::Timestamp;
use kube::api::{ApiResource, DynamicObject, ListParams, Patch, PatchParams};
use kube::core::object::Object;
use kube::{Api, Resource, ResourceExt};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::chart::is_of_chart;
use muster_api::crd::compaction::EarlyCompaction;
use muster_api::crd::inherited::InheritedMetadata;
use muster_api::protocol::names::{CLUSTER_LABEL, selector_text};
use muster_api::values::flags::limits::QUOTA;
use muster_api::{EtcdCluster, EtcdClusterStatus, Names, quantity};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::kubernetes::{ApiAccess, ask, is_missing};
use crate::pod::ETCD;
use crate::text::UNKNOWN;

/// The fields of the spec that commands use.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct SpecPart {
    /// Whether this stands for a release of the etcd chart, which has no EtcdCluster.
    #[serde(skip)]
    pub(crate) is_release: bool,
    pub(crate) size: i32,
    pub(crate) paused: bool,
    pub(crate) version: Option<String>,
    pub(crate) image: Option<String>,
    pub(crate) etcd_options: Vec<String>,
    pub(crate) early_compaction: Option<EarlyCompaction>,
    pub(crate) storage: StoragePart,
    pub(crate) bootstrap: Option<BootstrapPart>,
    pub(crate) pod_template: Option<PodTemplatePart>,
    pub(crate) network: Option<NetworkPart>,
    pub(crate) users: Vec<UserPart>,
    pub(crate) inherited_metadata: InheritedMetadata,
}

/// The part of an entry of `spec.users` that commands use.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct UserPart {
    pub(crate) name: String,
    #[serde(default)]
    pub(crate) permissions: Vec<PermissionPart>,
}

/// A user's permission for a key or a prefix.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct PermissionPart {
    pub(crate) key: Option<String>,
    pub(crate) prefix: Option<String>,
    access: String,
}

impl PermissionPart {
    /// Whether the user may put and delete.
    pub(crate) fn allows_writes(&self) -> bool {
        matches!(self.access.as_str(), "Write" | "ReadWrite")
    }
}

impl SpecPart {
    /// The number of wanted seats.
    pub(crate) fn seats(&self) -> u32 {
        u32::try_from(self.size).unwrap_or_default()
    }

    /// etcd's space quota, in bytes.
    pub(crate) fn quota(&self) -> u64 {
        let field = self.storage.quota.as_deref().and_then(quantity);
        field.map_or_else(|| QUOTA.of(&self.etcd_options), |bytes| bytes as u64)
    }
}

/// The part of `spec.network` that commands use.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct NetworkPart {
    pub(crate) http_port: Option<i32>,
}

/// The part of `spec.podTemplate` that commands use.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct PodTemplatePart {
    pub(crate) spread: Option<String>,
}

/// The part of `spec.bootstrap` that commands use.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct BootstrapPart {
    pub(crate) restore: Option<RestorePart>,
}

/// The part of `spec.bootstrap.restore` that commands use.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RestorePart {
    pub(crate) backup_name: Option<String>,
    #[serde(default)]
    pub(crate) from_file: bool,
}

/// The part of `spec.storage` that commands use.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StoragePart {
    pub(crate) size: Option<String>,
    pub(crate) quota: Option<String>,
    pub(crate) storage_class_name: Option<String>,
    /// Set if the data is deleted with the pods.
    pub(crate) ephemeral: Option<Value>,
}

/// An EtcdCluster, with the part of its spec that commands use.
pub(crate) type ClusterObject = Object<SpecPart, EtcdClusterStatus>;

/// The API resource of EtcdClusters.
pub(crate) fn resource() -> ApiResource {
    ApiResource::erase::<EtcdCluster>(&())
}

/// The API of the EtcdClusters in the namespace.
pub(crate) fn cluster_api(kubernetes: &ApiAccess) -> Api<DynamicObject> {
    Api::namespaced_with(kubernetes.client.clone(), &kubernetes.namespace, &resource())
}

/// Lists all objects of a kind in the namespace.
pub(crate) async fn list<K>(kubernetes: &ApiAccess) -> Result<Vec<K>>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + Debug + DeserializeOwned,
{
    let what = format!("list the {}s", K::kind(&()));
    let listed = ask(&what, kubernetes.api::<K>().list(&ListParams::default())).await?;
    Ok(listed.items)
}

/// Sends a merge patch. `what` completes the message "cannot …".
pub(crate) async fn merge<K>(what: &str, api: Api<K>, name: &str, patch: Value) -> Result<()>
where
    K: Clone + Debug + DeserializeOwned,
{
    ask(what, api.patch(name, &PatchParams::default(), &Patch::Merge(patch))).await?;
    Ok(())
}

/// Lists EtcdClusters, in the namespace or in all of them.
///
/// # Errors
/// The API server refuses, or Muster is not installed there.
pub(crate) async fn clusters(kubernetes: &ApiAccess, everywhere: bool) -> Result<Vec<ClusterObject>> {
    let api: Api<DynamicObject> = if everywhere {
        Api::all_with(kubernetes.client.clone(), &resource())
    } else {
        cluster_api(kubernetes)
    };
    let listed = async {
        match api.list(&ListParams::default()).await {
            Err(error) if is_missing(&error) => Ok(None),
            listed => listed.map(Some),
        }
    };
    let listed = ask("list the EtcdClusters", listed).await?;
    let listed = listed.ok_or_else(|| anyhow!("the EtcdCluster CRD was not found: Muster is not installed"))?;
    listed.items.into_iter().map(decoded).collect()
}

/// Decodes as much of an EtcdCluster as this release can. An undecodable status or spec is dropped, so that one such
/// object does not hide all others.
fn decoded(object: DynamicObject) -> Result<ClusterObject> {
    let mut value = serde_json::to_value(object)?;
    for (field, empty) in [("status", Value::Null), ("spec", json!({}))] {
        if let Ok(cluster) = serde_json::from_value(value.clone()) {
            return Ok(cluster);
        }
        value[field] = empty;
    }
    serde_json::from_value(value).map_err(|_| anyhow!("cannot decode an EtcdCluster returned by the API server"))
}

/// Reads one EtcdCluster.
///
/// # Errors
/// It does not exist, or the API server refuses.
pub(crate) async fn cluster(kubernetes: &ApiAccess, name: &str) -> Result<ClusterObject> {
    let api = cluster_api(kubernetes);
    if can_exist(name) {
        let found = ask(&format!("read the EtcdCluster {name}"), api.get_opt(name)).await;
        if let Ok(Some(found)) = found {
            return decoded(found);
        }
        // Without the CRD, the request may also be forbidden.
        needs_operator(kubernetes, name).await?;
        found?;
    }
    let hint = suggest(kubernetes, name).await;
    bail!(
        "EtcdCluster {name} was not found in namespace {}. {}",
        kubernetes.namespace,
        hint.as_deref()
            .unwrap_or("List all clusters with `kubectl muster status -A`")
    )
}

/// The error of a command that needs an EtcdCluster, and finds this StatefulSet of the etcd chart.
#[derive(Debug)]
pub(crate) struct ChartCluster(pub(crate) Box<StatefulSet>);

impl std::fmt::Display for ChartCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "this command needs the operator, but {} is a release of the etcd chart. Use status, doctor, events, members, usage, \
             etcdctl, snapshot, backups, undelete, export, defrag, promote-leader, replace or recover, or hand the cluster over: see \
             docs/guides/etcd-chart.md",
            self.0.name_any()
        )
    }
}

/// # Errors
/// A [`ChartCluster`], if the etcd chart is known to run the cluster.
pub(crate) async fn needs_operator(kubernetes: &ApiAccess, name: &str) -> Result<()> {
    match stateful_set(kubernetes, &Names::new(name)).await {
        Ok(Some(set)) if is_of_chart(&set) => Err(anyhow::Error::msg(ChartCluster(set.into()))),
        _ => Ok(()),
    }
}

/// Whether the name can be sent to the API server. A slash, as in `etcdcluster/db`, breaks paths and label selectors.
pub(crate) fn can_exist(name: &str) -> bool {
    !name.contains('/')
}

/// The cluster that was probably meant. What the user may not list is left out.
async fn suggest(kubernetes: &ApiAccess, typed: &str) -> Option<String> {
    let (found, schedules) = tokio::join!(clusters(kubernetes, false), list::<EtcdBackupSchedule>(kubernetes));
    let names: Vec<String> = found.unwrap_or_default().iter().map(ClusterObject::name_any).collect();
    let schedules = schedules.into_iter().flatten();
    let schedules: Vec<_> = schedules
        .map(|it| (it.name_any(), it.spec.template.cluster_name))
        .collect();
    suggestion::suggest(typed, &names, &schedules)
}

/// Reads the StatefulSet with the cluster's name, if any. It may have another owner: see [`belongs`].
///
/// # Errors
/// The API server refuses.
pub(crate) async fn stateful_set(kubernetes: &ApiAccess, names: &Names) -> Result<Option<StatefulSet>> {
    let api = kubernetes.api::<StatefulSet>();
    ask("read the StatefulSet", api.get_opt(names.stateful_set())).await
}

/// Reads a seat's PVC, if it has one.
pub(crate) async fn pvc(kubernetes: &ApiAccess, names: &Names, seat: u32) -> Result<Option<PersistentVolumeClaim>> {
    ask("read a PVC", kubernetes.api().get_opt(&names.claim(seat))).await
}

/// Lists the StatefulSets of clusters, in the namespace or in all of them.
///
/// # Errors
/// The API server refuses.
pub(crate) async fn stateful_sets(kubernetes: &ApiAccess, everywhere: bool) -> Result<Vec<StatefulSet>> {
    let api = if everywhere {
        Api::all(kubernetes.client.clone())
    } else {
        kubernetes.api::<StatefulSet>()
    };
    let ours = ListParams::default().labels(CLUSTER_LABEL);
    Ok(ask("list the StatefulSets", api.list(&ours)).await?.items)
}

/// Whether an object belongs to the cluster, by the operator's rule: the EtcdCluster is its controller, or it has no
/// controller and has the cluster's label.
pub(crate) fn belongs(object: &ObjectMeta, cluster: &ClusterObject) -> bool {
    let mut owners = object.owner_references.iter().flatten();
    match owners.find(|owner| owner.controller == Some(true)) {
        Some(owner) => cluster.metadata.uid.as_ref() == Some(&owner.uid),
        None => object.labels.as_ref().and_then(|labels| labels.get(CLUSTER_LABEL)) == cluster.metadata.name.as_ref(),
    }
}

/// A cluster's pods by seat. Pods can exist without an EtcdCluster.
pub(crate) type PodsBySeat = BTreeMap<u32, Pod>;

/// Lists the pods of a cluster.
///
/// # Errors
/// The API server refuses.
pub(crate) async fn pods(kubernetes: &ApiAccess, names: &Names) -> Result<PodsBySeat> {
    if !can_exist(names.cluster()) {
        return Ok(PodsBySeat::new());
    }
    // Pods of format version 1 have only the legacy labels until they are replaced.
    let [labelled, legacy] =
        [names.selector(), names.legacy_labels()].map(|labels| ListParams::default().labels(&selector_text(&labels)));
    let api = kubernetes.api::<Pod>();
    let pods = ask("list the pods", api.list(&labelled)).await?;
    let legacy = ask("list the pods", api.list(&legacy)).await?;
    let by_seat = legacy
        .into_iter()
        .chain(pods)
        .filter_map(|pod| Some((names.seat_of_pod(&pod.name_any())?, pod)));
    Ok(by_seat.collect())
}

/// Lists the cluster's pods in which etcd is running, ready pods first.
///
/// # Errors
/// There is no such pod. The message says what was found instead.
pub(crate) async fn running_pods(kubernetes: &ApiAccess, names: &Names) -> Result<Vec<Pod>> {
    let pods = pods(kubernetes, names).await?;
    let why = kubernetes.kubectl.muster(&format!("why {names}"));
    if pods.is_empty() {
        let hint = suggest(kubernetes, names.cluster()).await;
        let hint = hint.unwrap_or_else(|| format!("Check the name with `kubectl muster status -A`, or run {why}"));
        bail!(
            "no pods of cluster {names} were found in namespace {} (label {CLUSTER_LABEL}). {hint}",
            kubernetes.namespace
        );
    }
    let all = pods.len();
    let mut running: Vec<_> = pods.into_values().filter(has_etcd).collect();
    if running.is_empty() {
        bail!("etcd is not running in any of the {all} pods of {names}. Run {why} for the cause");
    }
    running.sort_by_key(|pod| !is_ready(pod));
    Ok(running)
}

/// Whether the pod is ready and not terminating, so that Services route clients to it.
pub(crate) fn is_ready(pod: &Pod) -> bool {
    pod.metadata.deletion_timestamp.is_none() && pod_condition(pod, "Ready", "True").is_some()
}

/// The pod's condition of this type, if it has this status.
pub(crate) fn pod_condition<'a>(pod: &'a Pod, kind: &str, status: &str) -> Option<&'a PodCondition> {
    let mut conditions = pod.status.as_ref()?.conditions.iter().flatten();
    conditions.find(|condition| condition.type_ == kind && condition.status == status)
}

pub(crate) fn etcd_container(pod: &Pod) -> Option<&Container> {
    let containers = &pod.spec.as_ref()?.containers;
    containers.iter().find(|container| container.name == ETCD)
}

/// Whether the pod's etcd container is running.
pub(crate) fn has_etcd(pod: &Pod) -> bool {
    let containers = pod
        .status
        .iter()
        .flat_map(|status| status.container_statuses.iter().flatten());
    let mut etcd = containers.filter(|container| container.name == ETCD);
    etcd.any(|container| container.state.as_ref().is_some_and(|state| state.running.is_some()))
}

/// Whether etcd in the pod uses TLS, in which case the container's environment has etcdctl's certificates.
pub(crate) fn has_tls(pod: &Pod) -> bool {
    let variables = etcd_container(pod).and_then(|etcd| etcd.env.as_ref());
    variables.is_some_and(|variables| variables.iter().any(|variable| variable.name == "ETCDCTL_CACERT"))
}

/// The state of a pod in one word, similar to the STATUS column of `kubectl get pods`.
pub(crate) fn state(pod: Option<&Pod>) -> &str {
    match pod {
        None => "Missing",
        Some(pod) if pod.metadata.deletion_timestamp.is_some() => "Terminating",
        Some(pod) if is_ready(pod) => "Ready",
        Some(pod) => pod
            .status
            .as_ref()
            .and_then(|status| status.phase.as_deref())
            .unwrap_or(UNKNOWN),
    }
}

/// When an Event last occurred. Different Event APIs fill in different fields.
pub(crate) fn last_seen(event: &Event) -> Option<Timestamp> {
    let series = event
        .series
        .as_ref()
        .and_then(|series| Some(series.last_observed_time.as_ref()?.0));
    let single = event.event_time.as_ref().map(|time| time.0);
    let times = [series, event.last_timestamp.as_ref().map(|time| time.0), single];
    times.into_iter().flatten().max()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_of_another_release_is_read_as_far_as_it_can_be() {
        let read = |spec: Value, status: Value| {
            let object = json!({
                "apiVersion": "etcd.etcd.io/v1", "kind": "EtcdCluster", "metadata": { "name": "db" },
                "spec": spec, "status": status,
            });
            let cluster = decoded(serde_json::from_value(object).unwrap()).unwrap();
            (
                cluster.name_any(),
                cluster.spec.size,
                cluster.status.and_then(|status| status.phase),
            )
        };
        let phase = json!({ "phase": "Ready" });
        let later = json!({ "phase": { "word": "Ready" } });
        assert_eq!(
            read(json!({ "size": 3, "new": [] }), phase.clone()),
            ("db".into(), 3, Some("Ready".into()))
        );
        assert_eq!(read(json!({ "size": 3 }), later.clone()), ("db".into(), 3, None));
        assert_eq!(read(json!({ "size": "many" }), later), ("db".into(), 0, None));
    }

    #[test]
    fn ownership_is_decided_by_the_controller_or_else_by_the_label() {
        let cluster = json!({
            "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster", "metadata": { "name": "db", "uid": "1" },
            "spec": { "size": 3 },
        });
        let cluster = serde_json::from_value(cluster).unwrap();
        let ours = |metadata: Value| belongs(&serde_json::from_value(metadata).unwrap(), &cluster);
        let owned = |uid: &str, label: &str| {
            let owner = json!({ "apiVersion": "v1", "kind": "Any", "name": "db", "uid": uid, "controller": true });
            json!({ "ownerReferences": [owner], "labels": { CLUSTER_LABEL: label } })
        };
        assert!(ours(owned("1", "other")) && !ours(owned("2", "db")));
        assert!(ours(json!({ "labels": { CLUSTER_LABEL: "db" } })));
        assert!(!ours(json!({ "labels": { CLUSTER_LABEL: "other" } })) && !ours(json!({})));
    }
}
