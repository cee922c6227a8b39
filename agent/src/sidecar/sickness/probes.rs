//! The tasks that probe the local etcd and its volume.

use std::sync::Arc;
use std::time::Duration;

use muster_api::protocol::names::{METRICS_PORT, READINESS_PORT};
use muster_membership::busy::{Process, Vitals};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use super::{Sickness, backoff};
use crate::net::http_get::http_get;
use crate::net::linearizable_read::serves;
use crate::net::secure_get::ConnectionPool;
use crate::socket::protocol::PROCESS_PATH;
use crate::volume::copies::copy_bytes;
use crate::volume::{VolumeError, probe};

/// The intervals between reads, and between writes while etcd serves.
const READ_INTERVAL: Duration = Duration::from_secs(1);
const WRITE_INTERVAL: Duration = Duration::from_secs(5);
/// How long a read may be pending before etcd and the disk are examined.
const PATIENCE: Duration = Duration::from_millis(750);
/// The interval between examinations of an etcd that has not served yet.
const STARTING_INTERVAL: Duration = Duration::from_secs(5);
/// The timeout for each part of that examination.
const VITALS_TIMEOUT: Duration = Duration::from_secs(1);

/// Keeps reading from etcd.
pub(super) async fn read(shared: Arc<Sickness>) {
    let Sickness { ctx, signs, .. } = &*shared;
    let (connections, address) = (ConnectionPool::default(), ctx.local_host(METRICS_PORT));
    while signs.subscribe().wait_for(|it| it.has_started).await.is_ok() {
        let mut since = ctx.now();
        signs.send_modify(|it| since = *it.unserved_since.get_or_insert(since));
        let within = signs.borrow().read_timeout();
        if serves(&connections, &address, within).await {
            signs.send_modify(|it| it.unserved_since = None);
            sleep(READ_INTERVAL).await;
        } else {
            sleep(backoff(ctx.now().since(since)).min(READ_INTERVAL)).await;
        }
    }
}

/// Waits until a read has been pending for too long, and returns for how long.
async fn trouble(Sickness { ctx, signs, .. }: &Sickness) -> Duration {
    let mut signs = signs.subscribe();
    loop {
        let pending = signs.wait_for(|it| it.has_started && it.unserved_since.is_some());
        let since = pending.await.ok().and_then(|it| it.unserved_since);
        let waited = since.map_or(Duration::ZERO, |since| ctx.now().since(since));
        if waited >= PATIENCE {
            return waited;
        }
        _ = timeout(PATIENCE - waited, signs.changed()).await;
    }
}

/// Waits until etcd has spent another interval starting, or catching up as a learner.
async fn slow_start(Sickness { signs, .. }: &Sickness) {
    let mut signs = signs.subscribe();
    loop {
        _ = signs.wait_for(|signs| signs.is_running && !signs.has_started).await;
        let is_over = signs.wait_for(|signs| !signs.is_running || signs.has_started);
        if timeout(STARTING_INTERVAL, is_over).await.is_err() {
            return;
        }
    }
}

/// Reads what etcd is doing whenever it does not serve.
pub(super) async fn examine(shared: Arc<Sickness>) {
    let Sickness { ctx, signs, .. } = &*shared;
    loop {
        let waited = tokio::select! {
            waited = trouble(&shared) => waited,
            () = slow_start(&shared) => STARTING_INTERVAL,
        };
        let at = ctx.now();
        // This comes first, because the scrape makes etcd run.
        let response = http_get(&ctx.local_host(READINESS_PORT), PROCESS_PATH, VITALS_TIMEOUT).await;
        let fields = response.ok().and_then(|it| serde_json::from_slice(it.body()).ok());
        let process = fields.map(|(is_active, page_reads)| Process { is_active, page_reads });
        let page = ctx.etcd_metrics(VITALS_TIMEOUT).await;
        let counters = page.ok().map(|page| page.progress());
        tracing::debug!(?waited, ?process, ?counters, "etcd does not serve");
        signs.send_modify(|it| {
            it.vitals = Some(Vitals {
                at,
                counters,
                process,
                copy_bytes: it.disk.copy_bytes,
            })
        });
        sleep(backoff(waited).clamp(PATIENCE, READ_INTERVAL)).await;
    }
}

/// Keeps writing to the volume, and more often while etcd does not serve.
pub(super) async fn write(shared: Arc<Sickness>) {
    while shared.role.subscribe().wait_for(|it| it.owns_volume).await.is_ok() {
        let on_thread = shared.clone();
        _ = spawn_blocking(move || write_once(&on_thread)).await;
        sleep(READ_INTERVAL).await;
        _ = timeout(WRITE_INTERVAL - READ_INTERVAL, trouble(&shared)).await;
    }
}

/// The thread records both times itself, so that its wait for a CPU is not blamed on the disk.
fn write_once(Sickness { ctx, signs, .. }: &Sickness) {
    signs.send_modify(|it| it.disk.pending_since = Some(ctx.now()));
    let copied = copy_bytes(&ctx.config.data_dir());
    signs.send_modify(|it| it.disk.copy_bytes = copied);
    let error = probe::write(&ctx.config.volume).err();
    let failure = error
        .filter(|it| matches!(it, VolumeError::Broken { .. }))
        .map(|it| it.to_string());
    signs.send_modify(|it| (it.disk.pending_since, it.disk.failure) = (None, failure));
}
