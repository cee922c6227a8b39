//! Reads a cluster's objects by name, and asks each pod's agent for its report.
//!
//! The objects stay untyped: the code to decode a pod would be in every agent.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures::future::try_join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use k8s_openapi::jiff::Timestamp;
use kube::api::{ApiResource, DynamicObject};
use kube::{Api, Client, Resource, ResourceExt};
use muster_api::Names;
use muster_api::crd::cluster::is_etcd_cluster;
use muster_api::crd::sizes::MAX_SIZE;
use muster_api::gate::{PodFacts, PvcFacts};
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::names::{AGENT_PORT, CLAIM_TEMPLATE, CLIENT_PORT, CLUSTER_LABEL, PASSWORD_VOLUME};
use muster_api::protocol::status_report::StatusReport;
use muster_api::protocol::workload::{CHART_CA, CHART_STORAGE, CHART_TEMPLATE};
use muster_api::values::version::Version;
use serde_json::Value;

use super::facts::{Found, FoundPod, FoundSet};
use super::volumes::PvcSpec;
use crate::net::http_get::http_get;

/// The time after which the kubelet, too, considers a crash loop over.
const CRASH_LOOP_WINDOW: Duration = Duration::from_secs(600);
const REPORT_TIMEOUT: Duration = Duration::from_secs(3);
/// The annotation with the name of the Helm release that has written an object.
pub(super) const RELEASE_NAME: &str = "meta.helm.sh/release-name";

/// # Errors
/// A request to the API server failed, or the birth record is damaged.
pub(super) async fn cluster(client: &Client, names: &Names) -> anyhow::Result<Found> {
    let is_foreign = |object: &DynamicObject| object.labels().get(CLUSTER_LABEL) != Some(&names.to_string());
    let set = get::<StatefulSet>(client, names.stateful_set()).await?;
    let records: Api<ConfigMap> = Api::default_namespaced(client.clone());
    let record = records.get_opt(&names.birth_record()).await?;
    let record = record.map(|record| BirthRecord::from_data(&record.data.unwrap_or_default()));
    let mut found = Found {
        is_foreign: set.as_ref().is_some_and(is_foreign),
        set: set.as_ref().map(of_set),
        record: record.transpose()?,
        replaces_unready: replaces_unready(&client.apiserver_version().await?.minor),
        ..Found::default()
    };
    let seats = (0..MAX_SIZE.cast_unsigned()).map(async |seat| {
        let pvc = get::<PersistentVolumeClaim>(client, &names.claim(seat)).await?;
        let pod = match get::<Pod>(client, &names.pod(seat)).await? {
            Some(pod) => Some((is_foreign(&pod), of_pod(&pod).await)),
            None => None,
        };
        anyhow::Ok((seat, pod, pvc))
    });
    for (seat, pod, pvc) in try_join_all(seats).await? {
        found.is_foreign |= pod.as_ref().is_some_and(|(is_foreign, _)| *is_foreign);
        found.pods.extend(pod.map(|(_, pod)| (seat, pod)));
        if let Some(pvc) = pvc {
            let facts = of_pvc(&pvc);
            if facts.bound {
                found.bound_pvcs.insert(seat, PvcSpec(pvc.data["spec"].clone()));
            }
            found.pvcs.insert(seat, facts);
        }
    }
    Ok(found)
}

/// Whether the cluster's own NetworkPolicy admits all clients, and the chart could not look it up. Helm itself lets the chart keep the
/// policy, so it deletes one only in a rollback, which returns to a revision that has worked without it.
///
/// # Errors
/// The request failed.
pub(super) async fn has_unseen_policy(client: &Client, names: &Names) -> kube::Result<bool> {
    let policy = get::<NetworkPolicy>(client, &names.network_policy()).await?;
    let Some(policy) = policy.filter(|policy| policy.labels().get(CLUSTER_LABEL) == Some(&names.to_string())) else {
        return Ok(false);
    };
    if policy.annotations().contains_key(RELEASE_NAME) {
        return Ok(false);
    }
    let mut rules = policy.data["spec"]["ingress"].as_array().into_iter().flatten();
    Ok(rules.any(|rule| rule["from"].is_null() && rule["ports"][0]["port"] == CLIENT_PORT))
}

/// Whether the feature gate `MaxUnavailableStatefulSet` is on by default. Some providers append a `+` to the minor version.
fn replaces_unready(minor: &str) -> bool {
    minor.trim_end_matches('+').parse().is_ok_and(|minor: u32| minor >= 37)
}

async fn get<K: Resource<DynamicType = ()>>(client: &Client, name: &str) -> kube::Result<Option<DynamicObject>> {
    api::<K>(client).get_opt(name).await
}

pub(super) fn api<K: Resource<DynamicType = ()>>(client: &Client) -> Api<DynamicObject> {
    Api::default_namespaced_with(client.clone(), &ApiResource::erase::<K>(&()))
}

pub(super) fn of_set(set: &DynamicObject) -> FoundSet {
    let revision = |field: &str| set.data["status"][field].as_str().map(str::to_owned);
    let replicas = set.data["spec"]["replicas"].as_u64().and_then(|it| it.try_into().ok());
    let strategy = &set.data["spec"]["updateStrategy"];
    let partition = strategy["rollingUpdate"]["partition"].as_u64();
    let is_on_delete = strategy["type"] == "OnDelete";
    let partition = if is_on_delete {
        MAX_SIZE.cast_unsigned()
    } else {
        partition.and_then(|it| it.try_into().ok()).unwrap_or(0)
    };
    FoundSet {
        replicas: replicas.unwrap_or(1),
        is_operated: set.owner_references().iter().any(is_etcd_cluster),
        is_edited: is_edited(set),
        has_own_ca: set.annotations().contains_key(CHART_CA),
        partition,
        uid: set.uid().unwrap_or_default(),
        release: set.annotations().get(RELEASE_NAME).cloned(),
        template: set.annotations().get(CHART_TEMPLATE).cloned(),
        storage: set.annotations().get(CHART_STORAGE).cloned(),
        pvc_spec: set.data["spec"]["volumeClaimTemplates"][0]
            .get("spec")
            .cloned()
            .map(PvcSpec),
        current_revision: revision("currentRevision"),
        update_revision: revision("updateRevision").filter(|_| !is_on_delete),
    }
}

/// Whether another field manager than that of the template's digest has changed the pods' spec since the last release.
///
/// What is left of an earlier change, the last release has not reverted, and so the next one will not either. An installer also
/// leaves such fields behind when it gets a new name, as Terraform's Helm provider does with each version.
fn is_edited(set: &DynamicObject) -> bool {
    let owners = |path: &str| -> Vec<&ManagedFieldsEntry> {
        let owns = |entry: &&ManagedFieldsEntry| entry.fields_v1.iter().any(|fields| fields.0.pointer(path).is_some());
        set.managed_fields().iter().filter(owns).collect()
    };
    let digest = CHART_TEMPLATE.replace('/', "~1");
    let installers = owners(&format!("/f:metadata/f:annotations/f:{digest}"));
    let released_at = installers.iter().filter_map(|entry| entry.time.as_ref()).max();
    owners("/f:spec/f:template/f:spec").iter().any(|entry| {
        let is_installer = installers.iter().any(|installer| installer.manager == entry.manager);
        let is_earlier = entry.time.is_some() && entry.time.as_ref() < released_at;
        !is_installer && !is_earlier
    })
}

async fn of_pod(pod: &DynamicObject) -> FoundPod {
    let mut conditions = pod.data["status"]["conditions"].as_array().into_iter().flatten();
    let (spec, etcd) = (
        &pod.data["spec"],
        named(&pod.data["status"]["containerStatuses"], "etcd"),
    );
    let exited = etcd["lastState"]["terminated"]["finishedAt"]
        .as_str()
        .and_then(|it| it.parse::<Timestamp>().ok());
    let (agent, report) = (
        named(&pod.data["status"]["initContainerStatuses"], "agent"),
        report(pod).await,
    );
    let is_available = conditions.any(|condition| condition["type"] == "Ready" && condition["status"] == "True");
    FoundPod {
        is_available,
        never_ran: etcd["state"]["waiting"].is_object() && etcd["restartCount"] == 0 && exited.is_none(),
        is_unreachable: report.is_none() && agent["state"]["running"].is_object(),
        fails: etcd["state"]["running"].is_null() || exited.is_some_and(|at| at > Timestamp::now() - CRASH_LOOP_WINDOW),
        version: named(&spec["containers"], "etcd")["image"]
            .as_str()
            .and_then(Version::of_image),
        has_password: !named(&spec["volumes"], PASSWORD_VOLUME).is_null(),
        is_ephemeral: named(&spec["volumes"], CLAIM_TEMPLATE)["emptyDir"].is_object(),
        address: address(pod),
        facts: PodFacts {
            uid: pod.uid().unwrap_or_default(),
            scheduled: pod.data["spec"]["nodeName"].is_string(),
            // A lost node leaves the containers' statuses as they were.
            ready: is_available || (etcd["ready"] == true && report.is_some()),
            terminating: pod.metadata.deletion_timestamp.is_some(),
            has_leader: false,
            sound: None,
        },
        revision: pod.labels().get("controller-revision-hash").cloned(),
        report,
    }
}

/// The entry of a list with this name, or null.
fn named<'a>(list: &'a Value, name: &str) -> &'a Value {
    let mut entries = list.as_array().into_iter().flatten();
    entries.find(|entry| entry["name"] == name).unwrap_or(&Value::Null)
}

fn address(pod: &DynamicObject) -> Option<IpAddr> {
    pod.data["status"]["podIP"].as_str()?.parse().ok()
}

async fn report(pod: &DynamicObject) -> Option<StatusReport> {
    let address = SocketAddr::new(address(pod)?, AGENT_PORT);
    let response = http_get(address, "/status", REPORT_TIMEOUT).await.ok()?;
    let report: StatusReport = serde_json::from_slice(response.body()).ok()?;
    // Another pod may have the address by now.
    (Some(&report.pod_uid) == pod.metadata.uid.as_ref()).then_some(report)
}

fn of_pvc(pvc: &DynamicObject) -> PvcFacts {
    PvcFacts {
        uid: pvc.uid().unwrap_or_default(),
        bound: pvc.data["spec"]["volumeName"].is_string(),
        terminating: pvc.metadata.deletion_timestamp.is_some(),
    }
}
