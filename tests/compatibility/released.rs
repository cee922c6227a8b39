//! The API of the last release is still accepted, and the objects of each stored format still open. Each program checks its own command line and files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kube::CustomResourceExt as _;
use kube::core::cel::Validator;
use muster_api::crd::backup::EtcdBackup;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::orders::replacement;
use muster_api::protocol::rollback::order as rollback;
use muster_api::values::version::Version;
use muster_api::{EtcdCluster, Reason};
use muster_test_compatibility::{assert_kept, paths, read};
use serde_json::{Value, json};

/// The schema of each kind.
fn schemas() -> BTreeMap<String, Value> {
    let schema = |crd: Value| crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"].clone();
    let crds = [EtcdCluster::crd(), EtcdBackup::crd(), EtcdBackupSchedule::crd()];
    crds.map(|crd| (crd.spec.names.kind.clone(), schema(json!(crd)))).into()
}

fn in_tree(path: &str) -> String {
    read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path))
}

/// Lists each field with its type, and in a spec with its values. Deeper levels are Kubernetes' own types.
fn list_fields(path: &str, schema: &Value, lines: &mut BTreeSet<String>) {
    let schema = if schema["type"] == "array" {
        &schema["items"]
    } else {
        schema
    };
    lines.insert(format!("{path} {}", schema["type"].as_str().unwrap_or("any")));
    let values = schema["enum"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str);
    lines.extend(
        values
            .filter(|_| path.contains(".spec"))
            .map(|value| format!("{path} = {value}")),
    );
    if path.matches('.').count() < 5 && !path.ends_with(".affinity") {
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            list_fields(&format!("{path}.{name}"), field, lines);
        }
    }
}

/// The fields of `value` that the API server would drop or miss. Fills in defaults, as it does.
fn unfit(path: &str, schema: &Value, value: &mut Value) -> Vec<String> {
    let mut found = Vec::new();
    match (value, schema["properties"].as_object()) {
        (Value::Array(items), _) => found.extend(items.iter_mut().flat_map(|item| unfit(path, &schema["items"], item))),
        (Value::Object(fields), Some(known)) => {
            for (name, field) in known.iter().filter(|(_, field)| !field["default"].is_null()) {
                fields.entry(name).or_insert_with(|| field["default"].clone());
            }
            let required = schema["required"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(Value::as_str);
            found.extend(
                required
                    .filter(|name| !fields.contains_key(*name))
                    .map(|name| format!("{path}.{name} is required")),
            );
            for (name, field) in fields {
                match known.get(name) {
                    Some(schema) => found.extend(unfit(&format!("{path}.{name}"), schema, field)),
                    None if schema["x-kubernetes-preserve-unknown-fields"] == true => {}
                    // Nothing has set it since 0.7.0, and the API server drops it when it reads the object.
                    None if (path, name.as_str()) == ("status", "summary") => {}
                    None => found.push(format!("{path}.{name} is unknown")),
                }
            }
        }
        _ => {}
    }
    found
}

/// Asserts that the API server would keep all of an object of ours, and that Muster reads it.
fn assert_accepted(path: &Path, mut object: Value) {
    let (schemas, kind) = (schemas(), object["kind"].as_str().unwrap_or_default().to_owned());
    let Some(schema) = schemas.get(&kind) else { return };
    for part in ["spec", "status"] {
        if let Some(value) = object.get_mut(part) {
            assert_eq!(
                unfit(part, &schema["properties"][part], value),
                [""; 0],
                "{}",
                path.display()
            );
        }
    }
    let checked = Validator::new().validate(schema, &object, None);
    assert!(checked.is_ok(), "{}: {checked:?}", path.display());
    let decoded = match kind.as_str() {
        "EtcdCluster" => serde_json::from_value::<EtcdCluster>(object).map(drop),
        "EtcdBackup" => serde_json::from_value::<EtcdBackup>(object).map(drop),
        _ => serde_json::from_value::<EtcdBackupSchedule>(object).map(drop),
    };
    assert!(decoded.is_ok(), "{}: {decoded:?}", path.display());
}

#[test]
fn released_samples_are_accepted_whole() {
    for directory in paths("samples") {
        for sample in std::fs::read_dir(directory).unwrap() {
            let path = sample.unwrap().path();
            for object in serde_saphyr::from_multiple::<Value>(&read(&path)).unwrap() {
                assert_accepted(&path, object);
            }
        }
    }
}

#[test]
fn released_objects_are_read_with_their_status() {
    for name in ["etcdcluster", "etcdbackup", "etcdbackupschedule"] {
        for path in paths(&format!("stored/{name}.json")) {
            assert_accepted(&path, serde_json::from_str(&read(&path)).unwrap());
        }
    }
}

#[test]
fn released_birth_records_are_read_and_written_back_whole() {
    for path in [
        paths("stored/configmap.json"),
        paths("stored/recovering-configmap.json"),
    ]
    .concat()
    {
        let record: Value = serde_json::from_str(&read(&path)).unwrap();
        let data: BTreeMap<String, String> = serde_json::from_value(record["data"].clone()).unwrap();
        let record = BirthRecord::from_data(&data).unwrap();
        assert_eq!(record.cluster_id().unwrap().to_string(), data["clusterID"]);
        assert_eq!(record.to_data(), data, "{}", path.display());
    }
}

#[test]
fn released_orders_are_read_and_written_back_whole() {
    for path in paths("stored/replacement-order.txt") {
        let text = read(&path);
        assert_eq!(
            text.trim().parse::<replacement::Order>().unwrap().to_string(),
            text.trim()
        );
        let cluster: Value = serde_json::from_str(&read(&path.with_file_name("etcdcluster.json"))).unwrap();
        let text = cluster["metadata"]["annotations"]["etcd.etcd.io/rollback"]
            .as_str()
            .unwrap();
        assert_eq!(text.parse::<rollback::Order>().unwrap().to_string(), text);
    }
}

#[test]
fn released_fields_keep_their_types_and_values() {
    let mut present = BTreeSet::new();
    for (kind, schema) in schemas() {
        list_fields(&kind, &schema, &mut present);
    }
    assert_kept("fields.txt", &present);
}

/// The operator tells outdated agents by their version alone.
#[test]
fn the_version_is_above_that_of_the_last_release() {
    let own: Version = env!("CARGO_PKG_VERSION").parse().unwrap();
    for path in paths("version.txt") {
        let released: Version = read(&path).trim().parse().unwrap();
        assert!(released < own, "{} has {released}: raise the version", path.display());
    }
}

#[test]
fn released_reasons_stay() {
    assert_kept("reasons.txt", &Reason::ALL.iter().map(ToString::to_string).collect());
}

/// Each program's own tests hold these files to what it exports.
#[test]
fn released_metrics_stay() {
    let exported = ["agent", "archiver", "operator"]
        .map(|program| in_tree(&format!("tests/deploy/monitoring/exported/muster-{program}.txt")));
    assert_kept(
        "metrics.txt",
        &exported
            .iter()
            .flat_map(|text| text.lines())
            .map(str::to_owned)
            .collect(),
    );
}

#[test]
fn released_ports_keep_their_names_and_numbers() {
    let manifests = in_tree("deploy/no-operator.yaml") + &in_tree("deploy/operator.yaml");
    let lines: Vec<&str> = manifests
        .lines()
        .map(|line| line.trim_start_matches([' ', '-']))
        .collect();
    let port = |pair: &[&str]| {
        let number = pair[0].strip_prefix("containerPort: ")?;
        Some(format!("{number} {}", pair[1].strip_prefix("name: ")?))
    };
    assert_kept("ports.txt", &lines.windows(2).filter_map(port).collect());
}
