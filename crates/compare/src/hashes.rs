//! Compares members by `HashKV`. etcd reads its whole database for that, and the member applies no write meanwhile (`hashByRev` in
//! `mvcc/kvstore.go`).

use std::time::Duration;

use etcd_client::{Client, GetOptions};
use futures::future::try_join;
use muster_membership::Identity;
use muster_membership::comparison::Likeness;
use tokio::sync::Mutex;

use crate::member::{Member, NotCompared, TIMEOUT, own_header};

/// The bytes in use up to which no client notices a hash, which then takes about 60 ms.
pub const QUICK_TO_HASH: u64 = 32 << 20;
/// The bytes a second at which a hash still ends before its timeout, as from a slow disk.
const SLOWEST_RATE: u64 = 16 << 20;

/// How long a member's clients may have to wait for its hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pause {
    /// See [`QUICK_TO_HASH`].
    Unnoticed,
    /// About 0.5 s, for 256 MiB.
    Brief,
    /// As long as it takes. Only a difference that is already certain justifies that.
    Any,
}

impl Pause {
    fn allows(self, bytes: u64) -> bool {
        match self {
            Self::Unnoticed => bytes <= QUICK_TO_HASH,
            Self::Brief => bytes <= 256 << 20,
            Self::Any => true,
        }
    }
}

/// The members' hashes at one revision. It hashes one member at a time, so that the others serve, and each only once.
#[derive(Debug)]
pub struct Hashes {
    revision: i64,
    known: Mutex<Vec<(Identity, Hash)>>,
}

#[derive(Debug, Clone, Copy)]
struct Hash {
    value: u32,
    /// The revision of the last compaction, after which the hash covers all history.
    since: i64,
}

/// What decides whether a member is hashed, and what its hash means.
struct Store {
    version: String,
    bytes_in_use: u64,
}

impl Hashes {
    /// Begins without any hash. The members must have reached `revision` by the time that they are compared.
    #[must_use]
    pub fn at(revision: i64) -> Self {
        Self {
            revision,
            known: Mutex::default(),
        }
    }

    /// The revision up to which the hashes cover the data.
    #[must_use]
    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// Returns [`Likeness::SameHash`] or [`Likeness::Differs`].
    ///
    /// # Errors
    /// [`NotCompared::NoHashes`] says why the hashes show nothing. Otherwise they differ, and a member does not say whether it has keys.
    pub async fn compare(&self, one: &impl Member, other: &impl Member, pause: Pause) -> Result<Likeness, NotCompared> {
        let no_hashes = |why: &str| NotCompared::NoHashes(why.to_owned());
        let failed = |failure: NotCompared| NotCompared::NoHashes(failure.to_string());
        let (our_store, their_store) = try_join(store(one), store(other)).await.map_err(failed)?;
        if !pause.allows(our_store.bytes_in_use.max(their_store.bytes_in_use)) {
            return Err(no_hashes("the database is too large to hash without blocking clients"));
        }
        let ours = self.hash(one, &our_store).await.map_err(failed)?;
        let theirs = self.hash(other, &their_store).await.map_err(failed)?;
        if ours.since != theirs.since {
            return Err(no_hashes("only one of them has compacted its history"));
        }
        if ours.value == theirs.value {
            return Ok(Likeness::SameHash);
        }
        if our_store.version != their_store.version {
            return Err(no_hashes("their versions of etcd may hash differently"));
        }
        // The hash of an empty store includes what a running compaction has yet to delete (`WriteKeyValue` in `mvcc/hash.go`).
        if self.has_keys(one).await? || self.has_keys(other).await? {
            Ok(Likeness::Differs)
        } else {
            Ok(Likeness::SameHash)
        }
    }

    async fn hash(&self, member: &impl Member, store: &Store) -> Result<Hash, NotCompared> {
        let mut known = self.known.lock().await;
        if let Some((_, hash)) = known.iter().find(|(identity, _)| *identity == member.identity()) {
            return Ok(*hash);
        }
        let revision = self.revision;
        let request = move |client: Client| async move { client.maintenance_client().hash_kv(revision).await };
        let within = TIMEOUT + Duration::from_secs(store.bytes_in_use / SLOWEST_RATE);
        let answer = member.ask(within, request).await.map_err(NotCompared::Failed)?;
        own_header(member, answer.header())?;
        let hash = Hash {
            value: answer.hash(),
            since: answer.compact_version(),
        };
        known.push((member.identity(), hash));
        Ok(hash)
    }

    async fn has_keys(&self, member: &impl Member) -> Result<bool, NotCompared> {
        let options = GetOptions::new()
            .with_all_keys()
            .with_revision(self.revision)
            .with_serializable()
            .with_count_only();
        let count = |mut client: Client| async move { client.get("", Some(options)).await };
        let answer = member.ask(TIMEOUT, count).await.map_err(NotCompared::Failed)?;
        Ok(answer.count() > 0)
    }
}

async fn store(member: &impl Member) -> Result<Store, NotCompared> {
    let request = |mut client: Client| async move { client.status().await };
    let status = member.ask(TIMEOUT, request).await.map_err(NotCompared::Failed)?;
    Ok(Store {
        version: status.version().to_owned(),
        // The client library has this name for `dbSizeInUse`.
        bytes_in_use: status.raft_used_db_size().unsigned_abs(),
    })
}
