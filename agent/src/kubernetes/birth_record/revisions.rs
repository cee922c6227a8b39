//! Collects the revisions that clients may have seen, so that a new cluster starts above them.

use std::sync::atomic::Ordering;

use muster_api::values::revision;

use super::{BirthFailure, BirthStore};
use crate::process::runtime::lock;

impl BirthStore {
    /// Records revisions that were observed on any seat of this cluster.
    pub(crate) fn saw_revisions(&self, seen: impl IntoIterator<Item = u64>) {
        self.highest_revision
            .fetch_max(revision::highest(seen), Ordering::Relaxed);
    }

    pub(crate) fn highest_revision(&self) -> u64 {
        self.highest_revision.load(Ordering::Relaxed)
    }

    /// The first revision of a cluster whose data ends at `data`, for `restoredFrom.firstRevision`. It is above `seen` and all
    /// that the seats and the record show, except for revisions on the long scale if the record chooses `Short`.
    ///
    /// # Errors
    /// The record was never read, or names an unknown scale.
    pub(crate) fn first_revision(&self, data: u64, seen: &[u64]) -> Result<u64, BirthFailure> {
        let known = lock(&self.known).clone();
        let record = known.ok_or(BirthFailure::Changed("it is missing"))?;
        let noted = record.seen_revisions().chain([self.highest_revision()]);
        let seen: Vec<_> = noted.chain(seen.iter().copied()).collect();
        Ok(revision::first_revision(
            data,
            &seen,
            record.revision_scale()?,
            self.api.clock.now(),
        ))
    }
}
