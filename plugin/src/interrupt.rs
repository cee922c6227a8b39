//! Handles SIGINT and SIGTERM. The command's future is dropped first, which removes unfinished files and restores the
//! terminal's settings.

use std::process;

use anyhow::{Context as _, Result};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::low_level::emulate_default_handler;
use tokio::signal::unix::{SignalKind, signal};

/// Runs a command until it finishes, or until SIGINT or SIGTERM arrives. The process then terminates by that signal,
/// because a shell loop would continue after a normal exit.
///
/// # Errors
/// The command failed, or the signal handlers cannot be installed.
pub(crate) async fn unless_interrupted(work: impl Future<Output = Result<i32>>) -> Result<i32> {
    let listen = |kind| signal(kind).context("cannot install the signal handlers");
    let (mut interrupt, mut terminate) = (listen(SignalKind::interrupt())?, listen(SignalKind::terminate())?);
    let number = tokio::select! {
        done = work => return done,
        _ = interrupt.recv() => SIGINT,
        _ = terminate.recv() => SIGTERM,
    };
    let _ = emulate_default_handler(number);
    process::exit(128 + number)
}
