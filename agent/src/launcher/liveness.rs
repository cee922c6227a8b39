//! The liveness of etcd's container, for the kubelet.
//!
//! An etcd that defragments its database answers nobody until it is done, for minutes if the database is large. The kubelet
//! must not end it for that: the work would be lost, and begin anew. So a silent etcd counts as alive as long as the copy
//! gets on that it writes.
//!
//! ```text
//!   db.tmp.123 beside db ──▶ grows ──▶ takes the place of db ──▶ is read ──▶ etcd answers
//! ```

use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::{Duration, SystemTime};

use muster_api::protocol::names::METRICS_PORT;
use muster_http::{Answer, StatusCode};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

use super::readiness::{Readiness, says_ok};

/// Time for which an answer of etcd counts if the kubelet does not ask, and interval at which one is asked that is silent.
const ASK_LATE: Duration = Duration::from_secs(15);
const ASK_SOON: Duration = Duration::from_secs(1);
/// The same of one that starts.
const ASK_AT_ONCE: Duration = Duration::from_millis(100);
/// Time that etcd gets to answer; it reads the store, and a disk may be slow for a while.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(15);
/// Silence for which an etcd is alive in any case: longer than from one slow answer to the next. The kubelet then asks six more
/// times, ten seconds apart.
const SILENCE: Duration = Duration::from_secs(45);
/// Time without a change of the copy after which etcd does not work on it any more. etcd syncs it after 10,000 keys each, and
/// in the end reads it from the disk as a whole: 8 GB, the largest database that it recommends, at 30 MB/s.
const STANDSTILL: Duration = Duration::from_secs(300);
/// The copy's name begins so in all releases of etcd; the rest is random.
const COPY: &str = "db.tmp";

/// The copies beside a database, with their sizes and the times of their last changes. These are compared with each other
/// only, and with no clock.
type Copies = Vec<(OsString, u64, Option<SystemTime>)>;

/// The signs of life of the etcd that runs.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct SignsOfLife {
    /// The time of its last answer.
    answered: Option<Instant>,
    /// The copies, as seen last during the present silence.
    copies: Copies,
    /// The last time at which they were others than before.
    worked: Option<Instant>,
}

impl SignsOfLife {
    /// Notes an answer, or the copies that an etcd without an answer has.
    fn note(&mut self, silent_with: Option<Copies>, now: Instant) {
        match silent_with {
            None => {
                *self = Self {
                    answered: Some(now),
                    ..Self::default()
                }
            }
            // The end of a copy is a change, too: etcd is then about to read it.
            Some(copies) if copies != self.copies => (self.copies, self.worked) = (copies, Some(now)),
            Some(_) => {}
        }
    }

    /// True if the last sign is not too long ago.
    fn last(&self, now: Instant) -> bool {
        let within = |at: Option<Instant>, time| at.is_some_and(|at| now.duration_since(at) < time);
        within(self.answered, SILENCE) || within(self.worked, STANDSTILL)
    }

    /// True once etcd has answered.
    pub(super) fn has_started(&self) -> bool {
        self.answered.is_some()
    }

    /// Answers the startup probe of a pod that has one.
    pub(super) fn answer_start(&self) -> Answer {
        match self.has_started() {
            true => Answer::text(StatusCode::OK, "ok\n"),
            false => Answer::text(StatusCode::SERVICE_UNAVAILABLE, "etcd has not started yet\n"),
        }
    }

    /// Answers the kubelet; `runs` is true if etcd does.
    pub(super) fn answer(&self, runs: bool, now: Instant) -> Answer {
        let why = match runs {
            // A joiner may wait for a sick cluster for days.
            _ if !self.has_started() => return Answer::text(StatusCode::OK, "etcd has not started yet\n"),
            true if self.last(now) => return Answer::text(StatusCode::OK, "ok\n"),
            true => "etcd is not responding and is not being defragmented",
            false => "etcd is not running",
        };
        Answer::text(StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n"))
    }
}

/// Asks etcd whenever the kubelet has asked, and looks at its copies while it is silent, for as long as this is polled.
pub(super) async fn watch(mut etcd: watch::Receiver<Readiness>, life: &watch::Sender<SignsOfLife>, probed: &Notify) {
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, METRICS_PORT));
    let mut kept = None;
    while let Ok(run) = etcd
        .wait_for(|now| now.runs.is_some())
        .await
        .map(|now| now.runs.clone())
    {
        let answers = says_ok(address, "/livez", ANSWER_TIMEOUT, &mut kept).await;
        let written = run.as_deref().filter(|_| !answers).map(copies);
        life.send_modify(|life| life.note(written, Instant::now()));
        match answers {
            true => _ = timeout(ASK_LATE, probed.notified()).await,
            false if life.borrow().has_started() => sleep(ASK_SOON).await,
            false => sleep(ASK_AT_ONCE).await,
        }
    }
}

/// Looks for copies in a data directory; what cannot be read is none.
fn copies(data_dir: &Path) -> Copies {
    let entries = std::fs::read_dir(data_dir.join("member/snap")).into_iter().flatten();
    let copies = entries.flatten().filter_map(|entry| {
        let name = entry.file_name();
        let found = entry.metadata().ok()?;
        let is_copy = name.as_encoded_bytes().starts_with(COPY.as_bytes());
        is_copy.then(|| (name, found.len(), found.modified().ok()))
    });
    let mut copies: Copies = copies.collect();
    copies.sort();
    copies
}

#[cfg(test)]
mod tests {
    use super::*;

    const MOMENT: Duration = Duration::from_secs(1);

    fn copy(size: u64) -> Option<Copies> {
        Some(vec![("db.tmp.1".into(), size, None)])
    }

    /// An etcd that has answered, and the time then.
    fn healthy() -> (SignsOfLife, Instant) {
        let (mut life, now) = (SignsOfLife::default(), Instant::now());
        assert!(!life.last(now));
        life.note(None, now);
        (life, now)
    }

    #[test]
    fn a_container_whose_etcd_has_yet_to_start_is_alive_however_long_that_takes() {
        let (mut life, now) = (SignsOfLife::default(), Instant::now());
        life.note(Some(vec![]), now);
        for runs in [false, true] {
            assert_eq!(life.answer(runs, now + 10 * STANDSTILL).status, StatusCode::OK);
        }
    }

    #[test]
    fn an_etcd_that_is_silent_without_a_copy_is_dead_after_a_while() {
        let (mut life, now) = healthy();
        let late = now + SILENCE;
        life.note(Some(vec![]), late - MOMENT);
        assert!(life.last(late - MOMENT) && !life.last(late));
        life.note(None, late);
        let status = |runs| life.answer(runs, late).status;
        assert_eq!(
            (status(true), status(false)),
            (StatusCode::OK, StatusCode::SERVICE_UNAVAILABLE)
        );
    }

    #[test]
    fn a_silent_etcd_is_alive_while_its_copy_grows_and_takes_the_place_of_the_database() {
        let (mut life, mut now) = healthy();
        for size in 1..100 {
            now += STANDSTILL - MOMENT;
            assert!(size == 1 || life.last(now), "{size}");
            life.note(copy(size), now);
        }
        now += STANDSTILL - MOMENT;
        life.note(Some(vec![]), now);
        now += STANDSTILL - MOMENT;
        life.note(Some(vec![]), now);
        assert!(life.last(now) && !life.last(now + MOMENT));
    }

    #[test]
    fn a_copy_that_was_left_behind_keeps_no_dead_etcd_alive() {
        let (mut life, now) = healthy();
        for seconds in 0..STANDSTILL.as_secs() {
            life.note(copy(7), now + Duration::from_secs(seconds));
        }
        assert!(!life.last(now + STANDSTILL));
    }

    #[test]
    fn a_copy_is_another_one_once_something_was_written() {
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
