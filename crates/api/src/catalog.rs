//! What can be restored of one cluster. A catalog holds no keys or values of etcd, and is made without the age identity.
//!
//! It decides which timeline or snapshot a target means, for the backup program, the operator and the plugin alike. The backup
//! program builds it from the listing of a store, and plans the way to that point. The archiver serves it to the plugin.

use std::fmt;

use serde::{Deserialize, Serialize};

pub use self::trace::RESTORED;
use crate::HexId;
use crate::protocol::backup_result::SavedSnapshot;
pub use crate::protocol::restore_point::Point;
use crate::values::bytes::{self, Style};

mod lineage;
mod newest;
pub mod sources;
mod target;
#[cfg(test)]
mod tests;
mod trace;

pub use lineage::{Lineage, Scope};
pub use target::{Found, Refusal};
pub use trace::SLACK;

/// The snapshots and the continuous backup of a cluster in one store. `Display` gives the tables of `muster-backup list`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Catalog {
    /// `NAMESPACE/NAME`.
    pub cluster: String,
    /// The oldest first.
    pub snapshots: Vec<SavedSnapshot>,
    /// The oldest first.
    pub timelines: Vec<Timeline>,
    /// The windows that pruning keeps.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub windows: Vec<Window>,
}

/// How far back a continuous schedule promises that any revision can be restored.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Window {
    /// The name of the schedule, which may be suspended or deleted by now.
    pub schedule: String,
    /// The length of the window.
    pub seconds: u64,
}

/// One history of a cluster. A restore never crosses from one to another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Timeline {
    /// The value for `timeline` in a restore.
    pub id: String,
    /// The ID of the etcd cluster.
    #[serde(rename = "clusterID")]
    pub cluster_id: HexId,
    /// What can be restored, the oldest first. Both ends belong to a range.
    #[serde(default)]
    pub ranges: Vec<Span>,
    /// What cannot be restored after the first range: from a range's end to the next range, or to the timeline's last segment.
    #[serde(default)]
    pub gaps: Vec<Span>,
    /// All segments, also those that cannot be restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored: Option<Span>,
}

/// A part of a timeline.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// Its beginning.
    pub first: Point,
    /// Its end.
    pub last: Point,
}

impl Timeline {
    /// The last point that can be restored.
    #[must_use]
    pub fn end(&self) -> Option<&Point> {
        self.ranges.last().map(|range| &range.last)
    }

    /// The hash of the UID of the `EtcdCluster` that wrote it.
    fn writer(&self) -> Option<&str> {
        Some(self.id.rsplit_once('-')?.1)
    }
}

impl Catalog {
    /// The table of the snapshots.
    #[must_use]
    pub fn snapshot_table(&self) -> String {
        let head = [
            "KEY",
            "TAKEN AT",
            "REVISION",
            "SIZE",
            "STORED",
            "ETCD",
            "CLUSTER ID",
            "NOTE",
        ];
        let row = |entry: &SavedSnapshot| {
            [
                entry.key.clone(),
                entry.taken_at.clone(),
                entry.revision.to_string(),
                bytes::format(entry.size, Style::Decimal),
                bytes::format(entry.stored_size, Style::Decimal),
                entry.etcd_version.clone(),
                entry.cluster_id.to_string(),
                if entry.doubtful { "doubtful: no quorum" } else { "" }.to_owned(),
            ]
        };
        table(head, self.snapshots.iter().map(row))
    }

    /// The table of the ranges and gaps; empty without a timeline.
    #[must_use]
    pub fn timeline_table(&self) -> String {
        if self.timelines.is_empty() {
            return String::new();
        }
        let mut rows = vec![];
        for timeline in &self.timelines {
            let ranges = timeline.ranges.iter().map(|span| ("restorable", span));
            let mut spans: Vec<_> = ranges.chain(timeline.gaps.iter().map(|span| ("gap", span))).collect();
            spans.sort_by_key(|(_, span)| span.first.revision);
            if spans.is_empty() {
                rows.push([&timeline.id, "no base snapshot", "", "", ""].map(str::to_owned));
            }
            rows.extend(spans.into_iter().map(|(state, Span { first, last })| {
                let revisions = format!("{}-{}", first.revision, last.revision);
                [timeline.id.as_str(), state, &first.time, &last.time, &revisions].map(str::to_owned)
            }));
        }
        let windows = self
            .windows
            .iter()
            .map(|Window { schedule, seconds }| match seconds % 3600 {
                0 => format!("Schedule {schedule} keeps a window of {}h.\n", seconds / 3600),
                _ => format!("Schedule {schedule} keeps a window of {seconds}s.\n"),
            });
        table(["TIMELINE", "STATE", "FROM", "TO", "REVISIONS"], rows.into_iter()) + &windows.collect::<String>()
    }
}

impl fmt::Display for Catalog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let space = if self.timelines.is_empty() { "" } else { "\n" };
        write!(f, "{}{space}{}", self.snapshot_table(), self.timeline_table())
    }
}

fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: Vec<_> = std::iter::once(head.map(str::to_owned)).chain(rows).collect();
    let widths: [usize; N] = std::array::from_fn(|column| rows.iter().map(|row| row[column].len()).max().unwrap_or(0));
    let mut text = String::new();
    for row in &rows {
        let cells = row.iter().zip(widths).map(|(cell, width)| format!("{cell:width$}"));
        text.push_str(cells.collect::<Vec<_>>().join("   ").trim_end());
        text.push('\n');
    }
    text
}
