//! Nodes that are lost for good, with local volumes and under writes.
//!
//! Each healing takes minutes, so several clusters share one failure, and each gets a verdict of its own. Only nodes that the
//! scenario has added fail: the operator and CoreDNS run on the others.

mod fleet;
mod guard;
mod killed_nodes;
mod rotated_nodes;
mod scale_down;
mod subject;

use crate::scenario::{Scenario, Variant, scenario};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "nodes-killed",
        "two nodes die under eight clusters: automatic, held and manual healing, no spare node, a killed operator, nodes that return",
        killed_nodes::together
    )
    .alone()
    .within(1500),
    scenario!(
        Hard,
        "nodes-rotated",
        "each member's node is deleted, drained or killed, and is healed automatically; a node that only loses the API server keeps its member",
        rotated_nodes::rotation
    )
    .alone()
    .within(2100),
    scenario!(
        Hard,
        "healed-and-scaled",
        "one of four members loses its node, which the status names early; the scale-down to 3 finishes after the healing",
        scale_down::during_healing
    )
    .alone()
    .within(900),
    scenario!(
        Bench,
        "node-healed",
        "the leader's node dies with its volume, and the cluster is healed: how long writes stop, and how long it is degraded",
        killed_nodes::alone
    )
    .alone()
    .within(720).per_commit(&[Variant::Default]),
];
