//! Handles SIGTERM and SIGINT.

use std::io;

use muster_api::Reason;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::error::BackupError;

/// Installs the signal handlers, and returns a token that is cancelled on shutdown.
///
/// # Errors
/// The handlers cannot be installed.
pub(crate) fn listen() -> io::Result<CancellationToken> {
    let (mut terminate, mut interrupt) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let shutdown = CancellationToken::new();
    let trigger = shutdown.clone();
    tokio::spawn(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        trigger.cancel();
    });
    Ok(shutdown)
}

/// Runs `work`, and drops it on shutdown.
///
/// # Errors
/// The work failed or was interrupted.
pub(crate) async fn unless<T>(
    shutdown: &CancellationToken,
    work: impl Future<Output = Result<T, BackupError>>,
) -> Result<T, BackupError> {
    let done = shutdown.run_until_cancelled(work).await;
    done.unwrap_or_else(|| {
        let message = "interrupted by SIGTERM or SIGINT before finishing";
        Err(BackupError::new(Reason::BackupInterrupted, message))
    })
}
