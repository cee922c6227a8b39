//! Messages on the socket: one JSON object a line, either way.
//!
//! ```text
//!   launcher                              agent
//!      │ Hello {idle} ──────────────────────▶│   at every connection
//!      │ AskPlan ───────────────────────────▶│
//!      │◀────────────────────── Start {plan} │   when it has decided
//!      │ Started ───────────────────────────▶│
//!      │ Exited ────────────────────────────▶│   then AskPlan again, or the end
//!      │◀───────────────────────────── Noted │
//!      │◀─────────────────────────── Prepare │   beside a running etcd
//!      │ Prepared ──────────────────────────▶│
//!
//!   hook (a connection of its own)
//!      │ Leave ─────────────────────────────▶│
//!      │◀─────────────────── LeaveProgress … │
//!      │◀───────────────────────── LeaveDone │
//! ```
//!
//! Both ends are of one image: the agent's container puts the launcher into the pod's shared directory before etcd's
//! container starts. So the messages need not be read by another release. Only an image that somebody changes in a
//! running pod makes a difference: then a message of an unknown type is skipped, and an unknown key ignored, until
//! the pod is replaced.

use std::path::PathBuf;
use std::time::Duration;

use muster_api::HexId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};

/// Path of the agent's socket.
pub(crate) const SOCKET: &str = "/run/muster/agent.sock";

/// Interval at which a waiting hook hears of the agent.
pub(crate) const LEAVE_SIGN_OF_LIFE: Duration = Duration::from_secs(5);

/// Bytes of a line at most. The longest ones are a few kilobytes: etcd's last lines, and its flags.
const LONGEST_LINE: usize = 1 << 20;

/// One run of the launcher's process, by a random number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct LaunchId(pub(crate) HexId);

/// The lock on the volume, as the launcher sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Lock {
    /// It does: nothing else runs on this volume.
    Held,
    /// Another process does: the pod before this one, still running.
    Taken,
    /// The lock file cannot be opened or locked.
    Failed {
        /// The operating system's words.
        why: String,
    },
}

/// The launcher's work when it connects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Activity {
    /// It runs nothing.
    Idle,
    /// It runs etcd.
    Running {
        /// etcd's process ID, in the launcher's container.
        pid: u32,
        /// The plan it was started with.
        plan: u64,
    },
}

/// The end of a run of etcd.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Exit {
    /// The plan it was started with.
    pub(crate) plan: u64,
    /// Its exit code; none if a signal ended it or it could not be started.
    pub(crate) code: Option<i32>,
    /// The signal that ended it.
    pub(crate) signal: Option<i32>,
    /// The first line it wrote to stderr.
    #[serde(default)]
    pub(crate) first_line: Option<String>,
    /// The last lines it wrote to stderr, oldest first.
    pub(crate) stderr: Vec<String>,
    /// A write-ahead log is there: the launcher ends too, and a new one will say hello.
    pub(crate) had_wal: bool,
}

/// Messages to the agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", tag = "type")]
pub(crate) enum ToAgent {
    /// A launcher is there: the first line of its connection.
    Hello {
        /// The run of the launcher.
        launch_id: LaunchId,
        lock: Lock,
        state: Activity,
        /// True if etcd's container says that it is not ready, as it was told.
        #[serde(default)]
        draining: bool,
        /// True if etcd was ended in order to leave, and has not been started since.
        #[serde(default)]
        ended: bool,
        /// The programs that etcd's image lacks. A launcher that does not report them is taken to have all.
        #[serde(default)]
        missing: Vec<String>,
        /// The bytes of memory that etcd's container can have.
        #[serde(default)]
        memory: Option<u64>,
        /// Its last preparation. A launcher that does not report this cannot prepare.
        #[serde(default)]
        preparer: Option<Preparer>,
    },
    /// A preparation is over.
    Prepared { preparer: Preparer },
    /// The launcher has nothing to run.
    AskPlan {
        /// The lock; unless it is held, a plan is of no use yet.
        lock: Lock,
    },
    /// etcd was started.
    Started {
        /// The process ID of etcd.
        pid: u32,
        /// The plan it was started with.
        plan: u64,
    },
    /// etcd ended, or could not be started.
    Exited(Exit),
    /// The hook asks to leave: the only line of its connection.
    Leave {},
}

/// A start of etcd.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StartOrder {
    /// The number of this start; the agent's to choose.
    pub(crate) plan: u64,
    pub(crate) args: Vec<String>,
    /// etcd's data directory, which the launcher looks at for a write-ahead log.
    pub(crate) data_dir: PathBuf,
    /// The time in which etcd must have begun that log: else it is ended, and a plan is asked for.
    pub(crate) log_within: Option<Duration>,
    /// Places for learners that etcd is to have.
    pub(crate) learner_places: u32,
    /// The data directory is made from a snapshot before.
    #[serde(default)]
    pub(crate) restore: Option<RestoreOrder>,
}

#[cfg(test)]
impl StartOrder {
    /// A start without anything special.
    pub(crate) fn plain(plan: u64, args: Vec<String>, data_dir: PathBuf) -> Self {
        Self {
            plan,
            args,
            data_dir,
            log_within: None,
            learner_places: 1,
            restore: None,
        }
    }
}

/// The making of a data directory from a snapshot, by `etcdutl`. Until it is whole it has another name, so that one that
/// was cut short is no data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RestoreOrder {
    pub(crate) args: Vec<String>,
    /// The directory that `args` have it write; what is there goes first.
    pub(crate) made: PathBuf,
}

/// The making of a data directory for later, beside an etcd that serves. Deleting the snapshot cancels it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PrepareOrder {
    pub(crate) restore: RestoreOrder,
    pub(crate) snapshot: PathBuf,
    /// The name that the directory gets once it is complete and durable.
    pub(crate) data_dir: PathBuf,
}

/// The state of the launcher's last [`PrepareOrder`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Preparer {
    /// There was none, or it succeeded.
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

/// Messages of the agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase", tag = "type")]
pub(crate) enum FromAgent {
    /// The order to run etcd.
    Start(StartOrder),
    /// The order to make a data directory while etcd runs.
    Prepare(PrepareOrder),
    /// The order to end etcd, and then the launcher.
    Stop,
    /// The order to end etcd, whose member leaves, and to ask for a plan then.
    End,
    /// The order to say that the pod is not ready, or no longer to say it.
    Drain { drain: bool },
    /// etcd's member is about to be removed, which ends etcd with 0: that is not the container's end.
    Leaving,
    /// The exit of this plan was taken note of.
    Noted { plan: u64 },
    /// Still on it; sent again and again, so that silence means the agent hangs.
    LeaveProgress {
        /// The sentence that says what is waited for.
        why: String,
    },
    /// Nothing is left to do for the hook.
    LeaveDone {
        /// True if the member left the cluster.
        left: bool,
        /// The sentence that says so.
        why: String,
    },
}

/// Reads lines; cancelling `next` loses nothing.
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

    /// The next message; `None` when the other side is gone, or does not come to the end of a line.
    ///
    /// A message of an unknown type is skipped.
    pub(crate) async fn next<M: DeserializeOwned>(&mut self) -> Option<M> {
        loop {
            let room = LONGEST_LINE.saturating_sub(self.line.len());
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

    /// The messages that are heard when `said` comes after `noise`.
    fn heard<M: Serialize + DeserializeOwned>(noise: &[u8], said: &M) -> Vec<M> {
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
            let mut heard = Vec::new();
            while let Some(message) = lines.next().await {
                heard.push(message);
            }
            heard
        })
    }

    /// Whatever was said before, a message is heard; and each that is heard is understood again when it is passed on.
    fn is_heard<M: Serialize + DeserializeOwned + PartialEq + Debug>(
        noise: &[u8],
        said: &M,
    ) -> Result<(), TestCaseError> {
        let heard = heard(noise, said);
        prop_assert_eq!(heard.last(), Some(said));
        for message in &heard {
            let again: M = serde_json::from_slice(&serde_json::to_vec(message).unwrap()).unwrap();
            prop_assert_eq!(&again, message);
        }
        Ok(())
    }

    #[test]
    fn a_message_is_heard_whatever_was_said_before() {
        muster_test_corpus::feed("socket", |noise| {
            is_heard(noise, &ToAgent::Leave {})?;
            is_heard(noise, &FromAgent::Stop)
        });
    }
}
