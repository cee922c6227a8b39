//! Generates keys, and issues CA and leaf certificates.

use std::time::{Duration, SystemTime};

use k8s_openapi::jiff::Timestamp;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, SanType, SignatureAlgorithm,
};

use super::request::Subject;

/// The key algorithm. P-384, the other widely supported curve, makes a handshake 10 times as expensive in etcd and in
/// agents.
const KEYS: &SignatureAlgorithm = &PKCS_ECDSA_P256_SHA256;
/// The validity period of a CA.
const AUTHORITY_LIFE: Duration = Duration::from_secs(3650 * 24 * 3600);
/// How far `notBefore` is backdated to allow for clock skew, which amounts to hours if a clock has the wrong time zone.
pub(super) const BACKDATED: Duration = Duration::from_secs(24 * 3600);

/// A certificate and its private key, in PEM.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Pair {
    pub(super) certificate: String,
    pub(super) key: String,
}

/// Creates a self-signed CA with the common name `name`.
///
/// # Errors
/// The system's random number generator failed.
pub(super) fn authority(name: &str, now: Timestamp) -> Result<Pair, rcgen::Error> {
    let mut params = of_authority(name);
    valid_for(&mut params, now, AUTHORITY_LIFE);
    let key = KeyPair::generate_for(KEYS)?;
    Ok(Pair {
        certificate: params.self_signed(&key)?.pem(),
        key: key.serialize_pem(),
    })
}

/// Whether [`certificate`] can sign with this PEM key.
pub(super) fn can_sign(key: &str) -> bool {
    KeyPair::from_pem(key).is_ok()
}

/// Issues a certificate with a new key, signed by the CA with the name `authority` and the private key `key`.
///
/// # Errors
/// The CA's key cannot be parsed, or a host is not a valid DNS name.
pub(super) fn certificate(
    subject: &Subject,
    life: Duration,
    authority: &str,
    key: &str,
    now: Timestamp,
) -> Result<Pair, rcgen::Error> {
    let issuer = Issuer::new(of_authority(authority), KeyPair::from_pem(key)?);
    let mut params = CertificateParams::new(subject.hosts.clone())?;
    let addresses = subject.addresses.iter().copied().map(SanType::IpAddress);
    params.subject_alt_names.extend(addresses);
    params.distinguished_name = named(subject.common_name.as_deref());
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    if subject.is_server() {
        params.extended_key_usages.push(ExtendedKeyUsagePurpose::ServerAuth);
    }
    params.use_authority_key_identifier_extension = true;
    valid_for(&mut params, now, life);
    let key = KeyPair::generate_for(KEYS)?;
    Ok(Pair {
        certificate: params.signed_by(&key, &issuer)?.pem(),
        key: key.serialize_pem(),
    })
}

/// The CA parameters that issued certificates refer to. Two CAs of the same name differ in their key identifiers.
fn of_authority(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = named(Some(name));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn named(common_name: Option<&str>) -> DistinguishedName {
    let mut name = DistinguishedName::new();
    if let Some(text) = common_name {
        name.push(DnType::CommonName, text);
    }
    name
}

fn valid_for(params: &mut CertificateParams, now: Timestamp, life: Duration) {
    let now = SystemTime::from(now);
    params.not_before = (now - BACKDATED).into();
    params.not_after = (now + life).into();
}
