//! Keeps a cluster from starting empty beside its own backups.
//!
//! The birth record names the schedules whose stores have yet to be listed, and the founder waits while there is one. The operator
//! names those that exist when it creates the record, and a later schedule adds itself. One Job at a time lists a store.
//!
//! | The store | Before the cluster has formed | After an empty start |
//! |---|---|---|
//! | has no data of this name | its schedules leave the record | the same |
//! | has an earlier cluster's | the cluster is lost, until it has a source or that cluster is abandoned | the same, with a Warning |
//! | cannot be listed | the cluster waits | the same, because the backups report that fault |

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::{Resource, ResourceExt};
use muster_api::crd::backup::EtcdBackupSpec;
use muster_api::crd::backup::restore::Restore;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::digest;
use muster_api::protocol::backup_result::{BackupResult, SavedSnapshot};
use muster_api::protocol::birth::{BirthRecord, Founding};
use muster_api::protocol::names::{BACKUP_OF, START_EMPTY};
use serde_json::json;

use super::restore::{SPEC_DIGEST, problem};
use crate::backup::job::build::JobSettings;
use crate::backup::job::observe::JobView;
use crate::backup::job::resources::ResourceBounds;
use crate::k8s::ownership::{belongs_to, controller};

#[cfg(test)]
mod tests;

/// The state of the listings.
#[derive(Debug, Clone)]
pub(crate) struct ListingInput<'a> {
    pub(crate) cluster: &'a EtcdCluster,
    pub(crate) record: BirthRecord,
    /// The cluster's schedules by name, each with its backup.
    pub(crate) schedules: Vec<(String, EtcdBackupSpec)>,
    /// The Job that has the name of the cluster's list Job, whatever owns it.
    pub(crate) job: Option<JobView>,
}

/// The writes of one step, in their order, and what the status says.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ListingPlan {
    pub(crate) create_job: Option<Job>,
    pub(crate) delete_job: bool,
    /// The schedules that the birth record names from now on, if they change.
    pub(crate) unlisted: Option<Vec<String>>,
    /// The note of the Warning for a cluster that has already started empty.
    pub(crate) warning: Option<String>,
    pub(crate) hold: Option<StartHold>,
}

/// Why a cluster does not start empty, as a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum StartHold {
    /// A store has an earlier cluster's data.
    EarlierData(String),
    /// A store cannot be listed.
    Unlisted(String),
}

impl ListingInput<'_> {
    /// The next schedule whose store is listed.
    pub(crate) fn next(&self) -> Option<&(String, EtcdBackupSpec)> {
        let name = self.record.unlisted().next()?;
        self.schedules.iter().find(|(schedule, _)| schedule == name)
    }

    fn has_formed(&self) -> bool {
        matches!(self.record.phase, Founding::Formed(_))
    }

    fn own_job(&self) -> Option<&JobView> {
        let job = self.job.as_ref();
        job.filter(|job| belongs_to(&job.metadata, &self.cluster.metadata, BACKUP_OF))
    }

    /// Ends the present Job, and leaves these schedules in the record.
    fn leaving(&self, unlisted: Vec<String>) -> ListingPlan {
        ListingPlan {
            delete_job: self.own_job().is_some(),
            unlisted: Some(unlisted),
            ..ListingPlan::default()
        }
    }

    /// Ends the listing of the store of `backups`, for all schedules that use it.
    fn after(&self, backups: &EtcdBackupSpec) -> ListingPlan {
        let is_listed = |name: &str| {
            let mut schedules = self.schedules.iter();
            schedules.any(|(schedule, other)| schedule == name && other.store == backups.store)
        };
        let others = self.record.unlisted().filter(|name| !is_listed(name));
        self.leaving(others.map(str::to_owned).collect())
    }

    /// The plan for a store that cannot be listed, for this cause.
    pub(crate) fn failed(&self, cause: &str) -> ListingPlan {
        let Some((schedule, backups)) = self.next() else {
            return ListingPlan::default();
        };
        if self.has_formed() {
            return self.after(backups);
        }
        let message = format!(
            "The cluster does not start empty until the store of EtcdBackupSchedule {schedule} has been checked for an earlier \
             cluster's data: {} Correct that, or skip the check from now on with the annotation {START_EMPTY}=true.",
            sentence(cause)
        );
        ListingPlan {
            hold: Some(StartHold::Unlisted(message)),
            ..ListingPlan::default()
        }
    }
}

/// Takes the next step for a record that names unlisted schedules.
pub(crate) fn plan(input: &ListingInput<'_>, settings: &JobSettings<'_>) -> ListingPlan {
    if input
        .cluster
        .annotations()
        .get(START_EMPTY)
        .is_some_and(|value| value == "true")
    {
        return input.leaving(Vec::new());
    }
    if !input.record.starts_empty_unasked() {
        let mut plan = input.leaving(Vec::new());
        // The next EtcdCluster of this name may drop the source before the cluster has formed.
        plan.unlisted.take_if(|_| !input.has_formed());
        return plan;
    }
    let Some((schedule, backups)) = input.next() else {
        // That schedule may have been renamed.
        return input.leaving(input.schedules.iter().map(|(name, _)| name.clone()).collect());
    };
    let wanted = wanted(input.cluster, backups, settings);
    let Some(job) = &input.job else {
        return ListingPlan {
            create_job: Some(wanted),
            ..ListingPlan::default()
        };
    };
    if input.own_job().is_none() {
        let name = wanted.name_any();
        return input.failed(&format!(
            "Job {name} exists and does not belong to this EtcdCluster; delete the Job"
        ));
    }
    let digest = |metadata: &ObjectMeta| metadata.annotations.as_ref()?.get(SPEC_DIGEST).cloned();
    if digest(&job.metadata) != digest(&wanted.metadata) || controller(&job.metadata).is_none() {
        return ListingPlan {
            delete_job: true,
            ..ListingPlan::default()
        };
    }
    match &job.result {
        Some(BackupResult::Listed(newest)) => listed(input, schedule, backups, newest),
        // The Secret or the PVC may come later.
        None if input.has_formed() && job.end.is_none() => ListingPlan::default(),
        _ => {
            let ended = job
                .end
                .as_ref()
                .map(|_| "its Job has finished without a result".to_owned());
            let mut plan = problem(job)
                .or(ended)
                .map(|cause| input.failed(&cause))
                .unwrap_or_default();
            plan.delete_job |= job.end.is_some();
            plan
        }
    }
}

/// The Job for the store of `backups`, annotated with [`SPEC_DIGEST`].
fn wanted(cluster: &EtcdCluster, backups: &EtcdBackupSpec, settings: &JobSettings<'_>) -> Job {
    // Default resources follow the free quota, which the Job's own pod changes.
    let unfitted = JobSettings {
        bounds: ResourceBounds::default(),
        ..*settings
    };
    let spec = serde_json::to_vec(&unfitted.list(OwnerReference::default(), backups).spec).unwrap_or_default();
    let mut job = settings.list(cluster.controller_owner_ref(&()).unwrap_or_default(), backups);
    job.annotations_mut().insert(SPEC_DIGEST.to_owned(), digest(&spec));
    job
}

/// The plan once the Job has found the `newest` snapshots in the store of `schedule`.
fn listed(input: &ListingInput<'_>, schedule: &str, backups: &EtcdBackupSpec, newest: &[SavedSnapshot]) -> ListingPlan {
    let own = input.record.cluster_id();
    let Some(earlier) = newest.iter().find(|snapshot| Some(snapshot.cluster_id) != own) else {
        return input.after(backups);
    };
    let finding = format!(
        "the store of EtcdBackupSchedule {schedule} has {}",
        earlier.as_finding()
    );
    if input.has_formed() {
        let warning = format!(
            "This cluster has started empty, but {finding}. If you need that data, stop the clients, and restore it by that key \
             (docs/guides/restore.md#restore-under-the-same-name)."
        );
        return ListingPlan {
            warning: Some(warning),
            ..input.after(backups)
        };
    }
    let message = format!(
        "No volume has data, but {finding}, so the cluster does not start empty. {}",
        choices(input.cluster, backups, earlier)
    );
    ListingPlan {
        hold: Some(StartHold::EarlierData(message)),
        ..ListingPlan::default()
    }
}

/// The commands that restore the newest data in the store of `backups`, and that start empty.
fn choices(cluster: &EtcdCluster, backups: &EtcdBackupSpec, earlier: &SavedSnapshot) -> String {
    let (namespace, name) = (cluster.namespace().unwrap_or_default(), cluster.name_any());
    let mut store = backups.store.clone();
    let mut preparation = String::new();
    if earlier.encrypted {
        let secret = store.secret_name.insert(format!("{name}-identity"));
        preparation = format!(
            "put the age identity and the store's credentials into a temporary Secret {secret} \
             (docs/guides/backup-stores.md#decrypt-a-backup), and "
        );
    }
    let mut job = backups.job.clone();
    if let Some(job) = &mut job {
        // A restore waits for its cluster, and may need more memory than a backup.
        job.active_deadline_seconds = None;
        job.resources = None;
    }
    let restore = Restore {
        store: Some(store),
        latest_of: Some(format!("{namespace}/{name}")),
        job,
        ..Restore::default()
    };
    // These can only be in strings, where they would end the shell's quotes or the command.
    let patch = json!({ "spec": { "bootstrap": { "restore": restore } } }).to_string();
    let patch = patch.replace('\'', r"\u0027").replace('`', r"\u0060");
    let kubectl = format!("kubectl --namespace {namespace} patch");
    format!(
        "To restore the newest data, {preparation}run \
         `{kubectl} etcdcluster.etcd.etcd.io {name} --type merge -p '{patch}'`, or add those fields to the manifest. To start empty instead, run \
         `{kubectl} configmap {name}-birth --type merge -p '{}'`.",
        json!({ "data": { "abandoned": earlier.cluster_id } })
    )
}

fn sentence(clause: &str) -> String {
    format!("{}.", clause.trim_end_matches('.'))
}
