//! Write requests and request parameters that both controllers use.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams, Preconditions, PropagationPolicy};
use kube::{Api, Client, Resource, ResourceExt};
use muster_api::EtcdCluster;
use muster_api::protocol::names::OPERATOR_MANAGER;
use serde::Serialize;
use serde_json::Value;

use crate::k8s::decode;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::read::namespaced;
use crate::k8s::watch::Kind;

/// Sends a merge patch, and returns the result. Here and below, `what` completes "cannot …".
pub(crate) async fn merge<K: Kind>(
    api: &Api<Lenient<K>>,
    name: &str,
    patch: &Value,
    what: &str,
) -> Result<K, ReconcileError> {
    let written = api.patch(name, &merging(), &Patch::Merge(patch)).await;
    written.map(Lenient::into_inner).map_err(ReconcileError::writing(what))
}

/// Writes an object by a forced server-side apply, and returns the result.
pub(crate) async fn apply<K: Resource + Kind + Serialize>(
    api: &Api<Lenient<K>>,
    object: &K,
    what: &str,
) -> Result<K, ReconcileError> {
    let parameters = PatchParams::apply(OPERATOR_MANAGER).force();
    let written = api.patch(&object.name_any(), &parameters, &Patch::Apply(object)).await;
    written.map(Lenient::into_inner).map_err(ReconcileError::writing(what))
}

/// Creates an object.
pub(crate) async fn create<K: Kind + Serialize>(
    api: &Api<Lenient<K>>,
    object: K,
    what: &str,
) -> Result<(), ReconcileError> {
    let created = api.create(&as_operator(), &Lenient(object)).await;
    created.map(drop).map_err(ReconcileError::writing(what))
}

/// The result of a write that is not needed if its object is gone.
pub(crate) fn unless_gone<T>(written: kube::Result<T>, what: &str) -> Result<(), ReconcileError> {
    match written {
        Err(kube::Error::Api(status)) if status.is_not_found() => Ok(()),
        written => written.map(drop).map_err(ReconcileError::writing(what)),
    }
}

/// Applies the status fields that the field manager `manager` owns in an EtcdCluster, by a forced server-side apply.
pub(crate) async fn apply_status(
    client: &Client,
    cluster: &impl ResourceExt,
    manager: &str,
    mut patch: Value,
    what: &str,
) -> Result<DynamicObject, ReconcileError> {
    patch["apiVersion"] = EtcdCluster::api_version(&()).into();
    patch["kind"] = "EtcdCluster".into();
    let namespace = cluster.namespace().unwrap_or_default();
    let api = decode::clusters(client, &namespace);
    let parameters = PatchParams::apply(manager).force();
    let (name, patch) = (cluster.name_any(), Patch::Apply(patch));
    let written = api.patch_status(&name, &parameters, &patch).await;
    written.map(Lenient::into_inner).map_err(ReconcileError::writing(what))
}

/// Parameters for a merge patch with the operator's field manager.
pub(crate) fn merging() -> PatchParams {
    PatchParams {
        field_manager: Some(OPERATOR_MANAGER.into()),
        ..PatchParams::default()
    }
}

/// Delete parameters with a UID precondition and, if given, a resource version precondition.
pub(crate) fn delete_preconditions(uid: &str, resource_version: Option<&str>) -> DeleteParams {
    DeleteParams {
        preconditions: Some(Preconditions {
            uid: Some(uid.to_owned()),
            resource_version: resource_version.map(str::to_owned),
        }),
        ..DeleteParams::default()
    }
}

/// Parameters for a create or replace request with the operator's field manager.
pub(crate) fn as_operator() -> PostParams {
    PostParams {
        field_manager: Some(OPERATOR_MANAGER.into()),
        ..PostParams::default()
    }
}

/// Creates a Job. Succeeds if a Job of that name already exists.
pub(crate) async fn create_job(client: &Client, namespace: &str, job: Job) -> Result<(), ReconcileError> {
    let what = format!("create Job {}", job.name_any());
    match create(&namespaced(client, namespace), job, &what).await {
        Err(error) if error.is_already_there() => Ok(()),
        created => created,
    }
}

/// Deletes a Job and its pods. Succeeds if the Job is already gone.
pub(crate) async fn delete_job(client: &Client, job: &ObjectMeta) -> Result<(), ReconcileError> {
    let name = job.name.as_deref().unwrap_or_default();
    let jobs = namespaced::<Job>(client, job.namespace.as_deref().unwrap_or_default());
    let mut parameters = delete_preconditions(job.uid.as_deref().unwrap_or_default(), None);
    parameters.propagation_policy = Some(PropagationPolicy::Background);
    unless_gone(jobs.delete(name, &parameters).await, &format!("delete Job {name}"))
}
