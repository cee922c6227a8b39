//! Plans a rollback in place, from the annotation to the agents' request and the Job. See docs/guides/rollback.md.
//!
//! ```text
//!   order ─▶ guards ─▶ Job ─▶ request ─▶ the Job stages the snapshot ─▶ the agents switch ─▶ Completed
//! ```
//!
//! The Job is written first and carries the request, so an operator that starts at any point continues. The status is
//! written last: it says that the data is unchanged only after a compare-and-swap has withdrawn the request. etcd pods
//! can write both the status and the birth record, so only the annotation ever starts a Job.

use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use muster_api::crd::backup::EtcdBackup;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::protocol::birth::{BirthRecord, Founding};
use muster_api::protocol::names::{BACKUP_OF, Names};
use muster_api::protocol::rollback::order::{Order, RollbackPhase, RollbackStatus, ordered};
use muster_api::protocol::rollback::record::{HINT, Progress, Request, State};
use muster_api::{Reason, digest};

use crate::backup::job::observe::JobView;
use crate::backup::job::rollback::{JOB_REQUEST, RollbackJob};
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::birth_record::parsed;
use crate::k8s::ownership::belongs_to;

mod follow;
mod guards;
mod start;
#[cfg(test)]
pub(crate) mod tests;

/// The objects that a new order may take its data from.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sources {
    pub(crate) schedules: Vec<EtcdBackupSchedule>,
    /// The EtcdBackup that the order names.
    pub(crate) backup: Option<EtcdBackup>,
}

/// The state that a rollback's objects should have, in the order of the writes.
#[derive(Debug, Clone, Default)]
pub(crate) struct RollbackPlan {
    pub(crate) create_job: Option<RollbackJob>,
    /// The request in the birth record; `None` withdraws it.
    pub(crate) request: Option<Request>,
    /// The value of the StatefulSet's annotation [`HINT`].
    pub(crate) hint: Option<String>,
    pub(crate) delete_job: bool,
    /// The status, and the reason of the Event if its phase is new. `None` keeps the stored status.
    pub(crate) report: Option<(Reason, RollbackStatus)>,
}

/// The text of an order that the status does not know yet.
pub(crate) fn new_order(observed: &ObservedCluster) -> Option<&str> {
    ordered(&observed.cluster.metadata).filter(|text| observed.rollback().is_none_or(|status| status.order != *text))
}

/// Whether there is anything to start, follow or clean up.
pub(crate) fn is_open(observed: &ObservedCluster) -> bool {
    let hinted = observed
        .own_set()
        .is_some_and(|set| set.annotations().contains_key(HINT));
    hinted || observed.rolls_back() || new_order(observed).is_some()
}

/// The reason and the message of the `Reconciling` condition during a rollback.
pub(crate) fn progress(status: &EtcdClusterStatus) -> Option<(Reason, String)> {
    let rollback = status.rollback.as_ref()?;
    let reason = match rollback.phase {
        RollbackPhase::Preparing => Reason::RollbackStaging,
        RollbackPhase::Switching => Reason::RollingBack,
        _ => return None,
    };
    Some((reason, rollback.message.clone()))
}

/// Plans the next step. `job` is the Job with the rollback's name, whatever owns it.
pub(crate) fn plan(
    observed: &ObservedCluster,
    job: Option<&JobView>,
    sources: &Sources,
    now: Timestamp,
) -> RollbackPlan {
    // An order that is under way ends before the next one is considered.
    let running = observed.rollback().filter(|status| status.phase.is_under_way());
    let text = running.map(|status| status.order.as_str()).or(new_order(observed));
    let uid = observed.cluster.uid().unwrap_or_default();
    let facts = RollbackFacts {
        observed,
        published: observed.published(),
        names: observed.names(),
        record: parsed(observed.own_record()),
        job,
        text: text.unwrap_or_default(),
        id: digest(format!("{uid} {}", text.unwrap_or_default()).as_bytes()),
        now,
    };
    let mut plan = match text.map(str::parse::<Order>) {
        None => facts.ended(),
        Some(Err(invalid)) => facts.failed(Reason::RollbackRefused, &invalid.to_string()),
        Some(Ok(order)) if running.is_some() || facts.has_started() => facts.follow(&order),
        Some(Ok(order)) => facts.start(&order, sources),
    };
    // Stopped members must keep reading the record until the switch has an outcome.
    let requested = plan.request.as_ref().map(|request| request.id.clone());
    plan.hint = requested.or_else(|| Some(facts.switch()?.id));
    plan
}

impl RollbackPlan {
    /// The plan in place of one whose Job the API server has rejected.
    pub(crate) fn rejected(self, error: &str) -> Self {
        let cause = format!("The Job was rejected: {}.", error.trim_end_matches('.'));
        let report = self.report.map(|(_, status)| failure(status.order, &cause));
        Self {
            report: report.map(|status| (Reason::RollbackFailed, status)),
            ..Self::default()
        }
    }
}

fn failure(order: String, cause: &str) -> RollbackStatus {
    RollbackStatus {
        order,
        phase: RollbackPhase::Failed,
        message: format!("{cause} The cluster's data is unchanged, and this order is not retried."),
    }
}

/// The facts that a rollback depends on.
struct RollbackFacts<'a> {
    observed: &'a ObservedCluster,
    published: EtcdClusterStatus,
    names: Names,
    record: Option<BirthRecord>,
    job: Option<&'a JobView>,
    /// The order that is planned for, and the ID of its request.
    text: &'a str,
    id: String,
    now: Timestamp,
}

impl RollbackFacts<'_> {
    /// The Job, if it is that of any rollback of this cluster.
    fn own_job(&self) -> Option<&JobView> {
        let cluster = &self.observed.cluster.metadata;
        self.job.filter(|job| belongs_to(&job.metadata, cluster, BACKUP_OF))
    }

    /// This order's Job, with the request that it was created for.
    fn job_of_order(&self) -> Option<(&JobView, Request)> {
        let job = self.own_job()?;
        let request: Request = serde_json::from_str(job.metadata.annotations.as_ref()?.get(JOB_REQUEST)?).ok()?;
        (request.id == self.id).then_some((job, request))
    }

    /// The agents' progress with this order.
    fn progress(&self) -> Option<Progress> {
        let progress = self.record.as_ref()?.rollback_progress();
        progress.filter(|progress| progress.id == self.id)
    }

    /// The switch that the agents are in, for whichever order. A record that has moved on to another cluster has none.
    fn switch(&self) -> Option<Progress> {
        let record = self.record.as_ref().filter(|record| !record.is_given_up())?;
        record.rollback_progress().filter(|progress| match progress.state {
            State::Switching => record.cluster_id() == Some(progress.cluster_id),
            State::Begun => matches!(record.phase, Founding::Claimed(_)),
            State::Done | State::Failed => false,
        })
    }

    fn has_started(&self) -> bool {
        self.job_of_order().is_some() || self.progress().is_some()
    }

    /// Withdraws the request. A Job that has failed stays for its log.
    fn ended(&self) -> RollbackPlan {
        let is_due = |job: &JobView| follow::job_failure(job).is_none() && job.metadata.deletion_timestamp.is_none();
        RollbackPlan {
            delete_job: self.own_job().is_some_and(is_due),
            ..RollbackPlan::default()
        }
    }

    fn failed(&self, reason: Reason, cause: &str) -> RollbackPlan {
        RollbackPlan {
            report: Some((reason, failure(self.text.to_owned(), cause))),
            ..self.ended()
        }
    }

    fn report(&self, reason: Reason, phase: RollbackPhase, message: String) -> Option<(Reason, RollbackStatus)> {
        let order = self.text.to_owned();
        Some((reason, RollbackStatus { order, phase, message }))
    }
}
