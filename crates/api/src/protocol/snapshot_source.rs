//! The source of a cluster's initial data, as the sender of a snapshot reports it and the founder's agent records it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::protocol::restore_point::Point;
use crate::values::id::HexId;
use crate::values::revision::SOME_LONG_REVISION;

/// The HTTP header in which the sender of a snapshot describes it, as the JSON of a [`SnapshotSource`].
pub const SOURCE_HEADER: &str = "muster-snapshot-source";

/// The path on the founder's upload port at which one Job of a restore leaves a list of the cluster's own snapshots for the other,
/// and that list's maximum size in bytes.
pub const OWN_SNAPSHOTS_PATH: &str = "/own-snapshots";
/// See [`OWN_SNAPSHOTS_PATH`].
pub const LONGEST_OWN_SNAPSHOTS: usize = 1 << 20;

/// The confirmation that a source is restored whatever the cluster has saved since.
pub const INSTEAD_OF_ANY: &str = "any";

/// The data that a cluster started from.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SnapshotSource {
    /// The requested source: the snapshot in spec.bootstrap.restore, or the pod whose
    /// volume the cluster was recovered from.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub source: String,
    /// Key of the snapshot in its store, or the file name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// When the snapshot was taken, in RFC 3339 format. For a file or a snapshot from
    /// another tool, this is the modification time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taken_at: Option<String>,
    /// Latest revision in the data, read from the database itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<i64>,
    /// Highest revision in the store's backups of the source cluster, at the time of
    /// the restore. The new cluster starts above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub highest_stored_revision: Option<i64>,
    /// Revision at which the new cluster started. Absent if its agent was from a
    /// release that always started at 16 digits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_revision: Option<i64>,
    /// ID of the etcd cluster that wrote the data, in hexadecimal. Absent for a file or
    /// a snapshot from another tool, because those do not record it.
    #[serde(default, rename = "clusterID", skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<HexId>,
    /// Timeline of the continuous backup, if the data came from there. Then key is the
    /// base snapshot, and takenAt is when the revision was archived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeline: Option<String>,
    /// True if no quorum confirmed the snapshot, so it may be missing writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub doubtful: bool,
    /// Last point that the store could have restored, if this cluster was restored from an
    /// earlier snapshot for latestOf. The writes in between are not in this cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store_end: Option<Point>,
}

impl SnapshotSource {
    /// The revision at which the cluster started from this data, or a lower one on the same scale.
    #[must_use]
    pub fn started_at(&self) -> u64 {
        let first = self.first_revision.and_then(|first| u64::try_from(first).ok());
        first.unwrap_or(SOME_LONG_REVISION)
    }

    /// The `source` of a cluster that starts from the data of `cluster` on the volume of `pod`.
    #[must_use]
    pub fn name_of_volume(pod: &str, cluster: HexId) -> String {
        format!("{pod} in cluster {cluster}")
    }

    /// Whether the data came from a member's volume, and not from a backup.
    #[must_use]
    pub fn is_of_volume(&self) -> bool {
        let ending = self.cluster_id.map(|cluster| Self::name_of_volume("", cluster));
        ending.is_some_and(|ending| self.source.ends_with(&ending))
    }

    /// The highest revision in the store; 0 if the sender did not say.
    #[must_use]
    pub fn highest_stored(&self) -> u64 {
        self.highest_stored_revision
            .and_then(|it| it.try_into().ok())
            .unwrap_or(0)
    }

    /// The value of [`SOURCE_HEADER`]. Headers are ASCII, so other characters are escaped.
    #[must_use]
    pub fn to_header(&self) -> String {
        let json = serde_json::to_string(self).unwrap_or_default();
        let escaped = json.encode_utf16().map(|unit| match u8::try_from(unit) {
            Ok(byte) if byte < 0x7f => char::from(byte).to_string(),
            _ => format!("\\u{unit:04x}"),
        });
        escaped.collect()
    }

    /// How much further the store went than this data, for example `3 revisions behind the store, which has revision 15 at …`.
    #[must_use]
    pub fn shortfall(&self) -> Option<String> {
        let end = self.store_end.as_ref()?;
        let count = Some(end.revision - self.revision?).filter(|count| *count > 0)?;
        let plural = if count == 1 { "" } else { "s" };
        Some(format!("{count} revision{plural} behind the store, which has {end}"))
    }

    /// Describes the data for a message, for example `EtcdBackup b (key prod/db/…, revision 12)`.
    #[must_use]
    pub fn describe(&self) -> String {
        let facts = [
            self.key.as_ref().map(|key| format!("key {key}")),
            self.taken_at.as_ref().map(|time| format!("taken at {time}")),
            self.revision.map(|revision| format!("revision {revision}")),
            self.cluster_id.map(|id| format!("cluster ID {id}")),
            self.timeline.as_ref().map(|timeline| format!("timeline {timeline}")),
            self.doubtful.then(|| "not confirmed by a quorum".to_owned()),
            self.shortfall(),
        ];
        let facts: Vec<String> = facts.into_iter().flatten().collect();
        if facts.is_empty() {
            self.source.clone()
        } else {
            format!("{} ({})", self.source, facts.join(", "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_name_in_any_script_survives_the_header() {
        let source = SnapshotSource {
            key: Some("Sicherung März 💾\u{7f}\n.db".into()),
            ..SnapshotSource::default()
        };
        let header = source.to_header();
        assert!(header.bytes().all(|byte| (b' '..0x7f).contains(&byte)), "{header}");
        assert_eq!(serde_json::from_str::<SnapshotSource>(&header).unwrap(), source);
    }
}
