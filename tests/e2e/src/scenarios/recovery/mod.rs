//! Recovery from quorum loss, healing after the loss of a node, and the disaster drill.

mod behind_backup;
mod drill;
mod empty_volumes;
mod healing;
mod last_copy;
mod missing_etcdutl;
mod quorum_loss;
mod silent_node;
mod stranded_pod;

use crate::scenario::Scenario;

pub(super) const SCENARIOS: &[&[Scenario]] = &[
    last_copy::SCENARIOS,
    missing_etcdutl::SCENARIOS,
    quorum_loss::SCENARIOS,
    healing::SCENARIOS,
    drill::SCENARIOS,
    behind_backup::SCENARIOS,
    stranded_pod::SCENARIOS,
    silent_node::SCENARIOS,
    empty_volumes::SCENARIOS,
];
