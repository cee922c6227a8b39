//! The launcher's attempts to lock the volume.

use std::path::Path;
use std::time::Duration;

use tokio::task::spawn_blocking;
use tokio::time::Instant;

use crate::socket::protocol::Lock;
use crate::volume::VolumeLock;

/// The interval between attempts.
const RETRY: Duration = Duration::from_millis(500);

/// The lock, or why the launcher does not hold it.
#[derive(Debug)]
pub(super) struct Locking {
    held: Option<VolumeLock>,
    pub(super) state: Lock,
    /// The time of the next attempt; `None` once the lock is held.
    pub(super) due: Option<Instant>,
}

impl Locking {
    pub(super) fn new() -> Self {
        Self {
            held: None,
            state: Lock::Failed {
                why: "not tried yet".to_owned(),
            },
            due: Some(Instant::now()),
        }
    }

    /// Makes an attempt, and returns whether the state has changed. The probes keep working if the volume hangs.
    pub(super) async fn attempt(&mut self, root: &Path) -> bool {
        let root = root.to_owned();
        let state = match spawn_blocking(move || VolumeLock::try_acquire(&root)).await {
            Ok(Ok(Some(lock))) => {
                self.held = Some(lock);
                Lock::Held
            }
            Ok(Ok(None)) => Lock::Taken,
            Ok(Err(error)) => Lock::Failed { why: error.to_string() },
            Err(error) => Lock::Failed { why: error.to_string() },
        };
        self.due = self.held.is_none().then(|| Instant::now() + RETRY);
        if self.state == state {
            return false;
        }
        match &state {
            Lock::Held => {}
            Lock::Taken => tracing::info!("waiting for another process to release the volume lock"),
            Lock::Failed { why } => tracing::warn!("waiting for the volume lock: {why}"),
        }
        self.state = state;
        true
    }
}
