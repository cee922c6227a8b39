//! The start of a new order: its age, the source of its data, and its Job.

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use muster_api::Reason;
use muster_api::catalog::Lineage;
use muster_api::catalog::sources::{continuous_schedule, snapshot_of};
use muster_api::crd::backup::EtcdBackupSpec;
use muster_api::protocol::rollback::order::{Order, Source, TIME_TO_START};
use muster_api::protocol::rollback::record::Request;
use muster_api::values::time;

use super::{RollbackFacts, RollbackPlan, Sources};
use crate::backup::job::rollback::{self as rollback_job, RollbackData, RollbackJob};
use crate::cluster::desired::existing::running_version;

/// The seconds from an order to the switch at most, unless `job.activeDeadlineSeconds` allows more.
const LIFETIME: i64 = 3600;

impl RollbackFacts<'_> {
    /// The plan for an order that has no Job yet.
    pub(super) fn start(&self, order: &Order, sources: &Sources) -> RollbackPlan {
        let ordered = time::whole_seconds(order.ordered);
        if self.now.duration_since(ordered).unsigned_abs() > TIME_TO_START {
            let cause = format!(
                "The order is dated {ordered}, more than {} min from the operator's clock. Order the rollback again \
                 with the present time.",
                TIME_TO_START.as_secs() / 60
            );
            return self.failed(Reason::RollbackExpired, &cause);
        }
        let job = match self.job_for(order, sources, ordered) {
            Ok(job) => job,
            Err(cause) => return self.failed(Reason::RollbackRefused, &cause),
        };
        // The Job of an earlier order, or its switch, has to end first.
        if self.job.is_some() || self.switch().is_some() {
            return RollbackPlan {
                delete_job: self.job.is_some_and(|job| job.metadata.deletion_timestamp.is_none()),
                ..RollbackPlan::default()
            };
        }
        RollbackPlan {
            create_job: Some(job.clone()),
            ..self.preparing(order, job.request, None)
        }
    }

    /// The Job of an order, or the cause of its refusal.
    fn job_for(&self, order: &Order, sources: &Sources, ordered: Timestamp) -> Result<RollbackJob, String> {
        if let Some(cause) = self.conflict(order).or_else(|| self.unsettled()) {
            return Err(cause);
        }
        if self.job.is_some() && self.own_job().is_none() {
            let name = rollback_job::name(&self.names);
            return Err(format!(
                "Job {name} exists and does not belong to this EtcdCluster. Delete it."
            ));
        }
        let (spec, data) = self.data(order, sources)?;
        let (mut store, settings) = (spec.store.clone(), spec.job_settings());
        store.secret_name = order.secret.clone().or(store.secret_name);
        let lifetime = settings.active_deadline_seconds.unwrap_or(0).max(LIFETIME);
        let expires = ordered.checked_add(SignedDuration::from_secs(lifetime));
        Ok(RollbackJob {
            request: Request {
                id: self.id.clone(),
                cluster_id: order.cluster,
                seat: self.seat()?,
                source: order.source.to_string(),
                expires: expires.unwrap_or(Timestamp::MAX),
            },
            lifetime,
            version: running_version(self.observed, &self.published),
            data,
            store,
            settings,
        })
    }

    /// The spec with the store and the Job's settings, and what to read from that store.
    fn data(&self, order: &Order, sources: &Sources) -> Result<(EtcdBackupSpec, RollbackData), String> {
        let cluster = self.names.cluster();
        let lineage = self.record.as_ref().map_or(Lineage(vec![order.cluster]), Lineage::of);
        match &order.source {
            Source::Point { target, timeline } => {
                let schedule = continuous_schedule(cluster, &sources.schedules)?;
                let (target, timeline) = (*target, timeline.clone());
                Ok((
                    schedule.spec.backup(&Default::default()),
                    RollbackData::Point {
                        target,
                        timeline,
                        lineage,
                    },
                ))
            }
            Source::Backup(name) => {
                let snapshot = snapshot_of(cluster, name, sources.backup.as_ref())?;
                match &sources.backup {
                    Some(backup) if lineage.has(snapshot.cluster_id) => {
                        Ok((backup.spec.clone(), RollbackData::Key(snapshot.key)))
                    }
                    _ => Err(format!(
                        "EtcdBackup {name} is of cluster ID {}, an earlier cluster of this name whose data this one \
                         never had. To use its data, restore it into a new EtcdCluster.",
                        snapshot.cluster_id
                    )),
                }
            }
        }
    }
}
