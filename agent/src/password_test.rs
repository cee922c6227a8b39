//! The etcd chart's `helm test` of a root password: etcd must refuse a client that lacks it.

use anyhow::ensure;
use backon::{ConstantBuilder, Retryable as _};
use clap::Args;

use crate::etcd::authentication::Login;
use crate::etcd::{Etcd, Failure};
use crate::pod::certificates::Certificates;

/// The retries, a second apart, while etcd does not respond. A request has the short timeout of an agent beside its member.
const MORE_ATTEMPTS: usize = 20;

/// The settings of the test.
#[derive(Debug, Args)]
pub(crate) struct PasswordTest {
    /// Client URL of the cluster.
    #[arg(long)]
    endpoint: String,
    #[command(flatten)]
    certificates: Certificates,
}

impl PasswordTest {
    /// # Errors
    /// etcd is open, or does not respond.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let etcd = Etcd::new(self.certificates.clone());
        let attempts = ConstantBuilder::new().with_max_times(MORE_ATTEMPTS);
        let is_refused = (|| self.is_refused(&etcd)).retry(attempts).await?;
        ensure!(
            is_refused,
            "etcd serves clients that have no password. The StatefulSet's Events have the cause, unless its rollout is incomplete"
        );
        tracing::info!("etcd refuses a client without the password");
        Ok(())
    }

    async fn is_refused(&self, etcd: &Etcd) -> Result<bool, Failure> {
        if !self.certificates.are_used() {
            return etcd.locks_agents_out(&self.endpoint).await;
        }
        // The certificate is a login too, so only a wrong password shows whether etcd checks any.
        let wrong = format!("{:x}", rand::random::<u128>());
        let login = etcd.log_in(&self.endpoint, &wrong).await?;
        Ok(!matches!(login, Login::AuthDisabled))
    }
}
