//! Reads the files by which a pod's certificates are judged.

use std::fs;
use std::path::Path;

use muster_api::protocol::names::Certificate;

use crate::pod::certificates::Certificates;

/// The certificates whose `ca.crt` etcd loads when it starts. The agents read theirs for each connection.
pub(crate) const LOADED: [Certificate; 2] = [Certificate::Server, Certificate::Peer];

/// A file in the pod's run directory, which exists from etcd's start until it has served with the CAs that it has loaded.
pub(crate) const UNPROVEN: &str = "loaded-cas-unproven";

/// The file in the pod's run directory with a certificate's `ca.crt` as it was when etcd last started.
pub(crate) fn loaded_file(certificate: Certificate) -> String {
    format!("loaded-{}-ca.crt", certificate.folder())
}

/// The PEM files of one certificate. A mounted file that cannot be read is empty.
#[derive(Debug, Clone, Default)]
pub(crate) struct CertificateFiles {
    /// `tls.crt`.
    pub(crate) chain: Vec<u8>,
    /// `ca.crt`.
    pub(crate) bundle: Vec<u8>,
    /// `ca.crt` as the running etcd has loaded it, if that is known.
    pub(crate) loaded: Option<Vec<u8>>,
}

/// The files of all mounted certificates, at one moment.
#[derive(Debug, Clone, Default)]
pub(crate) struct Files {
    pub(crate) server: CertificateFiles,
    pub(crate) peer: CertificateFiles,
    pub(crate) agent: CertificateFiles,
    /// Whether the running etcd has not been seen to serve since its start.
    pub(crate) is_unproven: bool,
}

impl Files {
    /// Reads the files. `run_dir` is the pod's run directory if etcd is running.
    pub(crate) fn read(certificates: &Certificates, run_dir: Option<&Path>) -> Self {
        let read = |certificate| CertificateFiles {
            chain: fs::read(certificates.path(certificate, "tls.crt")).unwrap_or_default(),
            bundle: fs::read(certificates.path(certificate, "ca.crt")).unwrap_or_default(),
            loaded: run_dir.and_then(|dir| fs::read(dir.join(loaded_file(certificate))).ok()),
        };
        Self {
            server: read(Certificate::Server),
            peer: read(Certificate::Peer),
            agent: read(Certificate::Agent),
            is_unproven: run_dir.is_some_and(|dir| dir.join(UNPROVEN).exists()),
        }
    }

    pub(super) fn of(&self, certificate: Certificate) -> &CertificateFiles {
        match certificate {
            Certificate::Server => &self.server,
            Certificate::Peer => &self.peer,
            _ => &self.agent,
        }
    }
}
