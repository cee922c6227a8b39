//! `replace`: gives a seat an empty volume and a new member while the other members keep serving.

mod claim_template;
mod order;

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use k8s_openapi::api::apps::v1::StatefulSet;
use muster_api::HexId;
use muster_api::crd::status::Role;
use muster_api::gate::{Act, Holders, Permits};

use self::order::Way;
use super::defrag::{ensure_spare, ensure_whole, serves, successor};
use super::promote_leader::{hand_on, leader};
use super::why::seat_name;
use crate::confirm::confirm;
use crate::gate;
use crate::kubectl::Kubectl;
use crate::kubernetes::ApiAccess;
use crate::look::{ClusterLook, look, look_until};
use crate::objects::pvc;
use crate::output::{print, tell};
use crate::release::any_cluster;
use crate::repairs;
use crate::view::detail::ClusterDetail;
use crate::view::seat::SeatLine;

/// The time for a new volume, and for copying a full-size database to it.
const REJOIN_TIMEOUT: Duration = Duration::from_secs(1_800);

/// Replace a seat's volume and member
///
/// Use this for a failing disk or a lost node, or to apply another size or class in spec.storage. The seat's data is deleted,
/// and a new member replicates it from the others. To replace a member that serves, all others must be healthy: in a cluster of 3,
/// another failure during the replacement loses the quorum. For a member that is down, a quorum is enough.
/// A seat whose PVC never got a volume can be replaced at any time.
///
/// If the disk hangs, the node is down or the pod cannot be scheduled, the agents first remove the member, and the operator
/// then deletes the PVC and the pod. See docs/guides/healing.md.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster replace db 2
  kubectl muster replace db --all      one at a time, as after a change of the StorageClass")]
pub(crate) struct ReplaceArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Pod ordinal or name
    #[arg(required_unless_present = "all")]
    seat: Option<String>,
    /// Replace all seats from the highest down, and wait for each. It stops at the first failure
    #[arg(long, conflicts_with = "seat")]
    all: bool,
    /// Do not ask for confirmation. Required without a terminal
    #[arg(long)]
    yes: bool,
    /// Wait until the new member serves, so that the next one can be replaced
    #[arg(long)]
    wait: bool,
}

/// A replacement that has passed the safety checks.
struct Plan {
    look: ClusterLook,
    seat: String,
    claim: String,
    /// The StatefulSet, if it must be recreated first.
    outdated: Option<StatefulSet>,
    way: Way,
    permits: Permits,
}

/// Checks that the cluster can afford to lose the seat's data and, temporarily, its member.
async fn permit(kubernetes: &ApiAccess, look: &ClusterLook, seat: &str, way: &Way) -> Result<Permits> {
    let number = look.names.seat_of_pod(seat).context("no such seat")?;
    let found = pvc(kubernetes, &look.names, number).await?;
    let pvcs = found.into_iter().map(|pvc| (number, pvc)).collect();
    if !gate::copies(look, Holders::Any, &pvcs).is_vacant(number) {
        ensure_spare(&look.detail, seat, &voters(look))?;
    }
    let act = match way {
        Way::Order(_) => Act::OrderRemoval(number),
        Way::Delete | Way::DeleteBecause(_) => Act::Replace(number),
    };
    gate::permit(look, Holders::Any, &pvcs, act)
}

/// The pods of the published voters.
fn voters(look: &ClusterLook) -> Vec<String> {
    let members = look.cluster.status.iter().flat_map(|status| &status.members);
    let voters = members.filter(|member| member.role != Role::Learner);
    let seats = voters.filter_map(|member| look.names.seat_of_peer_url(&member.peer_url));
    seats.map(|seat| look.names.pod(seat)).collect()
}

async fn plan(kubernetes: &ApiAccess, name: &str, seat: &str) -> Result<Plan> {
    let look = look(kubernetes, name).await?;
    let seat = seat_name(&look, seat)?;
    let number = look.names.seat_of_pod(&seat).context("no such seat")?;
    let claim = look.names.claim(number);
    let way = order::way(kubernetes, &look, number).await?;
    let permits = permit(kubernetes, &look, &seat, &way).await;
    let permits = permits.with_context(|| format!("cannot replace {seat}"))?;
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
        permits,
    })
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &ReplaceArguments) -> Result<()> {
    if let Some(seat) = &arguments.seat {
        return replace(kubernetes, arguments, seat).await;
    }
    let seats = any_cluster(kubernetes, &arguments.name).await?.spec.seats();
    ensure!(seats > 0, "{} has no seats, because its size is 0", arguments.name);
    for seat in (0..seats).rev() {
        replace(kubernetes, arguments, &seat.to_string()).await?;
    }
    Ok(())
}

async fn replace(kubernetes: &ApiAccess, arguments: &ReplaceArguments, seat: &str) -> Result<()> {
    let name = &arguments.name;
    if !arguments.yes {
        ask_first(kubernetes, name, seat).await?;
    }
    // After the confirmation: another member may have failed while the prompt was open.
    let Plan {
        mut look,
        seat,
        outdated,
        way,
        mut permits,
        ..
    } = plan(kubernetes, name, seat).await?;
    if arguments.yes {
        warn_of_only_copy(kubernetes, &look, &seat).await;
    }
    if let Some(set) = &outdated {
        let renewed = async {
            claim_template::renew(kubernetes, &look, set).await?;
            // Another member may have failed meanwhile.
            let now = crate::look::look(kubernetes, name).await?;
            // The seat had nothing to delete, and what it has now is from the new StatefulSet.
            if permits.pod.is_none() && permits.pvc.is_none() {
                return Ok((now, permits.clone()));
            }
            permit(kubernetes, &now, &seat, &way)
                .await
                .map(|permits| (now, permits))
        };
        (look, permits) = renewed.await.with_context(|| format!("cannot replace {seat}"))?;
    }
    yield_leadership(kubernetes, &look, &seat).await?;
    match way {
        Way::Order(order) => {
            let written = order::write(kubernetes, &look.names, &order).await;
            written.with_context(|| format!("cannot replace {seat}"))?;
            tell(&format!(
                "Ordered the replacement. Unless {seat} returns within 1 min, the agents remove its member, and the \
                 operator deletes its volume"
            ));
        }
        Way::DeleteBecause(why) => {
            tell(&format!("Deleting the PVC and the pod directly, because {why}"));
            delete_seat(kubernetes, &look, &seat, &permits).await?;
        }
        Way::Delete => delete_seat(kubernetes, &look, &seat, &permits).await?,
    }
    if outdated.is_some() && !arguments.all {
        tell("The other seats keep their old volumes until you replace them, one at a time");
    }
    let down = others_down(&look, &seat);
    for other in &down {
        tell(&next_replacement(&look, other));
    }
    if arguments.wait || arguments.all {
        wait_for_successor(kubernetes, &look, &seat, down.is_empty()).await?;
        return print(&format!("{seat} has rejoined as a new member with a new volume.\n"));
    }
    print(&format!(
        "{seat} will rejoin as a new member with an empty volume.\nFollow the progress with {}.\n",
        kubernetes.kubectl.muster(&format!("status {name} --watch"))
    ))
}

/// Says what would be deleted, and waits for the confirmation.
async fn ask_first(kubernetes: &ApiAccess, name: &str, seat: &str) -> Result<()> {
    let Plan { seat, claim, look, .. } = plan(kubernetes, name, seat).await?;
    print(&format!(
        "This deletes pod {seat} and PVC {claim}, with any data on it, including data that was set aside, in namespace {}.\n\
             {seat} then rejoins as a new member and replicates the data from the others.\n",
        kubernetes.namespace
    ))?;
    warn_of_only_copy(kubernetes, &look, &seat).await;
    confirm().await
}

/// Says so if the seat's volume has data that the other members lack.
async fn warn_of_only_copy(kubernetes: &ApiAccess, look: &ClusterLook, seat: &str) {
    let differs = look.detail.seat(seat).is_some_and(|line| line.differs);
    let what = match repairs::of_pod(kubernetes, seat).await {
        Some(repair) => repairs::describe(seat, &repair),
        None if differs => format!("The data of {seat} differs from the other members'."),
        None => return,
    };
    tell(&format!(
        "Warning: {what} The replacement deletes the only copy of that data. To read it first, see {}",
        repairs::GUIDE
    ));
}

/// The voters besides `seat` that do not serve.
fn others_down(look: &ClusterLook, seat: &str) -> Vec<String> {
    let mut down = voters(look);
    down.retain(|other| other != seat && !serves(&look.detail, other));
    down
}

fn next_replacement(look: &ClusterLook, other: &str) -> String {
    format!(
        "{other} does not serve either, and etcd may add no member while it is down. Unless it returns, run {}",
        look.kubectl.muster(&format!("replace {} {other}", look.names))
    )
}

fn member_of(shown: &ClusterDetail, seat: &str) -> Option<HexId> {
    shown.seat(seat)?.member_id
}

/// Waits until the seat has another member than `before`, which serves. If the other members served then, all must serve.
async fn wait_for_successor(
    kubernetes: &ApiAccess,
    before: &ClusterLook,
    seat: &str,
    others_served: bool,
) -> Result<()> {
    let (name, old) = (before.names.cluster(), member_of(&before.detail, seat));
    let why = kubernetes.kubectl.muster(&format!("why {name}"));
    tell(&format!("Waiting for {seat} to rejoin. {why} explains a delay"));
    let has_rejoined = |shown: &ClusterDetail| {
        if others_served {
            ensure_whole(shown)?;
        }
        ensure!(serves(shown, seat), "it does not serve");
        ensure!(member_of(shown, seat) != old, "it still has its old member");
        Ok(())
    };
    let waited = look_until(kubernetes, name, REJOIN_TIMEOUT, has_rejoined).await;
    waited
        .map(drop)
        .with_context(|| format!("{seat} has not rejoined yet, but its replacement continues"))
}

/// Transfers leadership away from the seat. The new member gets the leader's data, so a corrupt one must not lead either.
async fn yield_leadership(kubernetes: &ApiAccess, look: &ClusterLook, seat: &str) -> Result<()> {
    let must_yield = |name: &str| name == seat || look.detail.is_sound(name) == Some(false);
    if let Some(leader) = leader(look).ok().filter(|leader| must_yield(&leader.name))
        && let Some(next) = successor(&look.detail)
    {
        tell(&format!("Transferring leadership from {} to {next}", leader.name));
        let transfer = hand_on(kubernetes, look, &next).await;
        // With a faulty disk, etcd starts the election but never learns its result.
        if leader.disk_fault.is_none() {
            transfer?;
        }
    }
    Ok(())
}

/// Deletes the seat's PVC and pod. The next pod replaces the member itself.
async fn delete_seat(kubernetes: &ApiAccess, look: &ClusterLook, seat: &str, permits: &Permits) -> Result<()> {
    // Kubernetes keeps a PVC that is in use until its pod has terminated.
    gate::delete(kubernetes, permits.pvc.as_ref()).await?;
    gate::delete(kubernetes, permits.pod.as_ref()).await?;
    let line = look.detail.seat(seat);
    if let Some(step) = line.and_then(|line| remaining_step(line, &look.kubectl)) {
        tell(&step);
    }
    Ok(())
}

/// What is left to do if the seat's deleted pod may not terminate.
fn remaining_step(seat: &SeatLine, kubectl: &Kubectl) -> Option<String> {
    let (name, node) = (&seat.name, seat.node.as_ref()?);
    let force = kubectl.command(&format!("delete pod {name} --force"));
    if seat.disk_hangs() {
        return Some(format!(
            "{name} cannot terminate while its disk hangs. To finish the replacement, run `{force}`"
        ));
    }
    (seat.etcd.is_none() && seat.disk_fault.is_none()).then(|| {
        format!(
            "If {name} stays Terminating, check node {node}. If the node is Ready, the disk may hang: run `{force}`. \
             If the node is permanently lost, run `{}`",
            kubectl.command(&format!("delete node {node}"))
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::tests::{detail_of, healthy, hung};

    #[test]
    fn the_node_of_a_faulty_disk_is_not_to_be_deleted() {
        let step = |reason| {
            let mut example = healthy().reporting(0, reason, "");
            example.asked.figures.clear();
            remaining_step(&detail_of(&example).seats[0], &Kubectl::new("apps"))
        };
        let hung = step("DiskStalled").unwrap();
        assert!(
            hung.contains("delete pod db-0 --force") && !hung.contains("node"),
            "{hung}"
        );
        assert_eq!(step("VolumeUnreadable"), None);
        assert!(step("Serving").unwrap().contains("delete node node-0"));
    }

    #[test]
    fn no_other_member_is_replaced_while_the_disk_of_a_ready_pod_hangs() {
        let mut shown = detail_of(&hung());
        shown.seats[0].pod = "Ready".into();
        assert!(ensure_spare(&shown, "db-0", &[]).is_ok());
        assert!(ensure_spare(&shown, "db-2", &[]).is_err());
    }
}
