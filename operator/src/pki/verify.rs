//! Parses certificates, and verifies their keys, names and chains.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use muster_api::digest;
use muster_api::protocol::names::Certificate;
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;
use x509_cert::der::Decode;
use x509_cert::der::oid::ObjectIdentifier;
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{ExtendedKeyUsage, SubjectAltName};

use super::external::MOST_TRUSTED;
use super::issue::{self, BACKDATED};
use super::request::Subject;
use super::rotation::{Authority, CaId, Leaf, Validity, later};

/// The maximum number of PEM blocks parsed from one text: enough for the CA bundles of all of a cluster's Secrets.
const MOST_PARTS: usize = Certificate::ALL.len() * MOST_TRUSTED + 1;
/// The maximum length of a chain: the leaf and its intermediates.
const LONGEST_CHAIN: usize = 4;
/// The maximum number of missing names that a message lists.
const LISTED: usize = 3;
/// The extended key usage `serverAuth`.
const SERVER_AUTH: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.1");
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
    let Content { life, common_name, .. } = Content::read(certificate)?;
    if common_name.as_deref() != Some(name) || !issue::can_sign(key) {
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
    #[error("has a certificate with the common name {found:?}, but {wanted:?} is required")]
    CommonName { found: String, wanted: String },
    #[error(
        "has a certificate that must not list DNS names or IP addresses, because etcd would check them on every \
         connection"
    )]
    Named,
    #[error("has a certificate that is not valid for {0}")]
    Names(String),
    #[error("has a certificate without the server auth usage")]
    Use,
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
    Some(Content::read(&certificate)?.names)
}

/// The subject that the first certificate in a PEM text has, without any verification. All of its names count as needed.
pub(super) fn subject(certificate: &str) -> Option<Subject> {
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).ok()?;
    let Content { common_name, names, .. } = Content::read(&certificate)?;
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
    common_name: Option<String>,
    /// The DNS and IP address SANs.
    names: BTreeSet<String>,
    /// Whether there are no SANs of other types.
    only_hosts: bool,
    /// Whether the extended key usage is absent or includes `serverAuth`.
    for_servers: bool,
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
        let common_name = parsed.subject().common_name().ok()?;
        let names = parsed.get_extension::<SubjectAltName>().ok()?;
        let names = names.map_or_else(Vec::new, |(_, names)| names.0);
        let uses = parsed.get_extension::<ExtendedKeyUsage>().ok()?;
        Some(Self {
            for_servers: uses.is_none_or(|(_, uses)| uses.0.contains(&SERVER_AUTH)),
            life: Validity {
                begins: time(parsed.validity().not_before),
                ends: time(parsed.validity().not_after),
            },
            common_name: common_name.map(|name| name.value().into_owned()),
            only_hosts: names.iter().all(|name| host_or_address(name).is_some()),
            names: names.iter().filter_map(host_or_address).collect(),
        })
    }

    /// Checks that the certificate has what `subject` requires. Returns whether its names match exactly.
    fn is_for(&self, subject: &Subject) -> Result<bool, VerifyError> {
        if subject.member {
            let [found, wanted] =
                [&self.common_name, &subject.common_name].map(|name| name.clone().unwrap_or_default());
            if found != wanted {
                return Err(VerifyError::CommonName { found, wanted });
            }
        }
        if subject.needed.is_empty() && !self.names.is_empty() {
            return Err(VerifyError::Named);
        }
        if subject.is_server() && !self.for_servers {
            return Err(VerifyError::Use);
        }
        let is_named = |name: &str| {
            let wildcard = name.split_once('.').map(|(_, rest)| format!("*.{rest}"));
            self.names.contains(name) || wildcard.is_some_and(|wildcard| self.names.contains(&wildcard))
        };
        let mut missing = subject.needed.iter().map(String::as_str).filter(|name| !is_named(name));
        let listed: Vec<&str> = missing.by_ref().take(LISTED).collect();
        if !listed.is_empty() {
            let more = match missing.count() {
                0 => String::new(),
                count => format!(" and {count} more"),
            };
            return Err(VerifyError::Names(format!("{}{more}", listed.join(", "))));
        }
        Ok(self.names == subject.names() && self.only_hosts && self.common_name == subject.common_name)
    }
}

fn host_or_address(name: &GeneralName) -> Option<String> {
    match name {
        GeneralName::DnsName(name) => Some(name.to_string()),
        GeneralName::IpAddress(bytes) => {
            let bytes = bytes.as_bytes();
            let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
            let address = v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from));
            address.ok().map(|address| address.to_string())
        }
        _ => None,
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
