//! Handles SIGINT and SIGTERM. The command's future is dropped first, which removes unfinished files and restores the
//! terminal's settings. What it has created in Kubernetes is deleted before the process exits.

use std::cell::RefCell;
use std::process;

use anyhow::{Context as _, Result};
use futures::future::join_all;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::low_level::emulate_default_handler;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::JoinHandle;

thread_local! {
    /// Commands run on one thread.
    static CLEAN_UPS: RefCell<Vec<JoinHandle<()>>> = RefCell::default();
}

/// Starts a clean-up, for a destructor. The process exits only once it has finished, or at a further signal.
pub(crate) fn clean_up(work: impl Future<Output = ()> + Send + 'static) {
    CLEAN_UPS.with_borrow_mut(|all| all.push(tokio::spawn(work)));
}

/// Runs a command until it finishes, or until SIGINT or SIGTERM arrives. The process then terminates by that signal,
/// because a shell loop would continue after a normal exit.
///
/// # Errors
/// The command failed, or the signal handlers cannot be installed.
pub(crate) async fn unless_interrupted(work: impl Future<Output = Result<i32>>) -> Result<i32> {
    let listen = |kind| signal(kind).context("cannot install the signal handlers");
    let (mut interrupt, mut terminate) = (listen(SignalKind::interrupt())?, listen(SignalKind::terminate())?);
    let mut next_signal = async || {
        tokio::select! {
            _ = interrupt.recv() => SIGINT,
            _ = terminate.recv() => SIGTERM,
        }
    };
    let ended = tokio::select! {
        done = work => Ok(done),
        number = next_signal() => Err(number),
    };
    let ended = tokio::select! {
        _ = join_all(CLEAN_UPS.take()) => ended,
        number = next_signal() => Err(number),
    };
    let number = match ended {
        Ok(done) => return done,
        Err(number) => number,
    };
    let _ = emulate_default_handler(number);
    process::exit(128 + number)
}
