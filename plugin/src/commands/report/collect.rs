//! Collects the content of a report. Objects come first, because values redacted from them must also be redacted from
//! every later file.

use std::collections::BTreeSet;

use anyhow::Result;
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Event, PersistentVolumeClaim, Pod, Secret, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::jiff::Timestamp;
use kube::api::{ApiResource, DynamicObject, ListParams, LogParams};
use kube::{Api, Resource, ResourceExt as _};
use muster_api::Names;
use muster_api::crd::users::{SecretRecord, entry};
use serde_json::{Value, json};

use super::archive::Archive;
use super::redact::REMOVED;
use crate::commands::{events, why};
use crate::etcd;
use crate::forward;
use crate::kubernetes::{ApiAccess, ask};
use crate::look::look;
use crate::objects::{PodsBySeat, cluster, has_etcd, pods, resource};
use crate::pod::ETCD;
use crate::view::detail::detail;
use crate::view::explain::explain;
use crate::view::wait::of_cluster;

/// The containers whose logs are collected. The log of a user's container may contain anything.
const CONTAINERS: [&str; 2] = [ETCD, "agent"];
/// Reasons of kubelet Events whose messages quote a program's output.
const QUOTING: [&str; 4] = ["Unhealthy", "ProbeWarning", "FailedPostStartHook", "FailedPreStopHook"];
/// Maximum number of lines taken from the end of a log.
const LINES: i64 = 20_000;
/// Maximum size of a log, in bytes. Each log is briefly held in memory.
const BYTES: i64 = 16 << 20;

/// Adds everything about a cluster to the archive. A part that cannot be read is recorded as missing.
///
/// # Errors
/// The cluster does not exist, or the archive cannot be written.
pub(super) async fn collect(kubernetes: &ApiAccess, name: &str, archive: &mut Archive, now: Timestamp) -> Result<()> {
    let names = Names::new(name);
    let pods = pods(kubernetes, &names).await?;
    if pods.is_empty() {
        // A mistyped name must fail instead of producing an empty report.
        cluster(kubernetes, name).await?;
    }
    objects(kubernetes, &names, archive).await?;
    match look(kubernetes, name).await.map(|look| look.detail) {
        Ok(shown) => {
            archive.text("status.txt", &detail(&shown, true, now))?;
            let why = explain(&shown, &of_cluster(&shown), &kubernetes.kubectl, now);
            archive.text("why.txt", &why)?;
        }
        Err(error) => {
            archive.note_missing("status.txt", &error);
            archive.note_missing("why.txt", &error);
        }
    }
    let events = events::read(kubernetes, &names).await;
    let events = events.map(|events| events::text(&without_output(events), now));
    archive.text_or_reason("events.txt", events)?;
    members(kubernetes, &pods, archive).await?;
    logs(kubernetes, &pods, archive).await
}

/// Redacts Event messages that quote a probe or a hook: a user's container may print anything.
fn without_output(mut events: Vec<Event>) -> Vec<Event> {
    for event in &mut events {
        if event.reason.as_deref().is_some_and(|reason| QUOTING.contains(&reason)) {
            event.message = Some(REMOVED.into());
        }
    }
    events
}

/// Adds the cluster's objects, redacted.
async fn objects(kubernetes: &ApiAccess, names: &Names, archive: &mut Archive) -> Result<()> {
    let labelled = ListParams::default().labels(&names.selector_text());
    let own = ListParams::default().fields(&format!("metadata.name={names}"));
    let kinds = [
        ("etcdcluster", resource(), &own),
        ("statefulset", kind::<StatefulSet>(), &labelled),
        ("pods", kind::<Pod>(), &labelled),
        ("claims", kind::<PersistentVolumeClaim>(), &labelled),
        ("services", kind::<Service>(), &labelled),
        ("endpoints", kind::<EndpointSlice>(), &labelled),
        ("configmaps", kind::<ConfigMap>(), &labelled),
        ("disruption-budgets", kind::<PodDisruptionBudget>(), &labelled),
        ("network-policies", kind::<NetworkPolicy>(), &labelled),
    ];
    let mut read = vec![];
    let mut secrets: BTreeSet<_> = names.secrets().into_iter().chain([names.root_password()]).collect();
    for (file, kind, chosen) in kinds {
        let api: Api<DynamicObject> = Api::namespaced_with(kubernetes.client.clone(), &kubernetes.namespace, &kind);
        let file = format!("objects/{file}.yaml");
        match ask(&format!("list the {}", kind.plural), api.list(chosen)).await {
            Ok(list) => {
                let mut objects = serde_json::to_value(list.items)?;
                mentioned(&objects, &mut secrets);
                archive.redaction.object(&mut objects);
                read.push((file, objects));
            }
            Err(error) => archive.note_missing(&file, &error),
        }
    }
    remember_secrets(kubernetes, &secrets, archive).await;
    for (file, objects) in read {
        archive.text(&file, &serde_saphyr::to_string(&objects)?)?;
    }
    Ok(())
}

fn kind<K: Resource<DynamicType = ()>>() -> ApiResource {
    ApiResource::erase::<K>(&())
}

/// Collects the names of the Secrets that pods mount or take environment variables from.
fn mentioned(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            for (key, value) in fields {
                let name = match key.as_str() {
                    "secretName" => value.as_str(),
                    "secretKeyRef" | "secretRef" | "secret" => value["name"].as_str(),
                    _ => None,
                };
                found.extend(name.map(str::to_owned));
                mentioned(value, found);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| mentioned(item, found)),
        _ => {}
    }
}

/// Registers the values of Secrets for redaction. The Secrets themselves are never written.
async fn remember_secrets(kubernetes: &ApiAccess, secrets: &BTreeSet<String>, archive: &mut Archive) {
    let api = kubernetes.api::<Secret>();
    for name in secrets {
        let what = format!("read Secret {name}, so its values were not redacted from the logs");
        match ask(&what, api.get_opt(name)).await {
            Ok(secret) => {
                for value in secret.into_iter().flat_map(confidential) {
                    archive.redaction.remember(&String::from_utf8_lossy(&value.0));
                    // Objects contain the value in base64.
                    archive.redaction.remember(json!(value).as_str().unwrap_or_default());
                }
            }
            Err(error) => archive.note_missing(&format!("Secret {name}"), &error),
        }
    }
}

/// The values of a Secret, without a user's name and endpoints, which the report has to show elsewhere.
fn confidential(secret: Secret) -> impl Iterator<Item = ByteString> {
    let mut data = secret.data.unwrap_or_default();
    if let Some(record) = SecretRecord::of(&secret.metadata) {
        data.remove(record.key(entry::USERNAME));
        data.remove(record.key(entry::ENDPOINTS));
    }
    data.into_values()
}

/// Adds the status of each member and each agent.
async fn members(kubernetes: &ApiAccess, pods: &PodsBySeat, archive: &mut Archive) -> Result<()> {
    for pod in pods.values().filter(|pod| has_etcd(pod)) {
        let name = pod.name_any();
        let (members, figures, agent) = tokio::join!(
            etcd::members(kubernetes, &name),
            etcd::figures(kubernetes, &name),
            forward::report(kubernetes, &name, why::ANSWER)
        );
        let yaml = |value: Result<Value>| value.and_then(|value| Ok(serde_saphyr::to_string(&value)?));
        let parts = [
            ("members", members.map(|members| json!(members))),
            ("figures", figures.map(|figures| json!(figures))),
            ("agent", agent.map(|agent| json!(agent))),
        ];
        for (part, value) in parts {
            archive.text_or_reason(&format!("members/{name}/{part}.yaml"), yaml(value))?;
        }
    }
    Ok(())
}

/// Adds the etcd and agent logs, including those of the previous container after a restart.
async fn logs(kubernetes: &ApiAccess, pods: &PodsBySeat, archive: &mut Archive) -> Result<()> {
    let api = kubernetes.api::<Pod>();
    for (pod, container) in pods
        .values()
        .flat_map(|pod| CONTAINERS.map(|container| (pod, container)))
    {
        let name = pod.name_any();
        for previous in [false, true] {
            if previous && !restarted(pod, container) {
                continue;
            }
            let wanted = LogParams {
                container: Some(container.into()),
                previous,
                tail_lines: Some(LINES),
                limit_bytes: Some(BYTES),
                ..LogParams::default()
            };
            let log = ask(&format!("read the log of {name}"), api.logs(&name, &wanted)).await;
            let before = if previous { "-before" } else { "" };
            archive.text_or_reason(&format!("logs/{name}/{container}{before}.log"), log)?;
        }
    }
    Ok(())
}

fn restarted(pod: &Pod, container: &str) -> bool {
    let status = pod.status.iter();
    let statuses = status.flat_map(|status| [&status.container_statuses, &status.init_container_statuses]);
    let mut statuses = statuses.flatten().flatten();
    statuses.any(|status| status.name == container && status.restart_count > 0)
}
