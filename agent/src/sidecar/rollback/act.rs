//! The steps of a rollback.

use anyhow::Context as _;
use muster_api::HexId;
use muster_api::protocol::birth::Claim;
use muster_membership::{Reading, RollbackStep};

use crate::sidecar::context::Context;
use crate::sidecar::flags::restore_order;
use crate::sidecar::member::archive::archive_with;
use crate::sidecar::member::{LocalMember, opened};
use crate::socket::protocol::PrepareOrder;
use crate::volume::archive::ROLLED_BACK;
use crate::volume::staged::Attempt;
use crate::volume::{FoundingClaim, database, source_of};

/// The minimum number of revisions that the old cluster can write between the preparation and its stop. The clock
/// usually leaves far more. A larger number would take the first revision ahead of the clock, which later restores rely
/// on.
const HEADROOM: u64 = 200_000;

pub(crate) async fn roll_back(
    ctx: &Context,
    member: &mut LocalMember,
    step: &RollbackStep,
    why: &str,
) -> anyhow::Result<()> {
    let birth = &ctx.birth;
    let written = match step {
        RollbackStep::Prepare { token, applied } => return prepare(ctx, member, token, *applied),
        RollbackStep::Hold => return member.update_volume(|id| id.held = true),
        RollbackStep::Release => return member.update_volume(|id| id.held = false),
        RollbackStep::Discard => return Ok(opened(&mut member.volume)?.discard_staged()?),
        RollbackStep::Replace => return replace(member, why),
        RollbackStep::Switch {
            voters,
            index,
            index_limit,
        } => {
            birth
                .switch(voters.iter().map(|id| HexId(id.0)).collect(), *index, *index_limit)
                .await
        }
        RollbackStep::Report { member } => birth.report_stopped(HexId(member.0)).await,
        RollbackStep::Fail { id, why } => birth.fail_rollback(id, why).await,
        RollbackStep::Begin { token, cluster } => {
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

/// Records the token and the first revision, and tells the launcher to build the data directory.
fn prepare(ctx: &Context, member: &mut LocalMember, token: &str, applied: u64) -> anyhow::Result<()> {
    member.observed.token = ctx.new_token();
    let (me, present) = (&member.observed.me, member.usage.revision);
    let volume = member.volume.as_ref().context("the volume is not open")?;
    let id = volume.staged_request().context("nothing is staged")?;
    let (snapshot, (made, data_dir)) = (volume.staged_snapshot(&id), volume.staged_data(&id));
    // If the file is not a database, `etcdutl` reports the error.
    let stored = database::revisions(&snapshot);
    let seen = [present, source_of(&snapshot).highest_stored()];
    let chosen = ctx.birth.first_revision(stored.map_or(0, |it| it.current), &seen)?;
    let (first, index_limit) = with_headroom(chosen, present, applied);
    let attempt = Attempt {
        token: token.to_owned(),
        peer_url: me.peer_url.clone(),
        index_limit,
    };
    volume.note_first_revision(&id, first.try_into()?)?;
    volume.note_attempt(&id, &attempt)?;
    let bump = first - stored.map_or(0, |stored| stored.last_key);
    let restore = restore_order(&me.name, &me.peer_url, token, &snapshot, made, bump);
    Ok(ctx.launcher.send_prepare(PrepareOrder {
        restore,
        snapshot,
        data_dir,
    })?)
}

/// The first revision, and the raft index up to which the old cluster, now at `present` and `applied`, stays below it.
fn with_headroom(chosen: u64, present: u64, applied: u64) -> (u64, u64) {
    if chosen < present {
        // The administrator chose the short scale after the long one, so there is nothing to stay below.
        return (chosen, u64::MAX);
    }
    let first = chosen.max(present + 2 * HEADROOM);
    // Half, because etcd's Status reads the revision a moment before the index.
    (first, applied + (first - present) / 2)
}

/// Replaces the data with the staged data. First copies the bootstrap claim from the birth record to the volume, where
/// it survives the archiving.
fn replace(member: &mut LocalMember, why: &str) -> anyhow::Result<()> {
    let known = || {
        let record = member.observed.known_record()?;
        let claim = FoundingClaim {
            token: record.founder.as_ref()?.0.clone(),
            cluster_id: HexId(record.cluster?.0),
        };
        Some((
            claim,
            record.rollback.progress.as_ref()?.id.clone(),
            member.awaited_snapshot()?,
        ))
    };
    let (claim, id, file) = known().context("the bootstrap claim is no longer known")?;
    member.update_volume(|identity| identity.claim = Some(claim))?;
    archive_with(member, ROLLED_BACK.to_owned(), why, false, |volume, archiving| {
        volume.replace_with_staged(&id, &file, archiving)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_old_cluster_gets_headroom_unless_the_scale_is_shortened() {
        assert_eq!(with_headroom(8, 7, 5), (7 + 2 * HEADROOM, 5 + HEADROOM));
        assert_eq!(with_headroom(1 << 42, 1 << 50, 5), (1 << 42, u64::MAX));
    }
}
