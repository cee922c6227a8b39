//! The birth record: proof that a cluster was bootstrapped, and by which seat.
//!
//! It is the data of a ConfigMap. A bootstrap claim is final: once the record is claimed, only the volume that it names
//! may ever start a new etcd cluster. A volume on which etcd never had a WAL can release the claim. The seat's next
//! volume then takes it over, with the same token and cluster ID.
//!
//! ```text
//!   Unclaimed ── compare-and-swap by the lowest seat ──▶ Claimed ──▶ Formed
//! ```

use std::collections::BTreeMap;

use crate::protocol::snapshot_source::SnapshotSource;
use crate::protocol::transport::Transport;
use crate::values::id::HexId;

mod copy;
mod peer_service;
mod revisions;
#[cfg(test)]
mod tests;
pub mod token_key;
mod unlisted;

/// The keys of the ConfigMap's data.
pub mod key {
    /// `unclaimed`, `claimed` or `formed`; absent or empty means unclaimed.
    pub const PHASE: &str = "phase";
    /// The UID of the EtcdCluster; empty for a plain manifest.
    pub const OWNER: &str = "owner";
    /// `true` if the cluster had no PVC when the record was created.
    pub const NO_OLDER_VOLUMES: &str = "noOlderVolumes";
    /// The initial cluster token of the bootstrap.
    pub const TOKEN: &str = "token";
    /// The seat that claimed.
    pub const SEAT: &str = "seat";
    /// The UUID of the volume that claimed.
    pub const VOLUME: &str = "volume";
    /// The ID of the cluster.
    pub const CLUSTER_ID: &str = "clusterID";
    /// The ID of a cluster that an administrator abandoned.
    pub const ABANDONED: &str = "abandoned";
    /// The namespace for which a record without a founder was written. It reveals a copy in another namespace.
    pub const NAMESPACE: &str = "namespace";
    /// The etcd version that wrote the data last; absent without an operator.
    pub const VERSION: &str = "version";
    /// `true` if members connect to each other over TLS, `both` if only some may. The scheme is part of the peer URLs,
    /// and so of the data.
    pub const TLS: &str = "tls";
    /// The peer Service in the members' URLs; absent for the default.
    pub const PEER_SERVICE: &str = "peerService";

    /// A human-readable name of the snapshot to bootstrap from; absent if the cluster starts empty.
    pub const SNAPSHOT: &str = "snapshot";

    /// The snapshot that the EtcdCluster's spec names. If the cluster is abandoned, the next one starts from it.
    pub const RESTORE: &str = "restore";
    /// The schedules, separated by commas, whose stores have yet to be checked for an earlier cluster's data. No cluster starts empty meanwhile.
    pub const UNLISTED: &str = "unlisted";
    /// The key or the point that `restore.latestOf` was resolved to, so that every attempt restores the same data.
    pub const RESOLVED: &str = "resolved";
    /// The data that the formed cluster started from, as JSON.
    pub const RESTORED_FROM: &str = "restoredFrom";
    /// The ID of a cluster that had formed before the present EtcdCluster was created.
    pub const INHERITED: &str = "inherited";
    /// The namespace in which the operator saw the record first. A record in another one is a copy.
    pub const HOME: &str = "home";
    /// The UID that the ConfigMap had when a member last served. A record with another UID is a copy.
    pub const UID: &str = "uid";
    /// `true` if an administrator has chosen a new cluster from the volumes that came with this copy. Unlike [`ADOPTS`], it applies once.
    pub const ADOPTS_ONCE: &str = "adoptsOnce";
    /// An administrator's request to recover from one seat's data: that seat's `status.seats[].outage`.
    pub const RECOVER: &str = "recover";
    /// The IDs of the clusters that recoveries have replaced, oldest first.
    pub const PREDECESSORS: &str = "predecessors";
    /// `true` once a claimed successor has begun. Until then, any member of its predecessor may withdraw the claim.
    pub const BEGUN: &str = "begun";

    /// `true` if the cluster bootstraps from another cluster's volumes.
    pub const ADOPTS: &str = "adopts";
    /// The client URLs, separated by commas, of an external etcd cluster to join.
    pub const JOINS: &str = "joins";

    /// The highest revision that a writer of the record knew of. It outlives every cluster that the record names.
    pub const HIGHEST_REVISION: &str = "highestRevision";
    /// `Short` or `Long`: the scale of the next first revision. If absent, the cluster's past decides.
    pub const REVISION_SCALE: &str = "revisionScale";

    /// The value of [`VOLUME`] after the claiming volume has released the claim.
    pub const NO_VOLUME: &str = "none";

    /// The keys that are fields of a record. Others, such as those that only the operator reads, are kept as they are.
    pub const KNOWN: &[&str] = &[
        PHASE,
        OWNER,
        NO_OLDER_VOLUMES,
        TOKEN,
        SEAT,
        VOLUME,
        CLUSTER_ID,
        ABANDONED,
        NAMESPACE,
        VERSION,
        TLS,
        SNAPSHOT,
        RESTORE,
        RESTORED_FROM,
        RECOVER,
        PREDECESSORS,
        BEGUN,
        JOINS,
        ADOPTS,
    ];
}

/// The record of a cluster's bootstrap.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BirthRecord {
    /// UID of the EtcdCluster; empty for a plain manifest.
    pub owner: String,
    /// The record's creator attests that the cluster had no PVC when the record was created.
    pub no_older_volumes: bool,
    /// A cluster that an administrator abandoned.
    pub abandoned: Option<HexId>,
    /// The namespace for which a lost record was rewritten. Otherwise the founder's URL shows the namespace.
    pub namespace: Option<String>,
    /// The etcd version that wrote the data last. Agents preserve the text, and decide nothing by it.
    pub version: Option<String>,
    /// Whether the peer URLs in the data are plaintext, TLS or both.
    pub transport: Transport,
    /// A human-readable name of the snapshot to bootstrap from. The founder waits until it is uploaded.
    pub snapshot: Option<String>,
    /// The snapshot that the EtcdCluster's spec names.
    pub restore: Option<String>,
    /// The data that the formed cluster started from.
    pub restored_from: Option<SnapshotSource>,
    /// The outage for which an administrator has requested a recovery from one seat's data.
    pub recover: Option<String>,
    /// The clusters that recoveries have replaced, oldest first. This cluster started from the data of the last one.
    pub predecessors: Vec<HexId>,
    /// True once a claimed successor has begun. Only its founder can then withdraw the claim.
    pub begun: bool,
    /// The client URLs of an external etcd cluster to join; empty for an independent cluster.
    pub joins: Vec<String>,
    /// True if the cluster bootstraps from another cluster's volumes.
    pub adopts: bool,
    /// Progress of the bootstrap.
    pub phase: Founding,
    /// The keys that have no field here, which every write keeps. Some are of a later release. Methods in this folder and in
    /// `rollback/record.rs` read and write the others.
    pub unknown: BTreeMap<String, String>,
}

/// Progress of a cluster's bootstrap.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Founding {
    /// No volume has claimed the bootstrap.
    #[default]
    Unclaimed,
    /// A volume has claimed, and may still be starting.
    Claimed(Claim),
    /// The cluster has served.
    Formed(Formed),
}

/// The bootstrap claim: the seat and the volume that start, or started, the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    /// The initial cluster token.
    pub token: String,
    /// The seat that claimed.
    pub seat: u32,
    /// The UUID of the volume that holds the claim; `None` after it has released the claim.
    pub volume: Option<String>,
    /// The ID the cluster has, or will have.
    pub cluster_id: HexId,
}

/// A cluster that exists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Formed {
    /// The cluster's ID.
    pub cluster_id: HexId,
    /// The claim of its founder; unknown if the record was lost and published again.
    pub claim: Option<Claim>,
}

/// A ConfigMap that is not a birth record.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BirthError {
    /// The phase is none of the three.
    #[error("the birth record's phase is {0:?}; it must be unclaimed, claimed or formed")]
    UnknownPhase(String),
    /// A value that the phase requires is missing.
    #[error("the birth record is {phase} but has no {key}")]
    Missing {
        /// The record's phase.
        phase: &'static str,
        /// The key that is missing.
        key: &'static str,
    },
    /// A value cannot be read.
    #[error("the birth record's {key} {value:?} cannot be read")]
    Unreadable {
        /// The key of the value.
        key: &'static str,
        /// The value.
        value: String,
    },
    /// The revision scale is neither of the two.
    #[error("the birth record's revisionScale is {0:?}: set it to Short or Long, or remove it")]
    UnknownScale(String),
}

impl BirthRecord {
    /// The record of a cluster that has not been bootstrapped.
    pub fn unclaimed(owner: impl Into<String>, no_older_volumes: bool) -> Self {
        Self {
            owner: owner.into(),
            no_older_volumes,
            ..Self::default()
        }
    }

    /// A record of a cluster that is known to exist.
    pub fn formed(owner: impl Into<String>, cluster_id: HexId) -> Self {
        let phase = Founding::Formed(Formed {
            cluster_id,
            claim: None,
        });
        Self {
            phase,
            ..Self::unclaimed(owner, false)
        }
    }

    /// The ID of the cluster that was claimed or formed.
    pub fn cluster_id(&self) -> Option<HexId> {
        match &self.phase {
            Founding::Unclaimed => None,
            Founding::Claimed(claim) => Some(claim.cluster_id),
            Founding::Formed(formed) => Some(formed.cluster_id),
        }
    }

    /// The bootstrap claim, if it is known.
    pub fn claim(&self) -> Option<&Claim> {
        match &self.phase {
            Founding::Unclaimed => None,
            Founding::Claimed(claim) => Some(claim),
            Founding::Formed(formed) => formed.claim.as_ref(),
        }
    }

    /// True if an administrator has abandoned the cluster that the record names.
    pub fn is_given_up(&self) -> bool {
        self.abandoned.is_some() && self.abandoned == self.cluster_id()
    }

    /// The record in effect. If its cluster was abandoned, it counts as unclaimed, and no longer attests that there are
    /// no older volumes. The next cluster starts from the snapshot in the spec, or from one that was still awaited;
    /// never from the data of the abandoned cluster.
    pub fn effective(&self) -> Self {
        if self.is_given_up() {
            let awaited = matches!(self.phase, Founding::Claimed(_)) && self.predecessors.is_empty();
            Self {
                no_older_volumes: false,
                snapshot: self.restore.clone().or(self.snapshot.clone().filter(|_| awaited)),
                restored_from: None,
                phase: Founding::Unclaimed,
                ..self.clone()
            }
        } else {
            self.clone()
        }
    }

    /// Reads a ConfigMap's data.
    ///
    /// # Errors
    /// The phase is unknown, or a value that it requires is absent or cannot be decoded.
    pub fn from_data(data: &BTreeMap<String, String>) -> Result<Self, BirthError> {
        let read = Reader { data };
        Ok(Self {
            owner: read.text(key::OWNER).unwrap_or_default(),
            no_older_volumes: read.text(key::NO_OLDER_VOLUMES).as_deref() == Some("true"),
            abandoned: read.parsed(key::ABANDONED)?,
            namespace: read.text(key::NAMESPACE),
            version: read.text(key::VERSION),
            transport: transport(read.text(key::TLS).as_deref()),
            snapshot: read.text(key::SNAPSHOT),
            restore: read.text(key::RESTORE),
            // No decision depends on it, so it is no reason to refuse the record.
            restored_from: read
                .text(key::RESTORED_FROM)
                .and_then(|json| serde_json::from_str(&json).ok()),
            recover: read.text(key::RECOVER),
            predecessors: read.ids(key::PREDECESSORS)?,
            begun: read.text(key::BEGUN).as_deref() == Some("true"),
            joins: read.list(key::JOINS),
            adopts: read.text(key::ADOPTS).as_deref() == Some("true"),
            phase: read.phase()?,
            unknown: read.unknown(),
        })
    }

    /// Writes a ConfigMap's data.
    pub fn to_data(&self) -> BTreeMap<String, String> {
        let phase = match &self.phase {
            Founding::Unclaimed => UNCLAIMED,
            Founding::Claimed(_) => CLAIMED,
            Founding::Formed(_) => FORMED,
        };
        let listed = |items: &[String]| (!items.is_empty()).then(|| items.join(","));
        let predecessors: Vec<_> = self.predecessors.iter().map(ToString::to_string).collect();
        let restored_from = self.restored_from.as_ref();
        let restored_from = restored_from.and_then(|source| serde_json::to_string(source).ok());
        let claim = self.claim();
        let volume = claim.map(|claim| claim.volume.as_deref().unwrap_or(key::NO_VOLUME));
        let texts = [
            (key::PHASE, Some(phase.to_owned())),
            (key::OWNER, Some(self.owner.clone())),
            (key::NO_OLDER_VOLUMES, Some(self.no_older_volumes.to_string())),
            (key::NAMESPACE, self.namespace.clone()),
            (key::VERSION, self.version.clone()),
            (key::TLS, transport_text(self.transport).map(str::to_owned)),
            (key::SNAPSHOT, self.snapshot.clone()),
            (key::RESTORE, self.restore.clone()),
            (key::RESTORED_FROM, restored_from),
            (key::RECOVER, self.recover.clone()),
            (key::PREDECESSORS, listed(&predecessors)),
            (key::BEGUN, self.begun.then(|| true.to_string())),
            (key::ADOPTS, self.adopts.then(|| true.to_string())),
            (key::JOINS, listed(&self.joins)),
            (key::ABANDONED, self.abandoned.map(String::from)),
            (key::CLUSTER_ID, self.cluster_id().map(String::from)),
            (key::TOKEN, claim.map(|claim| claim.token.clone())),
            (key::SEAT, claim.map(|claim| claim.seat.to_string())),
            (key::VOLUME, volume.map(str::to_owned)),
        ];
        let set = texts
            .into_iter()
            .filter_map(|(key, text)| Some((key.to_owned(), text?)));
        let mut data = self.unknown.clone();
        data.extend(set);
        data
    }
}

/// The value of [`key::TLS`]; none for plain text.
#[must_use]
pub fn transport_text(transport: Transport) -> Option<&'static str> {
    match transport {
        Transport::Plain => None,
        Transport::Both => Some("both"),
        Transport::Tls => Some("true"),
    }
}

fn transport(text: Option<&str>) -> Transport {
    let known = [Transport::Both, Transport::Tls];
    let named = |transport: &Transport| text.is_some() && transport_text(*transport) == text;
    known.into_iter().find(named).unwrap_or_default()
}

/// The value of [`key::PHASE`] before any volume has claimed the bootstrap.
pub const UNCLAIMED: &str = "unclaimed";
const CLAIMED: &str = "claimed";
const FORMED: &str = "formed";

struct Reader<'a> {
    data: &'a BTreeMap<String, String>,
}

impl Reader<'_> {
    fn phase(&self) -> Result<Founding, BirthError> {
        match self.text(key::PHASE).as_deref() {
            None | Some(UNCLAIMED) => Ok(Founding::Unclaimed),
            Some(CLAIMED) => Ok(Founding::Claimed(self.claim(CLAIMED)?)),
            Some(FORMED) => {
                let claim = self
                    .data
                    .contains_key(key::TOKEN)
                    .then(|| self.claim(FORMED))
                    .transpose()?;
                Ok(Founding::Formed(Formed {
                    cluster_id: self.required(FORMED, key::CLUSTER_ID)?,
                    claim,
                }))
            }
            Some(other) => Err(BirthError::UnknownPhase(other.to_owned())),
        }
    }

    fn claim(&self, phase: &'static str) -> Result<Claim, BirthError> {
        let volume: String = self.required(phase, key::VOLUME)?;
        Ok(Claim {
            token: self.required(phase, key::TOKEN)?,
            seat: self.required(phase, key::SEAT)?,
            volume: Some(volume).filter(|volume| volume != key::NO_VOLUME),
            cluster_id: self.required(phase, key::CLUSTER_ID)?,
        })
    }

    fn unknown(&self) -> BTreeMap<String, String> {
        let foreign = |(key, _): &(&String, &String)| !key::KNOWN.contains(&key.as_str());
        let found = self.data.iter().filter(foreign);
        found.map(|(key, value)| (key.clone(), value.clone())).collect()
    }

    fn text(&self, key: &str) -> Option<String> {
        self.data.get(key).filter(|value| !value.is_empty()).cloned()
    }

    fn list(&self, key: &str) -> Vec<String> {
        let text = self.text(key).unwrap_or_default();
        let parts = text.split(',').map(str::trim).filter(|part| !part.is_empty());
        parts.map(str::to_owned).collect()
    }

    fn ids(&self, key: &'static str) -> Result<Vec<HexId>, BirthError> {
        let parsed = |value: String| value.parse().map_err(|_| BirthError::Unreadable { key, value });
        self.list(key).into_iter().map(parsed).collect()
    }

    fn parsed<T: std::str::FromStr>(&self, key: &'static str) -> Result<Option<T>, BirthError> {
        self.text(key)
            .map(|value| value.parse().map_err(|_| BirthError::Unreadable { key, value }))
            .transpose()
    }

    fn required<T: std::str::FromStr>(&self, phase: &'static str, key: &'static str) -> Result<T, BirthError> {
        self.parsed(key)?.ok_or(BirthError::Missing { phase, key })
    }
}
