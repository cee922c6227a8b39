//! The names of timelines and segments. They hold all that a catalog needs, so making one reads no segment.

use std::fmt;
use std::str::FromStr;

use k8s_openapi::jiff::tz::Offset;
use k8s_openapi::jiff::{Timestamp, civil};
use muster_api::HexId;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::time;
use muster_bolt::sha256::Sha256;

use super::FORMAT;

const TIME: &str = "%Y%m%dT%H%M%S%3fZ";
/// The prefix of the `schedule` of a snapshot that the archiver took. A schedule's name cannot contain a colon.
const BASE: &str = "continuous:";

/// One history of one cluster, written as `START-CLUSTERID-INSTANCE`. Timelines sort by their start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TimelineId {
    pub(crate) started: Timestamp,
    pub(crate) cluster_id: HexId,
    /// A hash of the `EtcdCluster`'s UID.
    instance: u32,
}

impl TimelineId {
    /// A new timeline. It exists in the store from its first segment on.
    pub(crate) fn new(now: Timestamp, cluster_id: HexId, instance: Option<&str>) -> Self {
        Self {
            started: time::whole_millis(now),
            cluster_id,
            instance: instance_tag(instance),
        }
    }

    /// True if the `EtcdCluster` with this UID wrote it.
    pub(crate) fn is_of(&self, instance: Option<&str>) -> bool {
        self.instance == instance_tag(instance)
    }

    /// The `schedule` that the archiver gives its own snapshots. It makes them bases of this timeline, and hides them from retention.
    pub(crate) fn base_schedule(&self) -> String {
        format!("{BASE}{self}")
    }

    /// The timeline for which the archiver took a snapshot; none for any other snapshot.
    pub(crate) fn of_base(snapshot: &SavedSnapshot) -> Option<Self> {
        snapshot.schedule.as_ref()?.strip_prefix(BASE)?.parse().ok()
    }
}

/// The hash that stands for an `EtcdCluster`'s UID in names.
pub(crate) fn instance_tag(instance: Option<&str>) -> u32 {
    let hash = Sha256::of(instance.unwrap_or_default().as_bytes());
    hash.first_chunk().copied().map_or(0, u32::from_be_bytes)
}

fn parse_time(text: &str) -> Option<Timestamp> {
    Offset::UTC
        .to_timestamp(civil::DateTime::strptime(TIME, text).ok()?)
        .ok()
}

impl fmt::Display for TimelineId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}-{}-{:08x}",
            self.started.strftime(TIME),
            self.cluster_id,
            self.instance
        )
    }
}

impl FromStr for TimelineId {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let read = || {
            let mut parts = text.split('-');
            Some(Self {
                started: parse_time(parts.next()?)?,
                cluster_id: parts.next()?.parse().ok()?,
                instance: u32::from_str_radix(parts.next()?, 16).ok()?,
            })
        };
        let id = read().filter(|id| id.to_string() == text);
        id.ok_or_else(|| format!("{text:?} is not a timeline ID: copy one from `muster-backup list`"))
    }
}

/// A stored segment. The name includes a checksum, so two writes of one name have the same bytes and need no condition.
///
/// Names sort by timeline, then by revisions, then by time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SegmentName {
    pub(crate) timeline: TimelineId,
    /// The revision before its first.
    pub(crate) after: i64,
    /// Its last revision; `after` for an idle marker.
    pub(crate) last: i64,
    /// The earliest time of a revision or mark.
    pub(crate) from: Timestamp,
    /// The latest such time.
    pub(crate) to: Timestamp,
    /// It has a revision of a catch-up.
    pub(crate) catch_up: bool,
    /// Bytes in the store.
    pub(crate) size: u64,
    /// The first bytes of its SHA-256.
    pub(crate) checksum: u64,
}

impl SegmentName {
    /// Reads a file name in the folder of `timeline`.
    pub(crate) fn parse(timeline: TimelineId, file: &str) -> Option<Self> {
        let mut parts = file.split(['-', '.']);
        let mut revision = || parts.next()?.parse::<i64>().ok();
        let name = Self {
            timeline,
            after: revision()?.checked_sub(1)?,
            last: revision()?,
            from: parse_time(parts.next()?)?,
            to: parse_time(parts.next()?)?,
            catch_up: parts.next()? == "c",
            size: parts.next()?.parse().ok()?,
            checksum: u64::from_str_radix(parts.next()?, 16).ok()?,
        };
        let is_ordered = (0..=name.last).contains(&name.after) && name.last < i64::MAX && name.from <= name.to;
        (is_ordered && name.file() == file).then_some(name)
    }

    /// The format version of a segment's file, of any version.
    pub(crate) fn format_of(file: &str) -> Option<u32> {
        file.rsplit_once(".seg")?.1.parse().ok()
    }

    /// The part of the file name that the content decides.
    pub(super) fn stem(&self) -> String {
        let (from, to) = (self.from.strftime(TIME), self.to.strftime(TIME));
        let kind = if self.catch_up { 'c' } else { 'l' };
        format!("{:019}-{:019}-{from}-{to}-{kind}", self.after + 1, self.last)
    }

    fn file(&self) -> String {
        format!("{}-{}-{:016x}.seg{FORMAT}", self.stem(), self.size, self.checksum)
    }
}

/// The path below the cluster's folder of segments.
impl fmt::Display for SegmentName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.timeline, self.file())
    }
}
