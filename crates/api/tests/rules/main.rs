//! The validation rules of the CRDs.

mod backup_rules;
mod cluster_rules;
mod job_rules;
mod user_rules;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use kube::CustomResourceExt;
use kube::core::cel::{CompiledSchema, compile_schema, validate_compiled};
use serde_json::{Value, json};

/// The API server's validation errors for a new or a changed object. Parsing the rules is slow, so it is done once for each CRD.
fn errors<K: CustomResourceExt>(object: &Value, before: Option<&Value>) -> Vec<String> {
    static RULES: Mutex<BTreeMap<&str, Arc<CompiledSchema>>> = Mutex::new(BTreeMap::new());
    let compile = || compile_schema(&json!(K::crd())["spec"]["versions"][0]["schema"]["openAPIV3Schema"]).into();
    let rules = Arc::clone(
        RULES
            .lock()
            .expect("the rules")
            .entry(K::crd_name())
            .or_insert_with(compile),
    );
    match validate_compiled(&rules, object, before) {
        Ok(()) => Vec::new(),
        Err(errors) => errors.into_iter().map(|error| error.message.clone()).collect(),
    }
}
