//! Finds certificates that have outlived the chart's own CA. cert-manager would keep them under a new CA until their renewal.
//!
//! Under Helm, the chart refuses such an install itself. Argo CD cannot look objects up, but runs the check before an install too.

use std::path::Path;

use super::facts::{Change, Found};

/// The check's pod has a file here for the CA and for each certificate whose Secret exists.
pub(super) const FOLDER: &str = "/etc/muster/issued";

/// Whether the change installs a new CA over the certificates of an earlier one.
pub(super) fn is_lost(folder: &Path, found: &Found, change: &Change) -> bool {
    let exists = |file: &str| folder.join(file).exists();
    let is_install = change.own_ca && found.set.is_none();
    is_install && !exists("ca") && ["server", "peer", "agent", "client"].into_iter().any(exists)
}
