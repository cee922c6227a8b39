//! Sends the same requests to the model and to a real etcd, and compares their files, WAL, memory and alarm: `make space`.

use std::time::Duration;

use anyhow::ensure;
use etcd_client::{Client, Txn, TxnOp};
use muster_test_support::local_etcd::{LocalEtcd, programs};
use muster_test_support::wait::{secs, until};

use super::super::defrag::step::BATCH;
use super::super::room::budget::Retention;
use super::etcd::Cluster;
use super::world::{BASE_MEMORY, MB, MIB};
use crate::etcd::Etcd;
use crate::net::pod_metrics::MetricsPage;
use crate::pod::certificates::Certificates;
use crate::volume::database::largest_run;
use crate::volume::wal;

const VALUE: u64 = 800_000;
const QUOTA: u64 = 128 * MIB;
const TIMEOUT: Duration = secs(30);

struct Pair {
    model: Cluster,
    real: LocalEtcd,
    client: Client,
    agent: Etcd,
    url: String,
}

impl Pair {
    async fn start(snapshot_count: u64) -> Self {
        let flags = [
            format!("--quota-backend-bytes={QUOTA}"),
            format!("--snapshot-count={snapshot_count}"),
            // Each write gets a commit of its own, as in the model.
            "--backend-batch-limit=1".to_owned(),
        ];
        // With so little garbage, the process's memory is close to what it cannot free.
        let real = LocalEtcd::builder(programs())
            .flags(flags.clone())
            .variable("GOGC", "10");
        let (real, agent) = (real.start().await.unwrap(), Etcd::new(Certificates::default()));
        let version = agent.status(&real.url(0), TIMEOUT).await.unwrap().release.minor();
        Self {
            model: Cluster::new(1, QUOTA, Retention::of(&flags, version)),
            client: real.client(0).await,
            url: real.url(0),
            real,
            agent,
        }
    }

    async fn put(&mut self, count: u32, is_new: bool) {
        for number in 0..count {
            self.model.put(0, VALUE, is_new);
            let key = if is_new { number } else { 0 };
            if let Err(error) = self.client.put(key.to_string(), vec![7; VALUE as usize], None).await {
                assert!(error.to_string().contains("space exceeded"), "{error}");
            }
        }
    }

    /// Writes 100 small keys.
    async fn put_small(&mut self, group: u32) {
        let puts = (0..100).map(|key| {
            self.model.put(0, 60, true);
            TxnOp::put(format!("{group}/{key}"), "x", None)
        });
        self.client
            .txn(Txn::new().and_then(Vec::from_iter(puts)))
            .await
            .unwrap();
    }

    async fn metrics(&self) -> MetricsPage {
        let port = self.url.rsplit_once(':').unwrap().1.parse().unwrap();
        MetricsPage::read(&self.url, port, TIMEOUT).await.unwrap()
    }

    /// A compaction that is not physical, like etcd's own.
    async fn compact(&mut self) {
        self.model.compact(self.model.revision);
        let (before, revision) = (self.metrics().await.removed_revisions(), self.real.revision().await);
        self.client.compact(revision, None).await.unwrap();
        let ended = async || {
            let page = self.metrics().await;
            ensure!(page.removed_revisions() > before && !page.last_compaction().running);
            Ok(())
        };
        until("the compaction", TIMEOUT, ended).await.unwrap();
    }

    fn wal_files(&self) -> u64 {
        wal::list(&self.real.data_dir(0)).unwrap().len() as u64
    }

    async fn heap(&self, metric: &str) -> u64 {
        self.metrics().await.sum(metric, "").unwrap() as u64
    }

    async fn agree(&self, when: &str) {
        let real = self.agent.status(&self.url, TIMEOUT).await.unwrap().usage;
        let (model, log) = (self.model.usage(0), &self.model.log);
        let (files, heap) = (self.wal_files(), self.metrics().await.heap());
        let state = format!(
            "{when}: {real:?}, {files} files, heap {heap}; model: {model:?}, {} files, heap {}",
            log.files(),
            log.in_memory
        );
        let is_close = |real: u64, model: u64| real.abs_diff(model) < 12 * MB;
        assert!(
            real.full == model.full && is_close(real.size, model.size) && is_close(real.used, model.used),
            "{state}"
        );
        assert!(files.abs_diff(log.files()) <= 1, "{state}");
        assert!(
            (log.in_memory * 9 / 10..log.in_memory * 5 / 4 + BASE_MEMORY).contains(&heap),
            "{state}"
        );
    }
}

#[tokio::test]
#[ignore = "needs etcd: make space"]
async fn the_model_fills_and_recovers_like_etcd() {
    let mut pair = Pair::start(800).await;
    pair.put(20, true).await;
    pair.put(160, false).await;
    pair.agree("at the quota").await;
    pair.put(200, false).await;
    pair.agree("a full file keeps refused writes out of the log").await;
    pair.compact().await;
    pair.agree("a compaction is not counted").await;
    pair.model.commit(0);
    pair.agent.recount(&pair.url).await.unwrap();
    pair.agree("a recount").await;
    assert_eq!(pair.metrics().await.keys(), 20);
    pair.model.defragment(0);
    pair.agent.defragment(&pair.url).await.unwrap();
    pair.put(400, false).await;
    pair.agree("refused writes reach the log after a defragmentation").await;
    pair.model.alarm = false;
    pair.agent.disarm_nospace(&pair.url).await.unwrap();
    pair.put(50, false).await;
    pair.model.log.purge();
    assert_eq!(pair.model.log.files(), 5);
    let purged = async || {
        ensure!(pair.wal_files() == 5);
        Ok(())
    };
    until("etcd to delete WAL files", secs(90), purged).await.unwrap();
    pair.agree("a Raft snapshot frees the WAL, and no memory").await;
}

#[tokio::test]
#[ignore = "needs etcd: make space"]
async fn a_defragmentation_holds_large_values_in_memory_like_the_model() {
    let mut pair = Pair::start(10_000).await;
    for group in 0..350 {
        pair.put_small(group).await;
    }
    pair.put(140, true).await;
    let batch = largest_run(&pair.real.data_dir(0).join("member/snap/db"), BATCH).unwrap();
    assert!(batch.abs_diff(pair.model.copy_memory() / 2) < 2 * MB, "{batch}");
    let before = pair.heap("go_memstats_heap_alloc_bytes").await;
    pair.agent.defragment(&pair.url).await.unwrap();
    let (grown, model) = (
        pair.heap("go_memstats_heap_sys_bytes").await - before,
        pair.model.copy_memory(),
    );
    assert!(
        grown.abs_diff(model) < model / 3,
        "{grown} bytes, and {model} in the model"
    );
}

#[tokio::test]
#[ignore = "needs etcd: make space"]
async fn the_largest_batch_can_be_measured_while_etcd_writes() {
    let mut pair = Pair::start(10_000).await;
    pair.put(20, true).await;
    let mut readings = Vec::new();
    for group in 0..300 {
        let file = pair.real.data_dir(0).join("member/snap/db");
        let reading = tokio::task::spawn_blocking(move || largest_run(&file, BATCH));
        for part in 0..5 {
            pair.put_small(5 * group + part).await;
        }
        readings.extend(reading.await.unwrap());
    }
    let is_right = |bytes: &u64| bytes.abs_diff(20 * VALUE) < 2 * MB;
    assert!(readings.len() > 250 && readings.iter().all(is_right), "{readings:?}");
}
