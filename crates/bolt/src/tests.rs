//! The reader against the writer, and against corrupt files.

use std::fs;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use tempfile::NamedTempFile;

use super::*;

fn database(buckets: &Buckets, page_size: u32) -> Vec<u8> {
    to_bytes(buckets, page_size).unwrap()
}

fn open(bytes: &[u8]) -> Result<Database> {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, bytes).unwrap();
    Database::open(file.path())
}

fn read(bytes: &[u8]) -> Result<Buckets> {
    open(bytes)?.buckets(|_| true)
}

fn random_bucket(random: &mut StdRng, depth: u32) -> Bucket {
    let mut bucket = Bucket {
        sequence: random.random(),
        ..Bucket::default()
    };
    for _ in 0..[0, 1, 10, 300 >> (2 * depth)][random.random_range(0..4)] {
        let mut key = random.random::<u32>().to_be_bytes().to_vec();
        key.resize([4, 17, 200, 700][random.random_range(0..4)], 1);
        let item = match random.random_range(0..30) {
            0 if depth < 2 => Item::Bucket(random_bucket(random, depth + 1)),
            1 => Item::Value(vec![7; random.random_range(0..20_000)]),
            _ => Item::Value(vec![8; random.random_range(0..60)]),
        };
        bucket.items.insert(key, item);
    }
    bucket
}

/// One bucket with `count` values of `length` bytes.
fn uniform(count: u32, length: usize) -> Buckets {
    let mut bucket = Bucket::default();
    (0..count).for_each(|key| bucket.put(&key.to_be_bytes(), vec![9; length]));
    [(b"b".to_vec(), bucket)].into()
}

/// The offsets of the branches in a file with pages of 512 bytes and no overflow.
fn branches(bytes: &[u8]) -> impl Iterator<Item = usize> {
    let pages = (0..bytes.len()).step_by(512);
    pages.filter(|page| bytes[page + 8..page + 10] == BRANCH.to_le_bytes())
}

#[test]
fn what_is_written_is_read_at_any_page_size() {
    for seed in 0..40 {
        let mut random = StdRng::seed_from_u64(seed);
        let buckets: Buckets = (1..4).map(|name| (vec![name], random_bucket(&mut random, 0))).collect();
        let bytes = database(&buckets, 512 << (seed % 8));
        assert!(read(&bytes).unwrap() == buckets, "seed {seed}");
    }
    let many = uniform(70_000, 0);
    assert!(read(&database(&many, 2 << 20)).unwrap() == many);
}

#[test]
fn an_amended_file_has_the_new_buckets_and_keeps_the_others() {
    for seed in 0..16 {
        let mut random = StdRng::seed_from_u64(seed);
        let [mut buckets, new] = [[1, 3, 4], [2, 3, 5]]
            .map(|names| Buckets::from(names.map(|name| (vec![name], random_bucket(&mut random, 0)))));
        let file = NamedTempFile::new().unwrap();
        fs::write(&file, [database(&buckets, 512 << (seed % 8)), vec![1; 32]].concat()).unwrap();
        amend(file.as_file(), &new).unwrap();
        buckets.extend(new);
        assert!(read(&fs::read(&file).unwrap()).unwrap() == buckets, "seed {seed}");
    }
}

#[test]
fn a_lookup_finds_every_key_and_the_last_one_at_any_depth() {
    for count in [0, 1, 30, 1000] {
        let mut buckets = uniform(count, 100);
        buckets.insert(b"a".to_vec(), Bucket::default());
        let database = open(&database(&buckets, 512)).unwrap();
        let bucket = database.lookup(b"b").unwrap();
        for key in 0..=count {
            assert_eq!(
                bucket.get(&key.to_be_bytes()),
                (key < count).then(|| vec![9; 64]),
                "{key}"
            );
        }
        assert_eq!(bucket.last_key().as_ref(), buckets[&b"b"[..]].items.keys().next_back());
        assert!(database.lookup(b"c").is_none());
    }
}

#[test]
fn every_branch_has_two_children() {
    for count in 5..700 {
        let bytes = database(&uniform(count, 200), 512);
        let children = branches(&bytes).map(|page| bytes[page + 10]);
        assert!(children.min() >= Some(2), "{count} values");
    }
}

#[test]
fn values_of_any_size_fill_three_quarters_of_the_file() {
    for length in [1400, 2100, 4100, 6200, 9300] {
        let size = database(&uniform(300, length), 4096).len();
        assert!(size * 72 / 100 < 300 * length, "{size} bytes for values of {length}");
    }
}

#[test]
fn one_valid_meta_page_is_enough() {
    let buckets = uniform(3, 10);
    for (damaged, is_readable) in [(&[0][..], true), (&[1], true), (&[0, 1], false)] {
        let mut bytes = database(&buckets, 1024);
        damaged.iter().for_each(|page| bytes[page * 1024 + 32] ^= 1);
        assert_eq!(read(&bytes).ok(), is_readable.then(|| buckets.clone()), "{damaged:?}");
    }
}

#[test]
fn a_cycle_and_a_truncated_file_are_corrupt() {
    let mut bytes = database(&uniform(9, 200), 512);
    let error = read(&bytes[..bytes.len() - 1]).unwrap_err();
    assert!(error.to_string().contains("too few"), "{error}");
    let branch = branches(&bytes).next().unwrap();
    bytes.copy_within(branch..branch + 8, branch + 24);
    let error = read(&bytes).unwrap_err();
    assert!(error.to_string().contains("used twice"), "{error}");
    assert_eq!(open(&bytes).unwrap().lookup(b"b").unwrap().get(&[0; 4]), None);
}

#[test]
fn damage_to_any_byte_gives_buckets_or_the_error_corrupt() {
    let mut buckets = uniform(9, 200);
    let nested = Item::Bucket(uniform(1, 600).into_values().next().unwrap());
    let items = [(b"n".to_vec(), nested)].into();
    buckets.insert(b"c".to_vec(), Bucket { sequence: 1, items });
    let (mut bytes, mut refused) = (database(&buckets, 512), 0);
    for at in (0..bytes.len()).filter(|at| at % 512 < 128) {
        for change in [1, 0xff] {
            bytes[at] ^= change;
            match read(&bytes) {
                Ok(_) => {}
                Err(BoltError::Corrupt(_)) => refused += 1,
                Err(error) => panic!("byte {at}: {error}"),
            }
            bytes[at] ^= change;
        }
    }
    assert!(refused > 300, "{refused}");
}

#[test]
fn the_leaves_are_measured_in_the_order_of_their_keys() {
    let mut bucket = Bucket::default();
    (0..2_000_u32).for_each(|key| bucket.put(&key.to_be_bytes(), vec![9; key as usize]));
    let file = open(&database(&[(b"b".to_vec(), bucket)].into(), 512)).unwrap();
    let mut first = 0;
    let visited = file.lookup(b"b").unwrap().leaves(|count, bytes| {
        let elements: u64 = (first..first + count).map(|value| 16 + 4 + value).sum();
        assert_eq!(bytes, 16 + elements, "from key {first}");
        first += count;
    });
    assert_eq!((visited, first), (Some(()), 2_000));
}
