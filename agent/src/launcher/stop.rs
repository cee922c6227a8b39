//! The time between the signal that tells etcd to end, and its end.
//!
//! etcd answers its last requests, leaves raft, and closes its log and its database. Then it waits one second for streams of its
//! peers that never end (etcd `embed/etcd.go`, `servePeers`), and is a voter that is down for so much longer. An etcd that has closed
//! all files of its data has nothing left to write, and is spared that second.

use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::process::Pid;
use tokio::time::Instant;

/// Pause between two looks at its files.
const LOOK: Duration = Duration::from_millis(10);

/// An etcd that was told to end.
#[derive(Debug)]
pub(super) struct GracefulStop {
    pid: Pid,
    /// Its data directory, if it was seen to have files open there.
    data_dir: Option<PathBuf>,
    deadline: Instant,
    /// The time of the next look.
    pub(super) due: Instant,
}

/// The cause for which it is killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KillCause {
    /// It has closed its data.
    Done,
    /// Its time is over.
    Overdue,
}

impl GracefulStop {
    /// Begins before the signal is sent.
    pub(super) fn new(pid: Pid, data_dir: &Path, deadline: Instant) -> Self {
        let data_dir = data_dir.canonicalize().ok().filter(|dir| holds(pid, dir) == Some(true));
        Self {
            pid,
            data_dir,
            deadline,
            due: Instant::now() + LOOK,
        }
    }

    /// Has the time be over at `deadline`, if that is earlier.
    pub(super) fn hurry(&mut self, deadline: Instant) {
        self.deadline = self.deadline.min(deadline);
    }

    /// Looks whether etcd is to be killed now.
    pub(super) fn look(&mut self, now: Instant) -> Option<KillCause> {
        self.due = now + LOOK;
        match &self.data_dir {
            // Twice: a list of files is not of one moment, and the log may just have gone on in another file.
            Some(dir) if (0..2).all(|_| holds(self.pid, dir) == Some(false)) => Some(KillCause::Done),
            _ => (self.deadline <= now).then_some(KillCause::Overdue),
        }
    }
}

/// True if the process has a file open below `dir`; none if that cannot be seen.
fn holds(pid: Pid, dir: &Path) -> Option<bool> {
    for descriptor in std::fs::read_dir(format!("/proc/{}/fd", pid.as_raw_pid())).ok()? {
        match descriptor.ok()?.path().read_link() {
            Ok(file) if file.starts_with(dir) => return Some(true),
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => return None,
            _ => {}
        }
    }
    Some(false)
}
