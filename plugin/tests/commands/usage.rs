//! Compares `usage` with what etcd itself returns: the keys of a range, and the events of a watch.

use std::collections::BTreeMap;
use std::thread;

use anyhow::{Context as _, Result, anyhow, ensure};
use etcd_client::{DeleteOptions, EventType, GetOptions, KeyValue, WatchOptions};
use serde_json::{Value, json};

use crate::world::World;

/// Bytes of the revision under which etcd stores a record.
const REVISION: usize = 17;
const PREFIXES: [(&[u8], &str); 3] = [
    (b"/usage/hot/", "/usage/hot/"),
    (b"/usage/cold/", "/usage/cold/"),
    (b"/usage/\xff\x1b[2J/", r"/usage/\xff\x1b[2J/"),
];

/// Keys, live bytes, history bytes and writes.
type Counts = [usize; 4];

pub(crate) fn usage(world: &World) -> Result<()> {
    // The test's own runtime is blocked by this function.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let written = thread::scope(|scope| scope.spawn(move || runtime.block_on(write(world))).join());
    let expected = written.map_err(|_| anyhow!("the writer panicked"))??;
    let report = |line: &str| -> Result<Value> {
        let line = format!("usage {line} --prefix /usage/ --depth 1 -o json");
        let words: Vec<_> = line.split(' ').collect();
        Ok(serde_json::from_str(&world.tell(&words)?)?)
    };
    let usage = report("db")?;
    let rows = usage["prefixes"].as_array().context("no prefixes")?;
    let counts = |row: &Value| ["keys", "liveBytes", "historyBytes", "writes"].map(|field| row[field].clone());
    let name = |row: &Value| row["name"].as_str().unwrap_or_default().to_owned();
    let found: BTreeMap<_, _> = rows.iter().map(|row| (name(row), counts(row))).collect();
    ensure!(json!(found) == json!(expected), "{found:?}, but etcd has {expected:?}");
    let largest = &usage["largestKeys"][0];
    ensure!(
        largest["name"] == "/usage/hot/0" && largest["owners"] == json!(["writer"]),
        "{largest}"
    );
    world.tell(&["snapshot", "db", "usage.snapshot"])?;
    let status = world.etcdutl(&["snapshot", "status", "usage.snapshot", "-w", "json"])?;
    let of_file = report("db --file usage.snapshot")?;
    ensure!(
        of_file["prefixes"] == usage["prefixes"]
            && of_file["revision"] == status["revision"]
            && of_file["databaseBytes"] == status["totalSize"],
        "{of_file}, but etcdutl has {status}"
    );
    Ok(())
}

/// Writes keys before and after a compaction, and returns the counts of each prefix according to etcd.
async fn write(world: &World) -> Result<BTreeMap<&'static str, Counts>> {
    let mut client = world.members.client(0).await;
    let key = |prefix: usize, number: usize| [PREFIXES[prefix].0, number.to_string().as_bytes()].concat();
    for number in 0..90 {
        client.put(key(number % 3, number % 20), vec![7; number], None).await?;
    }
    let compacted = world.members.revision().await;
    world.members.compact(compacted).await;
    for number in 0..40 {
        client.put(key(0, 0), vec![7; 9000 + number], None).await?;
    }
    let all = || Some(DeleteOptions::new().with_prefix());
    let deleted = client.delete(key(2, 1), all()).await?.deleted();
    client.put(key(2, 1), "again", None).await?;
    let mut counts = BTreeMap::new();
    for ((prefix, name), writes) in PREFIXES.into_iter().zip([40, 0, deleted as usize + 1]) {
        let range = client.get(prefix, Some(GetOptions::new().with_prefix())).await?;
        let options = WatchOptions::new().with_prefix().with_prev_key();
        let mut watch = client
            .watch(prefix, Some(options.with_start_revision(compacted + 1)))
            .await?;
        let (mut history, mut events) = (0, 0);
        while events < writes {
            for event in watch.message().await?.context("the watch ended")?.events() {
                events += 1;
                history += event.prev_kv().map_or(0, stored);
                if event.event_type() == EventType::Delete {
                    // A tombstone has a mark after its revision, and only the key.
                    history += REVISION + 1 + field(event.kv().context("no key")?.key());
                }
            }
        }
        let live = range.kvs().iter().map(stored).sum();
        counts.insert(name, [range.kvs().len(), live, history, events]);
    }
    Ok(counts)
}

/// Bytes of the record of a put: its revision, and the `KeyValue` as protobuf.
fn stored(pair: &KeyValue) -> usize {
    let numbers = [pair.create_revision(), pair.mod_revision(), pair.version()];
    let numbers: usize = numbers.iter().map(|number| 1 + varint(*number as usize)).sum();
    REVISION + field(pair.key()) + field(pair.value()) + numbers
}

fn field(bytes: &[u8]) -> usize {
    match bytes.len() {
        0 => 0,
        length => 1 + varint(length) + length,
    }
}

fn varint(number: usize) -> usize {
    number.ilog2() as usize / 7 + 1
}
