//! `recover`: a cluster whose quorum is lost for good goes on from one seat's data.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use futures::future::join_all;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::{DeleteParams, Patch, PatchParams};
use muster_api::HexId;
use muster_api::birth::{BirthRecord, Claim, Founding, key};
use serde_json::json;

use super::replace::delete;
use super::why::{ANSWER, seat_name};
use crate::forward::{LogProgress, progress};
use crate::kubernetes::{ApiAccess, ask};
use crate::look::{ClusterLook, look};
use crate::objects::cluster;
use crate::output::{print, tell};
use crate::text::{row, table};

mod backups;

/// Pause between two looks at how far it is.
const PAUSE: Duration = Duration::from_secs(1);
/// Number of looks within which a seat follows an order, if it can: its agent reads the record every few seconds.
const LOOKS: usize = 60;

/// Have a cluster go on from one seat's data when its quorum is lost for good
///
/// Try to bring a missing volume or node back first: one more member may be enough, and then nothing is lost. This command has
/// the cluster go on from the data of one seat. Writes that were acknowledged in the last moment may be
/// lost. The other seats join anew. Old data stays on each volume, in `archive/`. docs/troubleshooting/disaster-recovery.md has more.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster recover db              who is left, and who has most
  kubectl muster recover db --yes        go on from the seat that has most
  kubectl muster recover db --from 2 --yes")]
pub(crate) struct RecoverArguments {
    /// Name of the EtcdCluster
    name: String,
    /// The seat to go on from, by its number or its pod's name. Default: the one that has most
    #[arg(long, value_name = "SEAT")]
    from: Option<String>,
    /// Do it; without it, the command says what it would do
    #[arg(long)]
    yes: bool,
    /// Do it although others still serve, another seat has begun to go on, or a backup is newer: their later writes are lost
    #[arg(long, requires = "yes")]
    force: bool,
}

/// A seat that can go on.
struct Survivor {
    seat: String,
    outage: String,
    progress: Option<LogProgress>,
}

/// Carries the command out.
pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &RecoverArguments) -> Result<()> {
    let (name, look) = (&arguments.name, look(kubernetes, &arguments.name).await?);
    let serving = serving(&look);
    ensure!(
        serving.is_empty() || arguments.force,
        "{name} is not recovered: {} has a leader, so there is a quorum. If this is an old majority that you want to give up, \
         with all that it has written since, say --force",
        serving.join(", ")
    );
    let survivors = survivors(kubernetes, &look).await;
    let chosen = match &arguments.from {
        Some(seat) => {
            let seat = seat_name(&look, seat)?;
            let found = survivors.iter().find(|survivor| survivor.seat == seat);
            found.with_context(|| {
                format!("{seat} cannot go on: it has no data, or has not been without a leader for long")
            })?
        }
        None => most_complete(&survivors).with_context(|| {
            format!(
                "{name} is not recovered: no seat that is left says that it has lost the quorum. \
                 `kubectl muster why {name}` tells what each of them does"
            )
        })?,
    };
    let mut silent = silent(&look, &survivors);
    silent.retain(|seat| !serving.contains(seat));
    print(&shown(&survivors, &silent))?;
    let seat = &chosen.seat;
    ensure!(
        silent.is_empty() || arguments.from.is_some() || !arguments.yes,
        "{name} is not recovered: {} has data, too, and does not say how much. It may be more: wait until it answers, or name the seat \
         to go on from with --from",
        silent.join(", ")
    );
    let revision = chosen.progress.map(|progress| progress.revision);
    if let Some(warning) = backups::newer_than(kubernetes, &look, seat, revision).await? {
        ensure!(arguments.force || !arguments.yes, "{name} is not recovered: {warning}");
        print(&format!("\nWarning: {warning}\n"))?;
    }
    if !arguments.yes {
        return print(&format!(
            "\n{name} can go on from the data of {seat}. What only others have is lost. If one of them can be brought back instead, do \
             that. Go on with --yes.\n"
        ));
    }
    let before = order(kubernetes, &look, chosen, arguments.force).await?;
    tell(&format!(
        "{seat} is told to go on; it takes about a quarter of a minute"
    ));
    let successor = wait(kubernetes, &look, chosen, before).await?;
    for left in serving.iter().filter(|left| *left != seat) {
        delete::<Pod>(&kubernetes.api(), left, DeleteParams::default()).await?;
    }
    print(&format!(
        "{name} goes on from the data of {seat}, as cluster {successor}. The other seats join it: `kubectl muster status {name} --watch`\n"
    ))
}

/// The survivor with the longest log.
fn most_complete(survivors: &[Survivor]) -> Option<&Survivor> {
    survivors.iter().max_by_key(|survivor| survivor.progress)
}

/// The seats whose members know a leader.
fn serving(look: &ClusterLook) -> Vec<String> {
    let follows = |figures: &crate::etcd::Figures| figures.leader != HexId(0);
    let seats = look.detail.seats.iter();
    seats
        .filter(|seat| seat.etcd.as_ref().is_some_and(follows))
        .map(|seat| seat.name.clone())
        .collect()
}

/// The seats that say that they have lost the quorum, with what they have.
async fn survivors(kubernetes: &ApiAccess, look: &ClusterLook) -> Vec<Survivor> {
    let seats = look.cluster.status.iter().flat_map(|status| &status.seats);
    let survivor = async |(seat, outage): (String, String)| Survivor {
        progress: progress(kubernetes, &seat, ANSWER).await.ok(),
        seat,
        outage,
    };
    let known = seats.filter_map(|seat| Some((seat.name.clone(), seat.outage.clone()?)));
    join_all(known.map(survivor)).await
}

/// The seats whose pods run and whose volumes have a member's data, but that do not say how much.
fn silent(look: &ClusterLook, survivors: &[Survivor]) -> Vec<String> {
    let told = look.cluster.status.iter().flat_map(|status| &status.seats);
    let with_data: Vec<_> = told.filter(|seat| seat.member_id.is_some()).collect();
    let runs = look
        .detail
        .seats
        .iter()
        .filter(|seat| matches!(seat.pod.as_str(), "Ready" | "Running"));
    let names = runs.map(|seat| &seat.name);
    let names = names.filter(|name| with_data.iter().any(|seat| seat.name == **name));
    names.filter(|name| !speaks(survivors, name)).cloned().collect()
}

/// True if a seat says how much it has.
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

/// The bootstrap claim of a recovery that has been ordered and not given up.
fn recovery_in_progress(record: &BirthRecord) -> Option<&Claim> {
    match &record.phase {
        Founding::Claimed(claim) if !record.predecessors.is_empty() && !record.is_given_up() => Some(claim),
        _ => None,
    }
}

/// Writes the order into the birth record; returns the ID of the cluster in it that has formed.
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
            "{founder} has begun to go on from its data. If it cannot go on, because its volume is gone too, say --force"
        );
        data[key::ABANDONED] = json!(claim.cluster_id.to_string());
    }
    let patch = Patch::Merge(json!({ "data": data }));
    let (api, name) = (kubernetes.api::<ConfigMap>(), look.names.birth_record());
    let (manner, patched) = (PatchParams::default(), "write the order into the birth record");
    ask(patched, api.patch(&name, &manner, &patch)).await.map(|_| before)
}

/// Waits until the cluster has gone on, and returns its ID.
async fn wait(kubernetes: &ApiAccess, look: &ClusterLook, chosen: &Survivor, before: Option<HexId>) -> Result<HexId> {
    let (name, seat) = (look.names.cluster(), &chosen.seat);
    let mut ignored = 0;
    loop {
        let record = record(kubernetes, look).await?;
        match &record.phase {
            Founding::Formed(formed) if Some(formed.cluster_id) != before => return Ok(formed.cluster_id),
            Founding::Formed(_) if record.recover.as_ref() != Some(&chosen.outage) => {
                bail!("{name} has its quorum back, and goes on as it was")
            }
            _ => {}
        }
        let status = cluster(kubernetes, name).await?.status.unwrap_or_default();
        let entry = status.seats.into_iter().find(|entry| entry.name == *seat);
        let (outage, why) = entry.map(|entry| (entry.outage, entry.why)).unwrap_or_default();
        // Somebody has to decide about another outage: the quorum may have been back in between.
        ensure!(
            record.recover.is_none() || outage.as_ref() == Some(&chosen.outage),
            "{seat} has not followed: its agent was restarted, or the quorum was back for a moment. Look again with \
             `kubectl muster recover {name}`"
        );
        ensure!(
            record.recover.is_none() || ignored < LOOKS,
            "{seat} does not follow. It says: {why}. docs/troubleshooting/disaster-recovery.md has more"
        );
        ignored += 1;
        tokio::time::sleep(PAUSE).await;
    }
}

async fn record(kubernetes: &ApiAccess, look: &ClusterLook) -> Result<BirthRecord> {
    let name = look.names.birth_record();
    let found = ask("read the birth record", kubernetes.api::<ConfigMap>().get_opt(&name)).await?;
    let found = found.with_context(|| {
        format!("the ConfigMap {name} is missing: docs/troubleshooting/failure-modes.md says what to do")
    })?;
    BirthRecord::from_data(&found.data.unwrap_or_default()).with_context(|| format!("the ConfigMap {name}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seat_with_the_most_entries_is_chosen_and_one_that_says_nothing_comes_last() {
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
    fn a_recovery_that_was_given_up_needs_a_new_order() {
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
