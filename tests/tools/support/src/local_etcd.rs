//! Real etcd members on loopback: the one way in which the Rust tests start etcd outside of a pod.

mod builder;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Client, CompactionOptions, TlsOptions};
use tempfile::TempDir;
use tokio::process::{Child, Command};

pub use self::builder::LocalEtcdBuilder;
use crate::etcd::connect_with;
use crate::process::{Port, end, last_lines, output, spawn};
use crate::wait::{secs, until};

/// The folder with the programs of the etcd version under test, which the Makefile sets.
///
/// # Panics
/// `MUSTER_ETCD` is not set.
pub fn programs() -> PathBuf {
    let folder = std::env::var_os("MUSTER_ETCD");
    folder
        .expect("MUSTER_ETCD must name a folder with etcd: run the make target of this test")
        .into()
}

#[derive(Debug)]
struct Member {
    name: String,
    /// The host and the port for clients.
    address: String,
    peer_url: String,
    /// Contains `data` and `etcd.log`.
    folder: PathBuf,
    process: Option<Child>,
}

/// A running cluster. Its processes are killed when it is dropped.
///
/// Members are addressed by their index. A method that returns no `Result` panics if it fails.
#[derive(Debug)]
pub struct LocalEtcd {
    members: Vec<Member>,
    settings: LocalEtcdBuilder,
    tls: Option<TlsOptions>,
    _ports: Vec<Port>,
    _folder: TempDir,
}

impl LocalEtcd {
    /// The settings of one empty member in plain text. `programs` is the folder with one version of etcd and its tools.
    pub fn builder(programs: impl Into<PathBuf>) -> LocalEtcdBuilder {
        LocalEtcdBuilder::new(programs.into())
    }

    /// The host and the port for a member's clients.
    pub fn address(&self, index: usize) -> String {
        self.members[index].address.clone()
    }

    /// A member's client URL.
    pub fn url(&self, index: usize) -> String {
        format!("{}://{}", self.settings.scheme(), self.address(index))
    }

    /// The client URLs, as `--endpoints` takes them.
    pub fn endpoints(&self) -> String {
        let urls: Vec<_> = (0..self.members.len()).map(|index| self.url(index)).collect();
        urls.join(",")
    }

    /// A member's process ID, if it runs.
    pub fn process_id(&self, index: usize) -> Option<u32> {
        self.members[index].process.as_ref()?.id()
    }

    /// etcdctl for the first member, with these space-separated arguments.
    pub fn etcdctl(&self, line: &str) -> Command {
        let mut etcdctl = self.tool("etcdctl");
        etcdctl.args([
            "--endpoints",
            &self.url(0),
            "--dial-timeout=30s",
            "--command-timeout=30s",
        ]);
        etcdctl.args(self.settings.tls_flags(["cacert", "cert", "key"]));
        etcdctl.args(line.split(' '));
        etcdctl
    }

    /// Connects to a member, and waits for that if necessary.
    pub async fn client(&self, index: usize) -> Client {
        let connected = until("a connection to etcd", secs(60), async || self.connect(index).await);
        connected.await.expect("a client")
    }

    /// Waits for a leader, and returns its index.
    pub async fn leader(&self) -> usize {
        let leads = async |index| -> Result<usize> {
            let status = self.connect(index).await?.status().await?;
            ensure!(status.leader() == status.header().context("no header")?.member_id());
            Ok(index)
        };
        let any = async || {
            let asked = (0..self.members.len()).map(|index| Box::pin(leads(index)));
            Ok(futures::future::select_ok(asked).await?.0)
        };
        until("a leader", secs(60), any).await.expect("an election")
    }

    /// The revision after a linearizable read.
    pub async fn revision(&self) -> i64 {
        let read = async || {
            let answer = self.client(self.leader().await).await.get("\0", None).await?;
            Ok(answer.header().context("no header")?.revision())
        };
        until("the revision", secs(60), read).await.expect("a read")
    }

    /// Compacts, and waits until the first member has done so.
    pub async fn compact(&self, revision: i64) {
        let compact = async || {
            let options = CompactionOptions::new().with_physical();
            match self.client(0).await.compact(revision, Some(options)).await {
                // An earlier attempt has succeeded without an answer.
                Err(error) if error.to_string().contains("has been compacted") => Ok(()),
                answer => Ok(answer.map(drop)?),
            }
        };
        until("a compaction", secs(60), compact).await.expect("a quorum");
    }

    /// A member's data directory.
    pub fn data_dir(&self, index: usize) -> PathBuf {
        self.members[index].folder.join("data")
    }

    /// Sends SIGKILL to a member.
    pub async fn kill(&mut self, index: usize) {
        let mut process = self.members[index].process.take().expect("a running member");
        process.kill().await.expect("SIGKILL to etcd");
    }

    /// Starts a member that was killed, without waiting for it.
    pub fn restart(&mut self, index: usize) {
        self.spawn(index).expect("a start of etcd");
    }

    /// Replaces the [additional flags](LocalEtcdBuilder::flags) for later starts.
    pub fn set_flags(&mut self, flags: Vec<String>) {
        self.settings.flags = flags;
    }

    /// Replaces all data with a snapshot. The cluster keeps its URLs and its ID, as after a rollback of its volumes.
    pub async fn reset(&mut self, snapshot: &Path) {
        for index in 0..self.members.len() {
            self.kill(index).await;
            std::fs::remove_dir_all(self.members[index].folder.join("data")).expect("a data directory");
        }
        self.settings.snapshot = Some((snapshot.to_owned(), vec![]));
        self.bootstrap().await.expect("a restore");
    }

    /// As [`Self::reset`], with a snapshot for each member, as after a restore of volumes that were copied at different times.
    pub async fn reset_each(&mut self, snapshots: &[&Path]) {
        for (index, snapshot) in snapshots.iter().enumerate() {
            self.kill(index).await;
            std::fs::remove_dir_all(self.data_dir(index)).expect("a data directory");
            let mut etcdutl = self.tool("etcdutl");
            etcdutl.args(["snapshot", "restore"]).arg(snapshot);
            output(etcdutl.args(self.identity(index))).await.expect("a restore");
        }
        self.settings.snapshot = None;
        self.bootstrap().await.expect("a start");
    }

    /// Sends SIGTERM to all members, and waits for them.
    ///
    /// # Errors
    /// One of them has exited by itself.
    pub async fn stop(mut self) -> Result<()> {
        for process in self.members.iter_mut().filter_map(|member| member.process.as_mut()) {
            end(process).await?;
        }
        Ok(())
    }

    /// Restores the snapshot if there is one, starts all members, and waits until each serves.
    async fn bootstrap(&mut self) -> Result<()> {
        for index in 0..self.members.len() {
            if let Some((snapshot, flags)) = &self.settings.snapshot {
                let mut etcdutl = self.tool("etcdutl");
                etcdutl.args(["snapshot", "restore"]).arg(snapshot);
                output(etcdutl.args(self.identity(index)).args(flags)).await?;
            }
            self.spawn(index)?;
        }
        let is_refusal = |error: &str| error.contains("user name is empty") || error.contains("permission denied");
        for (index, member) in self.members.iter().enumerate() {
            let serves = async || match self.connect(index).await?.get("\0", None).await {
                // With authentication on, etcd refuses the read once it has started.
                Err(error) if is_refusal(&error.to_string()) => Ok(()),
                answer => Ok(answer.map(drop)?),
            };
            let served = until("etcd to serve", secs(120), serves).await;
            served.with_context(|| last_lines(&member.folder.join("etcd.log")))?;
        }
        Ok(())
    }

    fn spawn(&mut self, index: usize) -> Result<()> {
        let (member, url) = (&self.members[index], self.url(index));
        let (program, log) = (self.settings.programs.join("etcd"), member.folder.join("etcd.log"));
        let process = spawn(&program, &log, |etcd| {
            etcd.args(self.identity(index));
            etcd.args(["--listen-client-urls", &url, "--advertise-client-urls", &url]);
            etcd.args(["--listen-peer-urls", &member.peer_url]);
            self.settings.configure(etcd);
        })?;
        self.members[index].process = Some(process);
        Ok(())
    }

    /// The flags that etcd and `etcdutl snapshot restore` have in common.
    fn identity(&self, index: usize) -> [String; 4] {
        let peers = self
            .members
            .iter()
            .map(|peer| format!("{}={}", peer.name, peer.peer_url));
        let member = &self.members[index];
        [
            format!("--name={}", member.name),
            format!("--data-dir={}", member.folder.join("data").display()),
            format!("--initial-cluster={}", peers.collect::<Vec<_>>().join(",")),
            format!("--initial-advertise-peer-urls={}", member.peer_url),
        ]
    }

    fn tool(&self, name: &str) -> Command {
        let mut command = Command::new(self.settings.programs.join(name));
        command.env_clear().kill_on_drop(true);
        command
    }

    async fn connect(&self, index: usize) -> Result<Client> {
        connect_with(&self.address(index), (self.tls.clone(), None)).await
    }
}
