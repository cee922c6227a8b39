//! The stores that may have the data of an earlier cluster of this name.

use super::{BirthRecord, Founding, key};

impl BirthRecord {
    /// The names of the schedules whose stores have yet to be listed.
    pub fn unlisted(&self) -> impl Iterator<Item = &str> {
        let names = self.unknown.get(key::UNLISTED).into_iter();
        names.flat_map(|names| names.split(',')).filter(|name| !name.is_empty())
    }

    /// Whether the cluster is to start empty, or has done so, although no administrator has abandoned an earlier one.
    #[must_use]
    pub fn starts_empty_unasked(&self) -> bool {
        let has_source = self.snapshot.is_some() || self.adopts || !self.joins.is_empty();
        let continues = match &self.phase {
            // The etcd chart writes only this key.
            Founding::Unclaimed => self.restore.is_some(),
            Founding::Claimed(_) => false,
            // The record was written again for existing data.
            Founding::Formed(formed) => formed.claim.is_none(),
        };
        !has_source && !continues && self.predecessors.is_empty() && self.abandoned.is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_existing_data_or_an_abandoned_cluster_is_no_unasked_empty_start() {
        let claim = "clusterID=7 token=t seat=0 volume=v";
        for (pairs, expected) in [
            ("phase=unclaimed".to_owned(), true),
            (format!("phase=claimed {claim}"), true),
            (format!("phase=claimed {claim} restore=late"), true),
            (format!("phase=formed {claim}"), true),
            ("snapshot=b".to_owned(), false),
            ("restore=startFromSnapshot".to_owned(), false),
            ("adopts=true".to_owned(), false),
            ("joins=http://old:2379".to_owned(), false),
            ("abandoned=6".to_owned(), false),
            ("phase=formed clusterID=7".to_owned(), false),
            (format!("phase=formed {claim} predecessors=6"), false),
        ] {
            let data = pairs.split(' ').map(|pair| pair.split_once('=').unwrap());
            let data = data.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
            let record = BirthRecord::from_data(&data).unwrap();
            assert_eq!(record.starts_empty_unasked(), expected, "{pairs}");
        }
    }
}
