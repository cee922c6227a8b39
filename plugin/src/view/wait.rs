//! What a cluster and its seats are waiting for, as `why -o json` prints it.

use std::collections::BTreeSet;

use k8s_openapi::jiff::Timestamp;
use muster_api::Reason;
use muster_api::crd::conditions::RECONCILING;
use serde::Serialize;

use super::conditions::{TROUBLES, holds, is_complaint};
use super::detail::ClusterDetail;

/// A problem, or work in progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Waiting {
    /// The cluster, or one of its seats.
    pub(crate) subject: String,
    /// The condition of the cluster, or the phase of the seat.
    pub(crate) state: String,
    pub(crate) reason: String,
    pub(crate) since: Option<Timestamp>,
    pub(crate) sentence: String,
    /// Replaces the general advice of the reason's failure mode.
    #[serde(skip)]
    pub(crate) remedy: Option<Remedy>,
}

/// Advice for a cause that the plugin has identified itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Remedy {
    pub(crate) action: String,
    pub(crate) command: String,
}

/// The conditions that report a problem or work in progress, the most severe first.
pub(crate) fn of_cluster(shown: &ClusterDetail) -> Vec<Waiting> {
    let mut reported: Vec<_> = shown
        .conditions
        .iter()
        .filter(|it| is_complaint(it) || (it.type_ == RECONCILING && holds(it)))
        .collect();
    reported.sort_by_key(|condition| {
        TROUBLES
            .iter()
            .position(|kind| *kind == condition.type_)
            .unwrap_or(TROUBLES.len())
    });
    // Stalled and Degraded often have the same message.
    let mut said = BTreeSet::new();
    reported.retain(|condition| said.insert((&condition.reason, &condition.message)));
    let waits = reported.into_iter().map(|condition| Waiting {
        subject: shown.cluster.name.clone(),
        state: condition.type_.clone(),
        reason: condition.reason.clone(),
        since: Some(condition.last_transition_time.0),
        sentence: condition.message.clone(),
        remedy: None,
    });
    waits.collect()
}

/// Whether a seat with this reason is not waiting for anything.
pub(crate) fn is_settled(reason: &str) -> bool {
    [Reason::Serving, Reason::Left]
        .iter()
        .any(|settled| settled.name() == reason)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::tests::{detail_of, healthy, troubled};

    #[test]
    fn a_healthy_cluster_waits_for_nothing() {
        assert_eq!(of_cluster(&detail_of(&healthy())), []);
    }

    #[test]
    fn the_json_keys_stay() {
        let json = serde_json::json!(of_cluster(&detail_of(&troubled()))[0]);
        let keys: BTreeSet<_> = json.as_object().unwrap().keys().map(String::as_str).collect();
        assert_eq!(keys, ["reason", "sentence", "since", "state", "subject"].into());
    }
}
