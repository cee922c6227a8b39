//! The hook of the etcd chart: refuses a Helm upgrade or rollback that would cost the quorum or data.
//!
//! Without the operator, Kubernetes replaces the pods. It starts with the highest one even while another is down, and ignores the
//! PodDisruptionBudget. From 1.37 on, it first deletes all that are not ready.
//!
//! `read`, `password` and `own_ca` gather the facts, and the pure `decide` judges them. If a release is to cure an
//! outage, `restart` deletes the pods that would keep it from taking effect. `own_secret` decides whether Helm keeps
//! the Secret of an earlier revision, and `event` records a refusal.

use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use kube::Client;
use muster_api::Names;
use muster_api::reasons::cure::{Installer, Site, Step};

use self::decide::{decide, pods_to_restart};
use self::facts::{Change, Found, Lockout};
use self::password::Credentials;
use self::refusal::Kind;
use crate::kubernetes::{ApiClock, connect};
use crate::net::request_counts::RequestCounts;

mod decide;
mod event;
mod facts;
mod own_ca;
mod own_secret;
mod password;
mod read;
mod refusal;
mod restart;
#[cfg(test)]
mod tests;
mod volumes;
mod votes;

/// The interval between two checks of an unhealthy cluster.
const POLL: Duration = Duration::from_secs(1);
/// How long the cluster must be down before its pods are deleted. It is longer than an election.
const OUTAGE: Duration = Duration::from_secs(5);
const OVERRIDE: &str = " To go ahead anyway, upgrade with upgradeCheck.override=true, or roll back with --no-hooks. \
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
    #[command(flatten)]
    credentials: Credentials,
}

impl UpgradeCheck {
    async fn read(&self, client: &Client, names: &Names) -> anyhow::Result<Found> {
        let found = read::cluster(client, names).await?;
        let lockout = if own_ca::is_lost(Path::new(own_ca::FOLDER), &found, &self.change) {
            Some(Lockout::LostCa)
        } else {
            self.credentials.lockout(client, names, &found, &self.change).await?
        };
        // A login can take seconds, and the quorum must be judged as it is now.
        let found = if found.risks_login(&self.change) {
            read::cluster(client, names).await?
        } else {
            found
        };
        let loses_policy = self.change.drops_policy && read::has_unseen_policy(client, names).await?;
        Ok(Found {
            lockout,
            loses_policy,
            ..found
        })
    }

    /// Checks the cluster until it can take the change, and prints the result.
    ///
    /// # Errors
    /// The program does not run in a pod, or cannot delete what it must.
    pub(crate) async fn run(&self) -> anyhow::Result<ExitCode> {
        let client = connect(None, &ApiClock::default(), &RequestCounts::default())?;
        let names = Names::new(&self.cluster).headless();
        let site = Site {
            installer: Installer::Chart,
            namespace: client.default_namespace(),
            name: &self.cluster,
        };
        let deadline = Instant::now() + Duration::from_secs(self.timeout);
        let mut down_since = None;
        let refusal = loop {
            let since = down_since.take().unwrap_or_else(Instant::now);
            let verdict = match self.read(&client, &names).await {
                Ok(found) => decide(&names, &found, &self.change).map(|()| found),
                Err(error) => Err(Kind::Unhealthy.because(format!("cannot read the objects of {names}: {error:#}"))),
            };
            match verdict {
                Ok(found) => {
                    if let Some(permits) = pods_to_restart(&names, &found, &self.change) {
                        if since.elapsed() < OUTAGE {
                            down_since = Some(since);
                            tokio::time::sleep(POLL).await;
                            continue;
                        }
                        tracing::info!(
                            "No member of {names} serves. Deleting its StatefulSet and pods, which the release creates again."
                        );
                        restart::clear(&client, &names, found.set.as_ref().map(|set| &*set.uid), &permits).await?;
                    } else if found.is_stuck(&self.change) {
                        tracing::warn!(
                            "No member of {names} serves. If its pods still fail after this change, delete them."
                        );
                    } else if found.partition() > 0 {
                        let resume = Step::Partition(0).command(site).unwrap_or_default();
                        tracing::warn!("The rollout is paused. Once all pods are ready, resume it with `{resume}`.");
                    }
                    self.credentials.warn_if_missing();
                    if self.credentials.existing_secret.is_some() {
                        own_secret::settle(&client, &names, self.credentials.keep_secret, &found).await?;
                    }
                    tracing::info!("etcd cluster {names} can take the change.");
                    return Ok(ExitCode::SUCCESS);
                }
                Err(refusal) if refusal.kind == Kind::Unhealthy && Instant::now() < deadline => {
                    tokio::time::sleep(POLL).await
                }
                Err(refusal) => break refusal,
            }
        };
        let cure = refusal.cure.map(|cure| format!(" Or, {}.", cure.message(site)));
        let last_resort = if refusal.kind == Kind::Impossible { "" } else { OVERRIDE };
        tracing::error!("Refused: {}.{}{last_resort}", refusal.cause, cure.unwrap_or_default());
        event::record(&client, &names, &refusal.cause).await;
        Ok(ExitCode::FAILURE)
    }
}
