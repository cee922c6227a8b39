//! The record's own UID, which shows that a tool such as Velero has restored it, and so probably its volumes too.

use super::{BirthRecord, key};

impl BirthRecord {
    /// The UID of the ConfigMap in which a member last saw this record. `None` before 0.9.0, and in a record that was just re-created.
    #[must_use]
    pub fn uid(&self) -> Option<&str> {
        let uid = self.unknown.get(key::UID)?;
        if uid.is_empty() { None } else { Some(uid) }
    }

    /// Whether this record, which is in the ConfigMap with `uid`, was written to another one.
    #[must_use]
    pub fn is_copy(&self, uid: Option<&str>) -> bool {
        self.uid().is_some_and(|own| Some(own) != uid)
    }

    /// Whether this is such a copy, and a new cluster is to start from its volumes.
    #[must_use]
    pub fn adopts_copy(&self, uid: Option<&str>) -> bool {
        let is_chosen = self.unknown.get(key::ADOPTS_ONCE).is_some_and(|value| value == "true");
        self.is_copy(uid) && (self.adopts || is_chosen)
    }

    /// This record as the original in the ConfigMap with `uid`.
    #[must_use]
    pub fn with_uid(mut self, uid: Option<&str>) -> Self {
        self.unknown.remove(key::ADOPTS_ONCE);
        self.unknown.remove(key::UID);
        self.unknown
            .extend(uid.map(|uid| (key::UID.to_owned(), uid.to_owned())));
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::id::HexId;

    #[test]
    fn the_choice_of_a_new_cluster_applies_to_one_copy() {
        let mut record = BirthRecord::formed("", HexId(7));
        assert!(!record.is_copy(Some("a")));
        record = record.with_uid(Some("a"));
        record.unknown.insert(key::ADOPTS_ONCE.into(), "true".into());
        assert!(!record.adopts_copy(Some("a")) && record.adopts_copy(Some("b")));
        record = record.with_uid(Some("b"));
        assert!(record.is_copy(Some("c")) && !record.adopts_copy(Some("c")));
    }
}
