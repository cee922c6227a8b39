//! Ensures the agents' access to the cluster that is being migrated, which may have authentication enabled.
//!
//! Agents authenticate by their certificate, so the old cluster needs their user before the first seat joins. With
//! `spec.auth.enabled` they create it as root. They then also check the root password even if the user exists, because
//! the leader's agent would replace root's password with the Secret's after the migration.

use std::time::{Duration, Instant};

use futures::future::join_all;
use muster_membership::Unread;

use super::unread::Cause;
use crate::etcd::authentication::{Access, Login, create_agent_user};
use crate::etcd::{Etcd, Failure};

/// How long a result is cached. A check appends to the old cluster's Raft log, and a login costs it 0.1 s.
const CACHE_TTL: Duration = Duration::from_secs(5);

/// What the agents present to the old cluster.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Credentials {
    /// The common name in their certificate.
    pub(super) user: String,
    /// The Secret with root's password.
    pub(super) secret: String,
    /// That password, which may be empty; `None` unless `spec.auth.enabled` is true.
    pub(super) password: Option<String>,
}

/// Why no seat may join yet.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Lockout {
    #[error(
        "authentication is enabled, and without TLS the agents need root's password: put it under the key password of Secret {0}, \
         and then set spec.auth.enabled"
    )]
    PlainText(String),
    #[error(
        "authentication is enabled, and this member takes no user name from client certificates: restart the old \
         members one at a time with --client-cert-auth, or run etcdctl auth disable as root"
    )]
    IgnoresCertificates,
    #[error(
        "authentication is enabled, and the agents have no user with the root role: as root, run etcdctl user add \
         {user} --no-password and etcdctl user grant-role {user} root; or put root's password in Secret {secret} and \
         set spec.auth.enabled"
    )]
    NoUser { user: String, secret: String },
    #[error(
        "authentication is enabled, and Secret {0} does not have root's password: put the old cluster's root \
         password in its key password; pods see the change within 2 min"
    )]
    WrongPassword(String),
    #[error(
        "authentication is enabled, and root has no password with which the agents could create their user: as root, \
         run etcdctl user add {0} --no-password and etcdctl user grant-role {0} root"
    )]
    RootHasNoPassword(String),
    #[error(transparent)]
    Etcd(#[from] Failure),
}

impl Cause for Lockout {
    fn unread(&self) -> Unread {
        match self {
            Self::Etcd(failure) => failure.unread(),
            _ => Unread::Refused(self.to_string()),
        }
    }
}

/// A lockout, and the URL of the member that showed it.
type Outcome = Result<(), (String, Lockout)>;

/// The result of the last check. It is not `Debug`, so that the password cannot be logged.
#[derive(Default)]
pub(super) struct OldUsers(Option<(Instant, Credentials, Outcome)>);

impl OldUsers {
    /// Ensures that every member at `urls` lets the agents change the membership. Their user is the only change that
    /// this makes.
    ///
    /// # Errors
    /// The URL of a member that does not, and the cause.
    pub(super) async fn admit(&mut self, etcd: &Etcd, urls: &[String], credentials: Credentials) -> Outcome {
        if let Some((at, presented, outcome)) = &self.0
            && at.elapsed() <= CACHE_TTL
            && *presented == credentials
        {
            return outcome.clone();
        }
        let outcome = check(etcd, urls, &credentials).await;
        self.0 = Some((Instant::now(), credentials, outcome.clone()));
        outcome
    }
}

async fn check(etcd: &Etcd, urls: &[String], credentials: &Credentials) -> Outcome {
    let answers = join_all(urls.iter().map(|url| etcd.access(url))).await;
    let mut denied = None;
    // Check all members first, because a user is useless while any of them ignores certificates.
    for (url, access) in urls.iter().zip(answers) {
        match access.map_err(|failure| (url.clone(), failure.into()))? {
            Access::Full => {}
            Access::Denied => denied = denied.or(Some(url)),
            // The login has failed, and the next one shows why.
            Access::Anonymous if etcd.session().is_some() => denied = denied.or(Some(url)),
            Access::Anonymous if url.starts_with("http:") => {
                return Err((url.clone(), Lockout::PlainText(credentials.secret.clone())));
            }
            Access::Anonymous => return Err((url.clone(), Lockout::IgnoresCertificates)),
        }
    }
    let Some(url) = denied.or(urls.first()) else {
        return Ok(());
    };
    let done = as_root(etcd, url, credentials, denied.is_some()).await;
    done.map_err(|lockout| (url.clone(), lockout))
}

/// Checks root's password, if it is to be used, and creates the agents' user if they are `denied`.
async fn as_root(etcd: &Etcd, url: &str, credentials: &Credentials, denied: bool) -> Result<(), Lockout> {
    let Credentials { user, secret, password } = credentials.clone();
    let Some(password) = password else {
        return if denied {
            Err(Lockout::NoUser { user, secret })
        } else {
            Ok(())
        };
    };
    match etcd.log_in(url, &password).await? {
        Login::WrongPassword => Err(Lockout::WrongPassword(secret)),
        Login::NoPassword if denied => Err(Lockout::RootHasNoPassword(user)),
        Login::Done(root) if denied => {
            create_agent_user(*root, &user).await?;
            tracing::info!(user, "created the agents' user in the old cluster");
            Ok(())
        }
        Login::Done(_) | Login::NoPassword | Login::AuthDisabled => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::etcd::mock_etcd::{Answer, MockEtcd};

    const UNKNOWN: Option<&str> = Some("etcdserver: user name not found");
    const NO_ROLE: Option<&str> = Some("etcdserver: permission denied");
    const OTHER: Option<&str> = Some("etcdserver: authentication failed, invalid user ID or password");
    const NONE: Option<&str> = Some("auth: authentication failed, password was given for no password user");
    const OFF: Option<&str> = Some("etcdserver: authentication is not enabled");

    /// A member that refuses the agents' certificate and root's login with these error messages, if any.
    async fn member(agents: Option<&'static str>, root: Option<&'static str>) -> MockEtcd {
        MockEtcd::start(move |path| {
            let refusal = match path.rsplit('/').next() {
                Some("UserList") => agents,
                Some("Authenticate") => root,
                _ => None,
            };
            // Field 2 is the token of a login.
            refusal.map_or(Answer::Message(b"\x12\x01t"), Answer::Refusal)
        })
        .await
    }

    fn credentials(password: Option<&str>) -> Credentials {
        Credentials {
            user: "agents".into(),
            secret: "c-etcd-root".into(),
            password: password.map(str::to_owned),
        }
    }

    /// The requests that change something.
    fn changes(member: &MockEtcd) -> Vec<String> {
        let asked = member.asked();
        let names = asked.iter().filter_map(|path| path.rsplit('/').next());
        let changes = names.filter(|name| !["UserList", "Authenticate"].contains(name));
        changes.map(str::to_owned).collect()
    }

    #[tokio::test]
    async fn the_user_is_created_only_if_it_is_missing_and_the_password_is_right() {
        let no_user = Lockout::NoUser {
            user: "agents".into(),
            secret: "c-etcd-root".into(),
        };
        let wrong = Lockout::WrongPassword("c-etcd-root".into());
        let no_password = Lockout::RootHasNoPassword("agents".into());
        let (given, created) = (Some("secret"), vec!["UserAdd", "UserGrantRole"]);
        for (agents, root, password, lockout, made) in [
            (UNKNOWN, None, given, None, created.clone()),
            (NO_ROLE, None, given, None, created),
            (UNKNOWN, None, None, Some(no_user), vec![]),
            (UNKNOWN, OTHER, given, Some(wrong.clone()), vec![]),
            (UNKNOWN, NONE, given, Some(no_password), vec![]),
            // An administrator has created the user. A generated password must still not replace root's.
            (None, OTHER, given, Some(wrong), vec![]),
            (None, OTHER, None, None, vec![]),
            (None, None, given, None, vec![]),
            (None, NONE, given, None, vec![]),
            (None, OFF, given, None, vec![]),
        ] {
            let member = member(agents, root).await;
            let outcome = check(&Etcd::default(), &[member.url()], &credentials(password)).await;
            let case = format!("{agents:?}, {root:?}, {password:?}");
            assert_eq!(outcome.err().map(|(_, lockout)| lockout), lockout, "{case}");
            assert_eq!(changes(&member), made, "{case}");
        }
    }

    #[tokio::test]
    async fn no_user_is_created_while_one_member_would_not_recognize_it() {
        let first = member(UNKNOWN, None).await;
        let second = member(Some("etcdserver: user name is empty"), None).await;
        let urls = [first.url(), second.url()];
        let outcome = check(&Etcd::default(), &urls, &credentials(Some("secret"))).await;
        assert_eq!(outcome, Err((second.url(), Lockout::PlainText("c-etcd-root".into()))));
        assert!(changes(&first).is_empty());
    }

    #[tokio::test]
    async fn a_cached_result_does_not_cover_a_password_that_was_not_checked() {
        let (member, etcd) = (member(None, OTHER).await, Etcd::default());
        let (mut old, urls) = (OldUsers::default(), [member.url()]);
        assert!(old.admit(&etcd, &urls, credentials(None)).await.is_ok());
        assert!(old.admit(&etcd, &urls, credentials(Some("generated"))).await.is_err());
    }
}
