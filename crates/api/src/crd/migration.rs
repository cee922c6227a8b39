//! The spec of a migration, in which a new EtcdCluster joins an external etcd cluster.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An external etcd cluster to migrate from. The pods join it as additional
/// members, which preserves all data, revisions and leases.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Migration {
    /// Client URLs of all members of the external cluster, each with a scheme (http or
    /// https), a host and a port.
    #[schemars(
        length(min = 1, max = 9),
        inner(length(max = 300), regex(pattern = r"^https?://[^/,\s]+:[0-9]+$"))
    )]
    pub endpoints: Vec<String>,
    /// Removes the external members once all seats are voting members. Until then, you
    /// can abort the migration: scale this cluster to 1 member and then delete it,
    /// which leaves the external cluster as it was. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retire: bool,
}
