//! Recovery from quorum loss, healing after the loss of a node, and the disaster drill.

pub(crate) mod behind_backup;
pub(crate) mod drill;
pub(crate) mod healing;
pub(crate) mod last_copy;
pub(crate) mod missing_etcdutl;
pub(crate) mod quorum_loss;
