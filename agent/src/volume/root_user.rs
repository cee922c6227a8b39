//! Writes root's password into a snapshot, so that a new, restored or recovered etcd demands it from its first request.
//!
//! The old password may have been lost with the old cluster, and whoever has the snapshot can read its data anyway. The
//! buckets are those of etcd's `server/storage/schema/auth.go`.

use std::fs::File;
use std::io;
use std::path::Path;

use muster_bolt::{BoltError, Bucket, Buckets, Database};
use prost::Message;

/// The name of the user and of its role.
const ROOT: &[u8] = b"root";
const SETTINGS: &[u8] = b"auth";
const USERS: &[u8] = b"authUsers";
const ROLES: &[u8] = b"authRoles";
/// The other buckets that `etcdutl` expects in a snapshot.
const REQUIRED: [&[u8]; 5] = [b"key", b"meta", b"cluster", b"members", b"members_removed"];
const PAGE_SIZE: u32 = 4096;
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
    #[prost(message, optional, tag = "4")]
    options: Option<UserOptions>,
}

#[derive(Clone, PartialEq, Message)]
struct UserOptions {
    #[prost(bool, tag = "1")]
    no_password: bool,
}

#[derive(Clone, PartialEq, Message)]
struct Role {
    #[prost(bytes = "vec", tag = "1")]
    name: Vec<u8>,
}

/// Replaces the user root and that of the `agents`' certificate in a temporary file, and enables authentication. `options` are etcd's.
/// The snapshot loses its integrity hash.
///
/// # Errors
/// The file is not a database, or cannot be written.
pub(crate) fn set_password(snapshot: &Path, password: &str, agents: &str, options: &[String]) -> Result<(), BoltError> {
    let is_changed = |name: &[u8]| [SETTINGS, USERS, ROLES].contains(&name);
    let mut buckets = Database::open(snapshot)?.buckets(is_changed)?;
    buckets.retain(|name, _| is_changed(name));
    add_root(&mut buckets, password, options)?;
    add_agents(&mut buckets, agents);
    muster_bolt::amend(&File::options().read(true).write(true).open(snapshot)?, &buckets)
}

/// Whether authentication is enabled in a database. It is not in a file that cannot be read.
pub(crate) fn demands_login(database: &Path) -> bool {
    let buckets = Database::open(database).and_then(|database| database.buckets(|name| name == SETTINGS));
    buckets.is_ok_and(|buckets| is_enabled(&buckets))
}

fn is_enabled(buckets: &Buckets) -> bool {
    buckets
        .get(SETTINGS)
        .and_then(|settings| settings.value(b"authEnabled"))
        == Some(&[1])
}

/// Whether authentication is enabled in a database, and root has this password.
///
/// # Errors
/// The file is not a database.
pub(crate) fn has_password(database: &Path, password: &str) -> Result<bool, BoltError> {
    let buckets = Database::open(database)?.buckets(|name| [SETTINGS, USERS].contains(&name))?;
    let value = |bucket: &[u8], key: &[u8]| buckets.get(bucket)?.value(key);
    let root = value(USERS, ROOT).and_then(|root| User::decode(root).ok());
    let matches = |root: User| bcrypt::verify(password, &String::from_utf8_lossy(&root.hash)).unwrap_or(false);
    Ok(is_enabled(&buckets) && root.is_some_and(matches))
}

/// A database without keys, in which authentication is enabled. Besides root, it has the user of the `agents`' certificate.
///
/// # Errors
/// The password cannot be hashed.
pub(crate) fn empty_database(password: &str, agents: &str, options: &[String]) -> Result<Vec<u8>, BoltError> {
    let mut buckets = Buckets::from(REQUIRED.map(|name| (name.into(), Bucket::default())));
    add_root(&mut buckets, password, options)?;
    add_agents(&mut buckets, agents);
    muster_bolt::to_bytes(&buckets, PAGE_SIZE)
}

fn add_agents(buckets: &mut Buckets, name: &str) {
    let user = User {
        name: name.into(),
        hash: Vec::new(),
        roles: vec![ROOT.into()],
        options: Some(UserOptions { no_password: true }),
    };
    let users = buckets.entry(USERS.into()).or_default();
    users.put(name.as_bytes(), user.encode_to_vec());
}

fn add_root(buckets: &mut Buckets, password: &str, options: &[String]) -> Result<(), BoltError> {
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
        options: None,
    };
    buckets.entry(USERS.into()).or_default().put(ROOT, root.encode_to_vec());
    let role = Role { name: ROOT.into() };
    buckets.entry(ROLES.into()).or_default().put(ROOT, role.encode_to_vec());
    let settings = buckets.entry(SETTINGS.into()).or_default();
    // As after any change of a password, signed tokens of an earlier revision can no longer access keys.
    let revision = settings.value(b"authRevision").and_then(|it| it.try_into().ok());
    let revision = revision.map_or(0, u64::from_be_bytes).saturating_add(1);
    settings.put(b"authRevision", revision.to_be_bytes().into());
    settings.put(b"authEnabled", vec![1]);
    Ok(())
}
