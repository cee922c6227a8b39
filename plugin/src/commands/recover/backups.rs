//! Compares a survivor with the cluster's backups. A partitioned member may be behind last night's snapshot.

use std::collections::BTreeSet;
use std::time::Duration;

use kube::ResourceExt as _;
use muster_api::HexId;
use muster_api::catalog::Catalog;
use muster_api::crd::backup::schedule::EtcdBackupSchedule;
use muster_api::crd::backup::{EtcdBackup, EtcdBackupStatus};
use muster_api::crd::status::LastBackup;
use muster_api::protocol::birth::BirthRecord;

use super::request::recoverable;
use super::survivors::Volume;
use crate::archiver::catalogs;
use crate::kubernetes::ApiAccess;
use crate::look::ClusterLook;
use crate::objects::list;
use crate::output::tell;

/// Timeout for an archiver's response. It is short, so that an archiver does not delay a recovery.
const ANSWER: Duration = Duration::from_secs(10);

/// Returns a warning if a backup has writes that the volume `chosen`, with the data of `cluster`, lacks.
pub(super) async fn newer_than(
    kubernetes: &ApiAccess,
    look: &ClusterLook,
    record: &BirthRecord,
    (cluster, chosen): (HexId, &Volume),
) -> Option<String> {
    let (seat, revision) = (chosen.seat.as_str(), chosen.progress.map(|progress| progress.revision));
    if look.cluster.spec.is_release {
        tell(&format!(
            "Not comparing {seat} with the chart's snapshots. If you have any, their keys end in their revisions"
        ));
        return None;
    }
    let listed: Vec<EtcdBackup> = list(kubernetes).await.unwrap_or_else(|error| {
        tell(&format!("Comparing {seat} with status.lastBackup only: {error:#}"));
        Vec::new()
    });
    let published = look.detail.cluster.last_backup.clone();
    let archived = archived(kubernetes, look.names.cluster(), seat).await;
    let mut clusters = BTreeSet::from([cluster]);
    if recoverable(record) != Some(cluster) {
        // Nothing says that the volume is of the last cluster with this name. A restore or a recovery raises the revisions.
        let of_name = listed
            .iter()
            .filter(|backup| backup.spec.cluster_name == look.names.cluster());
        clusters.extend(of_name.filter_map(|backup| completed(backup)?.cluster_id));
        for catalog in &archived {
            clusters.extend(catalog.timelines.iter().map(|timeline| timeline.cluster_id));
            clusters.extend(catalog.snapshots.iter().map(|snapshot| snapshot.cluster_id));
        }
    }
    let backups = listed.iter().filter_map(completed).chain(published);
    let rollback = |timeline: &str| {
        let arguments = format!("rollback {} --to end --timeline {timeline}", look.names);
        look.kubectl.muster(&arguments)
    };
    let of_archive = archive_warning(&archived, &clusters, (seat, revision), rollback);
    let of_store = || store_warning(&archived, &clusters, (seat, revision));
    let of_snapshot = warning(backups, &clusters, seat, revision).or_else(of_store);
    let unknown = if archived.is_empty() {
        awaited_archiver(kubernetes, look).await
    } else {
        None
    };
    let warnings: Vec<_> = of_archive.into_iter().chain(of_snapshot).chain(unknown).collect();
    (!warnings.is_empty()).then(|| warnings.join(". Also, "))
}

/// Returns a warning if a new EtcdCluster has a continuous backup. Its archiver starts only after a seat has reported the outage.
async fn awaited_archiver(kubernetes: &ApiAccess, look: &ClusterLook) -> Option<String> {
    if look.detail.cluster.cluster_id.is_some() {
        return None;
    }
    let schedules = list::<EtcdBackupSchedule>(kubernetes).await;
    let schedules = schedules.inspect_err(|error| tell(&format!("Not looking for a continuous backup: {error:#}")));
    let schedule = schedules.ok()?.into_iter().find(|schedule| {
        schedule.spec.template.cluster_name == look.names.cluster() && schedule.spec.continuous.is_some()
    })?;
    Some(format!(
        "the continuous backup of EtcdBackupSchedule {} may be newer, but its archiver does not respond yet. Try again in a minute, \
         or pass --yes --force to recover without that comparison",
        schedule.name_any()
    ))
}

/// The catalogs of the archivers that respond.
async fn archived(kubernetes: &ApiAccess, cluster: &str, seat: &str) -> Vec<Catalog> {
    let answers = match catalogs(kubernetes, cluster, ANSWER).await {
        Ok(answers) => answers.into_values().collect(),
        Err(error) => vec![Err(error)],
    };
    let note = |error: anyhow::Error| tell(&format!("Not comparing {seat} with the continuous backup: {error:#}"));
    answers
        .into_iter()
        .filter_map(|answer| answer.map_err(note).ok())
        .collect()
}

/// Returns a warning if the continuous backup of one of the etcd `clusters` has writes that `seat` lacks. `rollback` builds
/// the command that restores a timeline.
fn archive_warning(
    catalogs: &[Catalog],
    clusters: &BTreeSet<HexId>,
    (seat, revision): (&str, Option<u64>),
    rollback: impl Fn(&str) -> String,
) -> Option<String> {
    let ends = catalogs
        .iter()
        .flat_map(|catalog| clusters.iter().filter_map(|id| catalog.end_of(*id)));
    let (timeline, end) = ends.max_by_key(|(_, end)| end.revision)?;
    Some(format!(
        "the continuous backup has {end}, but {}. To keep those writes, pass --yes --force, and then run {} before \
         clients write again; or restore a new cluster with until: {{end: true}} (docs/guides/continuous-backup.md)",
        shortfall(seat, revision, end.revision)?,
        rollback(&timeline.id)
    ))
}

/// Like [`archive_warning`], for a stored snapshot that is newer than the continuous backup. It needs no EtcdBackup.
fn store_warning(
    catalogs: &[Catalog],
    clusters: &BTreeSet<HexId>,
    (seat, revision): (&str, Option<u64>),
) -> Option<String> {
    let pairs = catalogs
        .iter()
        .flat_map(|catalog| clusters.iter().map(move |id| (catalog, *id)));
    let best = pairs.filter_map(|(catalog, id)| {
        let archived = catalog.end_of(id).map(|(_, end)| end.revision);
        catalog.best_snapshot_of(id).filter(|it| Some(it.revision) > archived)
    });
    let best = best.max_by_key(|it| it.revision)?;
    Some(format!(
        "snapshot {} has revision {}, but {}. Restore that snapshot (docs/guides/restore.md), or pass --yes --force to \
         recover from {seat} without those writes",
        best.key,
        best.revision,
        shortfall(seat, revision, best.revision)?
    ))
}

/// Describes why `seat`, at `revision`, may lack the revision `saved`. Returns `None` if the seat has that revision.
fn shortfall(seat: &str, revision: Option<u64>, saved: i64) -> Option<String> {
    match revision {
        Some(revision) if i128::from(revision) >= i128::from(saved) => None,
        Some(revision) => Some(format!("{seat} has only revision {revision}")),
        None => Some(format!("{seat} does not report its revision")),
    }
}

/// The snapshot of a completed EtcdBackup.
fn completed(backup: &EtcdBackup) -> Option<LastBackup> {
    let status = backup.status.clone();
    let snapshot = status
        .or_else(|| EtcdBackupStatus::from_annotation(&backup.metadata))?
        .snapshot?;
    Some(LastBackup {
        name: backup.name_any(),
        taken_at: snapshot.taken_at,
        revision: Some(snapshot.revision),
        cluster_id: Some(snapshot.cluster_id),
    })
}

fn warning(
    backups: impl Iterator<Item = LastBackup>,
    clusters: &BTreeSet<HexId>,
    seat: &str,
    revision: Option<u64>,
) -> Option<String> {
    let of_cluster = backups.filter(|backup| backup.cluster_id.is_some_and(|id| clusters.contains(&id)));
    let best = of_cluster.max_by_key(|backup| backup.revision)?;
    let saved = best.revision?;
    let survivor = shortfall(seat, revision, saved)?;
    Some(format!(
        "EtcdBackup {} of {} has revision {saved}, but {survivor}. Restore that backup (docs/guides/restore.md), \
         or pass --yes --force to recover from {seat} without those writes",
        best.name, best.taken_at
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_archive_of_this_cluster_id_counts() {
        let catalogs = [crate::archiver::tests::catalog()];
        let warned = |id, revision| {
            archive_warning(
                &catalogs,
                &[HexId(id)].into(),
                ("db-2", Some(revision)),
                str::to_uppercase,
            )
        };
        assert_eq!((warned(7, 400), warned(6, 150), warned(8, 1)), (None, None, None));
        let warning = warned(7, 399).unwrap();
        let facts = "has revision 400 at 2026-01-01T23:00:00.000Z, but db-2 has only revision 399";
        assert!(warning.contains(facts) && warning.contains("run NEW"), "{warning}");
    }

    #[test]
    fn a_snapshot_after_the_end_of_the_archive_counts_without_an_etcd_backup() {
        let mut catalogs = [crate::archiver::tests::catalog()];
        let snapshot = serde_json::json!({
            "key": "k", "takenAt": "", "revision": 500, "clusterID": "7", "etcdVersion": "", "size": 1, "storedSize": 1, "sha256": "",
        });
        catalogs[0].snapshots.push(serde_json::from_value(snapshot).unwrap());
        let warned = |id, revision| store_warning(&catalogs, &[HexId(id)].into(), ("db-2", Some(revision)));
        assert!(warned(7, 450).unwrap().starts_with("snapshot k has revision 500"));
        assert_eq!((warned(7, 500), warned(6, 1)), (None, None));
    }

    #[test]
    fn only_a_newer_backup_of_this_cluster_causes_a_warning() {
        let backup = |name: &str, cluster, revision| LastBackup {
            name: name.into(),
            taken_at: "2027-01-01T00:00:00Z".into(),
            revision: Some(revision),
            cluster_id: Some(HexId(cluster)),
        };
        let backups = [backup("good", 7, 4), backup("stale", 7, 1), backup("other", 8, 99)];
        let warned = |revision| warning(backups.clone().into_iter(), &[HexId(7)].into(), "db-2", revision);
        assert_eq!(warned(Some(4)), None);
        assert!(
            warned(Some(1))
                .unwrap()
                .starts_with("EtcdBackup good of 2027-01-01T00:00:00Z has revision 4, but db-2 has only revision 1")
        );
        assert!(warned(None).unwrap().contains("does not report its revision"));
    }
}
