//! The versions that an etcd member reports.

use muster_api::values::version::MinorVersion;

/// A member's binary version, storage version and downgrade target.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct EtcdVersion {
    /// The binary's version; empty until etcd has responded.
    pub(crate) version: String,
    /// The oldest minor version that can read the database: the cluster version, or for a few seconds an older one.
    /// etcd 3.5 does not report it.
    pub(crate) storage: Option<MinorVersion>,
    /// The target of the downgrade in progress, if any.
    pub(crate) downgrade_target: Option<MinorVersion>,
}

impl EtcdVersion {
    /// The binary's minor version; `None` until etcd has responded.
    pub(crate) fn minor(&self) -> Option<MinorVersion> {
        MinorVersion::of(&self.version)
    }

    /// Whether this is 3.6.0 or later.
    pub(crate) fn is_since_3_6(&self) -> bool {
        self.minor() >= Some(MinorVersion(3, 6))
    }

    /// Whether this is 3.7.0 or later.
    pub(crate) fn is_since_3_7(&self) -> bool {
        self.minor() >= Some(MinorVersion(3, 7))
    }

    /// Whether the cluster version keeps etcd 3.5 members from joining.
    pub(crate) fn beyond_3_5(&self) -> bool {
        self.storage > Some(MinorVersion(3, 5))
    }
}

#[cfg(test)]
mod tests {
    use muster_api::values::version::{LIMIT, MINIMUM};
    use muster_membership::leader_change::TESTED;

    #[test]
    fn assisted_leader_changes_are_tested_with_every_supported_minor_version() {
        let supported: Vec<_> = (MINIMUM.minor..LIMIT.minor)
            .map(|minor| (MINIMUM.major, minor))
            .collect();
        assert_eq!(
            supported, TESTED,
            "check the new version's peer protocol, and add it to TESTED"
        );
    }
}
