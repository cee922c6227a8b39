//! The programs that Muster runs from the etcd image, besides etcd.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// The program that makes a data directory from a snapshot.
pub const ETCDUTL: &str = "etcdutl";
/// The client that the kubectl plugin and the preStop hook run.
pub const ETCDCTL: &str = "etcdctl";
/// The directory of the programs in etcd's own image.
pub const PROGRAMS: &str = "/usr/local/bin";
/// The page that says how to replace an image that lacks a program.
pub const GUIDE: &str = "docs/guides/etcd-image.md";

/// The executable `name`, in `usual` or else in `PATH`.
#[must_use]
pub fn find(name: &str, usual: Option<&Path>) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = usual
        .map(Path::to_owned)
        .into_iter()
        .chain(std::env::split_paths(&path));
    // An empty path would stand for the working directory.
    let folders = folders.filter(|folder| !folder.as_os_str().is_empty());
    let mut files = folders.map(|folder| folder.join(name));
    files.find(|file| {
        file.metadata()
            .is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
    })
}
