//! What fills a database: its keys, bytes and writes, by prefix and by key.
//!
//! ```text
//!   records ─▶ census ─▶ ranking of prefixes, ranking of keys ─▶ owners ─▶ Usage ─▶ tables, JSON or YAML
//! ```

pub(crate) mod census;
pub(crate) mod escape;
mod owners;
mod ranking;
pub(crate) mod tables;
#[cfg(test)]
mod tests;

use serde::Serialize;

/// The keys to count, and how to group them.
#[derive(Debug, Clone)]
pub(crate) struct Selection {
    /// Only keys with this prefix count.
    pub(crate) prefix: Vec<u8>,
    /// The number of path segments after `prefix` that make a row.
    pub(crate) depth: usize,
    /// The most prefixes, and the most keys, to list.
    pub(crate) top: usize,
}

impl Selection {
    /// The prefix under which `key` counts, if it is selected. The prefix ends after `depth` segments, or at the last
    /// slash of a key that has fewer. A slash before the first segment does not end one.
    fn prefix_of<'k>(&self, key: &'k [u8]) -> Option<&'k [u8]> {
        let rest = key.strip_prefix(self.prefix.as_slice())?;
        let start = self.prefix.len() + usize::from(rest.starts_with(b"/"));
        let slashes = (start..key.len()).filter(|at| key[*at] == b'/');
        Some(&key[..slashes.take(self.depth).last().map_or(start, |at| at + 1)])
    }
}

/// The database that was read.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Origin {
    /// The pod or the file.
    pub(crate) source: String,
    /// Size of the database, with its free pages.
    pub(crate) database_bytes: u64,
    /// The revision of the last compaction, or 0.
    pub(crate) compact_revision: i64,
}

/// The usage of a database.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Usage {
    #[serde(flatten)]
    origin: Origin,
    revision: i64,
    /// Bytes of the database that are in no record of any key, selected or not.
    overhead_bytes: u64,
    prefix: String,
    depth: usize,
    /// All selected keys.
    total: Tally,
    /// The number of prefixes, listed or not.
    prefix_count: usize,
    /// The largest prefixes.
    prefixes: Vec<Line>,
    /// The sum of the prefixes that are not listed.
    other_prefixes: Tally,
    largest_keys: Vec<Line>,
}

/// The counts of some keys.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Tally {
    /// The number of keys that exist.
    keys: u64,
    /// Bytes of their latest records.
    live_bytes: u64,
    /// Bytes of overwritten and deleted records, and of tombstones.
    history_bytes: u64,
    /// Puts and deletions since the last compaction.
    writes: u64,
}

impl Tally {
    fn bytes(self) -> u64 {
        self.live_bytes + self.history_bytes
    }

    /// The counts without a part of them.
    fn without(self, part: Self) -> Self {
        Self {
            keys: self.keys - part.keys,
            live_bytes: self.live_bytes - part.live_bytes,
            history_bytes: self.history_bytes - part.history_bytes,
            writes: self.writes - part.writes,
        }
    }
}

/// A prefix or a key.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct Line {
    /// The prefix or the key, escaped. Of a very long one, only the beginning.
    name: String,
    /// Bytes of the complete prefix or key.
    name_bytes: usize,
    truncated: bool,
    #[serde(flatten)]
    tally: Tally,
    /// The fraction of the writes to all selected keys, from 0 to 1.
    write_share: f64,
    /// The declared users with the most specific permission to write all of it.
    owners: Vec<String>,
    /// The other declared users that may write a part of it.
    partial_owners: Vec<String>,
}
