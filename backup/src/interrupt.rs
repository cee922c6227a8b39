//! The signals by which Kubernetes, or a person, ends the program.

use std::io;

use muster_api::Reason;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::error::BackupError;

/// Begins to listen, and returns a token that is cancelled when the process is told to end.
///
/// # Errors
/// The system does not let it listen.
pub(crate) fn listen() -> io::Result<CancellationToken> {
    let (mut terminate, mut interrupt) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let told = CancellationToken::new();
    let tell = told.clone();
    tokio::spawn(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        tell.cancel();
    });
    Ok(told)
}

/// Does the work, unless the process is told to end: then it is dropped.
///
/// # Errors
/// Those of the work, or that it was ended.
pub(crate) async fn unless<T>(
    told: &CancellationToken,
    work: impl Future<Output = Result<T, BackupError>>,
) -> Result<T, BackupError> {
    let done = told.run_until_cancelled(work).await;
    done.unwrap_or_else(|| {
        let message = "interrupted by SIGTERM or SIGINT before finishing";
        Err(BackupError::new(Reason::BackupInterrupted, message))
    })
}
