//! Creates the key that signs etcd's login tokens.

use super::Target;
use crate::cluster::build;
use crate::cluster::spec::ValidSpec;
use crate::k8s::error::ReconcileError;
use crate::k8s::ownership;

impl Target<'_> {
    /// Returns whether the key exists, after creating a missing one if it `may_create` that. An existing one never changes, because running
    /// members have read it.
    ///
    /// # Errors
    /// A request failed.
    pub(crate) async fn token_key(&self, cluster: &ValidSpec, may_create: bool) -> Result<bool, ReconcileError> {
        match self.secret(&cluster.names.token_key()).await? {
            Some(secret) if ownership::check("Secret", &secret.metadata, self.cluster).is_ok() => {
                self.set_owner(secret, cluster.data_owner()).await?;
            }
            Some(_) => {}
            None if may_create => self.create_secret(build::token_key::build(cluster)).await?,
            None => return Ok(false),
        }
        Ok(true)
    }
}
