//! Knows whether etcd has stored the hash of its last compaction. No I/O and no clock.
//!
//! etcd stores none if the previous compaction had not finished, or if it resumes one after a restart or a snapshot (`compact` in
//! `storage/mvcc/kvstore.go`). A request for that hash then scans the whole database, and blocks all writes meanwhile.

use crate::net::pod_metrics::MetricsPage;

/// A reading of an etcd that is not compacting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Idle {
    /// See [`MetricsPage::database_epoch`].
    epoch: (u64, u64),
    finished: u64,
    revision: Option<i64>,
}

/// Follows the compactions of the local etcd.
#[derive(Debug, Default)]
pub(super) struct StoredHash {
    last: Option<Idle>,
    /// The last compaction, if it was the only one between two idle readings.
    revision: Option<i64>,
}

impl StoredHash {
    pub(super) fn note(&mut self, page: &MetricsPage) {
        let compaction = page.last_compaction();
        let now = Idle {
            epoch: page.database_epoch(),
            finished: page.finished_compactions(),
            revision: compaction.revision,
        };
        if compaction.running || self.last == Some(now) {
            return;
        }
        let ran_alone = self.last.is_some_and(|before| {
            before.epoch == now.epoch && before.finished + 1 == now.finished && before.revision != now.revision
        });
        self.revision = if ran_alone { now.revision } else { None };
        self.last = Some(now);
    }

    /// Whether the hash of this revision is known to be stored.
    pub(super) fn has(&self, revision: i64) -> bool {
        self.revision == Some(revision)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each reading has etcd's start time, the compacted revision, and the numbers of begun and of finished compactions.
    fn has_hash_of_9(readings: &[[u32; 4]]) -> bool {
        let mut stored = StoredHash::default();
        for [start, revision, begun, finished] in readings {
            let text = format!(
                "process_start_time_seconds {start}\n\
                 etcd_debugging_mvcc_compact_revision {revision}\n\
                 etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count {begun}\n\
                 etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count {finished}\n"
            );
            stored.note(&text.as_str().into());
        }
        stored.has(9)
    }

    #[test]
    fn only_a_compaction_that_ran_alone_and_uninterrupted_has_a_hash() {
        assert!(has_hash_of_9(&[[1, 5, 1, 1], [1, 9, 2, 1], [1, 9, 2, 2], [1, 9, 2, 2]]));
        assert!(
            !has_hash_of_9(&[[1, 5, 1, 1], [1, 7, 2, 1], [1, 9, 3, 3]]),
            "they may have overlapped"
        );
        assert!(
            !has_hash_of_9(&[[1, 5, 0, 0], [2, 9, 1, 1]]),
            "it may have been resumed"
        );
        assert!(
            !has_hash_of_9(&[[1, 9, 0, 0], [1, 9, 1, 1]]),
            "it was scheduled before the first reading"
        );
    }
}
