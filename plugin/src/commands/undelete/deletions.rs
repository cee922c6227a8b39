//! Finds the deletions in a database's history.

use anyhow::Result;
use muster_replay::History;

/// The keys with the prefix that one revision has deleted.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Deletion {
    pub(super) revision: i64,
    pub(super) keys: u64,
    pub(super) first_key: Vec<u8>,
}

/// Visits the deletions whose values are still in the history, oldest first.
///
/// # Errors
/// The database cannot be read.
pub(super) fn scan(history: &History, prefix: &[u8], mut visit: impl FnMut(Deletion)) -> Result<()> {
    let mut open: Option<Deletion> = None;
    history.scan(|record| {
        // A compaction may keep the deletions of its own revision, but not their values.
        if !record.is_tombstone || record.revision <= history.compacted() || !record.key.starts_with(prefix) {
            return;
        }
        if let Some(complete) = open.take_if(|deletion| deletion.revision != record.revision) {
            visit(complete);
        }
        let deletion = open.get_or_insert_with(|| Deletion {
            revision: record.revision,
            keys: 0,
            first_key: record.key.to_vec(),
        });
        deletion.keys += 1;
    })?;
    open.into_iter().for_each(visit);
    Ok(())
}
