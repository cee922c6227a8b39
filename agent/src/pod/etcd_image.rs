//! Locates the programs of the etcd image for the launcher and the hook.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use muster_api::protocol::image;
use muster_api::protocol::names::{CLIENT_PORT, Certificate, TLS_DIR};

/// Finds the program `name` in the directory of `etcd` or in `PATH`.
pub(crate) fn find(etcd: &Path, name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_executable = |file: &PathBuf| file.metadata().is_ok_and(|it| it.is_file() && it.mode() & 0o111 != 0);
    image::candidates(name, etcd.parent(), &path).find(is_executable)
}

/// Like [`find`], but falls back to the path next to `etcd`.
pub(crate) fn path(etcd: &Path, name: &str) -> PathBuf {
    find(etcd, name).unwrap_or_else(|| etcd.with_file_name(name))
}

/// The flags and values with which `etcdctl` reaches the local etcd; `None` if the pod has no TLS.
pub(crate) fn etcdctl_tls_flags() -> Option<Vec<(&'static str, String)>> {
    std::env::var_os("MUSTER_TLS_NAME")?;
    let folder = std::env::var("MUSTER_TLS_DIR").unwrap_or_else(|_| TLS_DIR.to_owned());
    let folder = Path::new(&folder).join(Certificate::Agent.folder());
    let file = |name| folder.join(name).display().to_string();
    Some(vec![
        ("endpoints", format!("https://localhost:{CLIENT_PORT}")),
        ("cacert", file("ca.crt")),
        ("cert", file("tls.crt")),
        ("key", file("tls.key")),
    ])
}

#[cfg(test)]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn only_an_executable_file_is_a_program() {
        let folder = tempfile::tempdir().unwrap();
        let (etcd, tool) = (folder.path().join("etcd"), folder.path().join("etcd-tool"));
        fs::create_dir(&tool).unwrap();
        assert_eq!(find(&etcd, "etcd-tool"), None);
        fs::remove_dir(&tool).unwrap();
        fs::write(&tool, "").unwrap();
        assert_eq!(find(&etcd, "etcd-tool"), None);
        fs::set_permissions(&tool, Permissions::from_mode(0o755)).unwrap();
        assert_eq!(find(&etcd, "etcd-tool"), Some(tool));
        assert!(find(&etcd, "sh").is_some(), "it is in PATH");
    }
}
