//! Whether the local etcd signs login tokens with a key that depends on its cluster ID.
//!
//! All members must agree for the life of the cluster, so only the founder decides.
//!
//! ```text
//!   founder   yes ──▶ its volume ──▶ the birth record, before any seat joins
//!   joiner    the birth record ──▶ its volume
//!   restart   its volume, which needs no API server
//! ```

use muster_api::HexId;
use muster_membership::{StartPlan, founding_cluster_id};

use super::Executor;
use crate::sidecar::member::LocalMember;

impl Executor {
    /// Returns the cluster ID if the key depends on it, after recording that durably. A start from existing data proceeds
    /// even if that write fails.
    pub(super) fn own_token_key(&self, member: &mut LocalMember, plan: &StartPlan) -> anyhow::Result<Option<HexId>> {
        let (noted, disk) = (noted(member), &member.observed.disk);
        let own = match plan {
            StartPlan::New { token, .. } => {
                let cluster = founding_cluster_id(&member.observed.me.peer_url, token);
                Some(HexId(cluster.0))
            }
            StartPlan::Existing { .. } | StartPlan::Resume => {
                let cluster = disk.wal.or(disk.join).map(|member| HexId(member.cluster.0));
                cluster.filter(|id| noted == Some(*id) || self.ctx.birth.has_own_token_key(*id))
            }
        };
        if own != noted
            && let Err(error) = member.update_volume(|id| id.own_token_key = own)
        {
            anyhow::ensure!(*plan == StartPlan::Resume, error);
            tracing::warn!(%error, "failed to record the choice of the token key on the volume");
        }
        Ok(own)
    }
}

/// The cluster ID that the volume records.
pub(super) fn noted(member: &LocalMember) -> Option<HexId> {
    member.identity()?.own_token_key
}
