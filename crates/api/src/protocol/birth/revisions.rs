//! The birth record's keys about revisions.

use super::{BirthError, BirthRecord, key};
use crate::protocol::snapshot_source::SnapshotSource;
use crate::values::revision::{self, RevisionScale};

impl BirthRecord {
    /// The scale that the administrator chose.
    ///
    /// # Errors
    /// The value names no scale.
    pub fn revision_scale(&self) -> Result<Option<RevisionScale>, BirthError> {
        let parse = |text: &String| {
            let mut scales = [RevisionScale::Short, RevisionScale::Long].into_iter();
            let named = scales.find(|scale| scale.name() == text);
            named.ok_or_else(|| BirthError::UnknownScale(text.clone()))
        };
        let text = self.unknown.get(key::REVISION_SCALE).filter(|text| !text.is_empty());
        text.map(parse).transpose()
    }

    /// The revisions that the record shows clients may have seen.
    pub fn seen_revisions(&self) -> impl Iterator<Item = u64> + use<> {
        let noted = self
            .unknown
            .get(key::HIGHEST_REVISION)
            .and_then(|text| text.parse().ok());
        let first = self.restored_from.as_ref().map(SnapshotSource::started_at);
        noted.into_iter().chain(first)
    }

    /// The record with a note of the highest revision among `seen` and its own.
    #[must_use]
    pub fn having_seen(mut self, seen: impl IntoIterator<Item = u64>) -> Self {
        let highest = revision::highest(self.seen_revisions().chain(seen));
        if highest > 0 {
            self.unknown.insert(key::HIGHEST_REVISION.into(), highest.to_string());
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(pairs: &[(&str, &str)]) -> BirthRecord {
        let data = pairs
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
        BirthRecord::from_data(&data.collect()).unwrap()
    }

    #[test]
    fn a_restore_that_recorded_no_first_revision_had_16_digits() {
        let scale = |pairs| RevisionScale::of(revision::highest(record(pairs).seen_revisions()));
        assert_eq!(scale(&[("restoredFrom", r#"{"revision":7}"#)]), RevisionScale::Long);
        assert_eq!(
            scale(&[("restoredFrom", r#"{"firstRevision":9}"#)]),
            RevisionScale::Short
        );
        // A stored record without `restoredFrom` is of a restore that added 10^9 to the revision.
        assert_eq!(scale(&[("snapshot", "b"), ("predecessors", "6")]), RevisionScale::Short);
    }

    #[test]
    fn a_misspelled_scale_is_reported_with_the_choices() {
        let scale = |text| record(&[("revisionScale", text)]).revision_scale();
        assert_eq!((scale("Long"), scale("")), (Ok(Some(RevisionScale::Long)), Ok(None)));
        assert!(scale("14").unwrap_err().to_string().contains("Short or Long"));
    }
}
