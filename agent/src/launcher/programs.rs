//! Spawns programs from the etcd image: etcd, and `etcdutl` to restore a snapshot.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use muster_api::protocol::image::{ETCDCTL, ETCDUTL};

use super::defaults;
use crate::pod::environment::Reader;
use crate::pod::etcd_image;
use crate::socket::protocol::{RestoreOrder, StartOrder};
use crate::volume::copies::delete_copies;
use crate::volume::unless_missing;

/// The names of the programs that the image of `etcd` lacks.
pub(super) fn missing(etcd: &Path) -> Vec<String> {
    let lacks = |name: &&str| etcd_image::find(etcd, name).is_none();
    [ETCDUTL, ETCDCTL]
        .into_iter()
        .filter(lacks)
        .map(str::to_owned)
        .collect()
}

/// Spawns `etcdutl` if the order needs a restore first, or else `etcd`.
///
/// # Errors
/// The program cannot be run, or the leftovers of an earlier attempt cannot be deleted.
pub(super) fn spawn(etcd: &Path, order: &StartOrder) -> io::Result<Child> {
    if let Some(restore) = &order.restore {
        return run(&mut etcdutl(etcd, restore)?);
    }
    // etcd 3.7 keeps the copy of an interrupted defragmentation, which would pass for one in progress.
    delete_copies(&order.data_dir);
    let mut command = command(etcd, &order.args);
    if order.learner_places > 1 {
        // etcd 3.5 allows only one learner. It would reject the flag, but only warns about the variable.
        command.env("ETCD_MAX_LEARNERS", order.learner_places.to_string());
    }
    defaults::add(&mut command, etcd, &order.args);
    run(&mut command)
}

/// Deletes the leftovers of an earlier attempt, and returns the restore command.
pub(super) fn etcdutl(etcd: &Path, restore: &RestoreOrder) -> io::Result<Command> {
    remove(&restore.made)?;
    Ok(command(&etcd_image::path(etcd, ETCDUTL), &restore.args))
}

fn command(program: &Path, args: &[String]) -> Command {
    // etcd also reads flags from the environment, but only the agent's arguments may configure it.
    let mut command = Reader::Etcd.command(program);
    command.args(args).stdin(Stdio::null()).stderr(Stdio::piped());
    command
}

/// Starts a command; an error names the program.
pub(super) fn run(command: &mut Command) -> io::Result<Child> {
    command.spawn().map_err(|error| {
        let program = command.get_program().display();
        io::Error::new(error.kind(), format!("cannot run {program}: {error}"))
    })
}

/// Renames the output of `etcdutl` to `data_dir`. Syncs it first, so that a crash cannot leave partial data there.
///
/// # Errors
/// The sync failed, or `data_dir` has other data. etcd must not start then, because it would bootstrap an empty
/// cluster.
pub(super) fn install_restored(restore: &RestoreOrder, data_dir: &Path) -> io::Result<()> {
    sync_all(&restore.made)?;
    fs::rename(&restore.made, data_dir)?;
    data_dir.parent().map_or(Ok(()), |root| File::open(root)?.sync_all())
}

/// Syncs a directory recursively.
fn sync_all(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            sync_all(&entry.path())?;
        } else {
            File::open(entry.path())?.sync_all()?;
        }
    }
    File::open(folder)?.sync_all()
}

/// Deletes a folder, if it exists.
pub(super) fn remove(folder: &Path) -> io::Result<()> {
    unless_missing(fs::remove_dir_all(folder))
}
