//! Decides which keys return, and with which value. It holds only the keys in question, and reads their values later.

use std::collections::BTreeMap;

use anyhow::Result;
use muster_replay::{History, StoredRecord};

use super::revisions::Revisions;

/// The keys in question.
#[derive(Debug)]
pub(super) enum Scope {
    /// Those that were deleted in these revisions.
    Revisions(Revisions),
    /// Those that exist in this backup.
    Backup(History),
}

/// The database that has a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    History,
    Backup,
}

/// A put.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Version {
    origin: Origin,
    revision: i64,
    is_leased: bool,
}

impl Version {
    fn of(record: &StoredRecord<'_>, origin: Origin) -> Self {
        Self {
            origin,
            revision: record.revision,
            is_leased: record.is_leased,
        }
    }
}

/// What happens to a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Returns(Origin),
    Exists,
    /// Without its lease, a lock or a registration would never expire.
    Leased,
    /// A client has written it after the range, and that value was deleted too.
    DeletedAgain,
    /// The history lacks its value.
    Compacted,
}

/// What is known of a key.
#[derive(Debug, Default)]
struct KeyState {
    /// Its value before its last deletion in the scope.
    deleted: Option<Version>,
    /// Its value in the cluster.
    present: Option<Version>,
    is_deleted_again: bool,
}

impl KeyState {
    fn outcome(&self) -> Outcome {
        match self.deleted {
            _ if self.present.is_some() => Outcome::Exists,
            _ if self.is_deleted_again => Outcome::DeletedAgain,
            None => Outcome::Compacted,
            Some(version) if version.is_leased => Outcome::Leased,
            Some(version) => Outcome::Returns(version.origin),
        }
    }
}

/// The keys in question, and the databases with their values.
#[derive(Debug)]
pub(super) struct Selection {
    pub(super) history: History,
    pub(super) scope: Scope,
    /// Whether the history has a deletion with the prefix before the range.
    pub(super) follows_deletion: bool,
    /// The deletions in the history that have the prefix, and are of other keys.
    pub(super) other_deletions: u64,
    keys: BTreeMap<Vec<u8>, KeyState>,
}

impl Selection {
    /// Selects the keys of `scope` that have the prefix. `history` is the cluster's, and its values go before a backup's.
    ///
    /// # Errors
    /// A database cannot be read.
    pub(super) fn of(history: History, scope: Scope, prefix: &[u8]) -> Result<Self> {
        let mut keys: BTreeMap<Vec<u8>, KeyState> = BTreeMap::new();
        let mut follows_deletion = false;
        // The record with which etcdutl raises the revision has no key.
        let has_prefix = |record: &StoredRecord<'_>| !record.key.is_empty() && record.key.starts_with(prefix);
        match &scope {
            Scope::Revisions(range) => history.scan(|record| {
                if !record.is_tombstone || !has_prefix(&record) || record.revision > range.last {
                    return;
                }
                if record.revision >= range.first {
                    keys.entry(record.key.to_vec()).or_default();
                } else if record.revision > history.compacted() {
                    follows_deletion = true;
                }
            })?,
            Scope::Backup(backup) => backup.scan(|record| {
                if record.is_tombstone {
                    keys.remove(record.key);
                } else if has_prefix(&record) {
                    keys.entry(record.key.to_vec()).or_default().deleted = Some(Version::of(&record, Origin::Backup));
                }
            })?,
        }
        let last = match &scope {
            Scope::Revisions(range) => range.last,
            Scope::Backup(_) => i64::MAX,
        };
        let mut other_deletions = 0;
        history.scan(|record| {
            let Some(state) = keys.get_mut(record.key) else {
                if record.is_tombstone && record.revision > history.compacted() && has_prefix(&record) {
                    other_deletions += 1;
                }
                return;
            };
            if !record.is_tombstone {
                state.present = Some(Version::of(&record, Origin::History));
            } else if record.revision <= last {
                state.deleted = state.present.take().or(state.deleted);
            } else {
                state.present = None;
                state.is_deleted_again = true;
            }
        })?;
        Ok(Self {
            history,
            scope,
            follows_deletion,
            other_deletions,
            keys,
        })
    }

    /// All keys in question, in order.
    pub(super) fn outcomes(&self) -> impl Iterator<Item = (&[u8], Outcome)> {
        self.keys.iter().map(|(key, state)| (key.as_slice(), state.outcome()))
    }

    /// The keys that return, in order.
    pub(super) fn returning(&self) -> impl Iterator<Item = &[u8]> {
        let returning = self
            .outcomes()
            .filter(|(_, outcome)| matches!(outcome, Outcome::Returns(_)));
        returning.map(|(key, _)| key)
    }

    /// Visits each key that returns, with its value.
    ///
    /// # Errors
    /// A database cannot be read.
    pub(super) fn values(&self, mut visit: impl FnMut(&[u8], Vec<u8>)) -> Result<()> {
        let mut read = |database: &History, origin: Origin| {
            let is_wanted = |key: &[u8], revision: i64| {
                self.keys.get(key).is_some_and(|state| {
                    let is_that_put = state.deleted.is_some_and(|version| version.revision == revision);
                    is_that_put && state.outcome() == Outcome::Returns(origin)
                })
            };
            database.values(is_wanted, &mut visit)
        };
        if let Scope::Backup(backup) = &self.scope {
            read(backup, Origin::Backup)?;
        }
        Ok(read(&self.history, Origin::History)?)
    }
}
