//! Verifies the mounted certificates against a set of CAs.
//!
//! etcd reads its certificates for each handshake, but its CAs only when it starts. So a certificate of a new CA locks out every new
//! connection, while the open ones keep the cluster running.

mod authority;
pub(crate) mod files;
pub(crate) mod misfit;
pub(crate) mod reload;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use muster_api::protocol::names::Certificate;
use muster_http::algorithms;
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{CertificateError, RootCertStore};
use x509_cert::der::Decode as _;

use self::files::{Files, LOADED};

/// Each certificate that is shown, and the one whose `ca.crt` verifies it: at etcd's client port, at both ends of a peer connection, and
/// in the agents.
const HANDSHAKES: [(Certificate, Certificate); 4] = [
    (Certificate::Agent, Certificate::Server),
    (Certificate::Agent, Certificate::Peer),
    (Certificate::Peer, Certificate::Peer),
    (Certificate::Server, Certificate::Agent),
];

const DAMAGED: &str = "is damaged, as when a line is lost or indented, or two files are joined without a newline";

/// A mounted certificate that does not verify.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Unusable {
    certificate: Certificate,
    /// The name of the CA that signed it. Empty if the certificate cannot be parsed.
    issuer: String,
    pub(crate) cause: Cause,
}

/// Why a certificate does not verify.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Cause {
    /// It verifies against the mounted CAs, but not against those with which etcd started.
    NotLoaded,
    /// No valid CA in the mounted `ca.crt` of this certificate has signed it.
    NoCa(Certificate),
    /// etcd would reject the mounted `ca.crt` of this certificate, because of what this clause says about a certificate in it.
    FaultyCa(Certificate, &'static str),
    /// It is faulty itself, as this clause says.
    Faulty(String),
    /// It does not fit its key or the pod, as this completes "the Secret has …".
    Misfit(String),
}

impl fmt::Display for Unusable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fails = format!(
            "new connections fail, because the {} certificate",
            self.certificate.folder()
        );
        if !self.issuer.is_empty() {
            fails = format!("{fails} from the CA {}", self.issuer);
        }
        match &self.cause {
            Cause::NotLoaded => write!(
                f,
                "{fails} does not verify against the CAs with which etcd started: that CA is new, has a new key, or has expired and been \
                 renewed"
            ),
            Cause::FaultyCa(verifier, fault) => write!(
                f,
                "etcd cannot use the {} certificate's ca.crt, because a CA in it {fault}; correct ca.crt in all Secrets, and restart no \
                 pod, because etcd keeps the CAs with which it started",
                verifier.folder()
            ),
            Cause::NoCa(verifier) => write!(
                f,
                "{fails} does not verify against the {} certificate's ca.crt; one CA must sign all three certificates (server, peer and agent), \
                 so issue them all again if the CA has changed or expired, and do not take them directly from a SelfSigned issuer",
                verifier.folder()
            ),
            Cause::Faulty(fault) => write!(f, "{fails} {fault}; issue it again"),
            Cause::Misfit(fault) => write!(
                f,
                "the {} Secret has {fault}; issue it again (docs/guides/etcd-chart.md#bring-your-certificates)",
                self.certificate.folder()
            ),
        }
    }
}

/// The first certificate that does not verify. The mounted CAs go first, because a restart helps only once they fit.
pub(crate) fn find_unusable(files: &Files, now: Duration) -> Option<Unusable> {
    let against = |shown, verifier, bundle: &[u8]| verify(shown, &files.of(shown).chain, verifier, bundle, now).err();
    let against_mounted = |(shown, verifier)| against(shown, verifier, &files.of(verifier).bundle);
    let against_loaded = |(shown, verifier)| {
        let unusable = against(shown, verifier, files.of(verifier).loaded.as_ref()?)?;
        Some(Unusable {
            cause: Cause::NotLoaded,
            ..unusable
        })
    };
    let mounted = HANDSHAKES.into_iter().find_map(against_mounted);
    let mut of_etcd = HANDSHAKES.into_iter().filter(|(_, verifier)| LOADED.contains(verifier));
    mounted.or_else(|| of_etcd.find_map(against_loaded))
}

/// Verifies the PEM `chain` of the certificate `shown` against the `bundle` of `verifier`, at `now` after the Unix epoch.
fn verify(
    shown: Certificate,
    chain: &[u8],
    verifier: Certificate,
    bundle: &[u8],
    now: Duration,
) -> Result<(), Unusable> {
    let chain: Vec<_> = CertificateDer::pem_slice_iter(chain).flatten().collect();
    let parsed = chain
        .first()
        .and_then(|leaf| x509_cert::Certificate::from_der(leaf).ok());
    let unusable = |cause| Unusable {
        certificate: shown,
        issuer: parsed
            .iter()
            .map(|leaf| leaf.tbs_certificate().issuer().to_string())
            .collect(),
        cause,
    };
    let Some((leaf, intermediates)) = chain.split_first() else {
        return Err(unusable(Cause::Faulty("is missing from tls.crt".into())));
    };
    if is_damaged(bundle) {
        return Err(unusable(Cause::FaultyCa(verifier, DAMAGED)));
    }
    if LOADED.contains(&verifier)
        && let Some(fault) = loading_fault(bundle)
    {
        return Err(unusable(Cause::FaultyCa(verifier, fault)));
    }
    let cas = judged_cas(bundle, shown, &chain, now);
    let sound = cas
        .iter()
        .filter(|(_, fault)| fault.is_none())
        .map(|(ca, _)| ca.clone());
    let sound = Vec::from_iter(sound);
    let verified = handshake(shown, leaf, intermediates, sound.clone(), now);
    // A chain that verifies can still have a leaf whose key is useless in a handshake.
    let doubtful = if verified.is_ok() { &chain[..1] } else { &chain };
    if let Some(fault) = algorithms::find_unsupported(doubtful, &sound) {
        return Err(unusable(Cause::Faulty(fault)));
    }
    let fault = match verified {
        Ok(()) => return Ok(()),
        Err(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
            let has_signed =
                |ca: &CertificateDer<'_>| handshake(shown, leaf, intermediates, vec![ca.clone()], now).is_ok();
            let fault = cas.iter().find_map(|(ca, fault)| fault.filter(|_| has_signed(ca)));
            let cause = fault.map_or(Cause::NoCa(verifier), |fault| Cause::FaultyCa(verifier, fault));
            return Err(unusable(cause));
        }
        // The text of these errors has the present time, so the message would keep changing.
        Err(CertificateError::Expired | CertificateError::ExpiredContext { .. }) => "has expired".to_owned(),
        Err(CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. }) => {
            "is not valid yet by this node's clock".to_owned()
        }
        Err(other) => format!("is invalid ({other})"),
    };
    Err(unusable(Cause::Faulty(fault)))
}

/// Verifies a chain as the other side of a handshake does, apart from the names.
fn handshake(
    shown: Certificate,
    leaf: &CertificateDer<'_>,
    intermediates: &[CertificateDer<'_>],
    trusted: Vec<CertificateDer<'_>>,
    now: Duration,
) -> Result<(), CertificateError> {
    let mut cas = RootCertStore::empty();
    cas.add_parsable_certificates(trusted);
    let provider = muster_http::crypto::provider();
    let now = UnixTime::since_unix_epoch(now);
    let verified = if shown == Certificate::Agent {
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(cas), provider).build();
        // It refuses only an empty set of CAs.
        let verifier = verifier.map_err(|_| CertificateError::UnknownIssuer)?;
        verifier.verify_client_cert(leaf, intermediates, now).map(drop)
    } else {
        let algorithms = provider.signature_verification_algorithms.all;
        ParsedCertificate::try_from(leaf)
            .and_then(|leaf| verify_server_cert_signed_by_trust_anchor(&leaf, &cas, intermediates, now, algorithms))
    };
    verified.map_err(|error| match error {
        rustls::Error::InvalidCertificate(error) => error,
        _ => CertificateError::BadEncoding,
    })
}

/// Whether something in a PEM bundle looks like a certificate, and is none. Go skips such a block or fails on it, and not where rustls
/// does.
fn is_damaged(bundle: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bundle);
    let lines = text.lines().map(str::trim_end).filter(|line| !line.starts_with('#'));
    let markers =
        Vec::from_iter(lines.filter(|line| line.contains("BEGIN CERTIFICATE") || line.contains("END CERTIFICATE")));
    let blocks = CertificateDer::pem_slice_iter(bundle).flatten();
    let (certificates, _) = RootCertStore::empty().add_parsable_certificates(blocks);
    markers != ["-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"].repeat(certificates)
}

/// What keeps etcd from starting with a PEM bundle. It parses every block as a certificate (`NewCertPool` in its `tlsutil.go`).
fn loading_fault(bundle: &[u8]) -> Option<&'static str> {
    let text = String::from_utf8_lossy(bundle);
    let mut labels = text.lines().filter_map(|line| line.strip_prefix("-----BEGIN "));
    if labels.any(|label| !label.starts_with("CERTIFICATE-")) {
        return Some("is not a plain certificate, but another PEM block such as a key");
    }
    let mut cas = CertificateDer::pem_slice_iter(bundle).flatten();
    cas.find_map(|ca| authority::parse_fault(x509_cert::Certificate::from_der(&ca).ok()?.tbs_certificate()))
}

/// The CAs of a PEM bundle that have not expired, each with the fault for which Go would refuse it for the `chain` of `shown`.
fn judged_cas(
    bundle: &[u8],
    shown: Certificate,
    chain: &[CertificateDer<'_>],
    now: Duration,
) -> Vec<(CertificateDer<'static>, Option<&'static str>)> {
    let parsed = |der: &CertificateDer<'_>| x509_cert::Certificate::from_der(der).ok();
    let issuers = Vec::from_iter(
        chain
            .iter()
            .filter_map(parsed)
            .map(|it| it.tbs_certificate().issuer().clone()),
    );
    let mut cas = Vec::new();
    for der in CertificateDer::pem_slice_iter(bundle).flatten() {
        let ca = parsed(&der);
        let fault = match ca.as_ref().map(x509_cert::Certificate::tbs_certificate) {
            Some(ca) if ca.validity().not_after.to_unix_duration() < now => continue,
            // A certificate that is trusted itself needs no CA.
            Some(ca) if chain.first() != Some(&der) => {
                let intermediates = issuers.iter().position(|issuer| issuer == ca.subject());
                authority::fault(ca, now).or(authority::chain_fault(ca, shown, intermediates.unwrap_or(0)))
            }
            _ => None,
        };
        cas.push((der, fault));
    }
    cas
}

#[cfg(test)]
mod tests;
