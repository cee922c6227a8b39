//! `defrag`: defragments the members one at a time, which returns free database space to the file system.
//!
//! A member serves no requests during its defragmentation. The cluster must therefore be healthy before each one, and
//! the leader goes last, after a leadership transfer. A large database is left to its agent, which first lets the clients go.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use muster_api::Reason;
use muster_api::crd::defragmentation::moves_clients_first;
use muster_api::crd::status::Role;
use muster_api::values::version::defragmentation_defect;
use muster_membership::MemberId;
use muster_membership::transferee::{self, Transferee};

use super::promote_leader::{hand_on, leader};
use crate::alarm::{NOSPACE, raised};
use crate::etcd::EndpointStatus;
use crate::kubernetes::ApiAccess;
use crate::look::{ClusterLook, look, look_until};
use crate::output::tell;
use crate::pod::{defragment_without_clients, etcdctl};
use crate::postponed_compaction;
use crate::text::{UNKNOWN, bytes};
use crate::view::detail::ClusterDetail;
use crate::view::seat::SeatLine;

/// Timeout for one defragmentation. etcd copies tens of megabytes per second.
const DEFRAGMENTATION: Duration = Duration::from_secs(1_810);
const TIMEOUT: &str = "--command-timeout=30m";
/// Timeout for the cluster to become healthy again after a defragmentation.
const RECOVERY: Duration = Duration::from_secs(120);
/// Maximum lag, in Raft entries, of a member that counts as caught up.
const MOST_LAG: u64 = 1_000;

/// Defragment all members, one at a time, the leader last
///
/// A member serves no requests during its defragmentation. With three or more members and over 128 MiB in use, it first moves
/// its clients to the others by restarting etcd, and is skipped if that would free less than a tenth of its file. A single-member cluster is unavailable meanwhile.
/// The command refuses to run while a member is down, joining or lagging, unless the database is full: then a quorum is enough, and no
/// member is skipped for its size, so that the agents can clear the NOSPACE alarm.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster status db         IN USE is the share that remains afterwards
  kubectl muster defrag db")]
pub(crate) struct DefragArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Defragment even if this etcd version has a bug that can corrupt data
    #[arg(long)]
    force: bool,
    /// Also restart and defragment members that seem to have little free space
    #[arg(long)]
    all: bool,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &DefragArguments) -> Result<()> {
    let name = &arguments.name;
    let mut look = look(kubernetes, name).await?;
    let only = quorum_if_full(&look);
    let is_included = |seat: &SeatLine| only.as_ref().is_none_or(|names| names.contains(&seat.name));
    let check = |shown: &ClusterDetail| match only {
        Some(_) => ensure_serving(shown, is_included, true),
        None => ensure_whole(shown),
    };
    check(&look.detail).with_context(|| format!("cannot defragment {name}"))?;
    let versions = look.detail.seats.iter().filter_map(|seat| seat.version.as_deref());
    if let Some(defect) = versions.filter_map(defragmentation_defect).next() {
        ensure!(
            arguments.force,
            "cannot defragment {name}: {defect}. Upgrade etcd first, or pass --force to accept the risk"
        );
    }
    let mut left = vec![];
    for seat in &look.detail.seats {
        if is_included(seat) {
            left.push(seat.name.clone());
        } else {
            tell(&format!("{}: skipped, because it is not a ready voter", seat.name));
        }
    }
    if only.is_none() {
        warn_of_history(&look);
    }
    while !left.is_empty() {
        let stopped = |left: &[String]| format!("stopped before defragmenting {}", left.join(", "));
        let seat = defragment_next(kubernetes, &look, &left, only.is_some(), arguments.all)
            .await
            .with_context(|| stopped(&left))?;
        left.retain(|other| *other != seat);
        look = look_until(kubernetes, name, RECOVERY, check).await.with_context(|| {
            if left.is_empty() {
                format!("all members of {name} were defragmented, but the cluster did not become healthy again")
            } else {
                stopped(&left)
            }
        })?;
    }
    Ok(())
}

/// Warns if the restarts can fill the database. The automatic defragmentation would wait instead.
fn warn_of_history(look: &ClusterLook) {
    let members = look.detail.figures();
    let used = members.map(|member| member.database_bytes_in_use).max().unwrap_or(0);
    let restarts = moves_clients_first(look.detail.seats.len(), used, false);
    if restarts && let Some(risk) = postponed_compaction::risk(&look.cluster, used) {
        tell(&format!("Warning: {risk} {}", postponed_compaction::ADVICE));
    }
}

/// Says what goes on without the plugin if the command is interrupted, which drops this value.
struct InterruptionNote(Option<String>);

impl Drop for InterruptionNote {
    fn drop(&mut self) {
        if let Some(note) = &self.0 {
            tell(note);
        }
    }
}

/// Has the agent of `seat` defragment its member. Returns false if the agent is too old for that.
async fn without_clients(kubernetes: &ApiAccess, seat: &str, left: &[String]) -> Result<bool> {
    tell(&format!(
        "{seat}: moving its clients to the other members, and defragmenting"
    ));
    let rest = if left.len() > 1 {
        " Run this command again afterwards for the other members."
    } else {
        ""
    };
    let mut note = InterruptionNote(Some(format!(
        "{seat}: its agent finishes the defragmentation, and the pod is not ready until then. Do not stop another member meanwhile.{rest}"
    )));
    let result = defragment_without_clients(kubernetes, seat).await;
    note.0 = None;
    result
}

/// Whether a defragmentation would free a tenth of the member's file.
fn is_worth_restart(member: &EndpointStatus) -> bool {
    member.database_bytes_in_use <= member.database_bytes / 10 * 9
}

/// The ready voters, if they are a quorum and the database is full. Waiting for the others would only keep writes refused.
fn quorum_if_full(look: &ClusterLook) -> Option<Vec<String>> {
    let status = look.cluster.status.as_ref()?;
    let alarms = raised(&Vec::from_iter(look.detail.figures()));
    let is_full = !alarms.is_empty() && alarms.iter().all(|alarm| alarm.kind == NOSPACE);
    let rolls_back = status.rollback.as_ref().is_some_and(|it| it.phase.is_under_way());
    let names = look.detail.seats.iter().map(|seat| seat.name.clone());
    let ready = Vec::from_iter(names.filter(|name| serves(&look.detail, name)));
    let voters = status.members.iter().filter(|it| it.role != Role::Learner).count();
    (is_full && !rolls_back && 2 * ready.len() > voters).then_some(ready)
}

/// Defragments one of the members that are `left`, and returns its name. The leader goes last, after a leadership transfer.
async fn defragment_next(
    kubernetes: &ApiAccess,
    look: &ClusterLook,
    left: &[String],
    is_full: bool,
    all: bool,
) -> Result<String> {
    let leads = &leader(look)?.name;
    let seat = left.iter().find(|seat| *seat != leads).unwrap_or(leads);
    let before = crate::etcd::figures(kubernetes, seat).await?;
    let mut is_done = false;
    if moves_clients_first(look.detail.seats.len(), before.database_bytes_in_use, is_full) {
        if !all && !is_worth_restart(&before) {
            tell(&format!(
                "{seat}: skipped, because {} of its {} are in use. Pass --all to restart and defragment it anyway",
                bytes(before.database_bytes_in_use),
                bytes(before.database_bytes)
            ));
            return Ok(seat.clone());
        }
        is_done = without_clients(kubernetes, seat, left).await?;
        if !is_done {
            tell(&format!(
                "{seat}: its agent is too old to move the clients, so they have to wait"
            ));
        }
    }
    if !is_done {
        if seat == leads
            && let Some(successor) = successor(&look.detail)
        {
            tell(&format!("Transferring leadership from {leads} to {successor}"));
            hand_on(kubernetes, look, &successor).await?;
        }
        etcdctl(kubernetes, seat, &["defrag", TIMEOUT], DEFRAGMENTATION).await?;
    }
    // The defragmentation has succeeded even if the new size cannot be read.
    let after = crate::etcd::figures(kubernetes, seat).await;
    let after = after.map_or_else(|_| UNKNOWN.to_owned(), |figures| bytes(figures.database_bytes));
    tell(&format!(
        "{seat}: defragmented from {} to {after}",
        bytes(before.database_bytes)
    ));
    Ok(seat.clone())
}

/// The seat whose member should take over from the leader.
pub(crate) fn successor(shown: &ClusterDetail) -> Option<String> {
    let leader = shown.figures().find(|figures| figures.leads())?;
    let voters = shown.answering();
    let voters = voters.filter(|(_, figures)| !figures.learner && figures.member_id != leader.member_id);
    let voters = voters.filter(|(seat, _)| shown.is_sound(&seat.name) != Some(false) && !seat.differs);
    // The members are read through the API server, too far apart in time for their indexes to show a small lag.
    let furthest = shown.figures().map(|figures| figures.raft_applied_index).max()?;
    let candidates = voters.map(|(seat, figures)| Transferee {
        id: MemberId(figures.member_id.0),
        follows: figures.leader == leader.member_id,
        applied: if seat.lag > Some(MOST_LAG) {
            figures.raft_applied_index
        } else {
            furthest
        },
        uptime_seconds: None,
        slow_disk: seat.slow_fsync_milliseconds.is_some(),
    });
    let chosen = transferee::choose(&candidates.collect::<Vec<_>>())?;
    let (seat, _) = shown.answering().find(|(_, figures)| figures.member_id.0 == chosen.0)?;
    Some(seat.name.clone())
}

/// Checks that every wanted seat has a ready voter that has caught up, and that there are no other seats.
///
/// # Errors
/// The message names each unhealthy seat and the cause.
pub(crate) fn ensure_whole(shown: &ClusterDetail) -> Result<()> {
    ensure_serving(shown, |_| true, false)
}

/// The same for all seats but `spared`. If that one is down, scaling waits for its replacement, so only the `voters` count,
/// whether or not they are wanted. A quorum of them is then enough: two members that are down would each wait for the other.
///
/// # Errors
/// The message names each unhealthy seat and the cause.
pub(crate) fn ensure_spare(shown: &ClusterDetail, spared: &str, voters: &[String]) -> Result<()> {
    if let Some(is_sound) = shown.is_sound(spared) {
        let has_majority = shown.seats.iter().any(|seat| shown.is_sound(&seat.name) == Some(true));
        let silent = shown
            .seats
            .iter()
            .find_map(|it| Some((&it.name, it.unanswered.as_ref()?)));
        if !has_majority && let Some((name, error)) = silent {
            bail!("etcd has raised its CORRUPT alarm, and {name} is not responding ({error}). Try again when it does");
        }
        ensure!(
            has_majority,
            "etcd's CORRUPT alarm does not show a sound majority. Compare the members with `etcdctl endpoint hashkv \
             --cluster`. If a majority agrees, run `etcdctl alarm disarm`, and replace the others as soon as the pods are ready"
        );
        // No pod is ready under this alarm. The gate checks that the sound members are a quorum.
        ensure!(
            !is_sound,
            "etcd's CORRUPT alarm names another member: replace that one first"
        );
        return Ok(());
    }
    let is_up = |seat: &SeatLine| seat.name == spared && seat.pod == "Ready" && !seat.disk_hangs();
    let only_voters = !voters.is_empty() && !shown.seats.iter().any(is_up);
    let counts = |seat: &SeatLine| seat.name != spared && (!only_voters || voters.contains(&seat.name));
    let serving = voters.iter().filter(|name| *name != spared && serves(shown, name));
    if only_voters && 2 * serving.count() > voters.len() {
        return Ok(());
    }
    ensure_serving(shown, counts, only_voters)
}

/// Whether the seat with this name has a ready voter that has caught up.
pub(crate) fn serves(shown: &ClusterDetail, name: &str) -> bool {
    shown.seat(name).is_some() && ensure_serving(shown, |seat| seat.name == name, true).is_ok()
}

fn ensure_serving(shown: &ClusterDetail, counts: impl Fn(&SeatLine) -> bool, may_be_unwanted: bool) -> Result<()> {
    let size = usize::try_from(shown.cluster.size).unwrap_or_default();
    ensure!(size > 0, "the cluster is hibernated");
    let missing = shown.seats.iter().enumerate().filter_map(|(number, seat)| {
        let why = match &seat.etcd {
            _ if !counts(seat) => return None,
            _ if number >= size && !may_be_unwanted => "is being removed by a scale-down".into(),
            _ if seat.disk_fault.is_some() => "has a hung or failing disk".into(),
            _ if seat.pod == "Running" && seat.reason == Reason::Defragmenting.name() => "is being defragmented".into(),
            _ if seat.pod != "Ready" => format!("is not ready (its pod is {})", seat.pod),
            None => match &seat.unanswered {
                Some(error) => format!("is not responding ({error})"),
                None => "is not responding".into(),
            },
            Some(figures) if figures.learner => "is still a learner".into(),
            Some(_) if seat.lag > Some(MOST_LAG) => "is lagging".into(),
            Some(_) => return None,
        };
        Some(format!("{} {why}", seat.name))
    });
    let missing: Vec<_> = missing.collect();
    ensure!(
        missing.is_empty(),
        "it is unsafe to take a member out of service while {}",
        missing.join(", and ")
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::tests::{detail_of, healthy, troubled};

    #[test]
    fn leadership_avoids_a_slow_disk_unless_no_other_voter_has_caught_up() {
        let mut shown = detail_of(&healthy());
        let lag = |shown: &mut ClusterDetail, lag: u64| {
            shown.seats[2].lag = Some(lag);
            shown.seats[2].etcd.as_mut().unwrap().raft_applied_index = 1_200 - lag;
            successor(shown).unwrap()
        };
        assert_eq!(lag(&mut shown, 0), "db-0");
        shown.seats[0].slow_fsync_milliseconds = Some(200);
        assert_eq!(lag(&mut shown, MOST_LAG), "db-2");
        assert_eq!(lag(&mut shown, MOST_LAG + 1), "db-0");
        shown.seats[2].etcd = None;
        assert_eq!(successor(&shown).unwrap(), "db-0");
    }

    #[test]
    fn a_silent_member_is_no_reason_to_disarm_the_corrupt_alarm() {
        let mut shown = detail_of(&healthy());
        let corrupt = shown.seats[2].etcd.as_mut().unwrap();
        corrupt.errors = vec![format!("memberID:{} alarm:CORRUPT", corrupt.member_id.0)];
        ensure_spare(&shown, "db-2", &[]).unwrap();
        (shown.seats[0].etcd, shown.seats[0].unanswered) = (None, Some("timed out".into()));
        let refusal = ensure_spare(&shown, "db-2", &[]).unwrap_err().to_string();
        assert!(refusal.contains("db-0 is not responding (timed out)"), "{refusal}");
    }

    #[test]
    fn either_of_two_members_that_are_down_can_be_replaced_while_three_serve() {
        let mut shown = detail_of(&healthy());
        shown.cluster.size = 5;
        for name in ["db-3", "db-4"] {
            let mut seat = shown.seats[2].clone();
            (seat.name, seat.pod) = (name.into(), "Running".into());
            shown.seats.push(seat);
        }
        let voters: Vec<_> = shown.seats.iter().map(|seat| seat.name.clone()).collect();
        let allowed =
            |shown: &ClusterDetail| ["db-0", "db-3", "db-4"].map(|it| ensure_spare(shown, it, &voters).is_ok());
        assert_eq!(allowed(&shown), [false, true, true]);
        shown.seats[1].etcd = None;
        assert_eq!(allowed(&shown), [false; 3]);
    }

    #[test]
    fn a_member_that_is_down_can_be_replaced_while_scaling_waits_for_it() {
        let voters = ["db-0", "db-1", "db-2"].map(str::to_owned);
        let mut shown = detail_of(&healthy());
        shown.cluster.size = 2;
        assert!(
            ensure_spare(&shown, "db-1", &voters).is_err(),
            "the scale-down continues"
        );
        shown.seats[1].pod = "Terminating".into();
        ensure_spare(&shown, "db-1", &voters).unwrap();
        shown.seats[2].etcd = None;
        assert!(ensure_spare(&shown, "db-1", &voters).is_err(), "another voter is down");
        shown.cluster.size = 3;
        ensure_spare(&shown, "db-1", &voters[..2]).unwrap();
        assert!(ensure_spare(&shown, "db-1", &[]).is_err(), "any seat may be a voter");
    }

    #[test]
    fn only_a_healthy_cluster_can_spare_a_member() {
        let whole = detail_of(&healthy());
        ensure_whole(&whole).unwrap();
        let refusal = |change: fn(&mut ClusterDetail)| {
            let mut shown = whole.clone();
            change(&mut shown);
            ensure_whole(&shown).unwrap_err().to_string()
        };
        assert!(refusal(|shown| shown.cluster.size = 0).contains("hibernated"));
        assert!(refusal(|shown| shown.cluster.size = 2).contains("db-2 is being removed by a scale-down"));
        assert!(refusal(|shown| shown.seats[1].lag = Some(1_001)).contains("db-1 is lagging"));
        assert!(refusal(|shown| shown.seats[1].etcd.as_mut().unwrap().learner = true).contains("learner"));
        assert!(refusal(|shown| shown.seats[1].pod = "Terminating".into()).contains("db-1 is not ready"));
        let defragmenting = refusal(|shown| {
            shown.seats[1].pod = "Running".into();
            shown.seats[1].reason = Reason::Defragmenting.to_string();
        });
        assert!(defragmenting.contains("db-1 is being defragmented"), "{defragmenting}");
        assert!(refusal(|shown| shown.seats[1].etcd = None).contains("db-1 is not responding"));
        let troubled = ensure_whole(&detail_of(&troubled())).unwrap_err().to_string();
        assert!(
            troubled.contains("db-0 is not ready (its pod is Running), and db-2"),
            "{troubled}"
        );
    }
}
