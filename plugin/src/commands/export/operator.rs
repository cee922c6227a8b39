//! Exports an EtcdCluster with its schedules.

use anyhow::{Context as _, Result};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::ListParams;
use muster_api::crd::backup::restore::{Bootstrap, Restore};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::backup::store::AGE_IDENTITY;
use muster_api::crd::backup::{BackupJob, EtcdBackup, EtcdBackupSpec};
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::names::{BACKUP_MANUAL, BACKUP_OF, Certificate, GROUP, SIZE_BEFORE, TLS_VOLUME};
use muster_api::{EtcdClusterStatus, Names, Reason};
use serde_json::{Value, json};

use super::document::Export;
use super::objects::{self, portable};
use super::references::{Kind, Need, References, text};
use crate::kubernetes::{ApiAccess, ask};
use crate::objects::{ClusterObject, belongs, cluster_api, list, stateful_set};

/// # Errors
/// The cluster has not started, an object that it needs is missing, or the API server refuses.
pub(super) async fn read(kubernetes: &ApiAccess, cluster: &ClusterObject) -> Result<Export> {
    let name = cluster.name_any();
    let set = stateful_set(kubernetes, &Names::new(&name)).await?;
    let set = set.filter(|set| belongs(&set.metadata, cluster));
    let set = set.context("it has no StatefulSet yet, so its Secrets may be missing too")?;
    let names = Names::new(&name).as_in(&set);
    // The whole spec, which may have fields of a later release.
    let whole = ask("read the EtcdCluster", cluster_api(kubernetes).get(&name)).await?;
    let mut manifest = rebuilt(json!(whole), &cluster.status.clone().unwrap_or_default(), has_tls(&set));
    let mut schedules: Vec<EtcdBackupSchedule> = list(kubernetes).await?;
    schedules.retain(|schedule| {
        schedule.spec.template.cluster_name == name && !schedule.labels().contains_key(BACKUP_MANUAL)
    });
    let mut backups: Vec<EtcdBackup> = if schedules.is_empty() {
        list(kubernetes).await?
    } else {
        Vec::new()
    };
    backups.retain(|backup| backup.spec.cluster_name == name);
    let source = newest_store(&schedules, &backups);

    let mut wanted = own_secrets(kubernetes, &names, &manifest["spec"]).await?;
    wanted.add_from(&manifest["spec"]);
    for template in schedules.iter().map(|schedule| &schedule.spec.template).chain(source) {
        wanted.add_from(&json!(template));
    }
    let found = objects::read(kubernetes, wanted, |_, _| false).await?;
    let mut export = Export::of(found);
    let place = format!("{}/{name}", kubernetes.namespace);
    let restore = add_restore(&mut export, &names, &place, source);
    let bootstrap = Bootstrap {
        restore: Some(restore),
        ..Bootstrap::default()
    };
    export.objects.extend(peer_service_record(&names, &bootstrap));
    for mut schedule in schedules {
        // A drill leaves the schedules out by this label.
        schedule.labels_mut().insert(BACKUP_OF.to_owned(), name.clone());
        export.objects.push(portable(json!(schedule)));
    }
    manifest["spec"]["bootstrap"] = json!(bootstrap);
    export.objects.push(manifest);
    Ok(export)
}

fn has_tls(set: &StatefulSet) -> bool {
    let pod = set.spec.iter().flat_map(|spec| &spec.template.spec);
    pod.flat_map(|pod| pod.volumes.iter().flatten())
        .any(|volume| volume.name == TLS_VOLUME)
}

/// The EtcdCluster without its origin and its orders. A setting that the spec omits stays as it is in a running cluster, and would
/// get its default in a new one, so those are filled in.
pub(super) fn rebuilt(cluster: Value, status: &EtcdClusterStatus, has_tls: bool) -> Value {
    let mut cluster = portable(cluster);
    let mut size_before = None;
    if let Some(annotations) = cluster["metadata"]
        .get_mut("annotations")
        .and_then(Value::as_object_mut)
    {
        size_before = annotations
            .get(SIZE_BEFORE)
            .and_then(|size| text(size).parse::<u32>().ok());
        annotations.retain(|key, _| !key.starts_with(GROUP));
    }
    let spec = &mut cluster["spec"];
    if let Some(fields) = spec.as_object_mut() {
        fields.remove("bootstrap");
        fields.remove("paused");
    }
    if spec["size"] == 0 {
        spec["size"] = size_before.unwrap_or(3).into();
    }
    if let Some(version) = &status.version
        && spec.get("version").is_none()
        && spec.get("image").is_none()
    {
        spec["version"] = json!(version);
    }
    if spec.get("tls").is_none() && !has_tls {
        spec["tls"] = json!({ "mode": "Disabled" });
    }
    if status
        .conditions
        .iter()
        .any(|condition| condition.reason == Reason::RootCATrusted.name())
    {
        spec["tls"]["trust"] = "Root".into();
    }
    if spec.get("auth").is_none() && status.auth.as_ref().is_some_and(|auth| auth.enabled) {
        spec["auth"] = json!({ "enabled": true });
    }
    cluster
}

/// The Secrets that the operator has made, without the members' certificates, which name the namespace and are issued again.
async fn own_secrets(kubernetes: &ApiAccess, names: &Names, spec: &Value) -> Result<References> {
    let labelled = ListParams::default().labels(&names.selector_text());
    let secrets = ask("list the Secrets", kubernetes.api::<Secret>().list_metadata(&labelled)).await?;
    let of_members = Certificate::MOUNTED.map(|certificate| names.certificate(certificate));
    let mut wanted = References::default();
    for name in secrets.iter().map(|secret| secret.name_any()) {
        if !of_members.contains(&name) && !name.ends_with("-issued") {
            wanted.add(Kind::Secret, &name, Need::Required);
        }
    }
    if ["", "Auto"].contains(&text(&spec["tls"]["mode"])) {
        wanted.add(Kind::Secret, &names.authority(), Need::Required);
    }
    Ok(wanted)
}

/// The settings of the backups that are most likely to have the newest data once the namespace is gone.
pub(super) fn newest_store<'a>(
    schedules: &'a [EtcdBackupSchedule],
    backups: &'a [EtcdBackup],
) -> Option<&'a EtcdBackupSpec> {
    let best_schedule = schedules.iter().max_by_key(|schedule| {
        let spec = &schedule.spec;
        let saved_at = schedule
            .status
            .as_ref()
            .and_then(|status| status.last_completed_at.clone());
        (
            spec.template.store.url.is_some(),
            !spec.suspend,
            spec.continuous.is_some(),
            saved_at,
        )
    });
    let saved = backups
        .iter()
        .filter(|backup| backup.status.as_ref().is_some_and(|status| status.snapshot.is_some()));
    let best_backup = saved.max_by_key(|backup| (backup.spec.store.url.is_some(), backup.creation_timestamp()));
    let of_schedule = best_schedule.map(|schedule| &schedule.spec.template);
    of_schedule.or(best_backup.map(|backup| &backup.spec))
}

/// The restore of the newest data of the cluster at `place`. Adds what it needs to the export.
pub(super) fn add_restore(export: &mut Export, names: &Names, place: &str, source: Option<&EtcdBackupSpec>) -> Restore {
    let Some(source) = source else {
        export.lacking.push(format!(
            "The data, because {names} has no backups. The rebuilt cluster waits for `kubectl muster restore {names} SNAPSHOT`."
        ));
        return Restore {
            from_file: true,
            ..Restore::default()
        };
    };
    let mut store = source.store.clone();
    let is_of_store = |object: &&Value| {
        object["kind"] == "Secret" && object["metadata"]["name"].as_str() == store.secret_name.as_deref()
    };
    let credentials = export
        .objects
        .iter()
        .find(is_of_store)
        .map(|secret| secret["data"].clone());
    let credentials = credentials.unwrap_or_default();
    if !source.recipients.is_empty() && credentials.get(AGE_IDENTITY).is_none() {
        let name = format!("{names}-identity");
        export
            .objects
            .push(json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": name }, "data": credentials }));
        export
            .lacking
            .push("The age identity, without which the backups are lost.".to_owned());
        export.identity_secret = Some(name.clone());
        store.secret_name = Some(name);
    }
    export.source = Some(format!("the newest data of {place} in {}", store.name()));
    Restore {
        store: Some(store),
        latest_of: Some(place.to_owned()),
        job: source.job.clone().map(|job| BackupJob {
            active_deadline_seconds: None,
            ..job
        }),
        ..Restore::default()
    }
}

/// A birth record that keeps the peer Service of a cluster that was handed over. Its name is in certificates and clients' endpoints.
fn peer_service_record(names: &Names, bootstrap: &Bootstrap) -> Option<Value> {
    names.other_peer_service()?;
    let record = BirthRecord {
        snapshot: bootstrap.snapshot(),
        ..BirthRecord::unclaimed("", false)
    };
    let metadata = json!({ "name": names.birth_record(), "labels": names.selector() });
    Some(
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": record.with_peer_service(names).to_data() }),
    )
}
