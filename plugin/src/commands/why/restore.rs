//! Finds what the user must provide before a new cluster can be restored from a snapshot.
//!
//! The status alone is not enough: the operator reports one problem at a time, and a pod that is not running yet hides
//! `RestoreHeldUp`.

use k8s_openapi::api::core::v1::ConfigMap;
use muster_api::Reason;
use muster_api::crd::backup::EtcdBackup;
use muster_api::protocol::birth::{BirthRecord, Founding};

use crate::kubectl::Kubectl;
use crate::kubernetes::{ApiAccess, ask};
use crate::look::ClusterLook;
use crate::view::cluster::ClusterLine;
use crate::view::wait::{Remedy, Waiting};

/// What a restore lacks.
pub(super) enum Missing {
    /// The EtcdBackup that the spec names.
    Backup(String),
    /// The file that the user uploads.
    File,
}

/// Checks the source of a cluster that has yet to bootstrap. If a read fails, the status has to suffice.
pub(super) async fn missing(kubernetes: &ApiAccess, look: &ClusterLook) -> Option<Missing> {
    let spec = &look.cluster.spec;
    let restore = spec.bootstrap.as_ref()?.restore.as_ref()?;
    if look.detail.cluster.cluster_id.is_some() || spec.size == 0 {
        return None;
    }
    if restore.from_file {
        return Some(Missing::File);
    }
    let (name, record) = (restore.backup_name.as_ref()?, look.names.birth_record());
    let (backups, records) = (kubernetes.api::<EtcdBackup>(), kubernetes.api::<ConfigMap>());
    let backup = ask("read the EtcdBackup", backups.get_metadata_opt(name)).await.ok()?;
    // An EtcdCluster that takes over retained volumes restores nothing.
    if let Some(record) = ask("read the birth record", records.get_opt(&record)).await.ok()? {
        let record = BirthRecord::from_data(&record.data?).ok()?;
        if matches!(record.phase, Founding::Formed(_)) || !record.predecessors.is_empty() {
            return None;
        }
    }
    backup.is_none().then(|| Missing::Backup(name.clone()))
}

impl Missing {
    /// Adds the cause to `waits`, in place of the operator's report of it.
    pub(super) fn report(&self, waits: &mut Vec<Waiting>, cluster: &ClusterLine, kubectl: &Kubectl) {
        let (name, namespace) = (&cluster.name, &cluster.namespace);
        let Self::Backup(backup) = self else {
            let waiting = |wait: &&mut Waiting| wait.reason == Reason::WaitingForSnapshot.name();
            for wait in waits.iter_mut().filter(waiting) {
                wait.remedy = Some(Remedy {
                    action: "Upload the snapshot file.".into(),
                    command: kubectl.command(&format!("muster restore {name} FILE")),
                });
            }
            return;
        };
        let reason = Reason::RestoreHeldUp.name();
        waits.retain(|wait| wait.reason != reason);
        waits.push(Waiting {
            subject: name.clone(),
            state: reason.to_owned(),
            reason: reason.to_owned(),
            since: None,
            sentence: format!(
                "The cluster cannot be restored: EtcdBackup {backup} does not exist in namespace {namespace}."
            ),
            remedy: Some(Remedy {
                action: "Check spec.bootstrap.restore.backupName against the existing backups. To use another one, \
                         delete the EtcdCluster and create it again."
                    .into(),
                command: kubectl.command("get etcdbackups.etcd.etcd.io"),
            }),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::explain::explain;
    use crate::view::golden::golden;
    use crate::view::tests::{NOW, detail_of, restoring, wait};
    use crate::view::wait::of_cluster;

    fn why(missing: Option<Missing>, hidden: bool) -> String {
        let (shown, kubectl) = (detail_of(&restoring(hidden)), Kubectl::new("apps"));
        let mut waits = of_cluster(&shown);
        let running = shown.seats.iter().filter(|seat| !seat.why.is_empty());
        waits.extend(running.map(|seat| wait(&seat.name, &seat.phase, &seat.reason, &seat.why)));
        if let Some(missing) = missing {
            missing.report(&mut waits, &shown.cluster, &kubectl);
        }
        anstream::adapter::strip_str(&explain(&shown, &waits, &kubectl, NOW)).to_string()
    }

    #[test]
    fn a_missing_backup_comes_first_and_once_even_if_a_pending_pod_hides_it() {
        let backup = || Some(Missing::Backup("nightly-1".into()));
        golden("why-missing-backup", &why(backup(), false));
        golden("why-missing-backup-pending", &why(backup(), true));
    }

    #[test]
    fn the_operators_report_comes_first_if_the_backup_cannot_be_read() {
        let shown = why(None, false);
        assert!(shown.starts_with("db: Degraded, RestoreHeldUp"), "{shown}");
    }

    #[test]
    fn a_backup_that_is_too_new_gets_advice_about_the_version() {
        let (shown, kubectl) = (detail_of(&restoring(false)), Kubectl::new("apps"));
        let message = "The cluster is waiting for its snapshot: set spec.version to 3.7.3 or later (BackupTooNew)";
        let text = explain(
            &shown,
            &[wait("db", "Degraded", "RestoreHeldUp", message)],
            &kubectl,
            NOW,
        );
        assert!(text.contains("too-new") && !text.contains("credentials"), "{text}");
    }

    #[test]
    fn the_upload_comes_first_if_the_cluster_waits_for_a_file() {
        let shown = why(Some(Missing::File), true);
        assert!(
            shown.starts_with("db-0: Waiting, WaitingForSnapshot") && shown.contains("muster restore db FILE -n apps"),
            "{shown}"
        );
    }
}
