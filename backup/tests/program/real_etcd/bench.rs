//! A cluster under load, its archiver, and a store.

use std::fs::File;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use muster_api::catalog::Catalog;
use muster_api::protocol::backup_result::BackupResult;
use muster_api::protocol::restore_point::RestorePoint;
use muster_test_support::http;
use muster_test_support::local_etcd::LocalEtcd;
use muster_test_support::process::Port;
use muster_test_support::wait::{secs, until};
use tokio::net::TcpStream;
use tokio::process::Child;

use super::members::start_etcd;
use super::sample::Sample;
use super::workload::Workload;
use crate::bucket::Bucket;
use crate::encryption::key;
use crate::world::{CLUSTER, World};

/// A running `muster-backup archive`.
pub(crate) struct Archiver {
    pub(crate) process: Child,
    port: Port,
}

/// The status code and the body of an HTTP request.
pub(super) async fn get(address: &str, path: &str) -> Result<(u16, String)> {
    let response = http::get(TcpStream::connect(address).await?, path).await?;
    Ok((response.status, response.body))
}

impl Archiver {
    /// Starts an archiver. All archivers of a world write to one log.
    pub(crate) fn start(world: &World, endpoints: &str, flags: &[&str]) -> Self {
        let port = Port::reserve().unwrap();
        let mut command = world.command(&["archive", "--cluster", CLUSTER, "--endpoints", endpoints]);
        command.args(["--listen", &port.address.to_string()]).args(flags);
        let log = File::options()
            .create(true)
            .append(true)
            .open(world.path("archiver.log"));
        let process = command.stderr(log.unwrap()).spawn().unwrap();
        Self { process, port }
    }

    pub(crate) async fn get(&self, path: &str) -> Result<(u16, String)> {
        get(&self.port.address.to_string(), path).await
    }

    /// Runs the readiness probe, and returns its output if it fails.
    pub(crate) async fn probe(&self) -> Result<(), String> {
        let mut probe = tokio::process::Command::new(env!("CARGO_BIN_EXE_muster-backup"));
        let output = probe
            .args(["probe", &self.port.address.to_string()])
            .output()
            .await
            .unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        output.status.success().then_some(()).ok_or(text)
    }

    /// The metric `muster_archive_NAME`.
    pub(crate) async fn metric(&self, name: &str) -> Result<f64> {
        let (text, name) = (self.get("/metrics").await?.1, format!("muster_archive_{name} "));
        let value = text.lines().find_map(|line| line.strip_prefix(&name));
        Ok(value.context("no such metric")?.parse()?)
    }

    /// Waits until the store has this revision, and returns the last one that it has.
    pub(crate) async fn reach(&self, revision: i64) -> i64 {
        let stored = async || -> Result<i64> {
            let stored = self.metric("revision").await? as i64;
            ensure!(stored >= revision, "revision {stored}");
            Ok(stored)
        };
        let what = format!("the archiver to store revision {revision}");
        until(&what, secs(90), stored).await.unwrap()
    }
}

pub(super) struct Bench {
    pub(super) members: LocalEtcd,
    pub(super) workload: Workload,
    pub(super) bucket: Bucket,
    pub(super) world: World,
    recipient: Option<String>,
}

impl Bench {
    pub(super) async fn start(size: usize, seed: u64, encrypted: bool) -> Self {
        let (members, bucket) = (start_etcd(size).await, Bucket::start(&[]).await);
        let world = bucket.world();
        std::fs::create_dir(world.path("scratch")).unwrap();
        let recipient = encrypted.then(key).map(|(secret, public)| {
            world.set("age-identity", &secret);
            public
        });
        Self {
            workload: Workload::new(seed, &members, size).await,
            members,
            bucket,
            world,
            recipient,
        }
    }

    /// Starts an archiver. A failed test prints its log.
    pub(super) fn archiver(&self) -> Archiver {
        let mut flags = vec!["--interval=1s", "--marker-interval=1s", "--check-interval=1s"];
        flags.extend(self.flags());
        Archiver::start(&self.world, &self.members.endpoints(), &flags)
    }

    fn flags(&self) -> Vec<&str> {
        let recipient = self.recipient.iter().flat_map(|recipient| ["--recipient", recipient]);
        recipient.chain(["--schedule=nightly", "--instance=1"]).collect()
    }

    /// Takes one of the schedule's snapshots, and returns its key.
    pub(super) async fn save(&self) -> String {
        self.world.save(&self.members.endpoints(), &self.flags()).await.key
    }

    /// Waits until the archiver has stored all that etcd has, and returns that revision.
    pub(super) async fn settle(&self, archiver: &Archiver) -> i64 {
        let revision = self.members.revision().await;
        archiver.reach(revision).await;
        revision
    }

    pub(super) async fn catalog(&self) -> Catalog {
        let listed = self.world.run(&["list", "--output=json", CLUSTER]).await;
        serde_json::from_str(&listed.unwrap()).unwrap()
    }

    pub(super) async fn resolve(&self, target: &str, more: &[&str]) -> RestorePoint {
        let arguments = [&["resolve", "--latest-of", CLUSTER, "--until", target], more].concat();
        let printed = self.world.run(&arguments).await.unwrap();
        let BackupResult::ResolvedPoint(point) = self.world.result() else {
            panic!("{:?}", self.world.result());
        };
        assert_eq!(printed.trim(), point.pinned().to_string());
        point
    }

    /// Runs `fetch --until`, and returns the file or the log. It must leave no scratch file, and after a failure no output.
    pub(super) async fn fetch(&self, target: &str, more: &[&str]) -> Result<PathBuf, String> {
        let (file, scratch) = (self.world.path("fetched.db"), self.world.path("scratch"));
        _ = std::fs::remove_file(&file);
        let paths = ["--scratch", scratch.to_str().unwrap(), file.to_str().unwrap()];
        let arguments = [&["fetch", "--latest-of", CLUSTER, "--until", target], more, &paths].concat();
        let fetched = self.world.run(&arguments).await;
        assert_eq!(std::fs::read_dir(scratch).unwrap().count(), 0);
        assert_eq!(file.exists(), fetched.is_ok(), "{fetched:?}");
        fetched.map(|_| file)
    }

    /// Asserts that `fetch --until` fails for this reason, and returns the message.
    pub(super) async fn refused(&self, target: &str, reason: Reason) -> String {
        let log = self.fetch(target, &[]).await.expect_err(target);
        let line = log.lines().next_back().unwrap();
        assert!(line.ends_with(&format!("reason={reason}")), "{target}: {log}");
        line.to_owned()
    }

    /// Asserts that a target gives the data of a sample.
    pub(super) async fn assert_restores(&self, target: &str, sample: &Sample) {
        let file = self
            .fetch(target, &[])
            .await
            .unwrap_or_else(|log| panic!("{target}: {log}"));
        sample.assert_restored(&file, &self.workload.leases).await;
    }
}

impl Drop for Bench {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = std::fs::read_to_string(self.world.path("archiver.log"));
            eprintln!("the archivers' log:\n{}", log.unwrap_or_default());
        }
    }
}
