//! The point in a continuous backup that `--until` stands for.
//!
//! `muster-backup resolve --until` leaves one for the operator, which keeps its [`PinnedPoint`] and passes that to every
//! attempt of `restore`. All attempts then restore the same data, although the backup archive grows meanwhile.

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::values::id::HexId;

/// A revision that can be restored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RestorePoint {
    /// The ID of its timeline, as `--timeline` takes it.
    pub timeline: String,
    /// The last revision in the restored data.
    pub revision: i64,
    /// When the archiver received that revision, in RFC 3339 format. Absent if that says nothing about when it was written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// The ID of the etcd cluster that wrote it.
    #[serde(rename = "clusterID")]
    pub cluster_id: HexId,
}

impl RestorePoint {
    /// The timeline and the revision, which identify this point.
    #[must_use]
    pub fn pinned(&self) -> PinnedPoint {
        PinnedPoint {
            timeline: self.timeline.clone(),
            revision: self.revision,
        }
    }
}

/// A revision, and a time at which it was current.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Point {
    /// The etcd revision.
    pub revision: i64,
    /// The time, in RFC 3339 format, in UTC and with milliseconds.
    pub time: String,
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "revision {} at {}", self.revision, self.time)
    }
}

/// A timeline and a revision in it. As text, for the birth record: `REVISION@TIMELINE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PinnedPoint {
    /// The value of `--timeline`.
    pub timeline: String,
    /// The value of `--until`.
    pub revision: i64,
}

impl PinnedPoint {
    /// The flags of `muster-backup restore`, which go with `--latest-of`.
    #[must_use]
    pub fn flags(&self) -> [String; 2] {
        [
            format!("--until={}", self.revision),
            format!("--timeline={}", self.timeline),
        ]
    }
}

impl fmt::Display for PinnedPoint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}@{}", self.revision, self.timeline)
    }
}

impl FromStr for PinnedPoint {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let point = text.split_once('@').and_then(|(revision, timeline)| {
            let revision = revision.parse().ok().filter(|revision| *revision > 0)?;
            let timeline = Some(timeline.to_owned()).filter(|timeline| !timeline.is_empty())?;
            Some(Self { timeline, revision })
        });
        point.ok_or_else(|| format!("expected REVISION@TIMELINE, found {text:?}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pinned_point_round_trips_and_a_snapshot_key_is_rejected() {
        let point: PinnedPoint = "88312@a-1".parse().unwrap();
        assert_eq!(point.to_string(), "88312@a-1");
        assert_eq!(point.flags(), ["--until=88312", "--timeline=a-1"]);
        for text in ["prod/db/20270101T000000Z-12", "12@", "@a", "0@a", "end@a"] {
            assert!(text.parse::<PinnedPoint>().is_err(), "{text}");
        }
    }
}
