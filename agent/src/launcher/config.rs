//! The places of socket, volume and etcd in etcd's container.

use std::path::PathBuf;

use crate::socket::protocol::SOCKET;
use crate::volume::DEFAULT_ROOT;

/// Environment variable that names another etcd than the image's.
pub(crate) const ETCD_BINARY: &str = "MUSTER_ETCD_BINARY";

/// Paths in etcd's container.
#[derive(Debug, Clone)]
pub(crate) struct LaunchConfig {
    pub(crate) socket: PathBuf,
    /// The root of the volume.
    pub(crate) root: PathBuf,
    /// etcd's executable; without a slash, it is looked for in `PATH`.
    pub(crate) etcd: PathBuf,
}

impl LaunchConfig {
    /// The places in the pod, with the etcd that the environment names.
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
