//! The programs that Muster runs from the etcd image, besides etcd.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// The program that makes a data directory from a snapshot.
pub const ETCDUTL: &str = "etcdutl";
/// The client that the kubectl plugin and the preStop hook run.
pub const ETCDCTL: &str = "etcdctl";
/// The directory of the programs in etcd's own image.
pub const PROGRAMS: &str = "/usr/local/bin";
/// The page that says how to replace an image that lacks a program.
pub const GUIDE: &str = "docs/guides/etcd-image.md";

/// The files that may be the program `name`, in the order to try them: in `usual`, then in each directory of `PATH`.
pub fn candidates(name: &str, usual: Option<&Path>, path: &OsStr) -> impl Iterator<Item = PathBuf> {
    let folders = usual.map(Path::to_owned).into_iter().chain(std::env::split_paths(path));
    // An empty path would stand for the working directory.
    let folders = folders.filter(|folder| !folder.as_os_str().is_empty());
    folders.map(move |folder| folder.join(name))
}
