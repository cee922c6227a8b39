//! The failing objects of a controller, and the order in which lasting refusals are retried. Pure.
//!
//! No backoff of single objects bounds their sum, so lasting refusals share one retry every [`PACE`]. Namespaces take
//! turns, because the objects of one namespace usually share the cause. A success releases more retries at once.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

use super::Next;
use super::backoff::{Backoff, LONGEST};
use crate::k8s::error::ReconcileError;

/// The interval between two retries of lasting refusals. A refused EtcdCluster costs up to about 30 requests.
pub(super) const PACE: Duration = Duration::from_secs(2);
/// The first delay after a refusal.
const FIRST: Duration = Duration::from_millis(500);
/// The age from which a refusal is lasting. A younger one may be an object that is applied just after this one.
const LASTING: Duration = Duration::from_secs(10);
/// The interval at which one object of a terminating namespace is tried. A restore of Kubernetes' own etcd can bring
/// the namespace back with the same objects.
pub(super) const PROBE: Duration = Duration::from_secs(60);
/// The retries that one success releases. With two, a common cause that has ended frees all objects in a few rounds.
const AFTER_SUCCESS: usize = 2;

/// A namespace and a name.
type Name = (String, String);

pub(super) struct Object {
    pub(super) name: Name,
    pub(super) uid: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Failures {
    entries: BTreeMap<Name, Entry>,
    /// The namespace that had the last turn, and whether that was the turn of its running clusters.
    last_turn: (String, bool),
    released: Vec<Name>,
}

#[derive(Debug, Default)]
struct Entry {
    uid: Option<String>,
    backoff: Backoff,
    /// The first refusal since the last success; `None` for a lasting one that began at an unknown time.
    refused_since: Option<Instant>,
    lasting: bool,
    /// Set while the object waits for a turn: the earliest time for that.
    due: Option<Instant>,
    attempted: Option<Instant>,
    running: bool,
    terminating: bool,
}

impl Failures {
    /// Records a result. Returns the delay before the next reconciliation; `None` to wait for a change or a turn.
    pub(super) fn record(
        &mut self,
        object: Object,
        next: &Next,
        running: bool,
        now: Instant,
        jitter: f64,
    ) -> Option<Duration> {
        if self.is_terminating(&object) {
            return None;
        }
        if !next.refused && next.error.is_none() {
            if self.entries.remove(&object.name).is_some_and(|entry| entry.lasting) {
                (0..AFTER_SUCCESS).for_each(|_| self.release(Some(&object.name.0), now));
            }
            return next.after;
        }
        let entry = self.entry(object);
        (entry.attempted, entry.running, entry.due) = (Some(now), running, None);
        let transient = next
            .error
            .as_ref()
            .filter(|error| !next.refused && !entry.persists(error));
        let retry = match transient {
            Some(error) => Some(entry.backoff.after_failure(error, jitter)),
            None => entry.refuse(now),
        };
        retry.into_iter().chain(next.after).min()
    }

    /// Holds back the objects of a terminating namespace. No object can be created there, so one with another UID is
    /// in a new namespace of the same name.
    pub(super) fn terminate(&mut self, objects: impl Iterator<Item = Object>, now: Instant) {
        for object in objects {
            let entry = self.entry(object);
            (entry.terminating, entry.lasting, entry.due) = (true, true, Some(now + PROBE));
            // One turn probes the whole namespace.
            entry.running = false;
        }
    }

    pub(super) fn resume(&mut self, object: Object, now: Instant) {
        let entry = self.entry(object);
        entry.lasting = true;
        entry.due.get_or_insert(now);
    }

    /// Releases the next retry. Deleted objects are released too, which costs no request: their controller then drops
    /// its own state.
    pub(super) fn tick(&mut self, exists: impl Fn(&Name) -> bool, now: Instant) {
        for name in Vec::from_iter(self.entries.keys().filter(|name| !exists(name)).cloned()) {
            self.entries.remove(&name);
            self.released.push(name);
        }
        self.release(None, now);
    }

    pub(super) fn has_released(&self) -> bool {
        !self.released.is_empty()
    }

    pub(super) fn take_released(&mut self) -> Vec<Name> {
        std::mem::take(&mut self.released)
    }

    pub(super) fn is_terminating(&self, object: &Object) -> bool {
        self.get(object).is_some_and(|entry| entry.terminating)
    }

    pub(super) fn persists(&self, object: &Object, error: &ReconcileError) -> bool {
        self.get(object).is_some_and(|entry| entry.persists(error))
    }

    pub(super) fn has_refusals_in(&self, namespace: String) -> bool {
        let first = (namespace, String::new());
        let mut entries = self.entries.range(&first..).take_while(|(name, _)| name.0 == first.0);
        entries.any(|(_, entry)| entry.lasting || entry.refused_since.is_some())
    }

    /// Releases the object that has waited longest in the namespace of a success, due or not. Otherwise, it is the turn
    /// of the next namespace with an object that is due.
    fn release(&mut self, succeeded: Option<&str>, now: Instant) {
        let last = (self.last_turn.0.as_str(), self.last_turn.1);
        let waiting = self.entries.iter().filter_map(|(name, entry)| {
            let (is_elsewhere, turn) = (succeeded != Some(name.0.as_str()), (name.0.as_str(), entry.running));
            let is_ready = entry.due? <= now || !is_elsewhere;
            is_ready.then_some(((is_elsewhere, turn <= last), turn, entry.attempted, name))
        });
        let Some(((is_elsewhere, _), (_, running), _, name)) = waiting.min() else {
            return;
        };
        let name = name.clone();
        if is_elsewhere {
            self.last_turn = (name.0.clone(), running);
        }
        if let Some(entry) = self.entries.get_mut(&name) {
            (entry.due, entry.terminating) = (None, false);
        }
        self.released.push(name);
    }

    fn get(&self, object: &Object) -> Option<&Entry> {
        self.entries.get(&object.name).filter(|entry| entry.uid == object.uid)
    }

    /// The object's entry. It inherits nothing from an earlier object of its name.
    fn entry(&mut self, Object { name, uid }: Object) -> &mut Entry {
        let entry = self.entries.entry(name).or_default();
        if entry.uid != uid {
            *entry = Entry {
                uid,
                ..Entry::default()
            };
        }
        entry
    }
}

impl Entry {
    fn persists(&self, error: &ReconcileError) -> bool {
        error.is_failed_write() && self.backoff.persists()
    }

    /// Records a refusal. Returns the delay before the retry, or `None` if the object has to wait for its turn. The delay
    /// follows the refusal's age and not the number of attempts, which watch events add to.
    fn refuse(&mut self, now: Instant) -> Option<Duration> {
        if !self.lasting {
            let age = now - *self.refused_since.get_or_insert(now);
            if age < LASTING {
                return Some(age.max(FIRST));
            }
            self.lasting = true;
        }
        let delay = self.refused_since.map_or(LONGEST, |since| (now - since) / 2);
        self.due = Some(now + delay.min(LONGEST));
        None
    }
}
