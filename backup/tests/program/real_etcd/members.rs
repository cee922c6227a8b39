//! Real members of etcd on loopback, from the folder that `MUSTER_ETCD` names.

use std::fs::File;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, CompactionOptions};
use muster_test_support::etcd::connect;
use muster_test_support::wait::{secs, until};
use tempfile::TempDir;
use tokio::net::TcpSocket;
use tokio::process::{Child, Command};

/// A port that no other test gets, and on which a program can listen again after a restart.
pub(super) struct Port(TcpSocket);

impl Port {
    pub(super) fn reserve() -> Self {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_reuseaddr(true).unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        Self(socket)
    }

    pub(super) fn address(&self) -> String {
        self.0.local_addr().unwrap().to_string()
    }

    fn url(&self) -> String {
        format!("http://{}", self.address())
    }
}

/// One of etcd's programs.
pub(super) fn program(name: &str) -> Command {
    let folder = std::env::var_os("MUSTER_ETCD").expect("MUSTER_ETCD must name a folder with etcd: run make archive");
    let mut command = Command::new(PathBuf::from(folder).join(name));
    command.env_clear().kill_on_drop(true);
    command
}

/// Runs a command that has to succeed, and returns what it prints.
pub(super) async fn output(command: &mut Command) -> String {
    let output = command.output().await.unwrap();
    let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    let (printed, errors) = (text(&output.stdout), text(&output.stderr));
    assert!(output.status.success(), "{command:?}: {printed}{errors}");
    printed
}

struct Member {
    client: Port,
    peer: Port,
    process: Option<Child>,
}

/// A cluster, whose processes end with it.
pub(super) struct Members {
    members: Vec<Member>,
    folder: TempDir,
}

impl Members {
    fn new(size: usize) -> Self {
        let member = |_| Member {
            client: Port::reserve(),
            peer: Port::reserve(),
            process: None,
        };
        Self {
            members: (0..size).map(member).collect(),
            folder: tempfile::tempdir().unwrap(),
        }
    }

    /// An empty cluster that serves.
    pub(super) async fn start(size: usize) -> Self {
        let mut cluster = Self::new(size);
        (0..size).for_each(|index| cluster.spawn(index));
        cluster.leader().await;
        cluster
    }

    /// One member with the data of a snapshot, which `etcdutl snapshot restore` has checked.
    pub(super) async fn restore(snapshot: &Path) -> Self {
        let mut cluster = Self::new(1);
        cluster.reset(snapshot).await;
        cluster
    }

    /// Replaces the data of the only member. It keeps its cluster ID, as after a rollback of its volume.
    pub(super) async fn reset(&mut self, snapshot: &Path) {
        if self.members[0].process.is_some() {
            self.kill(0).await;
            std::fs::remove_dir_all(self.folder.path().join("m0")).unwrap();
        }
        let mut etcdutl = program("etcdutl");
        etcdutl.args(["snapshot", "restore"]).arg(snapshot);
        output(etcdutl.args(self.identity(0))).await;
        self.spawn(0);
        let answers = async || Ok(connect(&self.address(0)).await?.member_list().await?);
        until("the restored member", secs(60), answers).await.unwrap();
    }

    fn identity(&self, index: usize) -> [String; 4] {
        let peers = self.members.iter().enumerate();
        let peers: Vec<_> = peers.map(|(at, peer)| format!("m{at}={}", peer.peer.url())).collect();
        [
            format!("--name=m{index}"),
            format!("--data-dir={}/m{index}", self.folder.path().display()),
            format!("--initial-cluster={}", peers.join(",")),
            format!("--initial-advertise-peer-urls={}", self.members[index].peer.url()),
        ]
    }

    /// Starts a member, for the first time or again.
    pub(super) fn spawn(&mut self, index: usize) {
        let (mut etcd, member) = (program("etcd"), &self.members[index]);
        let heartbeat = if self.members.len() == 1 { 10 } else { 50 };
        etcd.args(self.identity(index)).args([
            format!("--listen-client-urls={}", member.client.url()),
            format!("--advertise-client-urls={}", member.client.url()),
            format!("--listen-peer-urls={}", member.peer.url()),
            format!("--heartbeat-interval={heartbeat}"),
            format!("--election-timeout={}", 10 * heartbeat),
        ]);
        etcd.args(["--unsafe-no-fsync", "--bcrypt-cost=4"]);
        etcd.stderr(File::create(self.folder.path().join(format!("m{index}.log"))).unwrap());
        self.members[index].process = Some(etcd.spawn().unwrap());
    }

    /// Sends SIGKILL to a member.
    pub(super) async fn kill(&mut self, index: usize) {
        self.members[index].process.take().unwrap().kill().await.unwrap();
    }

    pub(super) fn address(&self, index: usize) -> String {
        self.members[index].client.address()
    }

    /// The client URLs, as `--endpoints` takes them.
    pub(super) fn endpoints(&self) -> String {
        let urls: Vec<_> = self.members.iter().map(|member| member.client.url()).collect();
        urls.join(",")
    }

    pub(super) async fn client(&self, index: usize) -> Client {
        let connected = async || connect(&self.address(index)).await;
        until("a connection to etcd", secs(60), connected).await.unwrap()
    }

    /// Waits for a leader, and returns its index.
    pub(super) async fn leader(&self) -> usize {
        let leads = async |index| -> Result<usize> {
            let status = connect(&self.address(index)).await?.status().await?;
            ensure!(status.leader() == status.header().context("no header")?.member_id());
            Ok(index)
        };
        let any = async || {
            let asked = (0..self.members.len()).map(|index| Box::pin(leads(index)));
            Ok(futures::future::select_ok(asked).await?.0)
        };
        until("a leader", secs(60), any).await.unwrap()
    }

    /// The revision after a linearizable read.
    pub(super) async fn revision(&self) -> i64 {
        let read = async || {
            let answer = self.client(self.leader().await).await.get("\0", None).await?;
            Ok(answer.header().context("no header")?.revision())
        };
        until("the revision", secs(60), read).await.unwrap()
    }

    /// Compacts, and waits until the first member has done so.
    pub(super) async fn compact(&self, revision: i64) {
        let compact = async || {
            let options = CompactionOptions::new().with_physical();
            match self.client(0).await.compact(revision, Some(options)).await {
                // An earlier attempt has succeeded without an answer.
                Err(error) if error.to_string().contains("has been compacted") => Ok(()),
                answer => Ok(answer.map(drop)?),
            }
        };
        until("a compaction", secs(60), compact).await.unwrap();
    }

    /// Runs etcdctl against the first member.
    pub(super) fn etcdctl(&self, line: &str) -> Command {
        let mut etcdctl = program("etcdctl");
        etcdctl.args(["--dial-timeout=30s", "--command-timeout=30s"]);
        etcdctl.args(["--endpoints", &self.address(0)]).args(line.split(' '));
        etcdctl
    }
}
