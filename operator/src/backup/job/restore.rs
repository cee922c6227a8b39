//! Builds the Jobs that restore a snapshot into a new cluster. A rollback's Job has the same shape. Pure.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use muster_api::crd::backup::restore::Restore;
use muster_api::crd::backup::store::BackupStore;
use muster_api::crd::backup::{BackupJob, EtcdBackupSpec};
use muster_api::protocol::restore_point::PinnedPoint;
use muster_api::values::restore_target::RestoreTarget;
use muster_api::values::version::Version;

use super::access::OWN_NAMESPACE;
use super::build::{JobSettings, LIST, RESOLVE, TRIAL_DIR, Work};
use super::resources::Load;
use crate::k8s::container::value;

/// The number of retries of a restore, which is retried until the user has fixed the problem.
const ENDLESS: i32 = 1_000_000;

/// A step of a restore, which is one Job.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RestoreStep {
    /// Find the timeline and the revision that a target stands for, or for the end perhaps the key of a snapshot.
    ResolvePoint { latest_of: String, target: RestoreTarget },
    /// Build the snapshot of that point, and send it to the founding seat.
    Replay {
        latest_of: String,
        point: PinnedPoint,
        /// The target in the spec. A time also chooses the users and roles.
        target: RestoreTarget,
        version: Version,
    },
    /// Send a snapshot to the founding seat, which runs this version of etcd.
    Send { key: String, version: Version },
}

impl JobSettings<'_> {
    /// The Job that lists the cluster's own snapshots, with the store and the settings of its `backups`, for the Job of a restore.
    pub(crate) fn compare(&self, owner: OwnerReference, backups: &EtcdBackupSpec) -> Job {
        let arguments = vec![
            "--list-only".to_owned(),
            format!("--latest-of={OWN_NAMESPACE}/{}", self.access.names),
            format!("--to={}", self.access.snapshot_url()),
            format!("--unless-voter={}", self.access.status_url()),
        ];
        let work = listing("restore", arguments, backups);
        self.restore_job(&self.access.names.compare_job(), owner, work)
    }

    /// The Job that finds the newest of the cluster's own snapshots, with the store and the settings of its `backups`.
    pub(crate) fn list(&self, owner: OwnerReference, backups: &EtcdBackupSpec) -> Job {
        let arguments = vec![
            "--result=/dev/termination-log".to_owned(),
            format!("{OWN_NAMESPACE}/{}", self.access.names),
        ];
        self.restore_job(&self.access.names.list_job(), owner, listing(LIST, arguments, backups))
    }

    /// The Job for one step of a restore from `store`. `has_compare_job` says whether that Job runs beside it.
    pub(crate) fn restore(
        &self,
        owner: OwnerReference,
        restore: &Restore,
        store: &BackupStore,
        step: &RestoreStep,
        has_compare_job: bool,
    ) -> Job {
        let founder = |version: &Version| {
            let (version, to) = (version.to_string(), self.access.snapshot_url());
            ["--etcd-version".to_owned(), version, "--to".to_owned(), to]
        };
        let flag = |name: &str, value: &str| vec![name.to_owned(), value.to_owned()];
        let (task, load, arguments) = match step {
            RestoreStep::ResolvePoint { latest_of, target } => {
                let mut arguments = flag("--latest-of", latest_of);
                arguments.push(format!("--until={target}"));
                arguments.extend(restore.timeline.iter().map(|id| format!("--timeline={id}")));
                (RESOLVE, Load::Stream, arguments)
            }
            RestoreStep::Replay {
                latest_of,
                point,
                target,
                version,
            } => {
                let mut arguments = flag("--latest-of", latest_of);
                arguments.extend(point.flags());
                if let RestoreTarget::Time(_) = target {
                    arguments.push(format!("--base-before={target}"));
                }
                arguments.extend(flag("--scratch", TRIAL_DIR));
                arguments.extend(founder(version));
                ("restore", Load::Replay, arguments)
            }
            RestoreStep::Send { key, version } => {
                let mut arguments = flag("--key", key);
                arguments.extend(founder(version));
                arguments.extend(restore.skip_hash_check.then(|| "--skip-hash-check".to_owned()));
                ("restore", Load::Stream, arguments)
            }
        };
        let mut variables = Vec::new();
        if self.access.pin.is_some() && task != RESOLVE {
            variables.extend([
                self.pin(),
                value("MUSTER_OWN_NAME", &format!("{OWN_NAMESPACE}/{}", self.access.names)),
            ]);
            variables.extend(self.access.instead_of.iter().map(|key| value("MUSTER_INSTEAD_OF", key)));
            variables.extend(has_compare_job.then(|| value("MUSTER_OWN_LISTED", "true")));
        }
        let work = Work {
            task,
            arguments,
            variables,
            store,
            settings: restore.job.clone().unwrap_or_default(),
            load,
        };
        self.restore_job(&self.access.names.restore_job(), owner, work)
    }

    fn restore_job(&self, name: &str, owner: OwnerReference, work: Work<'_>) -> Job {
        let settings = work.settings.clone();
        // The kubelet restarts the container, which then reads the current content of the Secrets.
        self.job(name, owner, &settings, self.job_spec(work, ENDLESS, "OnFailure"))
    }
}

/// A task that lists the store of `backups`. It has no deadline, because it waits for its cluster or for a correction.
fn listing<'a>(task: &'static str, arguments: Vec<String>, backups: &'a EtcdBackupSpec) -> Work<'a> {
    Work {
        task,
        arguments,
        variables: Vec::new(),
        store: &backups.store,
        settings: BackupJob {
            active_deadline_seconds: None,
            ..backups.job_settings()
        },
        load: Load::Stream,
    }
}
