//! Read requests that both controllers use.

use k8s_openapi::NamespaceResourceScope;
use kube::api::ListParams;
use kube::{Api, Client, Resource};

use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::response_limits;
use crate::k8s::watch::Kind;

/// The API for a namespace's objects of one kind.
pub(crate) fn namespaced<K>(client: &Client, namespace: &str) -> Api<Lenient<K>>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
{
    Api::namespaced(client.clone(), namespace)
}

/// Reads an object, if it exists. `what` completes "cannot read the …".
pub(crate) async fn get<K: Kind>(
    api: &Api<Lenient<K>>,
    name: &str,
    what: &'static str,
) -> Result<Option<K>, ReconcileError> {
    let found = api.get_opt(name).await.map_err(ReconcileError::reading(what))?;
    Ok(found.map(Lenient::into_inner))
}

/// Lists the objects with these `labels`, or all of them, by [`response_limits::list`].
pub(crate) async fn list<K: Kind, T>(
    api: &Api<Lenient<K>>,
    labels: Option<&str>,
    what: &'static str,
    keep: impl Fn(K) -> Option<T>,
) -> Result<Vec<T>, ReconcileError> {
    let objects = ListParams {
        label_selector: labels.map(str::to_owned),
        ..ListParams::default()
    };
    let found = response_limits::list(api, &objects, move |Lenient(object)| keep(object)).await;
    found.map_err(ReconcileError::reading(what))
}
