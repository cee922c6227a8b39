//! The detailed view of one cluster: its seats, conditions and certificates.

use std::fmt::Write as _;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::crd::conditions::READY;
use muster_api::crd::endpoints::Endpoints;
use muster_api::crd::status::LastBackup;
use muster_api::crd::users::UserStatus;
use muster_api::protocol::rollback::order::RollbackPhase;
use serde::Serialize;

use super::cluster::ClusterLine;
use super::conditions::{holds, is_complaint, style};
use super::messages::{Line, Printed, SEE_ABOVE, grouped, split};
use super::seat::SeatLine;
use super::users::users;
use crate::etcd::EndpointStatus;
use crate::failure_modes::{Subject, about};
use crate::kubectl::Kubectl;
use crate::text::{BAD, GOOD, HEAD, Table, UNKNOWN, WARN, age, bytes, duration, paint, percent, value_or};

/// The details of a cluster.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ClusterDetail {
    #[serde(flatten)]
    pub(crate) cluster: ClusterLine,
    pub(crate) seats: Vec<SeatLine>,
    pub(crate) conditions: Vec<Condition>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) users: Vec<UserStatus>,
}

/// Formats the details. `wide` adds columns, the messages of healthy seats, and conditions that are not true.
pub(crate) fn detail(shown: &ClusterDetail, wide: bool, now: Timestamp) -> String {
    let mut text = head(&shown.cluster, now);
    text.push('\n');
    text.push_str(&seat_table(&shown.seats, wide));
    let mut printed = Printed::default();
    text.push_str(&sentences(&shown.seats, wide, &mut printed, now));
    text.push_str(&users(&shown.users, wide));
    let conditions: Vec<_> = shown
        .conditions
        .iter()
        .filter(|condition| wide || holds(condition) || is_complaint(condition) || condition.type_ == READY)
        .collect();
    if !conditions.is_empty() {
        text.push('\n');
        text.push_str(&condition_table(&conditions, &shown.seats, &mut printed, now));
    }
    text
}

fn head(cluster: &ClusterLine, now: Timestamp) -> String {
    let title = paint(HEAD, &format!("{}/{}", cluster.namespace, cluster.name));
    let phase = cluster.coloured_phase();
    let mut text = format!("{title}: {phase}, {} of {} ready", cluster.ready, cluster.size);
    if let Some(reason) = &cluster.reason
        && cluster.reason != cluster.phase
    {
        let _ = write!(text, ", {}", paint(BAD, reason));
    }
    if let Some(version) = &cluster.version {
        let _ = write!(text, ", etcd {version}");
    }
    if let Some(target) = &cluster.target_version {
        let _ = write!(text, " (changing to {target})");
    }
    text.push('\n');
    if let Some(end) = cluster.certificates_end {
        let left = end.as_second() - now.as_second();
        let date = end.strftime("%Y-%m-%d");
        let _ = match left {
            ..=0 => writeln!(text, "{} on {date}", paint(BAD, "A certificate expired")),
            _ => writeln!(text, "Next certificate expiry: {date}, in {}", duration(left)),
        };
    }
    if let Some(LastBackup { name, taken_at, .. }) = &cluster.last_backup {
        let ago = age(taken_at.parse().ok(), now);
        let _ = writeln!(text, "Last successful backup: {name}, taken {ago} ago");
    }
    if let Some(source) = &cluster.restored_from {
        let _ = writeln!(text, "Restored from {}", source.describe());
    }
    // The Reconciling condition shows a rollback in progress, and the line above shows a completed one.
    if let Some(rollback) = cluster.rollback.as_ref().filter(|it| it.phase == RollbackPhase::Failed) {
        let _ = writeln!(
            text,
            "{} {}",
            paint(WARN, "The last rollback failed:"),
            rollback.message
        );
    }
    text.extend(cluster.endpoints.as_ref().map(endpoints));
    text
}

/// Formats the endpoints. Member URLs are joined with commas, as clients expect them.
fn endpoints(endpoints: &Endpoints) -> String {
    let lines = [
        ("Client URL", endpoints.client.clone()),
        ("HTTP URL", endpoints.http.clone()),
        ("Member URLs", endpoints.members.join(",")),
        ("Client Secret", endpoints.secret_name.clone().unwrap_or_default()),
    ];
    let known = lines.iter().filter(|(_, value)| !value.is_empty());
    known.map(|(label, value)| format!("{label}: {value}\n")).collect()
}

fn seat_table(seats: &[SeatLine], wide: bool) -> String {
    // Show "-" for a pod that was not queried, and "?" for one that did not respond.
    let missing = |seat: &SeatLine| if seat.unanswered.is_some() { UNKNOWN } else { "-" };
    let figure =
        |of: fn(&EndpointStatus) -> String| move |seat: &SeatLine| value_or(seat.etcd.as_ref().map(of), missing(seat));
    let pod = |seat: &SeatLine| paint(if seat.pod == "Ready" { GOOD } else { WARN }, &seat.pod);
    let in_use = figure(|figures| percent(figures.database_bytes_in_use, figures.database_bytes));
    let mut table = Table::of(seats);
    table.column("SEAT", |seat| &seat.name);
    table.column("POD", pod);
    table.column("PHASE", |seat| &seat.phase);
    table.column("ROLE", |seat| seat.role.unwrap_or("-"));
    table.column("MEMBER ID", |seat| value_or(seat.member_id, "-"));
    table.column("VERSION", |seat| seat.version.as_deref().unwrap_or("-"));
    table.column("NODE", |seat| seat.node.as_deref().unwrap_or("-"));
    table.column("ZONE", |seat| seat.zone.as_deref().unwrap_or("-"));
    table.column("DATABASE", figure(|figures| bytes(figures.database_bytes)));
    table.column("IN USE", in_use);
    table.column("LAG", |seat| value_or(seat.lag, missing(seat)));
    if wide {
        table.column("RAFT INDEX", figure(|figures| figures.raft_index.to_string()));
        table.column("TERM", figure(|figures| figures.raft_term.to_string()));
        table.column("AGENT", |seat| seat.agent_version.as_deref().unwrap_or("-"));
    }
    table.text()
}

/// The agents' messages, and the errors of the members that did not respond.
fn sentences(seats: &[SeatLine], wide: bool, printed: &mut Printed, now: Timestamp) -> String {
    let mut lines = vec![];
    for seat in seats {
        if !seat.why.is_empty() && (wide || seat.told_at.is_some() || seat.reason != Reason::Serving.name()) {
            let old = seat.told_at.map(|at| format!(" (reported {} ago)", age(Some(at), now)));
            printed.add(vec![Line::about(&seat.name, &seat.why)]);
            lines.push(Line::about(
                &seat.name,
                &format!("{}{}", seat.why, old.unwrap_or_default()),
            ));
        }
        if let Some(unanswered) = seat.unanswered.as_ref().filter(|_| wide || seat.should_answer()) {
            lines.push(Line::about(
                &seat.name,
                &format!("etcd status is unavailable: {unanswered}"),
            ));
        }
    }
    if lines.is_empty() {
        String::new()
    } else {
        format!("\n{}\n", grouped(&lines).join("\n"))
    }
}

/// The conditions, each with the part of its message that has not been printed yet.
fn condition_table(conditions: &[&Condition], seats: &[SeatLine], printed: &mut Printed, now: Timestamp) -> String {
    let mut rows = vec![];
    for condition in conditions {
        let mut lines = grouped(&printed.add(split(&condition.message, seats))).into_iter();
        let repeated = if condition.message.is_empty() { "" } else { SEE_ABOVE };
        let cells = [
            condition.type_.clone(),
            paint(style(condition), &condition.status),
            age(Some(condition.last_transition_time.0), now),
            condition.reason.clone(),
        ];
        rows.push((cells, lines.next().unwrap_or_else(|| repeated.to_owned())));
        rows.extend(lines.map(|line| (Default::default(), line)));
    }
    let mut table = Table::of(&rows);
    for (at, heading) in ["CONDITION", "STATUS", "SINCE", "REASON"].into_iter().enumerate() {
        table.column(heading, |(cells, _)| &cells[at]);
    }
    table.column("MESSAGE", |(_, line)| line);
    table.text()
}

impl ClusterDetail {
    pub(crate) fn seat(&self, name: &str) -> Option<&SeatLine> {
        self.seats.iter().find(|seat| seat.name == name)
    }

    /// The seats whose members responded, each with the response.
    pub(crate) fn answering(&self) -> impl Iterator<Item = (&SeatLine, &EndpointStatus)> {
        self.seats.iter().filter_map(|seat| Some((seat, seat.etcd.as_ref()?)))
    }

    /// The responses of the members.
    pub(crate) fn figures(&self) -> impl Iterator<Item = &EndpointStatus> {
        self.answering().map(|(_, figures)| figures)
    }

    /// While a `CORRUPT` alarm is raised, whether the seat's member follows a leader and only others are at fault.
    pub(crate) fn is_sound(&self, seat: &str) -> Option<bool> {
        let Some(corrupt) = crate::alarm::corrupt(&Vec::from_iter(self.figures())) else {
            return Some(false);
        };
        let own = self.seat(seat).and_then(|seat| seat.etcd.as_ref());
        (!corrupt.is_empty()).then(|| own.is_some_and(|own| own.leader.0 != 0 && !corrupt.contains(&own.member_id)))
    }

    /// What the failure mode of `reason` tells the user to do in this cluster.
    pub(crate) fn advice(&self, kubectl: &Kubectl, reason: Reason, pod: Option<&str>) -> Option<String> {
        let cluster = &self.cluster.name;
        Some(Subject { kubectl, cluster, pod }.advice(&about(reason)?.action))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::golden::golden;
    use crate::view::tests::{NOW, detail_of, healthy, restoring, troubled};

    #[test]
    fn a_healthy_cluster_is_shown_in_detail() {
        let shown = detail_of(&healthy());
        golden("status", &detail(&shown, false, NOW));
        golden("status-wide", &detail(&shown, true, NOW));
    }

    #[test]
    fn a_failed_rollback_is_shown_until_its_annotation_is_removed() {
        let mut example = healthy();
        let failed = serde_json::json!({ "order": "o", "phase": "Failed", "message": "No segment." });
        example.cluster.status.as_mut().unwrap().rollback = serde_json::from_value(failed).unwrap();
        assert!(!detail(&detail_of(&example), false, NOW).contains("No segment."));
        example.cluster.metadata.annotations =
            Some([(muster_api::protocol::rollback::order::ROLLBACK.into(), "o".into())].into());
        assert!(detail(&detail_of(&example), false, NOW).contains("No segment."));
    }

    #[test]
    fn the_endpoints_of_the_status_are_shown() {
        let mut example = healthy();
        let endpoints = serde_json::json!({
            "client": "http://db.apps.svc:2379", "http": "http://db.apps.svc:2378", "members": ["http://a", "http://b"],
        });
        example.cluster.status.as_mut().unwrap().endpoints = serde_json::from_value(endpoints.clone()).unwrap();
        let shown = detail_of(&example);
        let lines = "Client URL: http://db.apps.svc:2379\nHTTP URL: http://db.apps.svc:2378\nMember URLs: http://a,http://b\n\n";
        assert!(detail(&shown, false, NOW).contains(lines));
        assert_eq!(serde_json::json!(shown)["endpoints"], endpoints);
    }

    #[test]
    fn each_message_is_printed_once() {
        golden(
            "status-missing-backup",
            &detail(&detail_of(&restoring(false)), false, NOW),
        );
    }

    #[test]
    fn the_heading_does_not_repeat_the_phase() {
        let mut cluster = detail_of(&troubled()).cluster;
        (cluster.phase, cluster.reason) = (Some("QuorumLost".into()), Some("QuorumLost".into()));
        assert_eq!(head(&cluster, NOW).matches("QuorumLost").count(), 1);
    }

    #[test]
    fn a_member_that_does_not_answer_is_marked_with_the_reason() {
        golden("status-troubled", &detail(&detail_of(&troubled()), false, NOW));
    }

    #[test]
    fn etcd_is_not_expected_to_answer_in_a_pod_that_terminates_or_waits() {
        for (pod, phase, reported) in [
            ("Running", "Voter", true),
            ("Terminating", "Voter", false),
            ("Running", "Waiting", false),
        ] {
            let mut shown = detail_of(&healthy());
            let seat = &mut shown.seats[2];
            (seat.pod, seat.phase, seat.unanswered) = (pod.into(), phase.into(), Some("no route".into()));
            assert_eq!(
                detail(&shown, false, NOW).contains("no route"),
                reported,
                "{pod}, {phase}"
            );
        }
    }
}
