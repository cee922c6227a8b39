//! The choice of how etcd's leader changes.

use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::protocol::workload::{LEADER_CHANGE, Replicated};

/// How the leader changes. With Assisted, planned changes queue writes instead of
/// dropping them, and a leader that exits is replaced at once. The agents then use
/// etcd's peer protocol, which is not a public API. With Standard, they use it only if
/// a member is elected during its defragmentation. Changing this replaces no pods.
/// See docs/guides/leader-changes.md. Default: Standard.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum LeaderChange {
    /// Through etcd's public API and its own elections. Only a member that is elected during its defragmentation is also
    /// sent a Raft message.
    #[default]
    Standard,
    /// The agents also start elections through etcd's peer port.
    Assisted,
}

impl LeaderChange {
    /// The value of the annotation [`LEADER_CHANGE`]; `None` for the default.
    #[must_use]
    pub fn text(self) -> Option<&'static str> {
        (self == Self::Assisted).then_some("Assisted")
    }

    /// The setting in a StatefulSet's annotation. A value from a later release counts as [`Self::Standard`].
    pub fn of(set: &impl Replicated) -> Self {
        match set.annotations().get(LEADER_CHANGE).map(String::as_str) {
            Some("Assisted") => Self::Assisted,
            _ => Self::Standard,
        }
    }
}
