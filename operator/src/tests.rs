//! Tests of the generated manifests against what the operator builds. `muster-generate` checks that they are up to date.

mod policies;

use serde::de::DeserializeOwned;
use serde_json::Value;

/// The objects of one kind in a file of `deploy/`.
pub(crate) fn deployed<K: DeserializeOwned>(file: &str, kind: &str) -> Vec<K> {
    let text = std::fs::read_to_string(format!("{}/../deploy/{file}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let objects = text
        .split("\n---\n")
        .map(|object| serde_saphyr::from_str::<Value>(object).unwrap());
    let of_kind = objects.filter(|object| object["kind"] == kind);
    of_kind.map(|object| serde_json::from_value(object).unwrap()).collect()
}
