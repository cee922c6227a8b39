//! Transfers leadership away from the local etcd, with the `etcdctl` of the etcd image.
//!
//! The hook is part of the launcher's executable. A built-in TLS client would double its size in every pod, and is
//! needed only if a pod terminates without an agent. A missing `etcdctl` is not an error, because etcd transfers
//! leadership itself when it shuts down.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use muster_api::protocol::image::ETCDCTL;
use muster_api::protocol::names::CLIENT_PORT;
use serde::Deserialize;
use tokio::process::Command;

use crate::pod::environment::Reader;
use crate::pod::{etcd_image, root_password};

/// The timeout is short because each command delays the pod's termination.
const TIMEOUT: &str = "--command-timeout=2s";

/// `etcdctl` with the settings of this pod.
#[derive(Debug, Clone)]
pub(crate) struct Etcdctl {
    program: PathBuf,
    settings: Vec<String>,
}

/// An etcd's Status, as `etcdctl` prints it.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
struct PrintedStatus {
    /// The client URL.
    #[serde(rename = "Endpoint")]
    url: String,
    #[serde(rename = "Status")]
    status: Status,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
struct Status {
    header: Header,
    #[serde(default)]
    leader: u64,
    #[serde(default, rename = "isLearner")]
    learner: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
struct Header {
    cluster_id: u64,
    member_id: u64,
}

impl Etcdctl {
    /// Uses the `etcdctl` next to `etcd` or in `PATH`, with the certificates that the environment names.
    pub(crate) fn beside(etcd: &Path) -> Self {
        let plain = || vec![("endpoints", format!("http://localhost:{CLIENT_PORT}"))];
        let flags = etcd_image::etcdctl_tls_flags().unwrap_or_else(plain).into_iter();
        let flags = flags.map(|(flag, value)| format!("--{flag}={value}"));
        Self {
            program: etcd_image::path(etcd, ETCDCTL),
            settings: flags.chain([TIMEOUT.to_owned()]).collect(),
        }
    }

    /// Transfers leadership to the responding voter with the lowest seat, which is wanted if any seat is. Returns true
    /// if the local etcd was the leader and the transfer succeeded.
    pub(crate) async fn transfer_leadership(&self) -> bool {
        let own = self.statuses(&[]).await;
        let Some(own) = own.first().filter(|own| own.leads()) else {
            return false;
        };
        let all = self.statuses(&["--cluster"]).await;
        for member in successors(own, all) {
            if self
                .run(&["move-leader", &format!("{member:x}")])
                .await
                .is_some_and(|(moved, _)| moved)
            {
                return true;
            }
        }
        false
    }

    /// The status of each endpoint that responds.
    async fn statuses(&self, of: &[&str]) -> Vec<PrintedStatus> {
        let command = [&["endpoint", "status", "--write-out=json"], of].concat();
        // If an endpoint does not respond, etcdctl fails but still prints the others.
        let output = self.run(&command).await;
        output
            .and_then(|(_, text)| serde_json::from_slice(&text).ok())
            .unwrap_or_default()
    }

    /// Returns whether the command succeeded, and its stdout. `None` if it could not be run.
    async fn run(&self, arguments: &[&str]) -> Option<(bool, Vec<u8>)> {
        let mut command = Command::from(Reader::Hook.command(&self.program));
        command.args(arguments).args(&self.settings);
        command.stdin(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true);
        command.envs(root_password::etcdctl_variables());
        match command.output().await {
            Ok(output) => Some((output.status.success(), output.stdout)),
            Err(error) => {
                tracing::warn!(
                    "cannot transfer leadership before etcd stops: cannot run {}: {error}",
                    self.program.display()
                );
                None
            }
        }
    }
}

impl PrintedStatus {
    fn leads(&self) -> bool {
        self.status.leader == self.status.header.member_id
    }
}

/// The IDs of the voters that follow `leader`, sorted by seat.
fn successors(leader: &PrintedStatus, mut all: Vec<PrintedStatus>) -> Vec<u64> {
    let own = &leader.status.header;
    all.retain(|PrintedStatus { status, .. }| {
        let same = status.header.cluster_id == own.cluster_id && status.leader == own.member_id;
        same && status.header.member_id != own.member_id && !status.learner
    });
    all.sort_by_key(|answer| seat(&answer.url));
    all.iter().map(|answer| answer.status.header.member_id).collect()
}

/// The ordinal in the first label of a URL's host. `u32::MAX` if there is none, so that the URL sorts last.
fn seat(url: &str) -> u32 {
    let host = url.split_once("://").map_or(url, |(_, host)| host);
    let label = host.split(['.', ':']).next();
    let number = label.and_then(|label| label.rsplit_once('-')?.1.parse().ok());
    number.unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The output of etcd 3.5 to 3.7, without most of the unused fields.
    fn printed(url: &str, member: u64, leader: u64, more: &str) -> PrintedStatus {
        let text = format!(
            r#"[{{"Endpoint":"{url}","Status":{{"header":{{"cluster_id":10101560796677756362,"member_id":{member},"revision":1}},"version":"3.5.21","leader":{leader}{more}}}}}]"#
        );
        serde_json::from_str::<Vec<PrintedStatus>>(&text).unwrap().remove(0)
    }

    #[test]
    fn leadership_goes_to_the_voter_of_the_lowest_seat_by_its_number() {
        let url = |seat: u32| format!("https://my-db-{seat}.my-db-peer.ns.svc.cluster.local:2379");
        let leader = printed(&url(0), 10_221_683_743_416_816_908, 10_221_683_743_416_816_908, "");
        assert!(leader.leads());
        let follower = |seat, member| printed(&url(seat), member, 10_221_683_743_416_816_908, "");
        let all = vec![
            follower(10, 1),
            printed("http://10.0.0.1:2379", 2, 10_221_683_743_416_816_908, ""),
            follower(2, 3),
            leader.clone(),
            printed(&url(1), 4, 10_221_683_743_416_816_908, r#","isLearner":true"#),
            // This member follows another leader.
            printed(&url(3), 5, 7, ""),
        ];
        assert_eq!(successors(&leader, all), [3, 1, 2]);
    }

    #[tokio::test]
    async fn a_missing_etcdctl_is_tolerated() {
        let folder = tempfile::tempdir().unwrap();
        let missing = Etcdctl {
            program: folder.path().join(ETCDCTL),
            settings: Vec::new(),
        };
        assert!(!missing.transfer_leadership().await);
    }
}
