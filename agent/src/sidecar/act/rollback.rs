//! The steps of a rollback.

use anyhow::Context as _;
use muster_api::HexId;
use muster_api::birth::Claim;
use muster_membership::{Reading, RollbackStep};

use super::Executor;
use super::volume::set_aside;
use crate::sidecar::member::{LocalMember, opened};
use crate::volume::FoundingClaim;
use crate::volume::archive::ROLLED_BACK;

impl Executor {
    pub(super) async fn roll_back(
        &self,
        member: &mut LocalMember,
        step: &RollbackStep,
        why: &str,
    ) -> anyhow::Result<()> {
        let birth = &self.ctx.birth;
        let written = match step {
            RollbackStep::Hold => return member.update_volume(|id| id.held = true),
            RollbackStep::Release => return member.update_volume(|id| id.held = false),
            RollbackStep::Discard => return Ok(opened(&mut member.volume)?.discard_staged()?),
            RollbackStep::Replace => return replace(member, why),
            RollbackStep::Switch { voters, index } => {
                birth
                    .switch(voters.iter().map(|id| HexId(id.0)).collect(), *index)
                    .await
            }
            RollbackStep::Report { member } => birth.report_stopped(HexId(member.0)).await,
            RollbackStep::Fail { id, why } => birth.fail_rollback(id, why).await,
            RollbackStep::Begin { token, cluster } => {
                member.observed.token = self.ctx.new_token();
                let claim = Claim {
                    token: token.clone(),
                    seat: member.observed.me.seat.0,
                    volume: Some(member.observed.me.volume.clone()),
                    cluster_id: HexId(cluster.0),
                };
                birth.begin_rollback(claim).await
            }
        };
        member.observed.birth = Reading::default();
        Ok(written?)
    }
}

/// Notes the record's claim on the volume, which keeps it when its data is archived.
fn replace(member: &mut LocalMember, why: &str) -> anyhow::Result<()> {
    let known = || {
        let record = member.observed.known_record()?;
        let claim = FoundingClaim {
            token: record.founder.as_ref()?.0.clone(),
            cluster_id: record.cluster?.0,
        };
        Some((
            claim,
            record.rollback.progress.as_ref()?.id.clone(),
            member.awaited_snapshot()?,
        ))
    };
    let (claim, id, file) = known().context("the bootstrap claim is no longer known")?;
    member.update_volume(|identity| identity.claim = Some(claim))?;
    set_aside(member, ROLLED_BACK.to_owned(), why, false, |volume, archiving| {
        volume.replace_with_staged(&id, &file, archiving)
    })
}
