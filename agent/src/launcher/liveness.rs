//! The liveness probe of the etcd container.
//!
//! etcd does not respond while it defragments or loads a snapshot, which takes minutes for a large database. If the kubelet killed
//! it, the work would have to start over. So an unresponsive etcd counts as alive while it is [busy](muster_membership::busy).

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use muster_api::protocol::names::METRICS_PORT;
use muster_http::{Answer, StatusCode};
use muster_membership::Time;
use muster_membership::busy::{Meter, Vitals};
use rustix::process::Pid;
use tokio::sync::{Notify, watch};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

use super::readiness::{Readiness, is_healthy};
use super::threads;
use crate::net::pod_metrics::MetricsPage;
use crate::volume::copies::copy_bytes;

/// The polling intervals for a healthy etcd if the kubelet does not probe, and for an unresponsive etcd.
const MAX_INTERVAL: Duration = Duration::from_secs(15);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The polling interval while etcd starts.
const STARTUP_INTERVAL: Duration = Duration::from_millis(100);
/// The timeout of `/livez`. The check reads the store, and a disk can be slow for a while.
const CHECK_TIMEOUT: Duration = Duration::from_secs(15);
/// How long etcd counts as alive after a successful check or a sign of progress. This exceeds the gap between two slow
/// readings. The kubelet then probes 6 more times, 10 s apart.
const UNRESPONSIVE_TIMEOUT: Duration = Duration::from_secs(45);

/// The evidence that the running etcd is alive.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct Liveness {
    /// The time of the last successful check.
    answered: Option<Instant>,
    /// The readings since then, on a clock that starts with that check.
    meter: Meter,
}

impl Liveness {
    fn answered_at(now: Instant) -> Self {
        Self {
            answered: Some(now),
            meter: Meter::default(),
        }
    }

    /// The time on the meter's clock; `None` until etcd has started.
    fn clock(&self, now: Instant) -> Option<Time> {
        Some(Time(0).after(now.duration_since(self.answered?)))
    }

    /// Whether etcd has responded recently, or is busy.
    fn is_alive(&self, now: Instant) -> bool {
        let Some(now) = self.clock(now) else { return false };
        let last_sign = self.meter.progress(now).map_or(Time(0), |(at, _)| at);
        now.since(last_sign) < UNRESPONSIVE_TIMEOUT || self.meter.is_active(now)
    }

    /// True once a check has succeeded.
    pub(super) fn has_started(&self) -> bool {
        self.answered.is_some()
    }

    /// The response to the startup probe, if the pod has one.
    pub(super) fn answer_start(&self) -> Answer {
        if self.has_started() {
            Answer::text(StatusCode::OK, "ok\n")
        } else {
            Answer::text(StatusCode::SERVICE_UNAVAILABLE, "etcd has not started yet\n")
        }
    }

    /// The response to the liveness probe. `runs` is true if etcd is running.
    pub(super) fn answer(&self, runs: bool, now: Instant) -> Answer {
        // A joining member may wait days for an unhealthy cluster.
        if !self.has_started() {
            return Answer::text(StatusCode::OK, "etcd has not started yet\n");
        }
        if runs && self.is_alive(now) {
            return Answer::text(StatusCode::OK, "ok\n");
        }
        let why = if runs {
            "etcd is not responding and makes no progress"
        } else {
            "etcd is not running"
        };
        Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n"))
    }
}

/// Keeps `life` up to date until dropped. A restart by the agent counts as a first start, however long a hung disk delays
/// it: a container restart would only add the kubelet's backoff.
pub(super) async fn watch(mut etcd: watch::Receiver<Readiness>, life: &watch::Sender<Liveness>, probed: &Notify) {
    while etcd.wait_for(|now| !now.restarting).await.is_ok() {
        tokio::select! {
            () = check(etcd.clone(), life, probed) => return,
            _ = etcd.wait_for(|now| now.restarting) => drop(life.send_replace(Liveness::default())),
        }
    }
}

/// Checks etcd after each liveness probe, and reads its progress while it is unresponsive.
async fn check(mut etcd: watch::Receiver<Readiness>, life: &watch::Sender<Liveness>, probed: &Notify) {
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, METRICS_PORT));
    let mut kept = None;
    while let Ok(run) = etcd
        .wait_for(|now| now.runs.is_some())
        .await
        .map(|now| now.runs.clone())
    {
        if is_healthy(address, "/livez", CHECK_TIMEOUT, &mut kept).await {
            life.send_replace(Liveness::answered_at(Instant::now()));
            _ = timeout(MAX_INTERVAL, probed.notified()).await;
            continue;
        }
        let at = life.borrow().clock(Instant::now());
        if let (Some(at), Some((pid, data_dir))) = (at, run) {
            let vitals = examine(address, pid, data_dir, at).await;
            life.send_modify(|life| life.meter.note(vitals));
            sleep(RETRY_INTERVAL).await;
        } else {
            sleep(STARTUP_INTERVAL).await;
        }
    }
}

async fn examine(metrics: SocketAddr, pid: Pid, data_dir: PathBuf, at: Time) -> Vitals {
    // This comes first, because the scrape makes etcd run.
    let process = threads::examine(pid).await;
    let page = MetricsPage::at(&metrics.to_string(), CHECK_TIMEOUT).await;
    Vitals {
        at,
        counters: page.ok().map(|page| page.progress()),
        process: Some(process),
        copy_bytes: spawn_blocking(move || copy_bytes(&data_dir)).await.ok().flatten(),
    }
}

#[cfg(test)]
mod tests {
    use muster_membership::busy::Process;

    use super::*;

    /// The first second of an hour in which the probe fails, if etcd has answered only at its start.
    fn fails_at(metrics: &str, is_active: bool, copy_bytes: fn(u64) -> Option<u64>) -> Option<u64> {
        let start = Instant::now();
        let mut life = Liveness::answered_at(start);
        (0..3_600).find(|second| {
            life.meter.note(Vitals {
                at: Time(second * 1_000),
                counters: Some(MetricsPage::from(metrics).progress()),
                process: Some(Process {
                    is_active,
                    page_reads: 0,
                }),
                copy_bytes: copy_bytes(*second),
            });
            life.answer(true, start + Duration::from_secs(*second)).status != StatusCode::OK
        })
    }

    #[test]
    fn a_container_without_etcd_is_alive_only_until_the_first_start() {
        let now = Instant::now();
        for runs in [false, true] {
            assert_eq!(
                Liveness::default()
                    .answer(runs, now + 100 * UNRESPONSIVE_TIMEOUT)
                    .status,
                StatusCode::OK
            );
        }
        assert_eq!(
            Liveness::answered_at(now).answer(false, now).status,
            StatusCode::SERVICE_UNAVAILABLE
        );
    }

    #[test]
    fn an_unresponsive_etcd_without_progress_fails_liveness() {
        assert_eq!(fails_at("", false, |_| None), Some(45));
        assert_eq!(fails_at("", true, |_| None), Some(300));
    }

    #[test]
    fn an_unresponsive_etcd_is_alive_while_defragmentation_progresses() {
        let metrics = "etcd_disk_defrag_inflight 1";
        assert_eq!(fails_at(metrics, false, |second| Some(second / 299)), None);
        assert_eq!(fails_at(metrics, true, |_| Some(7)), Some(300));
        // etcd renames the copy, and then reads it.
        assert_eq!(
            fails_at(metrics, false, |second| (second < 200).then_some(7)),
            Some(500)
        );
    }

    #[test]
    fn an_unresponsive_etcd_is_alive_while_it_works_on_a_snapshot() {
        let metrics = "etcd_server_snapshot_apply_in_progress_total 1";
        assert_eq!(fails_at(metrics, true, |_| None), None);
        assert_eq!(fails_at(metrics, false, |_| None), Some(300));
    }

    #[test]
    fn a_write_to_the_copy_is_detected() {
        let data_dir = tempfile::tempdir().unwrap();
        assert_eq!(copy_bytes(data_dir.path()), None);
        let folder = data_dir.path().join("member/snap");
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("db"), "data").unwrap();
        assert_eq!(copy_bytes(data_dir.path()), None);
        std::fs::write(folder.join("db.tmp.2718"), "12").unwrap();
        assert_eq!(copy_bytes(data_dir.path()), Some(2));
    }
}
