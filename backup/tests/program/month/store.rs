//! Generates a store. Segments are written here in format 1, independently of the program.

use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use hyper::body::Bytes;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_bolt::sha256::Sha256;
use muster_test_support::local_etcd::LocalEtcd;
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use tokio::io::AsyncWriteExt as _;
use tokio::process::{Child, Command};

use crate::bucket::Bucket;
use crate::encryption::key;
use crate::real_etcd::members::restore_etcd;
use crate::world::{CLUSTER, World, age};

/// The segments of a day, at the default interval.
pub(super) const DAY: i64 = 8640;
const DELAY: Duration = Duration::from_millis(30);

/// A bucket with one timeline, whose segments take 10 s each and end now.
pub(super) struct Store {
    pub(super) bucket: Bucket,
    pub(super) world: World,
    /// A snapshot of the cluster.
    base: SavedSnapshot,
    timeline: String,
    start: Timestamp,
    recipient: Option<String>,
}

/// Puts from revision 2 on, to one key after the other.
#[derive(Clone, Copy)]
pub(super) struct Puts {
    pub(super) count: i64,
    pub(super) keys: i64,
    /// Bytes of a value, and how many of them are random.
    pub(super) bytes: usize,
    pub(super) random: usize,
}

impl Store {
    /// A store for `segments` segments of this cluster. It has none yet, and no entry.
    pub(super) async fn new(etcd: &LocalEtcd, segments: i64, encrypted: bool) -> Self {
        let bucket = Bucket::start(&[]).await;
        let world = bucket.world();
        let recipient = encrypted.then(key).map(|(secret, public)| {
            world.set("age-identity", &secret);
            public
        });
        let base = world.save(&etcd.endpoints(), &[]).await;
        bucket.state().objects.retain(|key, _| !key.ends_with(".json"));
        bucket.state().delay = DELAY;
        let start = Timestamp::from_second(Timestamp::now().as_second() - 10 * segments).unwrap();
        let instance = &Sha256::default().hexadecimal()[..8];
        Self {
            timeline: format!("{}-{}-{instance}", stamp(start), base.cluster_id),
            bucket,
            world,
            base,
            start,
            recipient,
        }
    }

    fn time(&self, segment: i64) -> Timestamp {
        self.start + SignedDuration::from_secs(10 * segment)
    }

    fn insert(&self, key: &str, data: impl Into<Bytes>) {
        self.bucket.state().objects.insert(format!("etcd/{key}"), data.into());
    }

    /// Adds a snapshot from the start of a segment. The first is the archiver's, and the others are a schedule's.
    pub(super) fn add_snapshot(&self, segment: i64, revision: i64) {
        let time = self.time(segment);
        let key = format!("{CLUSTER}/{}-{revision}", time.strftime("%Y%m%dT%H%M%SZ"));
        let own = (segment == 0).then(|| format!("continuous:{}", self.timeline));
        let entry = SavedSnapshot {
            key: key.clone(),
            taken_at: format!("{time:.0}"),
            revision,
            schedule: own.or(Some("nightly".to_owned())),
            ..self.base.clone()
        };
        let data = self.bucket.state().objects[&format!("etcd/{}.db.zst", self.base.key)].clone();
        self.insert(&format!("{key}.db.zst"), data);
        self.insert(&format!("{key}.json"), serde_json::to_vec(&entry).unwrap());
    }

    fn stem(&self, segment: i64, after: i64, last: i64) -> String {
        let time = stamp(self.time(segment + 1));
        format!("{}/{:019}-{last:019}-{time}-{time}-l", self.timeline, after + 1)
    }

    /// Adds a segment that can only be listed.
    pub(super) fn add_name(&self, segment: i64, after: i64, last: i64) {
        let stem = self.stem(segment, after, last);
        self.insert(&format!("{CLUSTER}/segments/{stem}-1-{:016x}.seg1", 0), "x");
    }

    /// Adds a segment with the revisions of `puts` after `after`, up to `last`.
    pub(super) async fn add_segment(&self, segment: i64, after: i64, last: i64, puts: Puts) {
        let (stem, time) = (self.stem(segment, after, last), self.time(segment + 1).as_millisecond());
        let (body, size) = puts.body(after, last, time);
        let flags = [self.recipient.is_some().into(), 0];
        let header = [
            b"MUSTERSG\0\0\0\x01",
            &flags[..],
            &[0; 8],
            &size.to_be_bytes(),
            stem.as_bytes(),
        ]
        .concat();
        let mut payload = zstd::encode_all(&[&header[..], &body].concat()[..], 1).unwrap();
        if let Some(recipient) = &self.recipient {
            payload = encrypt(&payload, recipient).await;
        }
        let mut data = [header, payload].concat();
        let checksum = Sha256::of(&data);
        data.extend(&checksum);
        let short = u64::from_be_bytes(*checksum.first_chunk().unwrap());
        self.insert(
            &format!("{CLUSTER}/segments/{stem}-{}-{short:016x}.seg1", data.len()),
            data,
        );
    }

    /// A store with the snapshot of an empty cluster, and these puts in this many segments.
    pub(super) async fn with_puts(etcd: &LocalEtcd, puts: Puts, segments: i64, encrypted: bool) -> Self {
        let store = Self::new(etcd, segments, encrypted).await;
        store.add_snapshot(0, 1);
        let revision = |segment: i64| 1 + puts.count * segment / segments;
        for segment in 0..segments {
            store
                .add_segment(segment, revision(segment), revision(segment + 1), puts)
                .await;
        }
        store
    }

    /// Starts a restore of the end, and returns the file that it will write.
    pub(super) fn fetch(&self) -> (Child, PathBuf) {
        let file = self.world.path("fetched.db");
        _ = std::fs::remove_file(&file);
        let arguments = ["fetch", "--latest-of", CLUSTER, "--until=end", file.to_str().unwrap()];
        (self.world.command(&arguments).spawn().unwrap(), file)
    }
}

impl Puts {
    fn key(self, revision: i64) -> String {
        format!("key/{:08}", (revision - 2) % self.keys)
    }

    fn value(self, revision: i64) -> Vec<u8> {
        let mut value = vec![0; self.bytes];
        StdRng::seed_from_u64(revision.cast_unsigned()).fill_bytes(&mut value[..self.random]);
        value
    }

    /// The revision at which the key of a put was created, and the key's version.
    fn origin(self, revision: i64) -> (i64, i64) {
        (2 + (revision - 2) % self.keys, 1 + (revision - 2) / self.keys)
    }

    /// The body of a segment with one mark, and the size that its header announces.
    fn body(self, after: i64, last: i64, time: i64) -> (Vec<u8>, u64) {
        let count = |count: usize| u32::try_from(count).unwrap().to_be_bytes();
        let mut body = [&after.to_be_bytes()[..], &count((last - after) as usize)].concat();
        let mut size = 64;
        for revision in after + 1..=last {
            let (key, value, (created, version)) = (self.key(revision), self.value(revision), self.origin(revision));
            for field in [
                &time.to_be_bytes()[..],
                // No catch-up, one event, and no deletion.
                &[0, 0, 0, 0, 1, 0],
                &count(key.len()),
                key.as_bytes(),
                &count(value.len()),
                &value,
                &created.to_be_bytes(),
                &version.to_be_bytes(),
                &[0; 8],
            ] {
                body.extend_from_slice(field);
            }
            size += 64 + 96 + key.len() + value.len();
        }
        body.extend([0, 0, 1].map(count).as_flattened());
        body.extend([time, last].map(i64::to_be_bytes).as_flattened());
        (body, size as u64)
    }

    /// Starts etcd from a restored snapshot, and checks the number of keys and a sample of them. Returns etcd's hash of all.
    pub(super) async fn assert_restored(self, file: &std::path::Path) -> u32 {
        let etcd = restore_etcd(file).await;
        let (mut client, last) = (etcd.client(0).await, 1 + self.count);
        let all = etcd_client::GetOptions::new().with_all_keys().with_count_only();
        assert_eq!(client.get("", Some(all)).await.unwrap().count(), self.keys);
        for revision in (last - self.keys + 1..=last).rev().step_by(997) {
            let found = client.get(self.key(revision), None).await.unwrap();
            let pair = &found.kvs()[0];
            assert_eq!((pair.create_revision(), pair.version()), self.origin(revision));
            assert_eq!((pair.mod_revision(), pair.value()), (revision, &*self.value(revision)));
        }
        client.hash_kv(0).await.unwrap().hash()
    }
}

fn stamp(time: Timestamp) -> String {
    time.strftime("%Y%m%dT%H%M%S%3fZ").to_string()
}

async fn encrypt(plain: &[u8], recipient: &str) -> Vec<u8> {
    static PROGRAM: std::sync::LazyLock<PathBuf> = std::sync::LazyLock::new(|| age().join("age"));
    let mut command = Command::new(&*PROGRAM);
    command
        .args(["--recipient", recipient])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    let write = async move { input.write_all(plain).await.unwrap() };
    let output = tokio::join!(write, child.wait_with_output()).1.unwrap();
    assert!(output.status.success());
    output.stdout
}
