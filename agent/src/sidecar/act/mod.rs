//! The act stage. It executes the actions of a decision in order, and stops at the first that is not known to have
//! succeeded.

mod first_password;
mod learner_slots;
mod log;
mod members;
mod own_snapshots;
mod snapshot_upload;
mod start;
mod token_key;
mod volume;
mod without_clients;
mod workarounds;

use std::sync::Arc;

use muster_api::HexId;
use muster_api::protocol::birth::Claim;
use muster_api::values::flags::limits::QUOTA;
use muster_membership::timing::FRESHNESS;
use muster_membership::{Action, ArchiveReason, ClusterId, Decision, Reading, Time};
use tokio::sync::Notify;

use self::learner_slots::StartedSlots;
use self::log::ActionLog;
use self::snapshot_upload::SnapshotUpload;
use self::volume::archive;
use self::volume::keep_database;
use self::volume::note_tombstone;
use self::volume::prune_archives;
pub(super) use self::volume::record_storage;
use super::context::Context;
use super::member::LocalMember;
use super::member::opened;
use super::metrics::AgentMetrics;
use super::metrics::membership_changes;
use super::observe::refusal;
use super::report::Reporter;
use super::rollback::act::roll_back;
use crate::kubernetes::LeaderView;
use crate::kubernetes::events::log::{event_of_step, other_data_set_aside};
use crate::volume::{FoundingClaim, database, uuid_v4};

/// Executes the core's actions, and keeps the identity file up to date.
#[derive(Debug)]
pub(crate) struct Executor {
    ctx: Arc<Context>,
    /// The number of the last start order.
    next_plan: u64,
    /// The learner slots that this agent started etcd with.
    started_slots: Option<StartedSlots>,
    /// Whether the local etcd was told to exit because its member is about to be removed.
    is_stopping_etcd: bool,
    /// The upload listener, while the founder waits for a snapshot.
    upload: Option<SnapshotUpload>,
    /// Notified when a snapshot has been uploaded.
    snapshot_uploaded: Arc<Notify>,
}

impl Executor {
    /// Creates an executor that notifies `snapshot_uploaded` when a snapshot has been uploaded.
    pub(crate) fn new(ctx: Arc<Context>, snapshot_uploaded: Arc<Notify>) -> Self {
        Self {
            ctx,
            // A launcher that outlives an agent reports old start orders, so their numbers must not be reused.
            next_plan: rand::random::<u32>().into(),
            started_slots: None,
            is_stopping_etcd: false,
            upload: None,
            snapshot_uploaded,
        }
    }

    /// Executes a decision that was made at `decided`.
    pub(crate) async fn execute(
        &mut self,
        member: &mut LocalMember,
        decision: &Decision,
        reporter: &mut Reporter,
        metrics: &mut AgentMetrics,
        decided: Time,
    ) {
        for action in &decision.actions {
            // The decision is stale, so observe again.
            if self.ctx.now().since(decided) > FRESHNESS {
                return;
            }
            // Build these first, because an action discards the readings that it was based on.
            let event = event_of_step(action, &member.observed, &decision.why);
            let own = member.last_status().map(|status| status.identity.member);
            let change = membership_changes::kind(action, event.as_ref().map(|event| event.reason), own);
            let log = ActionLog::of(action, &member.observed);
            let outcome = self.act(member, action, &decision.why, reporter).await;
            if action.is_workaround() {
                continue;
            }
            metrics.acted(action, change, &outcome);
            match outcome {
                Ok(()) => {
                    member.observed.setback = None;
                    log.done();
                    reporter.action_done(action, event);
                }
                Err(error) => {
                    note_setback(member, action, &log, refusal(&error));
                    return;
                }
            }
        }
    }

    /// Tells the launcher whether to report the pod as ready, so that Services send it new clients.
    pub(crate) fn update_readiness(&self, member: &mut LocalMember, decision: &Decision, now: Time) {
        let Some(phase) = decision.phase else { return };
        let draining = self.ctx.launcher.state().draining;
        let drains = member.drain.may_begin(decision.drains, phase, now) || (decision.drains && draining);
        if drains != draining {
            // Without a launcher there is no etcd that could be ready.
            _ = self.ctx.launcher.send_drain(drains);
        }
    }

    /// Keeps the pod ready while its data is in it and a rollout could delete it for being unready.
    pub(crate) fn protect_ephemeral_data(&self) {
        let settings = self.ctx.workload.settings();
        let keep = settings.awaits_rollout && settings.size_limit.is_some();
        // An agent that has not read the StatefulSet leaves an earlier agent's order in force.
        if settings.replicas.is_some() && self.ctx.launcher.state().keeps_ready != Some(keep) {
            _ = self.ctx.launcher.send_keep_ready(keep);
        }
    }

    async fn act(
        &mut self,
        member: &mut LocalMember,
        action: &Action,
        why: &str,
        reporter: &Reporter,
    ) -> anyhow::Result<()> {
        match action {
            Action::ClaimBirth { token, cluster } => self.claim_birth(member, token, *cluster, reporter).await,
            Action::ClaimRecovery { token, cluster } => self.claim_recovery(member, token, *cluster).await,
            Action::WithdrawRecovery => self.withdraw_recovery(member).await,
            Action::BeginRecovery => {
                member.observed.birth = Reading::default();
                Ok(self.ctx.birth.begin_recovery(&member.observed.me.volume).await?)
            }
            Action::EndForSuccessor => Ok(self.ctx.launcher.send_end()?),
            Action::KeepDatabase => keep_database(member, why),
            Action::AdoptVolume => self.adopt_volume(member),
            Action::Rollback(step) => roll_back(&self.ctx, member, step, why).await,
            Action::ReturnClaim { volume } => self.return_claim(member, volume).await,
            Action::MarkFormed => {
                member.observed.birth = Reading::default();
                let source = opened(&mut member.volume)?.identity().restored_from.clone();
                Ok(self.ctx.birth.mark_formed(source, token_key::noted(member)).await?)
            }
            Action::RepublishBirth { cluster } => {
                member.observed.birth = Reading::default();
                Ok(self.ctx.birth.republish(*cluster, token_key::noted(member)).await?)
            }
            Action::ChangePeerUrl { url } => self.change_peer_url(member, url).await,
            Action::PublishMembers => self.publish_members(member).await,
            Action::Start(plan) => self.start(member, plan).await,
            Action::AddLearner => self.add_learner(member).await,
            Action::Promote { member: id } => self.promote(member, *id).await,
            Action::RestartLearner => {
                self.restart_learner(member).await;
                Ok(())
            }
            Action::RestartWithoutClients => self.restart_without_clients(),
            Action::StopToRejoin => self.stop_to_rejoin(),
            Action::End => self.stop_etcd(member).await,
            Action::Remove { member: id } => self.remove(member, *id).await,
            Action::MoveLeader { to } => self.move_leader(member, *to).await,
            Action::ReplaceLeader { to } => {
                self.replace_leader(member, *to).await;
                Ok(())
            }
            Action::Tombstone => note_tombstone(member),
            Action::NoteWal => member.update_volume(|id| id.wal_seen = true),
            Action::Archive(reason) => {
                let directory = archive(member, *reason, why)?;
                if let (ArchiveReason::Differs, Some(directory)) = (reason, directory) {
                    reporter.send(other_data_set_aside(self.ctx.seat, why, &directory));
                }
                Ok(())
            }
            Action::PruneArchives => prune_archives(member),
            Action::ReleaseHook { left } => {
                for hook in member.hooks.drain(..) {
                    hook.done(*left, why);
                }
                Ok(())
            }
        }
    }

    /// Publishes the members on behalf of the leader's agent. After a conflict, the write is retried unless that agent
    /// has published.
    async fn publish_members(&self, member: &mut LocalMember) -> anyhow::Result<()> {
        let published = std::mem::take(&mut member.observed.published).seen;
        let cluster = self.ctx.workload.cluster().borrow().clone();
        let leader = member.last_status().and_then(|status| status.leader);
        let (Some((_, Some(published))), Some((_, list)), Some(cluster), Some(leader)) =
            (published, &member.observed.list.seen, cluster, leader)
        else {
            anyhow::bail!("the member list to publish is no longer known");
        };
        let leader = list.members.get(&leader).map(|leader| leader.name.clone());
        let view = LeaderView::new(list, leader.unwrap_or_default());
        let again = || self.ctx.workload.published();
        self.ctx.api.publish_members(&cluster, &view, published, again).await
    }

    /// Claims the birth record, first on the volume and then in the record.
    async fn claim_birth(
        &self,
        member: &mut LocalMember,
        token: &str,
        cluster: ClusterId,
        reporter: &Reporter,
    ) -> anyhow::Result<()> {
        let me = member.observed.me.clone();
        self.note_claim(member, token, cluster)?;
        // Report data before writing the claim, so that any agent that reads the claim also finds data on this seat.
        reporter.report_data();
        let operated = self.ctx.workload.cluster().borrow().is_some();
        let claimed = self.ctx.birth.claim(token, me.seat, &me.volume, cluster, operated);
        Ok(claimed.await?)
    }

    /// Claims the birth record in the same way, for a cluster that is recovered from this seat's data.
    async fn claim_recovery(&self, member: &mut LocalMember, token: &str, cluster: ClusterId) -> anyhow::Result<()> {
        let me = member.observed.me.clone();
        let wal = member.observed.disk.wal;
        let before = wal.ok_or_else(|| anyhow::anyhow!("the volume no longer has etcd data"))?;
        // Check first that the recovery can succeed, or etcd would be stopped for nothing.
        let copies = if self.password_to_set(member).is_some() { 2 } else { 1 };
        let volume = opened(&mut member.volume)?;
        volume.check_space_for_copies(copies)?;
        if member.observed.disk.foreign {
            database::check_version(&volume.database(), &self.ctx.config.etcd_image)?;
            database::check_quota(&volume.database(), QUOTA.of(&self.ctx.options))?;
        }
        self.note_claim(member, token, cluster)?;
        let claim = Claim {
            token: token.to_owned(),
            seat: me.seat.0,
            volume: Some(me.volume),
            cluster_id: HexId(cluster.0),
        };
        Ok(self.ctx.birth.claim_recovery(claim, before.cluster).await?)
    }

    /// Withdraws the recovery claim. The volume must keep its copy until the birth record no longer has the claim.
    async fn withdraw_recovery(&self, member: &mut LocalMember) -> anyhow::Result<()> {
        member.observed.birth = Reading::default();
        self.ctx.birth.withdraw_recovery(&member.observed.me.volume).await?;
        // Keep the bootstrap claim if this seat bootstrapped the current cluster.
        let own = member.observed.disk.wal.map(|wal| wal.cluster.0);
        member.update_volume(|id| id.claim = id.claim.take().filter(|claim| Some(claim.cluster_id.0) == own))
    }

    fn note_claim(&self, member: &mut LocalMember, token: &str, cluster: ClusterId) -> anyhow::Result<()> {
        let claim = FoundingClaim {
            token: token.to_owned(),
            cluster_id: HexId(cluster.0),
        };
        member.observed.birth = Reading::default();
        member.observed.token = self.ctx.new_token();
        member.update_volume(|id| id.claim = Some(claim))
    }

    /// Returns the bootstrap claim that this volume holds under the name `volume`. The volume is renamed first: the
    /// write may take effect after this agent has given up on it, and nothing may have been bootstrapped with the claim
    /// by then.
    async fn return_claim(&self, member: &mut LocalMember, volume: &str) -> anyhow::Result<()> {
        member.observed.birth = Reading::default();
        let next = uuid_v4(rand::random());
        member.update_volume(|id| id.rename(volume, next))?;
        Ok(self.ctx.birth.return_claim(volume).await?)
    }
}

/// Logs a failed action. Repeats of the same failure are logged at debug level.
fn note_setback(member: &mut LocalMember, action: &Action, log: &ActionLog, error: String) {
    let known = member.observed.setback.as_ref().is_some_and(|(before, message)| {
        // Compare only the kind of action, because each bootstrap claim has a new token.
        *message == error && std::mem::discriminant(before) == std::mem::discriminant(action)
    });
    log.failed(&error, known);
    if !known {
        member.observed.setback = Some((action.clone(), error));
    }
}
