//! The checks of `doctor`. Each is a pure function that detects one problem.

mod disks;
mod history;
mod release;

use std::collections::BTreeSet;

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::crd::status::SeatPhase;
use muster_api::values::password::WRONG_PASSWORD;
use serde::Serialize;

use self::disks::{faulty_disks, slow_disks};
use crate::alarm::{CORRUPT, NOSPACE, corrupt, raised};
use crate::failure_modes::reason;
use crate::kubectl::Kubectl;
use crate::objects::ClusterObject;
use crate::text::{bytes, percent};
use crate::view::conditions::{TROUBLES, is_complaint};
use crate::view::detail::ClusterDetail;
use crate::view::messages::split;
use crate::view::notices::notices;
use crate::view::rank::affected_pod;
use crate::view::seat::SeatLine;

/// Database size, in percent of the quota, that triggers a warning.
const NEARLY_FULL: u64 = 80;
/// Minimum reclaimable bytes for which a defragmentation is recommended.
const WORTH_IT: u64 = 256 << 20;
/// Maximum lag, in Raft entries, that is tolerated as transient.
const MOST_LAG: u64 = 5_000;

/// Severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) enum Severity {
    /// Nothing is failing yet, or the state may be intended.
    Warning,
    /// Something is failing.
    Problem,
}

/// A finding.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct Diagnosis {
    pub(super) severity: Severity,
    pub(super) sentence: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) advice: Option<String>,
    /// The type of the condition that `sentence` starts with.
    #[serde(skip)]
    pub(super) condition: Option<String>,
}

impl Diagnosis {
    /// The message without the leading condition type.
    pub(super) fn message(&self) -> &str {
        let message = self
            .condition
            .as_ref()
            .and_then(|kind| self.sentence.strip_prefix(kind)?.strip_prefix(": "));
        message.unwrap_or(&self.sentence)
    }

    pub(super) fn problem(sentence: impl Into<String>, advice: impl Into<String>) -> Self {
        Self {
            severity: Severity::Problem,
            sentence: sentence.into(),
            advice: Some(advice.into()),
            condition: None,
        }
    }

    pub(super) fn warning(sentence: impl Into<String>, advice: impl Into<String>) -> Self {
        Self {
            severity: Severity::Warning,
            ..Self::problem(sentence, advice)
        }
    }
}

/// The input of the checks.
pub(super) struct Examined<'a> {
    pub(super) detail: &'a ClusterDetail,
    pub(super) cluster: &'a ClusterObject,
    /// Names of the disruption budgets that select the cluster's pods.
    pub(super) budgets: Vec<String>,
    pub(super) kubectl: &'a Kubectl,
    pub(super) now: Timestamp,
}

impl Examined<'_> {
    /// A command of this plugin for the cluster, for use in a sentence.
    fn muster(&self, command: &str) -> String {
        self.kubectl.muster(&format!("{command} {}", self.detail.cluster.name))
    }
}

type Check = fn(&Examined<'_>) -> Vec<Diagnosis>;

const OF_OPERATOR: &[Check] = &[
    operator,
    faulty_disks,
    conditions,
    answers,
    leaders,
    alarms,
    databases,
    history::postponed_compaction,
    behind,
    slow_disks,
    budgets,
    certificates,
    restored,
];
/// The agents' messages have the alarms and the database's size, with advice for the chart.
const OF_CHART: &[Check] = &[release::seats, answers, leaders, behind, slow_disks, budgets];

/// Runs all checks. The most severe findings come first.
pub(super) fn examine(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let checks = if examined.cluster.spec.is_release {
        OF_CHART
    } else {
        OF_OPERATOR
    };
    let mut found: Vec<_> = checks.iter().flat_map(|check| check(examined)).collect();
    let notices = notices(examined.detail, examined.kubectl).into_iter();
    found.extend(notices.map(|notice| Diagnosis::warning(notice.message, notice.advice)));
    found.sort_by_key(|diagnosis| std::cmp::Reverse(diagnosis.severity));
    found
}

fn operator(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let seen = examined
        .cluster
        .status
        .as_ref()
        .and_then(|status| status.observed_generation);
    match (seen, examined.cluster.metadata.generation) {
        // -1 is the CRD's default.
        (None | Some(-1), Some(_)) => vec![Diagnosis::problem(
            "No operator has reconciled this EtcdCluster yet.",
            "Check that the operator is running and watches this namespace: see docs/getting-started/install.md.",
        )],
        (Some(seen), Some(latest)) if seen < latest => vec![Diagnosis::warning(
            "The operator has not reconciled the latest spec.",
            "If this lasts more than a minute, check that the operator is running and read its log.",
        )],
        _ => vec![],
    }
}

fn conditions(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let mut said = BTreeSet::new();
    let conditions = examined.detail.conditions.iter();
    let reported = conditions.filter(|condition| is_complaint(condition));
    let reported = reported.filter(|condition| said.insert((&condition.reason, &condition.message)));
    reported
        .map(|condition| Diagnosis {
            severity: if TROUBLES.contains(&condition.type_.as_str()) {
                Severity::Problem
            } else {
                Severity::Warning
            },
            sentence: format!("{}: {}", condition.type_, condition.message),
            advice: reason(&condition.reason).and_then(|reason| {
                let lines = split(&condition.message, &examined.detail.seats);
                let pod = affected_pod(reason, &lines, &examined.detail.seats);
                examined.detail.advice(examined.kubectl, reason, pod)
            }),
            condition: Some(condition.type_.clone()),
        })
        .collect()
}

fn answers(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let size = usize::try_from(examined.detail.cluster.size).unwrap_or_default();
    let explaining = [Reason::CertificateUnusable, Reason::VolumeFull].map(Reason::name);
    // Before the cluster has started, the agents hold etcd back on purpose, and the other checks report why.
    let none_responds = examined.detail.figures().next().is_none();
    let waiting = [SeatPhase::Waiting, SeatPhase::Lost].map(SeatPhase::name);
    let is_held = |seat: &SeatLine| none_responds && seat.member_id.is_none() && waiting.contains(&&*seat.phase);
    // The wanted seats have the lowest ordinals.
    let seats = examined.detail.seats.iter().enumerate();
    let silent = seats.filter_map(|(number, seat)| {
        let name = &seat.name;
        let (sentence, advice) = match (&seat.unanswered, &seat.etcd) {
            _ if seat.disk_fault.is_some() || explaining.contains(&seat.reason.as_str()) => return None,
            (Some(_), _) if is_held(seat) => return None,
            (Some(why), _) if why.contains(WRONG_PASSWORD) => {
                return Some(Diagnosis::warning(
                    format!("etcd rejects the root password that {name} has mounted, so its member was not checked."),
                    "After a change, the pods get the new password within 2 min.",
                ));
            }
            (Some(why), _) => (
                format!("etcd in {name} is not responding: {why}"),
                format!(
                    "If its node is up, read its log with `{}`.",
                    examined.kubectl.command(&format!("logs {name} -c etcd"))
                ),
            ),
            (None, None) if number < size => (
                format!("etcd is not running in {name} (its pod is {}).", seat.pod),
                format!("Run {} for the cause.", examined.muster("why")),
            ),
            _ => return None,
        };
        Some(Diagnosis::problem(sentence, advice))
    });
    silent.collect()
}

/// Members agree on the leader, except briefly during an election, or if a disk fails.
fn leaders(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let none = examined.detail.figures().any(|figures| figures.leader.0 == 0);
    let advice = "Check again in a few seconds: an election takes about 1 s. If this persists, check the \
                  network between members.";
    if none && examined.detail.seats.iter().all(|seat| seat.disk_fault.is_none()) {
        vec![Diagnosis::problem("A member has no leader.", advice)]
    } else {
        vec![]
    }
}

fn alarms(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let cluster = &examined.detail.cluster.name;
    let members: Vec<_> = examined.detail.figures().collect();
    let corrupt = corrupt(&members).unwrap_or_default();
    let muster = |command: &str, rest: &str| examined.kubectl.muster(&format!("{command} {cluster}{rest}"));
    let alarms = raised(&members).into_iter().map(|alarm| {
        let mut seats = examined.detail.seats.iter();
        let seat = seats.find(|seat| seat.member_id == Some(alarm.member));
        let advice = match (alarm.kind.as_str(), seat) {
            (NOSPACE, _) => making_room(examined),
            (CORRUPT, Some(seat)) if corrupt.contains(&alarm.member) => format!(
                "Its data differs from the other members'. Run {}, after which the agents clear the alarm.",
                muster("replace", &format!(" {}", seat.name))
            ),
            _ => format!(
                "It is unclear which members have correct data, so do not replace any volume yet. Compare \
                 them with {}.",
                muster("etcdctl", " -- endpoint hashkv --cluster")
            ),
        };
        let whose = seat.map_or("an unknown member", |seat| &seat.name);
        Diagnosis::problem(format!("etcd has raised the {} alarm for {whose}.", alarm.kind), advice)
    });
    alarms.collect()
}

/// What the leader's agent says about the database.
fn database_message<'a>(examined: &'a Examined<'_>) -> Option<&'a str> {
    let seats = examined.cluster.status.iter().flat_map(|status| &status.seats);
    seats.map(|seat| &*seat.database_message).find(|it| !it.is_empty())
}

/// The advice for a full database. A member's figures do not tell live data from history, or whether its WAL fits.
fn making_room(examined: &Examined<'_>) -> String {
    if let Some(message) = database_message(examined) {
        return message.to_owned();
    }
    let [usage, defrag] = ["usage", "defrag"].map(|command| examined.muster(command));
    format!(
        "Raise spec.storage.quota, or run {usage}: delete keys if live data fills it, then compact and run {defrag}."
    )
}

fn databases(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let named = examined.cluster.spec.quota();
    let reported = database_message(examined).map(|it| Diagnosis::warning(it, "See docs/guides/defragmentation.md."));
    let mut found = Vec::from_iter(reported);
    for (SeatLine { name, .. }, figures) in examined.detail.answering() {
        let size = figures.database_bytes;
        let quota = figures.database_quota_bytes.unwrap_or(named);
        let free = size.saturating_sub(figures.database_bytes_in_use);
        if size >= quota / 100 * NEARLY_FULL {
            let sentence = format!(
                "The database of {name} is {}, {} of its quota. etcd rejects writes once the quota is reached.",
                bytes(size),
                percent(size, quota)
            );
            found.push(Diagnosis::warning(sentence, making_room(examined)));
        } else if free >= WORTH_IT && free > size / 2 {
            let sentence = format!(
                "The database of {name} is fragmented: {} of {} is unused.",
                bytes(free),
                bytes(size)
            );
            let advice = format!("Reclaim the space with {}.", examined.muster("defrag"));
            found.push(Diagnosis::warning(sentence, advice));
        }
    }
    found
}

fn behind(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let seats = examined.detail.seats.iter().filter(|seat| seat.lag > Some(MOST_LAG));
    let late = seats.map(|seat| {
        let lag = seat.lag.unwrap_or_default();
        let advice = "Check its disk and CPU limit. Search the etcd log for \"slow fdatasync\" or \"took too long\".";
        Diagnosis::warning(
            format!("{} is {lag} Raft entries behind the other members.", seat.name),
            advice,
        )
    });
    late.collect()
}

/// The API server refuses to evict a pod that two PodDisruptionBudgets select, whatever they allow.
fn budgets(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let budgets = &examined.budgets;
    if budgets.len() < 2 {
        return vec![];
    }
    let sentence = format!(
        "{} PodDisruptionBudgets select the pods ({}), so none can be evicted.",
        budgets.len(),
        budgets.join(", ")
    );
    let advice = format!(
        "Delete all except {}, which Muster manages.",
        examined.detail.cluster.name
    );
    vec![Diagnosis::problem(sentence, advice)]
}

/// Reports expired certificates. The operator, if there is one, warns earlier with `CertificatesExpiring`.
fn certificates(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let ended = examined
        .detail
        .cluster
        .certificates_end
        .filter(|end| *end <= examined.now);
    let ended = ended.map(|end| {
        let sentence = format!("A certificate expired on {}.", end.strftime("%Y-%m-%d"));
        Diagnosis::problem(sentence, "Find out why it was not renewed: see docs/guides/tls.md.")
    });
    ended.into_iter().collect()
}

/// Reports a restore that left out stored writes, until `spec.bootstrap` is removed.
fn restored(examined: &Examined<'_>) -> Vec<Diagnosis> {
    let source = examined.detail.cluster.restored_from.as_ref();
    let shortfall = source
        .filter(|_| examined.cluster.spec.bootstrap.is_some())
        .and_then(|it| it.shortfall());
    let advice =
        "To get those writes, restore again with until: {end: true}. To accept the loss, remove spec.bootstrap.";
    let warning = |it| {
        Diagnosis::warning(
            format!("The cluster was restored from a snapshot that is {it}."),
            advice,
        )
    };
    shortfall.map(warning).into_iter().collect()
}

#[cfg(test)]
pub(super) mod tests;
