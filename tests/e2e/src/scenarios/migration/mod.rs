//! Clusters that Muster takes over: from another StatefulSet, or from a plain manifest.

mod adoption;
mod authentication;
mod join_and_retire;
mod old_cluster_safety;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    authentication::SCENARIOS,
    adoption::SCENARIOS,
    join_and_retire::SCENARIOS,
    old_cluster_safety::SCENARIOS,
];
