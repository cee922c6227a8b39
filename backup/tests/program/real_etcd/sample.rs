//! What etcd had at a revision, and the comparison of a restored snapshot with it.
//!
//! Hashes are comparable only for the same compact revision, and a restored snapshot is compacted at its target. So the source is
//! compacted there too. Its members then answer with the hash that they kept from the compaction, which covers the history since
//! the compaction before. A new member, started from a snapshot of the source, computes the hash that is needed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::ensure;
use etcd_client::{Client, GetOptions, LeaseTimeToLiveOptions};
use muster_test_support::local_etcd::LocalEtcd;
use muster_test_support::wait::{secs, until};
use tokio::process::Command;

use super::members::{output, program, restore_etcd};
use super::workload::{Lease, SHORT};

/// The TTL of a lease that was gone when the archiver asked for it.
const UNKNOWN_TTL: i64 = 60;

#[derive(Debug, PartialEq, Eq)]
struct Record {
    value: Vec<u8>,
    created: i64,
    modified: i64,
    version: i64,
    lease: i64,
}

pub(super) struct Sample {
    pub(super) revision: i64,
    hash: u32,
    keys: BTreeMap<Vec<u8>, Record>,
}

impl Sample {
    /// Compacts the source at a revision, and notes what it had there.
    pub(super) async fn take(source: &LocalEtcd, revision: i64) -> Self {
        source.compact(revision).await;
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("source.db");
        output(source.etcdctl("snapshot save").arg(&file)).await;
        let copy = restore_etcd(&file).await;
        Self::read(&mut copy.client(0).await, revision).await
    }

    async fn read(client: &mut Client, revision: i64) -> Self {
        let options = GetOptions::new().with_all_keys().with_revision(revision);
        let range = client.get("", Some(options)).await.unwrap();
        let keys = range.kvs().iter().map(|pair| {
            let record = Record {
                value: pair.value().to_vec(),
                created: pair.create_revision(),
                modified: pair.mod_revision(),
                version: pair.version(),
                lease: pair.lease(),
            };
            (pair.key().to_vec(), record)
        });
        let hash = client.hash_kv(revision).await.unwrap();
        assert_eq!(hash.compact_version(), revision, "the compact revision");
        Self {
            revision,
            hash: hash.hash(),
            keys: keys.collect(),
        }
    }

    /// Has etcd's tools check a restored snapshot, starts etcd with it, and compares hash, keys and leases.
    pub(super) async fn assert_restored(&self, snapshot: &Path, granted: &BTreeMap<i64, Lease>) {
        let revision = self.revision;
        let bbolt = std::env::var_os("MUSTER_BBOLT").expect("MUSTER_BBOLT must name bbolt: run make archive");
        let checked = output(Command::new(bbolt).arg("check").arg(snapshot)).await;
        assert_eq!(checked.trim(), "OK", "bbolt check at revision {revision}");
        let status = output(program("etcdutl").args(["snapshot", "status", "-w=json"]).arg(snapshot)).await;
        let status: serde_json::Value = serde_json::from_str(&status).unwrap();
        assert_eq!(status["revision"], revision, "{status}");
        let member = restore_etcd(snapshot).await;
        let mut client = member.client(0).await;
        let restored = Self::read(&mut client, revision).await;
        for key in self.keys.keys().chain(restored.keys.keys()) {
            let name = key.escape_ascii();
            assert_eq!(
                restored.keys.get(key),
                self.keys.get(key),
                "{name} at revision {revision}"
            );
        }
        assert_eq!(restored.hash, self.hash, "hashkv at revision {revision}");
        for lease in client.leases().await.unwrap().leases() {
            assert!(granted.contains_key(&lease.id()), "{lease:?} was never granted");
        }
        let used: BTreeSet<i64> = self.keys.values().map(|record| record.lease).collect();
        for id in used.into_iter().filter(|id| *id != 0) {
            self.assert_lease(&mut client, id, granted[&id]).await;
        }
    }

    async fn assert_lease(&self, client: &mut Client, id: i64, granted: Lease) {
        let wanted = self.keys.iter().filter(|(_, record)| record.lease == id);
        let wanted: BTreeSet<&Vec<u8>> = wanted.map(|(key, _)| key).collect();
        let options = LeaseTimeToLiveOptions::new().with_keys();
        let found = client.lease_time_to_live(id, Some(options)).await.unwrap();
        if granted.ttl == SHORT && found.ttl() <= 0 {
            // It has expired in the new member too. Without a record of the lease, its keys would stay for ever.
            let gone = async || {
                for key in &wanted {
                    ensure!(client.get(key.as_slice(), None).await?.kvs().is_empty());
                }
                Ok(())
            };
            return until("the keys of an expired lease to go", secs(30), gone)
                .await
                .unwrap();
        }
        let context = format!(
            "lease {id} at revision {}: {found:?}, granted as {granted:?}",
            self.revision
        );
        let ttl = found.granted_ttl();
        assert!(
            ttl == granted.ttl || (!granted.lasts && ttl == UNKNOWN_TTL),
            "{context}"
        );
        assert_eq!(found.keys().iter().collect::<BTreeSet<_>>(), wanted, "{context}");
    }
}
