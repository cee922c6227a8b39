//! The users in an EtcdCluster's spec, their Secrets, and their entries in the status.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::KubeSchema;
use kube::core::Rule;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::rules::IGNORES_CERTIFICATES;
use crate::crd::rules::{duration_form, rule};
use crate::protocol::declared_users::GrantedAccess;
use crate::{Names, digest};

/// The maximum number of users in a spec.
pub const MAX_USERS: usize = 500;
/// The maximum length of a user name in bytes, which is that of a common name.
pub const MAX_NAME_BYTES: usize = 64;
/// The prefixes of the user and role names that belong to Muster.
pub const RESERVED_PREFIXES: [&str; 2] = ["muster-", "muster:"];
/// Annotation of a user's Secret: a [`SecretRecord`], as JSON.
pub const SECRET_RECORD: &str = "etcd.etcd.io/user";

const SECRET_NAME: &str = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$";

/// The default data keys of a user's Secret.
pub mod entry {
    /// The CAs to trust.
    pub const CA: &str = "ca.crt";
    /// The client certificate.
    pub const CERTIFICATE: &str = "tls.crt";
    /// Its private key.
    pub const KEY: &str = "tls.key";
    /// The members' gRPC URLs, separated by commas.
    pub const ENDPOINTS: &str = "endpoints";
    /// The name of a user with a password.
    pub const USERNAME: &str = "username";
    /// That password.
    pub const PASSWORD: &str = "password";
    /// The client Service as `host:port`. An entry that is renamed to this key takes precedence.
    pub const SERVICE_ADDRESS: &str = "serviceAddress";
    /// All that can be renamed.
    pub const ALL: [&str; 6] = [CA, CERTIFICATE, KEY, ENDPOINTS, USERNAME, PASSWORD];
}

/// An etcd user and its Secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = secret_name_fits(), validation = password_for_password_users())]
#[serde(rename_all = "camelCase")]
pub struct User {
    /// Name of the user in etcd. root and names that start with muster- or muster: are
    /// reserved.
    #[schemars(length(min = 1, max = 64))]
    #[x_kube(validation = unreserved_name())]
    pub name: String,
    /// How the user authenticates: with the common name of its Certificate, or with a
    /// Password, which etcd's JSON gateway requires. Default: Password with
    /// passwordFrom, otherwise Certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Authentication")]
    pub authentication: Option<Authentication>,
    /// An entry of a Secret in this namespace that has the user's password. Muster only
    /// reads it, and follows its changes. Default: a generated password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_from: Option<SecretEntry>,
    /// The keys that the user may access. Requires spec.auth.enabled. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub permissions: Vec<Permission>,
    /// Customizes the user's Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<UserSecret>,
    /// Validity period of the user's certificate, from 10m to 3650d. Default:
    /// spec.tls.certificateDuration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    #[x_kube(validation = duration_form("certificateDuration", "365d, 2160h or 1h30m"))]
    pub certificate_duration: Option<String>,
}

/// One entry of a Secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SecretEntry {
    /// Name of the Secret.
    #[schemars(length(min = 1, max = 253), regex(pattern = SECRET_NAME))]
    pub name: String,
    /// Key of the entry.
    #[schemars(length(min = 1, max = 253), regex(pattern = "^[-._a-zA-Z0-9]+$"))]
    pub key: String,
}

/// How a user authenticates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Authentication {
    /// With the common name of its certificate.
    Certificate,
    /// With a password. Its certificate has no common name.
    Password,
}

/// Access to one key, or to all keys with a prefix.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = key_or_prefix())]
pub struct Permission {
    /// A single key. Set either key or prefix.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub key: Option<String>,
    /// A key prefix. The empty prefix covers all keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 512))]
    pub prefix: Option<String>,
    /// Read allows get and watch, Write allows put and delete, and ReadWrite allows all.
    pub access: Access,
}

/// The operations that a permission allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Access {
    /// Get and watch.
    Read,
    /// Put and delete.
    Write,
    /// Both.
    ReadWrite,
}

impl From<Access> for GrantedAccess {
    fn from(access: Access) -> Self {
        match access {
            Access::Read => Self::Read,
            Access::Write => Self::Write,
            Access::ReadWrite => Self::ReadWrite,
        }
    }
}

/// Customizes a user's Secret.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
pub struct UserSecret {
    /// Name of the Secret. Default: NAME-user-USER.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = SECRET_NAME))]
    pub name: Option<String>,
    /// Labels to add.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Annotations to add, for example those of a replicator.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,
    /// New names for the entries ca.crt, tls.crt, tls.key, endpoints, username and
    /// password, for example {tls.crt: etcd-client.crt}.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend(
        "maxProperties" = 6,
        "additionalProperties" = { "type": "string", "maxLength": 253, "pattern": "^[-._a-zA-Z0-9]+$" }
    ))]
    #[x_kube(validation = known_entries(), validation = distinct_entries())]
    pub keys: BTreeMap<String, String>,
}

/// State of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct UserStatus {
    /// Name of the user.
    pub name: String,
    /// Name of the user's Secret.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub secret_name: String,
    /// True if the Secret is up to date, and etcd has the user as declared.
    pub ready: bool,
    /// Machine-readable state, for example UserReady or UserPending.
    pub reason: String,
    /// The cause and the action to take. Absent if there is nothing to add.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub message: String,
}

/// A record of what the operator wrote into a user's Secret. It marks the Secret as a user's, and distinguishes the
/// operator's entries, labels and annotations from those of other writers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecretRecord {
    /// The user's name.
    pub name: String,
    /// The renamed entries.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub keys: BTreeMap<String, String>,
    /// The keys of the labels from the spec.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<String>,
    /// The keys of the annotations from the spec.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub annotations: Vec<String>,
}

impl SecretRecord {
    /// The record of a Secret; `None` if the Secret is not a user's.
    #[must_use]
    pub fn of(metadata: &ObjectMeta) -> Option<Self> {
        serde_json::from_str(metadata.annotations.as_ref()?.get(SECRET_RECORD)?).ok()
    }

    /// The data key of an [`entry`].
    #[must_use]
    pub fn key<'a>(&'a self, entry: &'a str) -> &'a str {
        self.keys.get(entry).map_or(entry, String::as_str)
    }
}

impl User {
    /// The name of the user's Secret, which may be invalid.
    #[must_use]
    pub fn secret_name(&self, names: &Names) -> String {
        let chosen = self.secret.as_ref().and_then(|secret| secret.name.clone());
        chosen.unwrap_or_else(|| format!("{names}-user-{}", self.name))
    }
}

/// The name of a user's cert-manager Certificate, and of the Secret that cert-manager writes for it.
#[must_use]
pub fn issued_name(names: &Names, user: &str) -> String {
    format!("{names}-user-{}-issued", digest(user.as_bytes()))
}

/// Without authentication, etcd would ignore the permissions.
pub(crate) fn permissions_need_auth() -> Rule {
    rule(
        "!has(self.users) || (has(self.auth) && self.auth.enabled) || \
         self.users.all(user, !has(user.permissions) || size(user.permissions) == 0)",
        "permissions in spec.users require authentication: set spec.auth.enabled to true, or remove them",
    )
}

/// A user's Secret is of no use without TLS.
pub(crate) fn users_need_tls() -> Rule {
    rule(
        "!has(self.users) || size(self.users) == 0 || !has(self.tls) || self.tls.mode != 'Disabled'",
        "spec.users requires TLS: change spec.tls.mode, or remove the users",
    )
}

/// A certificate that etcd does not ask for identifies nobody.
pub(crate) fn users_need_passwords() -> Rule {
    rule(
        format!(
            "!has(self.users) || !{IGNORES_CERTIFICATES} || \
             self.users.all(user, has(user.passwordFrom) || (has(user.authentication) && user.authentication == 'Password'))"
        ),
        "with spec.tls.clientCertificates: Ignored, a certificate identifies nobody: set authentication to Password for each of spec.users",
    )
}

fn unreserved_name() -> Rule {
    let [first, second] = RESERVED_PREFIXES;
    rule(
        format!("self != 'root' && !self.startsWith('{first}') && !self.startsWith('{second}')"),
        format!("root and user names that start with {first} or {second} are reserved: choose another name"),
    )
}

fn secret_name_fits() -> Rule {
    rule(
        format!("(has(self.secret) && has(self.secret.name)) || self.name.matches('{SECRET_NAME}')"),
        "this user name cannot be part of a Secret's name: set secret.name, or use only lowercase letters, digits and inner hyphens",
    )
}

fn password_for_password_users() -> Rule {
    rule(
        "!has(self.passwordFrom) || !has(self.authentication) || self.authentication == 'Password'",
        "passwordFrom needs a user with a password: set authentication to Password, or remove passwordFrom",
    )
}

fn key_or_prefix() -> Rule {
    rule(
        "has(self.key) != has(self.prefix)",
        "a permission must set either key or prefix, but not both",
    )
}

fn known_entries() -> Rule {
    rule(
        format!("self.all(entry, entry in {:?})", entry::ALL),
        format!("secret.keys can rename only {}", entry::ALL.join(", ")),
    )
}

fn distinct_entries() -> Rule {
    rule(
        format!(
            "self.all(a, self.all(b, a == b || self[a] != self[b]) && \
             (!(self[a] in {:?}) || self.exists(b, b == self[a])))",
            entry::ALL
        ),
        "secret.keys gives two entries the same name: choose distinct names",
    )
}
