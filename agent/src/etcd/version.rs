//! The release of an etcd, as far as it makes a difference.

use muster_api::version::MinorVersion;

/// The release of an etcd, in its own words.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct EtcdRelease {
    /// Its version; empty before it has answered.
    pub(crate) version: String,
    /// The oldest minor version that can read its database: that of the cluster, or behind it for a few seconds. etcd 3.5 does
    /// not say it.
    pub(crate) storage: Option<MinorVersion>,
    /// The minor version that the cluster is on its way back to, if it is.
    pub(crate) goes_back_to: Option<MinorVersion>,
}

impl EtcdRelease {
    /// The minor version; none before etcd has answered.
    pub(crate) fn minor(&self) -> Option<MinorVersion> {
        MinorVersion::of(&self.version)
    }

    /// True from 3.6.0 on.
    pub(crate) fn is_since_3_6(&self) -> bool {
        self.minor() >= Some(MinorVersion(3, 6))
    }

    /// True from 3.7.0 on.
    pub(crate) fn is_since_3_7(&self) -> bool {
        self.minor() >= Some(MinorVersion(3, 7))
    }

    /// True if the cluster's version keeps members of etcd 3.5 out.
    pub(crate) fn beyond_3_5(&self) -> bool {
        self.storage > Some(MinorVersion(3, 5))
    }
}
