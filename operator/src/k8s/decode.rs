//! Decodes stored EtcdClusters one by one.
//!
//! The API server validates an object against the CRD that is installed when the object is written. An object stored
//! under an older or newer CRD, or with a number too large for its Rust type, must block only that cluster. So the
//! operator reads its custom resources as [`DynamicObject`] and decodes each one separately.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::{ApiResource, DynamicObject};
use kube::core::NamespaceResourceScope;
use kube::{Api, Client, Resource};
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::crd::status::EtcdClusterStatus;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::k8s::lenient::Lenient;

#[cfg(test)]
mod tests;

/// The API for the EtcdClusters of a namespace, which returns them undecoded.
pub(crate) fn clusters(client: &Client, namespace: &str) -> Api<Lenient<DynamicObject>> {
    Api::namespaced_with(client.clone(), namespace, &ApiResource::erase::<EtcdCluster>(&()))
}

/// An EtcdCluster that this release cannot decode.
#[derive(Debug, thiserror::Error)]
#[error("this release cannot read {problem}")]
pub(crate) struct Unreadable {
    /// The object to report on: its metadata and the decodable part of its status. The spec is a placeholder, with
    /// only what the renewal of certificates heeds.
    pub(crate) cluster: EtcdCluster,
    /// The field's path and the decoding error.
    problem: String,
}

/// Decodes an EtcdCluster. Status fields that cannot be decoded are treated as unset.
///
/// # Errors
/// The spec or `status.clusterID` cannot be decoded. Without its ID, an existing cluster could be mistaken for one that
/// was never bootstrapped.
pub(crate) fn read(stored: DynamicObject) -> Result<EtcdCluster, Box<Unreadable>> {
    let DynamicObject { metadata, mut data, .. } = stored;
    let (status, lost) = status(data["status"].take());
    let cluster = |metadata: ObjectMeta, spec| EtcdCluster { metadata, spec, status };
    let cluster_id = lost.iter().find(|problem| problem.starts_with("status.clusterID:"));
    let problem = match (decode::<EtcdClusterSpec>("spec", &data["spec"]), cluster_id) {
        (Ok(spec), None) => return Ok(cluster(metadata, spec)),
        (Err((_, problem)), _) => problem,
        (Ok(_), Some(problem)) => problem.clone(),
    };
    let placeholder = EtcdClusterSpec {
        paused: data["spec"]["paused"] == true,
        tls: decode("spec.tls", &data["spec"]["tls"]).ok(),
        ..EtcdClusterSpec::of_size(0)
    };
    Err(Box::new(Unreadable {
        cluster: cluster(metadata, placeholder),
        problem,
    }))
}

/// Decodes the status, dropping the fields that cannot be decoded. Also returns an error message for each such field.
fn status(mut stored: Value) -> (Option<EtcdClusterStatus>, Vec<String>) {
    let mut lost = Vec::new();
    if stored.is_null() {
        return (None, lost);
    }
    loop {
        let (field, problem) = match decode("status", &stored) {
            Ok(status) => return (Some(status), lost),
            Err(error) => error,
        };
        lost.push(problem);
        // Drop the whole field: a list that lacks one entry would imply that a member is gone.
        let removed = stored.as_object_mut().and_then(|fields| fields.remove(&field));
        if removed.is_none() {
            return (Some(EtcdClusterStatus::default()), lost);
        }
    }
}

/// Decodes `value`. An error holds the top-level field that failed, and a message with the full path below `name`.
pub(crate) fn decode<T: DeserializeOwned>(name: &str, value: &Value) -> Result<T, (String, String)> {
    serde_path_to_error::deserialize(value).map_err(|error| {
        let path = error.path().to_string();
        let field = path.split(['.', '[']).next().unwrap_or_default().to_owned();
        let place = match path.as_str() {
            "." | "?" => name.to_owned(),
            path => format!("{name}.{path}"),
        };
        (field, format!("{place}: {}", error.into_inner()))
    })
}

/// The API for one of Muster's custom resources, which returns the objects undecoded.
pub(crate) fn objects<K>(client: &Client, namespace: &str) -> Api<Lenient<DynamicObject>>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
{
    Api::namespaced_with(client.clone(), namespace, &ApiResource::erase::<K>(&()))
}
