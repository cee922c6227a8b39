//! The response to a member that is running but cannot serve.

use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::protocol::workload::{Replicated, SICK_MEMBER_POLICY};

/// What an agent does when its member cannot serve while a quorum of the others does,
/// or has other data than a majority. With Restart, it restarts etcd once, so that the
/// clients reconnect to other members, and a member with other data sets that aside and
/// rejoins. With Report, the pod only leaves the Service. Changing this replaces no
/// pods. See docs/guides/sick-members.md. Default: Restart.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum SickMemberPolicy {
    /// Take the pod out of the Service, and restart etcd once. Replace a member with other data.
    #[default]
    Restart,
    /// Only report the member.
    Report,
}

impl SickMemberPolicy {
    /// The value of the annotation [`SICK_MEMBER_POLICY`]; `None` for the default.
    #[must_use]
    pub fn text(self) -> Option<&'static str> {
        (self == Self::Report).then_some("Report")
    }

    /// The policy in a StatefulSet's annotation. A value from a later release counts as [`Self::Report`].
    pub fn of(set: &impl Replicated) -> Self {
        match set.annotations().get(SICK_MEMBER_POLICY).map(String::as_str) {
            None | Some("Restart") => Self::Restart,
            Some(_) => Self::Report,
        }
    }
}
