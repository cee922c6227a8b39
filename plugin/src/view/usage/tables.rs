//! The usage as text: a summary, the prefixes and the largest keys. Names come last in a row, so that a long or wide one
//! shifts no column.

use std::fmt::Write as _;

use super::{Line, Tally, Usage};
use crate::text::{GOOD, Table, WARN, bytes, paint, percent, text_or};

/// The characters of the longest bar.
const BAR: u64 = 20;
const LIVE: &str = "█";
const HISTORY: &str = "░";
/// The most characters of a name, and the most owners, without `-o wide`.
const LONGEST_NAME: usize = 160;
const MOST_OWNERS: usize = 2;

/// A row before it is formatted.
struct Entry {
    tally: Tally,
    owners: String,
    name: String,
}

/// The text of `usage`. With `wide`, names and the lists of owners are not shortened.
pub(crate) fn text(usage: &Usage, wide: bool) -> String {
    let mut text = summary(usage);
    if usage.prefix_count == 0 {
        return text;
    }
    let entries = |lines: &[Line]| -> Vec<_> { lines.iter().map(|line| entry(line, wide)).collect() };
    let mut prefixes = entries(&usage.prefixes);
    let others = usage.prefix_count - prefixes.len();
    prefixes.extend((others > 0).then(|| Entry {
        tally: usage.other_prefixes,
        owners: String::new(),
        name: format!("({others} more; --top lists more)"),
    }));
    let _ = write!(text, "\n{}", rows(&prefixes, "PREFIX", usage.total));
    let keys = rows(&entries(&usage.largest_keys), "KEY", usage.total);
    let _ = write!(text, "\nLargest keys, with their history:\n{keys}");
    text
}

fn summary(usage: &Usage) -> String {
    let Usage { origin, total, .. } = usage;
    let since = match origin.compact_revision {
        0 => "in all; never compacted".to_owned(),
        revision => format!("since the compaction at revision {revision}"),
    };
    let selected = match usage.prefix.as_str() {
        "" => String::new(),
        prefix => format!(" with the prefix {prefix}"),
    };
    format!(
        "Source:     {}, at revision {}\n\
         Database:   {}, of which {} are free pages and overhead\n\
         Keys:       {}{selected}\n\
         Live:       {} {}\n\
         History:    {} {}\n\
         Writes:     {} {since}\n",
        origin.source,
        usage.revision,
        bytes(origin.database_bytes),
        bytes(usage.overhead_bytes),
        total.keys,
        bytes(total.live_bytes),
        paint(GOOD, LIVE),
        bytes(total.history_bytes),
        paint(WARN, HISTORY),
        total.writes,
    )
}

fn entry(line: &Line, wide: bool) -> Entry {
    let parts = line.partial_owners.iter().map(|user| format!("{user} (part)"));
    let mut owners: Vec<_> = line.owners.iter().cloned().chain(parts).collect();
    if !wide && owners.len() > MOST_OWNERS {
        let more = owners.split_off(MOST_OWNERS).len();
        owners.push(format!("+{more}"));
    }
    let longest = if wide { usize::MAX } else { LONGEST_NAME };
    let name: String = line.name.chars().take(longest).collect();
    Entry {
        tally: line.tally,
        owners: owners.join(", "),
        name: match name.len() {
            0 => "(no slash)".into(),
            shown if line.truncated || shown < line.name.len() => format!("{name}… ({} bytes)", line.name_bytes),
            _ => name,
        },
    }
}

/// A table whose last column has the heading `kind`. It has a column of owners only if there are any.
fn rows(entries: &[Entry], kind: &str, total: Tally) -> String {
    let largest = entries.iter().map(|entry| entry.tally.bytes()).max().unwrap_or(0);
    let mut table = Table::of(entries);
    table.column("SIZE", |entry| bar(entry.tally, largest));
    table.column("KEYS", |entry| entry.tally.keys);
    table.column("LIVE", |entry| bytes(entry.tally.live_bytes));
    table.column("HISTORY", |entry| bytes(entry.tally.history_bytes));
    table.column("WRITES", |entry| share(entry.tally.writes, total.writes));
    if entries.iter().any(|entry| !entry.owners.is_empty()) {
        table.column("OWNER", |entry| text_or(&entry.owners, "-"));
    }
    table.column(kind, |entry| &entry.name);
    table.text()
}

/// A bar of at least one character, whose length is to [`BAR`] as the bytes of `tally` are to `largest`.
fn bar(tally: Tally, largest: u64) -> String {
    let scaled = |length: u64, part: u64, whole: u64| (length * part + whole / 2) / whole.max(1);
    let length = scaled(BAR, tally.bytes(), largest).max(1);
    let live = scaled(length, tally.live_bytes, tally.bytes());
    paint(GOOD, &LIVE.repeat(live as usize)) + &paint(WARN, &HISTORY.repeat((length - live) as usize))
}

fn share(writes: u64, all: u64) -> String {
    match writes {
        0 => "-".into(),
        _ if writes * 100 < all => "<1%".into(),
        _ => percent(writes, all),
    }
}
