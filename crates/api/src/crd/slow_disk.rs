//! The response to a slow disk, and the message that reports one.

use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::protocol::workload::{Replicated, SLOW_DISK_POLICY};

/// What the agents do when the leader's disk stays slow. With TransferLeadership, a
/// member with a much faster disk takes over. With Report, the leader stays. In both
/// cases the SlowDisk condition names the pod, and no member is removed. Changing this
/// replaces no pods. See docs/guides/slow-disks.md. Default: TransferLeadership.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum SlowDiskPolicy {
    /// Report the disk, and transfer leadership to a member with a much faster one.
    #[default]
    TransferLeadership,
    /// Only report the disk.
    Report,
}

impl SlowDiskPolicy {
    /// The value of the annotation [`SLOW_DISK_POLICY`]; `None` for the default.
    #[must_use]
    pub fn text(self) -> Option<&'static str> {
        (self == Self::Report).then_some("Report")
    }

    /// The policy in the annotation [`SLOW_DISK_POLICY`] of a StatefulSet.
    pub fn of(set: &impl Replicated) -> Self {
        Self::of_text(set.annotations().get(SLOW_DISK_POLICY).map(String::as_str))
    }

    /// A value from a later release counts as [`Self::Report`].
    fn of_text(text: Option<&str>) -> Self {
        match text {
            None | Some("TransferLeadership") => Self::TransferLeadership,
            Some(_) => Self::Report,
        }
    }
}

/// The sentence about a pod whose fsyncs take `milliseconds`.
#[must_use]
pub fn describe(pod: &str, node: Option<&str>, milliseconds: i64) -> String {
    let node = node.map(|node| format!(" on node {node}")).unwrap_or_default();
    format!("The disk of {pod}{node} is slow: an fsync takes about {milliseconds} ms, and etcd needs 10 ms or less.")
}

#[cfg(test)]
mod tests {
    use super::SlowDiskPolicy::{self, Report, TransferLeadership};

    #[test]
    fn agents_read_the_policy_that_the_operator_or_an_administrator_has_written() {
        for policy in [TransferLeadership, Report] {
            assert_eq!(SlowDiskPolicy::of_text(policy.text()), policy);
            let name = serde_json::to_value(policy).unwrap();
            assert_eq!(SlowDiskPolicy::of_text(name.as_str()), policy);
        }
        assert_eq!(SlowDiskPolicy::of_text(Some("Evacuate")), Report);
        // The default needs no annotation, so an upgrade of the operator writes nothing.
        assert_eq!(SlowDiskPolicy::default().text(), None);
    }
}
