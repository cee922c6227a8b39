//! `rollback`: returns a cluster to an earlier state, in place. The plugin writes the order, and the operator carries
//! it out.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::Args;
use futures::future::join_all;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use muster_api::catalog::sources::{continuous_schedule, snapshot_of};
use muster_api::catalog::{Catalog, Lineage, Scope};
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::backup::store::AGE_IDENTITY;
use muster_api::crd::backup::{EtcdBackup, EtcdBackupSpec};
use muster_api::protocol::archiver::MARKER_INTERVAL;
use muster_api::protocol::rollback::order::{Order, Source};
use muster_api::values::restore_target::RestoreTarget;
use muster_api::values::time;
use muster_api::{HexId, Names};

use self::preview::{Goal, Preview};
use self::target::Target;
use super::recover::request;
use super::why::ANSWER;
use crate::archiver::{LISTING, catalogs, revision_at};
use crate::confirm::confirm;
use crate::forward::progress;
use crate::kubernetes::{ApiAccess, ask};
use crate::objects::{ClusterObject, cluster, has_etcd, list, pods};
use crate::output::{print, tell};

mod follow;
mod preview;
mod reach;
pub(super) mod target;

/// Interval between requests for the catalog while the target is not yet in the store.
const PAUSE: Duration = Duration::from_secs(2);
/// Time allowed beyond the archiver's interval for it to write and list a segment.
const FLUSH: Duration = Duration::from_secs(10);

/// Roll a cluster back in place, to a time, a revision or an EtcdBackup
///
/// Shows what will be lost, and asks. The data is fetched and verified while the cluster serves. Then the members restart
/// from it under a new cluster ID, and their present data is kept in `archive/`. The name, Services, CA, users and roles
/// stay. A time or revision needs a continuous backup. See docs/guides/rollback.md.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster backups db                                what can be restored
  kubectl muster rollback db --to 2027-01-01T03:00:00Z
  kubectl muster rollback db --to '10m ago'
  kubectl muster rollback db --to 88312 --yes
  kubectl muster rollback db --to nightly-29979540         an EtcdBackup
  kubectl muster rollback db --to end --timeline ID        undo a rollback")]
pub(crate) struct RollbackArguments {
    /// Name of the EtcdCluster
    name: String,
    /// A time with its zone, `10m ago` or `-10m`, a revision, `end` of a timeline, a snapshot's key, or an EtcdBackup as NAME
    /// or etcdbackup/NAME
    #[arg(long, value_name = "TIME|REVISION|BACKUP", allow_hyphen_values = true)]
    #[arg(value_parser = |text: &str| target::parse(text, Timestamp::now()))]
    to: Target,
    /// Timeline as shown by `backups`. Default: the one of this cluster or its ancestors that contains the target
    #[arg(long, value_name = "ID")]
    timeline: Option<String>,
    /// Secret to use in place of the store's, for example one that also has the key age-identity
    #[arg(long, value_name = "NAME")]
    secret: Option<String>,
    /// Do not ask for confirmation. Required without a terminal
    #[arg(long)]
    yes: bool,
}

impl RollbackArguments {
    /// The command that returns to the end of a timeline.
    fn undo(&self, timeline: &str) -> String {
        let secret = self.secret.as_ref().map(|secret| format!(" --secret {secret}"));
        let (name, secret) = (&self.name, secret.unwrap_or_default());
        format!("rollback {name} --to end --timeline {timeline}{secret}")
    }

    /// Refuses an encrypted backup for which the Job would have no age identity. A Secret that the user may not read is left
    /// to the Job.
    async fn can_decrypt(&self, kubernetes: &ApiAccess, backup: &EtcdBackupSpec) -> Result<()> {
        if backup.recipients.is_empty() {
            return Ok(());
        }
        let Some(name) = self.secret.as_ref().or(backup.store.secret_name.as_ref()) else {
            return has_identity("its store has no Secret", None);
        };
        match ask("read the Secret", kubernetes.api::<Secret>().get_opt(name)).await {
            Ok(None) => has_identity(&format!("Secret {name} does not exist"), None),
            Ok(found) => has_identity(&format!("Secret {name} has no key {AGE_IDENTITY}"), found.as_ref()),
            Err(_) => Ok(()),
        }
    }
}

fn has_identity(otherwise: &str, secret: Option<&Secret>) -> Result<()> {
    let identity = secret.and_then(|secret| secret.data.as_ref()?.get(AGE_IDENTITY));
    ensure!(
        identity.is_some_and(|identity| !identity.0.is_empty()),
        "nothing was changed: the backup is encrypted, and {otherwise}. Pass --secret with a Secret that has the key \
         {AGE_IDENTITY} and the store's credentials"
    );
    Ok(())
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &RollbackArguments) -> Result<()> {
    let name = &arguments.name;
    let found = cluster(kubernetes, name).await?;
    let id = replaceable(&found)?;
    let revision = revision(kubernetes, name).await?;
    let wanted = match &arguments.to {
        Target::Source(source) => source.clone(),
        Target::Key(key) => of_key(kubernetes, name, key).await?,
    };
    let (source, goal, catalog) = match wanted {
        Source::Backup(backup) => of_backup(kubernetes, arguments, &backup).await?,
        Source::Point { target, timeline } => {
            let timeline = arguments.timeline.clone().or(timeline);
            of_point(kubernetes, arguments, (target, timeline), (id, revision)).await?
        }
    };
    let undo = catalog.as_ref().and_then(|catalog| catalog.end_of(id));
    let undo = undo.map(|(timeline, _)| kubernetes.kubectl.muster(&arguments.undo(&timeline.id)));
    let preview = Preview {
        cluster: format!("{}/{name}", kubernetes.namespace),
        id,
        revision,
        source: &source,
        goal,
        undo: undo.as_deref(),
    };
    let order = |source: Source| -> Result<Order> {
        let order = Order {
            cluster: id,
            source,
            secret: arguments.secret.clone(),
            ordered: time::whole_millis(Timestamp::now()),
        };
        Ok(order.to_string().parse()?)
    };
    // Reject a malformed --secret or --timeline before the confirmation prompt.
    order(source.clone())?;
    print(&preview.text(Timestamp::now()))?;
    if !arguments.yes {
        confirm().await?;
    }
    let present = cluster(kubernetes, name).await?;
    ensure!(
        replaceable(&present)? == id,
        "nothing was changed: {name} has another cluster ID by now. Run the command again"
    );
    let message = follow::carry_out(kubernetes, &present, &order(source)?).await?;
    let status = kubernetes.kubectl.muster(&format!("status {name} --watch"));
    let undo = undo.map(|undo| format!("To undo the rollback, run {undo}.\n"));
    print(&format!(
        "{message}\nAny other seats will rejoin. Follow the progress with {status}.\n{}",
        undo.unwrap_or_default()
    ))
}

/// The ID of the cluster to replace. The operator has the complete guards; these checks only avoid a pointless prompt.
fn replaceable(cluster: &ClusterObject) -> Result<HexId> {
    let (name, status) = (cluster.name_any(), cluster.status.clone().unwrap_or_default());
    ensure!(!cluster.spec.paused, "{name} is paused. Set spec.paused to false first");
    ensure!(cluster.spec.size > 0, "{name} is hibernated. Wake it first");
    if let Some(rollback) = status.rollback.filter(|rollback| rollback.phase.is_under_way()) {
        bail!("another rollback of {name} is in progress. {}", rollback.message);
    }
    let id = status.cluster_id;
    id.with_context(|| format!("{name} is not bootstrapped. To start it from a backup, see docs/guides/restore.md"))
}

/// The highest revision that a member reports.
async fn revision(kubernetes: &ApiAccess, name: &str) -> Result<Option<i64>> {
    let pods = pods(kubernetes, &Names::new(name)).await?;
    let running = pods.values().filter(|pod| has_etcd(pod));
    let answers = running.map(async |pod| progress(kubernetes, &pod.name_any(), ANSWER).await.ok());
    let revisions = join_all(answers).await.into_iter().flatten();
    Ok(revisions.filter_map(|it| i64::try_from(it.revision).ok()).max())
}

/// The order's source, the data that it restores, and the catalog if an archiver returned one.
type Checked = (Source, Goal, Option<Catalog>);

/// The EtcdBackup of a snapshot or, for one that the archiver took, its revision.
async fn of_key(kubernetes: &ApiAccess, name: &str, key: &str) -> Result<Source> {
    let has_key = |backup: &EtcdBackup| {
        let snapshot = backup.status.as_ref().and_then(|status| status.snapshot.as_ref());
        snapshot.is_some_and(|snapshot| snapshot.key == key)
    };
    if let Some(backup) = list(kubernetes).await?.into_iter().find(has_key) {
        return Ok(Source::Backup(backup.name_any()));
    }
    let mut catalogs = catalogs(kubernetes, name, LISTING).await?.into_values().flatten();
    let found = catalogs.find_map(|catalog| reach::of_key(&catalog, key));
    let listing = kubernetes.kubectl.muster(&format!("backups {name}"));
    found.with_context(|| {
        format!("no EtcdBackup and no continuous backup of {name} has the snapshot {key}. See {listing}")
    })
}

async fn of_backup(kubernetes: &ApiAccess, arguments: &RollbackArguments, backup: &str) -> Result<Checked> {
    ensure!(
        arguments.timeline.is_none(),
        "--timeline goes with a time, a revision or end, not with an EtcdBackup"
    );
    let found = ask("read the EtcdBackup", kubernetes.api::<EtcdBackup>().get_opt(backup)).await?;
    let listing = kubernetes.kubectl.muster(&format!("backups {}", arguments.name));
    let snapshot = snapshot_of(&arguments.name, backup, found.as_ref());
    let snapshot = snapshot.map_err(|cause| anyhow!("{cause} See {listing}"))?;
    if let Some(found) = &found {
        arguments.can_decrypt(kubernetes, &found.spec).await?;
    }
    // The catalog is needed only to show whether the rollback can be undone.
    let answers = catalogs(kubernetes, &arguments.name, ANSWER).await.unwrap_or_default();
    let catalog = answers.into_values().find_map(Result::ok);
    Ok((Source::Backup(backup.to_owned()), Goal::from(&snapshot), catalog))
}

/// The cluster `id` and its ancestors. If the birth record cannot be read, only a named timeline reaches an ancestor.
async fn lineage(kubernetes: &ApiAccess, name: &str, id: HexId) -> Lineage {
    let stored = request::read(kubernetes, &Names::new(name)).await.ok();
    let record = stored.map(|stored| stored.record);
    let own = record.filter(|record| record.cluster_id() == Some(id));
    own.map_or(Lineage(vec![id]), |record| Lineage::of(&record))
}

/// `present` is the cluster's ID and revision.
async fn of_point(
    kubernetes: &ApiAccess,
    arguments: &RollbackArguments,
    (target, timeline): (RestoreTarget, Option<String>),
    present: (HexId, Option<i64>),
) -> Result<Checked> {
    let name = &arguments.name;
    let schedules: Vec<EtcdBackupSchedule> = list(kubernetes).await?;
    let schedule = continuous_schedule(name, &schedules).map_err(|cause| anyhow!(cause))?;
    arguments.can_decrypt(kubernetes, &schedule.spec.template).await?;
    let interval = schedule.spec.continuous.as_ref().and_then(|it| it.interval().ok());
    let stored_by = tokio::time::Instant::now() + interval.unwrap_or_default().max(MARKER_INTERVAL) + FLUSH;
    let lineage = lineage(kubernetes, name, present.0).await;
    let (asked_at, mut waits) = (Timestamp::now(), false);
    loop {
        let answer = catalogs(kubernetes, name, LISTING).await?.remove(&schedule.name_any());
        let catalog = match answer.unwrap_or_else(|| Err(anyhow!("the archiver is not running"))) {
            Ok(catalog) => catalog,
            Err(error) => {
                tell(&format!(
                    "Cannot check the target: {error:#}. The rollback's Job checks it before anything changes."
                ));
                return Ok((Source::Point { target, timeline }, Goal::from(target), None));
            }
        };
        match reach::find(&catalog, target, Scope::new(timeline.as_deref(), Some(&lineage))) {
            Ok((timeline, mut goal)) => {
                if let (RestoreTarget::Time(time), Some(timeline)) = (target, &timeline) {
                    goal.refine(revision_at(kubernetes, name, &schedule.name_any(), (timeline, time)).await);
                }
                return Ok((Source::Point { target, timeline }, goal, Some(catalog)));
            }
            Err(_)
                if reach::is_pending(&catalog, target, present, asked_at)
                    && tokio::time::Instant::now() < stored_by => {}
            Err(cause) => bail!("{cause}. See {}", kubernetes.kubectl.muster(&format!("backups {name}"))),
        }
        if !std::mem::replace(&mut waits, true) {
            tell("Waiting for the archiver to store the target");
        }
        tokio::time::sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use muster_api::protocol::rollback::order::{RollbackPhase, RollbackStatus};

    use super::*;

    #[test]
    fn an_encrypted_backup_needs_an_identity_and_so_does_the_undo_command() {
        let secret = |data| serde_json::from_value::<Secret>(serde_json::json!({ "data": data })).unwrap();
        assert!(has_identity("", Some(&secret(serde_json::json!({ AGE_IDENTITY: "a2V5" })))).is_ok());
        for data in [
            serde_json::json!({ "AWS_REGION": "a2V5" }),
            serde_json::json!({ AGE_IDENTITY: "" }),
        ] {
            let refusal = has_identity("it is missing", Some(&secret(data))).unwrap_err();
            assert!(
                refusal.to_string().contains("it is missing. Pass --secret"),
                "{refusal}"
            );
        }
        let arguments = RollbackArguments {
            name: "db".into(),
            to: Target::Key(String::new()),
            timeline: None,
            secret: Some("keys".into()),
            yes: true,
        };
        assert_eq!(arguments.undo("t"), "rollback db --to end --timeline t --secret keys");
    }

    #[test]
    fn a_cluster_that_cannot_be_rolled_back_is_refused_before_the_prompt() {
        type Change = fn(&mut ClusterObject);
        let changes: [(Change, &str); 4] = [
            (|it| it.spec.paused = true, "paused"),
            (|it| it.spec.size = 0, "hibernated"),
            (|it| it.status = None, "not bootstrapped"),
            (
                |it| {
                    it.status.as_mut().unwrap().rollback = Some(RollbackStatus {
                        order: String::new(),
                        phase: RollbackPhase::Preparing,
                        message: String::new(),
                    });
                },
                "another rollback",
            ),
        ];
        for (change, cause) in changes {
            let mut cluster = crate::view::tests::cluster();
            assert_eq!(replaceable(&cluster).unwrap(), HexId(0xcc));
            change(&mut cluster);
            assert!(
                replaceable(&cluster).unwrap_err().to_string().contains(cause),
                "{cause}"
            );
        }
    }
}
