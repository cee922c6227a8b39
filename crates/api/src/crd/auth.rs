//! etcd authentication: the setting in an EtcdCluster's spec, and the state that agents report.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::users::SecretEntry;
use crate::protocol::declared_users::UsersReport;

/// Client authentication with etcd users and roles.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Auth {
    /// Enables etcd authentication. The root password is in the Secret NAME-etcd-root.
    /// With mutual TLS, a client without a password runs as the common name of its
    /// certificate, which is root for the Secret NAME-client-tls. Declare other users in
    /// spec.users. Without mutual TLS, a change replaces the pods.
    pub enabled: bool,
    /// An entry of a Secret in this namespace that has the root password, in place of
    /// NAME-etcd-root. Muster only reads it, and follows its changes. Setting or changing
    /// this field replaces the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub root_password_from: Option<SecretEntry>,
}

/// State of etcd authentication, as reported by the leader's agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AuthStatus {
    /// Whether etcd authentication is enabled.
    pub enabled: bool,
    /// Describes the steps that are pending or blocked. Absent if there are none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// State of the users in spec.users. Absent until the leader's agent has checked them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users: Option<UsersReport>,
}

impl AuthStatus {
    /// True if authentication is in the requested state, and no step is pending.
    #[must_use]
    pub fn is_settled(&self, wanted: bool) -> bool {
        self.enabled == wanted && self.message.is_empty()
    }
}
