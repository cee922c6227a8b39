//! `promote-leader`: transfers leadership to another member.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;

use super::why::seat_name;
use crate::kubernetes::ApiAccess;
use crate::look::{ClusterLook, look};
use crate::output::print;
use crate::view::seat::SeatLine;

/// The timeout of a leadership transfer.
const MOVE: Duration = Duration::from_secs(15);

/// Transfer leadership to another member
///
/// etcd transfers leadership without waiting for an election timeout, so clients are barely affected.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster promote-leader db 2
  kubectl muster promote-leader db db-2")]
pub(crate) struct PromoteLeaderArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Pod ordinal or name
    seat: String,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &PromoteLeaderArguments) -> Result<()> {
    let look = look(kubernetes, &arguments.name).await?;
    let seat = seat_name(&look, &arguments.seat)?;
    let from = leader(&look)?.name.clone();
    if from == seat {
        return print(&format!("{seat} is already the leader.\n"));
    }
    hand_on(kubernetes, &look, &seat).await?;
    print(&format!("Leadership was transferred from {from} to {seat}.\n"))
}

/// The seat whose member is the leader of the highest term.
///
/// # Errors
/// No responding member is the leader.
pub(crate) fn leader(look: &ClusterLook) -> Result<&SeatLine> {
    let leader = look.detail.answering().find(|(_, figures)| figures.leads());
    leader.map(|(seat, _)| seat).with_context(|| {
        let name = &look.names;
        let status = look.kubectl.muster(&format!("status {name}"));
        format!("none of the responding members of {name} is the leader. Check the members with {status}")
    })
}

/// Transfers leadership to the member of seat `to`, and waits until that member is the leader.
///
/// # Errors
/// The member cannot become the leader, or etcd refuses.
pub(crate) async fn hand_on(kubernetes: &ApiAccess, look: &ClusterLook, to: &str) -> Result<()> {
    let from = leader(look)?;
    let target = look.detail.seat(to).context("no such seat")?;
    ensure!(
        target.disk_fault.is_none(),
        "{to} cannot become the leader: {}",
        target.why
    );
    ensure!(
        !target.differs,
        "{to} cannot become the leader because its data differs from the other members', and would replace theirs"
    );
    let unanswered = target.unanswered.as_deref().unwrap_or("etcd is not running");
    let figures = target.etcd.as_ref();
    let figures =
        figures.with_context(|| format!("{to} cannot become the leader because it is not responding: {unanswered}"))?;
    ensure!(
        !figures.learner,
        "{to} cannot become the leader because it is still a learner"
    );
    let id = figures.member_id.to_string();
    // `move-leader` returns once the transfer is complete.
    crate::pod::etcdctl(kubernetes, &from.name, &["move-leader", &id], MOVE).await?;
    let now = crate::etcd::figures(kubernetes, to).await?;
    ensure!(
        now.leads(),
        "etcd accepted the transfer, but member {} is now the leader. Try again",
        now.leader
    );
    Ok(())
}
