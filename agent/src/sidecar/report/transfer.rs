//! The progress of a learner that receives the database, for the seat's message. etcd serves no requests meanwhile,
//! which lasts minutes if the database is large.

use crate::sidecar::member::LocalMember;

use std::path::Path;
use std::time::Duration;

use muster_membership::{Decision, Reason, Time};

/// The time between two measurements. Each new message is a write to the API server.
const INTERVAL: Duration = Duration::from_secs(5);
const MEGABYTE: u64 = 1_000_000;

/// The measurements of one transfer.
#[derive(Debug, Default)]
pub(super) struct DatabaseTransfer {
    /// The time and the byte count of the last measurement.
    last: Option<(Time, u64)>,
    clause: Option<String>,
}

impl DatabaseTransfer {
    /// Measures the progress of a learner that does not respond yet.
    pub(super) fn progress(
        &mut self,
        member: &LocalMember,
        data: &Path,
        decision: &Decision,
        now: Time,
    ) -> Option<String> {
        let learns = member.volume.as_ref().is_some_and(|volume| volume.identity().learner);
        if !learns || decision.reason != Some(Reason::EtcdStarting) {
            *self = Self::default();
            return None;
        }
        self.note(now, bytes_in(data, "snap"), member.observed.database)
            .map(str::to_owned)
    }

    /// Records that `bytes` of `whole` have arrived at `now`. Returns the progress text, once there is a rate.
    fn note(&mut self, now: Time, bytes: u64, whole: u64) -> Option<&str> {
        let (then, before) = *self.last.get_or_insert((now, bytes));
        if now.since(then) >= INTERVAL {
            self.last = Some((now, bytes));
            let rate = bytes.saturating_sub(before) as f64 / now.since(then).as_secs_f64() / MEGABYTE as f64;
            let (has, whole) = (bytes / MEGABYTE, whole / MEGABYTE);
            // An agent that started during the transfer has not read the size from the other members.
            let of = if whole > 0 {
                format!(" of about {whole}")
            } else {
                String::new()
            };
            self.clause = (has > 0).then(|| format!("received {has}{of} MB, currently at {rate:.1} MB/s"));
        }
        self.clause.as_deref()
    }
}

/// The total size of the files in one directory of a member's data, including those still being received.
pub(super) fn bytes_in(data: &Path, folder: &str) -> u64 {
    let files = std::fs::read_dir(data.join("member").join(folder));
    let files = files.into_iter().flatten().flatten();
    files
        .filter_map(|file| file.metadata().ok())
        .map(|file| file.len())
        .sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_message_has_bytes_and_rate_and_changes_every_five_seconds() {
        let mut transfer = DatabaseTransfer::default();
        let flowing = Some("received 500 of about 8000 MB, currently at 100.0 MB/s");
        for (second, megabytes, clause) in [
            (0, 0, None),
            (4, 400, None),
            (5, 500, flowing),
            (9, 500, flowing),
            (10, 500, Some("received 500 of about 8000 MB, currently at 0.0 MB/s")),
        ] {
            assert_eq!(
                transfer.note(Time(second * 1_000), megabytes * MEGABYTE, 8_000 * MEGABYTE),
                clause
            );
        }
    }
}
