//! Finds the compaction whose hash etcd will not compute on request. No I/O and no clock.
//!
//! If etcd has not stored the hash of its newest compaction, a request for it scans the whole database, and blocks all writes
//! meanwhile. The metrics cannot rule that out, because a compaction that is still working on the index looks finished. For an
//! older compaction, etcd returns the stored hash or refuses at once (`hashByRev` in `storage/mvcc/kvstore.go`).

/// The last two compacted revisions that the local etcd has reported.
#[derive(Debug, Default)]
pub(super) struct Compactions {
    previous: Option<i64>,
    newest: Option<i64>,
}

impl Compactions {
    /// Records a reading of the compacted revision.
    pub(super) fn note(&mut self, revision: Option<i64>) {
        if revision != self.newest {
            self.previous = self.newest;
            self.newest = revision;
        }
    }

    /// The revision of the compaction before the newest one.
    pub(super) fn superseded(&self) -> Option<i64> {
        let previous = self.previous?;
        let newest = self.newest?;
        // The revision goes back when the member gets other data.
        if previous < newest { Some(previous) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn superseded(readings: &[Option<i64>]) -> Option<i64> {
        let mut compactions = Compactions::default();
        for revision in readings {
            compactions.note(*revision);
        }
        compactions.superseded()
    }

    #[test]
    fn only_a_revision_below_the_newest_compaction_is_superseded() {
        assert_eq!(superseded(&[None, Some(5), Some(5)]), None);
        assert_eq!(superseded(&[Some(5), Some(9), Some(9)]), Some(5));
        assert_eq!(superseded(&[Some(5), Some(7), Some(9)]), Some(7));
        assert_eq!(superseded(&[Some(9), Some(5)]), None, "the data is older now");
        assert_eq!(superseded(&[Some(5), Some(9), None]), None, "the data is gone");
    }
}
