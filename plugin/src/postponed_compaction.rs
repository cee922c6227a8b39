//! The warning of `defrag` and `doctor` about a database that a restart of all members can fill.

use muster_api::crd::compaction::{compacts_only_periodically, outgrows_quota_after_restart};

use crate::objects::ClusterObject;
use crate::text::bytes;

/// What ends the risk.
pub(crate) const ADVICE: &str = "Raise the quota, or turn earlyCompaction on: see docs/guides/restarts.md.";

/// Describes the risk for a database with this many bytes in use, if there is one.
pub(crate) fn risk(cluster: &ClusterObject, used: u64) -> Option<String> {
    let spec = &cluster.spec;
    let is_postponed = compacts_only_periodically(&spec.etcd_options, spec.early_compaction.unwrap_or_default());
    if !is_postponed || !outgrows_quota_after_restart(used, spec.quota()) {
        return None;
    }
    Some(format!(
        "Restarts postpone etcd's next compaction by up to a whole retention. The {} in use can double meanwhile, which leaves \
         little or none of the quota of {}.",
        bytes(used),
        bytes(spec.quota())
    ))
}
