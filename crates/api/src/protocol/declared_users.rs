//! The etcd users that the operator declares to the agents, and the agents' report on them.
//!
//! The operator writes [`DeclaredUsers`] to the key [`SECRET_KEY`] of the Secret [`secret_name`], and then its digest to the
//! StatefulSet's annotation [`ANNOTATION`]. The leader's agent applies the list only if the two agree, and reports the result
//! as [`UsersReport`]. Without the annotation, agents leave all users as they are. The digest of the empty list needs no
//! Secret: it removes every user that was declared before.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Names, digest};

/// Annotation of the StatefulSet: the digest of the list that is to be in force.
pub const ANNOTATION: &str = "etcd.etcd.io/users";
/// The key of the list in its Secret.
pub const SECRET_KEY: &str = "users.json";
/// The format that this release writes and reads. A change that an earlier agent must not ignore needs a new version.
pub const FORMAT_VERSION: u32 = 1;
/// The prefix of the etcd roles that belong to Muster. No declared user name may begin with `muster-` or `muster:`.
pub const ROLE_PREFIX: &str = "muster:";

/// The name of the Secret with the list.
#[must_use]
pub fn secret_name(names: &Names) -> String {
    format!("{}-etcd-users", names.cluster())
}

/// All declared users of a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclaredUsers {
    /// See [`FORMAT_VERSION`].
    pub version: u32,
    /// The users, ordered by name. A user that is not listed is removed from etcd.
    pub users: Vec<DeclaredUser>,
}

/// One declared user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclaredUser {
    /// The name in etcd.
    pub name: String,
    /// The password; `None` for a user that authenticates with a certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<Password>,
    /// What the user may do. Entries for the same keys add up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<Grant>,
}

/// A password in plain text, which `Debug` does not print. Agents need the text, because etcd shows whether a password is
/// still in force only to a client that logs in with it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Password(pub String);

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Password(..)")
    }
}

/// Access to one key, or to all keys with a prefix.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// The key or the prefix. The empty prefix covers all keys.
    pub key: String,
    /// Whether `key` is a prefix.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub prefix: bool,
    /// The allowed operations.
    pub access: GrantedAccess,
}

/// The operations that a [`Grant`] allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum GrantedAccess {
    /// Get and watch.
    Read,
    /// Put and delete.
    Write,
    /// Both.
    ReadWrite,
}

impl DeclaredUsers {
    /// The list of these users, in the current format.
    #[must_use]
    pub fn new(mut users: Vec<DeclaredUser>) -> Self {
        users.sort_by(|a, b| a.name.cmp(&b.name));
        Self {
            version: FORMAT_VERSION,
            users,
        }
    }

    /// The value of [`SECRET_KEY`].
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// The value of [`ANNOTATION`]: the [`digest()`] of [`Self::to_bytes`].
    #[must_use]
    pub fn digest(&self) -> String {
        digest(&self.to_bytes())
    }
}

/// State of the declared users in etcd, as reported by the leader's agent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UsersReport {
    /// Digest of the list of users that is in force, except for those in problems.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub digest: String,
    /// Why the current list cannot be applied. Absent if it can.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// The users of that list that are not in force.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<UserProblem>,
}

/// A declared user that is not in force.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UserProblem {
    /// The user's name.
    pub name: String,
    /// The cause and the action to take.
    pub message: String,
}
