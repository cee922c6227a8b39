//! Compares the seats' volumes, and chooses the one to recover from.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use futures::future::join_all;
use muster_api::crd::status::SeatPhase;
use muster_api::protocol::birth::BirthRecord;
use muster_api::{HexId, Reason};

use crate::commands::why::ANSWER;
use crate::forward::{LogProgress, progress, report};
use crate::kubectl::Kubectl;
use crate::kubernetes::ApiAccess;
use crate::look::ClusterLook;
use crate::text::{Table, UNKNOWN, value_or};
use crate::view::seat::SeatLine;

/// What is known of a seat's volume.
#[derive(Debug, Clone, Default)]
pub(super) struct Volume {
    pub(super) seat: String,
    /// Whether its agent has responded.
    pub(super) is_seen: bool,
    /// Whether its pod runs, and may have a member's data.
    pub(super) may_have_data: bool,
    /// The cluster of that data.
    pub(super) cluster: Option<HexId>,
    /// Whether that cluster has its own key for login tokens.
    pub(super) own_token_key: bool,
    /// The name of its outage, if it reports a lost quorum and can write. Only then can the cluster be recovered from it.
    pub(super) outage: Option<String>,
    pub(super) progress: Option<LogProgress>,
}

/// Asks all seats about their volumes.
pub(super) async fn read(kubernetes: &ApiAccess, look: &ClusterLook) -> Vec<Volume> {
    let volume = async |line: &SeatLine| {
        let mut entries = look.cluster.status.iter().flat_map(|status| &status.seats);
        let entry = entries.find(|entry| entry.name == line.name);
        let outage = entry.filter(|entry| entry.reason != Reason::DiskStalled.name());
        let outage = outage.and_then(|entry| entry.outage.clone());
        let (report, progress) = tokio::join!(
            report(kubernetes, &line.name, ANSWER),
            progress(kubernetes, &line.name, ANSWER)
        );
        let with_data = report.as_ref().ok().filter(|report| report.has_data);
        let runs = matches!(line.pod.as_str(), "Ready" | "Running");
        Volume {
            seat: line.name.clone(),
            is_seen: report.is_ok(),
            may_have_data: runs && entry.is_some_and(|it| it.member_id.is_some() || it.phase == SeatPhase::Unknown),
            cluster: with_data.and_then(|report| report.cluster_id),
            own_token_key: with_data.is_some_and(|report| report.own_token_key),
            progress: progress.ok().filter(|_| outage.is_some()),
            outage,
        }
    };
    join_all(look.detail.seats.iter().map(volume)).await
}

/// The comparison of the volumes that may have data, and the seats whose volumes cannot be seen.
pub(super) fn shown(volumes: &[Volume]) -> String {
    let is_listed = |volume: &&Volume| volume.may_have_data || volume.cluster.is_some() || volume.outage.is_some();
    let listed = Vec::from_iter(volumes.iter().filter(is_listed));
    let position = |volume: &Volume, of: fn(LogProgress) -> u64| value_or(volume.progress.map(of), UNKNOWN);
    let mut table = Table::of(&listed);
    table.column("SEAT", |volume| &volume.seat);
    table.column("CLUSTER ID", |volume| value_or(volume.cluster, UNKNOWN));
    table.column("ENTRIES", |volume| position(volume, |log| log.entries));
    table.column("REVISION", |volume| position(volume, |log| log.revision));
    let unseen = volumes.iter().filter(|volume| !volume.is_seen);
    let notes = unseen.map(|volume| format!("Cannot see the volume of {}, which may have newer data.\n", volume.seat));
    table.text() + &notes.collect::<String>()
}

/// The volume with the longest Raft log. The members of `serving` are abandoned anyway.
///
/// # Errors
/// No volume can be recovered from, or the logs cannot be compared.
pub(super) fn most_complete<'a>(
    volumes: &'a [Volume],
    record: &BirthRecord,
    serving: &[String],
    (name, kubectl): (&str, &Kubectl),
) -> Result<&'a Volume> {
    let has_recorded = volumes
        .iter()
        .any(|volume| volume.cluster.is_some() && volume.cluster == record.cluster_id());
    let is_replaced =
        |volume: &Volume| has_recorded && volume.cluster.is_some_and(|id| record.predecessors.contains(&id));
    let relevant = Vec::from_iter(volumes.iter().filter(|volume| !is_replaced(volume)));
    let clusters = BTreeSet::from_iter(relevant.iter().filter_map(|volume| volume.cluster));
    // Every restore and recovery starts a new log.
    ensure!(
        clusters.len() <= 1,
        "cannot recover {name}: the volumes have data of {} different clusters, so their logs say nothing about which is newer. \
         Nothing was changed. Find the volume that you need, for example by the age of its PersistentVolume, and run {}",
        clusters.len(),
        kubectl.muster(&format!("recover {name} --from SEAT"))
    );
    let survivors = relevant.iter().filter(|volume| volume.outage.is_some());
    let chosen = survivors.max_by_key(|volume| volume.progress).with_context(|| {
        let why = kubectl.muster(&format!("why {name}"));
        format!("cannot recover {name}: no remaining seat reports a lost quorum. Run {why} for their state")
    })?;
    let is_silent = |volume: &&&Volume| {
        let is_unknown = volume.progress.is_none() || volume.cluster.is_none();
        volume.may_have_data && is_unknown && !serving.contains(&volume.seat)
    };
    let silent = Vec::from_iter(relevant.iter().filter(is_silent).map(|volume| volume.seat.as_str()));
    ensure!(
        silent.is_empty(),
        "cannot recover {name}: the Raft log position of {} is unknown and may be more recent. Wait for a response, or \
         choose a seat with --from",
        silent.join(", ")
    );
    Ok(chosen)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn volume(seat: u32, cluster: u64, entries: Option<u64>) -> Volume {
        Volume {
            seat: format!("db-{seat}"),
            is_seen: true,
            may_have_data: true,
            cluster: Some(HexId(cluster)),
            own_token_key: false,
            outage: entries.map(|_| "o".to_owned()),
            progress: entries.map(|entries| LogProgress { entries, revision: 7 }),
        }
    }

    /// The chosen seat, or the refusal.
    fn choice(volumes: &[Volume], record: &BirthRecord) -> String {
        let chosen = most_complete(volumes, record, &[], ("db", &Kubectl::new("apps")));
        chosen.map_or_else(|error| error.to_string(), |volume| volume.seat.clone())
    }

    #[test]
    fn the_longest_log_is_chosen_only_if_all_logs_are_known_and_of_one_cluster() {
        let (formed, unclaimed) = (BirthRecord::formed("", HexId(1)), BirthRecord::unclaimed("", false));
        for record in [&formed, &unclaimed] {
            let beside = |other| choice(&[volume(1, 1, Some(12)), other], record);
            assert_eq!(beside(volume(2, 1, Some(9))), "db-1");
            assert!(beside(volume(2, 1, None)).contains("position of db-2 is unknown"));
            assert!(beside(volume(2, 2, Some(99))).contains("2 different clusters"));
            assert!(beside(volume(2, 2, None)).contains("2 different clusters"));
        }
    }

    #[test]
    fn a_cluster_that_an_administrator_has_replaced_is_no_candidate() {
        let record = BirthRecord {
            predecessors: vec![HexId(2)],
            ..BirthRecord::formed("", HexId(1))
        };
        assert_eq!(
            choice(&[volume(1, 1, Some(12)), volume(2, 2, Some(99))], &record),
            "db-1"
        );
    }

    #[test]
    fn the_comparison_has_the_cluster_ids_and_names_the_volumes_that_cannot_be_seen() {
        let without_data = |seat: &str, is_seen| Volume {
            seat: seat.to_owned(),
            is_seen,
            ..Volume::default()
        };
        let volumes = [
            without_data("db-0", false),
            volume(1, 0xa, Some(12)),
            volume(2, 0xb, None),
            without_data("db-3", true),
        ];
        let expected = "\
SEAT   CLUSTER ID         ENTRIES   REVISION
db-1   000000000000000a   12        7
db-2   000000000000000b   ?         ?
Cannot see the volume of db-0, which may have newer data.
";
        assert_eq!(shown(&volumes), expected);
    }
}
