//! Enables and disables etcd's authentication, and creates the users that it requires.
//!
//! etcd uses the common name of the client certificate as the user name, unless the client logs in with a password.
//! Agents therefore keep working once their user has the root role. Clients with the certificate in the Secret
//! NAME-client-tls are root. Every step is idempotent: "already exists" counts as success.

use etcd_client::{Client, Error, UserAddOptions};
pub(crate) use muster_etcd::Login;
use muster_etcd::{AUTH_TIMEOUT as TIMEOUT, AuthRevision, Connection, within};

use super::{Etcd, Failure, LIST_TIMEOUT};

/// The name of both the superuser and the role that grants full access.
const ROOT: &str = "root";
/// etcd's error message for a user or role that exists.
const EXISTS: &str = "already exists";

/// What a member lets the agents do with their certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    /// Everything: authentication is disabled, or their user has the root role.
    Full,
    /// Their user does not exist, or lacks that role.
    Denied,
    /// The member takes no user name from the connection: it serves plain text, or has no `--client-cert-auth`.
    Anonymous,
}

impl Etcd {
    /// Determines the agents' access, using a request that requires the root role while authentication is enabled.
    ///
    /// # Errors
    /// etcd does not respond, or has no quorum.
    pub(crate) async fn access(&self, url: &str) -> Result<Access, Failure> {
        let list = |mut client: Client| async move { client.user_list().await };
        match self.ask(url, TIMEOUT, list).await {
            Ok(_) => Ok(Access::Full),
            Err(refusal) if refusal.to_string().contains("user name is empty") => Ok(Access::Anonymous),
            Err(refusal) if refusal.is_auth_error() => Ok(Access::Denied),
            Err(failure) => Err(failure),
        }
    }

    /// Logs in as root.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn log_in(&self, url: &str, password: &str) -> Result<Login, Failure> {
        within(TIMEOUT, self.connector.log_in(url, password)).await
    }

    /// The auth store's revision; `None` if authentication is disabled.
    ///
    /// # Errors
    /// etcd does not respond, has no quorum, or is a learner.
    pub(crate) async fn auth_revision(&self, url: &str) -> Result<Option<AuthRevision>, Failure> {
        let read = |connection: Connection| async move { connection.auth_revision().await };
        self.send(url, TIMEOUT, read).await
    }

    /// Whether etcd denies this agent access. Uses a cheap serializable read.
    ///
    /// # Errors
    /// etcd does not respond.
    pub(crate) async fn locks_agents_out(&self, url: &str) -> Result<bool, Failure> {
        match self.reads(url, LIST_TIMEOUT).await {
            Ok(()) => Ok(false),
            Err(refusal) if refusal.is_auth_error() => Ok(true),
            Err(failure) => Err(failure),
        }
    }

    /// Whether the agents' user has the root role, which membership changes require.
    ///
    /// # Errors
    /// etcd does not respond.
    pub(crate) async fn has_root_role(&self, url: &str, user: &str) -> Result<bool, Failure> {
        let ask = |mut client: Client| async move { client.user_get(user).await };
        match self.ask(url, TIMEOUT, ask).await {
            Ok(known) => Ok(known.roles().iter().any(|role| role == ROOT)),
            Err(refusal) if refusal.is_auth_error() => Ok(false),
            Err(failure) => Err(failure),
        }
    }

    /// Creates root and the agents' user, and then enables authentication.
    ///
    /// # Errors
    /// See [`Failure`]. Completed steps are not undone, and are harmless.
    pub(crate) async fn enable_authentication(&self, url: &str, user: &str, password: &str) -> Result<(), Failure> {
        let enable = |mut client: Client| async move {
            exists(client.role_add(ROOT).await)?;
            exists(client.user_add(ROOT, password, None).await)?;
            // Root may still exist from when authentication was last enabled.
            client.user_change_password(ROOT, password).await?;
            exists(client.user_grant_role(ROOT, ROOT).await)?;
            // This must come first, or the agents would lock themselves out.
            add_agent_user(client.clone(), user).await?;
            client.auth_enable().await.map(drop)
        };
        self.ask(url, 3 * TIMEOUT, enable).await
    }

    /// Uses a root token to set root's password and create the agents' user. The password is set first, so that the
    /// agents can finish with it after an interruption.
    ///
    /// # Errors
    /// etcd does not accept the token, or see [`Failure`].
    pub(crate) async fn take_over(&self, url: &str, token: String, user: &str, password: &str) -> Result<(), Failure> {
        let root = within(TIMEOUT, self.connector.with_token(url, &token)).await?;
        set_root_password(root.clone(), password).await?;
        create_agent_user(root, user).await
    }

    /// Disables authentication, so that every client with a valid certificate has full access.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn disable_authentication(&self, url: &str) -> Result<(), Failure> {
        let disable = |mut client: Client| async move { client.auth_disable().await };
        self.ask(url, TIMEOUT, disable).await.map(drop)
    }

    /// Changes root's password.
    ///
    /// # Errors
    /// See [`Failure`].
    pub(crate) async fn change_password(&self, url: &str, password: &str) -> Result<(), Failure> {
        let change = |mut client: Client| async move { client.user_change_password(ROOT, password).await };
        self.ask(url, TIMEOUT, change).await.map(drop)
    }
}

/// Changes root's password, using the credentials of `client`.
///
/// # Errors
/// See [`Failure`].
pub(crate) async fn set_root_password(mut client: Client, password: &str) -> Result<(), Failure> {
    step(client.user_change_password(ROOT, password)).await
}

/// Disables authentication, using the credentials of `client`.
///
/// # Errors
/// See [`Failure`].
pub(crate) async fn disable(mut client: Client) -> Result<(), Failure> {
    step(client.auth_disable()).await
}

/// Creates the agents' user with the root role, using the credentials of `client`.
///
/// # Errors
/// See [`Failure`].
pub(crate) async fn create_agent_user(client: Client, user: &str) -> Result<(), Failure> {
    step(add_agent_user(client, user)).await
}

async fn add_agent_user(mut client: Client, user: &str) -> Result<(), Error> {
    let by_certificate = UserAddOptions::new().with_no_pwd();
    exists(client.user_add(user, "", Some(by_certificate)).await)?;
    exists(client.user_grant_role(user, ROOT).await)
}

/// Treats "already exists" as success.
fn exists<T>(result: Result<T, Error>) -> Result<(), Error> {
    match result {
        Err(Error::GRpcStatus(status)) if status.message().contains(EXISTS) => Ok(()),
        result => result.map(drop),
    }
}

async fn step<T>(request: impl Future<Output = Result<T, Error>>) -> Result<(), Failure> {
    within(TIMEOUT, async { Ok(request.await.map(drop)?) }).await
}

#[cfg(test)]
mod tests {
    use muster_membership::ClusterId;

    use super::*;
    use crate::etcd::mock_etcd::{Answer, MockEtcd};

    fn last_word(path: &str) -> &str {
        path.rsplit('/').next().unwrap_or_default()
    }

    #[tokio::test]
    async fn the_agents_user_is_created_before_authentication_is_enabled() {
        let etcd = MockEtcd::start(|path| match last_word(path) {
            // An earlier attempt or an administrator has created them.
            "UserAdd" => Answer::Refusal("etcdserver: user name already exists"),
            "RoleAdd" => Answer::Refusal("etcdserver: role name already exists"),
            _ => Answer::From(ClusterId(1)),
        })
        .await;
        let enabled = Etcd::default()
            .enable_authentication(&etcd.url(), "agents", "secret")
            .await;
        assert_eq!(enabled, Ok(()));
        let asked = etcd.asked();
        let steps: Vec<&str> = asked.iter().map(|path| last_word(path)).collect();
        let (add, grant) = ("UserAdd", "UserGrantRole");
        assert_eq!(
            steps,
            ["RoleAdd", add, "UserChangePassword", grant, add, grant, "AuthEnable"]
        );
    }

    #[tokio::test]
    async fn login_errors_are_classified() {
        let said = async |message: &'static str| {
            let etcd = MockEtcd::start(move |_| Answer::Refusal(message)).await;
            match Etcd::default().log_in(&etcd.url(), "secret").await {
                Ok(Login::Done(_)) => "done",
                Ok(Login::AuthDisabled) => "not asked",
                Ok(Login::WrongPassword) => "another password",
                Ok(Login::NoPassword) => "no password",
                Err(_) => "failure",
            }
        };
        assert_eq!(said("etcdserver: authentication is not enabled").await, "not asked");
        assert_eq!(
            said("etcdserver: authentication failed, invalid user ID or password").await,
            "another password"
        );
        assert_eq!(
            said("auth: authentication failed, password was given for no password user").await,
            "no password"
        );
        assert_eq!(said("etcdserver: no space").await, "failure");
    }
}
