//! Downloads a backup through a pod that can read its store.

use std::fs::{self, File};

use anyhow::{Context as _, Result, bail, ensure};
use k8s_openapi::api::batch::v1::CronJob;
use kube::ResourceExt as _;
use muster_api::crd::backup::{EtcdBackup, EtcdBackupStatus};
use muster_api::protocol::rollback::order::Source;

use super::UndeleteArguments;
use crate::commands::backup::choose;
use crate::commands::rollback::target::Target;
use crate::commands::snapshot::database::Download;
use crate::kubernetes::{ApiAccess, ask};
use crate::objects::{list, needs_operator};
use crate::output::tell;
use crate::store_pod::{StorePod, cron_job_like, cron_job_of_release, cron_job_of_schedule};

/// A backup, and the way to read it.
pub(super) struct Backup {
    /// The arguments of `muster-backup`, without those of the store.
    command: Vec<String>,
    cron_job: CronJob,
    identity: Option<Vec<u8>>,
}

impl Backup {
    /// Returns a verified copy.
    ///
    /// # Errors
    /// The backup is not in the store, or cannot be read or decrypted.
    pub(super) async fn fetch(self, kubernetes: &ApiAccess) -> Result<File> {
        let mut download = Download::start()?;
        let pod = StorePod::start(kubernetes, self.cron_job).await?;
        tell("Reading the backup");
        let fetched = pod.run(kubernetes, &self.command, self.identity.as_deref(), |part| {
            download.push(part)
        });
        match fetched.await {
            // The program's own advice is for restores.
            Err(error) if error.to_string().starts_with("the backup is encrypted") => {
                bail!("it is encrypted, so pass its age identity with --identity FILE")
            }
            fetched => fetched?,
        }
        download.finish()
    }
}

/// The content of the file in `--identity`.
fn read_identity(arguments: &UndeleteArguments) -> Result<Option<Vec<u8>>> {
    let Some(path) = &arguments.identity else {
        return Ok(None);
    };
    let identity = fs::read(path).with_context(|| format!("cannot read --identity {}", path.display()))?;
    ensure!(
        !identity.contains(&0),
        "--identity {} is not a text file in UTF-8, as age-keygen writes it",
        path.display()
    );
    Ok(Some(identity))
}

/// Finds the backup that `--backup` names, if any.
///
/// # Errors
/// It has no store, or the identity cannot be read.
pub(super) async fn locate(kubernetes: &ApiAccess, arguments: &UndeleteArguments) -> Result<Option<Backup>> {
    let Some(target) = &arguments.backup else {
        return Ok(None);
    };
    let identity = read_identity(arguments)?;
    let mut command = vec!["fetch".to_owned(), "-".to_owned()];
    let cron_job = match target {
        Target::Source(Source::Backup(name)) => {
            let (key, cron_job) = of_backup(kubernetes, &arguments.name, name).await?;
            command.push(format!("--key={key}"));
            cron_job
        }
        Target::Source(Source::Point { target, .. }) => {
            command.push(format!("--latest-of={}/{}", kubernetes.namespace, arguments.name));
            command.push(format!("--until={target}"));
            command.extend(arguments.timeline.iter().map(|id| format!("--timeline={id}")));
            of_cluster(kubernetes, arguments).await?
        }
        Target::Key(key) => {
            command.push(format!("--key={key}"));
            of_cluster(kubernetes, arguments).await?
        }
    };
    if identity.is_some() {
        command.push("--identity-from-stdin".to_owned());
    }
    Ok(Some(Backup {
        command,
        cron_job,
        identity,
    }))
}

/// The key of an EtcdBackup's snapshot, and a CronJob with its store.
async fn of_backup(kubernetes: &ApiAccess, cluster: &str, name: &str) -> Result<(String, CronJob)> {
    let listing = kubernetes.kubectl.muster(&format!("backups {cluster}"));
    if needs_operator(kubernetes, cluster).await.is_err() {
        bail!("the etcd chart has no EtcdBackups. Pass a snapshot's key, which {listing} shows");
    }
    let found = ask(
        &format!("read the EtcdBackup {name}"),
        kubernetes.api::<EtcdBackup>().get_opt(name),
    )
    .await?;
    let mut backup = found.with_context(|| {
        format!("EtcdBackup {name} was not found. {listing} lists the backups. For a local file, pass --file")
    })?;
    let owner = &backup.spec.cluster_name;
    ensure!(
        owner == cluster,
        "EtcdBackup {name} is of the cluster {owner}. {listing} lists those of {cluster}"
    );
    let statuses = backup
        .status
        .take()
        .into_iter()
        .chain(EtcdBackupStatus::from_annotation(&backup.metadata));
    let snapshot = statuses.filter_map(|status| status.snapshot).next();
    let snapshot =
        snapshot.with_context(|| format!("EtcdBackup {name} has saved no snapshot. {listing} lists the others"))?;
    Ok((snapshot.key, cron_job_like(kubernetes, backup.spec).await?))
}

/// The CronJob that saves the cluster's snapshots.
async fn of_cluster(kubernetes: &ApiAccess, arguments: &UndeleteArguments) -> Result<CronJob> {
    let name = &arguments.name;
    if needs_operator(kubernetes, name).await.is_err() {
        return cron_job_of_release(kubernetes, name).await;
    }
    let schedule = choose(list(kubernetes).await?, name, arguments.schedule.as_deref())?;
    cron_job_of_schedule(kubernetes, &schedule.name_any()).await
}
