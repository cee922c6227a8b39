//! A background task that the loop controls through one value.

use tokio::sync::watch;

use crate::process::runtime::send_change;

/// The loop's handle on a task whose input is a `T`.
#[derive(Debug)]
pub(super) struct Task<T>(watch::Sender<T>);

impl<T: Default + PartialEq> Task<T> {
    /// Spawns the future that `work` returns. Its input starts as the default value, which means "idle".
    pub(super) fn spawn<F>(work: impl FnOnce(watch::Receiver<T>) -> F) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let (sender, input) = watch::channel(T::default());
        tokio::spawn(work(input));
        Self(sender)
    }

    /// Sets the input. Only a change wakes the task.
    pub(super) fn set(&self, input: T) {
        send_change(&self.0, input);
    }
}
