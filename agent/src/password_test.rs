//! The etcd chart's `helm test` of a root password: etcd must refuse a client that lacks it.

use anyhow::ensure;
use clap::Args;

use crate::etcd::Etcd;
use crate::etcd::authentication::Login;
use crate::pod::certificates::Certificates;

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
        let is_refused = if self.certificates.are_used() {
            // The certificate is a login too, so only a wrong password shows whether etcd checks any.
            let wrong = format!("{:x}", rand::random::<u128>());
            !matches!(etcd.log_in(&self.endpoint, &wrong).await?, Login::AuthDisabled)
        } else {
            etcd.locks_agents_out(&self.endpoint).await?
        };
        ensure!(
            is_refused,
            "etcd serves clients that have no password. The StatefulSet's Events have the cause, unless its rollout is incomplete"
        );
        tracing::info!("etcd refuses a client without the password");
        Ok(())
    }
}
