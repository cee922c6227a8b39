//! Moves the entries of etcd 3.5 out of the part of the WAL that a member replays.
//!
//! Before 3.7.4, etcd 3.7 cannot read those entries, and fails at every start if it finds one. A member replays
//! its WAL from its last raft snapshot, and takes a snapshot only after a fixed number of entries, which takes months
//! in a quiet cluster. So the agents append no-op entries as soon as no member can return to 3.5.
//!
//! ```text
//!   3.5 cannot return: record the index ──▶ append entries ──▶ a snapshot beyond that index: done
//! ```

use std::sync::Arc;
use std::time::Duration;

use muster_api::values::version::MinorVersion;
use tokio::sync::watch;
use tokio::time::sleep;

use super::task::Task;
use crate::etcd::EtcdVersion;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;

/// The marker for a WAL whose replayed part has no entries of etcd 3.5.
pub(crate) const ALL: u64 = 0;
/// The interval between entries. The default 10,000 of etcd 3.6 take less than 2 min.
const INTERVAL: Duration = Duration::from_millis(10);
/// The backoff after a failure.
const RETRY: Duration = Duration::from_secs(5);

/// A new value for `log_without_3_5_from` in the identity file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct WalMarker(pub(crate) Option<u64>);

/// Activates the task while a voter's WAL needs entries. Returns the marker to record on the volume, if it has changed.
pub(super) fn update(task: &Task<bool>, view: &MemberView<'_>) -> Option<WalMarker> {
    let (Some(status), Some(volume)) = (view.observed.local.fresh(view.now), view.volume) else {
        task.set(false);
        return None;
    };
    let noted = volume.identity().log_without_3_5_from;
    let from = next(view.release, noted, status.applied, || volume.newest_snapshot());
    task.set(from.is_some_and(|from| from != ALL) && !status.learner);
    (from != noted).then_some(WalMarker(from))
}

/// The marker to record, given the recorded one and the applied index.
fn next(release: &EtcdVersion, noted: Option<u64>, applied: u64, snapshot: impl Fn() -> Option<u64>) -> Option<u64> {
    match noted {
        // A running etcd 3.7 has already replayed its WAL.
        _ if release.is_since_3_7() => Some(ALL),
        // An etcd 3.5 member may still add entries to every member's WAL.
        _ if !release.is_since_3_6() || release.downgrade_target == Some(MinorVersion(3, 5)) => None,
        None => release.beyond_3_5().then_some(applied.max(1)),
        Some(ALL) => noted,
        Some(from) => Some(if snapshot() >= Some(from) { ALL } else { from }),
    }
}

/// Appends no-op entries until the member's WAL is free of etcd 3.5 entries.
pub(super) async fn run(ctx: Arc<Context>, mut is_needed: watch::Receiver<bool>) {
    while is_needed.wait_for(|is_needed| *is_needed).await.is_ok() {
        // Listing the alarms appends a Raft entry, and changes nothing.
        match ctx.etcd.alarms(&ctx.local_url()).await {
            Ok(()) => sleep(INTERVAL).await,
            Err(error) => {
                tracing::debug!(%error, "failed to append an entry to the WAL");
                sleep(RETRY).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wal_is_upgraded_by_a_snapshot_after_the_last_3_5_entry() {
        let release = |version: &str, beyond_3_5: bool, downgrades: bool| EtcdVersion {
            version: version.into(),
            storage: beyond_3_5.then_some(MinorVersion(3, 6)),
            downgrade_target: downgrades.then_some(MinorVersion(3, 5)),
        };
        let (old, mixed) = (release("3.5.35", false, false), release("3.6.16", false, false));
        let (later, back) = (release("3.6.16", true, false), release("3.6.16", true, true));
        let none = || None;
        assert_eq!(next(&old, Some(ALL), 9, none), None);
        assert_eq!(next(&mixed, None, 9, none), None);
        assert_eq!(next(&later, None, 9, none), Some(9));
        assert_eq!(next(&later, Some(9), 20, || Some(8)), Some(9));
        assert_eq!(next(&later, Some(9), 20, || Some(9)), Some(ALL));
        assert_eq!(next(&later, Some(ALL), 20, none), Some(ALL));
        assert_eq!(next(&back, Some(ALL), 20, none), None);
        assert_eq!(next(&release("3.7.3", true, false), None, 20, none), Some(ALL));
    }
}
