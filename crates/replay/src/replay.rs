//! Reads the base, takes the revisions after it, and decides what the snapshot holds.

use std::collections::HashMap;
use std::path::Path;

use muster_bolt::{Buckets, Database};
use prost::Message as _;

use crate::error::{ReplayError, Result};
use crate::folded::{Content, Folded};
use crate::index::Index;
use crate::record::{self, COMPACTIONS, KEY_BUCKET, KeyValue, META_BUCKET, Record};
use crate::spool::Spool;
use crate::{Checkpoint, Event, Summary, hash, leases};

/// The buckets with the authentication switch and its revision, the roles, and the users.
const AUTH_BUCKETS: [&[u8]; 3] = [b"auth", b"authRoles", b"authUsers"];
/// A scratch file is swept when it has twice the size that its last sweep left, and at least this many bytes. Doubling keeps
/// the work of all sweeps proportional to the history.
const SMALL: u64 = if cfg!(test) { 64 } else { 256 << 10 };

/// A base snapshot and the revisions that were applied to it so far.
#[derive(Debug)]
pub struct Replay {
    base: Database,
    base_revision: i64,
    /// The revision up to which the ledger may lack history.
    compacted: i64,
    /// The base's buckets, with `key` left empty.
    buckets: Buckets,
    index: Index,
    spool: Spool,
    /// The sizes at which the spool and the ledger are swept.
    spool_limit: u64,
    ledger_limit: u64,
    /// A buffer for one record.
    record: Vec<u8>,
    revision: i64,
    /// True if the revision after `revision` was applied only in part.
    is_torn: bool,
    ttls: HashMap<i64, i64>,
    checkpoints: Vec<Checkpoint>,
}

impl Replay {
    /// Reads all of the unpacked snapshot `base`, whose SHA-256 the caller has checked. The file must not change until the
    /// result is written. Revisions are spooled to unnamed files in the directory `scratch`.
    ///
    /// # Errors
    /// The base is not an intact etcd database, or a file fails.
    pub fn open(base: &Path, scratch: &Path) -> Result<Self> {
        let base = Database::open(base)?;
        let buckets = base.buckets(|name| name != KEY_BUCKET)?;
        let compacted = record::compacted(&buckets)?;
        let mut index = Index::new(scratch)?;
        record::scan(&base, |record, pair| {
            index.add(record, pair)?;
            Ok(())
        })?;
        let revision = index.revision().max(compacted).max(1);
        Ok(Self {
            base,
            base_revision: revision,
            compacted,
            buckets,
            index,
            spool: Spool::new(scratch)?,
            spool_limit: SMALL,
            ledger_limit: SMALL,
            record: Vec::new(),
            revision,
            is_torn: false,
            ttls: HashMap::new(),
            checkpoints: Vec::new(),
        })
    }

    /// The last revision: at first the base's, as read from the file.
    #[must_use]
    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// Applies the revision after [`Self::revision`], with all its events in the order of the watch.
    ///
    /// # Errors
    /// [`ReplayError::NotConsecutive`] changes nothing. After any other error, the replay cannot be continued or finished.
    pub fn apply<'a>(&mut self, revision: i64, events: impl IntoIterator<Item = Event<'a>>) -> Result<()> {
        self.check_not_torn()?;
        let (expected, found) = (self.revision + 1, revision);
        if found != expected {
            return Err(ReplayError::NotConsecutive { expected, found });
        }
        self.is_torn = true;
        self.sweep()?;
        for (position, event) in (0..).zip(events) {
            self.append(revision, position, event)?;
        }
        if self.index.revision() != revision {
            return Err(invalid(revision, "it has no events"));
        }
        (self.revision, self.is_torn) = (revision, false);
        Ok(())
    }

    /// Drops from the scratch files what no later target needs. Another revision must follow, or the target would lack its
    /// tombstones.
    fn sweep(&mut self) -> Result<()> {
        if self.spool.bytes() >= self.spool_limit {
            self.spool.retain(|number| self.index.is_live(number))?;
            self.spool_limit = SMALL.max(2 * self.spool.bytes());
        }
        if self.index.ledger.bytes() >= self.ledger_limit {
            let horizon = hash::horizon(&self.checkpoints, self.compacted, self.revision);
            if horizon > self.compacted {
                self.index.ledger.compact(horizon)?;
                self.compacted = horizon;
            }
            self.ledger_limit = SMALL.max(2 * self.index.ledger.bytes());
        }
        Ok(())
    }

    /// Bytes of the scratch files, without the base.
    #[cfg(test)]
    pub(crate) fn scratch_bytes(&self) -> u64 {
        self.spool.bytes() + self.index.ledger.bytes()
    }

    fn check_not_torn(&self) -> Result<()> {
        if self.is_torn {
            return Err(invalid(self.revision + 1, "it was applied only in part"));
        }
        Ok(())
    }

    /// Checks an event, and spools it.
    fn append(&mut self, revision: i64, position: u64, event: Event<'_>) -> Result<()> {
        let is_tombstone = matches!(event, Event::Delete(_));
        let (pair, existed) = self.spool(revision, position, event)?;
        let cause = match (existed, is_tombstone || pair.version > 1) {
            _ if pair.key.is_empty() => "an event has no key",
            _ if !is_tombstone && pair.mod_revision != revision => "a put belongs to another revision",
            (false, true) => "it changes a key that does not exist, so the base has another history",
            (true, false) => "it creates a key that exists, so the base has another history",
            _ => return Ok(()),
        };
        Err(invalid(revision, cause))
    }

    /// Stores an event as a record. Returns its `KeyValue`, and whether the key existed before.
    fn spool(&mut self, revision: i64, position: u64, event: Event<'_>) -> Result<(KeyValue, bool)> {
        self.record.clear();
        self.record.extend(record::encode_revision(revision, position));
        let mut pair = KeyValue::default();
        match event {
            Event::Put(encoded) => {
                let decoded = pair.merge(encoded);
                decoded.map_err(|_| invalid(revision, "a put cannot be decoded"))?;
                self.record.extend_from_slice(encoded);
            }
            Event::Delete(key) => {
                pair.key = key.to_vec();
                self.record.push(b't');
                self.record.extend(pair.encode_to_vec());
            }
        }
        let is_tombstone = matches!(event, Event::Delete(_));
        let record = Record::parse(&self.record, record::key_length(is_tombstone));
        let record = record.map_err(|_| invalid(revision, "it is out of range"))?;
        self.spool.push(self.index.next_number(), record.bytes)?;
        let existed = self.index.add(record, &pair)?;
        Ok((pair, existed))
    }

    /// Notes the granted TTL of a lease, in seconds. The last call for an ID counts, except that 60, which may be a guess,
    /// shortens no lease. A TTL below 1, which stands for a lease that is gone, is ignored.
    pub fn lease(&mut self, id: i64, ttl: i64) {
        if ttl > 0 {
            self.ttls
                .insert(id, leases::latest_ttl(self.ttls.get(&id).copied(), ttl));
        }
    }

    /// Notes a checkpoint, at any time, but in the order of the compactions. Those after the target are ignored.
    pub fn checkpoint(&mut self, checkpoint: Checkpoint) {
        self.checkpoints.push(checkpoint);
    }

    /// Takes users, roles and the authentication switch from the unpacked `snapshot`, and not from the base.
    ///
    /// # Errors
    /// That snapshot is not an intact etcd database, or cannot be read.
    pub fn users_from(&mut self, snapshot: &Path) -> Result<()> {
        let mut buckets = Database::open(snapshot)?.buckets(|name| AUTH_BUCKETS.contains(&name))?;
        buckets.retain(|name, _| AUTH_BUCKETS.contains(&name.as_slice()));
        if buckets.len() < AUTH_BUCKETS.len() {
            return Err(ReplayError::corrupt("it lacks etcd's buckets of users and roles"));
        }
        self.buckets.append(&mut buckets);
        Ok(())
    }

    /// Makes the last revision the target: finds the live records, and verifies the newest checkpoint that the base permits.
    ///
    /// # Errors
    /// The checkpoint differs, [`Self::apply`] has failed, or a file fails.
    pub fn finish(mut self) -> Result<Folded> {
        self.check_not_torn()?;
        self.ensure_record_at_target()?;
        let (revision, keys) = (self.revision, self.index.keys());
        let (ledger, mut kept, tombstones) = self.index.finish()?;
        let verification = hash::verify(&ledger, &self.checkpoints, self.compacted, revision)?;
        let mut unknown_leases = 0;
        if revision > self.base_revision {
            let bucket = self.buckets.entry(leases::BUCKET.to_vec()).or_default();
            unknown_leases = leases::fold(bucket, &self.ttls, &ledger, &kept, self.base_revision)?;
        }
        // As in etcd's compaction, the deletions of the last revision stay.
        tombstones.for_each(|number| kept.insert(number));
        let meta = self.buckets.entry(META_BUCKET.to_vec()).or_default();
        for key in COMPACTIONS {
            meta.put(key, record::encode_revision(revision, 0).to_vec());
        }
        let content = Content {
            base: self.base,
            spool: self.spool.close()?,
            ledger,
            kept,
            buckets: self.buckets,
        };
        Folded::new(content, |size| Summary {
            revision,
            keys,
            unknown_leases,
            size,
            verification,
        })
    }

    /// `etcdutl` takes the revision from the last record, also to bump it. A compaction by etcd before 3.5.16 can have removed
    /// all records of the base's revision. The tombstone of a key that does not exist replaces them, and changes no hash.
    fn ensure_record_at_target(&mut self) -> Result<()> {
        if self.revision > self.index.revision().max(1) {
            let mut key = vec![0];
            while self.index.contains(&key) {
                key.push(0);
            }
            self.spool(self.revision, 0, Event::Delete(&key))?;
        }
        Ok(())
    }
}

fn invalid(revision: i64, cause: &'static str) -> ReplayError {
    ReplayError::InvalidRevision { revision, cause }
}
