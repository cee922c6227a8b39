//! Manages the archiver of a schedule with `spec.continuous`: its Deployment, and the `Archiving` condition.
//!
//! Deployments are not watched. Every relevant change shows in the archiver's pod, which the watch of the Jobs' pods
//! covers, and an archiver that is not ready is polled.

use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use k8s_openapi::jiff::Timestamp;
use kube::{Api, ResourceExt};
use muster_api::Reason;
use muster_api::crd::backup::continuous::{self, archiver_name};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::bad_quantities;
use muster_api::protocol::names::{BACKUP_SCHEDULE, Names, selector_text};
use serde_json::json;

use self::condition::{ArchiverView, not_archiving};
use super::job::access::{Access, Reachability};
use super::job::{observe, pods};
use super::report::schedules;
use crate::k8s::conditions::Finding;
use crate::k8s::diagnose::read::{Events, of_pod};
use crate::k8s::diagnose::{self, Obstacle};
use crate::k8s::error::{ReconcileError, named};
use crate::k8s::lenient::Lenient;
use crate::k8s::ownership::belongs_to;
use crate::k8s::patch::{self, delete_preconditions, merge, unless_gone};
use crate::k8s::read::{get, list};
use crate::runtime::context::Context;
use crate::runtime::retry::Next;

mod condition;
pub(crate) mod deployment;
pub(super) mod mirror;
#[cfg(test)]
mod tests;

/// The interval of polls while an archiver starts, or waits for its cluster's members to start or stop.
const SOON: Duration = Duration::from_secs(5);
/// The interval of polls while an archiver fails.
const LATER: Duration = Duration::from_secs(30);
/// The reasons for which an archiver has no pod until something else changes.
const REFUSALS: [Reason; 3] = [Reason::RefusedByKubernetes, Reason::ForeignObject, Reason::FailedCreate];

/// The state of a schedule's archiver.
#[derive(Debug, Default)]
pub(super) struct ArchiverState {
    /// `Archiving`; none without `spec.continuous`.
    pub(super) condition: Option<Condition>,
    /// The next reconciliation, if no watch would trigger it.
    pub(super) poll: Next,
}

/// Creates, updates, stops or deletes a schedule's archiver. A request that the API server rejects
/// is reported in the condition and holds nothing else up.
///
/// # Errors
/// A request failed for another cause.
pub(super) async fn reconcile(
    context: &Context,
    schedule: &EtcdBackupSchedule,
) -> Result<ArchiverState, ReconcileError> {
    let namespace = schedule.namespace().unwrap_or_default();
    let archiver = Archiver {
        context,
        schedule,
        name: archiver_name(&schedule.name_any()),
        deployments: Api::namespaced(context.client.clone(), &namespace),
        pods: Api::namespaced(context.client.clone(), &namespace),
        namespace,
    };
    let result = match &schedule.spec.continuous {
        Some(settings) => archiver.run(settings).await,
        None => archiver.remove().await.map(|()| ArchiverState::default()),
    };
    let is_expected = schedule.spec.continuous.is_some() || condition::stored(schedule).is_some();
    match result {
        Err(error) if error.refused().is_none() && !error.is_rejected_write() => Err(error),
        Err(error) if is_expected => {
            let message = format!(
                "Deployment {}: {error}. If the operator lacks the permission, apply the RBAC rules of this release.",
                archiver.name
            );
            Ok(archiver.outcome(not_archiving(Reason::RefusedByKubernetes, message)))
        }
        other => Ok(other.unwrap_or_default()),
    }
}

struct Archiver<'a> {
    context: &'a Context,
    schedule: &'a EtcdBackupSchedule,
    namespace: String,
    /// The name of the Deployment.
    name: String,
    deployments: Api<Lenient<Deployment>>,
    pods: Api<Lenient<Pod>>,
}

impl Archiver<'_> {
    async fn run(&self, settings: &continuous::Continuous) -> Result<ArchiverState, ReconcileError> {
        let found = self.find().await?;
        let found = found.as_ref();
        if found.is_some_and(|found| !self.owns(found)) {
            let message = format!(
                "Deployment {} exists and does not belong to this schedule. Delete the Deployment, or use a different \
                 schedule name.",
                self.name
            );
            return Ok(self.outcome(not_archiving(Reason::ForeignObject, message)));
        }
        if self.schedule.spec.suspend {
            let message = "The archiver is stopped because spec.suspend is true.";
            return self.stop(found, Reason::ArchiveSuspended, message.into()).await;
        }
        let cluster = &self.schedule.spec.template.cluster_name;
        match observe::reach(self.context, &self.namespace, cluster).await? {
            // A recovery is compared with the archiver's catalog.
            Reachability::Open(access) if access.is_formed || access.may_be_recovered => {
                self.apply(&access, settings).await
            }
            // Until then it could only prune the segments that the cluster may be restoring.
            Reachability::Open(access) => {
                let message = format!("The archiver starts once EtcdCluster {cluster} has bootstrapped.");
                let stopped = self.stop(found, Reason::ClusterNotRunning, message).await?;
                Ok(if access.is_refused {
                    ArchiverState {
                        poll: Next::refused(),
                        ..stopped
                    }
                } else {
                    stopped.polled()
                })
            }
            Reachability::Closed(cause) => self.keep_or_stop(found, cause.known_reason(), cause.message).await,
        }
    }

    async fn apply(&self, access: &Access, settings: &continuous::Continuous) -> Result<ArchiverState, ReconcileError> {
        let template = &self.schedule.spec.template;
        let timing = settings
            .interval()
            .and_then(|interval| Ok((interval, settings.window()?)));
        let timing = match bad_quantities::fatal("spec.template", template) {
            Some(problem) => Err(problem),
            None => timing.map_err(str::to_owned),
        };
        let timing = match timing {
            Ok(timing) => timing,
            Err(problem) => return Ok(self.outcome(not_archiving(Reason::InvalidSpec, format!("{problem}.")))),
        };
        let setting = observe::settings(self.context, access, template.job.as_ref()).await?;
        let schedules = schedules::all_schedules(self.context, &self.namespace, &template.cluster_name).await?;
        let wanted = deployment::build(self.schedule, &setting, timing, &schedules);
        let applied = patch::apply(&self.deployments, &wanted, "apply the Deployment").await?;
        self.judge(&applied).await
    }

    /// Handles a cluster that cannot be backed up. The archiver is left unchanged while the cluster is paused, and
    /// otherwise for as long as a member may still accept writes.
    async fn keep_or_stop(
        &self,
        found: Option<&Deployment>,
        reason: Reason,
        message: String,
    ) -> Result<ArchiverState, ReconcileError> {
        let Some(running) = found.filter(|found| is_running(found)) else {
            return Ok(self.outcome(not_archiving(reason, message)));
        };
        if !matches!(reason, Reason::Hibernated | Reason::ClusterNotRunning) {
            return self.judge(running).await;
        }
        let members = Names::new(&self.schedule.spec.template.cluster_name).selector_text();
        let members = list(&self.pods, Some(&members), "pods", |_| Some(())).await?;
        if members.is_empty() {
            self.stop(found, reason, message).await
        } else {
            Ok(self.judge(running).await?.polled())
        }
    }

    async fn stop(
        &self,
        found: Option<&Deployment>,
        reason: Reason,
        message: String,
    ) -> Result<ArchiverState, ReconcileError> {
        if found.is_some_and(is_running) {
            let patch = json!({ "spec": { "replicas": 0 } });
            merge(&self.deployments, &self.name, &patch, "scale the Deployment to 0").await?;
        }
        Ok(self.outcome(not_archiving(reason, message)))
    }

    async fn remove(&self) -> Result<(), ReconcileError> {
        let Some(found) = self.find().await?.filter(|found| self.owns(found)) else {
            return Ok(());
        };
        let parameters = delete_preconditions(&found.uid().unwrap_or_default(), None);
        let deleted = self.deployments.delete(&self.name, &parameters).await;
        unless_gone(deleted, "delete the Deployment")
    }

    async fn find(&self) -> Result<Option<Deployment>, ReconcileError> {
        get(&self.deployments, &self.name, "Deployment").await
    }

    fn owns(&self, found: &Deployment) -> bool {
        belongs_to(&found.metadata, &self.schedule.metadata, BACKUP_SCHEDULE)
    }

    /// Derives the condition for a Deployment that should have a pod.
    async fn judge(&self, deployment: &Deployment) -> Result<ArchiverState, ReconcileError> {
        let now = Timestamp::now();
        let status = deployment.status.clone().unwrap_or_default();
        // Until then, a pod that is ready has the previous settings.
        let is_current =
            status.observed_generation >= deployment.metadata.generation && status.updated_replicas > Some(0);
        let pod = if is_current { self.newest_pod().await? } else { None };
        let (obstacle, probed): (Option<Obstacle>, _) = match &pod {
            Some(pod) if diagnose::pod::is_ready(pod) => (None, None),
            Some(pod) => {
                let events = Events::new(&self.context.client, &self.namespace, named(deployment));
                let since = diagnose::pod::unready_since(pod);
                let probed = diagnose::event::probe_output(&events.of(pod.uid()).await, since);
                (of_pod(&events, pod, None, now).await, probed)
            }
            None => (diagnose::event::no_pod_of_deployment(&status), None),
        };
        let view = ArchiverView {
            name: &self.name,
            pod: pod.as_ref(),
            obstacle,
            probed,
        };
        Ok(self.outcome(view.finding(self.schedule, now)))
    }

    async fn newest_pod(&self) -> Result<Option<Pod>, ReconcileError> {
        let own = selector_text(&deployment::selector(self.schedule));
        let active = |pod| Some(pods::slim(pod)).filter(pods::is_active);
        let found = list(&self.pods, Some(&own), "pods", active).await?;
        Ok(found.into_iter().max_by_key(ResourceExt::creation_timestamp))
    }

    fn outcome(&self, finding: Finding) -> ArchiverState {
        let before = condition::stored(self.schedule);
        let is_refused = REFUSALS.contains(&finding.reason);
        let condition = finding.after(before, self.schedule.metadata.generation, &Time(Timestamp::now()));
        let poll = if condition::reports_start(&condition) {
            Next::after(SOON)
        } else if is_refused {
            Next::refused()
        } else {
            Next::after(continuous::is_failing(&condition).then_some(LATER))
        };
        ArchiverState {
            condition: Some(condition),
            poll,
        }
    }
}

impl ArchiverState {
    fn polled(self) -> Self {
        Self {
            poll: Next::after(SOON),
            ..self
        }
    }
}

fn is_running(deployment: &Deployment) -> bool {
    deployment.spec.as_ref().is_some_and(|spec| spec.replicas != Some(0))
}
