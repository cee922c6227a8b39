//! Keeps root's password as its Secret has it, where the agents log in with it.
//!
//! In a cluster of the etcd chart, the leader's agent also enables authentication. Any agent may change the password, since it may be the last one that knows the old one. It does
//! so at the latest when its pod terminates. It checks the Secret first, so a kubelet's stale copy cannot undo a change. Nothing
//! here disables authentication.

use std::sync::Arc;
use std::time::{Duration, Instant};

use muster_api::protocol::names::METRICS_PORT;
use muster_membership::Launcher;
use tokio::sync::watch;
use tokio::time::timeout;

use super::next_password::NextPassword;
use super::task::Task;
use crate::etcd::authentication::{Login, create_agent_user, set_root_password};
use crate::etcd::{Failure, Session};
use crate::net::linearizable_read::serves;
use crate::net::secure_get::ConnectionPool;
use crate::pod::root_password::LENGTHS;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between two reads of the Secret's file.
const POLL: Duration = Duration::from_secs(1);
/// The intervals between two checks with etcd: while something is wrong, and otherwise.
const RETRY: Duration = Duration::from_secs(10);
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// How long a change of the password may delay the preStop hook.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(8);
/// A member that completes a read within this time has no backlog that could make a login time out.
const PROMPT_READ: Duration = Duration::from_secs(3);

/// The number of consecutive failures that are retried at once, and not reported.
const FAILURE_THRESHOLD: u32 = 3;

/// What an administrator has to correct.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Problem {
    #[error(
        "the root password in the Secret must have 1 to 72 bytes of text. Authentication is unchanged until it has"
    )]
    Unusable,
    #[error("cannot enable authentication or set the root password: {0}")]
    Failed(Failure),
    #[error(
        "etcd rejects the root password in the Secret, so members may be unable to join or leave. \
         If the etcd chart writes the Secret, set auth.rbac.previousRootPassword to the password that etcd has. Otherwise add that \
         to the Secret, under the password's key followed by -previous. After a Helm rollback, that may be the newer password of the revision that failed"
    )]
    Rejected,
    #[error(
        "etcd requires authentication, and the agent has no password, so no member can join or leave. Set auth.rbac.create \
         and auth.rbac.rootPassword, with upgradeCheck.override, or run `etcdctl --user root:PASSWORD auth disable`"
    )]
    Missing,
}

/// The task's input while etcd runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Local {
    leads: bool,
    responds: bool,
}

/// What the member was doing when a check failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Circumstance {
    /// It does not lead, or does not respond. A learner refuses logins, and so does a member without a quorum.
    NotInCharge,
    /// It leads, but is behind. That has a reason of its own.
    Busy,
    /// It leads and serves, so nothing else explains the failure.
    Serving,
}

/// The results of the checks so far.
#[derive(Debug, Default)]
struct Checks {
    /// The number of consecutive failures, and how many of the last ones happened while the member served.
    failures: u32,
    unexplained: u32,
    problem: Option<Problem>,
}

impl Checks {
    fn note_success(&mut self, problem: Option<Problem>) {
        *self = Self {
            problem,
            ..Self::default()
        };
    }

    fn note_failure(&mut self, failure: Failure, circumstance: Circumstance) {
        self.failures += 1;
        self.unexplained = if circumstance == Circumstance::Serving {
            self.unexplained + 1
        } else {
            0
        };
        // A backlog does not change what etcd has said about the password.
        let stays_known =
            circumstance != Circumstance::NotInCharge && !matches!(self.problem, Some(Problem::Failed(_)));
        if self.unexplained > FAILURE_THRESHOLD {
            self.problem = Some(Problem::Failed(failure));
        } else if self.failures > FAILURE_THRESHOLD && !stays_known {
            self.problem = None;
        }
    }

    fn retries_at_once(&self) -> bool {
        (1..=FAILURE_THRESHOLD).contains(&self.failures)
    }
}

/// The loop's handle on the task.
pub(crate) struct RootPassword {
    ctx: Arc<Context>,
    task: Task<Option<Local>>,
    next: Arc<NextPassword>,
    problem: watch::Receiver<Option<Problem>>,
}

impl RootPassword {
    pub(super) fn start(ctx: &Arc<Context>) -> Self {
        let (sender, problem) = watch::channel(None);
        let next = Arc::<NextPassword>::default();
        let task = Task::spawn(|input| run(ctx.clone(), next.clone(), input, sender));
        Self {
            ctx: ctx.clone(),
            task,
            next,
            problem,
        }
    }

    pub(super) fn update(&self, view: &MemberView<'_>) {
        let local = Local {
            leads: view.leads,
            responds: view.observed.local.fresh(view.now).is_some(),
        };
        // A migration can be rolled back, so it changes nothing while old members remain.
        let logs_in = self.ctx.etcd.session().is_some() && !view.migrates();
        let is_active = (logs_in || self.ctx.workload.is_of_chart()) && view.observed.launcher == Launcher::Running;
        self.task.set(is_active.then_some(local));
    }

    /// Gives root the password that the next pod will have. That pod could not do so, because it will not know the present one.
    /// This must be done while etcd serves.
    pub(crate) async fn prepare_next_pod(&self) {
        let Some(session) = self.ctx.etcd.session() else { return };
        let next = self.next.read(&self.ctx, &session.wanted(), Duration::ZERO).await;
        if session.has_accepted(&next) || !LENGTHS.contains(&next.len()) {
            return;
        }
        match timeout(CHANGE_TIMEOUT, change_to(&self.ctx, session, &next)).await {
            Ok(Ok(_)) => {}
            Ok(Err(error)) => tracing::warn!(%error, "cannot change the root password before this pod terminates"),
            Err(_) => tracing::warn!("changing the root password before this pod terminates has timed out"),
        }
    }

    /// What is wrong with the root password, if anything.
    pub(crate) fn problem(&self) -> Option<Problem> {
        self.problem.borrow().clone()
    }
}

async fn run(
    ctx: Arc<Context>,
    next: Arc<NextPassword>,
    mut input: watch::Receiver<Option<Local>>,
    problem: watch::Sender<Option<Problem>>,
) {
    let mut checked = None;
    let mut checked_at = Instant::now();
    let mut checks = Checks::default();
    loop {
        let Some(local) = *input.borrow_and_update() else {
            checked = None;
            checks = Checks::default();
            problem.send_replace(None);
            match input.changed().await {
                Ok(()) => continue,
                Err(_) => return,
            }
        };
        let state = Some((local.leads, ctx.etcd.session().map(Session::wanted)));
        let is_well = checks.failures == 0 && local.responds && checks.problem.is_none();
        // Another agent may have changed the password, which this pod's copy of the Secret shows up to 2 min later.
        let is_locked_out = ctx.etcd.session().is_some_and(Session::take_rejection) && checks.problem.is_none();
        if is_locked_out {
            next.expire().await;
        }
        let interval = if is_well { CHECK_INTERVAL } else { RETRY };
        if state != checked || is_locked_out || checked_at.elapsed() >= interval {
            match settle(&ctx, &next, local.leads, state != checked || !is_well).await {
                Ok(found) => checks.note_success(found),
                Err(failure) => checks.note_failure(failure, circumstance(&ctx, local).await),
            }
            problem.send_replace(checks.problem.clone());
            if !checks.retries_at_once() {
                checked = state;
                checked_at = Instant::now();
            }
        }
        if let Ok(Err(_)) = timeout(POLL, input.changed()).await {
            return;
        }
    }
}

async fn circumstance(ctx: &Context, local: Local) -> Circumstance {
    if ctx.etcd.session().is_none() || !local.leads || !local.responds {
        Circumstance::NotInCharge
    } else if serves(&ConnectionPool::default(), &ctx.local_host(METRICS_PORT), PROMPT_READ).await {
        Circumstance::Serving
    } else {
        Circumstance::Busy
    }
}

/// Brings etcd in line with the Secret. `is_new` is false for a routine check.
async fn settle(ctx: &Context, next: &NextPassword, leads: bool, is_new: bool) -> Result<Option<Problem>, Failure> {
    let (etcd, url) = (&ctx.etcd, ctx.local_url());
    let Some(session) = etcd.session() else {
        return Ok(etcd.locks_agents_out(&url).await?.then_some(Problem::Missing));
    };
    let (wanted, user) = (session.wanted(), ctx.agents_user());
    if !LENGTHS.contains(&wanted.len()) {
        return Ok(Some(Problem::Unusable));
    }
    let mut login = etcd.log_in(&url, &wanted).await?;
    // With the operator, the spec decides that.
    if leads && ctx.workload.is_of_chart() && matches!(login, Login::AuthDisabled) {
        etcd.enable_authentication(&url, &user, &wanted).await?;
        tracing::info!("enabled etcd authentication");
    }
    if matches!(login, Login::WrongPassword) {
        login = change_to(ctx, session, &next.read(ctx, &wanted, CHECK_INTERVAL).await).await?;
    } else {
        session.accept(&wanted);
    }
    match login {
        Login::WrongPassword | Login::NoPassword => return Ok(Some(Problem::Rejected)),
        // Adopted or restored data lacks the user of the certificate with which etcdctl and backups connect.
        Login::Done(root) if is_new && ctx.config.certificates.are_used() => create_agent_user(*root, &user).await?,
        _ => {}
    }
    Ok(None)
}

/// Changes root's password if etcd has another one that this agent knows, and then logs in with the `wanted` one.
async fn change_to(ctx: &Context, session: &Session, wanted: &str) -> Result<Login, Failure> {
    let url = ctx.local_url();
    for earlier in session.earlier(wanted) {
        if let Login::Done(root) = ctx.etcd.log_in(&url, &earlier).await? {
            set_root_password(*root, wanted).await?;
            session.accept(wanted);
            tracing::info!("changed the root password to that in the Secret");
            break;
        }
    }
    let login = ctx.etcd.log_in(&url, wanted).await?;
    if matches!(login, Login::Done(_)) {
        session.accept(wanted);
    }
    Ok(login)
}

#[cfg(test)]
mod tests {
    use super::Circumstance::{Busy, NotInCharge, Serving};
    use super::*;

    fn timed_out() -> Failure {
        Failure::Unknown("no response".into())
    }

    /// The problem after a check with this result, and failures in these circumstances.
    fn after(known: Option<Problem>, failures: &[Circumstance]) -> Option<Problem> {
        let mut checks = Checks::default();
        checks.note_success(known);
        for circumstance in failures {
            checks.note_failure(timed_out(), *circumstance);
        }
        checks.problem
    }

    #[test]
    fn only_failures_of_a_leader_that_serves_are_blamed_on_authentication() {
        assert_eq!(after(None, &[Serving; 4]), Some(Problem::Failed(timed_out())));
        assert_eq!(after(None, &[Serving; 3]), None);
        assert_eq!(after(None, &[Busy; 9]), None);
        assert_eq!(
            after(None, &[Busy, Busy, Busy, Busy, Serving]),
            None,
            "its backlog has just ended"
        );
        assert_eq!(after(None, &[Serving, Serving, Serving, Serving, Busy]), None);
    }

    #[test]
    fn a_busy_leader_still_reports_a_wrong_password() {
        assert_eq!(after(Some(Problem::Rejected), &[Busy; 9]), Some(Problem::Rejected));
        assert_eq!(after(Some(Problem::Rejected), &[NotInCharge; 4]), None);
    }
}
