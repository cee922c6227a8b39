//! Alerts and dashboards against what they speak of: metrics that are exported, `docs/troubleshooting/failure-modes.md`, and
//! `docs/reference/metrics-and-alerts.md`. promtool plays the alerts: `make monitoring-tests`.

mod queries;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

/// The alerts of etcd's own mixin (`contrib/mixin` of etcd 3.7), whose runbooks are to fit.
const MIXIN: &[&str] = &[
    "etcdDatabaseHighFragmentationRatio",
    "etcdDatabaseQuotaLowSpace",
    "etcdExcessiveDatabaseGrowth",
    "etcdGRPCRequestsSlow",
    "etcdHighCommitDurations",
    "etcdHighFsyncDurations",
    "etcdHighNumberOfFailedGRPCRequests",
    "etcdHighNumberOfFailedProposals",
    "etcdHighNumberOfLeaderChanges",
    "etcdInsufficientMembers",
    "etcdMemberCommunicationSlow",
    "etcdMembersDown",
    "etcdNoLeader",
];
/// Metrics that Prometheus itself makes.
const OF_PROMETHEUS: &[&str] = &["up", "ALERTS"];
/// Metrics that not every etcd exports: the first with `--metrics=extensive`, the second since 3.7. Each may only be used
/// beside something else.
const NOT_EVERYWHERE: &[&str] = &[
    "grpc_server_handling_seconds_bucket",
    "etcd_server_request_duration_seconds_bucket",
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The files of a folder, as text.
fn read_all(folder: &str) -> Vec<String> {
    let files = fs::read_dir(root().join(folder)).expect(folder);
    let paths = files.map(|file| file.expect(folder).path());
    paths
        .map(|path| fs::read_to_string(path).expect("a text file"))
        .collect()
}

/// The rules of all groups.
fn alerts() -> Vec<Value> {
    let rules: Value = serde_saphyr::from_str(&read("deploy/monitoring/alerts.yaml")).expect("YAML");
    let groups = rules["groups"].as_array().expect("groups of rules");
    groups
        .iter()
        .flat_map(|group| group["rules"].as_array().expect("the rules of a group").clone())
        .collect()
}

fn names(alerts: &[Value]) -> BTreeSet<&str> {
    alerts
        .iter()
        .map(|alert| alert["alert"].as_str().expect("the name of an alert"))
        .collect()
}

/// Every query of a dashboard: of its panels, and the first argument of those that fill its variables.
fn queries_of(dashboard: &Value, found: &mut Vec<String>) {
    match dashboard {
        Value::Array(parts) => parts.iter().for_each(|part| queries_of(part, found)),
        Value::Object(parts) => {
            found.extend(parts.get("expr").and_then(Value::as_str).map(str::to_owned));
            let values = parts.get("definition").and_then(Value::as_str);
            let values = values.and_then(|query| query.strip_prefix("label_values("));
            found.extend(values.and_then(|query| Some(query.rsplit_once(',')?.0.to_owned())));
            parts.values().for_each(|part| queries_of(part, found));
        }
        _ => {}
    }
}

#[test]
fn each_query_asks_for_metrics_that_are_exported() {
    let exported = |program| read(&format!("tests/deploy/monitoring/exported/{program}.txt"));
    let own = ["muster-agent", "muster-archiver", "muster-operator"]
        .map(exported)
        .concat();
    let releases = ["etcd-3.5", "etcd-3.6", "etcd-3.7"].map(exported);
    let is_known = |name: &str| {
        let has = |names: &String| names.lines().any(|line| line == name);
        has(&own) || releases.iter().all(has) || OF_PROMETHEUS.contains(&name) || NOT_EVERYWHERE.contains(&name)
    };
    let mut queries: Vec<_> = alerts()
        .iter()
        .map(|alert| alert["expr"].as_str().unwrap().to_owned())
        .collect();
    for dashboard in read_all("deploy/monitoring/dashboards") {
        let before = queries.len();
        queries_of(&serde_json::from_str(&dashboard).unwrap(), &mut queries);
        assert!(queries.len() > before + 20, "a dashboard without queries");
    }
    for query in queries {
        let metrics = queries::metrics(&query);
        assert!(!metrics.is_empty(), "no metric in {query}");
        let unknown: Vec<_> = metrics.iter().filter(|name| !is_known(name)).collect();
        assert!(unknown.is_empty(), "nobody exports {unknown:?}, in {query}");
    }
}

#[test]
fn each_alert_links_to_a_failure_mode() {
    let page = "docs/troubleshooting/failure-modes.md";
    let document = read(page);
    for alert in alerts() {
        let title = alert["annotations"]["failure_mode"].as_str().unwrap_or_default();
        let heading = format!("### {title}");
        let headings = document.lines().filter(|line| *line == heading).count();
        assert_eq!(headings, 1, "{}: headings {title:?}", alert["alert"]);
        let runbook = format!("{page}#{}", title.to_lowercase().replace(' ', "-"));
        assert_eq!(alert["annotations"]["runbook"], runbook, "{}", alert["alert"]);
    }
}

#[test]
fn each_alert_of_etcds_mixin_is_here() {
    let alerts = alerts();
    let missing: Vec<_> = MIXIN.iter().filter(|name| !names(&alerts).contains(*name)).collect();
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn each_alert_is_explained_and_played() {
    let document = read("docs/reference/metrics-and-alerts.md");
    let stories = read_all("tests/deploy/monitoring/alerts").concat();
    for name in names(&alerts()) {
        assert!(
            document.contains(&format!("| `{name}` |")),
            "docs/reference/metrics-and-alerts.md does not explain {name}"
        );
        assert!(
            stories.contains(&format!("alertname: {name}\n")),
            "no story in which {name} fires"
        );
    }
}
