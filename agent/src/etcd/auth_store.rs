//! Reads and changes the users and roles in etcd's auth store, through one endpoint.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use etcd_client::{Client, Error, PermissionType, RoleRevokePermissionOptions, UserAddOptions};
use muster_api::protocol::declared_users::{GrantedAccess, Password};
pub(crate) use muster_etcd::AuthRevision;
use muster_etcd::{AUTH_TIMEOUT as TIMEOUT, Connection};

use super::{Etcd, Failure};

/// Passwords at least this long are assumed to be random, like the generated ones. A slow hash adds no security to
/// them.
const RANDOM_LENGTH: usize = 32;
/// bcrypt's lowest cost. etcd's default of 10 takes 64 times as long, at every login.
const LOWEST_COST: u32 = 4;

/// A single key if `end` is empty, all keys from `key` if `end` is a zero byte, and otherwise the keys from `key` to
/// before `end`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct KeyRange {
    pub(crate) key: Vec<u8>,
    pub(crate) end: Vec<u8>,
}

/// An entry of a role. A role may have several for one range.
pub(crate) type Permission = (KeyRange, GrantedAccess);

/// The result of a login.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PasswordCheck {
    Accepted,
    Rejected,
    /// The user was created without a password, and etcd does not allow adding one.
    NoPassword,
}

/// A change to the auth store. Those that name no user apply to the user that [`AuthStore::apply`] is given.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Step {
    AddRole(String),
    DeleteRole(String),
    Grant(String, Permission),
    /// Revokes all of the role's entries for exactly this range.
    Revoke(String, KeyRange),
    AddUser(Option<Password>),
    DeleteUser,
    SetPassword(Password),
    GrantRole(String),
    RevokeRole(String),
}

/// The auth store behind one endpoint. Every method fails with the [`Failure`] of its request.
#[derive(Debug)]
pub(crate) struct AuthStore {
    etcd: Etcd,
    url: String,
    /// Whether random passwords get a hash of the lowest cost.
    fast_hashes: bool,
}

impl AuthStore {
    /// `options` are etcd's options from the spec. If they set a bcrypt cost, it applies to all passwords.
    pub(crate) fn new(etcd: Etcd, url: String, options: &[String]) -> Self {
        Self {
            fast_hashes: !options.iter().any(|option| option.starts_with("--bcrypt-cost")),
            etcd,
            url,
        }
    }

    /// The current revision; `None` if authentication is disabled.
    pub(crate) async fn revision(&self) -> Result<Option<AuthRevision>, Failure> {
        self.etcd.auth_revision(&self.url).await
    }

    /// The names of all users.
    pub(crate) async fn users(&self) -> Result<Vec<String>, Failure> {
        let list = |mut client: Client| async move { client.user_list().await };
        Ok(self.etcd.ask(&self.url, TIMEOUT, list).await?.users().to_vec())
    }

    /// The names of all roles.
    pub(crate) async fn roles(&self) -> Result<Vec<String>, Failure> {
        let list = |mut client: Client| async move { client.role_list().await };
        Ok(self.etcd.ask(&self.url, TIMEOUT, list).await?.roles().to_vec())
    }

    /// The roles of a user; `None` if it does not exist.
    pub(crate) async fn roles_of(&self, user: &str) -> Result<Option<Vec<String>>, Failure> {
        let get = |mut client: Client| async move {
            match client.user_get(user).await {
                Err(error) if has_message(&error, "user name not found") => Ok(None),
                found => Ok(Some(found?.roles().to_vec())),
            }
        };
        self.etcd.ask(&self.url, TIMEOUT, get).await
    }

    /// The permissions of a role; `None` if it does not exist.
    pub(crate) async fn permissions_of(&self, role: &str) -> Result<Option<Vec<Permission>>, Failure> {
        let get = |mut client: Client| async move {
            match client.role_get(role).await {
                Err(error) if has_message(&error, "role name not found") => Ok(None),
                found => Ok(Some(found?.permissions().iter().map(permission).collect())),
            }
        };
        self.etcd.ask(&self.url, TIMEOUT, get).await
    }

    /// Logs in as a user, and discards the token.
    pub(crate) async fn check_password(&self, user: &str, password: &str) -> Result<PasswordCheck, Failure> {
        let log_in = |client: Client| async move {
            match client.auth_client().authenticate(user.into(), password.into()).await {
                Err(error) if has_message(&error, "invalid user ID or password") => Ok(PasswordCheck::Rejected),
                Err(error) if has_message(&error, "no password user") => Ok(PasswordCheck::NoPassword),
                login => login.map(|_| PasswordCheck::Accepted),
            }
        };
        self.etcd.ask(&self.url, TIMEOUT, log_in).await
    }

    /// Makes a change, and returns the number of writes that it took.
    pub(crate) async fn apply(&self, user: &str, step: &Step) -> Result<u64, Failure> {
        let hash = match step {
            Step::AddUser(Some(password)) | Step::SetPassword(password) => self.fast_hash(password),
            _ => None,
        };
        // `UserAdd` ignores a supplied hash (etcd `etcdserver/v3_server.go`), so a second request sets it.
        let mut writes = 0;
        if hash.is_none() || matches!(step, Step::AddUser(_)) {
            let send = |client: Client| send(client, user, step);
            self.etcd.ask(&self.url, TIMEOUT, send).await?;
            writes += 1;
        }
        if let Some(hash) = hash {
            let set = |connection: Connection| async move { connection.set_password_hash(user, &hash).await };
            self.etcd.send(&self.url, TIMEOUT, set).await?;
            writes += 1;
        }
        Ok(writes)
    }

    /// The hash for a random password; `None` if etcd is to hash the password itself.
    fn fast_hash(&self, Password(password): &Password) -> Option<String> {
        if !self.fast_hashes || password.len() < RANDOM_LENGTH {
            return None;
        }
        let hash = bcrypt::hash_with_salt(password, LOWEST_COST, rand::random()).ok()?;
        Some(BASE64_STANDARD.encode(hash.format_for_version(bcrypt::Version::TwoA)))
    }
}

async fn send(mut client: Client, user: &str, step: &Step) -> Result<(), Error> {
    match step.clone() {
        Step::AddRole(role) => client.role_add(role).await.map(drop),
        Step::DeleteRole(role) => client.role_delete(role).await.map(drop),
        Step::Grant(role, (range, access)) => {
            let kind = match access {
                GrantedAccess::Read => PermissionType::Read,
                GrantedAccess::Write => PermissionType::Write,
                GrantedAccess::ReadWrite => PermissionType::Readwrite,
            };
            let permission = etcd_client::Permission::new(kind, range.key).with_range_end(range.end);
            client.role_grant_permission(role, permission).await.map(drop)
        }
        Step::Revoke(role, range) => {
            let end = Some(RoleRevokePermissionOptions::new().with_range_end(range.end));
            client.role_revoke_permission(role, range.key, end).await.map(drop)
        }
        Step::AddUser(Some(Password(password))) => client.user_add(user, password, None).await.map(drop),
        Step::AddUser(None) => {
            let options = Some(UserAddOptions::new().with_no_pwd());
            client.user_add(user, "", options).await.map(drop)
        }
        Step::DeleteUser => client.user_delete(user).await.map(drop),
        Step::SetPassword(Password(password)) => client.user_change_password(user, password).await.map(drop),
        Step::GrantRole(role) => client.user_grant_role(user, role).await.map(drop),
        Step::RevokeRole(role) => client.user_revoke_role(user, role).await.map(drop),
    }
}

fn permission(entry: &etcd_client::Permission) -> Permission {
    let range = KeyRange {
        key: entry.key().to_vec(),
        end: entry.range_end().to_vec(),
    };
    let access = match PermissionType::try_from(entry.get_type()) {
        Ok(PermissionType::Read) => GrantedAccess::Read,
        Ok(PermissionType::Write) => GrantedAccess::Write,
        _ => GrantedAccess::ReadWrite,
    };
    (range, access)
}

fn has_message(error: &Error, phrase: &str) -> bool {
    matches!(error, Error::GRpcStatus(status) if status.message().contains(phrase))
}
