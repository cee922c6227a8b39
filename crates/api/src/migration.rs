//! The spec of a migration, in which a new EtcdCluster joins an external etcd cluster.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An etcd cluster that runs elsewhere. The seats join it as further members, with all data, revisions and leases.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Migration {
    /// Client URLs of all its members: http or https, a host and a port.
    #[schemars(
        length(min = 1, max = 9),
        inner(length(max = 300), regex(pattern = r"^https?://[^/,\s]+:[0-9]+$"))
    )]
    pub endpoints: Vec<String>,
    /// True to remove its own members, once all seats vote. Until then scaling to one
    /// member, and deleting that, leaves the other cluster as it was. Default:
    /// they stay.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retire: bool,
}
