//! The words for a cluster's state: types of conditions, and phases. Some of them are reasons, too.

use anstyle::Style;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use muster_api::backup::continuous::is_failing;
use muster_api::crd::conditions::{
    ARCHIVING, AVAILABLE, BACKED_UP, DEGRADED, PROGRESSING, QUORUM_LOST, READY, RECONCILING, STALLED,
};

use crate::text::{BAD, GOOD, WARN};

/// Conditions that tell of something out of order when they are true, the worst first. All others are news or warnings.
pub(crate) const TROUBLES: [&str; 3] = [STALLED, QUORUM_LOST, DEGRADED];

/// True if the condition's status is True.
pub(crate) fn holds(condition: &Condition) -> bool {
    condition.status == "True"
}

/// True if the condition tells of something that somebody may mind. What keeps a cluster from being ready, or available, has a
/// condition of its own.
pub(crate) fn is_complaint(condition: &Condition) -> bool {
    match condition.type_.as_str() {
        READY | AVAILABLE | RECONCILING | PROGRESSING => false,
        BACKED_UP => condition.status == "False",
        ARCHIVING => is_failing(condition),
        _ => holds(condition),
    }
}

/// The style of a condition's status.
pub(crate) fn style(condition: &Condition) -> Style {
    match (condition.type_.as_str(), holds(condition)) {
        (READY | AVAILABLE | BACKED_UP | ARCHIVING, true) => GOOD,
        (ARCHIVING, false) if is_failing(condition) => WARN,
        (kind, true) if TROUBLES.contains(&kind) => BAD,
        (READY | AVAILABLE | BACKED_UP, false) | (_, true) => WARN,
        (_, false) => Style::new(),
    }
}

/// The style of a phase. One that is not known is no good news.
pub(crate) fn phase_style(phase: Option<&str>) -> Style {
    match phase {
        Some("Ready" | "Hibernated") => GOOD,
        None | Some("Degraded" | "QuorumLost" | "Lost" | "Blocked" | "Refused" | "Invalid") => BAD,
        Some(_) => WARN,
    }
}
