//! The time between etcd's SIGTERM and its exit, which the launcher shortens in two cases.
//!
//! etcd first waits for its clients' streams: see [`requests`]. It then leaves raft, closes its WAL and its database, and waits
//! 1 s for streams of its peers that never close (`servePeers` in etcd's `embed/etcd.go`). By then it has nothing left to write.

use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::process::Pid;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::requests;

/// The interval between checks of etcd's open files.
const CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// An etcd shutdown in progress.
#[derive(Debug)]
pub(super) struct GracefulStop {
    pid: Pid,
    /// The data directory, if etcd had files open there when the shutdown began.
    data_dir: Option<PathBuf>,
    deadline: Instant,
    /// The task that finishes when only streams are left. Dropping it cancels it.
    requests: JoinSet<()>,
    /// The time of the next check.
    pub(super) due: Instant,
}

/// Why the launcher kills etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KillCause {
    /// etcd has closed its data files.
    Done,
    /// etcd has finished its requests, and only waits for streams.
    Idle,
    /// The deadline has passed.
    Overdue,
}

impl KillCause {
    /// Logs the kill. `is_ordered` is true if the agent has stopped etcd.
    pub(super) fn log(self, is_ordered: bool) {
        match (self, is_ordered) {
            (Self::Done, _) => tracing::info!("etcd has closed its data files; killing it"),
            (Self::Idle, _) => tracing::info!("etcd has finished its requests; killing it so that watchers reconnect"),
            (Self::Overdue, true) => {
                tracing::info!("etcd is leaving the cluster; killing it so that watchers reconnect")
            }
            (Self::Overdue, false) => tracing::warn!("etcd did not exit in time; killing it"),
        }
    }
}

impl GracefulStop {
    /// Must be called before the signal is sent.
    pub(super) fn new(pid: Pid, data_dir: &Path, deadline: Instant) -> Self {
        let data_dir = data_dir.canonicalize().ok().filter(|dir| holds(pid, dir) == Some(true));
        Self {
            data_dir,
            requests: JoinSet::from_iter([requests::finished()]),
            ..Self::unhurried(pid, deadline)
        }
    }

    /// A shutdown that only the deadline cuts short. While a thread is blocked on a hung disk, a killed etcd would keep its
    /// sockets, so it must get to close them itself.
    pub(super) fn unhurried(pid: Pid, deadline: Instant) -> Self {
        Self {
            pid,
            data_dir: None,
            deadline,
            requests: JoinSet::new(),
            due: Instant::now() + CHECK_INTERVAL,
        }
    }

    /// Brings the deadline forward, if `deadline` is earlier.
    pub(super) fn shorten_deadline(&mut self, deadline: Instant) {
        self.deadline = self.deadline.min(deadline);
    }

    /// Checks whether etcd should be killed now.
    pub(super) fn check(&mut self, now: Instant) -> Option<KillCause> {
        self.due = now + CHECK_INTERVAL;
        match &self.data_dir {
            // Check twice: listing open files is not atomic, and the WAL may just have moved to a new segment.
            Some(dir) if (0..2).all(|_| holds(self.pid, dir) == Some(false)) => Some(KillCause::Done),
            _ if self.requests.try_join_next().is_some() => Some(KillCause::Idle),
            _ => (self.deadline <= now).then_some(KillCause::Overdue),
        }
    }
}

/// Whether the process has a file open under `dir`. `None` if `/proc` cannot be read.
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
