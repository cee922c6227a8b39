//! Objects stored as compressed JSON, which takes a fraction of their decoded size. They are decoded only when their
//! cluster is reconciled.

use std::marker::PhantomData;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use muster_api::protocol::names::QUORUM_CHECK_PREFIX;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::k8s::template_digest::digest;

/// The longest JSON that is stored, in bytes: ten times that of an ordinary StatefulSet. Without a limit, anyone who
/// may write objects could exhaust the operator's memory.
const LONGEST: usize = 64 << 10;

/// A compressed object. Of one that is too long, only a digest is kept: its changes are still detected, but each
/// reconciliation reads it from the API server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Packed<K> {
    text: Box<[u8]>,
    kind: PhantomData<fn() -> K>,
}

impl<K: Serialize + DeserializeOwned> Packed<K> {
    /// Returns `None` if the object cannot be serialized, which never happens to one that was decoded from JSON.
    pub(super) fn new(object: &K) -> Option<Self> {
        let mut text = serde_json::to_vec(object).ok()?;
        if text.len() > LONGEST {
            text = digest(object).into_bytes();
        }
        Some(Self {
            // Copy to an exact allocation: shrinking thousands of buffers in place would fragment the heap.
            text: lz4_flex::block::compress_prepend_size(&text).as_slice().into(),
            kind: PhantomData,
        })
    }

    /// Returns `None` if the object was too long to store.
    pub(super) fn unpack(&self) -> Option<K> {
        serde_json::from_slice(&lz4_flex::block::decompress_size_prepended(&self.text).ok()?).ok()
    }
}

/// Removes the metadata that changes without meaning, or that is large and unused.
pub(super) fn trim(metadata: &mut ObjectMeta) {
    metadata.managed_fields = None;
    metadata.resource_version = None;
    if let Some(annotations) = &mut metadata.annotations {
        annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
        annotations.retain(|name, _| !name.starts_with(QUORUM_CHECK_PREFIX));
    }
    metadata.annotations.take_if(|annotations| annotations.is_empty());
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::ConfigMap;

    use super::*;

    #[test]
    fn a_long_object_takes_little_memory_and_is_still_known_when_it_changes() {
        let record = |text: String| ConfigMap {
            data: Some([("k".to_owned(), text)].into()),
            ..ConfigMap::default()
        };
        let short = Packed::new(&record("formed".into())).unwrap();
        assert_eq!(short.unpack(), Some(record("formed".into())));
        let long = |last: char| Packed::new(&record("x".repeat(LONGEST) + &last.to_string())).unwrap();
        assert!(long('a').text.len() < 100 && long('a').unpack().is_none());
        assert!(long('a') == long('a') && long('a') != long('b'));
    }
}
