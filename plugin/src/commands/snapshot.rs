//! `snapshot`: saves the database to a local file. The file appears at its path only when it is complete.

pub(super) mod database;
mod file;
pub(super) mod progress;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail};
use clap::Args;
use etcd_client::{Client, GetOptions};
use kube::ResourceExt;
use muster_api::{Names, Reason};

use self::file::SnapshotFile;
use self::progress::TransferProgress;
use crate::alarm::corrupt;
use crate::etcd::{EndpointStatus, all_figures};
use crate::forward;
use crate::kubectl::Kubectl;
use crate::kubernetes::ApiAccess;
use crate::objects::{is_ready, running_pods};
use crate::output::print;
use crate::release::any_cluster;
use crate::text::bytes;

/// Timeout for each message from etcd.
const SILENCE: Duration = Duration::from_secs(60);

/// Save a snapshot of the database to a file
///
/// The snapshot includes every write acknowledged before the command started. The file appears only once it is complete
/// and its hash is verified. It contains all keys and values, so protect it accordingly.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kubectl muster snapshot db db.snapshot
  etcdutl snapshot status db.snapshot -w table

The command reads its client certificate from the Secret NAME-agent-tls. For the etcd chart, it reads the Secret
with the agents' certificate or the root password.")]
pub(crate) struct SnapshotArguments {
    /// Name of the EtcdCluster
    name: String,
    /// File to write; it must not exist
    file: PathBuf,
}

pub(crate) async fn run(kubernetes: &ApiAccess, arguments: &SnapshotArguments) -> Result<()> {
    let mut file = SnapshotFile::create(&arguments.file)?;
    let (pod, mut client) = connect(kubernetes, &Names::new(&arguments.name)).await?;
    let received = receive(&mut client, |part| file.push(part)).await;
    let size = received.and_then(|()| file.keep());
    let path = arguments.file.display();
    let size = size.with_context(|| format!("the snapshot failed, so {path} was not written"))?;
    print(&format!("{path}: {} from {pod}, hash verified.\n", bytes(size)))
}

/// Chooses the pod to take the snapshot from. Returns its name, and a client of its member.
pub(super) async fn connect(kubernetes: &ApiAccess, names: &Names) -> Result<(String, Client)> {
    let pods = running_pods(kubernetes, names).await?;
    let answers = all_figures(kubernetes, &Vec::from_iter(&pods)).await;
    // A snapshot must also work without the agents' reports.
    let cluster = any_cluster(kubernetes, names.cluster()).await.ok();
    let status = cluster.and_then(|cluster| cluster.status).unwrap_or_default();
    let unready = pods.iter().filter(|pod| !is_ready(pod)).map(ResourceExt::name_any);
    // In an idle cluster, a pod with a hung disk stays ready.
    let seats = status.seats.iter();
    let hung = seats.filter(|seat| seat.reason == Reason::DiskStalled.name());
    let suspects = Suspects {
        differing: status.differing_seats(),
        slow: unready.chain(hung.map(|seat| seat.name.clone())).collect(),
    };
    let chosen = choose(names, answers, &suspects, &kubernetes.kubectl)?;
    let pod = pods.iter().find(|pod| pod.name_any() == chosen);
    let client = forward::etcd(kubernetes, names, pod.context("the pod no longer exists")?).await?;
    Ok((chosen, client))
}

/// The pods that respond, but are a last resort.
#[derive(Debug, Default)]
struct Suspects {
    /// Their data is not the majority's. If there is no majority, that is all of them.
    differing: Vec<String>,
    /// They are not ready, or their disks hang.
    slow: Vec<String>,
}

/// Chooses a member whose data is not corrupt. A follower is preferred, to keep load off the leader, unless it is among the `suspects`.
fn choose(
    names: &Names,
    answers: Vec<(String, Result<EndpointStatus>)>,
    suspects: &Suspects,
    kubectl: &Kubectl,
) -> Result<String> {
    let members: Vec<_> = answers.iter().flat_map(|(_, answer)| answer).collect();
    let corrupt = corrupt(&members).with_context(|| {
        format!(
            "etcd has raised the CORRUPT alarm, and it is unclear which members have correct data. Compare them with {}. \
             Then take a snapshot from a member of the majority, with `{}` and a local etcdctl",
            kubectl.muster(&format!("etcdctl {names} -- endpoint hashkv --cluster")),
            kubectl.command("port-forward <pod> 2379")
        )
    })?;
    let mut voters = vec![];
    let mut refusals = vec![];
    for (name, answer) in answers {
        match answer {
            Ok(figures) if figures.learner => refusals.push(format!("{name} is a learner")),
            Ok(figures) if corrupt.contains(&figures.member_id) => refusals.push(format!("{name} has corrupt data")),
            Ok(figures) => {
                let drawbacks = [
                    suspects.differing.contains(&name),
                    suspects.slow.contains(&name),
                    figures.leads(),
                ];
                voters.push((drawbacks, name));
            }
            Err(error) => refusals.push(format!("{error:#}")),
        }
    }
    match voters.into_iter().min_by_key(|(drawbacks, _)| *drawbacks) {
        Some((_, chosen)) => Ok(chosen),
        None => bail!("no member of {names} can provide a snapshot: {}", refusals.join("; ")),
    }
}

/// Takes a snapshot, and passes each part to `push`.
async fn receive(client: &mut Client, mut push: impl FnMut(&[u8]) -> Result<()>) -> Result<()> {
    // A follower may lag. A linearizable read makes it catch up first.
    let fence = client.get("\0", Some(GetOptions::new().with_keys_only()));
    let fence = tokio::time::timeout(SILENCE, fence).await;
    fence
        .context("etcd did not respond")?
        .context("a linearizable read failed")?;
    let mut stream = client.snapshot().await?;
    let (mut progress, mut received) = (TransferProgress::start(), 0);
    loop {
        let part = tokio::time::timeout(SILENCE, stream.message()).await;
        let part = part.map_err(|_| anyhow!("etcd sent no data for {} s", SILENCE.as_secs()))?;
        let Some(part) = part.context("the connection was lost")? else {
            break;
        };
        push(part.blob())?;
        received += part.blob().len() as u64;
        progress.show(received, part.remaining_bytes());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::tests::figures;

    /// The choice between the follower db-0 and the leader db-1.
    fn chosen_of_two(differing: &[&str], slow: &[&str]) -> String {
        let answers = [1, 0].map(|seat| (format!("db-{seat}"), Ok(figures(seat, 1))));
        let suspects = Suspects {
            differing: differing.iter().map(ToString::to_string).collect(),
            slow: slow.iter().map(ToString::to_string).collect(),
        };
        choose(&Names::new("db"), answers.into(), &suspects, &Kubectl::new("apps")).unwrap()
    }

    #[test]
    fn a_ready_leader_goes_before_a_follower_that_is_not_ready() {
        assert_eq!(chosen_of_two(&[], &["db-0"]), "db-1");
    }

    #[test]
    fn a_member_whose_data_differs_goes_last() {
        assert_eq!(chosen_of_two(&["db-0"], &["db-1"]), "db-1");
        assert_eq!(chosen_of_two(&["db-0", "db-1"], &[]), "db-0");
    }

    #[test]
    fn a_snapshot_comes_from_a_follower_that_is_not_corrupt() {
        // Seat 1 is the leader.
        let chosen = |errors: &[&str]| {
            let answers = [0, 1, 2].map(|seat| {
                let errors = errors.iter().map(|&error| error.to_owned()).collect();
                (
                    format!("db-{seat}"),
                    Ok(EndpointStatus {
                        errors,
                        ..figures(seat, 1)
                    }),
                )
            });
            choose(
                &Names::new("db"),
                answers.into(),
                &Suspects::default(),
                &Kubectl::new("apps"),
            )
        };
        assert_eq!(chosen(&[]).unwrap(), "db-0");
        assert_eq!(chosen(&["memberID:160 alarm:CORRUPT "]).unwrap(), "db-2");
        let unclear = chosen(&["alarm:CORRUPT "]).unwrap_err().to_string();
        assert!(unclear.contains("unclear which members have correct data"), "{unclear}");
    }
}
