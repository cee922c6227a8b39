//! `promote-leader`: another member leads.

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

/// Have the member of a seat lead the cluster
///
/// etcd hands leadership on without an election: clients notice next to nothing.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster promote-leader db 2
  kubectl muster promote-leader db db-2")]
pub(crate) struct PromoteLeaderArguments {
    /// Name of the EtcdCluster
    name: String,
    /// The seat, by its number or its pod's name
    seat: String,
}

/// Carries the command out.
pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &PromoteLeaderArguments) -> Result<()> {
    let look = look(kubernetes, &arguments.name).await?;
    let seat = seat_name(&look, &arguments.seat)?;
    let from = leader(&look)?.name.clone();
    if from == seat {
        return print(&format!("{seat} leads already.\n"));
    }
    hand_on(kubernetes, &look, &seat).await?;
    print(&format!("{seat} leads now; before it was {from}.\n"))
}

/// The seat whose member leads, by etcd's own word.
///
/// # Errors
/// No member that answers leads.
pub(crate) fn leader(look: &ClusterLook) -> Result<&SeatLine> {
    let mut seats = look.detail.seats.iter();
    let leader = seats.find(|seat| seat.etcd.as_ref().is_some_and(|figures| figures.leads()));
    leader.with_context(|| {
        let name = &look.names;
        format!("no member of {name} that answers leads: `kubectl muster status {name}` shows who answers")
    })
}

/// Hands leadership to the member of a seat, and waits until it leads.
///
/// # Errors
/// The member cannot lead, or etcd refuses.
pub(crate) async fn hand_on(kubernetes: &ApiAccess, look: &ClusterLook, to: &str) -> Result<()> {
    let from = leader(look)?;
    let target = look
        .detail
        .seats
        .iter()
        .find(|seat| seat.name == to)
        .context("no such seat")?;
    let unanswered = target.unanswered.as_deref().unwrap_or("its etcd does not run");
    let figures = target.etcd.as_ref();
    let figures = figures.with_context(|| format!("{to} cannot lead, as it does not answer: {unanswered}"))?;
    ensure!(
        !figures.learner,
        "{to} cannot lead: its member is a learner and has no vote yet"
    );
    let id = figures.member_id.to_string();
    // It returns when the other one leads.
    crate::pod::etcdctl(kubernetes, &from.name, &["move-leader", &id], MOVE).await?;
    let now = crate::etcd::figures(kubernetes, to).await?;
    ensure!(
        now.leads(),
        "etcd has taken the request, and {} leads now: try again",
        now.leader
    );
    Ok(())
}
