//! The desired state of a cluster.

pub(crate) mod downgrade;
pub(crate) mod migration;
pub(crate) mod tls;
pub(crate) mod version;
