//! Writes root's password into a snapshot, so that a restored etcd demands it from its first request.
//!
//! The old password may have been lost with the old cluster, and whoever has the snapshot can read its data anyway. The
//! buckets are those of etcd's `server/storage/schema/auth.go`.

use std::fs::File;
use std::io;
use std::path::Path;

use muster_bolt::{BoltError, Database};
use prost::Message;

/// The name of the user and of its role.
const ROOT: &[u8] = b"root";
const SETTINGS: &[u8] = b"auth";
const USERS: &[u8] = b"authUsers";
const ROLES: &[u8] = b"authRoles";
/// etcd's default for `--bcrypt-cost`, which also replaces an invalid one.
const DEFAULT_COST: u32 = 10;

/// The messages of etcd's `auth.proto`, without the fields that are not used here.
#[derive(Clone, PartialEq, Message)]
struct User {
    #[prost(bytes = "vec", tag = "1")]
    name: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    hash: Vec<u8>,
    #[prost(bytes = "vec", repeated, tag = "3")]
    roles: Vec<Vec<u8>>,
}

#[derive(Clone, PartialEq, Message)]
struct Role {
    #[prost(bytes = "vec", tag = "1")]
    name: Vec<u8>,
}

/// Replaces the user root in a temporary file, and enables authentication. `options` are etcd's. The snapshot loses its
/// integrity hash.
///
/// # Errors
/// The file is not a database, or cannot be written.
pub(crate) fn set_password(snapshot: &Path, password: &str, options: &[String]) -> Result<(), BoltError> {
    let cost = options
        .iter()
        .rev()
        .find_map(|it| it.strip_prefix("--bcrypt-cost=")?.parse().ok());
    let cost = cost.filter(|it| (4..=31).contains(it)).unwrap_or(DEFAULT_COST);
    let hash = bcrypt::hash_with_salt(password, cost, rand::random());
    let hash = hash.map_err(|error| BoltError::Write(io::Error::other(error.to_string())))?;
    let root = User {
        name: ROOT.into(),
        hash: hash.format_for_version(bcrypt::Version::TwoA).into(),
        roles: vec![ROOT.into()],
    };
    let is_changed = |name: &[u8]| [SETTINGS, USERS, ROLES].contains(&name);
    let mut buckets = Database::open(snapshot)?.buckets(is_changed)?;
    buckets.retain(|name, _| is_changed(name));
    buckets.entry(USERS.into()).or_default().put(ROOT, root.encode_to_vec());
    let role = Role { name: ROOT.into() };
    buckets.entry(ROLES.into()).or_default().put(ROOT, role.encode_to_vec());
    let settings = buckets.entry(SETTINGS.into()).or_default();
    // As after any change of a password, signed tokens of an earlier revision can no longer access keys.
    let revision = settings.value(b"authRevision").and_then(|it| it.try_into().ok());
    let revision = revision.map_or(0, u64::from_be_bytes).saturating_add(1);
    settings.put(b"authRevision", revision.to_be_bytes().into());
    settings.put(b"authEnabled", vec![1]);
    muster_bolt::amend(&File::options().read(true).write(true).open(snapshot)?, &buckets)
}
