//! Creates the key that signs etcd's login tokens.

use futures::TryFutureExt;

use super::Target;
use crate::cluster::build;
use crate::cluster::spec::ValidSpec;
use crate::k8s::error::ReconcileError;
use crate::k8s::lenient::Lenient;
use crate::k8s::ownership;
use crate::k8s::patch::as_operator;

impl Target<'_> {
    /// Ensures that the key exists. An existing one never changes, because running members have read it.
    ///
    /// # Errors
    /// A request failed.
    pub(crate) async fn token_key(&self, cluster: &ValidSpec) -> Result<(), ReconcileError> {
        let (secrets, name) = (self.secrets(), cluster.names.token_key());
        let found = secrets
            .get_opt(&name)
            .map_err(ReconcileError::reading("Secret"))
            .await?;
        match found.map(Lenient::into_inner) {
            Some(secret) if ownership::check("Secret", &secret.metadata, self.cluster).is_ok() => {
                self.set_owner(secret, cluster.data_owner()).await.map(drop)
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
