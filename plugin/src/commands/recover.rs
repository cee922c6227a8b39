//! `recover`: recovers from permanent quorum loss, using one seat's data.

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use k8s_openapi::api::core::v1::Pod;
use muster_api::HexId;
use muster_api::crd::status::{MINIMUM_AGENT, SeatStatus};
use muster_api::gate::{Act, Holders};
use muster_api::protocol::image::{ETCDUTL, GUIDE};
use muster_api::protocol::names::{PASSWORD_VOLUME, ROOT_PASSWORD, TLS_VOLUME};

use self::request::{StoredRecord, recoverable, recovery_in_progress};
use self::survivors::Volume;
use super::why::seat_name;
use crate::confirm::confirm;
use crate::forward::source;
use crate::gate;
use crate::kubernetes::ApiAccess;
use crate::look::{ClusterLook, look};
use crate::output::{print, tell};
use crate::view::detail::ClusterDetail;

mod backups;
pub(super) mod request;
mod survivors;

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
    /// Recover even if other members have a quorum, another recovery has started, a backup or the continuous backup is newer, a
    /// restore is waiting, or the birth record names another cluster. Their later writes are lost
    #[arg(long, requires = "yes")]
    force: bool,
}

/// A recovery that has passed the safety checks.
struct Plan {
    look: ClusterLook,
    stored: StoredRecord,
    chosen: Volume,
    /// The cluster of its data.
    cluster: HexId,
    /// The seats with data of other clusters, which wait afterwards.
    others: Vec<String>,
    /// The seats that still have a leader, which `--force` abandons.
    serving: Vec<String>,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &RecoverArguments) -> Result<()> {
    let name = &arguments.name;
    let mut planned = plan(kubernetes, arguments, print).await?;
    let seat = planned.chosen.seat.clone();
    let look = &planned.look;
    let pod = look.names.seat_of_pod(&seat).and_then(|number| look.pods.get(&number));
    if let Some(notice) = pod.and_then(|pod| password_notice(pod, look.requests_auth)) {
        print(&notice)?;
    }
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
    let (look, source) = (&planned.look, (planned.cluster, &planned.chosen));
    if founder_in_progress(look, &planned.stored).is_none_or(|founder| founder != seat) {
        request::write(kubernetes, look, &planned.stored, source).await?;
    }
    tell(&format!("Requested recovery from {seat}; this takes about 15 seconds"));
    let successor = request::follow(kubernetes, look, source).await?;
    end_abandoned(kubernetes, look, &seat, &planned.serving).await?;
    let rest = if planned.others.is_empty() {
        "The other seats will rejoin.".to_owned()
    } else {
        format!(
            "Seats with another cluster's data ({}) keep it, and wait for the command in their status.",
            planned.others.join(", ")
        )
    };
    print(&format!(
        "Recovered {name} from the data of {seat}, with cluster ID {successor}. {rest}\nFollow the progress with {}.\n",
        kubernetes.kubectl.muster(&format!("status {name} --watch"))
    ))
}

/// Says which password root has after a recovery in this pod. Without a quorum, nobody can log in to see whether that is a change.
fn password_notice(pod: &Pod, has_auth: bool) -> Option<String> {
    // The pods of an EtcdCluster with TLS have this file even without authentication.
    let beside_certificates = if has_auth {
        source(pod, TLS_VOLUME, ROOT_PASSWORD)
    } else {
        None
    };
    let (secret, _) = source(pod, PASSWORD_VOLUME, "password").or(beside_certificates)?;
    Some(format!(
        "\nRoot gets the password in the Secret {secret}. If it was changed with etcdctl, clients that use that one are locked out.\n"
    ))
}

/// The pod from which a recovery is in progress.
fn founder_in_progress(look: &ClusterLook, stored: &StoredRecord) -> Option<String> {
    recovery_in_progress(&stored.record).map(|claim| look.names.pod(claim.seat))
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
    let volumes = survivors::read(kubernetes, &look).await;
    let stored = request::read(kubernetes, &look.names).await?;
    let record = &stored.record;
    show(&survivors::shown(&volumes))?;
    let chosen = match &arguments.from {
        Some(seat) => named(&look, &volumes, seat)?,
        None => survivors::most_complete(&volumes, record, &serving, (name, &look.kubectl))?,
    };
    let seat = &chosen.seat;
    let cluster = chosen.cluster.or(recoverable(record)).with_context(|| {
        format!("cannot recover from {seat}: its agent does not respond, and the birth record names no cluster")
    })?;
    let entries = look.cluster.status.iter().flat_map(|status| &status.seats);
    can_finish(entries.clone(), seat)?;
    let check = |warning: Option<String>, way_out: &str| {
        let Some(warning) = warning else { return Ok(()) };
        ensure!(arguments.force, "cannot recover {name}: {warning}{way_out}");
        show(&format!("\nWarning: {warning}\n"))
    };
    let why = look.kubectl.muster(&format!("why {name}"));
    let losses = request::losses(record, cluster).map(|loss| format!("the recovery from {seat} {loss}."));
    check(
        losses,
        &format!(" To keep that, follow the seat's message in {why}. Otherwise pass --yes --force"),
    )?;
    check(
        backups::newer_than(kubernetes, &look, record, (cluster, chosen)).await,
        "",
    )?;
    let founder = founder_in_progress(&look, &stored).filter(|founder| founder != seat);
    let in_progress = founder.map(|founder| format!("a recovery from {founder} is already in progress."));
    check(in_progress, " If its volume is lost too, pass --yes --force")?;
    // This comes last, so that its advice hides none of the other refusals that --force overrides.
    let unsupported = unsupported_agent(entries, seat).map(|warning| format!("{warning}."));
    check(unsupported, " Update the agents first, or pass --force")?;
    let is_unrelated = |id| id != cluster && record.cluster_id() != Some(id) && !record.predecessors.contains(&id);
    let others = volumes.iter().filter(|volume| volume.cluster.is_some_and(is_unrelated));
    Ok(Plan {
        others: others.map(|volume| volume.seat.clone()).collect(),
        chosen: chosen.clone(),
        look,
        stored,
        cluster,
        serving,
    })
}

/// The volume of the seat that `--from` names.
fn named<'a>(look: &ClusterLook, volumes: &'a [Volume], seat: &str) -> Result<&'a Volume> {
    let seat = seat_name(look, seat)?;
    let found = volumes
        .iter()
        .find(|volume| volume.seat == seat && volume.outage.is_some());
    found.with_context(|| {
        let why = look.kubectl.muster(&format!("why {}", look.names));
        format!(
            "cannot recover from {seat}: it has no data, its disk hangs, or it has not reported a lost quorum yet. Run {why} for its state"
        )
    })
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
    fn a_cluster_with_a_password_is_told_which_one_root_gets() {
        let notice = |volume: &str, path: &str, has_auth| {
            let secret = serde_json::json!({ "name": "own", "items": [{ "key": "password", "path": path }] });
            let volume = serde_json::json!({ "name": volume, "projected": { "sources": [{ "secret": secret }] } });
            let pod = serde_json::json!({ "spec": { "containers": [], "volumes": [volume] } });
            password_notice(&serde_json::from_value(pod).unwrap(), has_auth)
        };
        assert!(
            notice(PASSWORD_VOLUME, "password", false)
                .unwrap()
                .contains("Secret own.")
        );
        assert!(notice(TLS_VOLUME, ROOT_PASSWORD, true).is_some());
        assert_eq!(notice(TLS_VOLUME, ROOT_PASSWORD, false), None);
    }
}
