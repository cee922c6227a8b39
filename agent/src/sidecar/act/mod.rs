//! Acting: each step of a decision, in order; the first that does not surely succeed ends the list.

pub(crate) mod learner_restart;
pub(crate) mod learner_slots;
mod members;
pub(crate) mod snapshot_upload;
mod start;
mod volume;

use muster_api::HexId;
use muster_api::birth::Claim;
use muster_api::limits::QUOTA;
use muster_membership::timing::FRESHNESS;
use muster_membership::{Action, ClusterId, Decision, Reading, Time};

use super::agent::Agent;
use super::member::opened;
use super::metrics::AgentMetrics;
use super::metrics::membership_changes;
use super::observe::refusal;
use crate::kubernetes::LeaderView;
use crate::kubernetes::events::log::event_of_step;
use crate::volume::{FoundingClaim, database, uuid_v4};

impl Agent {
    /// Carries out a decision that was made at `decided`.
    pub(crate) async fn carry_out(&mut self, decision: &Decision, metrics: &mut AgentMetrics, decided: Time) {
        for action in &decision.actions {
            // A decision of a while ago was made from another world: look again.
            if self.ctx.now().since(decided) > FRESHNESS {
                return;
            }
            // A step forgets what it was decided from.
            let event = event_of_step(action, &self.member.observed, &decision.why);
            let own = self.member.observed.local.seen.as_ref().map(|(_, s)| s.identity.member);
            let change = membership_changes::kind(action, event.as_ref().map(|event| event.reason), own);
            let outcome = self.act(action, &decision.why).await;
            metrics.acted(action, change, &outcome);
            match outcome {
                Ok(()) => {
                    self.member.observed.setback = None;
                    tracing::info!(?action, "done");
                    let now = self.ctx.now();
                    if let Some(event) = self.event_log.step_done(action, event, now) {
                        self.events.send(event);
                    }
                }
                Err(error) => {
                    self.note_setback(action, refusal(&error));
                    return;
                }
            }
        }
    }

    /// Has the launcher tell the kubelet whether Services may send new clients here.
    pub(crate) fn tell_readiness(&mut self, decision: &Decision, now: Time) {
        let Some(phase) = decision.phase else { return };
        let draining = self.ctx.launcher.state().draining;
        let drains = self.member.drain.may_begin(decision.drains, phase, now) || (decision.drains && draining);
        if drains != draining {
            // Without a launcher there is no etcd that could be ready.
            _ = self.ctx.launcher.send_drain(drains);
        }
    }

    /// Logs a step that was not done; one that fails again and again in the same way, once.
    fn note_setback(&mut self, action: &Action, error: String) {
        let setback = Some((action.clone(), error));
        let Some((_, error)) = &setback else { return };
        let known = self.member.observed.setback.as_ref().is_some_and(|(before, words)| {
            // The token of a claim is another one each time.
            words == error && std::mem::discriminant(before) == std::mem::discriminant(action)
        });
        if known {
            tracing::debug!(?action, %error, "not done again");
        } else {
            tracing::info!(?action, %error, "not done");
            self.member.observed.setback = setback;
        }
    }

    async fn act(&mut self, action: &Action, why: &str) -> anyhow::Result<()> {
        match action {
            Action::ClaimBirth { token, cluster } => self.claim_birth(token, *cluster).await,
            Action::ClaimRecovery { token, cluster } => self.claim_recovery(token, *cluster).await,
            Action::WithdrawRecovery => self.withdraw_recovery().await,
            Action::BeginRecovery => {
                self.member.observed.birth = Reading::default();
                Ok(self.ctx.birth.begin_recovery(&self.member.observed.me.volume).await?)
            }
            Action::EndForSuccessor => Ok(self.ctx.launcher.send_end()?),
            Action::KeepDatabase => self.keep_database(why),
            Action::ReturnClaim { volume } => self.return_claim(volume).await,
            Action::MarkFormed => {
                self.member.observed.birth = Reading::default();
                let source = opened(&mut self.member.volume)?.identity().restored_from.clone();
                Ok(self.ctx.birth.mark_formed(source).await?)
            }
            Action::RepublishBirth { cluster } => {
                self.member.observed.birth = Reading::default();
                Ok(self.ctx.birth.republish(*cluster).await?)
            }
            Action::ChangePeerUrl { url } => self.change_peer_url(url).await,
            Action::PublishMembers => self.publish_members().await,
            Action::Start(plan) => self.start(plan),
            Action::AddLearner => self.add_learner().await,
            Action::Promote { member } => self.promote(*member).await,
            Action::End => self.end_etcd().await,
            Action::Remove { member } => self.remove(*member).await,
            Action::MoveLeader { to } => self.move_leader(*to).await,
            Action::Tombstone => self.note_tombstone(),
            Action::NoteWal => self.member.update_volume(|id| id.wal_seen = true),
            Action::Archive(reason) => self.archive(*reason, why),
            Action::PruneArchives => self.prune_archives(),
            Action::ReleaseHook { left } => {
                for hook in self.member.hooks.drain(..) {
                    hook.done(*left, why);
                }
                Ok(())
            }
        }
    }

    /// Publishes the members for the leader's agent. A change since the read is the leader's agent, or tried again.
    async fn publish_members(&mut self) -> anyhow::Result<()> {
        let published = std::mem::take(&mut self.member.observed.published).seen;
        let cluster = self.ctx.workload.cluster().borrow().clone();
        let leader = self
            .member
            .observed
            .local
            .seen
            .as_ref()
            .and_then(|(_, status)| status.leader);
        let (Some((_, Some(published))), Some((_, list)), Some(cluster), Some(leader)) =
            (published, &self.member.observed.list.seen, cluster, leader)
        else {
            anyhow::bail!("what is to be published is not known any more");
        };
        let leader = list.members.get(&leader).map(|member| member.name.clone());
        let view = LeaderView::new(list, leader.unwrap_or_default());
        let again = || self.ctx.workload.published();
        self.ctx.api.publish_members(&cluster, &view, published, again).await
    }

    /// Claims the birth record, first on the volume and then in the record.
    async fn claim_birth(&mut self, token: &str, cluster: ClusterId) -> anyhow::Result<()> {
        let me = self.member.observed.me.clone();
        self.note_claim(token, cluster)?;
        // Before the record names the claim: another agent that reads it there must find data reported here.
        self.report
            .send_modify(|report| report.iter_mut().for_each(|report| report.has_data = true));
        let operated = self.ctx.workload.cluster().borrow().is_some();
        let claimed = self.ctx.birth.claim(token, me.seat, &me.volume, cluster, operated);
        Ok(claimed.await?)
    }

    /// The same for a cluster that goes on from this seat's data.
    async fn claim_recovery(&mut self, token: &str, cluster: ClusterId) -> anyhow::Result<()> {
        let me = self.member.observed.me.clone();
        let wal = self.member.observed.disk.wal;
        let before = wal.ok_or_else(|| anyhow::anyhow!("there is no data any more"))?;
        // Without it, etcd would have ended for nothing.
        let volume = opened(&mut self.member.volume)?;
        volume.has_room_for_another()?;
        if self.member.observed.disk.foreign {
            database::check_version(&volume.database(), &self.ctx.config.etcd_image)?;
            database::check_quota(&volume.database(), QUOTA.of(&self.ctx.config.options()?))?;
        }
        self.note_claim(token, cluster)?;
        let claim = Claim {
            token: token.to_owned(),
            seat: me.seat.0,
            volume: Some(me.volume),
            cluster_id: HexId(cluster.0),
        };
        Ok(self.ctx.birth.claim_recovery(claim, before.cluster).await?)
    }

    /// Takes that claim back, in the record first: until then the volume must know of it.
    async fn withdraw_recovery(&mut self) -> anyhow::Result<()> {
        self.member.observed.birth = Reading::default();
        self.ctx
            .birth
            .withdraw_recovery(&self.member.observed.me.volume)
            .await?;
        // The claim by which this seat once founded the cluster that goes on stays.
        let own = self.member.observed.disk.wal.map(|wal| wal.cluster.0);
        self.member
            .update_volume(|id| id.claim = id.claim.take().filter(|claim| Some(claim.cluster_id) == own))
    }

    fn note_claim(&mut self, token: &str, cluster: ClusterId) -> anyhow::Result<()> {
        let claim = FoundingClaim {
            token: token.to_owned(),
            cluster_id: cluster.0,
        };
        self.member.observed.birth = Reading::default();
        self.member.observed.token = self.ctx.new_token();
        self.member.update_volume(|id| id.claim = Some(claim))
    }

    /// Gives the claim back that this volume has under the name `volume`. It gets another name first: the write may be
    /// carried out later than this agent hears, and then nothing must have founded by the claim.
    async fn return_claim(&mut self, volume: &str) -> anyhow::Result<()> {
        self.member.observed.birth = Reading::default();
        let next = uuid_v4(rand::random());
        self.member.update_volume(|id| id.rename(volume, next))?;
        Ok(self.ctx.birth.return_claim(volume).await?)
    }
}
