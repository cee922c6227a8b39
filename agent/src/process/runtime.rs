//! The async runtime. It is single-threaded, because the programs are mostly idle.

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::watch;

/// The stack of a main thread. The sidecar's loop runs on another thread, and unoptimized futures can outgrow the usual 2 MiB.
const STACK_BYTES: usize = 8 << 20;

/// Runs `work` to completion. It is spawned as a task, because waking the future of `block_on` costs a system call each
/// time.
///
/// # Errors
/// The runtime cannot be created, or `work` panicked.
pub(crate) fn run<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> io::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .thread_stack_size(STACK_BYTES)
        .enable_all()
        .build()?;
    Ok(runtime.block_on(runtime.spawn(work))?)
}

/// Sets a value. Only a change wakes its receivers.
pub(crate) fn send_change<T: PartialEq>(sender: &watch::Sender<T>, value: T) {
    sender.send_if_modified(|known| std::mem::replace(known, value) != *known);
}

/// Locks a mutex. It cannot be poisoned in a release, because a panic aborts the process.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
