//! The runtime of the programs in a pod: one thread, and little to do for most of the time.

use std::io;

/// Runs `work` to its end. It is a task and not what the runtime waits for: that would cost a system call for each time that it
/// goes on.
///
/// # Errors
/// There is no runtime to be had, or `work` panicked.
pub(crate) fn run<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> io::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    Ok(runtime.block_on(runtime.spawn(work))?)
}
