//! The stage that lists a cluster's own stores before it starts empty.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt as _;
use kube::runtime::events::EventType;
use muster_api::Reason;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::protocol::birth::key;

use crate::backup::job::access::Access;
use crate::backup::job::observe;
use crate::backup::report::schedules::all_schedules;
use crate::backup::schedule::first_listing::write_unlisted;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::birth_record::with_unlisted;
use crate::cluster::plan::own_stores::{self, ListingInput, StartHold};
use crate::k8s::error::ReconcileError;
use crate::k8s::events::event;
use crate::k8s::patch::{create_job, delete_job};
use crate::runtime::context::Context;

/// Names the cluster's present schedules in a `record` that is about to be created.
///
/// # Errors
/// The request failed.
pub(super) async fn note(
    context: &Context,
    cluster: &EtcdCluster,
    record: &mut ConfigMap,
) -> Result<(), ReconcileError> {
    let data = record.data.get_or_insert_default();
    if data.contains_key(key::CLUSTER_ID) {
        return Ok(());
    }
    let namespace = cluster.namespace().unwrap_or_default();
    let schedules = match all_schedules(context, &namespace, &cluster.name_any()).await {
        // Clusters do not need the CRDs of the backups.
        Err(error) if error.is_not_found() => Vec::new(),
        listed => listed?,
    };
    let names: Vec<String> = schedules.iter().map(|schedule| schedule.name_any()).collect();
    if !names.is_empty() {
        data.insert(key::UNLISTED.to_owned(), names.join(","));
    }
    Ok(())
}

/// Takes the next step of the listings, and returns what keeps the cluster from starting. A cluster without any costs no request.
///
/// # Errors
/// A request failed.
pub(super) async fn advance(
    context: &Context,
    observed: &ObservedCluster,
    set: &StatefulSet,
) -> Result<Option<StartHold>, ReconcileError> {
    let (Some(object), Some(record)) = (&observed.record, with_unlisted(observed.record.as_ref())) else {
        return Ok(None);
    };
    let access = Access::new(&observed.cluster, set);
    let schedules = all_schedules(context, &access.namespace, access.names.cluster()).await?;
    let input = ListingInput {
        cluster: &observed.cluster,
        record,
        schedules: schedules
            .iter()
            .map(|schedule| (schedule.name_any(), schedule.spec.backup(&access.inherited)))
            .collect(),
        job: observe::job(context, &access.namespace, &access.names.list_job()).await?,
    };
    let settings = match (input.next(), &input.job) {
        (Some((_, backups)), None) => observe::settings(context, &access, backups.job.as_ref()).await?,
        _ => observe::unbounded(context, &access),
    };

    let mut plan = own_stores::plan(&input, &settings);

    if let Some(job) = plan.create_job.take() {
        match create_job(&context.client, &access.namespace, job).await {
            Err(error) if error.is_rejected_write() => plan = input.failed(&format!("its Job was rejected: {error}")),
            created => created?,
        }
    }
    // Before the record changes, because nothing looks for the Job afterwards.
    if let Some(job) = input.job.as_ref().filter(|_| plan.delete_job) {
        delete_job(&context.client, &job.metadata).await?;
    }
    if let Some(unlisted) = &plan.unlisted {
        write_unlisted(context, object, unlisted).await?;
    }
    if let Some(note) = &plan.warning {
        let warning = event(EventType::Warning, Reason::NotRestored, note);
        context.events.publish(&observed.cluster, &[warning]).await;
    }
    Ok(plan.hold)
}
