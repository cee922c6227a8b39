//! Write requests and request parameters that both controllers use.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams, Preconditions, PropagationPolicy};
use kube::{Api, Client, ResourceExt};
use muster_api::protocol::names::OPERATOR_MANAGER;
use serde_json::Value;

use crate::k8s::decode;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;

/// Applies the status fields that the field manager `manager` owns in an EtcdCluster, by a forced server-side apply.
pub(crate) async fn apply_status(
    client: &Client,
    cluster: &impl ResourceExt,
    manager: &str,
    patch: &Value,
) -> kube::Result<DynamicObject> {
    let namespace = cluster.namespace().unwrap_or_default();
    let api = decode::clusters(client, &namespace);
    let parameters = PatchParams::apply(manager).force();
    let (name, patch) = (cluster.name_any(), Patch::Apply(patch));
    let written = api.patch_status(&name, &parameters, &patch).await;
    written.map(Lenient::into_inner)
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
    let jobs: Api<Lenient<Job>> = Api::namespaced(client.clone(), namespace);
    let parameters = as_operator();
    let what = format!("create Job {}", job.name_any());
    match jobs.create(&parameters, &Lenient(job)).await {
        Err(kube::Error::Api(status)) if status.is_already_exists() => Ok(()),
        created => created.map(drop).map_err(ReconcileError::writing(what)),
    }
}

/// Deletes a Job and its pods. Succeeds if the Job is already gone.
pub(crate) async fn delete_job(client: &Client, job: &ObjectMeta) -> Result<(), ReconcileError> {
    let name = job.name.as_deref().unwrap_or_default();
    let jobs: Api<Lenient<Job>> = Api::namespaced(client.clone(), job.namespace.as_deref().unwrap_or_default());
    let mut parameters = delete_preconditions(job.uid.as_deref().unwrap_or_default(), None);
    parameters.propagation_policy = Some(PropagationPolicy::Background);
    match jobs.delete(name, &parameters).await {
        Err(kube::Error::Api(status)) if status.is_not_found() => Ok(()),
        deleted => deleted
            .map(drop)
            .map_err(ReconcileError::writing(format!("delete Job {name}"))),
    }
}
