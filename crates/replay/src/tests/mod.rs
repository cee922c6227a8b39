//! Replays against a model. `tests/etcd/` has those against etcd.

mod model;

use std::fs;
use std::io;

use muster_bolt::{Bucket, Buckets, Database};
use prost::Message as _;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use ring::digest::{SHA256, digest};
use tempfile::NamedTempFile;

use self::model::Model;
use crate::leases::Lease;
use crate::record::encode_revision;
use crate::{Checkpoint, Event, Folded, Replay, ReplayError, Verification};

fn database(buckets: &Buckets, page_size: u32) -> Vec<u8> {
    muster_bolt::to_bytes(buckets, page_size).unwrap()
}

fn file(bytes: &[u8]) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, bytes).unwrap();
    file
}

fn open(bytes: &[u8]) -> Result<Replay, ReplayError> {
    Replay::open(file(bytes).path(), &std::env::temp_dir())
}

fn replay(base: &Buckets, model: &Model, target: i64) -> Replay {
    let mut replay = open(&database(base, 512)).unwrap();
    for revision in replay.revision() + 1..=target {
        replay.apply(revision, model.events(revision)).unwrap();
    }
    replay
}

/// The buckets of the written snapshot, after a check of its size and its SHA-256.
fn written(folded: &Folded) -> Buckets {
    let mut bytes = Vec::new();
    folded.write(&mut bytes).unwrap();
    assert_eq!(bytes.len() as u64, folded.summary().size);
    let (database, hash) = bytes.split_at(bytes.len() - 32);
    assert_eq!(digest(&SHA256, database).as_ref(), hash);
    Database::open(file(&bytes).path()).unwrap().buckets(|_| true).unwrap()
}

fn leases(ttls: impl IntoIterator<Item = (i64, i64)>) -> Bucket {
    let mut bucket = Bucket::default();
    for (id, ttl) in ttls {
        bucket.put(&id.to_be_bytes(), Lease { id, ttl }.encode_to_vec());
    }
    bucket
}

/// Puts of the key `k` in the revisions 2 to `last`.
fn puts(last: i64) -> Model {
    let mut model = Model::default();
    (2..=last).for_each(|revision| model.put(revision, "k", 10, 0));
    model
}

fn random_history(random: &mut StdRng, last: i64) -> Model {
    let (mut model, keys) = (Model::default(), random.random_range(1..30));
    for revision in 2..=last {
        for _ in 0..random.random_range(1..5) {
            let key = random.random_range(0..keys).to_string();
            if random.random_bool(0.6) || !model.delete(revision, &key) {
                let longest = if random.random_bool(0.02) { 70_000 } else { 300 };
                model.put(
                    revision,
                    &key,
                    random.random_range(0..longest),
                    random.random_range(-1..3),
                );
            }
        }
    }
    model
}

#[test]
fn a_replay_equals_the_model_compacted_at_the_target() {
    for seed in 0..300 {
        let mut random = StdRng::seed_from_u64(seed);
        let target = random.random_range(1..40);
        let model = random_history(&mut random, target);
        let base_revision = random.random_range(1..=target);
        let compacted = random.random_range(-1..=base_revision);
        let all_leases = leases([(-1, 99), (1, 101), (2, 102), (3, 103)]);
        let others = [(b"lease".to_vec(), all_leases.clone()), (b"other".to_vec(), all_leases)];
        let mut base = model.buckets(base_revision, compacted);
        base.extend(others.clone());

        let mut replay = replay(&base, &model, target);
        let checked = random.random_range(compacted.max(1)..=target);
        replay.checkpoint(model.checkpoint(checked, random.random_range(compacted..=checked)));
        let folded = replay.finish().unwrap();

        let live = model.records(target, target).into_iter();
        let live: Vec<_> = live.filter(|change| !change.is_tombstone).collect();
        let mut expected = model.buckets(target, target);
        expected.extend(others);
        if target > base_revision {
            let used = live.iter().map(|change| change.lease).filter(|id| *id != 0);
            expected.insert(b"lease".to_vec(), leases(used.map(|id| (id, 100 + id))));
        }
        assert!(written(&folded) == expected, "seed {seed}");
        let summary = folded.summary();
        assert_eq!(
            (summary.revision, summary.keys, summary.verification),
            (target, live.len() as u64, Verification::Verified(checked)),
            "seed {seed}"
        );
        assert_eq!(folded.write(io::sink()).unwrap(), model.checkpoint(target, target));
    }
}

fn wrong(checkpoint: Checkpoint) -> Checkpoint {
    let hash = !checkpoint.hash;
    Checkpoint { hash, ..checkpoint }
}

fn verify(base: &Buckets, model: &Model, target: i64, checkpoints: &[Checkpoint]) -> Option<Verification> {
    let mut replay = replay(base, model, target);
    checkpoints.iter().for_each(|checkpoint| replay.checkpoint(*checkpoint));
    match replay.finish() {
        Ok(folded) => Some(folded.summary().verification),
        Err(ReplayError::CheckpointDiffers { .. }) => None,
        Err(error) => panic!("{error}"),
    }
}

#[test]
fn the_newest_checkpoint_that_the_base_permits_decides() {
    let model = puts(9);
    let (old, new) = (model.checkpoint(6, 4), model.checkpoint(8, 6));
    let verify = |checkpoints: &[_]| verify(&model.buckets(5, 4), &model, 8, checkpoints);
    assert_eq!(verify(&[new, wrong(old)]), Some(Verification::Verified(8)));
    assert_eq!(verify(&[old, wrong(new)]), None);
    assert_eq!(verify(&[model.checkpoint(9, 8)]), Some(Verification::NoCheckpoint));
    assert_eq!(verify(&[model.checkpoint(7, 2)]), Some(Verification::Compacted));
    assert_eq!(verify(&[old, model.checkpoint(7, -1)]), Some(Verification::Verified(6)));
}

/// Replays with a checkpoint of a compaction every 10 revisions, each of which arrives 10 revisions late. Returns the largest
/// size of the scratch files, too.
fn replay_with_checkpoints(model: &Model, base: i64, target: i64) -> (Replay, u64) {
    let (mut replay, mut peak) = (replay(&model.buckets(base, 0), model, base), 0);
    for revision in base + 1..=target {
        if revision % 10 == 0 && revision >= 20 {
            replay.checkpoint(model.checkpoint(revision - 10, revision - 20));
        }
        replay.apply(revision, model.events(revision)).unwrap();
        peak = peak.max(replay.scratch_bytes());
    }
    (replay, peak)
}

#[test]
fn sweeps_change_neither_the_result_nor_its_verification() {
    for seed in 0..25 {
        let mut random = StdRng::seed_from_u64(seed);
        let (base, target) = (random.random_range(1..20), random.random_range(100..200));
        let model = random_history(&mut random, target);
        let folded = replay_with_checkpoints(&model, base, target).0.finish().unwrap();
        let key = &b"key"[..];
        assert!(
            written(&folded)[key] == model.buckets(target, target)[key],
            "seed {seed}"
        );
        let verified = Verification::Verified(target / 10 * 10 - 10);
        assert_eq!(folded.summary().verification, verified, "seed {seed}");
        assert_eq!(folded.write(io::sink()).unwrap(), model.checkpoint(target, target));
    }
}

#[test]
fn the_scratch_files_do_not_grow_with_the_history() {
    let model = puts(1500);
    let [short, long] = [150, 1500].map(|target| replay_with_checkpoints(&model, 1, target).1);
    assert!(long < 2 * short, "{short} and {long} bytes");
}

#[test]
fn a_compaction_that_has_only_begun_limits_the_checkpoints() {
    let model = puts(6);
    let mut base = model.buckets(5, 4);
    let meta = base.get_mut(&b"meta"[..]).unwrap();
    meta.put(b"finishedCompactRev", encode_revision(2, 0).to_vec());
    let verified = verify(&base, &model, 6, &[model.checkpoint(4, 2)]);
    assert_eq!(verified, Some(Verification::Compacted));
}

#[test]
fn leases_restart_with_their_latest_full_ttl() {
    let mut model = Model::default();
    for (revision, lease) in (2..).zip(1..=5) {
        model.put(revision, &lease.to_string(), 1, lease);
    }
    let mut in_base = leases([(2, 20), (3, 30), (9, 90)]);
    // With a remaining TTL of 1.
    in_base.put(&2_i64.to_be_bytes(), vec![8, 2, 16, 20, 24, 1]);
    let mut base = model.buckets(4, 0);
    base.insert(b"lease".to_vec(), in_base);
    let mut replay = replay(&base, &model, 6);
    for (id, ttl) in [(2, -1), (3, 33), (4, 44), (8, 88)] {
        replay.lease(id, ttl);
    }
    let folded = replay.finish().unwrap();
    let expected = leases([(2, 20), (3, 33), (4, 44), (5, 60)]);
    assert_eq!(written(&folded)[&b"lease"[..]], expected);
    assert_eq!(folded.summary().unknown_leases, 1);
}

#[test]
fn the_ttl_stored_for_a_lease_that_was_gone_does_not_shorten_a_known_one() {
    let mut model = Model::default();
    for (revision, lease) in (2..).zip(1..=4) {
        model.put(revision, &lease.to_string(), 1, lease);
    }
    let mut base = model.buckets(3, 0);
    base.insert(b"lease".to_vec(), leases([(1, 3600), (2, 3600)]));
    let mut replay = replay(&base, &model, 5);
    for (id, ttl) in [(1, 60), (2, 0), (3, 3600), (3, 60), (4, 3600), (4, 30)] {
        replay.lease(id, ttl);
    }
    let expected = leases([(1, 3600), (2, 3600), (3, 3600), (4, 30)]);
    assert_eq!(written(&replay.finish().unwrap())[&b"lease"[..]], expected);
}

#[test]
fn the_last_record_has_the_target_revision_even_if_the_base_has_none() {
    let mut model = Model::default();
    model.put(2, "\0", 1, 0);
    let base = model.buckets(7, 7);
    let folded = replay(&base, &model, 7).finish().unwrap();
    assert_eq!(folded.write(io::sink()).unwrap(), model.checkpoint(7, 7));
    let last = written(&folded)[&b"key"[..]].items.keys().next_back().cloned();
    assert_eq!(last, Some([&encode_revision(7, 0)[..], b"t"].concat()));
}

#[test]
fn a_revision_out_of_turn_is_refused_and_changes_nothing() {
    let model = puts(5);
    let mut replay = replay(&model.buckets(3, 0), &model, 3);
    for revision in [3, 5] {
        let error = replay.apply(revision, model.events(revision)).unwrap_err();
        assert_eq!(error.to_string(), format!("expected revision 4, but found {revision}"));
    }
    replay.apply(4, model.events(4)).unwrap();
}

#[test]
fn an_invalid_revision_gives_no_snapshot() {
    let (model, mut fork) = (puts(4), Model::default());
    fork.put(3, "k", 1, 0);
    for (events, cause) in [
        (vec![], "no events"),
        (vec![Event::Put(&[0xff])], "cannot be decoded"),
        (vec![Event::Delete(b"")], "no key"),
        (model.events(4).collect(), "another revision"),
        (vec![Event::Delete(b"k"), Event::Delete(b"k")], "does not exist"),
        (fork.events(3).collect(), "a key that exists"),
    ] {
        let mut replay = replay(&model.buckets(2, 0), &model, 2);
        let error = replay.apply(3, events).unwrap_err();
        assert!(error.to_string().contains(cause), "{error}");
        assert!(replay.apply(3, model.events(3)).is_err() && replay.finish().is_err());
    }
}

#[test]
fn a_base_that_changes_or_an_output_that_fails_is_an_error() {
    let mut bytes = database(&puts(2).buckets(2, 0), 512);
    let base = file(&bytes);
    let replay = Replay::open(base.path(), &std::env::temp_dir()).unwrap();
    let folded = replay.finish().unwrap();
    assert!(matches!(folded.write(&mut [0; 99][..]), Err(ReplayError::Write(_))));
    let value = bytes.windows(3).position(|window| window == b"vvv").unwrap();
    bytes[value] = b'w';
    fs::write(&base, bytes).unwrap();
    assert!(matches!(folded.write(io::sink()), Err(ReplayError::Scratch(_))));
}

#[test]
fn any_file_is_corrupt_or_gives_a_snapshot_at_its_revision() {
    muster_test_corpus::feed("database", |bytes| {
        match open(bytes) {
            Ok(replay) => {
                let (revision, mut output) = (replay.revision(), Vec::new());
                replay.finish().unwrap().write(&mut output).unwrap();
                assert_eq!(open(&output).unwrap().revision(), revision);
            }
            Err(error) => assert!(matches!(error, ReplayError::Corrupt(_)), "{error}"),
        }
        Ok(())
    });
}
