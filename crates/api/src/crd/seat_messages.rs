//! What the operator and the plugin add to an agent's message. Both use the same words, so that the plugin prints them once.

/// The message of a seat that has no leader beside a quorum.
pub const CUT_OFF: &str =
    "this member has no leader, but other members report a quorum; check the network between the pods";

/// Names a seat's volume and its node. Ephemeral storage has no `pvc`.
#[must_use]
pub fn volume(pvc: Option<&str>, node: Option<&str>) -> String {
    let node = node.map(|node| format!(" on node {node}")).unwrap_or_default();
    match pvc {
        Some(pvc) => format!("PVC {pvc}{node}"),
        None => format!("the ephemeral volume{node}"),
    }
}
