//! One real etcd on loopback with a record of its history, and etcd's tools.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use etcd_client::{Client, CompactionOptions, EventType, GetOptions, WatchOptions};
use muster_replay::{Checkpoint, Event, Replay};
use muster_test_support::local_etcd::{LocalEtcd, programs};
use prost::Message as _;
use tempfile::NamedTempFile;

const PATIENCE: Duration = Duration::from_secs(60);

/// `mvccpb.KeyValue`.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct KeyValue {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
    #[prost(int64, tag = "2")]
    create_revision: i64,
    #[prost(int64, tag = "3")]
    mod_revision: i64,
    #[prost(int64, tag = "4")]
    version: i64,
    #[prost(bytes = "vec", tag = "5")]
    value: Vec<u8>,
    #[prost(int64, tag = "6")]
    pub(crate) lease: i64,
}

impl From<&etcd_client::KeyValue> for KeyValue {
    fn from(pair: &etcd_client::KeyValue) -> Self {
        Self {
            key: pair.key().to_vec(),
            create_revision: pair.create_revision(),
            mod_revision: pair.mod_revision(),
            version: pair.version(),
            value: pair.value().to_vec(),
            lease: pair.lease(),
        }
    }
}

pub(crate) fn program(name: &str) -> PathBuf {
    programs().join(name)
}

/// Runs a program that has to succeed, and returns its output.
pub(crate) fn run(program: impl AsRef<OsStr>, arguments: &str, file: &Path) -> String {
    let mut command = Command::new(program);
    let output = command.env_clear().args(arguments.split(' ')).arg(file).output();
    let output = output.unwrap();
    assert!(output.status.success(), "{arguments}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// True if etcd has this minor version, such as `3.5`.
pub(crate) fn is_version(minor: &str) -> bool {
    run(program("etcd"), "--log-level=error", Path::new("--version")).contains(&format!("etcd Version: {minor}."))
}

pub(crate) struct Server {
    _etcd: LocalEtcd,
    pub(crate) url: String,
    pub(crate) client: Client,
    /// The events of each revision: the encoded `KeyValue` of a put, or the key of a deletion.
    history: BTreeMap<i64, Vec<(EventType, Vec<u8>)>>,
    /// The revision up to which `history` is complete.
    recorded: i64,
}

impl Server {
    /// Starts an empty etcd, or one from a snapshot that `etcdutl` restores with further flags.
    pub(crate) async fn start(snapshot: Option<(&Path, &str)>) -> Self {
        // Small batches make a compaction last long enough for a snapshot in its middle.
        let prefix = if is_version("3.5") { "experimental-" } else { "" };
        let mut etcd = LocalEtcd::builder(programs())
            .heartbeat(20)
            .flags([format!("--{prefix}compaction-batch-limit=8")]);
        if let Some((snapshot, flags)) = snapshot {
            etcd = etcd.snapshot(snapshot, &flags.split_whitespace().collect::<Vec<_>>());
        }
        let etcd = etcd.start().await.unwrap();
        let mut client = etcd.client(0).await;
        // With authentication on, etcd refuses the read, and nothing is recorded.
        let recorded = client
            .get("k", None)
            .await
            .map_or(0, |answer| answer.header().unwrap().revision());
        Self {
            url: etcd.url(0),
            _etcd: etcd,
            client,
            history: BTreeMap::new(),
            recorded,
        }
    }

    pub(crate) async fn revision(&mut self) -> i64 {
        let answer = self.client.get("absent", None).await.unwrap();
        answer.header().unwrap().revision()
    }

    pub(crate) fn etcdctl(&self, arguments: &str, last: impl AsRef<Path>) -> String {
        let arguments = format!("--endpoints={} {arguments}", self.url);
        run(program("etcdctl"), &arguments, last.as_ref())
    }

    pub(crate) fn snapshot(&self) -> NamedTempFile {
        let file = NamedTempFile::new().unwrap();
        self.etcdctl("snapshot save", &file);
        file
    }

    pub(crate) async fn pairs(&mut self) -> Vec<KeyValue> {
        let mut client = self.client.kv_client().max_decoding_message_size(usize::MAX);
        let answer = client.get("", Some(GetOptions::new().with_all_keys())).await.unwrap();
        answer.kvs().iter().map(KeyValue::from).collect()
    }

    /// Adds the latest revisions to the history, and returns the last one.
    pub(crate) async fn record(&mut self) -> i64 {
        let last = self.revision().await;
        let options = WatchOptions::new().with_all_keys();
        let mut client = self.client.watch_client().max_decoding_message_size(usize::MAX);
        let watch = client.watch("", Some(options.with_start_revision(self.recorded + 1)));
        let mut watch = watch.await.unwrap();
        while self.recorded < last {
            let answer = tokio::time::timeout(PATIENCE, watch.message()).await;
            for event in answer.unwrap().unwrap().unwrap().events() {
                let pair = KeyValue::from(event.kv().unwrap());
                self.recorded = pair.mod_revision;
                let bytes = match event.event_type() {
                    EventType::Put => pair.encode_to_vec(),
                    EventType::Delete => pair.key,
                };
                let events = self.history.entry(self.recorded).or_default();
                events.push((event.event_type(), bytes));
            }
        }
        last
    }

    /// `HashKV`; 0 stands for the last revision.
    pub(crate) async fn hash(&mut self, revision: i64) -> Option<Checkpoint> {
        let answer = self.client.hash_kv(revision).await.ok()?;
        let last = answer.header().unwrap().revision();
        Some(Checkpoint {
            hash: answer.hash(),
            revision: if revision == 0 { last } else { revision },
            compact_revision: answer.compact_version(),
        })
    }

    /// Compacts, and returns the hash that etcd has stored for that compaction.
    pub(crate) async fn compact(&mut self, revision: i64) -> Checkpoint {
        let physical = CompactionOptions::new().with_physical();
        self.client.compact(revision, Some(physical)).await.unwrap();
        self.stored_hash(revision).await
    }

    /// Waits for the hash of the compaction at `revision`.
    pub(crate) async fn stored_hash(&mut self, revision: i64) -> Checkpoint {
        let deadline = Instant::now() + PATIENCE;
        loop {
            if let Some(stored) = self
                .hash(revision)
                .await
                .filter(|hash| hash.compact_revision < revision)
            {
                return stored;
            }
            assert!(Instant::now() < deadline, "etcd stored no hash for revision {revision}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Applies the history to `base`, up to `target`.
    pub(crate) fn replay(&self, base: &NamedTempFile, target: i64) -> Replay {
        let mut replay = Replay::open(base.path(), &std::env::temp_dir()).unwrap();
        for revision in replay.revision() + 1..=target {
            let events = self.history[&revision].iter().map(|(kind, bytes)| match kind {
                EventType::Put => Event::Put(bytes),
                EventType::Delete => Event::Delete(bytes),
            });
            replay.apply(revision, events).unwrap();
        }
        replay
    }
}
