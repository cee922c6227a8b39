//! Verifies a new snapshot: starts etcd from it in a scratch folder, and compares the data with the source member's.
//!
//! Verification uses the bytes that the member sent, because reading an encrypted snapshot back needs the private key.

use std::fs::File;
use std::io::{self, Write as _};
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use etcd_client::{Certificate, Identity, TlsOptions};
use muster_api::Reason;
use muster_api::protocol::environment::{is_etcd_flag, is_proxy, is_tool_flag};
use muster_api::protocol::image::{self, ETCDUTL, GUIDE, PROGRAMS};
use muster_compare::{Hashes, Pause};
use muster_etcd::Connector;
use muster_membership::comparison::Likeness;
use rcgen::{CertificateParams, DnType, KeyPair};
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::{Child, Command};

use super::dialer::Dialer;
use crate::error::BackupError;
use crate::etcd::{self, LiveMember};

/// Interval between checks whether etcd is serving.
const PAUSE: Duration = Duration::from_millis(200);
/// The user that etcd always has while authentication is enabled, with the role of the same name.
const ROOT: &str = "root";
const HOST: &str = "127.0.0.1";

/// A scratch folder with the part of the snapshot that has arrived.
pub(crate) struct Trial {
    scratch: TempDir,
    snapshot: File,
    /// The snapshot's minimum revision.
    revision: i64,
}

impl Trial {
    /// Prepares to verify, in `folder`, a snapshot that has at least `revision`.
    ///
    /// # Errors
    /// The folder cannot be written, or the image lacks a program.
    pub(crate) fn new(folder: &Path, revision: i64) -> Result<Self, BackupError> {
        if let Some(name) = [ETCDUTL, "etcd"].into_iter().find(|name| find(name).is_none()) {
            return Err(BackupError::setting(format!(
                "cannot verify a snapshot, so none was taken: the etcd image has no {name}. Set the EtcdCluster's \
                 spec.image to an image with it ({GUIDE}), or turn off verify"
            )));
        }
        let scratch = tempfile::tempdir_in(folder).map_err(unwritten)?;
        Ok(Self {
            snapshot: File::create(scratch.path().join("snapshot.db")).map_err(unwritten)?,
            scratch,
            revision,
        })
    }

    /// Appends a part of the snapshot.
    ///
    /// # Errors
    /// The write failed.
    pub(crate) fn add(&mut self, part: &[u8]) -> Result<(), BackupError> {
        self.snapshot.write_all(part).map_err(unwritten)
    }

    /// Starts etcd from the snapshot, and compares its data with the source member's. Loading a large snapshot can take
    /// any time, so only the Job's deadline limits it. Returns whether the data could be compared.
    ///
    /// # Errors
    /// etcd does not start, or its data differs.
    pub(crate) async fn run(self, source: &LiveMember) -> Result<bool, BackupError> {
        let dropped = unwanted_variables().join(", ");
        if !dropped.is_empty() {
            tracing::info!("not passing these environment variables to etcd and etcdutl: {dropped}");
        }
        let (snapshot, data) = (self.path("snapshot.db"), self.path("data"));
        let status = etcdutl(&["status", &snapshot, "--write-out=json"]).await?;
        let status: Value = serde_json::from_slice(&status).unwrap_or_default();
        // etcdutl finds no revision in an empty database, where etcd starts at 1.
        match status["revision"].as_i64().map(|revision| revision.max(1)) {
            Some(revision) if revision >= self.revision => {}
            other => {
                let (found, wanted) = (other.unwrap_or_default(), self.revision);
                return Err(failed(&format!(
                    "it has revision {found}, but {} had {wanted}",
                    source.url
                )));
            }
        }
        etcdutl(&["restore", &snapshot, "--data-dir", &data]).await?;
        // Free the space for etcd.
        std::fs::remove_file(&snapshot).map_err(unwritten)?;
        let url = free_address().map_err(|error| failed(&format!("no free port for etcd: {error}")))?;
        let tls = self.certify_root()?;
        let mut etcd = self.start(&data, &url)?;
        let tried = self.serving(&mut etcd, &url, tls).await?;
        let hashes = Hashes::at(tried.own_revision().await?);
        match hashes.compare(&tried, source, Pause::Brief).await {
            Ok(Likeness::SameHash) => {
                tracing::info!("snapshot verified: etcd started, and its data matches {}", source.url);
                Ok(true)
            }
            Ok(_) => Err(failed(&format!("its data differs from {}", source.url))),
            Err(why) => {
                tracing::warn!("snapshot not verified: etcd started, but its data was not compared: {why}");
                Ok(false)
            }
        }
    }

    /// Writes a self-signed certificate that etcd serves with and trusts. It authenticates this process as `root`,
    /// because no other user can read all the data of a snapshot with authentication enabled.
    fn certify_root(&self) -> Result<TlsOptions, BackupError> {
        let sign = || {
            let (mut params, key) = (CertificateParams::new([HOST.to_owned()])?, KeyPair::generate()?);
            params.distinguished_name.push(DnType::CommonName, ROOT);
            Ok::<_, rcgen::Error>((params.self_signed(&key)?.pem(), key.serialize_pem()))
        };
        let (certificate, key) = sign().map_err(|error| failed(&format!("no certificate for etcd: {error}")))?;
        for (name, text) in [("tls.crt", &certificate), ("tls.key", &key)] {
            std::fs::write(self.path(name), text).map_err(unwritten)?;
        }
        let tls = TlsOptions::new().ca_certificate(Certificate::from_pem(&certificate));
        Ok(tls.identity(Identity::from_pem(certificate, key)))
    }

    fn path(&self, name: &str) -> String {
        self.scratch.path().join(name).display().to_string()
    }

    fn start(&self, data: &str, url: &str) -> Result<Child, BackupError> {
        let log = File::create(self.path("log")).map_err(unwritten)?;
        let mut command = program("etcd");
        command.arg(format!("--data-dir={data}"));
        command.args([
            format!("--listen-client-urls={url}"),
            format!("--advertise-client-urls={url}"),
            format!("--cert-file={}", self.path("tls.crt")),
            format!("--key-file={}", self.path("tls.key")),
            format!("--trusted-ca-file={}", self.path("tls.crt")),
        ]);
        command.args([
            "--listen-peer-urls=http://127.0.0.1:0",
            "--client-cert-auth",
            "--unsafe-no-fsync",
            "--log-level=warn",
        ]);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        command.spawn().map_err(|error| missing("etcd", &error))
    }

    /// Waits until etcd serves at this URL.
    ///
    /// # Errors
    /// etcd exited first.
    async fn serving(&self, etcd: &mut Child, url: &str, tls: TlsOptions) -> Result<LiveMember, BackupError> {
        let connector = Connector::new(Arc::new(Dialer(Some(tls))), None);
        loop {
            if let Ok(member) = etcd::ask(url, &connector).await {
                return Ok(member);
            }
            if let Ok(Some(status)) = etcd.try_wait() {
                let text = std::fs::read(self.path("log")).unwrap_or_default();
                return Err(failed(&format!("etcd exited ({status}): {}", last_line(&text))));
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// Runs `etcdutl snapshot`, and returns its standard output.
async fn etcdutl(arguments: &[&str]) -> Result<Vec<u8>, BackupError> {
    let mut command = program("etcdutl");
    let output = command
        .arg("snapshot")
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .await;
    let output = output.map_err(|error| missing("etcdutl", &error))?;
    if output.status.success() {
        Ok(output.stdout)
    } else {
        Err(failed(&format!("etcdutl rejected it: {}", last_line(&output.stderr))))
    }
}

fn find(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_executable = |file: &PathBuf| file.metadata().is_ok_and(|it| it.is_file() && it.mode() & 0o111 != 0);
    image::candidates(name, Some(Path::new(PROGRAMS)), &path).find(is_executable)
}

/// A command for a program of etcd's image. The child is killed on drop.
fn program(name: &str) -> Command {
    let mut command = Command::new(find(name).unwrap_or_else(|| name.into()));
    command.kill_on_drop(true);
    for variable in unwanted_variables() {
        command.env_remove(variable);
    }
    command
}

/// The names of the variables from which etcd would take settings. A proxy is meant for the store.
fn unwanted_variables() -> Vec<String> {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    names
        .filter(|name| is_etcd_flag(name) || is_tool_flag(name) || is_proxy(name))
        .collect()
}

/// The last line of a program's output, which has its error.
fn last_line(text: &[u8]) -> String {
    let text = String::from_utf8_lossy(text);
    text.trim().lines().next_back().unwrap_or_default().to_owned()
}

/// A URL on this host with a free port.
fn free_address() -> io::Result<String> {
    let listener = TcpListener::bind((HOST, 0))?;
    Ok(format!("https://{}", listener.local_addr()?))
}

fn missing(program: &str, error: &io::Error) -> BackupError {
    BackupError::setting(format!("cannot run {program} to verify the snapshot: {error}"))
}

fn unwritten(error: io::Error) -> BackupError {
    BackupError::setting(format!(
        "cannot write to the verification directory: {error}. It needs free space of up to 3 times the database size"
    ))
}

fn failed(why: &str) -> BackupError {
    BackupError::new(
        Reason::SnapshotFailed,
        format!("the snapshot failed verification and was discarded: {why}"),
    )
}
