//! Makes authorities and certificates. No client.

use std::time::{Duration, SystemTime};

use k8s_openapi::jiff::Timestamp;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, SanType, SignatureAlgorithm,
};

use super::request::Subject;

/// The keys that are made. The other curve that everybody knows, P-384, makes a connection cost ten times as much, in etcd
/// and in agents.
const KEYS: &SignatureAlgorithm = &PKCS_ECDSA_P256_SHA256;
/// The life of an authority.
const AUTHORITY_LIFE: Duration = Duration::from_secs(3650 * 24 * 3600);
/// Time by which a certificate is valid before it is made: clocks differ, by hours where one has another time zone's.
pub(super) const BACKDATED: Duration = Duration::from_secs(24 * 3600);

/// A certificate and its key, in PEM.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Pair {
    pub(super) certificate: String,
    pub(super) key: String,
}

/// Makes an authority.
///
/// # Errors
/// The system has no random numbers.
pub(super) fn authority(name: &str, now: Timestamp) -> Result<Pair, rcgen::Error> {
    let mut params = of_authority(name);
    valid_for(&mut params, now, AUTHORITY_LIFE);
    let key = KeyPair::generate_for(KEYS)?;
    Ok(Pair {
        certificate: params.self_signed(&key)?.pem(),
        key: key.serialize_pem(),
    })
}

/// True of a key that [`certificate`] can use.
pub(super) fn can_sign(key: &str) -> bool {
    KeyPair::from_pem(key).is_ok()
}

/// Signs a certificate by the authority of that name and key.
///
/// # Errors
/// The key cannot be read, or a host is no DNS name.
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

/// The part of an authority that its certificates refer to. Two of one name differ in their keys' identifiers.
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
