//! The liveness probe of the etcd container.
//!
//! etcd does not respond during defragmentation, which takes minutes for a large database. If the kubelet killed it,
//! the work would have to start over. So an unresponsive etcd counts as alive while its temporary copy of the database
//! keeps changing.
//!
//! ```text
//!   db.tmp.123 is created ──▶ grows ──▶ replaces db ──▶ is read ──▶ etcd responds
//! ```

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use muster_api::protocol::names::METRICS_PORT;
use muster_http::{Answer, StatusCode};
use tokio::sync::{Notify, watch};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

use super::readiness::{Readiness, is_healthy};
use crate::volume::copies::{Copies, copies};

/// The polling intervals for a healthy etcd if the kubelet does not probe, and for an unresponsive etcd.
const MAX_INTERVAL: Duration = Duration::from_secs(15);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The polling interval while etcd starts.
const STARTUP_INTERVAL: Duration = Duration::from_millis(100);
/// The timeout of `/livez`. The check reads the store, and a disk can be slow for a while.
const CHECK_TIMEOUT: Duration = Duration::from_secs(15);
/// How long etcd counts as alive after a successful check. This exceeds the gap between two slow responses. The kubelet
/// then probes 6 more times, 10 s apart.
const UNRESPONSIVE_TIMEOUT: Duration = Duration::from_secs(45);
/// How long the copy may stay unchanged before defragmentation is considered stalled. etcd syncs the copy every 10,000
/// keys, and finally reads all of it from disk. This allows for 8 GB, etcd's recommended maximum, at 30 MB/s.
const STALL_TIMEOUT: Duration = Duration::from_secs(300);
/// The evidence that the running etcd is alive.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct Liveness {
    /// The time of the last successful check.
    answered: Option<Instant>,
    /// The copies as last seen since etcd stopped responding.
    copies: Copies,
    /// When the copies last changed.
    worked: Option<Instant>,
}

impl Liveness {
    /// Records a check: `None` if it succeeded, or else the current copies.
    fn note(&mut self, silent_with: Option<Copies>, now: Instant) {
        match silent_with {
            None => {
                *self = Self {
                    answered: Some(now),
                    ..Self::default()
                }
            }
            // A copy that disappears is progress too: etcd has renamed it and is about to read it.
            Some(copies) if copies != self.copies => (self.copies, self.worked) = (copies, Some(now)),
            Some(_) => {}
        }
    }

    /// Whether etcd has responded or made progress recently.
    fn is_alive(&self, now: Instant) -> bool {
        let within = |at: Option<Instant>, time| at.is_some_and(|at| now.duration_since(at) < time);
        within(self.answered, UNRESPONSIVE_TIMEOUT) || within(self.worked, STALL_TIMEOUT)
    }

    /// True once a check has succeeded.
    pub(super) fn has_started(&self) -> bool {
        self.answered.is_some()
    }

    /// The response to the startup probe, if the pod has one.
    pub(super) fn answer_start(&self) -> Answer {
        match self.has_started() {
            true => Answer::text(StatusCode::OK, "ok\n"),
            false => Answer::text(StatusCode::SERVICE_UNAVAILABLE, "etcd has not started yet\n"),
        }
    }

    /// The response to the liveness probe. `runs` is true if etcd is running.
    pub(super) fn answer(&self, runs: bool, now: Instant) -> Answer {
        let why = match runs {
            // A joining member may wait days for an unhealthy cluster.
            _ if !self.has_started() => return Answer::text(StatusCode::OK, "etcd has not started yet\n"),
            true if self.is_alive(now) => return Answer::text(StatusCode::OK, "ok\n"),
            true => "etcd is not responding and is not being defragmented",
            false => "etcd is not running",
        };
        Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n"))
    }
}

/// Keeps `life` up to date until dropped. The restart of a sick member counts as a first start, however long a hung disk delays
/// it: a container restart would only add the kubelet's backoff.
pub(super) async fn watch(mut etcd: watch::Receiver<Readiness>, life: &watch::Sender<Liveness>, probed: &Notify) {
    while etcd.wait_for(|now| !now.restarting).await.is_ok() {
        tokio::select! {
            () = check(etcd.clone(), life, probed) => return,
            _ = etcd.wait_for(|now| now.restarting) => drop(life.send_replace(Liveness::default())),
        }
    }
}

/// Checks etcd after each liveness probe, and tracks its copies while it is unresponsive.
async fn check(mut etcd: watch::Receiver<Readiness>, life: &watch::Sender<Liveness>, probed: &Notify) {
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, METRICS_PORT));
    let mut kept = None;
    while let Ok(run) = etcd
        .wait_for(|now| now.runs.is_some())
        .await
        .map(|now| now.runs.clone())
    {
        let answers = is_healthy(address, "/livez", CHECK_TIMEOUT, &mut kept).await;
        let written = match run.filter(|_| !answers) {
            Some((_, data_dir)) => Some(spawn_blocking(move || copies(&data_dir)).await.unwrap_or_default()),
            None => None,
        };
        life.send_modify(|life| life.note(written, Instant::now()));
        match answers {
            true => _ = timeout(MAX_INTERVAL, probed.notified()).await,
            false if life.borrow().has_started() => sleep(RETRY_INTERVAL).await,
            false => sleep(STARTUP_INTERVAL).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MOMENT: Duration = Duration::from_secs(1);

    fn copy(size: u64) -> Option<Copies> {
        Some(vec![("db.tmp.1".into(), size, None)])
    }

    /// The state after a successful check, and the time of that check.
    fn healthy() -> (Liveness, Instant) {
        let (mut life, now) = (Liveness::default(), Instant::now());
        assert!(!life.is_alive(now));
        life.note(None, now);
        (life, now)
    }

    #[test]
    fn a_container_whose_etcd_has_yet_to_start_is_alive_however_long_that_takes() {
        let (mut life, now) = (Liveness::default(), Instant::now());
        life.note(Some(vec![]), now);
        for runs in [false, true] {
            assert_eq!(life.answer(runs, now + 10 * STALL_TIMEOUT).status, StatusCode::OK);
        }
    }

    #[test]
    fn an_unresponsive_etcd_fails_liveness_unless_it_defragments() {
        let (mut life, now) = healthy();
        let late = now + UNRESPONSIVE_TIMEOUT;
        life.note(Some(vec![]), late - MOMENT);
        assert!(life.is_alive(late - MOMENT) && !life.is_alive(late));
        life.note(None, late);
        let status = |runs| life.answer(runs, late).status;
        assert_eq!(
            (status(true), status(false)),
            (StatusCode::OK, StatusCode::SERVICE_UNAVAILABLE)
        );
    }

    #[test]
    fn an_unresponsive_etcd_is_alive_while_defragmentation_progresses() {
        let (mut life, mut now) = healthy();
        for size in 1..100 {
            now += STALL_TIMEOUT - MOMENT;
            assert!(size == 1 || life.is_alive(now), "{size}");
            life.note(copy(size), now);
        }
        now += STALL_TIMEOUT - MOMENT;
        life.note(Some(vec![]), now);
        now += STALL_TIMEOUT - MOMENT;
        life.note(Some(vec![]), now);
        assert!(life.is_alive(now) && !life.is_alive(now + MOMENT));
    }

    #[test]
    fn a_stale_copy_does_not_keep_etcd_alive() {
        let (mut life, now) = healthy();
        for seconds in 0..STALL_TIMEOUT.as_secs() {
            life.note(copy(7), now + Duration::from_secs(seconds));
        }
        assert!(!life.is_alive(now + STALL_TIMEOUT));
    }

    #[test]
    fn a_write_to_the_copy_is_detected() {
        let data_dir = tempfile::tempdir().unwrap();
        assert_eq!(copies(data_dir.path()), vec![]);
        let folder = data_dir.path().join("member/snap");
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("db"), "data").unwrap();
        assert_eq!(copies(data_dir.path()), vec![]);
        std::fs::write(folder.join("db.tmp.2718"), "1").unwrap();
        let begun = copies(data_dir.path());
        assert_eq!((begun.len(), &begun), (1, &copies(data_dir.path())));
        std::fs::write(folder.join("db.tmp.2718"), "12").unwrap();
        assert_ne!(copies(data_dir.path()), begun);
    }
}
