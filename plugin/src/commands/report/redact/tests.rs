//! Plants a secret in every string field of the Kubernetes and EtcdCluster schemas. `tests/golden/kept.txt` lists the
//! fields that are not redacted, each with its parent field: review its diff before you commit it.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Pod, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::CustomResourceExt as _;
use muster_api::EtcdCluster;
use schemars::{JsonSchema, schema_for};
use serde_json::json;

use super::*;
use crate::view::golden::golden;

const PLANTED: &str = "hunter2-was-here";

/// Builds a value with every field of a schema, and the planted secret in every string.
fn plant(schema: &Value, definitions: &Value) -> Value {
    if let Some(name) = schema["$ref"].as_str() {
        return plant(&definitions[name.rsplit('/').next().unwrap_or_default()], definitions);
    }
    let alternative = ["allOf", "anyOf", "oneOf"].iter().find_map(|key| schema[*key].get(0));
    if let (Some(alternative), None) = (alternative, schema.get("type")) {
        return plant(alternative, definitions);
    }
    let kind = schema["type"].as_str().or_else(|| schema["type"][0].as_str());
    match kind {
        Some("object") => {
            let mut fields = Map::new();
            for (name, field) in schema["properties"].as_object().into_iter().flatten() {
                fields.insert(name.clone(), plant(field, definitions));
            }
            if schema["additionalProperties"].is_object() {
                fields.insert("KEY".into(), plant(&schema["additionalProperties"], definitions));
            }
            fields.into()
        }
        Some("array") => json!([plant(&schema["items"], definitions)]),
        Some("integer" | "number") => json!(7),
        Some("boolean") => json!(true),
        _ => json!(PLANTED),
    }
}

/// Collects the fields that still contain the planted secret. A subtree that is kept entirely counts as one field.
fn kept(value: &Value, [parent, key]: [&str; 2], found: &mut BTreeSet<String>) {
    match value {
        _ if OPEN.contains(&key) => {
            found.insert(format!("{parent}.{key}.*"));
        }
        Value::Object(fields) => fields.iter().for_each(|(name, value)| kept(value, [key, name], found)),
        Value::Array(items) => items.iter().for_each(|item| kept(item, [parent, key], found)),
        _ if value == PLANTED => {
            found.insert(format!("{parent}.{key}"));
        }
        _ => {}
    }
}

fn of<K: JsonSchema>() -> Value {
    let schema = serde_json::to_value(schema_for!(K)).unwrap();
    plant(&schema, &schema["$defs"])
}

#[test]
fn only_allowlisted_fields_keep_their_strings() {
    let definition = serde_json::to_value(EtcdCluster::crd()).unwrap();
    let cluster = plant(
        &definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"],
        &Value::Null,
    );
    let objects = [
        ("EtcdCluster", cluster),
        ("StatefulSet", of::<StatefulSet>()),
        ("Pod", of::<Pod>()),
        ("Service", of::<Service>()),
        ("EndpointSlice", of::<EndpointSlice>()),
        ("PersistentVolumeClaim", of::<PersistentVolumeClaim>()),
        ("PodDisruptionBudget", of::<PodDisruptionBudget>()),
        ("NetworkPolicy", of::<NetworkPolicy>()),
        ("ConfigMap", of::<ConfigMap>()),
    ];
    let mut places = BTreeSet::new();
    for (kind, mut object) in objects {
        assert!(object.to_string().matches(PLANTED).count() > 10, "{kind}: {object}");
        let mut redaction = Redaction::default();
        redaction.object(&mut object);
        // A redacted string is also removed from the fields that are kept.
        assert_eq!(redaction.known, BTreeSet::from([PLANTED.to_owned()]));
        assert!(!redaction.text(&object.to_string()).unwrap().contains(PLANTED));
        kept(&object, ["", kind], &mut places);
    }
    golden(
        "kept",
        &places.into_iter().map(|place| place + "\n").collect::<String>(),
    );
}

#[test]
fn variables_annotations_and_options_keep_what_muster_writes() {
    let mut object = json!({
        "metadata": {
            "annotations": { "etcd.etcd.io/version": "3.6.16", "vault/token": "s.abcdef", "etcd.etcd.io/renew-ca": "my words" },
            "managedFields": [{ "manager": "kubectl" }],
        },
        "spec": {
            "containers": [{ "name": "etcd", "env": [
                { "name": "ETCDCTL_ENDPOINTS", "value": "https://localhost:2379" },
                { "name": "ETCDCTL_USER", "value": "root:letmein" },
            ] }],
            "etcdOptions": ["--quota-backend-bytes=8589934592", "--snapshot-count=10000", "--auth-token=jwt,key=a", "--v2"],
        },
        "data": { "phase": "formed", "password": "letmein" },
        "status": { "state": { "terminated": { "exitCode": 1, "message": "my key is letmein" } }, "message": "ready" },
    });
    Redaction::default().object(&mut object);
    let expected = json!({
        "metadata": { "annotations": {
            "etcd.etcd.io/version": "3.6.16", "vault/token": REMOVED, "etcd.etcd.io/renew-ca": REMOVED,
        } },
        "spec": {
            "containers": [{ "name": "etcd", "env": [
                { "name": "ETCDCTL_ENDPOINTS", "value": "https://localhost:2379" },
                { "name": "ETCDCTL_USER", "value": REMOVED },
            ] }],
            "etcdOptions": [
                "--quota-backend-bytes=8589934592", "--snapshot-count=10000", format!("--auth-token={REMOVED}"), "--v2",
            ],
        },
        "data": { "phase": "formed", "password": REMOVED },
        "status": { "state": { "terminated": { "exitCode": 1, "message": REMOVED } }, "message": "ready" },
    });
    assert_eq!(object, expected);
}

#[test]
fn a_log_that_quotes_a_secret_is_redacted() {
    let mut redaction = Redaction::default();
    redaction.remember("first line of a key\nsecond \"line\"\n");
    redaction.remember("short");
    let log = "a: second \\\"line\\\"\nb: first line of a key\nc: short\n\
               {\"msg\":\"unrecognized environment variable\",\"environment-variable\":\"ETCD_X=1\"}\n";
    assert_eq!(
        redaction.text(log).unwrap(),
        "a: (removed)\nb: (removed)\nc: short\n(removed)\n"
    );
}
