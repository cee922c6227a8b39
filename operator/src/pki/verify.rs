//! Parses certificates, and verifies their keys, names and chains.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::digest;
use muster_api::protocol::names::Certificate;
use muster_http::subject::{Holder, Misfit, Required};
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;
use x509_cert::der::Decode;

use super::external::MOST_TRUSTED;
use super::issue::{self, BACKDATED};
use super::request::Subject;
use super::rotation::{Authority, CaId, Leaf, Validity, later};

/// The maximum number of PEM blocks parsed from one text: enough for the CA bundles of all of a cluster's Secrets.
const MOST_PARTS: usize = Certificate::ALL.len() * MOST_TRUSTED + 1;
/// The maximum length of a chain: the leaf and its intermediates.
const LONGEST_CHAIN: usize = 4;
const PEM_BEGIN: &str = "-----BEGIN CERTIFICATE-----";
const PEM_END: &str = "-----END CERTIFICATE-----";

/// A CA certificate.
#[derive(Debug, Clone)]
pub(super) struct TrustedCa {
    pub(super) id: CaId,
    /// The certificate in PEM, with a trailing newline.
    pub(super) text: String,
    certificate: CertificateDer<'static>,
}

impl TrustedCa {
    /// Whether the CA is its own issuer.
    pub(super) fn is_root(&self) -> bool {
        x509_cert::Certificate::from_der(&self.certificate)
            .is_ok_and(|parsed| parsed.tbs_certificate().issuer() == parsed.tbs_certificate().subject())
    }
}

/// Parses the distinct CAs in a PEM bundle, skipping invalid entries. A rotation needs only 2, and a huge bundle could
/// keep the operator busy. So parsing stops at one more than [`MOST_TRUSTED`], which lets the caller report the excess.
pub(super) fn authorities(text: &str) -> Vec<TrustedCa> {
    let mut found: Vec<TrustedCa> = Vec::new();
    for part in text.split_inclusive(PEM_END).take(MOST_PARTS) {
        // Drop any text before the certificate: it may be a private key, which must not be copied into a bundle.
        let part = part.rfind(PEM_BEGIN).map_or("", |begin| &part[begin..]);
        let Ok(certificate) = CertificateDer::from_pem_slice(part.as_bytes()) else {
            continue;
        };
        let trusted = TrustedCa {
            id: id(&certificate),
            text: format!("{}\n", part.trim()),
            certificate,
        };
        if roots(&trusted).is_some() && !found.iter().any(|known| known.id == trusted.id) {
            found.push(trusted);
        }
        if found.len() > MOST_TRUSTED {
            break;
        }
    }
    found
}

/// Parses the operator's CA. `None` if the key does not match or cannot sign, or if the common name is not `name`.
pub(super) fn authority(certificate: &str, key: &str, name: &str) -> Option<Authority> {
    let chain = pair(certificate, key)?;
    let [certificate] = &chain[..] else { return None };
    let Content { life, holder } = Content::read(certificate)?;
    if holder.common_name.as_deref() != Some(name) || !issue::can_sign(key) {
        return None;
    }
    Some(Authority {
        id: id(certificate),
        life: Validity {
            begins: later(life.begins, BACKDATED),
            ..life
        },
    })
}

/// Who issued a certificate, which determines how its validity period is interpreted.
#[derive(Debug, Clone, Copy)]
pub(super) enum Maker {
    /// The operator, which backdates its certificates.
    Operator,
    /// An external issuer. The value is the current time.
    Other(Timestamp),
}

/// Why a Secret's certificate cannot be used. The message completes "Secret NAME …".
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum VerifyError {
    #[error("has no matching certificate and key in tls.crt and tls.key")]
    Pair,
    #[error("has a certificate {0}")]
    Misfit(#[from] Misfit),
    #[error("has a certificate that lacks the client auth usage or is not signed by a CA in its ca.crt")]
    Signer,
    #[error("has a certificate that {0}")]
    Algorithm(String),
}

/// Verifies a leaf certificate and its key. An expired certificate passes. An external certificate expires no later than
/// the CA that signed it.
///
/// # Errors
/// The key does not match, the certificate does not fit `subject`, or it chains to no CA in `trusted`.
pub(super) fn leaf(
    certificate: &str,
    key: &str,
    subject: &Subject,
    trusted: &[TrustedCa],
    maker: Maker,
) -> Result<Leaf, VerifyError> {
    let explain = |flaw| unsupported_algorithm(certificate, trusted).map_or(flaw, VerifyError::Algorithm);
    let chain = pair(certificate, key).ok_or_else(|| explain(VerifyError::Pair))?;
    let content = Content::read(&chain[0]).ok_or(VerifyError::Pair)?;
    let exact = content.is_for(subject)? && chain.len() == 1;
    let life = match maker {
        Maker::Operator => Validity {
            begins: later(content.life.begins, BACKDATED),
            ..content.life
        },
        Maker::Other(_) => {
            signed_by(
                &chain[0],
                content.life,
                intermediates(certificate).iter().chain(trusted),
            )
            .1
        }
    };
    // Verify the chain at a time within the validity period. Callers check expiry separately.
    let then = match maker {
        Maker::Operator => life.begins,
        Maker::Other(now) => now.max(life.begins),
    };
    let has_signed = |signer: &&TrustedCa| chains_to(signer, &chain[0], &chain[1..], then.min(life.ends));
    let signers = trusted.iter().filter(has_signed).map(|signer| signer.id.clone());
    let signers: BTreeSet<CaId> = signers.collect();
    if signers.is_empty() {
        return Err(explain(VerifyError::Signer));
    }
    Ok(Leaf { signers, life, exact })
}

fn unsupported_algorithm(certificate: &str, trusted: &[TrustedCa]) -> Option<String> {
    let chain = CertificateDer::pem_slice_iter(certificate.as_bytes()).take(LONGEST_CHAIN);
    let cas = Vec::from_iter(trusted.iter().map(|ca| ca.certificate.clone()));
    muster_http::algorithms::find_unsupported(&Vec::from_iter(chain.flatten()), &cas)
}

/// The CAs in a certificate's chain.
#[derive(Debug, Clone, Default)]
pub(super) struct Lineage {
    /// The CA that signed the certificate. There are several if that CA was renewed with the same key.
    pub(super) signers: Vec<TrustedCa>,
    /// The CAs that the certificate reaches only through an intermediate.
    pub(super) above: BTreeSet<CaId>,
}

/// Finds the CAs of the first certificate in a PEM text, among the rest of the text and `known`.
pub(super) fn lineage(certificate: &str, known: &[TrustedCa], now: Timestamp) -> Option<Lineage> {
    let leaf = CertificateDer::from_pem_slice(certificate.as_bytes()).ok()?;
    let candidates = [&intermediates(certificate), known].concat();
    let (signers, life) = signed_by(&leaf, Content::read(&leaf)?.life, &candidates);
    let path: Vec<_> = candidates.iter().map(|ca| ca.certificate.clone()).collect();
    let then = now.max(life.begins).min(life.ends);
    let is_above =
        |ca: &&TrustedCa| signers.iter().all(|signer| signer.id != ca.id) && chains_to(ca, &leaf, &path, then);
    let above = known.iter().filter(is_above).map(|ca| ca.id.clone()).collect();
    Some(Lineage { signers, above })
}

/// The CAs that follow the leaf in a PEM chain.
pub(super) fn intermediates(certificate: &str) -> Vec<TrustedCa> {
    let rest = certificate.split_once(PEM_END).map_or("", |(_, rest)| rest);
    authorities(rest).into_iter().take(LONGEST_CHAIN - 1).collect()
}

/// The candidates that signed `leaf` themselves, and the part of `life` before the last of them expires. Go rejects an
/// expired CA even as a trust anchor, which rustls does not check.
fn signed_by<'a>(
    leaf: &CertificateDer<'_>,
    life: Validity,
    candidates: impl IntoIterator<Item = &'a TrustedCa>,
) -> (Vec<TrustedCa>, Validity) {
    let has_signed = |ca: &&TrustedCa| chains_to(ca, leaf, &[], life.begins);
    let signers: Vec<TrustedCa> = candidates.into_iter().filter(has_signed).cloned().collect();
    let end = |ca: &TrustedCa| Content::read(&ca.certificate).map_or(Timestamp::MAX, |content| content.life.ends);
    let ends = signers
        .iter()
        .map(end)
        .max()
        .map_or(life.ends, |end| end.min(life.ends));
    (signers, Validity { ends, ..life })
}

/// Whether a server that trusts only `anchor` accepts `leaf` from a client at the time `then`.
fn chains_to(anchor: &TrustedCa, leaf: &CertificateDer<'_>, path: &[CertificateDer<'_>], then: Timestamp) -> bool {
    let then = u64::try_from(then.as_second()).unwrap_or(0);
    let then = UnixTime::since_unix_epoch(Duration::from_secs(then));
    roots(anchor).is_some_and(|roots| {
        let provider = muster_http::crypto::provider();
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider).build();
        verifier.is_ok_and(|verifier| verifier.verify_client_cert(leaf, path, then).is_ok())
    })
}

/// The validity period of the first certificate in a PEM text, without any verification.
pub(super) fn life(certificate: &str) -> Option<Validity> {
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).ok()?;
    Some(Content::read(&certificate)?.life)
}

/// The DNS names and IP addresses of the first certificate in a PEM text, without any verification.
pub(super) fn names(certificate: &str) -> Option<BTreeSet<String>> {
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).ok()?;
    Some(Holder::of(&certificate)?.names)
}

/// The subject that the first certificate in a PEM text has, without any verification. All of its names count as needed.
pub(super) fn subject(certificate: &str) -> Option<Subject> {
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).ok()?;
    let Holder { common_name, names, .. } = Holder::of(&certificate)?;
    let hosts = names.iter().filter(|name| name.parse::<IpAddr>().is_err());
    Some(Subject {
        common_name,
        member: true,
        hosts: hosts.cloned().collect(),
        addresses: names.iter().flat_map(|name| name.parse()).collect(),
        needed: names.into_iter().collect(),
    })
}

/// Parses a certificate chain, if the key matches its leaf. The length is limited because path building tries every
/// intermediate, so a chain of thousands would keep the operator busy for minutes.
fn pair(certificate: &str, key: &str) -> Option<Vec<CertificateDer<'static>>> {
    let chain = CertificateDer::pem_slice_iter(certificate.as_bytes()).take(LONGEST_CHAIN + 1);
    let chain: Vec<_> = chain.collect::<Result<_, _>>().ok()?;
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).ok()?;
    if chain.is_empty() || chain.len() > LONGEST_CHAIN {
        return None;
    }
    CertifiedKey::from_der(chain.clone(), key, &muster_http::crypto::provider()).ok()?;
    Some(chain)
}

fn roots(trusted: &TrustedCa) -> Option<RootCertStore> {
    let mut store = RootCertStore::empty();
    store.add(trusted.certificate.clone()).ok()?;
    Some(store)
}

fn id(certificate: &CertificateDer<'_>) -> CaId {
    digest(certificate)
}

/// The fields of a certificate that are verified.
struct Content {
    life: Validity,
    holder: Holder,
}

impl Content {
    fn read(certificate: &CertificateDer<'_>) -> Option<Self> {
        let parsed = x509_cert::Certificate::from_der(certificate).ok()?;
        let parsed = parsed.tbs_certificate();
        let time = |time: x509_cert::time::Time| {
            // The last second of the year 9999 means "no expiry", and is beyond the range of `Timestamp`.
            let seconds = i64::try_from(time.to_unix_duration().as_secs()).unwrap_or(i64::MAX);
            Timestamp::from_second(seconds).unwrap_or(Timestamp::MAX)
        };
        Some(Self {
            life: Validity {
                begins: time(parsed.validity().not_before),
                ends: time(parsed.validity().not_after),
            },
            holder: Holder::of(certificate)?,
        })
    }

    /// Checks that the certificate has what `subject` requires. Returns whether its names match exactly.
    fn is_for(&self, subject: &Subject) -> Result<bool, VerifyError> {
        let holder = &self.holder;
        let common_name = subject.common_name.as_deref().unwrap_or_default();
        holder.check(Required {
            common_name: subject.member.then_some(common_name),
            names: &subject.needed,
            is_server: subject.is_server(),
        })?;
        Ok(holder.names == subject.names() && holder.only_hosts && holder.common_name == subject.common_name)
    }
}

#[cfg(test)]
mod tests {
    use muster_test_support::authority::OpensslPair;

    use super::*;

    #[test]
    fn an_unsupported_algorithm_is_named_and_the_ca_is_not_blamed() {
        let verify = |pair: &OpensslPair, ca: &str| {
            let shown = &pair.leaf.certificate;
            let maker = Maker::Other(Timestamp::now());
            leaf(shown, &pair.leaf.key, &subject(shown).unwrap(), &authorities(ca), maker)
        };
        let [sound, stranger] = ["P-384"; 2].map(|curve| OpensslPair::new(curve, curve, "sha384").unwrap());
        assert!(verify(&sound, &sound.ca).is_ok());
        assert_eq!(verify(&sound, &stranger.ca), Err(VerifyError::Signer));
        for (ca_curve, curve, digest, name) in [
            ("P-256", "P-521", "sha256", "secp521r1"),
            ("P-521", "P-256", "sha256", "secp521r1"),
            ("P-256", "P-256", "sha512", "ecdsa-with-SHA512"),
        ] {
            let pair = OpensslPair::new(ca_curve, curve, digest).unwrap();
            let said = verify(&pair, &pair.ca).unwrap_err().to_string();
            assert!(said.contains(&format!("unsupported algorithm {name}")), "{said}");
        }
    }
}
