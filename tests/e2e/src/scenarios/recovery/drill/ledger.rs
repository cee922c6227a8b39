//! The model of a drill: the writes that each etcd cluster has acknowledged.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

/// The first revision that Lua's cjson cannot write.
const REVISION_LIMIT: i64 = 100_000_000_000_000;

/// The keys of each cluster by its ID, with the revision from which it has them.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    clusters: BTreeMap<String, BTreeMap<String, i64>>,
    /// The cluster from whose data each one started, unless it started empty.
    parents: BTreeMap<String, String>,
    /// The highest revision that a client has seen of any of them.
    seen: i64,
}

impl Ledger {
    /// Notes a write that a cluster has acknowledged.
    pub(super) fn acknowledged(&mut self, cluster: &str, key: String, revision: i64) {
        self.clusters
            .entry(cluster.to_owned())
            .or_default()
            .insert(key, revision);
        self.seen = self.seen.max(revision);
    }

    /// Checks the keys and the revision of a cluster that is `Ready` with this status.
    pub(super) fn check(&mut self, status: &Value, keys: &BTreeSet<String>, revision: i64) -> Result<()> {
        let id = status["clusterID"].as_str().context("Ready without a cluster ID")?;
        let source = &status["restoredFrom"];
        if !self.clusters.contains_key(id) {
            let first = if source.is_null() {
                BTreeMap::new()
            } else {
                self.keys_of(source)?
            };
            let is_later = self.seen < revision && revision < REVISION_LIMIT;
            ensure!(
                source.is_null() || is_later,
                "it starts at revision {revision}, and clients saw {}",
                self.seen
            );
            self.clusters.insert(id.to_owned(), first);
            if let Some(parent) = source["clusterID"].as_str() {
                self.parents.insert(id.to_owned(), parent.to_owned());
            }
        }
        let expected: BTreeSet<String> = self.clusters[id].keys().cloned().collect();
        ensure!(
            *keys == expected,
            "cluster {id} is Ready from {source}, but lacks {:?} and has {:?} too many",
            expected.difference(keys).collect::<Vec<_>>(),
            keys.difference(&expected).collect::<Vec<_>>()
        );
        self.seen = self.seen.max(revision);
        Ok(())
    }

    /// True if `ancestor` is this cluster, or one that its data comes from.
    pub(super) fn descends(&self, cluster: &str, ancestor: &str) -> bool {
        let parent = |id: &&str| self.parents.get(*id).map(String::as_str);
        std::iter::successors(Some(cluster), parent).any(|id| id == ancestor)
    }

    /// True if no cluster but the first has started empty.
    pub(super) fn has_one_origin(&self) -> bool {
        self.clusters.len() == self.parents.len() + 1
    }

    /// The keys that `status.restoredFrom` stands for. A cluster that starts from them has them at any revision.
    fn keys_of(&self, source: &Value) -> Result<BTreeMap<String, i64>> {
        let keys = source["clusterID"].as_str().and_then(|id| self.clusters.get(id));
        let (keys, revision) = keys
            .zip(source["revision"].as_i64())
            .with_context(|| format!("an unknown source: {source}"))?;
        let held = keys.iter().filter(|(_, written)| **written <= revision);
        Ok(held.map(|(key, _)| (key.clone(), 0)).collect())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_restored_cluster_must_have_the_keys_of_its_source_and_a_later_revision() {
        let check = |keys: &[&str], revision| {
            let mut ledger = Ledger::default();
            ledger.acknowledged("old", "a".into(), 2);
            ledger.acknowledged("old", "b".into(), 3);
            let status = json!({ "clusterID": "new", "restoredFrom": { "clusterID": "old", "revision": 2 } });
            let keys = keys.iter().map(ToString::to_string).collect();
            ledger.check(&status, &keys, revision).is_ok()
        };
        assert!(check(&["a"], 4));
        assert!(!check(&[], 4) && !check(&["a", "b"], 4));
        assert!(!check(&["a"], 3) && !check(&["a"], REVISION_LIMIT));
    }

    #[test]
    fn a_cluster_descends_from_its_sources_and_not_from_one_that_only_had_its_name() {
        let mut ledger = Ledger::default();
        let mut start = |id: &str, source: Value, revision| {
            let status = json!({ "clusterID": id, "restoredFrom": source });
            ledger.check(&status, &BTreeSet::new(), revision).unwrap();
            ledger.has_one_origin()
        };
        assert!(start("a", Value::Null, 1));
        assert!(start("b", json!({ "clusterID": "a", "revision": 1 }), 10));
        assert!(start("c", json!({ "clusterID": "b", "revision": 10 }), 20));
        assert!(!start("empty", Value::Null, 1));
        assert!(ledger.descends("c", "c") && ledger.descends("c", "a"));
        assert!(!ledger.descends("a", "c") && !ledger.descends("empty", "a"));
    }
}
