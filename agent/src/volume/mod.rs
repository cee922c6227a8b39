//! A seat's volume: its identity, etcd's data, and archived data.
//!
//! ```text
//! /var/lib/etcd
//! ├── identity.json     the volume's identity (see [`identity`])
//! ├── lock              held by the launcher while it runs (see [`lock`])
//! ├── .probe            rewritten to find a disk that hangs or fails (see [`probe`])
//! ├── snapshot-….db     the snapshot to bootstrap from (see [`snapshot`])
//! ├── staged/           the snapshot and the data for a rollback (see [`staged`])
//! ├── data/             etcd's data directory
//! │   └── member/wal/   its write-ahead log (see [`wal`])
//! └── archive/          old data; a join never deletes the last complete copy (see [`archive`])
//!     └── 1-removed-member/
//!         ├── why.txt
//!         └── data/
//! ```
//!
//! A volume without an identity is accepted only if it has no foreign files, apart from those of the storage system
//! (see [`foreign`]). Once it has an identity, other files are ignored. Every change is crash-safe: opening the volume
//! completes interrupted archiving.

pub(crate) mod archive;
pub(crate) mod copies;
pub(crate) mod database;
mod error;
mod foreign;
pub(crate) mod identity;
mod layout;
pub(crate) mod lock;
pub(crate) mod probe;
pub(crate) mod repair;
pub(crate) mod root_user;
mod snapshot;
pub(crate) mod staged;
#[cfg(test)]
mod tests;
pub(crate) mod usage;
pub mod wal;

use std::io;
use std::path::{Path, PathBuf};

use muster_api::reasons::cure::{Cure, Site};

pub(crate) use archive::{Archiving, MIN_FREE};
pub use error::{Result, VolumeError};
pub(crate) use identity::{FoundingClaim, Home, LastGood, MemberRecord, VolumeIdentity, uuid_v4};
pub(crate) use lock::VolumeLock;
pub(crate) use snapshot::{source_file, source_of};
pub(crate) use wal::Metadata;

/// Path at which the volume is mounted in every container of the pod.
pub(crate) const DEFAULT_ROOT: &str = muster_api::protocol::names::DATA_DIR;

/// An open volume, and the identity that is on its disk.
#[derive(Debug)]
pub(crate) struct Volume {
    root: PathBuf,
    identity: VolumeIdentity,
}

impl Volume {
    /// Opens the volume at `root` for the seat `pod` of the cluster `home`.
    ///
    /// A volume without an identity gets one, with a UUID from `random`. `home` is recorded in it only if there is no
    /// data. Interrupted archiving is completed first, so the caller never sees an intermediate state.
    ///
    /// # Errors
    /// The volume belongs to another seat or cluster, contains foreign files, or cannot be read or written.
    pub(crate) fn open(root: impl Into<PathBuf>, pod: &str, home: &Home, random: [u8; 16]) -> Result<Self> {
        let root = root.into();
        let elsewhere = |found: &VolumeIdentity| found.home.as_ref().is_some_and(|found| found != home);
        let identity = match identity::read(&root)? {
            Some(identity) if identity.pod != pod || elsewhere(&identity) => {
                return Err(VolumeError::OtherSeat {
                    path: identity::path(&root),
                    found: describe_seat(&identity.pod, identity.home.as_ref()),
                    expected: describe_seat(pod, Some(home)),
                    sibling: (identity.home.as_ref() == Some(home)).then(|| identity.pod.clone()),
                    cure: Cure::AdoptCopy.message(Site {
                        installer: crate::wording::installer(),
                        namespace: &home.namespace,
                        name: &home.cluster,
                    }),
                });
            }
            Some(identity) => {
                // The last agent may have died between renaming the file and syncing the folder.
                sync_dir(&root)?;
                identity
            }
            None => {
                foreign::refuse(&root)?;
                // Data that came without an identity may be a copy of a live member's.
                let home = (!root.join("data").join("member").exists()).then(|| home.clone());
                let identity = VolumeIdentity::new(uuid_v4(random), pod, home);
                identity::write(&root, &identity)?;
                identity
            }
        };
        Self { root, identity }.with_archiving_finished()
    }

    /// Adopts a volume from another seat, cluster or tool. Its data is kept, but may only be used to bootstrap a new
    /// cluster. Incomplete data is archived. A volume that was adopted before but never started can be adopted again.
    ///
    /// # Errors
    /// The volume has foreign files and no etcd data, has several members' data, or cannot be read or written.
    pub(crate) fn adopt(root: impl Into<PathBuf>, pod: &str, home: Home, random: [u8; 16]) -> Result<Self> {
        let root = root.into();
        let old = identity::read(&root)?;
        let there = layout::gather(&root)?;
        if old.is_none() && !there {
            foreign::refuse(&root)?;
        }
        let partial = old.is_some_and(|old| {
            // An identity without `home` was written for preexisting data.
            let began = old.wal_seen || old.foreign || old.home.is_none();
            old.learner || old.tombstone.is_some() || old.archiving.is_some() || !began
        });
        let name = uuid_v4(random);

        let identity = VolumeIdentity {
            foreign: there && !partial,
            archiving: (there && partial).then(|| archive::of_foreign_data(&name)),
            ..VolumeIdentity::new(name, pod, Some(home))
        };
        identity::write(&root, &identity)?;
        Self { root, identity }.with_archiving_finished()
    }

    /// etcd's data directory, whether it exists or not.
    pub(crate) fn data_dir(&self) -> PathBuf {
        self.root.join("data")
    }

    /// The identity, which never differs from the file on the disk.
    pub(crate) fn identity(&self) -> &VolumeIdentity {
        &self.identity
    }

    /// Changes the identity: durably on the disk first, then in memory.
    ///
    /// Writes nothing when `change` changes nothing. When writing fails, memory keeps
    /// what the disk has.
    pub(crate) fn update(&mut self, change: impl FnOnce(&mut VolumeIdentity)) -> Result<()> {
        let mut next = self.identity.clone();
        change(&mut next);
        if next != self.identity {
            identity::write(&self.root, &next)?;
            self.identity = next;
        }
        Ok(())
    }

    /// Rewrites the unchanged identity, to check that the volume is writable before a step that must be recorded.
    pub(crate) fn rewrite(&self) -> Result<()> {
        identity::write(&self.root, &self.identity)
    }

    /// The member ID and cluster ID in the WAL. `None` if there is no WAL.
    pub(crate) fn wal_metadata(&self) -> Result<Option<Metadata>> {
        wal::read_metadata(&self.data_dir())
    }

    /// Archives etcd's data and gives the volume a new identity: see [`archive`].
    ///
    /// Returns the archive directory, or `None` if there was no data. An error can leave archiving incomplete. Call
    /// this again before etcd starts on the volume (see [`Volume::is_archiving`]).
    pub(crate) fn archive(&mut self, archiving: Archiving) -> Result<Option<PathBuf>> {
        archive::begin(self, archiving, false)
    }

    /// True if the founder's etcd was interrupted before its first commit. A WAL exists, but etcd cannot resume from
    /// it.
    pub(crate) fn is_unborn(&self) -> Result<bool> {
        let founds = self.identity.claim.is_some() && self.identity.join.is_none() && !self.identity.wal_seen;
        Ok(founds && wal::is_unborn(&self.data_dir())?)
    }

    /// Archives a WAL without a commit. The volume keeps its name and bootstrap claim, and may bootstrap again.
    pub(crate) fn archive_unborn(&mut self, archiving: Archiving) -> Result<Option<PathBuf>> {
        archive::begin(self, archiving, true)
    }

    /// The index of the newest raft snapshot, if any. The files are named `{term}-{index}.snap`.
    pub(crate) fn newest_snapshot(&self) -> Option<u64> {
        let files = std::fs::read_dir(self.data_dir().join("member").join("snap")).ok()?;
        let names = files.flatten().filter_map(|file| file.file_name().into_string().ok());
        let indexes = names.filter_map(|name| {
            let (_, index) = name.strip_suffix(".snap")?.split_once('-')?;
            u64::from_str_radix(index, 16).ok()
        });
        indexes.max()
    }

    /// True if archiving is incomplete. etcd must not start in this state.
    pub(crate) fn is_archiving(&self) -> bool {
        self.identity.archiving.is_some()
    }

    /// Deletes older archives until a database of `database` bytes fits, and returns their names.
    ///
    /// Call this before etcd starts to join. The newest complete copy and the newest archive that is not a learner's
    /// are kept.
    pub(crate) fn make_room(&self, database: u64) -> Result<Vec<String>> {
        archive::make_room(&self.root, database, archive::free)
    }

    fn with_archiving_finished(mut self) -> Result<Self> {
        archive::finish(&mut self)?;
        Ok(self)
    }
}

/// Describes a seat for an error message.
fn describe_seat(pod: &str, home: Option<&Home>) -> String {
    match home {
        Some(Home { namespace, cluster }) => format!("pod {pod} of cluster {cluster} in namespace {namespace}"),
        None => format!("pod {pod}"),
    }
}

/// Treats the deletion of something that does not exist as a success.
pub(crate) fn unless_missing(deleted: io::Result<()>) -> io::Result<()> {
    match deleted {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        deleted => deleted,
    }
}

/// Syncs a directory, so that renames and new files in it survive a crash.
fn sync_dir(dir: &Path) -> Result<()> {
    std::fs::File::open(dir)
        .and_then(|dir| dir.sync_all())
        .map_err(VolumeError::io("sync", dir))
}
