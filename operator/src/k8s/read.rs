//! Read requests for single objects.

use kube::Api;

use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::watch::Kind;

/// Reads an object, if it exists. `what` completes "cannot read the …".
pub(crate) async fn get<K: Kind>(
    api: &Api<Lenient<K>>,
    name: &str,
    what: &'static str,
) -> Result<Option<K>, ReconcileError> {
    let found = api.get_opt(name).await.map_err(ReconcileError::reading(what))?;
    Ok(found.map(Lenient::into_inner))
}
