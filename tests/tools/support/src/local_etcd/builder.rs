//! The settings of a [`LocalEtcd`].

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use etcd_client::{Certificate, Identity, TlsOptions};
use tokio::process::Command;

use super::{LocalEtcd, Member};
use crate::process::{Port, output};

/// The files in a folder of certificates.
const TLS_FILES: [&str; 3] = ["ca.crt", "tls.crt", "tls.key"];

/// The settings of a cluster. Members never call fsync, and otherwise have etcd's defaults.
#[derive(Debug, Default)]
#[must_use]
pub struct LocalEtcdBuilder {
    pub(super) programs: PathBuf,
    pub(super) flags: Vec<String>,
    /// The file, and additional flags for `etcdutl`.
    pub(super) snapshot: Option<(PathBuf, Vec<String>)>,
    size: usize,
    pods: Option<Vec<(PathBuf, String)>>,
    certificates: Option<PathBuf>,
    authentication: bool,
    variables: Vec<(String, String)>,
}

impl LocalEtcdBuilder {
    pub(super) fn new(programs: PathBuf) -> Self {
        Self {
            programs,
            size: 1,
            ..Self::default()
        }
    }

    /// The number of members, each with free ports on 127.0.0.1.
    pub fn members(self, size: usize) -> Self {
        Self { size, ..self }
    }

    /// Members that stand in for pods. Each has a folder, which gives it its name and receives `etcd.log`, and a loopback
    /// address of its own, on which it uses etcd's standard ports.
    pub fn pods(self, pods: Vec<(PathBuf, String)>) -> Self {
        Self {
            size: pods.len(),
            pods: Some(pods),
            ..self
        }
    }

    /// Requires mutual TLS. Members and this fixture's clients use `ca.crt`, `tls.crt` and `tls.key` in `folder`.
    pub fn tls(mut self, folder: impl Into<PathBuf>) -> Self {
        self.certificates = Some(folder.into());
        self
    }

    /// Enables authentication. The only user is root, without a password: log in with a certificate of that common name.
    pub fn authentication(mut self) -> Self {
        self.authentication = true;
        self
    }

    /// Starts from a snapshot, which `etcdutl snapshot restore` checks and restores with these additional flags.
    pub fn snapshot(mut self, file: &Path, flags: &[&str]) -> Self {
        self.snapshot = Some((file.to_owned(), flags.iter().map(ToString::to_string).collect()));
        self
    }

    /// Additional flags for etcd. They come last, and so override the fixture's.
    pub fn flags(mut self, flags: impl IntoIterator<Item: Into<String>>) -> Self {
        self.flags.extend(flags.into_iter().map(Into::into));
        self
    }

    /// Sets the heartbeat interval, and an election timeout of ten heartbeats.
    pub fn heartbeat(self, milliseconds: u32) -> Self {
        self.flags([
            format!("--heartbeat-interval={milliseconds}"),
            format!("--election-timeout={}", 10 * milliseconds),
        ])
    }

    /// Adds a variable to etcd's environment, which is otherwise empty.
    pub fn variable(mut self, name: &str, value: &str) -> Self {
        self.variables.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Starts the members, and waits until each serves.
    ///
    /// # Errors
    /// A program or a file is missing, the snapshot is refused, or a member does not serve within two minutes.
    pub async fn start(self) -> Result<LocalEtcd> {
        let (temporary, mut ports) = (tempfile::tempdir()?, vec![]);
        let mut reserve = || {
            let port = Port::reserve()?;
            let address = port.address.to_string();
            ports.push(port);
            anyhow::Ok(address)
        };
        let mut members = vec![];
        for index in 0..self.size {
            let (folder, address, peer) = match self.pods.as_ref().map(|pods| &pods[index]) {
                Some((folder, host)) => (folder.clone(), format!("{host}:2379"), format!("{host}:2380")),
                None => (temporary.path().join(format!("m{index}")), reserve()?, reserve()?),
            };
            fs::create_dir_all(&folder)?;
            members.push(Member {
                name: folder.file_name().unwrap_or_default().display().to_string(),
                address,
                peer_url: format!("{}://{peer}", self.scheme()),
                folder,
                process: None,
            });
        }
        let mut etcd = LocalEtcd {
            members,
            tls: self.certificates.as_deref().map(client_tls).transpose()?,
            settings: self,
            _ports: ports,
            _folder: temporary,
        };
        etcd.bootstrap().await?;
        if etcd.settings.authentication {
            for line in [
                "user add root --no-password",
                "user grant-role root root",
                "auth enable",
            ] {
                output(&mut etcd.etcdctl(line)).await?;
            }
        }
        Ok(etcd)
    }

    pub(super) fn scheme(&self) -> &str {
        if self.certificates.is_some() { "https" } else { "http" }
    }

    /// The flags with these names for the CA, the certificate and the key. There are none without TLS.
    pub(super) fn tls_flags(&self, names: [&str; 3]) -> Vec<String> {
        let flag = |(name, file)| Some(format!("--{name}={}", self.certificates.as_ref()?.join(file).display()));
        names.into_iter().zip(TLS_FILES).filter_map(flag).collect()
    }

    /// Adds what is the same for all members.
    pub(super) fn configure(&self, etcd: &mut Command) {
        if self.certificates.is_some() {
            etcd.args(["--client-cert-auth", "--peer-client-cert-auth"]);
            etcd.args(self.tls_flags(["trusted-ca-file", "cert-file", "key-file"]));
            etcd.args(self.tls_flags(["peer-trusted-ca-file", "peer-cert-file", "peer-key-file"]));
        }
        etcd.arg("--unsafe-no-fsync").args(&self.flags);
        etcd.env_clear().envs(self.variables.clone());
    }
}

fn client_tls(folder: &Path) -> Result<TlsOptions> {
    let [authority, certificate, key] = TLS_FILES.map(|file| fs::read(folder.join(file)));
    let options = TlsOptions::new().ca_certificate(Certificate::from_pem(authority?));
    Ok(options.identity(Identity::from_pem(certificate?, key?)))
}
