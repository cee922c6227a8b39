//! An object as compressed text: a small part of the memory that it takes as a value, and decoded only when its cluster is looked at.

use std::marker::PhantomData;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::k8s::template_digest::digest;

/// Longest text of an object that is kept, in bytes. Ten times what an ordinary StatefulSet takes: whoever may write
/// objects could fill the operator's memory with longer ones.
const LONGEST: usize = 64 << 10;

/// An object without what nothing here reads. Of one that is too long only a digest is kept: it is still known when it
/// changes, and is read from the API server each time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Packed<K> {
    text: Box<[u8]>,
    kind: PhantomData<fn() -> K>,
}

impl<K: Serialize + DeserializeOwned> Packed<K> {
    /// Packs an object; none if it cannot be written as text, which does not happen to one that was read from text.
    pub(super) fn new(object: &K) -> Option<Self> {
        let mut text = serde_json::to_vec(object).ok()?;
        if text.len() > LONGEST {
            text = digest(object).into_bytes();
        }
        Some(Self {
            // A copy: thousands of buffers that were cut down would leave the heap full of holes.
            text: lz4_flex::compress_prepend_size(&text).as_slice().into(),
            kind: PhantomData,
        })
    }

    /// The object; none if it was too long.
    pub(super) fn unpack(&self) -> Option<K> {
        serde_json::from_slice(&lz4_flex::decompress_size_prepended(&self.text).ok()?).ok()
    }
}

/// Removes what changes without a meaning, or is large and read by nobody here.
pub(super) fn trim(metadata: &mut ObjectMeta) {
    metadata.managed_fields = None;
    metadata.resource_version = None;
    if let Some(annotations) = &mut metadata.annotations {
        annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
    }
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
