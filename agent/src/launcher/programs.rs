//! The programs of etcd's image that the launcher runs: etcd, and `etcdutl` for a cluster that begins with a snapshot.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use muster_api::protocol::image::{ETCDCTL, ETCDUTL};

use super::defaults;
use crate::pod::environment::Reader;
use crate::pod::etcd_image;
use crate::socket::protocol::{RestoreOrder, StartOrder};

/// The names of the programs that the image of `etcd` lacks.
pub(super) fn missing(etcd: &Path) -> Vec<String> {
    let lacks = |name: &&str| etcd_image::find(etcd, name).is_none();
    [ETCDUTL, ETCDCTL]
        .into_iter()
        .filter(lacks)
        .map(str::to_owned)
        .collect()
}

/// Runs what an order is about next: `etcdutl` if data is to be made first, else `etcd`.
///
/// # Errors
/// The program cannot be run, or remains of an earlier attempt cannot be deleted.
pub(super) fn spawn(etcd: &Path, order: &StartOrder) -> io::Result<Child> {
    if let Some(restore) = &order.restore {
        return run(&mut etcdutl(etcd, restore)?);
    }
    let mut command = command(etcd, &order.args);
    if order.learner_places > 1 {
        // etcd 3.5 has one place, and would refuse the flag; this it only mentions.
        command.env("ETCD_MAX_LEARNERS", order.learner_places.to_string());
    }
    defaults::add(&mut command, etcd, &order.args);
    run(&mut command)
}

/// The command that makes a data directory, after the remains of an earlier attempt are deleted.
pub(super) fn etcdutl(etcd: &Path, restore: &RestoreOrder) -> io::Result<Command> {
    remove(&restore.made)?;
    Ok(command(&etcd_image::path(etcd, ETCDUTL), &restore.args))
}

fn command(program: &Path, args: &[String]) -> Command {
    let mut command = Command::new(program);
    command.args(args).stdin(Stdio::null()).stderr(Stdio::piped());
    // The agent's arguments are all that counts: etcd would take settings from here too.
    for name in Reader::Etcd.unwanted() {
        command.env_remove(name);
    }
    command
}

/// Starts a command; an error names the program.
pub(super) fn run(command: &mut Command) -> io::Result<Child> {
    command.spawn().map_err(|error| {
        let program = command.get_program().display();
        io::Error::new(error.kind(), format!("cannot run {program}: {error}"))
    })
}

/// Gives the data that `etcdutl` has made the name under which etcd finds it. What is not on the disk by then could be half a
/// cluster after a crash.
///
/// # Errors
/// The data cannot be made durable, or other data is there. Then etcd must not start: it would found an empty cluster.
pub(super) fn take_over(restore: &RestoreOrder, data_dir: &Path) -> io::Result<()> {
    sync_all(&restore.made)?;
    fs::rename(&restore.made, data_dir)?;
    data_dir.parent().map_or(Ok(()), |root| File::open(root)?.sync_all())
}

/// Syncs a folder with everything in it.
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
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
