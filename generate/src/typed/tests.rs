//! The rules of the generated CRDs, evaluated as the API server does.

use std::sync::LazyLock;

use kube::core::cel::{CompiledSchema, Validator, compile_schema};
use serde_json::{Value, json};

use crate::crd::definitions;

/// Each kind with its rules, which take seconds to compile, and the default of its status.
static KINDS: LazyLock<[(String, CompiledSchema, Value); 3]> = LazyLock::new(|| {
    definitions().map(|definition| {
        let mut schema = json!(definition)["spec"]["versions"][0]["schema"]["openAPIV3Schema"].take();
        // kube-cel would give the default to new objects, too, whose status the API server drops.
        let status = schema["properties"]["status"]
            .as_object_mut()
            .unwrap()
            .remove("default");
        let rules = compile_schema(&without_type(&schema));
        (definition.spec.names.kind, rules, status.unwrap_or_default())
    })
});

/// kube-cel lacks the function `type`, so a test for a string becomes a comparison with the value's text.
fn without_type(schema: &Value) -> Value {
    let mut text = schema
        .to_string()
        .replace("type(self) == string", "self == string(self)");
    while let Some((before, rest)) = text.split_once("type(") {
        let (value, after) = rest.split_once(") == int").unwrap();
        text = format!("{before}{value} != string({value}){after}");
    }
    serde_json::from_str(&text).unwrap()
}

/// The complaints about a new object of the kind, or about a change of a stored one that has not been given a status.
fn said(kind: &str, spec: &Value, stored: Option<&Value>) -> Vec<String> {
    let (_, rules, status) = KINDS.iter().find(|(name, ..)| name == kind).unwrap();
    let object = |spec: &Value| {
        let mut object = json!({ "metadata": { "name": "db" }, "spec": spec });
        if stored.is_some() && !status.is_null() {
            object["status"] = status.clone();
        }
        object
    };
    let checked = Validator::new().validate_compiled(rules, &object(spec), stored.map(object).as_ref());
    let errors = checked.err().into_iter().flatten();
    errors.map(|error| error.message.clone()).collect()
}

fn cluster(mut fields: Value) -> Value {
    fields["size"] = json!(3);
    fields
}

fn limit(name: &str, value: Value) -> Value {
    json!({ "resources": { "limits": { name: value } } })
}

fn sidecar(mut container: Value) -> Value {
    container["name"] = json!("proxy");
    json!({ "podTemplate": { "spec": { "containers": [container] } } })
}

fn option(option: &str) -> Value {
    json!({ "etcdOptions": [option] })
}

fn lasting(duration: &str) -> Value {
    json!({ "tls": { "mode": "Auto", "certificateDuration": duration } })
}

/// Specs with one mistake each, and words of the message.
fn mistakes() -> Vec<(Value, &'static str)> {
    let above = json!({ "resources": { "requests": { "memory": "2Gi" }, "limits": { "memory": "1Gi" } } });
    vec![
        (limit("memory", json!("1GB")), "spec.resources.limits.memory"),
        (limit("memory", json!("512m")), "512Mi"),
        (limit("memory", json!(8)), "is bytes"),
        (limit("memory", json!("1,5Gi")), "8Gi"),
        (limit("cpu", json!("100Mi")), "500m"),
        (json!({ "agent": limit("cpu", json!("500M")) }), "spec.agent.resources"),
        (sidecar(limit("memory", json!("8 Gi"))), "containers[].resources"),
        (above, "must not exceed limits.memory"),
        (json!({ "storage": { "size": "8" } }), "is bytes"),
        (json!({ "storage": { "size": "8gi" } }), "8Gi"),
        (lasting("9m"), "between 10m and 3650d"),
        (lasting("3650d1s"), "between 10m and 3650d"),
        (option("--quota-backend-bytes=8Gi"), "8589934592"),
        (option("--snapshot-count"), "a whole number"),
        (option("--pre-vote=yes"), "true or false"),
        (option("--metrics=extended"), "basic or extensive"),
        (option("--auto-compaction-retention=1d"), "24h"),
    ]
}

#[test]
fn values_that_work_as_meant_are_accepted() {
    for fields in [
        limit("memory", json!("0.5Gi")),
        limit("memory", json!(1_073_741_824)),
        limit("memory", json!("1288490188800m")),
        limit("cpu", json!(2)),
        sidecar(limit("cpu", json!("0.5"))),
        json!({ "resources": { "requests": { "cpu": "700m" }, "limits": { "cpu": "0.7" } } }),
        json!({ "storage": { "size": "8G" } }),
        lasting("2160h0m0s"),
        lasting("1.5h"),
        lasting("3650d"),
        option("--quota-backend-bytes=8589934592"),
        option("--feature-gates=InitialCorruptCheck=true,CompactHashCheck=false"),
        option("--of-a-fork=8Gi"),
    ] {
        let spec = cluster(fields);
        assert_eq!(said("EtcdCluster", &spec, None), [""; 0], "{spec}");
    }
}

#[test]
fn a_mistake_is_refused_in_a_new_object_and_in_a_change() {
    let before = cluster(json!({}));
    for (fields, words) in mistakes() {
        let spec = cluster(fields);
        for stored in [None, Some(&before)] {
            let said = said("EtcdCluster", &spec, stored);
            assert!(said.len() == 1 && said[0].contains(words), "{spec}: {said:?}");
        }
    }
}

#[test]
fn an_object_that_was_stored_with_a_mistake_can_be_scaled() {
    for (fields, _) in mistakes() {
        let stored = cluster(fields);
        let mut scaled = stored.clone();
        scaled["size"] = json!(5);
        assert_eq!(said("EtcdCluster", &scaled, Some(&stored)), [""; 0], "{stored}");
    }
}

#[test]
fn stored_mistakes_can_be_corrected_one_at_a_time() {
    let with = |cpu: &str| cluster(json!({ "resources": { "limits": { "cpu": cpu, "memory": "1GB" } } }));
    assert_eq!(said("EtcdCluster", &with("500m"), Some(&with("500M"))), [""; 0]);
    assert_eq!(said("EtcdCluster", &with("600M"), Some(&with("500M"))).len(), 1);
}

#[test]
fn the_jobs_of_backups_and_schedules_are_checked_too() {
    let backup = json!({ "clusterName": "db", "store": { "claimName": "a" }, "job": limit("memory", json!("1GB")) });
    let schedule = json!({ "schedule": "@hourly", "template": backup });
    for (kind, spec, field) in [
        ("EtcdBackup", backup, "spec.job.resources.limits.memory"),
        (
            "EtcdBackupSchedule",
            schedule,
            "spec.template.job.resources.limits.memory",
        ),
    ] {
        let said = said(kind, &spec, None);
        assert!(said.len() == 1 && said[0].starts_with(field), "{said:?}");
    }
}

/// `kubectl apply` without `--server-side` copies the object into an annotation, and annotations hold 256 KiB.
#[test]
fn each_definition_can_be_applied_on_the_client_side() {
    for definition in definitions() {
        let text = json!(definition).to_string();
        // Go writes these characters as \u0026 and the like.
        let bytes = text.len() + 5 * text.matches(['&', '<', '>']).count();
        assert!(bytes < 256 << 10, "{} has {bytes} bytes", definition.spec.names.kind);
    }
}
