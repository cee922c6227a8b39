//! Asks for a listing of a new schedule's store, which may have the data of an earlier cluster of that name.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt as _;
use muster_api::protocol::birth::{BirthRecord, Founding, key};
use serde_json::json;

use crate::backup::job::access::Access;
use crate::k8s::error::ReconcileError;
use crate::k8s::patch::merge;
use crate::k8s::read::{get, namespaced};
use crate::runtime::context::Context;

/// Names `schedule` in its cluster's birth record, unless that cluster has started from existing data.
///
/// # Errors
/// A request failed.
pub(super) async fn request(context: &Context, access: &Access, schedule: &str) -> Result<(), ReconcileError> {
    let records = namespaced::<ConfigMap>(&context.client, &access.namespace);
    let Some(object) = get(&records, &access.names.birth_record(), "ConfigMap").await? else {
        return Ok(());
    };
    let Ok(record) = BirthRecord::from_data(&object.data.clone().unwrap_or_default()) else {
        return Ok(());
    };
    let has_its_data = matches!(record.phase, Founding::Formed(_)) && !record.starts_empty_unasked();
    if record.owner != access.instance || has_its_data || record.unlisted().any(|name| name == schedule) {
        return Ok(());
    }
    let unlisted: Vec<String> = record.unlisted().chain([schedule]).map(str::to_owned).collect();
    write_unlisted(context, &object, &unlisted).await
}

/// Sets the schedules whose stores have yet to be listed, unless the `record` has changed since it was read.
///
/// # Errors
/// The request failed.
pub(crate) async fn write_unlisted(
    context: &Context,
    record: &ConfigMap,
    names: &[String],
) -> Result<(), ReconcileError> {
    let value = Some(names.join(",")).filter(|names| !names.is_empty());
    let patch =
        json!({ "metadata": { "resourceVersion": record.resource_version() }, "data": { key::UNLISTED: value } });
    let records = namespaced::<ConfigMap>(&context.client, &record.namespace().unwrap_or_default());
    let name = record.name_any();
    let what = format!("record the stores to list in ConfigMap {name}");
    merge(&records, &name, &patch, &what).await.map(drop)
}
