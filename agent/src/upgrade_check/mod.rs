//! The hook of the etcd chart: refuses a Helm upgrade or rollback that would cost the quorum or data.
//!
//! Without the operator, Kubernetes replaces the pods. It starts with the highest one even while another is down, and ignores the
//! PodDisruptionBudget. `read` gathers the facts, and the pure `decide` judges them. If a release is to cure an outage,
//! `stuck` chooses from the same facts the pods that the agents then delete.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use muster_api::Names;

use self::decide::{Change, Refusal, decide};
use crate::kubernetes::{ApiClock, connect};
use crate::request_counts::RequestCounts;

mod decide;
pub(crate) mod read;
pub(crate) mod stuck;
#[cfg(test)]
mod tests;

/// The interval between two checks of an unhealthy cluster.
const POLL: Duration = Duration::from_secs(1);
const OVERRIDE: &str = "To go ahead anyway, upgrade with upgradeCheck.override=true, or roll back with --no-hooks. \
                        After a refused rollback, Helm accepts no upgrade until a rollback succeeds.";

/// The settings of the check.
#[derive(Debug, Args)]
pub(crate) struct UpgradeCheck {
    /// Name of the cluster and of its StatefulSet.
    #[arg(long)]
    cluster: String,
    /// Seconds to wait for an unhealthy cluster to recover.
    #[arg(long, default_value_t = 30)]
    timeout: u64,
    #[command(flatten)]
    change: Change,
}

impl UpgradeCheck {
    /// Checks the cluster until it can take the change, and prints the result.
    ///
    /// # Errors
    /// The program does not run in a pod.
    pub(crate) async fn run(&self) -> anyhow::Result<ExitCode> {
        let client = connect(None, &ApiClock::default(), &RequestCounts::default())?;
        let names = Names::new(&self.cluster).headless();
        let deadline = Instant::now() + Duration::from_secs(self.timeout);
        let refusal = loop {
            let verdict = match read::cluster(&client, &names).await {
                Ok(found) => decide(&names, &found, &self.change),
                Err(error) => Err(Refusal::Unhealthy(format!("cannot read its objects: {error:#}"))),
            };
            match verdict {
                Ok(()) => {
                    tracing::info!("etcd cluster {names} can take the change.");
                    return Ok(ExitCode::SUCCESS);
                }
                Err(Refusal::Unhealthy(_)) if Instant::now() < deadline => tokio::time::sleep(POLL).await,
                Err(refusal) => break refusal,
            }
        };
        match refusal {
            Refusal::Unhealthy(cause) => {
                tracing::error!("Refused: etcd cluster {names} is not healthy: {cause}. Repair it first. {OVERRIDE}");
            }
            Refusal::Risky(cause) => tracing::error!("Refused: {cause}. {OVERRIDE}"),
            Refusal::Impossible(cause) => tracing::error!("Refused: {cause}."),
        }
        Ok(ExitCode::FAILURE)
    }
}
