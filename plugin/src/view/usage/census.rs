//! Adds up the records of a database, in one pass.

use muster_replay::StoredRecord;

use super::escape::escape;
use super::owners::{Owners, Writers};
use super::ranking::{Name, Ranking};
use super::{Line, Origin, Selection, Tally, Usage};
use crate::objects::UserPart;

/// The counts of the records so far.
pub(crate) struct Census {
    origin: Origin,
    selection: Selection,
    revision: i64,
    /// Bytes of the records of all keys, selected or not.
    record_bytes: u64,
    total: Tally,
    prefixes: Ranking,
    keys: Ranking,
}

impl Census {
    pub(crate) fn new(origin: Origin, selection: Selection) -> Self {
        Self {
            // An empty database has revision 1.
            revision: origin.compact_revision.max(1),
            record_bytes: 0,
            total: Tally::default(),
            prefixes: Ranking::new(selection.top),
            keys: Ranking::new(selection.top),
            origin,
            selection,
        }
    }

    /// Counts the next record. Records must come oldest first.
    pub(crate) fn add(&mut self, record: StoredRecord<'_>) {
        self.revision = self.revision.max(record.revision);
        if record.key.is_empty() {
            return;
        }
        self.record_bytes += record.bytes;
        let Some(prefix) = self.selection.prefix_of(record.key) else {
            return;
        };
        // Of the earlier writes only the last of each key is left, which says nothing about their rate.
        let is_recent = record.revision > self.origin.compact_revision;
        // `key` is the tally of the record's key before the record.
        let count = |tally: &mut Tally, key: Tally| {
            tally.keys -= key.keys;
            tally.live_bytes -= key.live_bytes;
            tally.history_bytes += key.live_bytes;
            if record.is_tombstone {
                tally.history_bytes += record.bytes;
            } else {
                tally.keys += 1;
                tally.live_bytes += record.bytes;
            }
            tally.writes += u64::from(is_recent);
        };
        let key = self.keys.update(record.key, |tally| count(tally, *tally));
        self.prefixes.update(prefix, |tally| count(tally, key));
        count(&mut self.total, key);
    }

    /// The result, with the owners among `users`.
    pub(crate) fn finish(self, users: &[UserPart]) -> Usage {
        let (writers, total) = (Writers::of(users, &self.selection), self.total);
        let lines = |ranking: Ranking, owners: &dyn Fn(&[u8]) -> Owners| -> Vec<Line> {
            let largest = ranking.into_largest().into_iter();
            largest
                .map(|(name, tally)| line(&name, tally, total, owners(&name.head)))
                .collect()
        };
        let prefix_count = self.prefixes.count();
        let prefixes = lines(self.prefixes, &|prefix| writers.of_prefix(prefix));
        Usage {
            revision: self.revision,
            overhead_bytes: self.origin.database_bytes.saturating_sub(self.record_bytes),
            origin: self.origin,
            prefix: escape(&self.selection.prefix),
            depth: self.selection.depth,
            total,
            prefix_count,
            other_prefixes: prefixes.iter().fold(total, |rest, line| rest.without(line.tally)),
            prefixes,
            largest_keys: lines(self.keys, &|key| writers.of_key(key)),
        }
    }
}

fn line(name: &Name, tally: Tally, total: Tally, owners: Owners) -> Line {
    Line {
        name: escape(&name.head),
        name_bytes: name.length,
        truncated: name.head.len() < name.length,
        tally,
        write_share: tally.writes as f64 / total.writes.max(1) as f64,
        owners: owners.of_all,
        partial_owners: owners.of_part,
    }
}
