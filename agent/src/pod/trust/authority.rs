//! Judges a CA certificate as etcd does, by the rules of Go's `crypto/x509`. rustls trusts any certificate that it is given as a CA.

use std::time::Duration;

use muster_api::protocol::names::Certificate;
use x509_cert::der::oid::db::rfc5280;
use x509_cert::der::{AnyRef, Decode as _};
use x509_cert::ext::pkix::{ExtendedKeyUsage, KeyUsage};
use x509_cert::{TbsCertificate, Version, der};

/// The extensions that may be critical (`processExtensions` in `parser.go`).
const HANDLED: [der::oid::ObjectIdentifier; 10] = [
    rfc5280::ID_CE_KEY_USAGE,
    rfc5280::ID_CE_SUBJECT_ALT_NAME,
    rfc5280::ID_CE_BASIC_CONSTRAINTS,
    rfc5280::ID_CE_NAME_CONSTRAINTS,
    rfc5280::ID_CE_CRL_DISTRIBUTION_POINTS,
    rfc5280::ID_CE_CERTIFICATE_POLICIES,
    rfc5280::ID_CE_POLICY_MAPPINGS,
    rfc5280::ID_CE_POLICY_CONSTRAINTS,
    rfc5280::ID_CE_EXT_KEY_USAGE,
    rfc5280::ID_CE_INHIBIT_ANY_POLICY,
];

/// Why Go cannot parse the certificate. etcd then does not start, even if it needs only other CAs of the file.
pub(super) fn parse_fault(ca: &TbsCertificate) -> Option<&'static str> {
    let never_critical = [
        rfc5280::ID_CE_SUBJECT_KEY_IDENTIFIER,
        rfc5280::ID_CE_AUTHORITY_KEY_IDENTIFIER,
        rfc5280::ID_PE_AUTHORITY_INFO_ACCESS,
    ];
    let has_critical = critical(ca).any(|id| never_critical.contains(&id));
    has_critical.then_some("has a key identifier or authorityInfoAccess that is marked critical")
}

/// Why Go accepts no certificate that the CA has signed (`CheckSignatureFrom` in `x509.go`, and `isValid` in `verify.go`).
pub(super) fn fault(ca: &TbsCertificate, now: Duration) -> Option<&'static str> {
    let usage = ca.get_extension::<KeyUsage>().ok().flatten();
    // Only version 3 has extensions.
    if ca.version() == Version::V3 && !basic_constraints(ca).is_some_and(|constraints| constraints.is_ca) {
        Some("lacks the basic constraint CA:TRUE")
    } else if usage.is_some_and(|(_, usage)| !usage.0.is_empty() && !usage.key_cert_sign()) {
        Some("has a key usage without keyCertSign")
    } else if now < ca.validity().not_before.to_unix_duration() {
        Some("is not valid yet by this node's clock")
    } else if critical(ca).any(|id| !HANDLED.contains(&id)) {
        Some("has an unknown critical extension")
    } else {
        None
    }
}

/// Why Go refuses the CA for the certificate `shown`, with `intermediates` between them (`isValid` and `checkChainForKeyUsage`).
pub(super) fn chain_fault(ca: &TbsCertificate, shown: Certificate, intermediates: usize) -> Option<&'static str> {
    let longest = basic_constraints(ca).and_then(|constraints| constraints.path_length);
    if longest.is_some_and(|longest| intermediates as u64 > longest) {
        return Some("has a path length that allows too few intermediate CAs");
    }
    let (_, ExtendedKeyUsage(allowed)) = ca.get_extension().ok().flatten()?;
    let allows = |usage| allowed.contains(&usage) || allowed.contains(&rfc5280::ANY_EXTENDED_KEY_USAGE);
    if shown != Certificate::Agent && !allows(rfc5280::ID_KP_SERVER_AUTH) {
        Some("has an extended key usage without serverAuth")
    } else if shown != Certificate::Server && !allows(rfc5280::ID_KP_CLIENT_AUTH) {
        Some("has an extended key usage without clientAuth")
    } else {
        None
    }
}

/// The type in `x509_cert` cannot decode a path length above 255.
struct BasicConstraints {
    is_ca: bool,
    path_length: Option<u64>,
}

fn basic_constraints(ca: &TbsCertificate) -> Option<BasicConstraints> {
    let mut extensions = ca.extensions()?.iter();
    let extension = extensions.find(|extension| extension.extn_id == rfc5280::ID_CE_BASIC_CONSTRAINTS)?;
    let sequence = AnyRef::from_der(extension.extn_value.as_bytes()).ok()?;
    let decoded: der::Result<_> = sequence.sequence(|fields| {
        Ok(BasicConstraints {
            is_ca: Option::<bool>::decode(fields)?.unwrap_or(false),
            path_length: Option::<u64>::decode(fields)?,
        })
    });
    decoded.ok()
}

fn critical(ca: &TbsCertificate) -> impl Iterator<Item = der::oid::ObjectIdentifier> {
    let extensions = ca.extensions().into_iter().flatten();
    extensions
        .filter(|extension| extension.critical)
        .map(|extension| extension.extn_id)
}
