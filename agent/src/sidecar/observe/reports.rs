//! Converts another agent's report to the core's type. Pure.

use muster_api::crd::status::{Quorum, SeatPhase};
use muster_api::protocol::status_report::StatusReport;
use muster_membership::{AgentReport, ClusterId, Reason, Service, Stop};

/// What the core needs of a report.
pub(super) fn for_core(report: &StatusReport) -> AgentReport {
    AgentReport {
        has_data: report.has_data || report.member_id.is_some(),
        cluster: resumable_cluster(report),
        revision: report.revision,
        service: service(report),
        own_token_key: report.own_token_key,
        snapshot_bytes: report.snapshot_bytes,
        join_attempts: report.join_attempts,
        cut_off: report.cut_off,
        learner_places: report.learner_places,
        beyond_3_5: report.beyond_3_5,
        downgrades: report.downgrades,
        foreign_revision: report.adoptable_revision,
        offers_own_data: report.offers_own_data,
        uptime_seconds: report.uptime_seconds,
        slow_disk: report.disk.as_ref().is_some_and(|disk| disk.slow),
        busy: report.busy,
        unverified: report.unverified,
        outvoted: report.outvoted,
        stop: match (report.terminating, report.awaits_turn) {
            (_, true) => Stop::AwaitsTurn,
            (true, false) => Stop::Imminent,
            (false, false) => Stop::Unplanned,
        },
    }
}

/// The cluster of the seat's WAL. Data that is to be adopted never starts as it is.
fn resumable_cluster(report: &StatusReport) -> Option<ClusterId> {
    let is_foreign = report.adoptable_revision.is_some() && !report.offers_own_data;
    if report.has_data && !is_foreign {
        report.cluster_id.map(|id| ClusterId(id.0))
    } else {
        None
    }
}

fn service(report: &StatusReport) -> Service {
    match (report.quorum, report.phase) {
        (Quorum::Ok, _) => Service::Serving,
        (Quorum::Lost, _) | (_, SeatPhase::Refused | SeatPhase::Left | SeatPhase::Lost) => Service::Stopped,
        (_, SeatPhase::Waiting) if report.reason != Reason::Resuming.name() => Service::Stopped,
        _ => Service::Starting,
    }
}
