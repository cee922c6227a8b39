//! Root's password in a pod of the etcd chart, as the kubelet mounts it from a Secret.

use std::path::{Path, PathBuf};

/// The variable with the path of the password's file.
pub(crate) const VARIABLE: &str = "MUSTER_PASSWORD_FILE";
/// The name of the optional file beside it that has the previous password.
pub(crate) const PREVIOUS: &str = "previous";

/// Reads a password, without a final newline. A missing file gives an empty one.
pub(crate) fn read_password(file: &Path) -> String {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    text.trim_end_matches(['\r', '\n']).to_owned()
}

/// The variable with which `etcdctl` logs in as root. A flag would show the password in the process list.
pub(crate) fn etcdctl_variable() -> Option<(&'static str, String)> {
    let file = PathBuf::from(std::env::var_os(VARIABLE)?);
    Some(("ETCDCTL_USER", format!("root:{}", read_password(&file))))
}
