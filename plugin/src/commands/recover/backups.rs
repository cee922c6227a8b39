//! The comparison of a survivor with the cluster's backups. A member that was cut off may have less than last night's snapshot.

use anyhow::Result;
use kube::ResourceExt as _;
use kube::api::ListParams;
use muster_api::HexId;
use muster_api::backup::{EtcdBackup, EtcdBackupStatus};
use muster_api::birth::Founding;
use muster_api::status::LastBackup;

use crate::kubernetes::{ApiAccess, ask};
use crate::look::ClusterLook;
use crate::output::tell;

/// The warning that a backup has writes which `seat`, at `revision`, lacks; none if no backup has.
///
/// # Errors
/// The birth record cannot be read.
pub(super) async fn newer_than(
    kubernetes: &ApiAccess,
    look: &ClusterLook,
    seat: &str,
    revision: Option<u64>,
) -> Result<Option<String>> {
    let record = super::record(kubernetes, look).await?;
    let cluster = match record.phase {
        Founding::Formed(_) => record.cluster_id(),
        _ => record.predecessors.last().copied(),
    };
    let listed = ask(
        "list the EtcdBackups",
        kubernetes.api::<EtcdBackup>().list(&ListParams::default()),
    )
    .await;
    let listed = listed.map(|list| list.items).unwrap_or_else(|error| {
        tell(&format!("Comparing {seat} with status.lastBackup only: {error:#}"));
        Vec::new()
    });
    let published = look
        .cluster
        .status
        .as_ref()
        .and_then(|status| status.last_backup.clone());
    let backups = listed.iter().filter_map(completed).chain(published);
    Ok(warning(backups, cluster, seat, revision))
}

/// The snapshot of an EtcdBackup that has one.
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
    cluster: Option<HexId>,
    seat: &str,
    revision: Option<u64>,
) -> Option<String> {
    let of_cluster = backups.filter(|backup| backup.cluster_id == cluster);
    let best = of_cluster.max_by_key(|backup| backup.revision)?;
    let saved = u64::try_from(best.revision?).ok()?;
    let survivor = match revision {
        Some(revision) if revision >= saved => return None,
        Some(revision) => format!("{seat} has only revision {revision}"),
        None => format!("{seat} does not report its revision"),
    };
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
    fn only_a_backup_of_this_cluster_with_more_writes_stands_in_the_way() {
        let backup = |name: &str, cluster, revision| LastBackup {
            name: name.into(),
            taken_at: "2027-01-01T00:00:00Z".into(),
            revision: Some(revision),
            cluster_id: Some(HexId(cluster)),
        };
        let backups = [backup("good", 7, 4), backup("stale", 7, 1), backup("other", 8, 99)];
        let warned = |revision| warning(backups.clone().into_iter(), Some(HexId(7)), "db-2", revision);
        assert_eq!(warned(Some(4)), None);
        assert!(
            warned(Some(1))
                .unwrap()
                .starts_with("EtcdBackup good of 2027-01-01T00:00:00Z has revision 4, but db-2 has only revision 1")
        );
        assert!(warned(None).unwrap().contains("does not report its revision"));
    }
}
