//! An order that has started: its Job until the snapshot is staged, and the agents' progress from then on.

use muster_api::Reason;
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::birth::BirthRecord;
use muster_api::protocol::rollback::order::{Order, ROLLBACK, RollbackPhase, ordered};
use muster_api::protocol::rollback::record::{Progress, Request, State};

use super::{RollbackFacts, RollbackPlan};
use crate::backup::job::observe::JobView;
use crate::backup::job::rollback as rollback_job;

/// The cause for which the Job has failed. Its result counts at once, because a sidecar may keep the pod running.
pub(super) fn job_failure(job: &JobView) -> Option<String> {
    let ended = job.end.as_ref().and_then(|end| end.failure.as_deref());
    let why = match (&job.result, ended, &job.obstacle) {
        (Some(BackupResult::Failed(failure)), ..) => {
            format!("{} ({})", failure.message.trim_end_matches('.'), failure.reason)
        }
        (_, Some(_), Some(obstacle)) => obstacle.clause.clone(),
        (_, Some(message), None) => message.trim_end_matches('.').to_owned(),
        (_, None, _) => return None,
    };
    Some(format!("Job {} failed: {why}.", job.metadata.name.as_deref()?))
}

impl RollbackFacts<'_> {
    /// The plan for an order that has a Job or a progress, or had one.
    pub(super) fn follow(&self, order: &Order) -> RollbackPlan {
        match (self.progress(), &self.record) {
            (Some(progress), Some(record)) => self.follow_agents(order, &progress, record),
            _ if self.is_cancelled() => self.cancelled(),
            _ => self.follow_job(order),
        }
    }

    fn is_cancelled(&self) -> bool {
        ordered(&self.observed.cluster.metadata) != Some(self.text)
    }

    fn cancelled(&self) -> RollbackPlan {
        let message = format!(
            "The rollback was cancelled, because the annotation {ROLLBACK} was removed or changed. The cluster's data \
             is unchanged."
        );
        RollbackPlan {
            report: self.report(Reason::RollbackFailed, RollbackPhase::Cancelled, message),
            ..self.ended()
        }
    }

    fn follow_job(&self, order: &Order) -> RollbackPlan {
        if let Some(cause) = self.conflict(order) {
            return self.failed(Reason::RollbackRefused, &cause);
        }
        let name = rollback_job::name(&self.names);
        let Some((job, request)) = self.job_of_order() else {
            return self.failed(Reason::RollbackFailed, &format!("Job {name} was deleted."));
        };
        if let Some(cause) = job_failure(job) {
            return self.failed(Reason::RollbackFailed, &cause);
        }
        let obstacle = job.obstacle.as_ref();
        let obstacle = obstacle.map(|it| format!(" The pod of Job {name} does not run: {}.", it.clause));
        if request.expires <= self.now {
            let (at, obstacle) = (request.expires, obstacle.unwrap_or_default());
            let cause = format!("The order expired at {at}, before its data was ready.{obstacle}");
            return self.failed(Reason::RollbackExpired, &cause);
        }
        // The preparation takes as long as the data is large, so only the expiry limits it.
        if job.end.is_some() {
            let (source, pod) = (&order.source, self.names.pod(request.seat));
            let message = format!("Rolling back to {source}: {pod} is preparing the data, while the cluster serves.");
            return self.staging(request, message);
        }
        self.preparing(order, request, obstacle)
    }

    /// The plan while the Job works.
    pub(super) fn preparing(&self, order: &Order, request: Request, obstacle: Option<String>) -> RollbackPlan {
        let message = format!(
            "Rolling back to {}: Job {} is fetching and verifying the data for {}, while the cluster serves.{}",
            order.source,
            rollback_job::name(&self.names),
            self.names.pod(request.seat),
            obstacle.unwrap_or_default()
        );
        self.staging(request, message)
    }

    fn staging(&self, request: Request, message: String) -> RollbackPlan {
        RollbackPlan {
            request: Some(request),
            report: self.report(Reason::RollbackStaging, RollbackPhase::Preparing, message),
            ..RollbackPlan::default()
        }
    }

    fn follow_agents(&self, order: &Order, progress: &Progress, record: &BirthRecord) -> RollbackPlan {
        // A request that is gone stays gone: the agents may already have acted on its absence.
        let request = record.rollback_request().filter(|request| request.id == self.id);
        let switching = |request, step: &str| RollbackPlan {
            request,
            report: self.report(
                Reason::RollingBack,
                RollbackPhase::Switching,
                format!("Rolling back to {}: {step}.", order.source),
            ),
            ..RollbackPlan::default()
        };
        let is_live = self.switch().is_some();
        match progress.state {
            State::Failed if self.is_cancelled() => self.cancelled(),
            State::Failed => {
                let why = progress.message.trim_end_matches('.');
                self.failed(Reason::RollbackFailed, &format!("The agents gave up: {why}."))
            }
            State::Switching if is_live && (self.is_cancelled() || request.is_none()) => {
                switching(None, "the request was withdrawn, and the members are resuming")
            }
            State::Switching if is_live => switching(request, "the data is verified, and the members are stopping"),
            State::Begun if is_live => switching(
                request,
                "the first member is starting from the restored data. This can no longer be cancelled",
            ),
            State::Switching | State::Begun => self.overtaken(),
            State::Done if self.describes_old_data(order, record) => {
                switching(None, "the first member has started from the restored data")
            }
            State::Done => self.completed(order, record),
        }
    }

    /// Whether the status still has the members or the origin of the replaced cluster, which it would then show as ready.
    fn describes_old_data(&self, order: &Order, record: &BirthRecord) -> bool {
        let has_members = self.published.cluster_id == Some(order.cluster) && self.observed.cluster.spec.size > 0;
        has_members || (record.restored_from.is_some() && record.restored_from != self.published.restored_from)
    }

    /// The plan for a switch whose cluster was abandoned or recovered meanwhile.
    fn overtaken(&self) -> RollbackPlan {
        let message = "The cluster was abandoned or recovered during the switch. Check status.restoredFrom for the \
                       data that it has now.";
        RollbackPlan {
            report: self.report(Reason::RollbackFailed, RollbackPhase::Failed, message.to_owned()),
            ..self.ended()
        }
    }

    fn completed(&self, order: &Order, record: &BirthRecord) -> RollbackPlan {
        let restored = record.restored_from.as_ref();
        let message = format!(
            "Rolled back to {}. The previous data, of cluster ID {}, is archived on the volumes.",
            restored.map_or_else(|| order.source.to_string(), |source| source.describe()),
            order.cluster
        );
        RollbackPlan {
            report: self.report(Reason::RolledBack, RollbackPhase::Completed, message),
            ..self.ended()
        }
    }
}
