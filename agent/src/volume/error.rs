//! Volume errors. Each message names the file, and suggests a fix if there is one.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use muster_api::reasons::cure::Setting;
use rustix::io::Errno;

use crate::wording::name_of;

/// The errors of a device or a mount that has failed.
const BROKEN: [Errno; 4] = [Errno::IO, Errno::ROFS, Errno::STALE, Errno::NOTCONN];

/// A failure to read or write the volume.
#[derive(Debug, thiserror::Error)]
pub enum VolumeError {
    /// An I/O operation failed.
    #[error("cannot {what} {path}: {source}")]
    Io {
        /// The operation, as a verb: "read", "rename".
        what: &'static str,
        /// The affected file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The device or its mount has failed. A container restart keeps the mount.
    #[error(
        "cannot {what} {path}: {source}. The disk or its mount has failed. If the data is on a PVC that stays, delete the pod, so \
         that the volume is mounted again. Otherwise, or if the error remains, replace the member with kubectl muster replace"
    )]
    Broken {
        /// The operation, as a verb.
        what: &'static str,
        /// The affected file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },

    /// The pod's user has no access.
    #[error(
        "cannot {what} {path}: {source}{owner}. The volume may ignore fsGroup, as NFS and hostPath do: set \
         {access} (docs/guides/storage.md)",
        access = name_of(Setting::VolumeAccess)
    )]
    Denied {
        /// The operation, as a verb.
        what: &'static str,
        /// The affected file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
        /// The owner and the mode of the path or its nearest visible parent, as a clause; empty if unknown.
        owner: String,
    },
    /// The identity file exists but is invalid.
    #[error(
        "{path} is not a valid identity file: {why}. Nothing was changed. Restore the file or, to discard this \
         seat's data, use kubectl muster replace; the seat then rejoins with an empty volume"
    )]
    Identity {
        /// Path of the identity file.
        path: PathBuf,
        /// What is wrong with the file.
        why: String,
    },
    /// The volume belongs to another seat: it was copied, restored or mounted in the wrong place.
    #[error(
        "{path} says that this volume belongs to {found}, but this is {expected}. etcd was not started, because two \
         pods must never run the same member. Mount the correct volume or an empty one, or {cure}"
    )]
    OtherSeat {
        /// Path of the identity file.
        path: PathBuf,
        /// The seat that the file names.
        found: String,
        /// The seat that opened it.
        expected: String,
        /// The pod that the file names, if that is of this cluster.
        sibling: Option<String>,
        /// How to use the data, as a clause.
        cure: String,
    },
    /// The volume has no identity and contains another application's files.
    #[error(
        "{root} contains files that do not belong to etcd: {names}. Nothing was started or changed. Empty the \
         volume, or delete the PVC and the pod to get a new one"
    )]
    Foreign {
        /// The root of the volume.
        root: PathBuf,
        /// The first few of the files.
        names: String,
    },
    /// The volume to adopt contains the data of several members.
    #[error("both {first} and {second} contain etcd data. Nothing was changed: keep only one of them on the volume")]
    SeveralMembers {
        /// One of the directories.
        first: PathBuf,
        /// Another one.
        second: PathBuf,
    },

    /// The member ID cannot be read from the WAL.
    #[error("cannot read the member ID from {path}: {why}")]
    Wal {
        /// The WAL segment.
        path: PathBuf,
        /// What is wrong with the segment.
        why: Malformed,
    },
}

/// The result of a volume operation.
pub type Result<T> = std::result::Result<T, VolumeError>;

/// Why a WAL segment cannot be parsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    /// The segment ends before its metadata record does.
    #[error("its metadata record is truncated")]
    Short,
    /// A frame or a record is not what etcd writes.
    #[error("it does not start with valid WAL records")]
    Garbled,
    /// The checksum of the metadata record is wrong.
    #[error("its metadata record has a wrong checksum")]
    Checksum,
    /// An ID is zero, which etcd never uses.
    #[error("its metadata record lacks a member ID or cluster ID")]
    NoIdentity,
}

impl VolumeError {
    pub(crate) fn io<'a>(what: &'static str, path: &'a Path) -> impl FnOnce(io::Error) -> Self + 'a {
        move |source| {
            let path = path.to_owned();
            if source.kind() == io::ErrorKind::PermissionDenied {
                Self::Denied {
                    owner: owner(&path).unwrap_or_default(),
                    what,
                    path,
                    source,
                }
            } else if Errno::from_io_error(&source).is_some_and(|errno| BROKEN.contains(&errno)) {
                Self::Broken { what, path, source }
            } else {
                Self::Io { what, path, source }
            }
        }
    }
}

/// The images have no shell, so a user cannot easily look this up.
fn owner(path: &Path) -> Option<String> {
    let (path, found) = path.ancestors().find_map(|path| Some((path, path.metadata().ok()?)))?;
    let (user, group, mode) = (found.uid(), found.gid(), found.mode() & 0o7777);
    Some(format!(
        "; {} has owner {user}:{group} and mode {mode:o}",
        path.display()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_permission_error_names_the_owner_and_the_fix() {
        let root = tempfile::tempdir().unwrap();
        let message = |kind: io::ErrorKind| VolumeError::io("open", &root.path().join("lock"))(kind.into()).to_string();
        let found = root.path().metadata().unwrap();
        let owner = format!("{} has owner {}:{}", root.path().display(), found.uid(), found.gid());
        let denied = message(io::ErrorKind::PermissionDenied);
        assert!(denied.contains(&owner) && denied.contains("fsGroup"), "{denied}");
        assert!(!message(io::ErrorKind::ReadOnlyFilesystem).contains("fsGroup"));
    }
}
