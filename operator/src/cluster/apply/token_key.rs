//! Creates the key that signs etcd's login tokens.

use futures::TryFutureExt;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use muster_api::HexId;
use muster_api::protocol::birth::token_key::of_cluster;
use serde_json::json;

use super::Target;
use crate::cluster::build;
use crate::cluster::build::token_key::KEY;
use crate::cluster::spec::ValidSpec;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::ownership;
use crate::k8s::patch::as_operator;

impl Target<'_> {
    /// Ensures that the key exists. Running members have read an existing one, so it changes only to what their agents
    /// derive from it for the cluster `own`. Agents of earlier releases then start etcd with the same key.
    ///
    /// # Errors
    /// A request failed.
    pub(crate) async fn token_key(&self, cluster: &ValidSpec, own: Option<HexId>) -> Result<(), ReconcileError> {
        let (secrets, name) = (self.secrets(), cluster.names.token_key());
        let found = secrets
            .get_opt(&name)
            .map_err(ReconcileError::reading("Secret"))
            .await?;
        match found.map(Lenient::into_inner) {
            Some(secret) if ownership::check("Secret", &secret.metadata, self.cluster).is_ok() => {
                let secret = self.set_owner(secret, cluster.data_owner()).await?;
                let Some(data) = own.and_then(|own| with_id(&secret, own)) else {
                    return Ok(());
                };
                let version = secret.metadata.resource_version;
                let patch = json!({ "metadata": { "resourceVersion": version }, "data": { KEY: data } });
                self.patch_secret(&name, &patch).await
            }
            Some(_) => Ok(()),
            None => {
                let wanted = Lenient(build::token_key::build(cluster));
                let failed = ReconcileError::writing(format!("create Secret {name}"));
                secrets.create(&as_operator(), &wanted).map_err(failed).await.map(drop)
            }
        }
    }
}

/// The key of the cluster `own`, unless the Secret has that already or has no key.
fn with_id(secret: &Secret, own: HexId) -> Option<ByteString> {
    let ByteString(key) = secret.data.as_ref()?.get(KEY)?;
    let wanted = of_cluster(key, own);
    (!key.is_empty() && wanted != *key).then_some(ByteString(wanted))
}
