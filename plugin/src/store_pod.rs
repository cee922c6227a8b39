//! Runs `muster-backup` in a temporary pod that is set up like a backup's. Only such a pod has the store's credentials, volume and
//! network. Its output comes through exec, so that no data reaches the node's logs.

mod job;
mod temporary;

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{Event, Pod};
use kube::ResourceExt as _;
use kube::api::{AttachParams, ListParams};
use muster_api::crd::backup::EtcdBackupSpec;
use muster_api::crd::backup::schedule::{EtcdBackupSchedule, EtcdBackupScheduleSpec};
use muster_api::protocol::names::BACKUP_MANUAL;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use self::job::Reader;
use self::temporary::Temporary;
use crate::backup_jobs::{cause, cron_job_of};
use crate::kubernetes::{ApiAccess, ask, said};
use crate::objects::{last_seen, list};
use crate::patience::{LONGEST_STEP, Patience};
use crate::pod::{BUFFER, exit_code, last_words, read};

/// The interval between polls.
const PAUSE: Duration = Duration::from_millis(250);
/// The time for the operator to create a CronJob.
const LONGEST_RECONCILE: Duration = Duration::from_mins(1);

/// The CronJob that saves the snapshots of the chart's `cluster`.
///
/// # Errors
/// There is none, or the API server refuses.
pub(crate) async fn cron_job_of_release(kubernetes: &ApiAccess, cluster: &str) -> Result<CronJob> {
    cron_job_of(list(kubernetes).await?, cluster).with_context(|| {
        format!("{cluster} saves no snapshots, because disasterRecovery is off. `muster-backup` reads a store directly: see docs/reference/muster-backup.md")
    })
}

/// The CronJob of an EtcdBackupSchedule.
///
/// # Errors
/// The operator does not create it, or the API server refuses.
pub(crate) async fn cron_job_of_schedule(kubernetes: &ApiAccess, name: &str) -> Result<CronJob> {
    let (cron_jobs, schedules) = (kubernetes.api::<CronJob>(), kubernetes.api::<EtcdBackupSchedule>());
    let mut patience = Patience::new(LONGEST_RECONCILE, "Check that the operator is running".to_owned());
    loop {
        let schedule = ask(&format!("read the EtcdBackupSchedule {name}"), schedules.get(name)).await?;
        let found = ask(&format!("read the CronJob {name}"), cron_jobs.get_opt(name)).await?;
        if let Some(cron_job) = found
            && cron_job
                .owner_references()
                .iter()
                .any(|owner| Some(&owner.uid) == schedule.metadata.uid.as_ref())
        {
            return Ok(cron_job);
        }
        patience.note(&schedule.status.and_then(|status| status.message).unwrap_or_default())?;
        tokio::time::sleep(PAUSE).await;
    }
}

/// The CronJob that a schedule with the settings of an EtcdBackup would have. Only the operator knows the image and the
/// namespace's bounds, so it gets a suspended schedule for a moment.
///
/// # Errors
/// As for [`cron_job_of_schedule`].
pub(crate) async fn cron_job_like(kubernetes: &ApiAccess, backup: EtcdBackupSpec) -> Result<CronJob> {
    let inherited = backup.inherited_metadata.clone();
    let spec = EtcdBackupScheduleSpec {
        schedule: "@yearly".to_owned(),
        time_zone: None,
        suspend: true,
        starting_deadline_seconds: None,
        retention: None,
        continuous: None,
        inherited_metadata: Default::default(),
        template: backup,
    };
    let mut schedule = EtcdBackupSchedule::new("", spec);
    schedule.metadata = inherited.added_to(Default::default());
    schedule
        .labels_mut()
        .insert(BACKUP_MANUAL.to_owned(), "true".to_owned());
    let schedule = Temporary::create(kubernetes, schedule).await?;
    cron_job_of_schedule(kubernetes, schedule.name()).await
}

/// A running pod with access to a store. It is deleted with this value.
pub(crate) struct StorePod {
    reader: Reader,
    pod: String,
    _job: Temporary<Job>,
}

impl StorePod {
    /// Starts a pod with the store of `cron_job`.
    ///
    /// # Errors
    /// The pod is refused, fails or does not start in time.
    pub(crate) async fn start(kubernetes: &ApiAccess, cron_job: CronJob) -> Result<Self> {
        let name = cron_job.name_any();
        let built = job::build(cron_job).with_context(|| format!("CronJob {name} does not run muster-backup"))?;
        let (job, reader) = built;
        let job = Temporary::create(kubernetes, job).await?;
        let pod = running_pod(kubernetes, job.name(), &reader.container).await?;
        Ok(Self { reader, pod, _job: job })
    }

    /// Runs a command of `muster-backup` on the store, and passes each part of its output to `push`.
    ///
    /// # Errors
    /// The command or `push` fails.
    pub(crate) async fn run(
        &self,
        kubernetes: &ApiAccess,
        arguments: &[String],
        input: Option<&[u8]>,
        mut push: impl FnMut(&[u8]) -> Result<()>,
    ) -> Result<()> {
        let streams = AttachParams::default()
            .container(&self.reader.container)
            .stdin(input.is_some())
            .max_stdout_buf_size(BUFFER);
        let command = self.reader.command(arguments);
        let process = kubernetes.api::<Pod>().exec(&self.pod, command, &streams).await;
        let mut process = process.map_err(|error| anyhow!("cannot run muster-backup: {}", said(&error)))?;
        let status = process.take_status().context("the exec stream has no status channel")?;
        let mut output = process.stdout().context("the exec stream has no output")?;
        // It stays open, because before Kubernetes 1.30 its end would end the command.
        let mut stdin = process.stdin();
        if let (Some(stdin), Some(input)) = (&mut stdin, input) {
            stdin.write_all(&[input, b"\0"].concat()).await?;
        }
        let log = tokio::spawn(read(process.stderr()));
        let mut buffer = vec![0; BUFFER];
        while let length @ 1.. = output.read(&mut buffer).await? {
            push(&buffer[..length])?;
        }
        if exit_code(status.await)? != 0 {
            bail!("{}", job::message_of(last_words(&String::from_utf8_lossy(&log.await?))));
        }
        Ok(())
    }
}

/// Waits until `container` runs in the Job's pod, and returns the pod's name.
async fn running_pod(kubernetes: &ApiAccess, job: &str, container: &str) -> Result<String> {
    let advice = "Correct that, and run this command again".to_owned();
    let mut patience = Patience::new(LONGEST_STEP, advice);
    let of_job = ListParams::default().labels(&format!("job-name={job}"));
    loop {
        let pods = ask("list the pods", kubernetes.api::<Pod>().list(&of_job)).await?.items;
        let status = pods.first().and_then(|pod| pod.status.clone()).unwrap_or_default();
        let mut containers = status.container_statuses.into_iter().flatten();
        let state = containers
            .find(|found| found.name == container)
            .and_then(|found| found.state);
        let state = state.unwrap_or_default();
        let name = pods.first().map_or_else(|| job.to_owned(), |pod| pod.name_any());
        if state.running.is_some() {
            return Ok(name);
        }
        if state.terminated.is_some() || status.phase.as_deref() == Some("Failed") {
            let cause = cause(&pods).or(status.message).unwrap_or_default();
            bail!("the pod that reads the store has failed. Its image must be of Muster 0.9.0 or later: {cause}");
        }
        let waits = format!("Waiting for the Job {job}, which reads the store");
        match last_warning(kubernetes, &name).await {
            Some(warning) => patience.note(&format!("{waits}: {warning}"))?,
            None => patience.note(&waits)?,
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// The latest Warning about the object with this name, if the user may read Events.
async fn last_warning(kubernetes: &ApiAccess, name: &str) -> Option<String> {
    let about = ListParams::default().fields(&format!("type=Warning,involvedObject.name={name}"));
    let events = ask("list the Events", kubernetes.api::<Event>().list(&about))
        .await
        .ok()?;
    events.into_iter().max_by_key(last_seen)?.message
}
