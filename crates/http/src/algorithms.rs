//! Names the algorithms in certificates that the [provider](crate::crypto::provider) lacks. Its own errors read like those of a wrong CA.

use rustls::pki_types::CertificateDer;
use x509_cert::Certificate;
use x509_cert::der::oid::ObjectIdentifier;
use x509_cert::der::oid::db::DB;
use x509_cert::der::{Decode as _, EncodeValue as _};
use x509_cert::spki::AlgorithmIdentifierOwned;

/// What the provider supports, as it completes "use …".
pub const SUPPORTED: &str = "RSA with 2048 to 8192 bits, ECDSA with P-256 or P-384 and SHA-256 or SHA-384, or Ed25519";

/// The first unsupported algorithm on the way from the leaf of `chain` to its CA among `cas`, in a clause such as "uses the unsupported
/// algorithm secp521r1 …".
#[must_use]
pub fn find_unsupported(chain: &[CertificateDer<'_>], cas: &[CertificateDer<'_>]) -> Option<String> {
    let parse = |all: &[CertificateDer<'_>]| Vec::from_iter(all.iter().flat_map(|der| Certificate::from_der(der)));
    let cas = parse(cas);
    let clause =
        |name: String| format!("relies on the unsupported algorithm {name} (use {SUPPORTED}, also for its CAs)");
    for certificate in parse(chain) {
        let issuer = certificate.tbs_certificate().issuer();
        let issuers = cas.iter().filter(|ca| ca.tbs_certificate().subject() == issuer);
        // One usable CA of that name is enough, and nothing above it is verified.
        let of_issuers = issuers.map(unsupported_key).min();
        let found = unsupported_key(&certificate).or(of_issuers.clone().flatten());
        let found = found.or_else(|| unsupported_signature(&certificate));
        if found.is_some() || of_issuers.is_some() {
            return found.map(clause);
        }
    }
    None
}

fn unsupported_key(certificate: &Certificate) -> Option<String> {
    let algorithm = &certificate.tbs_certificate().subject_public_key_info().algorithm;
    let supported = crate::crypto::provider().signature_verification_algorithms.all;
    name_unless(algorithm, |id| {
        supported.iter().any(|known| *known.public_key_alg_id() == *id)
    })
}

fn unsupported_signature(certificate: &Certificate) -> Option<String> {
    let algorithm = certificate.signature_algorithm();
    let supported = crate::crypto::provider().signature_verification_algorithms.all;
    name_unless(algorithm, |id| {
        supported.iter().any(|known| *known.signature_alg_id() == *id)
    })
}

/// The name of an algorithm, or of its curve, unless its encoding `is_supported`.
fn name_unless(algorithm: &AlgorithmIdentifierOwned, is_supported: impl Fn(&[u8]) -> bool) -> Option<String> {
    let mut encoded = Vec::new();
    algorithm.encode_value(&mut encoded).ok()?;
    let curve = algorithm
        .parameters
        .as_ref()
        .and_then(|parameters| parameters.decode_as().ok());
    let oid: ObjectIdentifier = curve.unwrap_or(algorithm.oid);
    (!is_supported(&encoded)).then(|| DB.by_oid(&oid).map_or_else(|| oid.to_string(), str::to_owned))
}
