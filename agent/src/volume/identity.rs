//! `identity.json`: the volume's name and its crash-safe state.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use muster_api::HexId;
use muster_api::protocol::snapshot_source::SnapshotSource;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Result, VolumeError, sync_dir};

/// The only key of the file while the volume is held, with the identity as its value. An agent that does not know rollbacks
/// cannot read that, and so does not start etcd either.
const HELD: &str = "heldForRollback";

/// The content of the identity file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct VolumeIdentity {
    /// A random UUID that identifies this lifetime of the seat's storage.
    pub(crate) volume: String,
    /// The volume's name before it released its bootstrap claim. That name can no longer bootstrap a cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) former_name: Option<String>,
    /// The seat: the name of the pod that this volume belongs to.
    pub(crate) pod: String,
    /// The seat's namespace and EtcdCluster. For a file of format version 1, or data that came without an identity,
    /// this is unset until the cluster has confirmed the member.
    #[serde(default, flatten, skip_serializing_if = "Option::is_none")]
    pub(crate) home: Option<Home>,
    /// The member that was added for this volume, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) join: Option<MemberRecord>,
    /// True until the member is seen as a voter.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) learner: bool,
    /// The number of members that were added for this seat since it was last a voter. It survives archiving.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) join_attempts: u32,
    /// True if the cluster had external members when etcd last started.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) beside_others: bool,
    /// The number of learner slots, fixed for the member's lifetime. 0 until a founder's etcd has reported its version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) learner_places: Option<u32>,
    /// The raft index from which the WAL has no etcd 3.5 entries; 0 if the member would replay none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) log_without_3_5_from: Option<u64>,
    /// The oldest minor version of etcd that can start with the data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) storage_version: Option<String>,
    /// True once the current member has had a WAL. If the WAL is missing later, it was lost.
    #[serde(default)]
    pub(crate) wal_seen: bool,
    /// Set if this volume claimed the birth record and may bootstrap the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) claim: Option<FoundingClaim>,
    /// The data from which this volume bootstrapped its cluster; none if that started empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) restored_from: Option<SnapshotSource>,
    /// The ID of the member's cluster, if that has its own key for login tokens.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) own_token_key: Option<HexId>,
    /// The member on this volume was removed from its cluster, and so never runs again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) tombstone: Option<MemberRecord>,
    /// The image and flags with which etcd last served.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) last_good: Option<LastGood>,
    /// The UID of the service account under which etcd last served.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) service_account: Option<String>,
    /// True if data that etcd could not open, or that differed from the majority's, was archived on this volume. That is done only once.
    #[serde(default)]
    pub(crate) discarded_corrupt: bool,
    /// True if the data is from another cluster. Only its database may be used, to bootstrap this cluster.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) foreign: bool,
    /// etcd was stopped for a rollback, and must not start from this data unless that fails. See [`HELD`].
    #[serde(skip)]
    pub(crate) held: bool,
    /// Set while archiving is in progress; see [`archive`](super::archive).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) archiving: Option<PendingArchive>,
    /// Keys that a newer version wrote and this one does not know; they are kept.
    #[serde(flatten)]
    pub(crate) unknown: BTreeMap<String, Value>,
}

/// The cluster that a volume belongs to. Without it, a copy of the volume in another namespace would run as a duplicate
/// of a live member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Home {
    pub(crate) namespace: String,
    /// The name of the EtcdCluster.
    pub(crate) cluster: String,
}

/// A member that was added for a volume, or removed, and its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct MemberRecord {
    /// The ID that the cluster gave the member.
    pub(crate) member_id: HexId,
    pub(crate) cluster_id: HexId,
}

/// A volume's bootstrap claim on the birth record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FoundingClaim {
    pub(crate) token: String,
    /// The cluster ID that is derived from the token.
    pub(crate) cluster_id: HexId,
}

/// Image and settings of the last start that served.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LastGood {
    /// The image of the etcd container.
    pub(crate) image: String,
    #[serde(default)]
    pub(crate) options: Vec<String>,
}

/// The recorded intent to archive the data. Opening the volume completes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PendingArchive {
    /// The name of the directory below `archive/`; none if there was no data.
    pub(crate) directory: Option<String>,
    /// The line for `why.txt`.
    pub(crate) line: String,
    /// The name of the new volume.
    pub(crate) volume: String,
    pub(crate) discarded_corrupt: bool,
    /// True if the volume keeps its name and bootstrap claim, to bootstrap an empty cluster or one from a snapshot.
    #[serde(default, rename = "unborn")]
    pub(crate) founds: bool,
}

impl VolumeIdentity {
    /// Renames the volume if its name is still `from`.
    pub(crate) fn rename(&mut self, from: &str, to: String) {
        if self.volume == from {
            self.former_name = Some(std::mem::replace(&mut self.volume, to));
        }
    }

    /// The identity of a volume that has nothing on it yet.
    pub(crate) fn new(volume: String, pod: &str, home: Option<Home>) -> Self {
        Self {
            volume,
            pod: pod.to_owned(),
            home,
            ..Self::default()
        }
    }
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// A random (version 4) UUID from 16 random bytes.
pub(crate) fn uuid_v4(mut random: [u8; 16]) -> String {
    random[6] = random[6] & 0x0f | 0x40;
    random[8] = random[8] & 0x3f | 0x80;
    let hex = format!("{:032x}", u128::from_be_bytes(random));
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
}

pub(crate) fn path(root: &Path) -> PathBuf {
    root.join("identity.json")
}

/// Reads the identity; `None` if there is no identity file.
pub(crate) fn read(root: &Path) -> Result<Option<VolumeIdentity>> {
    let path = path(root);
    let text = match fs::read(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(VolumeError::io("read", &path)(error)),
    };
    match parse(&text) {
        Ok(identity) => Ok(Some(identity)),
        Err(why) => Err(VolumeError::Identity { path, why }),
    }
}

/// Parses an identity file. The file is untrusted, so a pending archive must not point outside `archive/`.
fn parse(text: &[u8]) -> std::result::Result<VolumeIdentity, String> {
    // Parse into a `Value` first, which removes duplicate keys.
    let value: Value = serde_json::from_slice(text).map_err(|error| error.to_string())?;
    let (value, held) = unwrapped(value);
    let names_a_home = value.get("namespace").or(value.get("cluster")).is_some();
    let identity: VolumeIdentity = serde_json::from_value(value).map_err(|error| error.to_string())?;
    if names_a_home && identity.home.is_none() {
        return Err("namespace and cluster must both be set".to_owned());
    }
    let directory = identity
        .archiving
        .as_ref()
        .and_then(|pending| pending.directory.as_ref());
    match directory.filter(|name| !is_plain_name(name)) {
        Some(name) => Err(format!("archiving.directory {name:?} is not a valid directory name")),
        None => Ok(VolumeIdentity { held, ..identity }),
    }
}

/// The identity in the content of a file, and whether the volume is held.
fn unwrapped(mut content: Value) -> (Value, bool) {
    match content.get_mut(HELD).map(Value::take) {
        Some(identity) => (identity, true),
        None => (content, false),
    }
}

fn is_plain_name(name: &str) -> bool {
    Path::new(name).file_name().is_some_and(|file| file == name)
}

/// Replaces the identity file atomically.
pub(crate) fn write(root: &Path, identity: &VolumeIdentity) -> Result<()> {
    let path = path(root);
    let stored = fs::read(&path).ok().and_then(|text| serde_json::from_slice(&text).ok());
    let mut text = text(identity, stored).map_err(|error| VolumeError::Identity {
        path: path.clone(),
        why: error.to_string(),
    })?;
    text.push(b'\n');
    write_atomically(root, &path, &text)
}

/// Serializes the identity. A nested object whose known fields are unchanged is kept as stored, because a newer version
/// may have added fields to it.
fn text(identity: &VolumeIdentity, stored: Option<Value>) -> serde_json::Result<Vec<u8>> {
    let mut next = serde_json::to_value(identity)?;
    let stored = stored.map(|content| unwrapped(content).0);
    for (name, stored) in stored.as_ref().and_then(Value::as_object).into_iter().flatten() {
        if let (Some(Value::Object(note)), Value::Object(stored)) = (next.get_mut(name), stored)
            && note.iter().all(|(key, value)| stored.get(key) == Some(value))
        {
            note.clone_from(stored);
        }
    }
    if identity.held {
        next = serde_json::json!({ HELD: next });
    }
    serde_json::to_vec_pretty(&next)
}

/// Writes a file in the directory `dir` atomically and durably.
pub(crate) fn write_atomically(dir: &Path, path: &Path, content: &[u8]) -> Result<()> {
    let temporary = path.with_extension("tmp");
    let write = || {
        let mut file = File::create(&temporary)?;
        file.write_all(content)?;
        file.sync_all()
    };
    write().map_err(VolumeError::io("write", &temporary))?;
    fs::rename(&temporary, path).map_err(VolumeError::io("replace", path))?;
    sync_dir(dir)
}

#[cfg(test)]
mod tests;
