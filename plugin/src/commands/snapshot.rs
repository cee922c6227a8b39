//! `snapshot`: saves the database to a local file. The file appears at its path only when it is complete.

mod file;
pub(super) mod progress;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail};
use clap::Args;
use etcd_client::{Client, GetOptions};
use k8s_openapi::api::core::v1::Pod;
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
    let names = Names::new(&arguments.name);
    let pod = source(kubernetes, &names).await?;
    let mut client = forward::etcd(kubernetes, &names, &pod).await?;
    let received = receive(&mut client, |part| file.push(part)).await;
    let size = received.and_then(|()| file.keep());
    let path = arguments.file.display();
    let size = size.with_context(|| format!("the snapshot failed, so {path} was not written"))?;
    let (size, pod) = (bytes(size), pod.name_any());
    print(&format!("{path}: {size} from {pod}, hash verified.\n"))
}

/// The pod to take the snapshot from.
pub(super) async fn source(kubernetes: &ApiAccess, names: &Names) -> Result<Pod> {
    let pods = running_pods(kubernetes, names).await?;
    let named: Vec<_> = pods.iter().map(ResourceExt::name_any).collect();
    let answers = all_figures(kubernetes, named.iter().map(String::as_str)).await;
    let mut suspect: Vec<_> = pods
        .iter()
        .filter(|pod| !is_ready(pod))
        .map(ResourceExt::name_any)
        .collect();
    suspect.extend(with_hung_disks(kubernetes, names).await);
    let chosen = choose(names, answers, &suspect, &kubernetes.kubectl)?;
    let mut pods = pods.into_iter();
    pods.find(|pod| pod.name_any() == chosen)
        .context("the pod no longer exists")
}

/// The pods whose agents report a hung disk. In an idle cluster they stay ready. A snapshot must also work without these reports.
async fn with_hung_disks(kubernetes: &ApiAccess, names: &Names) -> Vec<String> {
    let status = any_cluster(kubernetes, names.cluster())
        .await
        .ok()
        .and_then(|cluster| cluster.status);
    let seats = status.unwrap_or_default().seats.into_iter();
    seats
        .filter(|seat| seat.reason == Reason::DiskStalled.name())
        .map(|seat| seat.name)
        .collect()
}

/// Chooses a member whose data is not corrupt. A follower is preferred, to keep load off the leader, unless it is `suspect`:
/// one whose disk hangs still responds.
fn choose(
    names: &Names,
    answers: Vec<(String, Result<EndpointStatus>)>,
    suspect: &[String],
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
            Ok(figures) => voters.push(((suspect.contains(&name), figures.leads()), name)),
            Err(error) => refusals.push(format!("{error:#}")),
        }
    }
    match voters.into_iter().min_by_key(|(drawbacks, _)| *drawbacks) {
        Some((_, chosen)) => Ok(chosen),
        None => bail!("no member of {names} can provide a snapshot: {}", refusals.join("; ")),
    }
}

/// Takes a snapshot, and passes each part to `push`.
pub(super) async fn receive(client: &mut Client, mut push: impl FnMut(&[u8]) -> Result<()>) -> Result<()> {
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

    #[test]
    fn a_ready_leader_goes_before_a_follower_that_is_not_ready() {
        let answers = [1, 0].map(|seat| (format!("db-{seat}"), Ok(figures(seat, 1))));
        let chosen = choose(
            &Names::new("db"),
            answers.into(),
            &["db-0".into()],
            &Kubectl::new("apps"),
        );
        assert_eq!(chosen.unwrap(), "db-1");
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
            choose(&Names::new("db"), answers.into(), &[], &Kubectl::new("apps"))
        };
        assert_eq!(chosen(&[]).unwrap(), "db-0");
        assert_eq!(chosen(&["memberID:160 alarm:CORRUPT "]).unwrap(), "db-2");
        let unclear = chosen(&["alarm:CORRUPT "]).unwrap_err().to_string();
        assert!(unclear.contains("unclear which members have correct data"), "{unclear}");
    }
}
