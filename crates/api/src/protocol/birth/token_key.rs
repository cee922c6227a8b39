//! The key with which one etcd cluster signs login tokens.
//!
//! etcd rejects a token only if the revision of users and roles in it is below the present one. A restore, a recovery, a
//! rollback or an empty start can lower that revision, so each cluster ID has a key of its own: the Secret's, followed by
//! the ID. The birth record lists the clusters that do. Any other cluster uses the Secret's key as it is.

use super::BirthRecord;
use crate::values::id::HexId;

/// The record's key for the IDs, separated by commas, of the clusters that have their own token key.
const OWN_KEYS: &str = "ownTokenKeys";
/// What separates a key from the cluster ID.
const SEPARATOR: &str = "/cluster-id/";
/// The length of a cluster ID as text.
const ID_LENGTH: usize = 16;

/// The key of `cluster`. It is the same whether or not `key` already ends in the ID of any cluster, as a stored one may.
#[must_use]
pub fn of_cluster(key: &[u8], cluster: HexId) -> Vec<u8> {
    let before_id = &key[..key.len().saturating_sub(ID_LENGTH)];
    let secret = before_id.strip_suffix(SEPARATOR.as_bytes()).unwrap_or(key);
    [secret, format!("{SEPARATOR}{cluster}").as_bytes()].concat()
}

impl BirthRecord {
    /// The clusters that have their own token key.
    pub fn own_token_keys(&self) -> impl Iterator<Item = HexId> {
        let ids = self.unknown.get(OWN_KEYS).into_iter().flat_map(|ids| ids.split(','));
        ids.filter_map(|id| id.parse().ok())
    }

    /// This record, with its cluster listed if that is `own`. Predecessors stay listed, because one may come back.
    #[must_use]
    pub fn with_own_token_key(mut self, own: Option<HexId>) -> Self {
        if let Some(own) = own.filter(|own| self.cluster_id() == Some(*own)) {
            let earlier = self.own_token_keys().filter(|id| self.predecessors.contains(id));
            let ids: Vec<_> = earlier.chain([own]).map(|id| id.to_string()).collect();
            self.unknown.insert(OWN_KEYS.to_owned(), ids.join(","));
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clusters_key_does_not_depend_on_the_id_that_the_secret_has() {
        for secret in [&b"k"[..], &[b'k'; 64]] {
            let [one, two] = [1, 2].map(|id| of_cluster(secret, HexId(id)));
            assert!(one != two && one != secret && one.starts_with(secret));
            assert_eq!(of_cluster(&one, HexId(1)), one);
            assert_eq!(of_cluster(&one, HexId(2)), two);
        }
    }

    #[test]
    fn the_record_lists_its_own_cluster_and_keeps_its_predecessors() {
        let listed = |record: &BirthRecord| record.own_token_keys().map(|id| id.0).collect::<Vec<_>>();
        let first = BirthRecord::formed("", HexId(1));
        assert!(listed(&first.clone().with_own_token_key(Some(HexId(9)))).is_empty());
        let first = first.with_own_token_key(Some(HexId(1)));
        for (predecessors, expected) in [(vec![HexId(1)], vec![1, 2]), (vec![], vec![2])] {
            let next = BirthRecord {
                predecessors,
                unknown: first.unknown.clone(),
                ..BirthRecord::formed("", HexId(2))
            };
            let stored = next.with_own_token_key(Some(HexId(2))).to_data();
            assert_eq!(listed(&BirthRecord::from_data(&stored).unwrap()), expected);
        }
    }
}
