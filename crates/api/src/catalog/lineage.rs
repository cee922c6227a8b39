//! Whose history a target means.

use std::fmt;
use std::str::FromStr;

use crate::HexId;
use crate::protocol::birth::BirthRecord;

/// The etcd cluster IDs whose data a cluster has had: its own, and those that it was restored, recovered or rolled back from.
/// As text, the IDs with commas between them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Lineage(pub Vec<HexId>);

impl Lineage {
    /// The lineage of the cluster in a birth record.
    #[must_use]
    pub fn of(record: &BirthRecord) -> Self {
        let restored = record.restored_from.as_ref().and_then(|source| source.cluster_id);
        let restored = restored.filter(|id| !record.predecessors.contains(id));
        let earlier = record.predecessors.iter().rev().copied().chain(restored);
        Self(record.cluster_id().into_iter().chain(earlier).collect())
    }

    /// True if `id` is the cluster's own or an ancestor's.
    #[must_use]
    pub fn has(&self, id: HexId) -> bool {
        self.0.contains(&id)
    }
}

impl fmt::Display for Lineage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ids: Vec<_> = self.0.iter().map(ToString::to_string).collect();
        f.write_str(&ids.join(","))
    }
}

impl FromStr for Lineage {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let ids: Result<_, _> = text.split(',').map(str::parse).collect();
        ids.map(Self)
            .map_err(|_| "expected hexadecimal cluster IDs, separated by commas".to_owned())
    }
}

/// The part of a store in which a target is looked for.
#[derive(Debug, Clone, Copy)]
pub enum Scope<'a> {
    /// Whichever cluster last had the name. For a restore into a new cluster, which has no history yet.
    Name,
    /// A running cluster and its ancestors. For a rollback.
    Cluster(&'a Lineage),
    /// A timeline that the user has named, of any cluster.
    Timeline(&'a str),
}

impl<'a> Scope<'a> {
    /// The narrowest scope that is given.
    #[must_use]
    pub fn new(timeline: Option<&'a str>, lineage: Option<&'a Lineage>) -> Self {
        let of_cluster = lineage.map_or(Self::Name, Self::Cluster);
        timeline.map_or(of_cluster, Self::Timeline)
    }

    /// True if data of this cluster ID is in scope. `timeline` is none for a snapshot.
    #[must_use]
    pub fn has(self, cluster_id: HexId, timeline: Option<&str>) -> bool {
        match self {
            Self::Name => true,
            Self::Cluster(lineage) => lineage.has(cluster_id),
            Self::Timeline(id) => timeline == Some(id),
        }
    }
}
