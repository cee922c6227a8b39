//! `recover`: recovers from permanent quorum loss, using one seat's data.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use futures::future::join_all;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Patch, PatchParams};
use muster_api::crd::status::{MINIMUM_AGENT, SeatPhase, SeatStatus};
use muster_api::gate::{Act, Holders};
use muster_api::protocol::birth::{BirthRecord, Claim, Founding, key};
use muster_api::protocol::image::{ETCDUTL, GUIDE};
use muster_api::{HexId, Reason};
use serde_json::json;

use super::why::{ANSWER, seat_name};
use crate::confirm::confirm;
use crate::forward::{LogProgress, progress};
use crate::gate;
use crate::kubernetes::{ApiAccess, ask};
use crate::look::{ClusterLook, look};
use crate::output::{print, tell};
use crate::release::any_cluster;
use crate::text::{row, table};
use crate::view::detail::ClusterDetail;

mod backups;

/// Interval between polls of the recovery's progress.
const PAUSE: Duration = Duration::from_secs(1);
/// Number of polls within which a seat must start the recovery. Its agent reads the birth record every few seconds.
const LOOKS: usize = 60;

/// Recover from a permanent loss of quorum, using one seat's data
///
/// First try to bring back a missing volume or node: one more member may restore the quorum without data loss. This command
/// bootstraps a new cluster from one seat's data, so the most recent acknowledged writes may be lost. The other seats rejoin
/// as new members, and their old data is kept in `archive/`. See docs/troubleshooting/disaster-recovery.md.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster recover db              compare the surviving seats, then ask
  kubectl muster recover db --yes        recover from the most up-to-date seat
  kubectl muster recover db --from 2 --yes")]
pub(crate) struct RecoverArguments {
    /// Name of the EtcdCluster
    name: String,
    /// Pod ordinal or name to recover from. Default: the seat with the longest Raft log
    #[arg(long, value_name = "SEAT")]
    from: Option<String>,
    /// Do not ask for confirmation. Required without a terminal
    #[arg(long)]
    yes: bool,
    /// Recover even if other members have a quorum, another recovery has started, or a backup or the continuous backup is
    /// newer. Their later writes are lost
    #[arg(long, requires = "yes")]
    force: bool,
}

/// A seat that the cluster can be recovered from.
#[derive(Clone)]
struct Survivor {
    seat: String,
    outage: String,
    progress: Option<LogProgress>,
}

/// A recovery that has passed the safety checks.
struct Plan {
    look: ClusterLook,
    chosen: Survivor,
    /// The seats that still have a leader, which `--force` abandons.
    serving: Vec<String>,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &RecoverArguments) -> Result<()> {
    let name = &arguments.name;
    let mut planned = plan(kubernetes, arguments, print).await?;
    let seat = planned.chosen.seat.clone();
    if !arguments.yes {
        print(&format!(
            "\nThis recovers {name} in namespace {} from the data of {seat}. Writes that only other members have are lost.\n\
             If you can bring one of those members back, do that instead.\n",
            kubernetes.namespace
        ))?;
        confirm().await?;
        // The quorum or a better seat may have returned while the prompt was open.
        planned = plan(kubernetes, arguments, |_| Ok(())).await?;
        ensure!(
            planned.chosen.seat == seat,
            "nothing was changed: {} is now the most up-to-date seat. Run the command again",
            planned.chosen.seat
        );
    }
    let Plan { look, chosen, serving } = planned;
    let before = order(kubernetes, &look, &chosen, arguments.force).await?;
    tell(&format!("Requested recovery from {seat}; this takes about 15 seconds"));
    let successor = wait(kubernetes, &look, &chosen, before).await?;
    end_abandoned(kubernetes, &look, &seat, &serving).await?;
    print(&format!(
        "Recovered {name} from the data of {seat}, with cluster ID {successor}. The other seats will rejoin.\n\
         Follow the progress with {}.\n",
        kubernetes.kubectl.muster(&format!("status {name} --watch"))
    ))
}

/// Deletes the pods that can still serve the cluster which the recovery from `founder` has abandoned.
async fn end_abandoned(kubernetes: &ApiAccess, look: &ClusterLook, founder: &str, serving: &[String]) -> Result<()> {
    // The birth record has just confirmed the successor, and no other seat has its data yet.
    let holders = Holders::Founder(look.names.seat_of_pod(founder).context("no such seat")?);
    // Members whose disks return could otherwise form a quorum again.
    let hung = look.detail.seats.iter().filter(|seat| seat.disk_hangs());
    for seat in serving
        .iter()
        .chain(hung.map(|seat| &seat.name))
        .filter(|left| *left != founder)
    {
        let seat = look.names.seat_of_pod(seat).context("no such seat")?;
        let permits = gate::permit(look, holders, &Default::default(), Act::EndPod(seat))?;
        gate::delete(kubernetes, permits.pod.as_ref()).await?;
    }
    Ok(())
}

/// Chooses the seat and checks that recovering from it is safe. `show` receives the comparison of the seats.
async fn plan(kubernetes: &ApiAccess, arguments: &RecoverArguments, show: fn(&str) -> Result<()>) -> Result<Plan> {
    let (name, look) = (&arguments.name, look(kubernetes, &arguments.name).await?);
    let serving = serving(&look.detail, look.cluster.spec.is_release, arguments.force)?;
    let survivors = survivors(kubernetes, &look).await;
    let chosen = match &arguments.from {
        Some(seat) => {
            let seat = seat_name(&look, seat)?;
            let found = survivors.iter().find(|survivor| survivor.seat == seat);
            found.with_context(|| {
                format!("cannot recover from {seat}: it has no data, its disk hangs, or it has not reported a lost quorum yet")
            })?
        }
        None => most_complete(&survivors).with_context(|| {
            let why = look.kubectl.muster(&format!("why {name}"));
            format!("cannot recover {name}: no remaining seat reports a lost quorum. Run {why} for their state")
        })?,
    };
    let mut silent = silent(&look, &survivors);
    silent.retain(|seat| !serving.contains(seat));
    show(&shown(&survivors, &silent))?;
    ensure!(
        silent.is_empty() || arguments.from.is_some(),
        "cannot recover {name}: the Raft log position of {} is unknown and may be more recent. Wait for a response, or \
         choose a seat with --from",
        silent.join(", ")
    );
    can_finish(
        look.cluster.status.iter().flat_map(|status| &status.seats),
        &chosen.seat,
    )?;
    let revision = chosen.progress.map(|progress| progress.revision);
    if let Some(warning) = backups::newer_than(kubernetes, &look, &chosen.seat, revision).await? {
        ensure!(arguments.force, "cannot recover {name}: {warning}");
        show(&format!("\nWarning: {warning}\n"))?;
    }
    // This comes last, so that its advice hides none of the other refusals that --force overrides.
    let entries = look.cluster.status.iter().flat_map(|status| &status.seats);
    if let Some(warning) = unsupported_agent(entries, &chosen.seat) {
        ensure!(
            arguments.force,
            "cannot recover {name}: {warning}. Update the agents first, or pass --force"
        );
        show(&format!("\nWarning: {warning}.\n"))?;
    }
    let chosen = chosen.clone();
    Ok(Plan { look, chosen, serving })
}

/// Refuses a seat whose agent would refuse the request. Choosing another one instead could lose more writes.
fn can_finish<'a>(seats: impl IntoIterator<Item = &'a SeatStatus>, chosen: &str) -> Result<()> {
    ensure!(
        !seats.into_iter().any(|seat| seat.name == chosen && seat.lacks(ETCDUTL)),
        "cannot recover from {chosen}: its etcd image has no etcdutl. Nothing was changed. Set spec.image or the chart's \
         image to one with etcdutl, wait until the pod runs it, and run this command again. With ephemeral storage, do not delete \
         the pod: see {GUIDE}"
    );
    Ok(())
}

/// The warning if the agent of the chosen seat is older than [`MINIMUM_AGENT`].
fn unsupported_agent<'a>(seats: impl IntoIterator<Item = &'a SeatStatus>, chosen: &str) -> Option<String> {
    let seat = seats.into_iter().find(|seat| seat.name == chosen)?;
    if seat.has_supported_agent() {
        return None;
    }
    Some(format!(
        "the agent of {chosen} is older than {MINIMUM_AGENT} and may ignore spec.revisionScale, which cannot be undone"
    ))
}

/// The survivor with the longest Raft log.
fn most_complete(survivors: &[Survivor]) -> Option<&Survivor> {
    survivors.iter().max_by_key(|survivor| survivor.progress)
}

/// The seats whose members have a leader. A member of the chart may reject the pod's password, so there a ready pod counts too.
///
/// # Errors
/// There is such a seat, so the cluster has a quorum, and `force` is not set.
fn serving(shown: &ClusterDetail, is_release: bool, force: bool) -> Result<Vec<String>> {
    let follows = |figures: &crate::etcd::EndpointStatus| figures.leader != HexId(0);
    let seats = shown
        .seats
        .iter()
        .filter(|seat| !seat.disk_hangs())
        .filter(|seat| seat.etcd.as_ref().map_or(is_release && seat.pod == "Ready", follows));
    let serving: Vec<_> = seats.map(|seat| seat.name.clone()).collect();
    ensure!(
        serving.is_empty() || force,
        "{} has a quorum, so nothing needs recovering (members with a leader: {})",
        shown.cluster.name,
        serving.join(", ")
    );
    Ok(serving)
}

/// The seats that report a lost quorum and can write, with their Raft log positions.
async fn survivors(kubernetes: &ApiAccess, look: &ClusterLook) -> Vec<Survivor> {
    let seats = look.cluster.status.iter().flat_map(|status| &status.seats);
    let seats = seats.filter(|seat| seat.reason != Reason::DiskStalled.name());
    let survivor = async |(seat, outage): (String, String)| Survivor {
        progress: progress(kubernetes, &seat, ANSWER).await.ok(),
        seat,
        outage,
    };
    let known = seats.filter_map(|seat| Some((seat.name.clone(), seat.outage.clone()?)));
    join_all(known.map(survivor)).await
}

/// The seats that have a running pod and may have a member's data, but whose Raft log position is unknown.
fn silent(look: &ClusterLook, survivors: &[Survivor]) -> Vec<String> {
    let reported = look.cluster.status.iter().flat_map(|status| &status.seats);
    let with_data: Vec<_> = reported
        .filter(|seat| seat.member_id.is_some() || seat.phase == SeatPhase::Unknown)
        .collect();
    let runs = look
        .detail
        .seats
        .iter()
        .filter(|seat| matches!(seat.pod.as_str(), "Ready" | "Running"));
    let names = runs.map(|seat| &seat.name);
    let names = names.filter(|name| with_data.iter().any(|seat| seat.name == **name));
    names.filter(|name| !speaks(survivors, name)).cloned().collect()
}

/// Whether the Raft log position of `seat` is known.
fn speaks(survivors: &[Survivor], seat: &str) -> bool {
    let mut known = survivors.iter().filter(|survivor| survivor.progress.is_some());
    known.any(|survivor| survivor.seat == seat)
}

fn shown(survivors: &[Survivor], silent: &[String]) -> String {
    let mut rows = vec![row(["SEAT", "ENTRIES", "REVISION"])];
    for survivor in survivors {
        let figure =
            |number: fn(LogProgress) -> u64| survivor.progress.map_or("?".to_owned(), |p| number(p).to_string());
        let (entries, revision) = (figure(|p| p.entries), figure(|p| p.revision));
        rows.push(row([&survivor.seat, &entries, &revision]));
    }
    let others = silent
        .iter()
        .filter(|name| survivors.iter().all(|survivor| survivor.seat != **name));
    rows.extend(others.map(|name| row([name, "?", "?"])));
    table(&rows)
}

/// The bootstrap claim of a recovery that was requested and has not been abandoned.
fn recovery_in_progress(record: &BirthRecord) -> Option<&Claim> {
    match &record.phase {
        Founding::Claimed(claim) if !record.predecessors.is_empty() && !record.is_given_up() => Some(claim),
        _ => None,
    }
}

/// Writes the recovery request to the birth record. Returns the record's cluster ID, if that cluster has formed.
async fn order(kubernetes: &ApiAccess, look: &ClusterLook, chosen: &Survivor, force: bool) -> Result<Option<HexId>> {
    let record = record(kubernetes, look).await?;
    let before = match &record.phase {
        Founding::Formed(formed) => Some(formed.cluster_id),
        _ => None,
    };
    let mut data = json!({ key::RECOVER: chosen.outage });
    if let Some(claim) = recovery_in_progress(&record) {
        let founder = look.names.pod(claim.seat);
        if founder == chosen.seat {
            return Ok(before);
        }
        ensure!(
            force,
            "a recovery from {founder} is already in progress. If its volume is lost too, pass --yes --force"
        );
        data[key::ABANDONED] = json!(claim.cluster_id.to_string());
    }
    let patch = Patch::Merge(json!({ "data": data }));
    let (api, name) = (kubernetes.api::<ConfigMap>(), look.names.birth_record());
    let (manner, patched) = (PatchParams::default(), "write the recovery request to the birth record");
    ask(patched, api.patch(&name, &manner, &patch)).await.map(|_| before)
}

/// Waits until the recovered cluster has formed, and returns its ID.
async fn wait(kubernetes: &ApiAccess, look: &ClusterLook, chosen: &Survivor, before: Option<HexId>) -> Result<HexId> {
    let (name, seat) = (look.names.cluster(), &chosen.seat);
    let mut ignored = 0;
    loop {
        let record = record(kubernetes, look).await?;
        // A record that named no cluster gets the old one, without predecessors, if the quorum returns.
        let is_successor = |cluster_id| Some(cluster_id) != before && !record.predecessors.is_empty();
        match &record.phase {
            Founding::Formed(formed) if is_successor(formed.cluster_id) => return Ok(formed.cluster_id),
            Founding::Formed(_) if record.recover.as_ref() != Some(&chosen.outage) => {
                bail!("{name} regained its quorum, so the recovery was cancelled")
            }
            Founding::Unclaimed if record.recover.is_none() => {
                bail!(
                    "the request was removed from the birth record, as an operator before 0.7.1 does. Upgrade it, and try again"
                )
            }
            _ => {}
        }
        let status = any_cluster(kubernetes, name).await?.status.unwrap_or_default();
        let entry = status.seats.into_iter().find(|entry| entry.name == *seat);
        let (outage, why) = entry.map(|entry| (entry.outage, entry.why)).unwrap_or_default();
        // The seat may have started the recovery, and so ended its outage, since the record was read.
        let record = self::record(kubernetes, look).await?;
        // A different outage needs a new decision by the user: the quorum may have returned in between.
        ensure!(
            record.recover.is_none() || outage.as_ref() == Some(&chosen.outage),
            "{seat} did not start the recovery: its agent restarted, or the quorum returned briefly. Run {} again",
            look.kubectl.muster(&format!("recover {name}"))
        );
        ensure!(
            record.recover.is_none() || ignored < LOOKS,
            "{seat} has not started the recovery: {why}. See docs/troubleshooting/disaster-recovery.md"
        );
        ignored += 1;
        tokio::time::sleep(PAUSE).await;
    }
}

async fn record(kubernetes: &ApiAccess, look: &ClusterLook) -> Result<BirthRecord> {
    let name = look.names.birth_record();
    let found = ask("read the birth record", kubernetes.api::<ConfigMap>().get_opt(&name)).await?;
    let found =
        found.with_context(|| format!("ConfigMap {name} is missing. See docs/troubleshooting/failure-modes.md"))?;
    BirthRecord::from_data(&found.data.unwrap_or_default()).with_context(|| format!("cannot parse ConfigMap {name}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::tests::{detail_of, healthy};

    #[test]
    fn a_cluster_with_a_quorum_needs_no_recovery_unless_forced() {
        let mut shown = detail_of(&healthy());
        let error = serving(&shown, false, false).unwrap_err().to_string();
        assert!(
            error.contains("nothing needs recovering") && !error.contains("force"),
            "{error}"
        );
        assert_eq!(serving(&shown, false, true).unwrap().len(), 3);
        for seat in &mut shown.seats {
            seat.etcd.as_mut().unwrap().leader = HexId(0);
        }
        assert!(serving(&shown, false, false).unwrap().is_empty());
        shown.seats[0].etcd = None;
        assert!(
            serving(&shown, true, false).is_err(),
            "a ready member that rejects the password"
        );
    }

    #[test]
    fn members_with_hung_disks_are_no_quorum_although_they_remember_a_leader() {
        let example = healthy()
            .reporting(0, "DiskStalled", "")
            .reporting(1, "DiskStalled", "");
        let shown = detail_of(&example.following(2, 0, 4));
        assert!(serving(&shown, false, false).unwrap().is_empty());
    }

    #[test]
    fn the_seat_with_the_longest_log_is_chosen_and_an_unknown_position_comes_last() {
        let survivor = |seat: &str, entries: Option<u64>| Survivor {
            seat: seat.to_owned(),
            outage: String::new(),
            progress: entries.map(|entries| LogProgress { entries, revision: 7 }),
        };
        let survivors = [
            survivor("db-0", None),
            survivor("db-1", Some(12)),
            survivor("db-2", Some(9)),
        ];
        let most = most_complete(&survivors).unwrap();
        assert_eq!(most.seat, "db-1");
        assert!(speaks(&survivors, "db-1") && !speaks(&survivors, "db-0") && !speaks(&survivors, "db-3"));
        let shown = shown(&survivors, &["db-0".to_owned(), "db-3".to_owned()]);
        let expected = "\
SEAT   ENTRIES   REVISION
db-0   ?         ?
db-1   12        7
db-2   9         7
db-3   ?         ?
";
        assert_eq!(shown, expected);
    }

    #[test]
    fn a_seat_without_etcdutl_is_refused_with_the_remedy() {
        let seats = [("db-0", "etcdutl"), ("db-1", "etcdctl")].map(|(name, missing)| SeatStatus {
            name: name.into(),
            missing_programs: vec![missing.into()],
            ..SeatStatus::default()
        });
        let error = can_finish(&seats, "db-0").unwrap_err().to_string();
        assert!(error.contains("no etcdutl") && error.contains("spec.image"), "{error}");
        assert!(can_finish(&seats, "db-1").is_ok());
    }

    #[test]
    fn only_the_chosen_seat_needs_a_supported_agent() {
        let seats = [("db-0", "0.5.0"), ("db-1", "0.6.0")].map(|(name, version)| SeatStatus {
            name: name.into(),
            agent_version: Some(version.into()),
            ..SeatStatus::default()
        });
        let warning = unsupported_agent(&seats, "db-0").unwrap();
        assert!(warning.contains("db-0 is older than 0.6.0"), "{warning}");
        assert_eq!(unsupported_agent(&seats, "db-1"), None);
    }

    #[test]
    fn an_abandoned_recovery_needs_a_new_order() {
        let claim = Claim {
            token: "t".into(),
            seat: 0,
            volume: Some("v".into()),
            cluster_id: HexId(2),
        };
        let mut record = BirthRecord {
            phase: Founding::Claimed(claim),
            predecessors: vec![HexId(1)],
            ..BirthRecord::formed("u", HexId(1))
        };
        assert!(recovery_in_progress(&record).is_some());
        record.abandoned = Some(HexId(2));
        assert!(recovery_in_progress(&record).is_none());
    }
}
