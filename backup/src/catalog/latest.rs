//! The snapshot that `--latest-of` stands for. The newest one is not always the right one: it may come from a member that
//! was cut off, or from an empty cluster that took the name after a disaster.

use chrono::{DateTime, TimeDelta, Utc};
use muster_api::Reason;
use muster_api::backup_result::SavedSnapshot;

use crate::error::BackupError;

/// Every restore and every recovery, in every release, raises the revision above this.
pub(crate) const RESTORED: i64 = 1_000_000_000;

/// Chooses among the snapshots of `cluster`, which are sorted by time.
///
/// # Errors
/// There is none, or another one may be better than the newest.
pub(crate) fn choose<'a>(
    cluster: &str,
    entries: &'a [SavedSnapshot],
    now: DateTime<Utc>,
) -> Result<&'a SavedSnapshot, BackupError> {
    let is_outdone = |entry: &SavedSnapshot| entry.doubtful && entries.iter().any(|other| outdoes(other, entry));
    let candidates: Vec<&SavedSnapshot> = entries.iter().filter(|entry| !is_outdone(entry)).collect();
    // A clock that was ahead once must not hide all later snapshots.
    let is_past = |entry: &&SavedSnapshot| {
        let taken = entry.taken_at.parse::<DateTime<Utc>>();
        taken.is_ok_and(|taken| taken <= now + TimeDelta::hours(1))
    };
    let at = candidates.iter().rposition(is_past);
    let Some(at) = at.or(candidates.len().checked_sub(1)) else {
        let message = format!(
            "the store has no snapshot of {cluster}; to restore a snapshot from another tool, use key instead of latestOf"
        );
        return Err(BackupError::new(Reason::BackupMissing, message));
    };
    match rival(&candidates, at) {
        None => Ok(candidates[at]),
        Some((rival, why)) => Err(ambiguous(candidates[at], rival, why)),
    }
}

/// True if `other` has every write of a `doubtful` snapshot, and more or with a quorum behind it.
fn outdoes(other: &SavedSnapshot, doubtful: &SavedSnapshot) -> bool {
    other.cluster_id == doubtful.cluster_id && (other.revision, !other.doubtful) > (doubtful.revision, false)
}

/// A snapshot that may be better than the one at `at`, and the reason.
fn rival<'a>(candidates: &[&'a SavedSnapshot], at: usize) -> Option<(&'a SavedSnapshot, &'static str)> {
    let (newest, earlier) = (candidates[at], &candidates[..at]);
    let highest = candidates.iter().max_by_key(|entry| entry.revision)?;
    if highest.revision > newest.revision {
        return Some((highest, "has a higher revision"));
    }
    // An empty cluster that has had enough writes passes the revision of the one before it.
    let with_data = |entry: &&&SavedSnapshot| entry.cluster_id != newest.cluster_id && entry.revision > 1;
    if let Some(other) = earlier.iter().rfind(with_data).filter(|_| newest.revision < RESTORED) {
        return Some((other, "is from another cluster, from which the newest was not restored"));
    }
    let is_same_writer = |entry: &&SavedSnapshot| entry.instance == newest.instance;
    let previous = earlier.last().filter(|entry| !is_same_writer(entry))?;
    let takes_turns = newest.instance.is_some() && previous.instance.is_some() && earlier.iter().any(is_same_writer);
    takes_turns.then_some((previous, "is from another EtcdCluster that writes to the same prefix"))
}

fn ambiguous(newest: &SavedSnapshot, rival: &SavedSnapshot, why: &str) -> BackupError {
    let describe = |entry: &SavedSnapshot| {
        let doubt = if entry.doubtful { ", no quorum" } else { "" };
        format!(
            "{} (cluster ID {}, revision {}, taken at {}{doubt})",
            entry.key, entry.cluster_id, entry.revision, entry.taken_at
        )
    };
    let message = format!(
        "the newest snapshot is {}, but {} {why}. Choose one, and re-create the EtcdCluster with its key in \
         spec.bootstrap.restore.key instead of latestOf, or pass --key.",
        describe(newest),
        describe(rival)
    );
    BackupError::new(Reason::BackupAmbiguous, message)
}

#[cfg(test)]
mod tests {
    use muster_api::HexId;

    use super::*;

    /// Snapshots of consecutive days, each written as cluster ID, instance, revision, and `?` if it is doubtful.
    fn chosen(snapshots: &str) -> Result<usize, BackupError> {
        let entry = |(day, text): (usize, &str)| {
            let revision: i64 = text[2..].trim_end_matches('?').parse().unwrap();
            let entry = serde_json::json!({
                "key": day.to_string(), "takenAt": format!("2027-01-{:02}T00:00:00Z", day + 1), "revision": revision,
                "clusterID": text[..1].parse::<HexId>().unwrap(), "instance": text[1..2], "doubtful": text.ends_with('?'),
                "etcdVersion": "3.6.16", "size": 1, "storedSize": 1, "sha256": "",
            });
            serde_json::from_value(entry).unwrap()
        };
        let entries: Vec<SavedSnapshot> = snapshots.split_whitespace().enumerate().map(entry).collect();
        let now = "2027-01-04T00:00:00Z".parse().unwrap();
        choose("prod/db", &entries, now).map(|entry| entry.key.parse().unwrap())
    }

    #[test]
    fn the_newest_snapshot_is_chosen_when_it_continues_the_others() {
        for (snapshots, wanted) in [
            ("ax5 ax9", 1),
            ("ax5 ax5", 1),
            ("ax1 by7", 1),
            ("ax5 ay9", 1),
            ("ax21 by1 cz1800000000000000", 2),
            ("ax5 ax5 ax5 ax5 ax5", 3),
        ] {
            assert_eq!(chosen(snapshots), Ok(wanted), "{snapshots}");
        }
    }

    #[test]
    fn a_snapshot_without_a_quorum_wins_only_with_more_writes() {
        for (snapshots, wanted) in [
            ("ax4 ax1?", 0),
            ("ax4 ax4?", 0),
            ("ax4? ax1?", 0),
            ("ax4 ax6?", 1),
            ("ax1?", 0),
        ] {
            assert_eq!(chosen(snapshots), Ok(wanted), "{snapshots}");
        }
    }

    #[test]
    fn a_newest_snapshot_that_may_be_the_wrong_one_stops_the_restore() {
        for (snapshots, rival) in [
            (
                "ax21 by1",
                "0 (cluster ID 000000000000000a, revision 21, taken at 2027-01-01T00:00:00Z) has a higher",
            ),
            ("ax21 by1?", "0 (cluster ID 000000000000000a"),
            ("ax21 by1 by500", "0 (cluster ID 000000000000000a"),
            ("ax21 ax7", "0 (cluster ID 000000000000000a"),
            ("ay5 ax6 ay7", "1 (cluster ID 000000000000000a"),
            ("ax5 ax5 ax5 ax5 ax9", "4 (cluster ID 000000000000000a"),
        ] {
            let error = chosen(snapshots).unwrap_err();
            assert_eq!(error.reason, Reason::BackupAmbiguous, "{snapshots}");
            assert!(
                error.to_string().contains(&format!("but {rival}")),
                "{snapshots}: {error}"
            );
        }
        assert_eq!(chosen("").unwrap_err().reason, Reason::BackupMissing);
    }
}
