//! Writes keys in transactions that succeed only if none of their keys exists.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use etcd_client::{Client, Compare, CompareOp, KvClient, Txn, TxnOp};
use futures::{StreamExt as _, stream};
use muster_etcd::{Failure, within};
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;

use super::selection::Selection;
use crate::output::tell;
use crate::view::usage::escape::escape;

/// etcd's default for `--max-txn-ops`.
const MOST_KEYS: usize = 128;
/// The bytes in a transaction of several keys. A larger one would delay other clients.
const MOST_BYTES: usize = 256 << 10;
/// The transactions in flight, which hide the latency of the API server.
const CONCURRENT: usize = 4;
const TIMEOUT: Duration = Duration::from_secs(60);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// How etcd and gRPC refuse a transaction for its size. A cluster may have lower limits than the default.
const TOO_LARGE: [&str; 3] = ["request is too large", "too many operations", "larger than max"];

/// A key and its value.
type Pair = (Vec<u8>, Vec<u8>);

/// What became of the keys.
#[derive(Debug, Default)]
pub(super) struct Written {
    returned: usize,
    /// A client has created these since the snapshot.
    existing: usize,
    /// The keys that exceed etcd's limit for a request.
    too_large: Vec<Vec<u8>>,
}

impl Written {
    /// # Errors
    /// A key could not be written.
    pub(super) fn conclusion(&self) -> Result<String> {
        let mut text = format!("Keys put back: {}.", self.returned);
        if self.existing > 0 {
            text = format!(
                "{text} Left alone, because a client has just created them: {}.",
                self.existing
            );
        }
        if let Some(key) = self.too_large.first() {
            bail!(
                "{text} Too large for a transaction: {}, such as {}. Raise etcd's --max-request-bytes, and run this command again",
                self.too_large.len(),
                escape(key)
            );
        }
        Ok(format!("\n{text}\n"))
    }
}

/// Writes the keys that return.
///
/// # Errors
/// etcd fails, or a database cannot be read.
pub(super) async fn put_back(client: &Client, selection: Selection) -> Result<Written> {
    let total = selection.returning().count();
    let (sender, mut receiver) = mpsc::channel(1);
    let reader = spawn_blocking(move || send_batches(&selection, &sender));
    let batches = stream::poll_fn(move |context| receiver.poll_recv(context));
    let mut results = batches
        .map(|batch| write(client.kv_client(), batch))
        .buffer_unordered(CONCURRENT);
    let mut all = Written::default();
    let mut shown_at = Instant::now();
    while let Some(result) = results.next().await {
        let written = result.with_context(|| {
            format!(
                "stopped after at least {} of {total} keys. To continue, run this command again",
                all.returned
            )
        })?;
        all.returned += written.returned;
        all.existing += written.existing;
        all.too_large.extend(written.too_large);
        if shown_at.elapsed() >= PROGRESS_INTERVAL {
            shown_at = Instant::now();
            tell(&format!("{} of {total} keys are back", all.returned));
        }
    }
    reader.await??;
    Ok(all)
}

fn send_batches(selection: &Selection, sender: &mpsc::Sender<Vec<Pair>>) -> Result<()> {
    let mut batch = Vec::new();
    let mut bytes = 0;
    // The receiver is gone only if the command is about to exit.
    let send = |batch: Vec<Pair>| {
        if !batch.is_empty() {
            let _ = sender.blocking_send(batch);
        }
    };
    selection.values(|key, value| {
        // The key is in the comparison and in the put.
        let size = 2 * key.len() + value.len();
        if batch.len() == MOST_KEYS || bytes + size > MOST_BYTES {
            send(std::mem::take(&mut batch));
            bytes = 0;
        }
        bytes += size;
        batch.push((key.to_vec(), value));
    })?;
    send(batch);
    Ok(())
}

/// Writes a batch. If one of its keys exists, or it is too large, each half is tried by itself.
async fn write(mut client: KvClient, batch: Vec<Pair>) -> Result<Written, Failure> {
    let mut written = Written::default();
    let mut parts = vec![batch.as_slice()];
    while let Some(part) = parts.pop() {
        let sent = within(TIMEOUT, async { Ok(client.txn(transaction(part)).await?) }).await;
        match (sent, part) {
            (Ok(response), _) if response.succeeded() => written.returned += part.len(),
            (Err(failure), _) if !TOO_LARGE.iter().any(|phrase| failure.says(phrase)) => return Err(failure),
            (Ok(_), [_]) => written.existing += 1,
            (Err(_), [(key, _)]) => written.too_large.push(key.clone()),
            _ => parts.extend(<[_; 2]>::from(part.split_at(part.len() / 2))),
        }
    }
    Ok(written)
}

fn transaction(pairs: &[Pair]) -> Txn {
    let absent = pairs
        .iter()
        .map(|(key, _)| Compare::create_revision(key.clone(), CompareOp::Equal, 0));
    let puts = pairs
        .iter()
        .map(|(key, value)| TxnOp::put(key.clone(), value.clone(), None));
    Txn::new().when(Vec::from_iter(absent)).and_then(Vec::from_iter(puts))
}
