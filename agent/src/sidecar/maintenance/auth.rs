//! Keeps etcd's authentication in the state that the operator requests. The leader's agent does this.

use std::sync::Arc;
use std::time::{Duration, Instant};

use k8s_openapi::jiff::Timestamp;
use muster_api::HexId;
use muster_api::crd::auth::AuthStatus;
use muster_api::protocol::workload::AuthWish;
use muster_api::values::password::read_password;
use muster_membership::{Birth, Workload};
use tokio::sync::watch;
use tokio::time::timeout;

use super::task::Task;
use crate::etcd::authentication::{Login, create_agent_user, disable};
use crate::etcd::{Etcd, Failure};
use crate::kubernetes::WorkloadReader;
use crate::pod::certificates::Certificates;
use crate::process::runtime::send_change;
use crate::sidecar::context::Context;
use crate::sidecar::flags::client_auth::root_token;
use crate::sidecar::member::MemberView;

/// The interval before a failed step is retried.
const RETRY: Duration = Duration::from_secs(5);
/// The interval between checks, in case an administrator has deleted or restored the agents' user.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// The number of checks of only the agents' user between two full checks, whose login costs etcd 0.1 s.
const QUICK_CHECKS: u32 = 9;
/// The number of consecutive failures that are not published, because etcd may be changing its leader.
const FAILURE_THRESHOLD: u32 = 3;
/// The same for a Secret that the kubelet has not mounted yet: 2.5 min.
const MOUNT_FAILURE_THRESHOLD: u32 = 30;
/// The timeout for confirming the requested state with the API server.
const CONFIRMATION: Duration = Duration::from_secs(5);
/// How long root's password must differ from the Secret's before it is changed. The kubelets update the pods one by
/// one, within 2 min, and the leader may change meanwhile.
const SPREAD: Duration = Duration::from_secs(150);

/// The background task.
#[derive(Debug)]
struct AuthReconciler {
    etcd: Etcd,
    workload: Arc<WorkloadReader>,
    /// The local etcd's client URL.
    url: String,
    /// The common name in the agents' certificates.
    user: String,
    pod: String,
    namespace: String,
    /// The Secret with root's password.
    secret: String,
    certificates: Certificates,
    known: AuthState,
}

/// The task's input.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct AuthInput {
    desired: AuthWish,
    /// `Some` if the users were restored from the snapshot in the spec. Anyone with that snapshot can read all of its
    /// data anyway, so the agents take over without the old password.
    restored: Option<Restored>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Restored {
    /// The cluster ID, if the token key depends on it.
    own_token_key: Option<HexId>,
}

/// Whether the record's cluster started from the snapshot in the spec, given that its founder started from some snapshot.
fn is_restored(record: &Birth) -> bool {
    record.restore.is_some() && record.predecessors.is_empty() && record.joins.is_empty() && !record.adopts
}

/// What the previous steps have shown.
#[derive(Debug, Default)]
struct AuthState {
    /// Whether authentication is enabled; `None` while that is unknown.
    enabled: Option<bool>,
    /// The message about the last step, and the number of consecutive failures.
    last_message: String,
    failures: u32,
    quick_checks: u32,
    /// The password that was in the file at the last check.
    read: Option<String>,
    /// A password that is not known to be root's, and the time since which it should be.
    other: Option<(String, Instant)>,
}

/// Why a step failed.
#[derive(Debug, thiserror::Error)]
enum AuthError {
    #[error(
        "The root password is not mounted in the pod yet. The kubelet mounts it within 2 min if Secret {0} has the \
         key password, or the entry in spec.auth.rootPasswordFrom exists."
    )]
    NoSecret(String),
    #[error(
        "No member can join or leave: etcd has authentication enabled and rejects the agents. Put the root password \
         in Secret {secret} and set spec.auth.enabled, or run `{etcdctl} user add {user} --no-password` and \
         `{etcdctl} user grant-role {user} root`."
    )]
    LockedOut {
        user: String,
        secret: String,
        etcdctl: String,
    },
    #[error(
        "No member can join or leave: etcd has authentication enabled, and the agents have no password. Put the root password \
         under the key password of Secret {0}, and then set spec.auth.enabled."
    )]
    Nameless(String),
    #[error(
        "No member can join or leave: etcd rejects the root password in the Secret. Add the password that etcd has to that Secret, \
         under the password's key followed by -previous."
    )]
    Rejected,
    #[error("Authentication is unchanged: the API server has not confirmed the StatefulSet's requested state.")]
    Unconfirmed,
    #[error("A request as the agents' etcd user failed: {0}.")]
    Etcd(#[from] Failure),
}

/// Starts the task that keeps etcd's authentication in the requested state. It publishes its result to `status`.
pub(super) fn start(ctx: &Context, status: watch::Sender<Option<AuthStatus>>) -> Task<Option<AuthInput>> {
    let reconciler = AuthReconciler {
        etcd: ctx.etcd.clone(),
        workload: ctx.workload.clone(),
        url: ctx.local_url(),
        user: ctx.agents_user(),
        pod: ctx.config.pod.clone(),
        namespace: ctx.config.namespace.clone(),
        secret: ctx.names.root_password(),
        certificates: ctx.config.certificates.clone(),
        known: AuthState::default(),
    };
    Task::spawn(|requested| reconciler.run(requested, status))
}

/// The requested state; `None` unless this is the leader's agent. A migration can be rolled back, so it changes nothing while old
/// members remain.
pub(super) fn input(ctx: &Context, view: &MemberView<'_>) -> Option<AuthInput> {
    let desired = if view.migrates() {
        AuthWish::Nothing
    } else {
        ctx.workload.settings().auth
    };
    let founder = view.volume.map(|volume| volume.identity());
    let is_of_snapshot = view.observed.known_record().is_some_and(is_restored);
    let founder = founder.filter(|founder| founder.restored_from.is_some() && is_of_snapshot);
    let restored = founder.map(|founder| Restored {
        own_token_key: founder.own_token_key,
    });
    let is_active = view.leads && !ctx.workload.is_of_chart();
    is_active.then_some(AuthInput { desired, restored })
}

impl AuthReconciler {
    async fn run(mut self, mut desired: watch::Receiver<Option<AuthInput>>, state: watch::Sender<Option<AuthStatus>>) {
        loop {
            let wanted = *desired.borrow_and_update();
            let pause = match wanted {
                None => {
                    // The state may change before the local member leads again.
                    (self.known.quick_checks, self.known.failures) = (0, 0);
                    (self.known.enabled, self.known.other) = (None, None);
                    state.send_replace(None);
                    Duration::MAX
                }
                Some(wanted) => {
                    let settled = self.settle(wanted).await;
                    self.publish(&settled, &state);
                    match settled {
                        Ok(()) => CHECK_INTERVAL,
                        // Retry soon: rereading a file is cheap, and the first failures may be due to an election.
                        Err(AuthError::NoSecret(_)) => RETRY,
                        Err(_) if self.known.failures < FAILURE_THRESHOLD => RETRY,
                        Err(_) => CHECK_INTERVAL,
                    }
                }
            };
            if let Ok(Err(_)) = timeout(pause, desired.changed()).await {
                return;
            }
        }
    }

    /// Logs a new result, and publishes it once it has persisted.
    fn publish(&mut self, settled: &Result<(), AuthError>, state: &watch::Sender<Option<AuthStatus>>) {
        let message = settled.as_ref().err().map(ToString::to_string).unwrap_or_default();
        self.known.failures = if message.is_empty() { 0 } else { self.known.failures + 1 };
        if message != self.known.last_message {
            let state = if message.is_empty() { "settled" } else { &message };
            tracing::info!(enabled = self.known.enabled, "etcd authentication: {state}");
            self.known.last_message.clone_from(&message);
        }
        let patience = match settled {
            Err(AuthError::NoSecret(_)) => MOUNT_FAILURE_THRESHOLD,
            _ => FAILURE_THRESHOLD,
        };
        let lasts = self.known.failures == 0 || self.known.failures >= patience;
        if let Some(enabled) = self.known.enabled.filter(|_| lasts) {
            let next = Some(AuthStatus {
                enabled,
                message,
                users: None,
            });
            send_change(state, next);
        }
    }

    async fn settle(&mut self, AuthInput { desired, restored }: AuthInput) -> Result<(), AuthError> {
        match desired {
            AuthWish::On => self.enable(restored).await,
            AuthWish::Off => self.disable().await,
            AuthWish::Nothing | AuthWish::Tell => self.check(desired).await,
        }
    }

    /// Checks whether the agents have access, and with [`AuthWish::Tell`] also whether authentication is enabled.
    async fn check(&mut self, desired: AuthWish) -> Result<(), AuthError> {
        if self.etcd.locks_agents_out(&self.url).await? {
            self.known.enabled = Some(true);
            return Err(self.locked_out());
        }
        if desired == AuthWish::Tell {
            self.log_in(&self.password()).await?;
        }
        Ok(())
    }

    async fn disable(&mut self) -> Result<(), AuthError> {
        self.known.quick_checks = 0;
        let login = self.log_in(&self.password()).await?;
        if matches!(login, Login::AuthDisabled) {
            return Ok(());
        }
        self.confirm(AuthWish::Off).await?;
        match self.etcd.disable_authentication(&self.url).await {
            Err(refusal) if refusal.is_auth_error() => match login {
                Login::Done(root) => disable(*root).await?,
                _ => return Err(self.locked_out()),
            },
            done => done?,
        }
        self.known.enabled = Some(false);
        Ok(())
    }

    async fn enable(&mut self, restored: Option<Restored>) -> Result<(), AuthError> {
        let password = self.password();
        if password.is_empty() {
            if self.known.enabled.is_none() {
                self.log_in(&password).await?;
            }
            return Err(AuthError::NoSecret(self.secret.clone()));
        }
        if self.known.read.as_ref() != Some(&password) {
            (self.known.read, self.known.quick_checks) = (Some(password.clone()), 0);
        }
        if self.known.quick_checks > 0 && self.etcd.has_root_role(&self.url, &self.user).await? {
            self.known.quick_checks -= 1;
            return Ok(());
        }
        self.known.quick_checks = 0;
        let login = self.log_in(&password).await?;
        if matches!(login, Login::AuthDisabled) {
            self.confirm(AuthWish::On).await?;
            self.etcd
                .enable_authentication(&self.url, &self.user, &password)
                .await?;
            self.known.enabled = Some(true);
            if let Some(session) = self.etcd.session() {
                session.accept(&password);
            }
            return Ok(());
        }
        let known = self.etcd.has_root_role(&self.url, &self.user).await?;
        match login {
            Login::Done(root) if !known => {
                self.confirm(AuthWish::On).await?;
                create_agent_user(*root, &self.user).await?;
            }
            _ if !known => self.take_over(restored, &password).await?,
            // Agents that log in change the password together.
            Login::WrongPassword if self.etcd.session().is_none() => return self.adopt(&password).await,
            _ => {}
        }
        self.known.other = None;
        self.known.quick_checks = QUICK_CHECKS;
        Ok(())
    }

    /// Gives the agents access without root's old password, if the cluster was restored.
    async fn take_over(&self, restored: Option<Restored>, password: &str) -> Result<(), AuthError> {
        let token = restored.and_then(|it| root_token(&self.certificates, it.own_token_key, Timestamp::now()));
        let token = token.ok_or_else(|| self.locked_out())?;
        self.confirm(AuthWish::On).await?;
        match self.etcd.take_over(&self.url, token, &self.user, password).await {
            // The spec configures another token type.
            Err(failure) if failure.to_string().contains("invalid auth token") => Err(self.locked_out()),
            done => Ok(done?),
        }
    }

    /// Logs in as root, and records from the response whether authentication is enabled.
    async fn log_in(&mut self, password: &str) -> Result<Login, AuthError> {
        let login = self.etcd.log_in(&self.url, password).await?;
        self.known.enabled = Some(!matches!(login, Login::AuthDisabled));
        Ok(login)
    }

    /// Changes root's password once the new one has been in the Secret for long enough.
    async fn adopt(&mut self, password: &str) -> Result<(), AuthError> {
        let since = match &self.known.other {
            Some((known, since)) if known == password => *since,
            _ => Instant::now(),
        };
        self.known.other = Some((password.to_owned(), since));
        if since.elapsed() >= SPREAD {
            self.confirm(AuthWish::On).await?;
            self.etcd.change_password(&self.url, password).await?;
            self.known.other = None;
        }
        Ok(())
    }

    /// Confirms the requested state before etcd is changed, because a broken watch may be stale.
    async fn confirm(&self, desired: AuthWish) -> Result<(), AuthError> {
        let read = timeout(CONFIRMATION, self.workload.read()).await;
        match read {
            Ok(Ok(Workload::Wants(_))) if self.workload.settings().auth == desired => Ok(()),
            _ => Err(AuthError::Unconfirmed),
        }
    }

    fn password(&self) -> String {
        match self.etcd.session() {
            Some(session) => session.wanted(),
            None => read_password(&self.certificates.root_password()),
        }
    }

    fn locked_out(&self) -> AuthError {
        let (pod, namespace) = (&self.pod, &self.namespace);
        let etcdctl = format!("kubectl exec {pod} -n {namespace} -c etcd -- etcdctl --user root:PASSWORD");
        if self.etcd.session().is_some() {
            return AuthError::Rejected;
        }
        if self.url.starts_with("http:") {
            return AuthError::Nameless(self.secret.clone());
        }
        AuthError::LockedOut {
            etcdctl,
            user: self.user.clone(),
            secret: self.secret.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use hyper::Response;
    use kube::client::Body;
    use muster_api::protocol::workload::AUTH;
    use muster_membership::ClusterId;
    use serde_json::json;

    use super::*;
    use crate::etcd::mock_etcd::{Answer, MockEtcd};
    use crate::kubernetes::Kubernetes;
    use crate::kubernetes::mock_api::{config, pair};

    /// Tries to disable authentication while the StatefulSet requests the given state. Returns the last request that
    /// etcd received.
    async fn last_request(desired: AuthWish) -> String {
        let etcd = MockEtcd::start(|path| {
            if path.ends_with("/Authenticate") {
                Answer::Refusal("etcdserver: authentication failed, invalid user ID or password")
            } else {
                Answer::From(ClusterId(1))
            }
        })
        .await;
        let (client, mut server) = pair();
        let api = tokio::spawn(async move {
            let owner =
                json!({ "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "c", "uid": "s", "controller": true });
            let set = json!({
                "metadata": { "name": "c", "uid": "s", "annotations": { AUTH: desired.text() } },
                "spec": { "replicas": 1, "selector": {}, "serviceName": "c-peer", "template": {} },
            });
            let pod = json!({ "metadata": { "name": "c-0", "uid": "p", "ownerReferences": [owner] } });
            while let Some((request, send)) = server.next_request().await {
                let object = if request.uri().path().contains("/pods/") {
                    &pod
                } else {
                    &set
                };
                send.send_response(Response::new(Body::from(object.to_string().into_bytes())));
            }
        });
        let mut reconciler = AuthReconciler {
            etcd: Etcd::default(),
            workload: Arc::new(WorkloadReader::new(Kubernetes::new(client, &config()))),
            url: etcd.url(),
            user: "agents".into(),
            secret: "c-etcd-root".into(),
            pod: "c-0".into(),
            namespace: "ns".into(),
            certificates: Certificates::default(),
            known: AuthState::default(),
        };
        let settled = reconciler
            .settle(AuthInput {
                desired: AuthWish::Off,
                restored: None,
            })
            .await;
        api.abort();
        assert_eq!(settled.is_ok(), desired == AuthWish::Off, "{settled:?}");
        let asked = etcd.asked().pop().unwrap_or_default();
        asked.rsplit('/').next().unwrap_or_default().to_owned()
    }

    #[tokio::test]
    async fn a_withdrawn_request_changes_nothing_in_etcd() {
        assert_eq!(last_request(AuthWish::Off).await, "AuthDisable");
        assert_eq!(last_request(AuthWish::On).await, "Authenticate");
    }
}
