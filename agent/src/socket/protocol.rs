//! The socket protocol: one JSON object per line, in both directions.
//!
//! ```text
//!   launcher                              agent
//!      │ Hello {idle} ──────────────────────▶│   on every connection
//!      │ AskPlan ───────────────────────────▶│
//!      │◀────────────────────── Start {plan} │   when it has decided
//!      │ Started ───────────────────────────▶│
//!      │ Exited ────────────────────────────▶│   then AskPlan again, or the launcher exits
//!      │◀───────────────────────────── Noted │
//!      │◀─────────────────────────── Prepare │   while etcd is running
//!      │ Prepared ──────────────────────────▶│
//!
//!   hook (on a separate connection)
//!      │ Leave ─────────────────────────────▶│
//!      │◀─────────────────── LeaveProgress … │
//!      │◀───────────────────────── LeaveDone │
//!
//!   `muster-launcher defrag` (likewise)
//!      │ Defragment ────────────────────────▶│
//!      │◀────────────────────── Defragmented │
//! ```
//!
//! Both sides come from the same image, because the agent container copies the launcher to the pod's shared directory
//! before the etcd container starts. So messages need not be compatible across releases. The versions differ only if
//! the image of a running pod is changed. Unknown message types and keys are then ignored until the pod is replaced.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use muster_api::HexId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};

/// Path of the agent's socket.
pub(crate) const SOCKET: &str = "/run/muster/agent.sock";

/// The path on the launcher's port with the fields of etcd's [`Process`](muster_membership::busy::Process), as a JSON array.
pub(crate) const PROCESS_PATH: &str = "/process";

/// The interval between the agent's heartbeats to a waiting hook.
pub(crate) const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);

/// The maximum line length in bytes. The longest messages, with etcd's stderr or flags, have a few kB.
const MAX_LINE_BYTES: usize = 1 << 20;

/// A random ID for one launcher process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct LaunchId(pub(crate) HexId);

/// The lock on the volume, as the launcher sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Lock {
    /// The launcher holds the lock, so nothing else runs on this volume.
    Held,
    /// Another process holds the lock: the previous pod is still running.
    Taken,
    /// The lock file cannot be opened or locked.
    Failed {
        /// The error message.
        why: String,
    },
}

/// What the launcher is doing when it connects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Activity {
    Idle,
    Running {
        /// etcd's process ID, in the launcher's container.
        pid: u32,
        /// The plan that etcd was started with.
        plan: u64,
    },
}

/// How etcd exited.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Exit {
    /// The plan that etcd was started with.
    pub(crate) plan: u64,
    /// The exit code. `None` if etcd was killed by a signal or could not be started.
    pub(crate) code: Option<i32>,
    /// The signal that killed etcd.
    pub(crate) signal: Option<i32>,
    /// The first line of stderr.
    #[serde(default)]
    pub(crate) first_line: Option<String>,
    /// The last lines of stderr, oldest first.
    pub(crate) stderr: Vec<String>,
    /// True if a WAL with a commit may exist. Unless the member is leaving, the launcher then exits too, and a new one
    /// connects.
    pub(crate) had_wal: bool,
}

/// Messages to the agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", tag = "type")]
pub(crate) enum ToAgent {
    /// The launcher's first message on each connection.
    Hello {
        launch_id: LaunchId,
        lock: Lock,
        state: Activity,
        /// True if the launcher fails the readiness probe at an agent's request.
        #[serde(default)]
        draining: bool,
        /// True if etcd was stopped to leave the cluster, and has not restarted since.
        #[serde(default)]
        ended: bool,
        /// The programs that etcd's image lacks. A launcher that does not report them is taken to have all.
        #[serde(default)]
        missing: Vec<String>,
        /// The memory available to the etcd container, in bytes.
        #[serde(default)]
        memory: Option<u64>,
        /// The state of the last preparation.
        #[serde(default)]
        preparer: Preparer,
    },
    /// A preparation has finished.
    Prepared { preparer: Preparer },
    /// The launcher is idle and requests a plan.
    AskPlan {
        /// The launcher can start a plan only if it holds the lock.
        lock: Lock,
    },
    /// etcd was started.
    Started {
        /// The process ID of etcd.
        pid: u32,
        /// The plan that etcd was started with.
        plan: u64,
    },
    /// etcd has begun to serve. Its pod may wait for [`FromAgent::Admit`].
    Serves {},
    /// etcd exited, or could not be started.
    Exited(Exit),
    /// The hook's leave request, which is the only message that it sends.
    Leave {},
    /// The request to defragment the local member, after letting its clients go.
    Defragment {},
}

/// An order to start etcd.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StartOrder {
    /// Identifies this start. The agent chooses the number.
    pub(crate) plan: u64,
    pub(crate) args: Vec<String>,
    /// etcd's data directory, which the launcher checks for a WAL.
    pub(crate) data_dir: PathBuf,
    /// If etcd creates no WAL within this time, the launcher stops it and requests another plan.
    pub(crate) log_within: Option<Duration>,
    /// The number of learner slots (`--max-learners`).
    pub(crate) learner_places: u32,
    /// If set, the data directory is first restored from a snapshot.
    #[serde(default)]
    pub(crate) restore: Option<RestoreOrder>,
    /// The addresses at which the launcher turns etcd's clients away until the drain ends. etcd needs `--socket-reuse-port`.
    #[serde(default)]
    pub(crate) closed: Vec<SocketAddr>,
    /// If set, the pod turns ready only with [`FromAgent::Admit`], without an agent, or a minute after etcd serves.
    #[serde(default)]
    pub(crate) unverified: bool,
}

#[cfg(test)]
impl StartOrder {
    /// An order with default options.
    pub(crate) fn plain(plan: u64, args: Vec<String>, data_dir: PathBuf) -> Self {
        Self {
            plan,
            args,
            data_dir,
            log_within: None,
            learner_places: 1,
            restore: None,
            closed: Vec::new(),
            unverified: false,
        }
    }
}

/// An order to restore a snapshot with `etcdutl`. The directory has a temporary name until it is complete, so that an
/// interrupted restore is never mistaken for data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RestoreOrder {
    pub(crate) args: Vec<String>,
    /// The output directory that `args` specify. The launcher deletes it first.
    pub(crate) made: PathBuf,
}

/// An order to restore a snapshot for later use, while etcd is serving. Deleting the snapshot cancels it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PrepareOrder {
    pub(crate) restore: RestoreOrder,
    pub(crate) snapshot: PathBuf,
    /// The name that the directory gets once it is complete and durable.
    pub(crate) data_dir: PathBuf,
}

/// The state of the launcher's last [`PrepareOrder`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Preparer {
    /// There was none, or it succeeded.
    #[default]
    Idle,
    Running,
    Failed {
        /// The order's snapshot.
        snapshot: PathBuf,
        why: String,
        /// The last lines of an `etcdutl` that exited by itself.
        stderr: Vec<String>,
    },
}

/// How the launcher stops an etcd that is to start again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum StopManner {
    /// With SIGKILL.
    AtOnce,
    /// With SIGTERM, and with SIGKILL once it has finished its requests.
    AfterRequests,
    /// With SIGTERM alone, because its disk hangs.
    Unhurried,
}

/// Messages from the agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", tag = "type")]
pub(crate) enum FromAgent {
    /// Start etcd.
    Start(StartOrder),
    /// Restore a data directory while etcd is running.
    Prepare(PrepareOrder),
    /// Stop etcd, and then exit.
    Stop,
    /// Stop etcd because its member is leaving, and then request a plan.
    End,
    /// Fail the readiness probe for some seconds, and then until etcd reports ready.
    Withdraw,
    /// The data of this plan's etcd was compared with the other members', or cannot be, so its pod may be ready.
    Admit { plan: u64 },
    /// Stop the etcd of this plan, and then request a plan.
    Restart { plan: u64, manner: StopManner },
    /// Start or stop failing the readiness probe.
    Drain { drain: bool },
    /// Start or stop keeping the pod ready while etcd does not serve.
    KeepReady { keep: bool },
    /// The member is about to be removed, which makes etcd exit with 0. The container must keep running.
    Leaving,
    /// Acknowledges the exit of this plan.
    Noted { plan: u64 },
    /// The hook must keep waiting. Repeated as a heartbeat, so that the hook can detect a hung agent.
    LeaveProgress {
        /// What the agent is waiting for.
        why: String,
    },
    /// The pod's grace period lasts this long from the hook's start.
    LeaveGrace { period: Duration },
    /// The requested defragmentation is over.
    Defragmented { error: Option<String> },
    /// The hook can exit.
    LeaveDone {
        /// True if the member left the cluster.
        left: bool,
        /// The agent's explanation.
        why: String,
    },
}

/// Reads one message per line. `next` is cancel-safe.
#[derive(Debug)]
pub(crate) struct Lines {
    from: BufReader<OwnedReadHalf>,
    line: Vec<u8>,
}

impl Lines {
    pub(crate) fn new(from: OwnedReadHalf) -> Self {
        Self {
            from: BufReader::with_capacity(2048, from),
            line: Vec::new(),
        }
    }

    /// The next message. `None` if the connection is closed or a line is too long.
    ///
    /// Invalid lines and messages of unknown types are skipped.
    pub(crate) async fn next<M: DeserializeOwned>(&mut self) -> Option<M> {
        loop {
            let room = MAX_LINE_BYTES.saturating_sub(self.line.len());
            let mut from = (&mut self.from).take(room.try_into().unwrap_or(u64::MAX));
            // `read_until` keeps in `line` what it has read when it is cancelled.
            match from.read_until(b'\n', &mut self.line).await {
                Ok(1..) if self.line.ends_with(b"\n") => {}
                _ => return None,
            }
            let line = std::mem::take(&mut self.line);
            match serde_json::from_slice(&line) {
                Ok(message) => return Some(message),
                Err(error) => tracing::debug!(%error, "skipped a line on the agent's socket"),
            }
        }
    }
}

/// Writes one message as a line.
pub(crate) async fn send<M: Serialize>(to: &mut OwnedWriteHalf, message: &M) -> std::io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    to.write_all(&line).await
}

#[cfg(test)]
mod tests {
    use std::fmt::Debug;

    use proptest::prelude::*;
    use tokio::net::UnixStream;

    use super::*;

    /// The messages that are received when `said` is sent after `noise`.
    fn received<M: Serialize + DeserializeOwned>(noise: &[u8], said: &M) -> Vec<M> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .unwrap();
        runtime.block_on(async {
            let (here, there) = UnixStream::pair().unwrap();
            let (mut lines, mut to) = (Lines::new(here.into_split().0), there.into_split().1);
            to.write_all(noise).await.unwrap();
            to.write_all(b"\n").await.unwrap();
            send(&mut to, said).await.unwrap();
            drop(to);
            let mut received = Vec::new();
            while let Some(message) = lines.next().await {
                received.push(message);
            }
            received
        })
    }

    /// Checks that a message is received after any noise, and that every received message survives a round trip.
    fn is_received<M: Serialize + DeserializeOwned + PartialEq + Debug>(
        noise: &[u8],
        said: &M,
    ) -> Result<(), TestCaseError> {
        let received = received(noise, said);
        prop_assert_eq!(received.last(), Some(said));
        for message in &received {
            let again: M = serde_json::from_slice(&serde_json::to_vec(message).unwrap()).unwrap();
            prop_assert_eq!(&again, message);
        }
        Ok(())
    }

    #[test]
    fn a_message_is_received_after_any_noise() {
        muster_test_corpus::feed("socket", |noise| {
            is_received(noise, &ToAgent::Leave {})?;
            is_received(noise, &FromAgent::Stop)
        });
    }
}
