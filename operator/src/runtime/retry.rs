//! When an object is reconciled again. All controllers end each reconciliation with [`Retries::record`].
//!
//! | The reconciliation | The next one |
//! |---|---|
//! | succeeded | when its own work is due |
//! | failed for a transient cause | after a [`Backoff`] |
//! | was refused | at doubling intervals; once the refusal lasts, when [`Retries::released`] names the object |
//! | found the namespace terminating | none for any object of the namespace, except for a rare probe |
//!
//! Except in a terminating namespace, a watch event starts a reconciliation at once in each case.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::{Stream, StreamExt, stream};
use kube::runtime::controller::Action;
use kube::runtime::reflector::{ObjectRef, Store};
use kube::{Resource, ResourceExt};
use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior};

pub(crate) use self::backoff::{Backoff, LONGEST};
use self::failures::{Failures, Object, PACE};
use crate::k8s::error::ReconcileError;

mod backoff;
mod failures;
#[cfg(test)]
mod tests;

/// The result of a reconciliation. The default is a success that waits for a change.
#[derive(Debug, Default)]
pub(crate) struct Next {
    /// The time until work is due that no watch reports. It does not wait for the retries of other objects.
    pub(crate) after: Option<Duration>,
    /// Whether something outside the operator has to change before a retry can succeed.
    pub(crate) refused: bool,
    pub(crate) error: Option<ReconcileError>,
}

impl Next {
    pub(crate) fn after(delay: impl Into<Option<Duration>>) -> Self {
        Self::default().within(delay)
    }

    /// A refusal that the status reports, and that is no error of the reconciliation.
    pub(crate) fn refused() -> Self {
        Self {
            refused: true,
            ..Self::default()
        }
    }

    pub(crate) fn failed(error: ReconcileError) -> Self {
        Self {
            after: None,
            refused: error.needs_user(),
            error: Some(error),
        }
    }

    /// Adds work that is due after `delay`.
    pub(crate) fn within(mut self, delay: impl Into<Option<Duration>>) -> Self {
        self.after = self.after.into_iter().chain(delay.into()).min();
        self
    }
}

/// The failing objects of one controller.
#[derive(Debug, Default)]
pub(crate) struct Retries {
    failures: Mutex<Failures>,
    releasing: Notify,
}

impl Retries {
    /// Records the result of a reconciliation, and returns the next action. `known` has all objects of the controller.
    /// The retries of clusters that are `running` members do not wait behind those of other clusters.
    pub(crate) fn record<K>(&self, key: &K, next: &Next, running: bool, known: &Store<K>) -> Action
    where
        K: Resource<DynamicType = ()> + Clone,
    {
        let (mut failures, now) = (self.lock(), Instant::now());
        let delay = failures.record(object(key), next, running, now, rand::random());
        if next
            .error
            .as_ref()
            .is_some_and(ReconcileError::is_namespace_terminating)
        {
            let (all, namespace) = (known.state(), &key.meta().namespace);
            let neighbours = all.iter().filter(|other| other.meta().namespace == *namespace);
            failures.terminate(neighbours.map(|other| object(&**other)), now);
        }
        if failures.has_released() {
            self.releasing.notify_one();
        }
        delay.map_or_else(Action::await_change, Action::requeue)
    }

    /// The objects whose turn for a retry has come, and the failing ones that were deleted.
    pub(crate) fn released<K>(self: Arc<Self>, known: Store<K>) -> impl Stream<Item = ObjectRef<K>> + Send
    where
        K: Resource<DynamicType = ()> + Clone + Send + Sync + 'static,
    {
        let reference = |(namespace, name): &(String, String)| ObjectRef::new(name).within(namespace);
        let mut pace = tokio::time::interval(PACE);
        pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let batches = stream::unfold((self, known, pace), move |(retries, known, mut pace)| async move {
            tokio::select! {
                now = pace.tick() => retries.lock().tick(|name| known.get(&reference(name)).is_some(), now),
                () = retries.releasing.notified() => {}
            }
            let released = retries.lock().take_released();
            Some((stream::iter(released), (retries, known, pace)))
        });
        batches.flatten().map(move |name| reference(&name))
    }

    /// Takes over a lasting refusal from an earlier operator: the object waits for its turn.
    pub(crate) fn resume(&self, key: &impl ResourceExt) {
        self.lock().resume(object(key), Instant::now());
    }

    /// Whether the object must be left alone, because its namespace is terminating.
    pub(crate) fn is_terminating(&self, key: &impl ResourceExt) -> bool {
        self.lock().is_terminating(&object(key))
    }

    /// Whether a write has failed so often that it counts as refused whatever the cause, such as an unreachable webhook.
    pub(crate) fn persists(&self, key: &impl ResourceExt, error: &ReconcileError) -> bool {
        self.lock().persists(&object(key), error)
    }

    /// Whether any object of the key's namespace is being refused.
    pub(crate) fn has_refusals_beside(&self, key: &impl ResourceExt) -> bool {
        self.lock().has_refusals_in(key.namespace().unwrap_or_default())
    }

    fn lock(&self) -> MutexGuard<'_, Failures> {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn object(key: &impl ResourceExt) -> Object {
    Object {
        name: (key.namespace().unwrap_or_default(), key.name_any()),
        uid: key.uid(),
    }
}
