//! Replays against a real etcd, whose folder `MUSTER_ETCD` names, and bbolt's tool, which `MUSTER_BBOLT` names.
//! `make replay` runs these tests with each minor version.
#![cfg(test)]

mod lua;
mod server;

use std::collections::{BTreeMap, BTreeSet};

use etcd_client::{DeleteOptions, PutOptions, Txn, TxnOp};
use muster_replay::{Checkpoint, Folded, Replay, Verification};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::Value;
use tempfile::NamedTempFile;

use self::server::{KeyValue, Server, is_version, program, run};

const BUMP: i64 = 1_000_000_000;
const BUMP_FLAGS: &str = "--bump-revision=1000000000 --mark-compacted";

/// The TTL with which these tests grant a lease.
fn ttl(lease: i64) -> i64 {
    1000 + lease
}

/// Makes `count` random requests. They use the leases 1 to 4, which they revoke and grant again.
async fn work(server: &mut Server, random: &mut StdRng, count: usize) {
    let client = &mut server.client;
    for lease in 1..=4 {
        if client.lease_time_to_live(lease, None).await.unwrap().ttl() < 0 {
            let options = etcd_client::LeaseGrantOptions::new().with_id(lease);
            client.lease_grant(ttl(lease), Some(options)).await.unwrap();
        }
    }
    for _ in 0..count {
        let key = format!("k{:02}", random.random_range(0..100));
        let longest = [0, 50, 50, 2000, 9000][random.random_range(0..5)];
        let value = vec![random.random::<u8>(); random.random_range(0..=longest)];
        let lease = PutOptions::new().with_lease(random.random_range(-4..=4).max(0));
        let put = TxnOp::put(key.clone(), value, Some(lease));
        let nested = |operation| TxnOp::txn(Txn::new().and_then([operation]));
        let operations = match random.random_range(0..20) {
            0 => vec![TxnOp::delete(&key[..2], Some(DeleteOptions::new().with_prefix()))],
            1 | 2 => vec![TxnOp::delete(key, None)],
            3 => vec![nested(put), nested(TxnOp::delete(key, None))],
            4 | 5 => vec![put, TxnOp::put(key + "/", "", None)],
            _ => vec![put],
        };
        client.txn(Txn::new().and_then(operations)).await.unwrap();
    }
    client.lease_revoke(random.random_range(1..=4)).await.unwrap();
}

async fn delete(server: &mut Server, prefix: &str) {
    let options = DeleteOptions::new().with_prefix();
    server.client.delete(prefix, Some(options)).await.unwrap();
}

/// Writes the snapshot, and checks it with the tools of bbolt and etcd.
fn write(folded: &Folded, has_leases: bool) -> (NamedTempFile, Checkpoint) {
    let file = NamedTempFile::new().unwrap();
    let hash = folded.write(file.as_file()).unwrap();
    let bbolt = std::env::var_os("MUSTER_BBOLT").expect("MUSTER_BBOLT must name bbolt: run make replay");
    assert_eq!(run(bbolt, "check", file.path()).trim(), "OK");
    let etcdutl = |arguments, file: &NamedTempFile| -> Value {
        serde_json::from_str(&run(program("etcdutl"), arguments, file.path())).unwrap()
    };
    // Revision 1 is that of an empty store, and has no record.
    let last_record = if hash.revision == 1 { 0 } else { hash.revision };
    assert_eq!(etcdutl("snapshot status -w json", &file)["revision"], last_record);
    // etcdutl 3.5 has no `hashkv`, and that of 3.6 panics on any database in which a key has a lease.
    if !(is_version("3.5") || (is_version("3.6") && has_leases)) {
        // This command changes its file.
        let copy = NamedTempFile::new().unwrap();
        std::fs::copy(&file, &copy).unwrap();
        let found = etcdutl("hashkv -w json", &copy);
        assert_eq!(found["hash"], hash.hash, "{found}");
    }
    (file, hash)
}

/// Restores the result of `replay`, and compares it with `pairs`. Returns its hash, and an etcd with a bumped revision.
async fn restore(mut replay: Replay, pairs: &[KeyValue]) -> (Checkpoint, Server) {
    (1..=4).for_each(|lease| replay.lease(lease, ttl(lease)));
    let folded = replay.finish().unwrap();
    assert_eq!(folded.summary().keys, pairs.len() as u64);
    let (file, hash) = write(&folded, pairs.iter().any(|pair| pair.lease != 0));
    let mut plain = Server::start(Some((file.path(), ""))).await;
    assert_eq!(plain.hash(0).await, Some(hash));
    assert!(plain.pairs().await == pairs, "revision {}", hash.revision);

    let mut bumped = Server::start(Some((file.path(), BUMP_FLAGS))).await;
    assert!(bumped.pairs().await == pairs, "revision {}", hash.revision);
    let last_record = if hash.revision == 1 { 0 } else { hash.revision };
    assert_eq!(bumped.revision().await, last_record + BUMP);
    let used: BTreeSet<_> = pairs.iter().map(|pair| pair.lease).filter(|id| *id != 0).collect();
    let mut leases = BTreeMap::new();
    for lease in bumped.client.leases().await.unwrap().leases() {
        let answer = bumped.client.lease_time_to_live(lease.id(), None).await.unwrap();
        leases.insert(lease.id(), answer.granted_ttl());
    }
    assert_eq!(leases, used.into_iter().map(|id| (id, ttl(id))).collect());
    (hash, bumped)
}

/// Restores the present state of `source` from `base`, and compares keys, leases and the hash.
async fn restore_latest(source: &mut Server, base: &NamedTempFile) -> Server {
    let target = source.record().await;
    let (hash, restored) = restore(source.replay(base, target), &source.pairs().await).await;
    let physical = etcd_client::CompactionOptions::new().with_physical();
    source.client.compact(target, Some(physical)).await.unwrap();
    assert_eq!(source.hash(0).await, Some(hash));
    restored
}

fn verify(source: &Server, base: &NamedTempFile, target: i64, checkpoint: Checkpoint) -> Verification {
    let mut replay = source.replay(base, target);
    replay.checkpoint(checkpoint);
    replay.finish().unwrap().summary().verification
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn restored_clusters_equal_their_sources_over_three_generations() {
    let (mut source, mut random) = (Server::start(None).await, StdRng::seed_from_u64(1));
    for generation in 0..3 {
        if generation == 1 {
            work(&mut source, &mut random, 100).await;
        }
        let base = source.snapshot();
        work(&mut source, &mut random, 300).await;
        let large = vec![generation; 1_400_000];
        source.client.put("large", large, None).await.unwrap();
        if generation > 0 {
            // The target is a deletion.
            source.client.put("k1", "", None).await.unwrap();
            delete(&mut source, "k1").await;
        }
        let last = source.record().await;
        let checkpoint = source.hash(last).await.unwrap();
        assert_eq!(verify(&source, &base, last, checkpoint), Verification::Verified(last));
        source = restore_latest(&mut source, &base).await;
    }
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn an_empty_keyspace_is_restored_at_its_revision() {
    let mut source = Server::start(None).await;
    let base = source.snapshot();
    restore(source.replay(&base, 1), &[]).await;
    source.client.put("k", "v", None).await.unwrap();
    delete(&mut source, "k").await;
    restore_latest(&mut source, &base).await;
    let (hash, _) = restore(source.replay(&source.snapshot(), 3), &[]).await;
    assert_eq!(hash.revision, 3);
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn the_hashes_of_real_compactions_are_verified_from_every_base_that_permits_it() {
    let (mut source, mut random) = (Server::start(None).await, StdRng::seed_from_u64(2));
    // Each base with the revision at which it is compacted.
    let (mut bases, mut checkpoints) = (vec![(source.snapshot(), -1)], vec![]);
    let mut last = 1;
    for round in 0..12 {
        let first = last + 1;
        work(&mut source, &mut random, 80).await;
        source.client.put("k1", "", None).await.unwrap();
        delete(&mut source, "k1").await;
        last = source.record().await;
        // Every other compaction is at a tombstone.
        let revision = [last, random.random_range(first..last)][round % 2];
        checkpoints.extend(source.hash(random.random_range(first..=last)).await);
        source.client.compact(revision, None).await.unwrap();
        // These two usually meet the compaction while it runs.
        checkpoints.extend(source.hash(revision).await);
        bases.push((source.snapshot(), revision));
        checkpoints.push(source.stored_hash(revision).await);
    }
    for (base, compacted) in &bases {
        for checkpoint in &checkpoints {
            let expected = if checkpoint.compact_revision >= *compacted {
                Verification::Verified(checkpoint.revision)
            } else {
                Verification::Compacted
            };
            assert_eq!(verify(&source, base, last, *checkpoint), expected, "{checkpoint:?}");
        }
    }
    restore(source.replay(&bases[6].0, last), &source.pairs().await).await;
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn hashes_that_depend_on_the_compactions_raise_no_alarm() {
    let mut source = Server::start(None).await;
    let base = source.snapshot();
    source.client.put("k", "v", None).await.unwrap();
    source.record().await;
    source.compact(2).await;
    delete(&mut source, "k").await;
    source.record().await;
    let without_keys = source.hash(3).await.unwrap();
    assert_eq!(verify(&source, &base, 3, without_keys), Verification::Compacted);
    let stored = source.compact(3).await;
    assert_eq!(verify(&source, &base, 3, stored), Verification::Verified(3));

    source.client.put("k", "v", None).await.unwrap();
    let delete_all = TxnOp::delete("a", Some(DeleteOptions::new().with_from_key()));
    let recreate = Txn::new().and_then([delete_all, TxnOp::put("k", "w", None)]);
    source.client.txn(recreate).await.unwrap();
    source.client.put("other", "v", None).await.unwrap();
    let (last, pairs) = (source.record().await, source.pairs().await);
    let stored = source.compact(5).await;
    assert_eq!(verify(&source, &base, last, stored), Verification::Verified(5));
    // That compaction has removed the put of revision 5 from the source.
    let stored = source.compact(6).await;
    assert_eq!(verify(&source, &base, last, stored), Verification::Compacted);
    restore(source.replay(&base, last), &pairs).await;
}

#[tokio::test]
#[ignore = "needs etcd: make replay"]
async fn users_come_from_the_other_snapshot() {
    let mut source = Server::start(None).await;
    source.etcdctl("user add", "revoked:secret");
    source.client.put("k", "old", None).await.unwrap();
    let base = source.snapshot();
    source.client.put("k", "new", None).await.unwrap();
    source.etcdctl("user delete", "revoked");
    source.etcdctl("user add", "root:secret");
    source.etcdctl("auth", "enable");
    let present = NamedTempFile::new().unwrap();
    source.etcdctl("--user=root:secret snapshot save", &present);

    let mut replay = source.replay(&base, 2);
    replay.users_from(present.path()).unwrap();
    let (file, _) = write(&replay.finish().unwrap(), false);
    let restored = Server::start(Some((file.path(), BUMP_FLAGS))).await;
    let as_root = |arguments, last| restored.etcdctl(&format!("--user=root:secret {arguments}"), last);
    assert_eq!(as_root("user", "list"), "root\n");
    assert!(as_root("auth", "status").contains("Status: true"));
    assert_eq!(as_root("get", "k"), "k\nold\n");
}
