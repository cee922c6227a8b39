//! The paths of the socket, the volume and the etcd executable.

use std::path::PathBuf;

use crate::socket::protocol::SOCKET;
use crate::volume::DEFAULT_ROOT;

/// The environment variable that overrides the path of the etcd executable.
pub(crate) const ETCD_BINARY: &str = "MUSTER_ETCD_BINARY";

/// Paths in etcd's container.
#[derive(Debug, Clone)]
pub(crate) struct LaunchConfig {
    pub(crate) socket: PathBuf,
    /// The root of the volume.
    pub(crate) root: PathBuf,
    /// The etcd executable. A name without a slash is resolved through `PATH`.
    pub(crate) etcd: PathBuf,
}

impl LaunchConfig {
    /// The pod's standard paths, unless [`ETCD_BINARY`] overrides that of etcd.
    pub(crate) fn from_env() -> Self {
        let etcd = std::env::var_os(ETCD_BINARY).map(PathBuf::from).unwrap_or_else(|| {
            let usual = PathBuf::from("/usr/local/bin/etcd");
            if usual.exists() { usual } else { "etcd".into() }
        });
        Self {
            socket: SOCKET.into(),
            root: DEFAULT_ROOT.into(),
            etcd,
        }
    }
}
