//! The end by a signal: the work is dropped first, so that unfinished files go and a terminal gets its settings back.

use std::process;

use anyhow::{Context as _, Result};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::low_level::emulate_default_handler;
use tokio::signal::unix::{SignalKind, signal};

/// Does the work of a command, unless SIGINT or SIGTERM comes before its end. Then the program ends by this signal: a loop in a
/// shell goes on after an exit code.
///
/// # Errors
/// Those of the work; or there is no way to wait for signals.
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
