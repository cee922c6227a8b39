//! Decides whether etcd restarts to load the mounted CAs. No I/O and no clock.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use muster_api::crd::tls::trust_digest;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use x509_cert::der::Decode as _;

use super::files::{Files, LOADED};
use super::{Cause, authority, find_unusable};

/// Who changes the cluster's CAs.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Rotation<'a> {
    /// The operator replaces the pods for that. Their template may have the digest of the bundle that etcd must trust.
    Operator(Option<&'a str>),
    /// Somebody else changes the Secrets.
    External,
}

/// Why etcd has to restart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reload {
    /// It started with another bundle than the pod's template names, and the operator would not replace this pod.
    MountedLate,
    /// It has never served with its CAs, and others are mounted that verify the certificates.
    Corrected,
    /// It would trust one of its CAs for longer. A CA with a new key is another CA.
    Renewed,
}

impl Reload {
    /// Whether the member is known to serve, so that it restarts in its turn.
    pub(crate) fn needs_turn(self) -> bool {
        self == Self::Renewed
    }
}

impl fmt::Display for Reload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::MountedLate => "etcd was started before the kubelet mounted the current CA certificates",
            Self::Corrected => {
                "etcd has never served with the CA certificates that it loaded, and ca.crt has changed since"
            }
            Self::Renewed => "a CA certificate was renewed",
        })
    }
}

/// Why etcd has to restart at `now` after the Unix epoch, if it has to. It never does for CAs that it could not use.
pub(crate) fn reload(files: &Files, rotation: Rotation<'_>, now: Duration) -> Option<Reload> {
    let cause = find_unusable(files, now).map(|unusable| unusable.cause);
    match (rotation, cause) {
        (_, Some(Cause::FaultyCa(..))) | (Rotation::Operator(None), _) => None,
        (Rotation::Operator(Some(digest)), _) => {
            let is_late = trust_digest(files.server.loaded.as_ref()?) != digest;
            (is_late && trust_digest(&files.server.bundle) == digest).then_some(Reload::MountedLate)
        }
        (Rotation::External, None | Some(Cause::NotLoaded)) if files.is_unproven => {
            has_changed(files).then_some(Reload::Corrected)
        }
        (Rotation::External, None) => is_renewed(files, now).then_some(Reload::Renewed),
        // The others would refuse the restarted member, whose open connections still work.
        (Rotation::External, Some(_)) => None,
    }
}

fn has_changed(files: &Files) -> bool {
    let mut certificates = LOADED.into_iter().map(|certificate| files.of(certificate));
    certificates.any(|files| files.loaded.as_ref().is_some_and(|loaded| *loaded != files.bundle))
}

fn is_renewed(files: &Files, now: Duration) -> bool {
    for files in LOADED.map(|certificate| files.of(certificate)) {
        let mounted = expiries(&files.bundle, now);
        for (ca, loaded_until) in expiries(files.loaded.as_deref().unwrap_or_default(), now) {
            if mounted.get(&ca).is_some_and(|until| *until > loaded_until) {
                return true;
            }
        }
    }
    false
}

/// The last expiry of each CA that is valid `now` in a PEM bundle, by its name and public key.
fn expiries(bundle: &[u8], now: Duration) -> BTreeMap<(String, Vec<u8>), Duration> {
    let mut found = BTreeMap::new();
    for ca in CertificateDer::pem_slice_iter(bundle).flatten() {
        let Ok(ca) = x509_cert::Certificate::from_der(&ca) else {
            continue;
        };
        let content = ca.tbs_certificate();
        let ends = content.validity().not_after.to_unix_duration();
        if now < ends && authority::fault(content, now).is_none() {
            let key = content
                .subject_public_key_info()
                .subject_public_key
                .raw_bytes()
                .to_vec();
            let last = found.entry((content.subject().to_string(), key)).or_insert(ends);
            *last = ends.max(*last);
        }
    }
    found
}
