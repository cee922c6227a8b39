//! The writes that follow from a plan, as stages in a fixed order.
//!
//! A stage that fails stops the later ones, and the next reconciliation starts from whatever it then observes. Only the
//! status is still written after a failed eviction, restore Job or listing.

use std::time::Instant;

use kube::runtime::events::EventType;
use muster_api::Reason;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::status::EtcdClusterStatus;

use super::{healing, own_stores, restore};
use crate::backup::run::repair;
use crate::cluster::apply::evict::Eviction;
use crate::cluster::apply::{Applied, Target};
use crate::cluster::build::prepared::{Prepared, RecordWrite};
use crate::cluster::desired::{DesiredCluster, UpgradeBackup};
use crate::cluster::observe::ObservedCluster;
use crate::cluster::plan::own_stores::StartHold;
use crate::cluster::plan::pvc_expansion::SmallVolumes;
use crate::cluster::plan::{Plan, missing_pods};
use crate::cluster::state::{ControllerState, Timers};
use crate::cluster::status::health::HealthInput;
use crate::cluster::status::{ReconcileOutcome, events, report};
use crate::k8s::conditions::{VOLUMES_TOO_SMALL, previous};
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::events::event;

/// The inputs of the write stages.
pub(super) struct Writes<'a> {
    state: &'a ControllerState,
    target: Target<'a>,
    cluster: &'a EtcdCluster,
    observed: &'a ObservedCluster,
    published: &'a EtcdClusterStatus,
    desired: &'a DesiredCluster,
    plan: &'a Plan,
}

/// The result of the eviction stage.
#[derive(PartialEq)]
enum Replacement {
    /// A pod was evicted, or none has to be.
    Done,
    /// The eviction will be retried.
    Waiting,
    /// The eviction will be retried, and the status has this message.
    Refused(String),
}

impl<'a> Writes<'a> {
    pub(super) fn new(
        state: &'a ControllerState,
        observed: &'a ObservedCluster,
        published: &'a EtcdClusterStatus,
        desired: &'a DesiredCluster,
        plan: &'a Plan,
    ) -> Self {
        let cluster = &observed.cluster;
        Self {
            state,
            target: Target::new(&state.context.client, cluster),
            cluster,
            observed,
            published,
            desired,
            plan,
        }
    }

    /// Runs the stages. Returns whether the cluster has to be polled, as it waits for something that no watch reports.
    ///
    /// # Errors
    /// A request failed, or an object belongs to something else.
    pub(super) async fn run(&self, prepared: Prepared) -> Result<bool, ReconcileError> {
        let applied = self.apply_objects(prepared).await?;
        // After the StatefulSet, which may still own PVCs, and before the status reports the retention policy.
        self.target.mark_pvcs(&self.plan.pvcs).await?;
        let small_volumes = self.expand_pvc().await?;
        let refusal = healing::advance(&self.state.context, self.cluster, &applied, &self.plan.healing).await?;
        let replacement = match refusal {
            None => self.evict_pod(&applied).await,
            Some(refusal) => Ok(Replacement::Refused(refusal)),
        };
        self.repair_backups().await;
        let restore = restore::advance(
            &self.state.context,
            self.observed,
            applied.set(),
            self.desired.spec.version,
        )
        .await;
        let awaited_snapshot = restore.as_ref().ok().and_then(Option::as_deref);
        let listing = own_stores::advance(&self.state.context, self.observed, applied.set()).await;
        let start_hold = listing.as_ref().ok().and_then(Option::as_ref);
        let evicted = replacement.as_ref().ok();
        self.write_status(&applied, evicted, awaited_snapshot, start_hold, small_volumes)
            .await?;
        let replacement = restore.and(listing).and(replacement)?;
        self.target.clean_up(self.cluster, &self.plan.cleanup).await?;
        self.wake_stateful_set(&applied).await?;
        Ok(replacement != Replacement::Done || self.pvcs_are_expanding())
    }

    /// Writes the StatefulSet and the objects that it needs. If it was scaled directly, updates `spec.size` first.
    async fn apply_objects(&self, mut prepared: Prepared) -> Result<Applied, ReconcileError> {
        if let RecordWrite::Create(record) = &mut prepared.record {
            own_stores::note(&self.state.context, self.cluster, record).await?;
        }
        let adopted = match self.plan.size.adopt {
            Some(size) => Some(self.target.adopt(self.cluster, size).await?),
            None => None,
        };
        let applied = self.target.apply(prepared).await?;
        // While the operator is the field manager of `spec.size`, the size counts as adopted: see `SizeInput::adopted`.
        self.target
            .give_up_size(adopted.as_ref().unwrap_or(&self.cluster.metadata))
            .await?;
        if applied.written() {
            self.announce_size().await;
            self.announce_revert(&applied).await;
            if let (UpgradeBackup::Skipped(warning), None) = (&self.desired.upgrade_backup, &self.plan.template) {
                self.publish(EventType::Warning, Reason::UpgradedWithoutBackup, warning)
                    .await;
            }
        }
        Ok(applied)
    }

    /// Expands the next PVC. Returns what the status says about volumes that are too small.
    async fn expand_pvc(&self) -> Result<Option<SmallVolumes>, ReconcileError> {
        let small = self.plan.expansion.small.clone();
        // A PVC that was just marked has another resource version.
        let Some(request) = self.plan.expansion.ask.as_ref().filter(|_| self.plan.pvcs.is_empty()) else {
            return Ok(small);
        };
        let refusal = self.target.expand_pvc(request).await?;
        Ok(small.map(|small| match refusal {
            Some(message) => small.refused(request, &message),
            None => small,
        }))
    }

    /// Evicts the next outdated pod, unless the StatefulSet was just written and has yet to settle.
    async fn evict_pod(&self, applied: &Applied) -> Result<Replacement, ReconcileError> {
        let Some((pod, permit)) = &self.plan.rollout.evict else {
            self.state.timers(self.cluster, Timers::eviction_ended);
            return Ok(Replacement::Done);
        };
        // Healing may just have evicted the same pod.
        if applied.written() || self.plan.healing.step.is_some() {
            return Ok(Replacement::Done);
        }
        let answer = self.target.evict_gracefully(permit).await?;
        if let Eviction::NotNow(why) | Eviction::Refused(why) = &answer {
            let persists = self
                .state
                .timers(self.cluster, |timers| timers.eviction_refused(Instant::now()));
            return Ok(if persists || matches!(answer, Eviction::Refused(_)) {
                Replacement::Refused(format!("{} cannot be evicted for replacement: {why}", pod.name))
            } else {
                Replacement::Waiting
            });
        }
        if answer == Eviction::Again {
            return Ok(Replacement::Waiting);
        }
        self.state.timers(self.cluster, Timers::eviction_ended);
        self.state.context.vitals.metrics.evicted();
        let note = format!("Replacing {} because the pod template changed.", pod.name);
        tracing::info!(cluster = named(self.cluster), pod = pod.name, "{note}");
        self.publish(EventType::Normal, Reason::PodReplaced, &note).await;
        Ok(Replacement::Done)
    }

    /// Restores the status of EtcdBackups that came back together with the cluster's objects.
    async fn repair_backups(&self) {
        if self.plan.takes_over() {
            repair::in_namespace(self.target.client, self.target.namespace).await;
        }
    }

    /// Writes the status, with what the earlier stages have found.
    async fn write_status(
        &self,
        applied: &Applied,
        replacement: Option<&Replacement>,
        awaited_snapshot: Option<&str>,
        start_hold: Option<&StartHold>,
        small_volumes: Option<SmallVolumes>,
    ) -> Result<(), ReconcileError> {
        let refusal = match replacement {
            Some(Replacement::Refused(message)) => Some(message.as_str()),
            _ => None,
        };
        let health = HealthInput {
            refusal,
            awaited_snapshot,
            start_hold,
            small_volumes,
            ..HealthInput::new(
                self.desired,
                self.observed,
                self.published,
                self.plan,
                Some(applied.set()),
            )
        };
        report(
            &self.state.context,
            self.observed,
            &ReconcileOutcome::Applied(applied, health),
        )
        .await
    }

    /// Annotates the StatefulSet if its controller fails to create a pod, which ends that controller's backoff.
    async fn wake_stateful_set(&self, applied: &Applied) -> Result<(), ReconcileError> {
        let missing = missing_pods::are_missing(applied.set(), &self.observed.pods);
        if self
            .state
            .timers(self.cluster, |timers| timers.pod_missing(missing, Instant::now()))
        {
            self.target.wake_controller(applied.set()).await
        } else {
            Ok(())
        }
    }

    /// Whether PVCs are too small and not known to be stuck. Stuck ones are polled rarely, because all clusters may
    /// share the cause.
    fn pvcs_are_expanding(&self) -> bool {
        let reported = previous(self.cluster, VOLUMES_TOO_SMALL);
        self.plan.expansion.small.is_some()
            && reported.is_none_or(|reported| reported.reason == Reason::VolumesGrowing.name())
    }

    /// Counts, logs and publishes the sizing step that was just written.
    async fn announce_size(&self) {
        let (size, context) = (&self.plan.size, &self.state.context);
        let events = events::of_size(size);
        if events.is_empty() {
            return;
        }
        let step = match size.adopt {
            Some(_) => Reason::SizeAdopted,
            None => size.step.reason(),
        };
        context.vitals.metrics.sized(step);
        tracing::info!(
            cluster = named(self.cluster),
            step = step.name(),
            replicas = size.replicas,
            "{}",
            size.why
        );
        context.events.publish(self.cluster, &events).await;
    }

    /// Logs and publishes the revert of a foreign change to the pod template, if the StatefulSet's spec has changed.
    async fn announce_revert(&self, applied: &Applied) {
        let before = self.observed.set.as_ref().and_then(|set| set.metadata.generation);
        let Some(note) = self
            .plan
            .revert
            .as_ref()
            .filter(|_| applied.set().metadata.generation != before)
        else {
            return;
        };
        self.state
            .timers(self.cluster, |timers| timers.reverted(Instant::now()));
        tracing::warn!(cluster = named(self.cluster), "{note}");
        self.publish(EventType::Warning, Reason::PodTemplateRestored, note)
            .await;
    }

    async fn publish(&self, type_: EventType, reason: Reason, note: &str) {
        self.state
            .context
            .events
            .publish(self.cluster, &[event(type_, reason, note)])
            .await;
    }
}
