//! Classifies and colours a cluster's conditions and phases. Some phases have the name of a reason.

use anstyle::Style;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use muster_api::crd::backup::continuous::is_failing;
use muster_api::crd::conditions::{
    ARCHIVING, AVAILABLE, BACKED_UP, DEGRADED, QUORUM_LOST, READY, RECONCILING, STALLED,
};

use crate::text::{BAD, GOOD, WARN};

/// The conditions that report a failure when true, the most severe first. All others are informational or warnings.
pub(crate) const TROUBLES: [&str; 3] = [STALLED, QUORUM_LOST, DEGRADED];

/// Whether the condition's status is True.
pub(crate) fn holds(condition: &Condition) -> bool {
    condition.status == "True"
}

/// Whether the condition reports a problem. `Ready` and `Available` never count, because their causes have conditions
/// of their own.
pub(crate) fn is_complaint(condition: &Condition) -> bool {
    match condition.type_.as_str() {
        READY | AVAILABLE | RECONCILING => false,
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

/// The style of a phase. An unknown phase is not shown as healthy.
pub(crate) fn phase_style(phase: Option<&str>) -> Style {
    match phase {
        Some("Ready" | "Hibernated") => GOOD,
        None | Some("Degraded" | "QuorumLost" | "Lost" | "Blocked" | "Refused" | "Invalid") => BAD,
        Some(_) => WARN,
    }
}
