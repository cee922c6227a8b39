//! The operator's Prometheus metrics.

use std::collections::BTreeMap;
use std::hash::Hash;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use muster_api::Reason;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::{Metric, Registry, Unit};

use crate::k8s::conditions::ConditionKey;

#[derive(Debug)]
pub(crate) struct Metrics {
    registry: Registry,
    reconciliations: Family<Labels<1>, Counter>,
    duration: Histogram,
    queue: Gauge,
    last_success: Gauge,
    steps: Family<Labels<1>, Counter>,
    evictions: Counter,
    leading: Gauge,
    backups: Family<Labels<1>, Counter>,
    orders: Family<Labels<1>, Counter>,
    clusters: ClusterGauges,
}

/// The gauges that show the [`ClusterNumbers`].
#[derive(Debug)]
struct ClusterGauges {
    conditions: Family<Labels<3>, Gauge>,
    /// Healthy clusters have no series, and so take no memory.
    problems: Family<(ClusterLabels, Labels<2>), Gauge>,
    certificates: Family<ClusterLabels, Gauge>,
    ca_rotations: Family<ClusterLabels, Gauge>,
    last_backups: Family<ClusterLabels, Gauge>,
    healing: Family<(ClusterLabels, Labels<1>), Gauge>,
    terminating: Family<ClusterLabels, Gauge>,
    unwatched: Gauge,
}

/// The per-cluster values that are collected from the caches at each scrape. Clusters are named `namespace/name`.
#[derive(Debug, Default)]
pub(crate) struct ClusterNumbers {
    /// The number of clusters with each condition.
    pub(crate) conditions: BTreeMap<ConditionKey, i64>,
    /// The conditions that [are problems](ConditionKey::is_problem).
    pub(crate) problems: Vec<(String, ConditionKey)>,
    /// The earliest certificate expiry of each cluster, in Unix seconds.
    pub(crate) certificates: Vec<(String, i64)>,
    /// The time of the next step of each CA rotation, in Unix seconds.
    pub(crate) ca_rotations: Vec<(String, i64)>,
    /// The time of each cluster's last good backup, in Unix seconds.
    pub(crate) backups: Vec<(String, i64)>,
    /// The reason of each `Healing` condition.
    pub(crate) healing: Vec<(String, &'static str)>,
    /// 1 for each cluster with the `VolumeTerminating` condition.
    pub(crate) terminating: Vec<(String, i64)>,
    /// The number of watched namespaces whose watches are failing.
    pub(crate) unwatched: i64,
}

/// The names and values of labels whose values come from fixed lists.
type Labels<const N: usize> = [(&'static str, &'static str); N];

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ClusterLabels {
    namespace: String,
    cluster: String,
}

impl ClusterLabels {
    /// The labels of the cluster with this `namespace/name`.
    fn new(name: &str) -> Self {
        let (namespace, cluster) = name.split_once('/').unwrap_or_default();
        Self {
            namespace: namespace.to_owned(),
            cluster: cluster.to_owned(),
        }
    }
}

impl Default for Metrics {
    fn default() -> Self {
        let mut registry = Registry::with_prefix("muster_operator");
        let duration = Histogram::new([0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 5.0]);
        registry.register_with_unit(
            "reconciliation_duration",
            "Duration of reconciliations",
            Unit::Seconds,
            duration.clone(),
        );
        Self {
            reconciliations: register(
                &mut registry,
                "reconciliations",
                "Reconciliations by result: ok, or the error category (blocked, certificate, conflict, deadline, \
                 refused, read, unreadable, write)",
            ),
            duration,
            queue: register(
                &mut registry,
                "queued_reconciliations",
                "EtcdClusters that are being reconciled or are queued",
            ),
            last_success: register(
                &mut registry,
                "last_success_timestamp_seconds",
                "Unix time of the last successful reconciliation; can be old while all clusters are idle",
            ),
            steps: register(
                &mut registry,
                "sizing_steps",
                "Cluster size changes by step, which is the reason of the corresponding Event",
            ),
            evictions: register(&mut registry, "evictions", "Pods evicted for replacement"),
            leading: register(&mut registry, "leading", "1 if this replica is the leader, else 0"),
            backups: register(&mut registry, "backups", "Finished backups by result: ok or failed"),
            orders: register(
                &mut registry,
                "healing_orders",
                "Ended orders to replace a member, by result: completed or withdrawn",
            ),
            clusters: ClusterGauges::new(&mut registry),
            registry,
        }
    }
}

impl ClusterGauges {
    fn new(registry: &mut Registry) -> Self {
        Self {
            conditions: register(
                registry,
                "cluster_conditions",
                "EtcdClusters by condition, status and reason; reported by the leader only",
            ),
            problems: register(
                registry,
                "cluster_problem",
                "1 for an EtcdCluster that is QuorumLost, Stalled or Degraded, or fails at BackedUp or Archiving",
            ),
            certificates: register(
                registry,
                "certificates_end_timestamp_seconds",
                "Unix time at which the first certificate of an EtcdCluster expires; only for clusters with TLS",
            ),
            ca_rotations: register(
                registry,
                "ca_rotation_deadline_timestamp_seconds",
                "Unix time by which the clients of an EtcdCluster must reload their certificates; only during a CA \
                 rotation",
            ),
            last_backups: register(
                registry,
                "last_backup_timestamp_seconds",
                "Unix time of the last successful backup of an EtcdCluster; absent if there is none",
            ),
            healing: register(
                registry,
                "healing",
                "1 for an EtcdCluster with the Healing condition, by its reason",
            ),
            terminating: register(
                registry,
                "volume_terminating",
                "1 for an EtcdCluster with the VolumeTerminating condition",
            ),
            unwatched: register(
                registry,
                "unwatched_namespaces",
                "Namespaces in which a watch keeps failing, so that changes are not detected; at most 1 when watching \
                 all namespaces",
            ),
        }
    }
}

/// Registers a new metric, and returns it.
fn register<M: Metric + Clone + Default>(registry: &mut Registry, name: &str, help: &str) -> M {
    let metric = M::default();
    registry.register(name, help, metric.clone());
    metric
}

/// Counts a reconciliation in `queued_reconciliations` until it is dropped.
#[derive(Debug)]
pub(crate) struct QueuePlace(Gauge);

impl Drop for QueuePlace {
    fn drop(&mut self) {
        self.0.dec();
    }
}

impl Metrics {
    /// Counts a reconciliation as waiting or running, until the result is dropped.
    pub(crate) fn queued(&self) -> QueuePlace {
        self.queue.inc();
        QueuePlace(self.queue.clone())
    }

    /// Records a finished reconciliation. `result` is `ok` or the error's category.
    pub(crate) fn reconciled(&self, result: &'static str, took: Duration) {
        if result == "ok" {
            let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
            self.last_success.set(i64::try_from(now.as_secs()).unwrap_or(i64::MAX));
        }
        self.reconciliations.get_or_create(&[("result", result)]).inc();
        self.duration.observe(took.as_secs_f64());
    }

    /// Counts a change of a cluster's size.
    pub(crate) fn sized(&self, step: Reason) {
        self.steps.get_or_create(&[("step", step.name())]).inc();
    }

    pub(crate) fn evicted(&self) {
        self.evictions.inc();
    }

    /// Counts the end of an order to replace a member. `result` is `completed` or `withdrawn`.
    pub(crate) fn order_ended(&self, result: &'static str) {
        self.orders.get_or_create(&[("result", result)]).inc();
    }

    /// Counts a finished backup. `result` is `ok` or `failed`.
    pub(crate) fn backed_up(&self, result: &'static str) {
        self.backups.get_or_create(&[("result", result)]).inc();
    }

    /// Records whether this operator holds the Lease.
    pub(crate) fn lead(&self, leading: bool) {
        self.leading.set(leading.into());
    }

    /// Encodes the metrics in the OpenMetrics text format.
    pub(crate) fn text(&self, numbers: ClusterNumbers) -> String {
        let gauges = &self.clusters;
        let of_cluster = |(name, value): (String, i64)| (ClusterLabels::new(&name), value);
        fill(&gauges.certificates, numbers.certificates, of_cluster);
        fill(&gauges.ca_rotations, numbers.ca_rotations, of_cluster);
        fill(&gauges.last_backups, numbers.backups, of_cluster);
        fill(&gauges.terminating, numbers.terminating, of_cluster);
        gauges.unwatched.set(numbers.unwatched);
        fill(&gauges.healing, numbers.healing, |(name, reason)| {
            ((ClusterLabels::new(&name), [("reason", reason)]), 1)
        });
        fill(&gauges.problems, numbers.problems, |(name, problem)| {
            let labels = [("condition", problem.condition), ("reason", problem.reason)];
            ((ClusterLabels::new(&name), labels), 1)
        });
        fill(&gauges.conditions, numbers.conditions, |(told, clusters)| {
            let labels = [
                ("condition", told.condition),
                ("status", told.status),
                ("reason", told.reason),
            ];
            (labels, clusters)
        });
        let mut text = String::new();
        // Writing to a String does not fail.
        let _ = encode(&mut text, &self.registry);
        text
    }
}

/// Replaces all series of the gauge. `series` gives the labels and the value for each item that was `found`.
fn fill<T, L>(gauge: &Family<L, Gauge>, found: impl IntoIterator<Item = T>, series: impl Fn(T) -> (L, i64))
where
    L: Clone + Eq + Hash,
{
    gauge.clear();
    for (labels, value) in found.into_iter().map(series) {
        gauge.get_or_create(&labels).set(value);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const STALLED: ConditionKey = ConditionKey {
        condition: "Stalled",
        status: "True",
        reason: "InvalidSpec",
    };

    /// Alerts, dashboards and users' own rules rely on the names.
    #[test]
    fn the_exported_names_are_those_that_the_alerts_are_checked_against() {
        let metrics = Metrics::default();
        metrics.reconciled("ok", Duration::from_millis(7));
        metrics.sized(Reason::Growing);
        let told = ConditionKey {
            condition: "Ready",
            status: "True",
            reason: "MembersReady",
        };
        metrics.backed_up("ok");
        metrics.order_ended("completed");
        let text = metrics.text(ClusterNumbers {
            conditions: [(told, 9)].into(),
            problems: vec![("ns/db".into(), STALLED)],
            certificates: vec![("ns/db".into(), 1)],
            backups: vec![("ns/db".into(), 1)],
            unwatched: 0,
            healing: vec![("ns/db".into(), "HealingHeld")],
            ca_rotations: vec![("ns/db".into(), 1)],
            terminating: vec![("ns/db".into(), 1)],
        });
        let samples = text.lines().filter(|line| !line.starts_with('#'));
        let names: BTreeSet<_> = samples.filter_map(|line| line.split(['{', ' ']).next()).collect();
        let listed = include_str!("../../../tests/deploy/monitoring/exported/muster-operator.txt");
        assert_eq!(
            names.into_iter().collect::<Vec<_>>(),
            listed.lines().collect::<Vec<_>>()
        );
    }

    #[test]
    fn a_reconciliation_is_in_the_queue_until_it_ends() {
        let metrics = Metrics::default();
        let text = || metrics.text(ClusterNumbers::default());
        let place = metrics.queued();
        assert!(
            text().contains("muster_operator_queued_reconciliations 1\n"),
            "{}",
            text()
        );
        drop(place);
        assert!(
            text().contains("muster_operator_queued_reconciliations 0\n"),
            "{}",
            text()
        );
    }

    #[test]
    fn only_a_success_moves_the_time_of_the_last_one() {
        let metrics = Metrics::default();
        let never = "muster_operator_last_success_timestamp_seconds 0\n";
        metrics.reconciled("write", Duration::ZERO);
        assert!(metrics.text(ClusterNumbers::default()).contains(never));
        metrics.reconciled("ok", Duration::ZERO);
        assert!(!metrics.text(ClusterNumbers::default()).contains(never));
    }

    #[test]
    fn every_metric_carries_the_prefix() {
        let metrics = Metrics::default();
        metrics.reconciled("ok", Duration::from_millis(7));
        metrics.sized(Reason::Growing);
        metrics.lead(true);
        let ready = ConditionKey {
            condition: "Ready",
            status: "True",
            reason: "MembersReady",
        };
        let numbers = |clusters, name: &str| ClusterNumbers {
            conditions: [(ready, clusters)].into(),
            problems: vec![(name.into(), STALLED)],
            certificates: vec![(name.into(), 1_800_000_000)],
            backups: vec![(name.into(), 1_700_000_000)],
            unwatched: 1,
            healing: vec![(name.into(), "HealingHeld")],
            ca_rotations: vec![],
            terminating: vec![],
        };
        metrics.text(numbers(9, "ns/gone"));
        let text = metrics.text(numbers(7, "ns/db"));
        for line in [
            "muster_operator_cluster_conditions{condition=\"Ready\",status=\"True\",reason=\"MembersReady\"} 7",
            "muster_operator_reconciliations_total{result=\"ok\"} 1",
            "muster_operator_sizing_steps_total{step=\"Growing\"} 1",
            "muster_operator_leading 1",
            "muster_operator_cluster_problem{namespace=\"ns\",cluster=\"db\",condition=\"Stalled\",reason=\"InvalidSpec\"} 1",
            "muster_operator_healing{namespace=\"ns\",cluster=\"db\",reason=\"HealingHeld\"} 1",
            "muster_operator_certificates_end_timestamp_seconds{namespace=\"ns\",cluster=\"db\"} 1800000000",
            "muster_operator_last_backup_timestamp_seconds{namespace=\"ns\",cluster=\"db\"} 1700000000",
            "muster_operator_unwatched_namespaces 1",
            "muster_operator_reconciliation_duration_seconds_count 1",
        ] {
            assert!(text.contains(line), "{line} in\n{text}");
        }
        assert!(!text.contains("gone"), "{text}");
        let strange = text
            .lines()
            .find(|line| !line.starts_with('#') && !line.starts_with("muster_operator_"));
        assert_eq!(strange, None);
    }
}
