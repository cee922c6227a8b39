//! The agent's Prometheus metrics.

mod certificate_expiry;
mod join_duration;
mod leave_duration;
pub(crate) mod membership_changes;
mod volume_usage;
mod wait_time;

use std::sync::atomic::AtomicU64;

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::status::SeatPhase;
use muster_membership::{Action, Decision, MemberList, Reason, Time, Workload};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::{Registry, Unit};

use self::certificate_expiry::CertificateExpiry;
use self::join_duration::{JoinKind, JoinTimer};
use self::leave_duration::LeaveTimer;
use self::membership_changes::MembershipChange;
use self::volume_usage::VolumeUsage;
use self::wait_time::WaitTimes;
use crate::etcd::Etcd;
use crate::net::request_counts::RequestCounts;
use crate::pod::config::Config;

/// Buckets for the time until a seat votes, in seconds: from a new cluster on an idle machine to a database of
/// gigabytes.
const ENTRY_TIMES: [f64; 10] = [1.0, 2.0, 5.0, 10.0, 20.0, 30.0, 60.0, 120.0, 300.0, 1_800.0];
/// Buckets for the time until a member has left, in seconds: from a follower to a member that the quorum still needs.
const LEAVING_TIMES: [f64; 8] = [0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 60.0, 300.0];

/// The agent's metrics, all with the prefix `muster_agent`.
#[derive(Debug)]
pub(crate) struct AgentMetrics {
    decisions: Counter,
    actions: Counter,
    pub(crate) sick_restarts: Counter,
    changes: Family<MembershipChange, Counter>,
    seat: Family<SeatLabels, Gauge>,
    since: Family<SeatLabels, Gauge>,
    waited: Family<[(&'static str, &'static str); 1], Counter<f64, AtomicU64>>,
    waits: WaitTimes,
    voters: Gauge,
    alarms: Family<[(&'static str, &'static str); 1], Gauge>,
    differs: Gauge,
    founding: Histogram,
    joining: Histogram,
    leaving: Histogram,
    join_timer: JoinTimer,
    leave_timer: LeaveTimer,
}

/// The seat's state as labels of low cardinality.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct SeatLabels {
    phase: String,
    reason: &'static str,
}

impl Default for AgentMetrics {
    fn default() -> Self {
        Self {
            decisions: Counter::default(),
            actions: Counter::default(),
            sick_restarts: Counter::default(),
            changes: Family::default(),
            seat: Family::default(),
            since: Family::default(),
            waited: Family::default(),
            waits: WaitTimes::default(),
            voters: Gauge::default(),
            alarms: Family::default(),
            differs: Gauge::default(),
            founding: Histogram::new(ENTRY_TIMES),
            joining: Histogram::new(ENTRY_TIMES),
            leaving: Histogram::new(LEAVING_TIMES),
            join_timer: JoinTimer::default(),
            leave_timer: LeaveTimer::default(),
        }
    }
}

/// Registers the API server and etcd request counters.
pub(crate) fn count_requests(registry: &mut Registry, api: &RequestCounts, etcd: &Etcd) {
    registry.register(
        "api_requests",
        "Requests to the API server, by HTTP status code (none if there was no response)",
        api.family(),
    );
    registry.register(
        "etcd_requests",
        "Requests to local and remote etcd members, by result: ok, or the kind of failure",
        etcd.counts.family(),
    );
    registry.register(
        "etcd_late_answers",
        "Responses from etcd that arrived after the poll that requested them",
        etcd.late_responses.clone(),
    );
}

impl AgentMetrics {
    /// Creates the metrics and the registry that exports them.
    pub(crate) fn registered(config: &Config) -> (Self, Registry) {
        let metrics = Self::default();
        let mut registry = Registry::with_prefix("muster_agent");
        registry.register("decisions", "Decisions made", metrics.decisions.clone());
        registry.register("actions", "Actions attempted", metrics.actions.clone());
        registry.register(
            "sick_restarts",
            "Restarts of etcd because it could not serve while a quorum of the other voters did",
            metrics.sick_restarts.clone(),
        );
        registry.register(
            "seat",
            "Current state and reason of the seat, as in /status; the only series has the value 1",
            metrics.seat.clone(),
        );
        registry.register(
            "seat_since_timestamp_seconds",
            "Time at which the seat entered its current phase and reason, in seconds since the Unix epoch",
            metrics.since.clone(),
        );
        registry.register_with_unit(
            "waiting",
            "Time that the seat has spent without a vote, by reason for waiting",
            Unit::Seconds,
            metrics.waited.clone(),
        );
        registry.register(
            "etcd_alarm",
            "1 if a member has raised this etcd alarm, which blocks writes, otherwise 0",
            metrics.alarms.clone(),
        );
        registry.register(
            "data_differs",
            "1 if this member's data differed from the majority's in the last hash check, otherwise 0",
            metrics.differs.clone(),
        );
        registry.register(
            "build",
            "Version of the agent",
            Info::new([("version", env!("CARGO_PKG_VERSION"))]),
        );
        metrics.register_membership(&mut registry);
        registry.register_collector(Box::new(CertificateExpiry::new(
            config.certificates.clone(),
            config.run_dir(),
        )));
        registry.register_collector(Box::new(VolumeUsage(config.volume.clone().into())));
        (metrics, registry)
    }

    fn register_membership(&self, registry: &mut Registry) {
        registry.register(
            "voters",
            "Voters in the member list that the agent last read; 0 while the seat has no member",
            self.voters.clone(),
        );
        registry.register(
            "membership_changes",
            "Membership changes requested from etcd, by kind and result: ok, refused, or unknown if the outcome is \
             uncertain",
            self.changes.clone(),
        );
        registry.register_with_unit(
            "founding_duration",
            "Time from the founder's first poll until it is a voter",
            Unit::Seconds,
            self.founding.clone(),
        );
        registry.register_with_unit(
            "joining_duration",
            "Time from a joining seat's first poll until it is a voter",
            Unit::Seconds,
            self.joining.clone(),
        );
        registry.register_with_unit(
            "leaving_duration",
            "Time from a scale-down until the member is removed, as seen by the leader's agent",
            Unit::Seconds,
            self.leaving.clone(),
        );
    }

    /// Counts a decision and its actions, except workarounds.
    pub(crate) fn count(&self, decision: &Decision) {
        self.decisions.inc();
        let counted = decision.actions.iter().filter(|action| !action.is_workaround());
        self.actions.inc_by(counted.count() as u64);
    }

    /// Records the outcome of an action. `change` is its label if it changes the membership.
    pub(crate) fn acted(&mut self, step: &Action, change: Option<&'static str>, outcome: &anyhow::Result<()>) {
        if outcome.is_ok() {
            self.join_timer.step_done(step);
        }
        if let Some(change) = change.and_then(|change| MembershipChange::with(change, outcome)) {
            self.changes.get_or_create(&change).inc();
        }
    }

    /// Exports the current phase and reason, and removes the previous pair.
    pub(crate) fn show_seat(&mut self, phase: SeatPhase, reason: Option<Reason>, now: Time) {
        match self.join_timer.note(phase, now) {
            Some((JoinKind::Founding, took)) => self.founding.observe(took.as_secs_f64()),
            Some((JoinKind::Joining, took)) => self.joining.observe(took.as_secs_f64()),
            None => {}
        }
        let reason = reason.map_or("", Reason::name);
        if let Some((reason, seconds)) = self.waits.note(phase, reason, now) {
            self.waited.get_or_create(&[("reason", reason)]).inc_by(seconds);
        }
        let labels = SeatLabels {
            phase: name_of(phase),
            reason,
        };
        if self.seat.get(&labels).is_none() {
            self.seat.clear();
            self.seat.get_or_create(&labels).set(1);
            self.since.clear();
            self.since.get_or_create(&labels).set(Timestamp::now().as_second());
        }
    }

    /// Sets the number of voters.
    pub(crate) fn show_voters(&self, voters: usize) {
        self.voters.set(i64::try_from(voters).unwrap_or(i64::MAX));
    }

    /// Sets whether a member has raised `alarm`.
    pub(crate) fn show_alarm(&self, alarm: &'static str, raised: bool) {
        self.alarms.get_or_create(&[("alarm", alarm)]).set(raised.into());
    }

    /// Sets whether the member's data differs from that of the majority.
    pub(crate) fn show_difference(&self, differs: bool) {
        self.differs.set(differs.into());
    }

    /// Measures how long members take to leave. Every agent tracks this, and only the leader's agent exports it.
    pub(crate) fn note_members(
        &mut self,
        workload: Option<Workload>,
        list: Option<&MemberList>,
        leads: bool,
        now: Time,
    ) {
        let gone = self.leave_timer.note(workload, list, now);
        for took in gone.into_iter().filter(|_| leads) {
            self.leaving.observe(took.as_secs_f64());
        }
    }
}

/// The phase as the EtcdCluster's status writes it.
fn name_of(phase: SeatPhase) -> String {
    serde_json::json!(phase).as_str().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::kubernetes::mock_api::config;
    use crate::pod::certificates::Certificates;

    fn encoded(registry: &Registry) -> String {
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, registry).unwrap();
        text
    }

    fn lines(registry: &Registry, name: &str) -> Vec<String> {
        let text = encoded(registry);
        let lines = text.lines().filter(|line| line.starts_with(&format!("{name}{{")));
        lines.map(str::to_owned).collect()
    }

    #[test]
    fn the_release_is_a_label() {
        let text = encoded(&AgentMetrics::registered(&config()).1);
        let line = format!(
            r#"muster_agent_build_info{{version="{}"}} 1"#,
            env!("CARGO_PKG_VERSION")
        );
        assert!(text.lines().any(|found| found == line), "{text}");
    }

    #[test]
    fn only_the_current_phase_and_reason_are_exported() {
        let (mut metrics, registry) = AgentMetrics::registered(&config());
        let seat = |registry: &Registry| lines(registry, "muster_agent_seat");
        assert!(seat(&registry).is_empty());
        metrics.show_seat(SeatPhase::Waiting, Some(Reason::ApiServerRefused), Time(0));
        metrics.show_seat(SeatPhase::Waiting, Some(Reason::ApiServerRefused), Time(1));
        assert_eq!(
            seat(&registry),
            [r#"muster_agent_seat{phase="Waiting",reason="ApiServerRefused"} 1"#]
        );
        metrics.show_seat(SeatPhase::Voter, Some(Reason::Serving), Time(2));
        assert_eq!(
            seat(&registry),
            [r#"muster_agent_seat{phase="Voter",reason="Serving"} 1"#]
        );
        let since = lines(&registry, "muster_agent_seat_since_timestamp_seconds");
        assert!(since.len() == 1 && since[0].contains("Serving"), "{since:?}");
    }

    #[test]
    fn a_wait_counts_for_the_reason_that_it_had() {
        let (mut metrics, registry) = AgentMetrics::registered(&config());
        let (silent, nobody) = (Some(Reason::ApiServerSilent), Some(Reason::NoMemberAnswers));
        for (seconds, phase, reason) in [
            (10, SeatPhase::Waiting, silent),
            (12, SeatPhase::Waiting, silent),
            (13, SeatPhase::Joining, nobody),
            (17, SeatPhase::Voter, Some(Reason::Serving)),
            (99, SeatPhase::Voter, Some(Reason::Serving)),
        ] {
            metrics.show_seat(phase, reason, Time(seconds * 1_000));
        }
        let mut waited = lines(&registry, "muster_agent_waiting_seconds_total");
        waited.sort_unstable();
        let line = |reason, seconds| format!(r#"muster_agent_waiting_seconds_total{{reason="{reason}"}} {seconds}.0"#);
        assert_eq!(waited, [line("ApiServerSilent", 3), line("NoMemberAnswers", 4)]);
    }

    /// Alerts, dashboards and users' own rules rely on the names.
    #[test]
    fn the_exported_names_are_those_that_the_alerts_are_checked_against() {
        let tls = tempfile::tempdir().unwrap();
        let pem = rcgen::generate_simple_self_signed(["db".to_owned()])
            .unwrap()
            .cert
            .pem();
        std::fs::create_dir(tls.path().join("server")).unwrap();
        std::fs::write(tls.path().join("server/tls.crt"), pem).unwrap();
        let config = Config {
            certificates: Certificates::of_folder("db", tls.path()),
            volume: tls.path().to_owned(),
            ..config()
        };
        let (mut metrics, mut registry) = AgentMetrics::registered(&config);
        let (api, etcd) = (RequestCounts::default(), Etcd::default());
        count_requests(&mut registry, &api, &etcd);
        api.count("code", 200);
        etcd.counts.count("result", "ok");
        metrics.acted(&Action::AddLearner, Some("add"), &Ok(()));
        metrics.show_seat(SeatPhase::Waiting, None, Time(0));
        metrics.show_seat(SeatPhase::Voter, Some(Reason::Serving), Time(0));
        metrics.show_alarm("NOSPACE", false);
        let text = encoded(&registry);
        let samples = text.lines().filter(|line| !line.starts_with('#'));
        let names: BTreeSet<_> = samples.filter_map(|line| line.split(['{', ' ']).next()).collect();
        let listed = include_str!("../../../../tests/deploy/monitoring/exported/muster-agent.txt");
        assert_eq!(
            names.into_iter().collect::<Vec<_>>(),
            listed.lines().collect::<Vec<_>>()
        );
    }
}
