//! The invariant of healing: no PVC gets a deletion time while its member is in etcd's member list.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::Api;
use kube::api::ListParams;

use super::subject::Subject;
use crate::ctx::Ctx;
use crate::wait::{secs, until};

const INTERVAL: Duration = Duration::from_millis(200);

/// Runs `story` while the invariant is checked, and then gives each cluster its verdict.
pub(super) async fn play(cx: &Ctx, subjects: &[&Subject<'_>], story: impl Future<Output = Result<()>>) -> Result<()> {
    let told = tokio::select! {
        told = Box::pin(story) => told,
        never = watch(cx, subjects) => never,
    };
    let mut failures: Vec<_> = told.err().iter().map(|error| format!("{error:#}")).collect();
    for subject in subjects {
        failures.extend(subject.verdict().await);
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n    "));
    Ok(())
}

async fn watch(cx: &Ctx, subjects: &[&Subject<'_>]) -> ! {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(cx.world.client.clone(), &cx.namespace);
    loop {
        tokio::time::sleep(INTERVAL).await;
        // Before the list, which may lack a PVC that becomes known meanwhile.
        let known: Vec<_> = subjects
            .iter()
            .map(|subject| subject.volumes.borrow().clone())
            .collect();
        let Ok(pvcs) = api.list_metadata(&ListParams::default()).await else {
            continue;
        };
        let staying = pvcs.into_iter().filter(|pvc| pvc.metadata.deletion_timestamp.is_none());
        let staying: BTreeSet<String> = staying.filter_map(|pvc| pvc.metadata.uid).collect();
        for (subject, volumes) in subjects.iter().zip(known) {
            for (uid, member) in volumes.into_iter().filter(|(uid, _)| !staying.contains(uid)) {
                subject.volumes.borrow_mut().remove(&uid);
                if let Err(error) = was_removed(subject, member).await {
                    subject.fail(&error.context(format!("invariant: PVC {uid} is deleted")));
                }
            }
        }
    }
}

/// The first answer counts: a removal that follows the deletion is too late.
async fn was_removed(subject: &Subject<'_>, member: u64) -> Result<()> {
    let members = until("a member list", secs(20), async || subject.members().await).await?;
    ensure!(!members.contains(&member), "etcd still lists its member {member:016x}");
    Ok(())
}
