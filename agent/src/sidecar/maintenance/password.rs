//! Keeps authentication enabled in a cluster of the etcd chart, with the root password of its Secret.
//!
//! The leader's agent enables it. Any agent may change the password, since it may be the last one that knows the old one. It does
//! so at the latest when its pod terminates. It checks the Secret first, so a kubelet's stale copy cannot undo a change. Nothing
//! here disables authentication.

use std::sync::Arc;
use std::time::{Duration, Instant};

use muster_membership::Launcher;
use tokio::sync::watch;
use tokio::time::timeout;

use super::next_password::NextPassword;
use super::task::Task;
use crate::etcd::authentication::{Login, create_agent_user, set_root_password};
use crate::etcd::{Failure, Session};
use crate::pod::root_password::{LENGTHS, REJECTED};
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The interval between two reads of the Secret's file.
const POLL: Duration = Duration::from_secs(1);
/// The intervals between two checks with etcd: while something is wrong, and otherwise.
const RETRY: Duration = Duration::from_secs(10);
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// How long a change of the password may delay the preStop hook.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(8);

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
        "{REJECTED}, so members may be unable to join or leave. \
         Set auth.rbac.previousRootPassword to the password that etcd has, or add it to your own Secret under the password's \
         key followed by -previous. After a rollback, that may be the newer password of the revision that failed"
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

/// The loop's handle on the task.
#[derive(Debug)]
pub(super) struct RootPassword {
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
        let is_active = self.ctx.workload.is_of_chart() && view.observed.launcher == Launcher::Running;
        self.task.set(is_active.then_some(local));
    }

    /// Gives root the password that the next pod will have. That pod could not do so, because it will not know the present one.
    pub(super) async fn prepare_next_pod(&self) {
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

    pub(super) fn problem(&self) -> Option<Problem> {
        self.problem.borrow().clone()
    }
}

async fn run(
    ctx: Arc<Context>,
    next: Arc<NextPassword>,
    mut input: watch::Receiver<Option<Local>>,
    problem: watch::Sender<Option<Problem>>,
) {
    let (mut checked, mut checked_at, mut failures) = (None, Instant::now(), 0);
    loop {
        let Some(local) = *input.borrow_and_update() else {
            checked = None;
            problem.send_replace(None);
            match input.changed().await {
                Ok(()) => continue,
                Err(_) => return,
            }
        };
        let state = Some((local.leads, ctx.etcd.session().map(Session::wanted)));
        let is_well = failures == 0 && local.responds && problem.borrow().is_none();
        if state != checked || checked_at.elapsed() >= if is_well { CHECK_INTERVAL } else { RETRY } {
            let result = settle(&ctx, &next, local.leads, state != checked || !is_well).await;
            failures = if result.is_ok() { 0 } else { failures + 1 };
            if result.is_ok() || failures > FAILURE_THRESHOLD {
                (checked, checked_at) = (state, Instant::now());
                // A learner refuses logins, and so does a member without a quorum. A slow etcd has a reason of its own.
                let is_about_password = ctx.etcd.session().is_some() && local.leads && local.responds;
                problem
                    .send_replace(result.unwrap_or_else(|error| is_about_password.then_some(Problem::Failed(error))));
            }
        }
        if let Ok(Err(_)) = timeout(POLL, input.changed()).await {
            return;
        }
    }
}

/// Brings etcd in line with the Secret. `is_new` is false for a routine check.
async fn settle(ctx: &Context, next: &NextPassword, leads: bool, is_new: bool) -> Result<Option<Problem>, Failure> {
    let (etcd, url) = (&ctx.etcd, ctx.local_url());
    let Some(session) = etcd.session() else {
        return Ok(etcd.locks_agents_out(&url).await?.then_some(Problem::Missing));
    };
    let (wanted, user) = (session.wanted(), ctx.names.member_common_name(&ctx.config.namespace));
    if !LENGTHS.contains(&wanted.len()) {
        return Ok(Some(Problem::Unusable));
    }
    let mut login = etcd.log_in(&url, &wanted).await?;
    if leads && matches!(login, Login::AuthDisabled) {
        // Root may still exist from when authentication was last enabled.
        match etcd.change_password(&url, &wanted).await {
            Err(failure) if !failure.is_auth_error() => return Err(failure),
            _ => etcd.enable_authentication(&url, &user, &wanted).await?,
        }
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
        Login::Done(root) if is_new && ctx.config.certificates.are_used() => {
            create_agent_user(&url, *root, &user).await?
        }
        _ => {}
    }
    Ok(None)
}

/// Changes root's password if etcd has another one that this agent knows, and then logs in with the `wanted` one.
async fn change_to(ctx: &Context, session: &Session, wanted: &str) -> Result<Login, Failure> {
    let url = ctx.local_url();
    for earlier in session.earlier(wanted) {
        if let Login::Done(root) = ctx.etcd.log_in(&url, &earlier).await? {
            set_root_password(&url, *root, wanted).await?;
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
