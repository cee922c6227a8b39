//! Makes etcd's users, roles and permissions match those that the operator declares. The leader's agent does this.
//!
//! While neither the list's digest nor the auth store's revision changes, the only request is one for that revision.

mod pass;
mod plan;

use std::sync::Arc;
use std::time::Duration;

use muster_api::protocol::declared_users::UsersReport;
use muster_api::protocol::workload::AuthWish;
use tokio::sync::watch;
use tokio::time::sleep;

use self::pass::{Pass, PassError};
use super::task::Task;
use crate::etcd::auth_store::{AuthRevision, AuthStore};
use crate::kubernetes::{Kubernetes, WorkloadReader};
use crate::process::runtime::send_change;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between checks of the revision.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// The interval after a failure, and while authentication is about to be enabled.
const RETRY: Duration = Duration::from_secs(2);
/// The number of consecutive failures from which they are published, and retried less often.
const FAILURE_THRESHOLD: u32 = 5;

/// Starts the task that keeps the declared users in force. It publishes its result to `report`.
pub(super) fn start(ctx: &Context, report: watch::Sender<Option<UsersReport>>) -> Task<Option<String>> {
    let store = AuthStore::new(ctx.etcd.clone(), ctx.local_url(), &ctx.options);
    let reconciler = UsersReconciler::new(store, ctx.api.clone(), ctx.workload.clone(), report);
    Task::spawn(|digest| reconciler.run(digest))
}

/// The task's input: the announced digest; `None` unless this is the leader's agent.
pub(super) fn input(ctx: &Context, view: &MemberView<'_>) -> Option<String> {
    let settings = ctx.workload.settings();
    // An aborted migration must leave the old cluster's users as they were.
    let is_active = view.leads && !view.migrates() && settings.auth != AuthWish::Off;
    if is_active { settings.users.clone() } else { None }
}

/// The background task.
#[derive(Debug)]
struct UsersReconciler {
    store: AuthStore,
    api: Kubernetes,
    workload: Arc<WorkloadReader>,
    report: watch::Sender<Option<UsersReport>>,
    /// The result of the last finished pass.
    applied: UsersReport,
    /// The revision that this pass left, unless others wrote meanwhile. `None` once another pass has begun.
    revision: Option<AuthRevision>,
    failures: u32,
}

impl UsersReconciler {
    fn new(
        store: AuthStore,
        api: Kubernetes,
        workload: Arc<WorkloadReader>,
        report: watch::Sender<Option<UsersReport>>,
    ) -> Self {
        Self {
            store,
            api,
            workload,
            report,
            applied: UsersReport::default(),
            revision: None,
            failures: 0,
        }
    }

    /// Another digest, or the loss of leadership, abandons a pass at once.
    async fn run(mut self, mut input: watch::Receiver<Option<String>>) {
        loop {
            let digest = input.borrow_and_update().clone();
            let work = async {
                match digest {
                    Some(digest) => sleep(self.check(&digest).await).await,
                    None => {
                        self.report.send_replace(None);
                        (self.applied, self.revision, self.failures) = Default::default();
                        std::future::pending().await
                    }
                }
            };
            tokio::select! {
                () = work => {}
                changed = input.changed() => if changed.is_err() { return },
            }
        }
    }

    /// Reconciles the users, publishes the result, and returns the interval until the next check.
    async fn check(&mut self, digest: &str) -> Duration {
        let message = match self.settle(digest).await {
            Ok(true) => {
                self.failures = 0;
                String::new()
            }
            Ok(false) if self.workload.settings().auth == AuthWish::On => return RETRY,
            Ok(false) => return CHECK_INTERVAL,
            Err(error) => {
                tracing::info!("etcd users: {error}");
                self.failures = self.failures.saturating_add(1);
                if self.failures < FAILURE_THRESHOLD {
                    return RETRY;
                }
                error.to_string()
            }
        };
        let next = Some(UsersReport {
            message,
            ..self.applied.clone()
        });
        send_change(&self.report, next);
        CHECK_INTERVAL
    }

    /// Makes a pass if one is due. Returns `false` if authentication is disabled, because etcd checks no passwords then.
    async fn settle(&mut self, digest: &str) -> Result<bool, PassError> {
        let Some(before) = self.store.revision().await? else {
            return Ok(false);
        };
        if self.revision == Some(before) && self.applied.digest == digest {
            return Ok(true);
        }
        let list = self.api.declared_users(digest).await?;
        self.revision = None;
        let outcome = Pass::new(&self.store, &self.workload, digest).run(&list.users).await?;
        if outcome.writes > 0 {
            tracing::info!(
                users = list.users.len(),
                writes = outcome.writes,
                "updated etcd's users"
            );
        }
        // A write by any other client puts the actual revision beyond this one, so the next check makes another pass.
        self.revision = Some(AuthRevision {
            revision: before.revision + outcome.writes,
            ..before
        });
        self.applied = UsersReport {
            digest: digest.to_owned(),
            message: String::new(),
            problems: outcome.problems,
        };
        Ok(true)
    }
}

#[cfg(test)]
mod tests;
