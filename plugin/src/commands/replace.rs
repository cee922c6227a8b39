//! `replace`: a seat gets an empty volume and a new member, while the others serve.

mod claim_template;
mod order;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::{DeleteParams, Preconditions};
use kube::{Api, ResourceExt};

use self::order::Way;
use super::defrag::{ensure_whole, successor};
use super::promote_leader::hand_on;
use super::why::seat_name;
use crate::confirm::confirm;
use crate::kubernetes::{ApiAccess, ask, is_missing};
use crate::look::{ClusterLook, look};
use crate::output::{print, tell};

/// Replace a seat's volume and member
///
/// Use this for a failing disk or a lost node, or to apply another size or class in spec.storage. The seat's data is deleted,
/// and a new member replicates it from the others. All other members must be healthy: in a cluster of 3, another failure
/// during the replacement loses the quorum.
///
/// If the node is down or the pod cannot be scheduled, the agents first remove the member, and the operator then deletes the
/// PVC and the pod. See docs/guides/healing.md.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster replace db 2
  kubectl muster replace db 2 --yes && kubectl muster status db --watch")]
pub(crate) struct ReplaceArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Pod ordinal or name
    seat: String,
    /// Do not ask for confirmation. Required without a terminal
    #[arg(long)]
    yes: bool,
}

/// A replacement that has passed the safety checks.
struct Plan {
    look: ClusterLook,
    seat: String,
    claim: String,
    /// The StatefulSet, if it must be recreated first.
    outdated: Option<StatefulSet>,
    way: Way,
}

async fn plan(kubernetes: &ApiAccess, arguments: &ReplaceArguments) -> Result<Plan> {
    let name = &arguments.name;
    let look = look(kubernetes, name).await?;
    let seat = seat_name(&look, &arguments.seat)?;
    ensure!(
        look.cluster.spec.size > 2,
        "cannot replace {seat}: {name} has size {} and would lose its quorum. Scale it to 3 first",
        look.cluster.spec.size
    );
    ensure_whole(&look.detail, Some(&seat)).with_context(|| format!("cannot replace {seat}"))?;
    let number = look.names.seat_of_pod(&seat).context("no such seat")?;
    let claim = look.names.claim(number);
    let way = order::way(kubernetes, &look, number).await?;
    let outdated = claim_template::outdated(kubernetes, &look, &claim).await;
    let mut outdated = outdated.with_context(|| format!("cannot replace {seat}"))?;
    // A new StatefulSet does not adopt a terminating pod.
    let is_terminating = crate::objects::state(look.pods.get(&number)) == "Terminating";
    if is_terminating && matches!(way, Way::Order(_)) && outdated.take().is_some() {
        tell(&format!(
            "The new volume gets the previous size and class. To apply spec.storage, replace {seat} again once it is ready"
        ));
    }
    Ok(Plan {
        look,
        seat,
        claim,
        outdated,
        way,
    })
}

/// Carries the command out.
pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &ReplaceArguments) -> Result<()> {
    let name = &arguments.name;
    if !arguments.yes {
        let Plan { seat, claim, .. } = plan(kubernetes, arguments).await?;
        print(&format!(
            "This deletes pod {seat} and PVC {claim}, with its data, in namespace {}.\n\
             {seat} then rejoins as a new member and replicates the data from the others.\n",
            kubernetes.namespace
        ))?;
        confirm().await?;
    }
    // After the confirmation: another member may have failed while the prompt was open.
    let Plan {
        mut look,
        seat,
        claim,
        outdated,
        way,
    } = plan(kubernetes, arguments).await?;
    if let Some(set) = &outdated {
        let renewed = async {
            claim_template::renew(kubernetes, &look, set).await?;
            // Another member may have failed meanwhile.
            let now = crate::look::look(kubernetes, name).await?;
            ensure_whole(&now.detail, Some(&seat)).map(|()| now)
        };
        look = renewed.await.with_context(|| format!("cannot replace {seat}"))?;
    }
    match way {
        Way::Order(order) => {
            let written = order::write(kubernetes, &look.names, &order).await;
            written.with_context(|| format!("cannot replace {seat}"))?;
            tell(&format!(
                "Ordered the replacement. If {seat} stays silent for 1 min, the agents remove its member, and the \
                 operator deletes its volume"
            ));
        }
        Way::DeleteBecause(why) => {
            tell(&format!("Deleting the PVC and the pod directly, because {why}"));
            delete_seat(kubernetes, &look, &seat, &claim).await?;
        }
        Way::Delete => delete_seat(kubernetes, &look, &seat, &claim).await?,
    }
    if outdated.is_some() {
        tell("The other seats keep their old volumes until you replace them, one at a time");
    }
    print(&format!(
        "{seat} will rejoin as a new member with an empty volume.\nFollow the progress with {}.\n",
        kubernetes.kubectl.muster(&format!("status {name} --watch"))
    ))
}

/// Deletes the seat's PVC and pod. The next pod replaces the member itself.
async fn delete_seat(kubernetes: &ApiAccess, look: &ClusterLook, seat: &str, claim: &str) -> Result<()> {
    let leads =
        |line: &&crate::view::seat::SeatLine| line.name == seat && line.etcd.as_ref().is_some_and(|etcd| etcd.leads());
    if look.detail.seats.iter().any(|line| leads(&line))
        && let Some(next) = successor(look, seat)
    {
        tell(&format!("Transferring leadership from {seat} to {next}"));
        hand_on(kubernetes, look, &next).await?;
    }
    // A claim that is in use stays until its pod has ended.
    delete::<PersistentVolumeClaim>(&kubernetes.api(), claim, DeleteParams::default()).await?;
    delete::<Pod>(&kubernetes.api(), seat, DeleteParams::default()).await?;
    let silent = look
        .detail
        .seats
        .iter()
        .find(|line| line.name == seat && line.etcd.is_none());
    if let Some(node) = silent.and_then(|line| line.node.as_ref()) {
        tell(&format!(
            "If node {node} is permanently lost, the pod stays Terminating until you run `{}`",
            kubernetes.kubectl.command(&format!("delete node {node}"))
        ));
    }
    Ok(())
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
