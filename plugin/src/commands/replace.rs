//! `replace`: a seat gets an empty volume and a new member, while the others serve.

mod claim_template;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::{DeleteParams, Preconditions};
use kube::{Api, ResourceExt};

use super::defrag::{ensure_whole, successor};
use super::promote_leader::hand_on;
use super::why::seat_name;
use crate::kubernetes::{ApiAccess, ask, is_missing};
use crate::look::look;
use crate::output::{print, tell};

/// Give a seat an empty volume and a new member
///
/// For a disk that fails, a node that is gone, or another size or class in spec.storage. The seat's data is deleted, and it gets
/// the data from the others. All others have to be whole meanwhile: with three members, none of the two that are left may fail.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster replace db 2 --yes && kubectl muster status db --watch")]
pub(crate) struct ReplaceArguments {
    /// Name of the EtcdCluster
    name: String,
    /// The seat, by its number or its pod's name
    seat: String,
    /// Delete the data of this seat; without it, the command says what it would do
    #[arg(long)]
    yes: bool,
}

/// Carries the command out.
pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &ReplaceArguments) -> Result<()> {
    let name = &arguments.name;
    let mut look = look(kubernetes, name).await?;
    let seat = seat_name(&look, &arguments.seat)?;
    ensure!(
        look.cluster.spec.size > 2,
        "{seat} is not replaced: {name} has {} members, and without one of them there is no quorum",
        look.cluster.spec.size
    );
    ensure_whole(&look.detail, Some(&seat)).with_context(|| format!("{seat} is not replaced"))?;
    let claim = look.names.claim(look.names.seat_of_pod(&seat).context("no such seat")?);
    let outdated = claim_template::outdated(kubernetes, &look, &claim).await;
    let outdated = outdated.with_context(|| format!("{seat} is not replaced"))?;
    if !arguments.yes {
        return print(&format!(
            "This deletes the volume claim {claim} with its data, and the pod {seat}. The seat comes back with a new member, which \
             gets the data from the others. Do it with --yes.\n"
        ));
    }
    if let Some(set) = &outdated {
        let renewed = async {
            claim_template::renew(kubernetes, &look, set).await?;
            // Another member may have failed meanwhile.
            let now = crate::look::look(kubernetes, name).await?;
            ensure_whole(&now.detail, Some(&seat)).map(|()| now)
        };
        look = renewed.await.with_context(|| format!("{seat} is not replaced"))?;
    }
    let leads =
        |line: &&crate::view::seat::SeatLine| line.name == seat && line.etcd.as_ref().is_some_and(|etcd| etcd.leads());
    if look.detail.seats.iter().any(|line| leads(&line))
        && let Some(next) = successor(&look, &seat)
    {
        tell(&format!("{seat} hands leadership to {next}"));
        hand_on(kubernetes, &look, &next).await?;
    }
    // A claim that is in use stays until its pod has ended.
    delete::<PersistentVolumeClaim>(&kubernetes.api(), &claim, DeleteParams::default()).await?;
    delete::<Pod>(&kubernetes.api(), &seat, DeleteParams::default()).await?;
    let silent = look
        .detail
        .seats
        .iter()
        .find(|line| line.name == seat && line.etcd.is_none());
    if let Some(node) = silent.and_then(|line| line.node.as_ref()) {
        tell(&format!(
            "if the node {node} is gone for good, the pod ends only with `kubectl delete node {node}`"
        ));
    }
    if outdated.is_some() {
        tell("the other seats keep their volumes until you replace them, too, one after the other");
    }
    print(&format!(
        "{seat} comes back with an empty volume and joins anew.\n`kubectl muster status {name} --watch` shows it.\n"
    ))
}

/// Deletes the object that has the name now, and no other that takes it meanwhile.
pub(super) async fn delete<K>(api: &Api<K>, name: &str, how: DeleteParams) -> Result<()>
where
    K: kube::Resource<DynamicType = ()> + Clone + std::fmt::Debug + serde::de::DeserializeOwned,
{
    let what = format!("delete {name}");
    let Some(found) = ask(&what, api.get_metadata_opt(name)).await? else {
        return Ok(());
    };
    let exactly = DeleteParams {
        preconditions: Some(Preconditions {
            uid: found.uid(),
            resource_version: None,
        }),
        ..how
    };
    let deleted = async {
        match api.delete(name, &exactly).await {
            Err(error) if is_missing(&error) => Ok(()),
            deleted => deleted.map(drop),
        }
    };
    ask(&what, deleted).await
}
