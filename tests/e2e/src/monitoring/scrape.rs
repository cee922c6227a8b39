//! Settings by which Prometheus finds the pods: from PodMonitors, as the Prometheus Operator translates them, and from the
//! document for people who do not have it.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Map, Value, json};

use super::discovery;

/// The settings that the PodMonitors in this manifest stand for. `namespace` is that of the clusters, and `folder` has the files of
/// [`discovery`].
pub(crate) fn of_pod_monitors(manifest: &str, folder: &Path, namespace: &str) -> Result<Vec<Value>> {
    let mut configs = Vec::new();
    for document in manifest.split("\n---\n") {
        let monitor: Value = serde_saphyr::from_str(document).context("a PodMonitor")?;
        let (metadata, spec) = (&monitor["metadata"], &monitor["spec"]);
        let text = |field: &str| metadata[field].as_str().unwrap_or_default();
        let any = spec["namespaceSelector"]["any"] == true;
        let pods = found(&[if any { namespace } else { text("namespace") }], folder);
        let endpoints = spec["podMetricsEndpoints"].as_array().context("no endpoints")?;
        for (number, endpoint) in endpoints.iter().enumerate() {
            let name = format!("{}/{}", text("namespace"), text("name"));
            configs.push(json!({
                "job_name": format!("podMonitor/{name}/{number}"),
                "honor_labels": endpoint["honorLabels"] == true,
                "file_sd_configs": [pods],
                "relabel_configs": relabelings(&name, &spec["selector"], endpoint),
            }));
        }
    }
    Ok(configs)
}

/// The settings that `docs/guides/monitoring.md` has for a Prometheus without its operator. Only where pods are looked for is changed.
pub(crate) fn of_document(document: &str, folder: &Path, namespaces: &[&str]) -> Result<Vec<Value>> {
    let lines = document.lines().skip_while(|line| *line != "scrape_configs:");
    let lines = lines.take_while(|line| *line != "```");
    let settings: Value = serde_saphyr::from_str(&lines.collect::<Vec<_>>().join("\n"))?;
    let mut configs = settings["scrape_configs"].as_array().context("no settings")?.clone();
    for config in configs.iter_mut().filter_map(Value::as_object_mut) {
        let discovery = config.remove("kubernetes_sd_configs");
        ensure!(discovery == Some(json!([{ "role": "pod" }])), "{discovery:?}");
        config.insert("file_sd_configs".to_owned(), json!([found(namespaces, folder)]));
    }
    Ok(configs)
}

/// The pods of these namespaces, by their files in this folder.
fn found(namespaces: &[&str], folder: &Path) -> Value {
    let files = namespaces.iter().map(|namespace| discovery::file(folder, namespace));
    json!({ "files": files.collect::<Vec<_>>(), "refresh_interval": "1s" })
}

fn relabelings(name: &str, selector: &Value, endpoint: &Value) -> Vec<Value> {
    let pod = |what: &str| format!("__meta_kubernetes_pod_{what}");
    let label = |key: &str| key.replace(['.', '/', '-'], "_");
    let keep = |from: String, regex: &Value| json!({ "source_labels": [from], "regex": regex, "action": "keep" });
    let mut rules = vec![json!({ "source_labels": [pod("phase")], "regex": "Failed|Succeeded", "action": "drop" })];
    for (key, value) in selector["matchLabels"].as_object().into_iter().flatten() {
        rules.push(keep(pod(&format!("label_{}", label(key))), value));
    }
    // All that there are ask whether a label exists.
    for expression in selector["matchExpressions"].as_array().into_iter().flatten() {
        let key = label(expression["key"].as_str().unwrap_or_default());
        rules.push(keep(pod(&format!("labelpresent_{key}")), &json!("true")));
    }
    rules.push(keep(pod("container_port_name"), &endpoint["port"]));
    for (from, to) in [
        ("__meta_kubernetes_namespace".to_owned(), "namespace"),
        (pod("container_name"), "container"),
        (pod("name"), "pod"),
    ] {
        rules.push(json!({ "source_labels": [from], "target_label": to }));
    }
    rules.push(json!({ "target_label": "job", "replacement": name }));
    rules.push(json!({ "target_label": "endpoint", "replacement": endpoint["port"] }));
    let own = endpoint["relabelings"].as_array().into_iter().flatten();
    rules.extend(own.filter_map(Value::as_object).map(in_words_of_prometheus));
    rules
}

/// A rule with the names of Prometheus: `source_labels` for `sourceLabels`.
fn in_words_of_prometheus(rule: &Map<String, Value>) -> Value {
    let fields = rule.iter().map(|(field, value)| {
        let letters = field.chars().map(|letter| {
            if letter.is_ascii_uppercase() {
                format!("_{}", letter.to_ascii_lowercase())
            } else {
                letter.to_string()
            }
        });
        (letters.collect(), value.clone())
    });
    Value::Object(fields.collect())
}

#[test]
fn both_ways_to_find_the_pods_can_be_read() {
    let monitors = include_str!("../../../../deploy/monitoring/pod-monitors.yaml");
    let monitors = of_pod_monitors(monitors, Path::new("out"), "here").unwrap();
    let document = include_str!("../../../../docs/guides/monitoring.md");
    let document = of_document(document, Path::new("out"), &["here"]).unwrap();
    assert_eq!((monitors.len(), document.len()), (4, 4));
    let cluster =
        json!({ "source_labels": ["__meta_kubernetes_pod_label_etcd_etcd_io_cluster"], "target_label": "cluster" });
    for configs in [&monitors, &document] {
        let rules = |config: &Value| config["relabel_configs"].as_array().unwrap().contains(&cluster);
        let found: Vec<_> = configs.iter().map(rules).collect();
        assert_eq!(found, [true, true, false, false]);
    }
}
