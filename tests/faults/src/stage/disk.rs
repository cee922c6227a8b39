//! A disk that can lose power or hang: ext4 on a loop device. On tmpfs, fsync does nothing.

use std::fs::{self, File};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use rustix::mount::{UnmountFlags, unmount};

use super::apart::command;

/// The size of the sparse image. Each WAL, archived or not, reserves 128 MB.
const BYTES: u64 = 2 << 30;
/// Keeps ext4 from saving what no program has synced: it flushes neither at a rename nor every 5 s.
const OPTIONS: &str = "loop,noauto_da_alloc,commit=300,noinit_itable";
/// A file that is written just before a power loss, and never synced.
const UNSYNCED: &str = "unsynced";
/// The programs that disks need, and their Debian packages.
const TOOLS: [(&str, &str); 3] = [
    ("mkfs.ext4", "e2fsprogs"),
    ("xfs_io", "xfsprogs"),
    ("fsfreeze", "util-linux"),
];

/// Names what this machine lacks for disks.
pub(crate) fn check_tools() -> Result<()> {
    ensure!(
        rustix::process::geteuid().is_root(),
        "disk faults need root, because a user namespace cannot mount a loop device"
    );
    for (tool, package) in TOOLS {
        command(tool, &["-V"]).with_context(|| format!("disk faults need {tool} (Debian: {package})"))?;
    }
    ensure!(
        Path::new("/dev/loop-control").exists(),
        "disk faults need loop devices: run `modprobe loop`"
    );
    Ok(())
}

/// A mounted disk. Dropping it thaws and unmounts it.
#[derive(Debug)]
pub(crate) struct Disk {
    folder: String,
    image: String,
    frozen: bool,
}

impl Disk {
    /// Mounts a new disk on `folder`, with a durable copy of the folder's content.
    pub(crate) fn over(folder: &Path) -> Result<Self> {
        let folder = folder.display().to_string();
        let image = format!("{folder}.img");
        File::create(&image)?.set_len(BYTES)?;
        let lazily = "lazy_itable_init=1,lazy_journal_init=1";
        command("mkfs.ext4", &["-q", "-E", lazily, "-d", &folder, &image])?;
        let disk = Self {
            folder,
            image,
            frozen: false,
        };
        disk.mount()?;
        Ok(disk)
    }

    fn mount(&self) -> Result<()> {
        command("mount", &["-t", "ext4", "-o", OPTIONS, &self.image, &self.folder])
    }

    /// The folder, if the disk is mounted there. Otherwise a fault would strike the file system around it.
    fn mount_point(&self) -> Result<&str> {
        let is_mounted = fs::metadata(&self.folder)?.dev() != fs::metadata(&self.image)?.dev();
        ensure!(is_mounted, "no disk is mounted on {}", self.folder);
        Ok(&self.folder)
    }

    /// Discards whatever was not synced, and mounts the disk again. Fails if unsynced data survives.
    pub(crate) fn lose_power(&self) -> Result<()> {
        let unsynced = Path::new(&self.folder).join(UNSYNCED);
        fs::write(&unsynced, UNSYNCED)?;
        command("xfs_io", &["-x", "-c", "shutdown", self.mount_point()?])?;
        unmount(&self.folder, UnmountFlags::DETACH)?;
        // Other containers have inherited the mount, so the same image would bring back the same dead file system.
        let copy = format!("{}.copy", self.image);
        command("cp", &["--sparse=always", &self.image, &copy])?;
        fs::rename(&copy, &self.image)?;
        self.mount()?;
        // The last fsync of a dying process may have saved the file's name.
        let survived = unsynced.try_exists()? && !fs::read(&unsynced)?.is_empty();
        ensure!(!survived, "the power loss is not real: an unsynced file has survived");
        Ok(())
    }

    /// Blocks every write, or lets writes continue.
    pub(crate) fn set_frozen(&mut self, frozen: bool) -> Result<()> {
        if frozen != self.frozen {
            let action = if frozen { "--freeze" } else { "--unfreeze" };
            command("fsfreeze", &[action, self.mount_point()?])?;
            self.frozen = frozen;
        }
        Ok(())
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        // If either fails, so does the removal of the case's folder, which is reported.
        if self.set_frozen(false).is_ok() {
            _ = unmount(&self.folder, UnmountFlags::DETACH);
        }
    }
}
