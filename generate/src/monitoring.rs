//! Objects of the Prometheus Operator: which pods Prometheus asks, and the alerts.
//!
//! The queries of alerts and dashboards expect the labels that are given here: `job`, `namespace`, `cluster` and `pod`. The
//! alerts are written as a rules file, which Prometheus takes without its operator, too.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use muster_api::protocol::names::{ARCHIVER_LABEL, BACKUP_OF, BACKUP_SCHEDULE, CLUSTER_LABEL};
use serde_json::{Value, json};

use super::operator::{NAME, NAMESPACE};
use super::{manifest, yaml};
use muster_operator::samples::ARCHIVER_PORT_NAME;

const API: &str = "monitoring.coreos.com/v1";

const POD_MONITORS: &str = "\
Generated. Prometheus Operator PodMonitors that scrape etcd, the agents, the operator and the archivers, with the labels
that the alerts and dashboards expect:
  kubectl apply --server-side -f pod-monitors.yaml -f prometheus-rule.yaml";

const ALERTS: &str = "\
Generated from alerts.yaml, the rules file for a Prometheus that runs without the Prometheus Operator.
docs/reference/metrics-and-alerts.md describes the alerts.";

/// The rules file in the folder `dir` of the manifests.
///
/// # Errors
/// It cannot be read.
pub(super) fn alerts(dir: &Path) -> anyhow::Result<String> {
    let path = dir.join("monitoring/alerts.yaml");
    fs::read_to_string(&path).with_context(|| {
        format!(
            "cannot read {}, the source of the PrometheusRule: set --dir to the manifest directory",
            path.display()
        )
    })
}

/// The manifest with the PodMonitors.
pub(super) fn pod_monitors() -> anyhow::Result<String> {
    let meta = |label: &str| format!("__meta_kubernetes_pod_label_{}", label.replace(['.', '/', '-'], "_"));
    let endpoint = |port: &str, job: &str| {
        json!({ "port": port, "relabelings": [
                { "targetLabel": "job", "replacement": job },
                { "sourceLabels": [meta(CLUSTER_LABEL)], "targetLabel": "cluster" },
            ] })
    };
    let clusters = json!({
        "namespaceSelector": { "any": true },
        "selector": { "matchExpressions": [{ "key": CLUSTER_LABEL, "operator": "Exists" }] },
        "podMetricsEndpoints": [endpoint("metrics", "muster-etcd"), endpoint("agent", "muster-agent")],
    });
    let operator = json!({
        "selector": { "matchLabels": { "app.kubernetes.io/name": NAME } },
        "podMetricsEndpoints": [{
            "port": "http",
            // Some metrics name the namespace of a cluster themselves.
            "honorLabels": true,
            "relabelings": [{ "targetLabel": "job", "replacement": NAME }],
        }],
    });
    let archivers = json!({
        "namespaceSelector": { "any": true },
        "selector": { "matchExpressions": [{ "key": ARCHIVER_LABEL, "operator": "Exists" }] },
        "podMetricsEndpoints": [{ "port": ARCHIVER_PORT_NAME, "relabelings": [
            { "targetLabel": "job", "replacement": "muster-archiver" },
            { "sourceLabels": [meta(BACKUP_OF)], "targetLabel": "cluster" },
            { "sourceLabels": [meta(BACKUP_SCHEDULE)], "targetLabel": "schedule" },
        ] }],
    });
    let object = |(name, spec)| {
        let object = json!({ "apiVersion": API, "kind": "PodMonitor", "metadata": metadata(name), "spec": spec });
        yaml(&object)
    };
    let monitors = vec![
        object(("muster-clusters", clusters))?,
        object((NAME, operator))?,
        object(("muster-archivers", archivers))?,
    ];
    Ok(manifest(POD_MONITORS, monitors))
}

/// The manifest with the PrometheusRule. It has the rules file `alerts` verbatim, with its comments.
pub(super) fn prometheus_rule(alerts: &str) -> anyhow::Result<String> {
    let head = yaml(&json!({ "apiVersion": API, "kind": "PrometheusRule", "metadata": metadata("muster") }))?;
    let groups = alerts.lines().skip_while(|line| line.starts_with('#'));
    let indented = groups.map(|line| {
        if line.is_empty() {
            "\n".into()
        } else {
            format!("  {line}\n")
        }
    });
    let rule = format!("{}\nspec:\n{}", head.trim_end(), indented.collect::<String>());
    Ok(manifest(ALERTS, vec![rule]))
}

fn metadata(name: &str) -> Value {
    json!({ "name": name, "namespace": NAMESPACE, "labels": { "app.kubernetes.io/name": NAME } })
}
