//! Moves data to `archive/` with an explanation instead of deleting it, and prunes old archives.
//!
//! Archiving has four steps, each durable before the next. After a crash, opening the volume completes the rest:
//!
//! ```text
//! 1. identity.json records the pending archive (the commit point)
//! 2. archive/{n}-{reason}/why.txt is written
//! 3. data is renamed to archive/{n}-{reason}/data
//! 4. identity.json is reset to that of a new volume
//! ```
//!
//! So a crash never leaves a volume that names the old member without its data, or that presents the old data as new.

use std::ffi::OsStr;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use muster_api::HexId;

use super::identity::{PendingArchive, VolumeIdentity, write_atomically};
use super::{Result, Volume, VolumeError, sync_dir, uuid_v4};

/// The reason of an archive whose member never voted.
pub(crate) const LEARNER: &str = "learner";
/// The reason of the archive that the founder of a rollback makes. The newest one is never deleted.
pub(crate) const ROLLED_BACK: &str = "rolled-back";

/// The parameters for archiving a volume's data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Archiving {
    /// A short label that becomes part of the directory name.
    pub(crate) reason: String,
    /// The explanation for `why.txt`.
    pub(crate) why: String,
    /// The formatted time.
    pub(crate) at: String,
    /// The member whose data this is, where known.
    pub(crate) member_id: Option<u64>,
    /// The cluster whose data this is, where known.
    pub(crate) cluster_id: Option<u64>,
    /// Random bytes for the new volume's UUID.
    pub(crate) random: [u8; 16],
    /// Whether the new volume records that corrupt data was archived, which is done only once.
    pub(crate) discarded_corrupt: bool,
}

/// A disk is nearly full if its free space is below both thresholds. 5% of a large disk is still plenty, and pruning
/// may delete the only copy of a member's data.
#[derive(Debug, Clone, Copy)]
pub(crate) struct MinFree {
    /// A percentage of the disk's size.
    pub(crate) percent: u8,
    pub(crate) bytes: u64,
}

/// The free space below which even the newest archive is deleted. With 1 GiB, etcd can still write its next WAL files
/// (64 MB each) and snapshots, and the database can grow until an administrator reacts.
pub(crate) const MIN_FREE: MinFree = MinFree {
    percent: 5,
    bytes: 1 << 30,
};

/// Records the intent (step 1), and then archives the data. With `founds`, the volume keeps its name and bootstrap
/// claim.
pub(crate) fn begin(volume: &mut Volume, archiving: Archiving, founds: bool) -> Result<Option<PathBuf>> {
    // Finish an interrupted attempt first. If no data is left, this call is a retry of that attempt.
    if let Some(finished) = finish(volume)?
        && !exists(&volume.data_dir())?
    {
        return Ok(Some(finished));
    }
    let directory = if exists(&volume.data_dir())? {
        let number = list(&volume.root)?.last().map_or(1, |newest| newest.number + 1);
        Some(format!("{number}-{}", slug(&archiving.reason)))
    } else {
        None
    };
    let pending = PendingArchive {
        directory,
        line: line(&archiving),
        volume: uuid_v4(archiving.random),
        discarded_corrupt: archiving.discarded_corrupt,
        founds,
    };
    volume.update(|identity| identity.archiving = Some(pending))?;
    finish(volume)
}

/// The pending archive for an incomplete copy of another cluster's data. It gets number 0, because the adopted volume
/// may already have numbered archives.
pub(super) fn of_foreign_data(volume: &str) -> PendingArchive {
    PendingArchive {
        directory: Some(format!("0-foreign-{}", &volume[..8])),
        line: "archived an incomplete copy of another cluster's data".to_owned(),
        volume: volume.to_owned(),
        discarded_corrupt: false,
        founds: false,
    }
}

/// Completes the pending archive, if there is one.
pub(crate) fn finish(volume: &mut Volume) -> Result<Option<PathBuf>> {
    let Some(pending) = volume.identity.archiving.clone() else {
        return Ok(None);
    };
    let target = pending.directory.as_ref().map(|name| archives(&volume.root).join(name));
    if let Some(target) = &target {
        move_data(volume, target, &pending.line)?;
    }
    volume.update(|identity| {
        let name = if pending.founds {
            identity.volume.clone()
        } else {
            pending.volume
        };
        let fresh = VolumeIdentity::new(name, &identity.pod, identity.home.clone());
        let old = std::mem::replace(identity, fresh);
        if pending.founds {
            (identity.claim, identity.former_name) = (old.claim, old.former_name);
        }
        identity.discarded_corrupt = pending.discarded_corrupt;
        identity.unknown = old.unknown;
        identity.last_good = old.last_good;
        identity.join_attempts = old.join_attempts;
    })?;
    Ok(target)
}

/// Steps 2 and 3.
fn move_data(volume: &Volume, target: &Path, line: &str) -> Result<()> {
    let (from, to) = (volume.data_dir(), target.join("data"));
    if !exists(&from)? {
        return Ok(());
    }
    fs::create_dir_all(target).map_err(VolumeError::io("create", target))?;
    write_atomically(target, &target.join("why.txt"), format!("{line}\n").as_bytes())?;
    sync_dir(&archives(&volume.root))?;
    fs::rename(&from, &to).map_err(VolumeError::io("archive", &from))?;
    sync_dir(target)?;
    sync_dir(&volume.root)
}

impl Volume {
    /// Deletes all but the newest archive of a WAL without a commit. They contain no acknowledged writes, and repeated
    /// early start failures would fill the disk with them.
    pub(crate) fn prune_unborn(&self) -> Result<()> {
        let mut all = list(&self.root)?;
        all.retain(|archive| archive.name.ends_with("-unborn"));
        all.pop();
        for archive in all {
            delete(&self.root, &archive, "it has no acknowledged writes")?;
        }
        Ok(())
    }

    /// Deletes all archives but the newest one and the newest complete copy, and those too while the disk is nearly full. Incomplete
    /// data goes first. Returns the deleted names.
    ///
    /// Call this only when the volume's member is a voter.
    pub(crate) fn prune(&self, min_free: MinFree) -> Result<Vec<String>> {
        let root = &self.root;
        let mut all = deletable(root)?;
        let stay = [all.last(), all.iter().rfind(|archive| archive.is_copy())].map(|found| Some(found?.number));
        let stays = |archive: &Archived| stay.contains(&Some(archive.number));
        all.sort_by_key(|archive| (stays(archive), archive.is_copy(), archive.number));
        let mut deleted = Vec::new();
        for archive in all {
            if !stays(&archive) {
                delete(root, &archive, "there is a newer one")?;
            } else if nearly_full(root, min_free, 0)? {
                delete(root, &archive, "the volume is nearly full")?;
            } else {
                break;
            }
            deleted.push(archive.name);
        }
        Ok(deleted)
    }

    /// True if the disk is nearly full and there are deletable archives.
    pub(crate) fn needs_pruning(&self, min_free: MinFree) -> Result<bool> {
        Ok(nearly_full(&self.root, min_free, 0)? && !deletable(&self.root)?.is_empty())
    }
}

/// Deletes archives until a joining member's database fits. The target is free space of 1.5 times `database` bytes or
/// the largest archive, whichever is larger.
///
/// Incomplete data is deleted first, and then complete copies, oldest first. The newest complete copy is kept, because
/// it may be the last one. So is the newest archive that is not a learner's: the other members have all that a learner
/// received.
pub(crate) fn make_room(root: &Path, database: u64, free: impl Fn(&Path) -> Result<u64>) -> Result<Vec<String>> {
    let all = list(root)?;
    let newest = |stays: fn(&Archived) -> bool| all.iter().rfind(|archive| stays(archive)).map(|found| found.number);
    let stay = [newest(Archived::is_copy), newest(|archive| !archive.is_of_learner())];
    let mut all = deletable(root)?;
    all.retain(|archive| !stay.contains(&Some(archive.number)));
    if all.is_empty() {
        return Ok(Vec::new());
    }
    all.sort_by_key(|archive| (archive.is_copy(), archive.number));
    let mut largest = database;
    for archive in list(root)? {
        largest = largest.max(bytes(&archives(root).join(archive.name))?);
    }
    let mut deleted = Vec::new();
    for archive in all {
        if free(root)? >= largest + largest / 2 {
            break;
        }
        delete(root, &archive, "the new database needs its space")?;
        deleted.push(archive.name);
    }
    Ok(deleted)
}

/// The total size of the files under a directory.
pub(super) fn bytes(folder: &Path) -> Result<u64> {
    let mut sum = 0;
    for entry in fs::read_dir(folder).map_err(VolumeError::io("list", folder))? {
        let entry = entry.map_err(VolumeError::io("list", folder))?;
        let path = entry.path();
        let metadata = entry.metadata().map_err(VolumeError::io("measure", &path))?;
        sum += if metadata.is_dir() {
            bytes(&path)?
        } else {
            metadata.len()
        };
    }
    Ok(sum)
}

/// The free space on a volume, in bytes.
pub(crate) fn free(root: &Path) -> Result<u64> {
    let disk = rustix::fs::statvfs(root).map_err(|e| VolumeError::io("measure", root)(e.into()))?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

fn delete(root: &Path, archive: &Archived, cause: &str) -> Result<()> {
    let path = archives(root).join(&archive.name);
    tracing::warn!("deleting {}, because {cause}", path.display());
    fs::remove_dir_all(&path).map_err(VolumeError::io("delete", &path))
}

/// Whether the disk is nearly full once `more` bytes are written.
pub(super) fn nearly_full(root: &Path, min_free: MinFree, more: u64) -> Result<bool> {
    let disk = rustix::fs::statvfs(root).map_err(|e| VolumeError::io("measure", root)(e.into()))?;
    let free = disk.f_bavail.saturating_mul(disk.f_frsize).saturating_sub(more);
    let size = u128::from(disk.f_blocks) * u128::from(disk.f_frsize);
    Ok(u128::from(free) * 100 < size * u128::from(min_free.percent) && free < min_free.bytes)
}

/// The archives, oldest first, without the data from before the last rollback.
fn deletable(root: &Path) -> Result<Vec<Archived>> {
    let mut all = list(root)?;
    if let Some(kept) = all.iter().rposition(Archived::is_rolled_back) {
        all.remove(kept);
    }
    Ok(all)
}

/// The directory with the data from before the last rollback.
pub(super) fn before_rollback(root: &Path) -> Option<PathBuf> {
    let newest = list(root).ok()?.into_iter().rfind(Archived::is_rolled_back)?;
    Some(archives(root).join(newest.name))
}

/// A directory in `archive/`.
pub(super) struct Archived {
    number: u64,
    pub(super) name: String,
}

impl Archived {
    /// True for a complete copy of a member's data: the member was removed, etcd could not open the data, it differed from the
    /// majority's, or a new cluster replaced the old one. Other archives are leftovers of a start.
    fn is_copy(&self) -> bool {
        let whole = ["-removed", "-recovered", "-superseded"];
        whole.iter().any(|reason| self.name.ends_with(reason)) || self.is_of_repair() || self.is_rolled_back()
    }

    /// True if the member was replaced because of this data.
    pub(super) fn is_of_repair(&self) -> bool {
        self.name.ends_with("-corrupt") || self.name.ends_with("-differs")
    }

    fn is_rolled_back(&self) -> bool {
        self.name.ends_with(ROLLED_BACK)
    }

    /// True for the data of a learner that was never promoted.
    fn is_of_learner(&self) -> bool {
        self.name.ends_with(&format!("-{LEARNER}"))
    }
}

/// The archives of a volume, oldest first. Entries without a numeric prefix are ignored.
pub(super) fn list(root: &Path) -> Result<Vec<Archived>> {
    let dir = archives(root);
    let entries = match fs::read_dir(&dir) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(VolumeError::io("list", &dir)(error)),
    };
    let mut found = Vec::new();
    for entry in entries {
        let name = entry.map_err(VolumeError::io("list", &dir))?.file_name();
        found.extend(number(&name));
    }
    found.sort_by_key(|archived| archived.number);
    Ok(found)
}

fn number(name: &OsStr) -> Option<Archived> {
    let name = name.to_str()?;
    let number = name.split_once('-')?.0.parse().ok()?;
    Some(Archived {
        number,
        name: name.to_owned(),
    })
}

pub(super) fn archives(root: &Path) -> PathBuf {
    root.join("archive")
}

fn exists(path: &Path) -> Result<bool> {
    path.try_exists().map_err(VolumeError::io("access", path))
}

/// Lower-case letters and digits with single dashes between: safe in any file name.
fn slug(reason: &str) -> String {
    let reason: String = reason.chars().take(60).collect();
    let words = reason.split(|character: char| !character.is_ascii_alphanumeric());
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    if words.is_empty() {
        return "data".to_owned();
    }
    words.join("-").to_ascii_lowercase()
}

fn line(archiving: &Archiving) -> String {
    let id = |id: Option<u64>| id.map_or_else(|| "unknown".to_owned(), |id| HexId(id).to_string());
    format!(
        "{}: data of member {} of cluster {} was archived: {}",
        archiving.at,
        id(archiving.member_id),
        id(archiving.cluster_id),
        archiving.why,
    )
}

#[cfg(test)]
mod tests;
