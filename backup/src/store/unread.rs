//! Entries that are listed but cannot be read, because they are damaged or offline. They are in no catalog, so only their keys show
//! whether a choice from the catalog passes over better data.

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::catalog::RESTORED;
use muster_api::protocol::backup_result::SavedSnapshot;
use muster_api::values::revision::RevisionScale;

use super::{SnapshotStore, time_and_revision};
use crate::error::BackupError;

impl SnapshotStore {
    /// Checks that no entry of `cluster`, other than those that were `read`, may be better than the data of this time and revision.
    /// Any is better than none.
    ///
    /// # Errors
    /// Such an entry cannot be read, or the store refuses.
    pub(crate) async fn check_unread(
        &self,
        cluster: &str,
        read: &[SavedSnapshot],
        chosen: Option<(Timestamp, i64)>,
    ) -> Result<(), BackupError> {
        for key in self.keys(Some(cluster)).await?.keys().rev() {
            let unread = time_and_revision(key).zip(chosen);
            let is_later = unread.is_none_or(|((time, _), (chosen, _))| time > chosen);
            let has_more = unread.is_some_and(|((_, revision), (_, chosen))| has_more_writes(revision, chosen));
            if !(is_later || has_more) || read.iter().any(|snapshot| snapshot.key == *key) {
                continue;
            }
            match self.entry(key).await {
                Ok(_) => {}
                Err(error) if is_later || error.reason != Reason::BackupUnreadable => return Err(error),
                Err(error) => {
                    let message = format!(
                        "snapshot {key} has a higher revision than the newest data, but {error}. Choose one by its key"
                    );
                    return Err(BackupError::new(Reason::BackupAmbiguous, message));
                }
            }
        }
        Ok(())
    }

    /// Checks that the newest entry of `cluster` is not offline.
    ///
    /// # Errors
    /// It is, or the store cannot be listed.
    pub(crate) async fn check_newest_is_online(&self, cluster: &str) -> Result<(), BackupError> {
        let Some((key, _)) = self.keys(Some(cluster)).await?.pop_last() else {
            return Ok(());
        };
        match self.entry(&key).await {
            Err(error) if error.offline => Err(error),
            _ => Ok(()),
        }
    }
}

/// Whether an earlier snapshot has a higher revision, as after an empty cluster has taken the name. A restore to the short scale of
/// revisions has abandoned the earlier clusters on purpose.
fn has_more_writes(earlier: i64, chosen: i64) -> bool {
    let scale = |revision: i64| RevisionScale::of(revision.unsigned_abs());
    let is_abandoned = chosen >= RESTORED && scale(earlier) != scale(chosen);
    earlier > chosen && !is_abandoned
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_higher_revision_counts_unless_the_revisions_were_shortened() {
        const SHORT: i64 = 3_000_000_000_000;
        const LONG: i64 = 1_800_000_000_000_000;
        for (earlier, chosen, expected) in [
            (9, 9, false),
            (21, 1, true),
            (LONG, 1, true),
            (LONG, SHORT, false),
            (SHORT + 1, SHORT, true),
        ] {
            assert_eq!(has_more_writes(earlier, chosen), expected, "{earlier}, {chosen}");
        }
    }
}
