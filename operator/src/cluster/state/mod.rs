//! Per-cluster timers.

pub(crate) mod evictions;
pub(crate) mod missing_pods;
pub(crate) mod template_reverts;
