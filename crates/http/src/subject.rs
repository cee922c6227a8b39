//! Checks whom a certificate names, for the operator and for agents that have none.

use std::collections::BTreeSet;
use std::net::IpAddr;

use rustls::pki_types::CertificateDer;
use x509_cert::der::Decode as _;
use x509_cert::der::oid::ObjectIdentifier;
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{ExtendedKeyUsage, SubjectAltName};

/// The maximum number of names that a message lists.
const LISTED: usize = 3;
/// The extended key usage `serverAuth`.
const SERVER_AUTH: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.1");

/// What a certificate must have.
#[derive(Debug, Clone, Copy)]
pub struct Required<'a> {
    /// `None` if any common name will do. An empty one stands for none.
    pub common_name: Option<&'a str>,
    /// The DNS names and IP addresses that it must cover. If there are none, it must have none.
    pub names: &'a [String],
    /// Whether a server presents it.
    pub is_server: bool,
}

/// Why a certificate does not fit. The message completes "a certificate …".
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Misfit {
    /// It has another common name.
    #[error("with the common name {found:?}, but {wanted:?} is required")]
    CommonName {
        /// The certificate's.
        found: String,
        /// The required one.
        wanted: String,
    },
    /// It has these names, and may have none.
    #[error("that must not list DNS names or IP addresses ({0}), because etcd would check them on every connection")]
    Named(String),
    /// It lacks these names.
    #[error("that is not valid for {0}")]
    Names(String),
    /// A server cannot present it.
    #[error("without the server auth usage")]
    Use,
}

/// The names in a certificate.
#[derive(Debug, Clone)]
pub struct Holder {
    /// The subject's common name.
    pub common_name: Option<String>,
    /// The DNS and IP address SANs.
    pub names: BTreeSet<String>,
    /// Whether there are no SANs of other types.
    pub only_hosts: bool,
    /// Whether the extended key usage is absent or includes `serverAuth`.
    for_servers: bool,
}

impl Holder {
    /// `None` if the certificate cannot be parsed.
    #[must_use]
    pub fn of(certificate: &CertificateDer<'_>) -> Option<Self> {
        let parsed = x509_cert::Certificate::from_der(certificate).ok()?;
        let parsed = parsed.tbs_certificate();
        let common_name = parsed.subject().common_name().ok()?;
        let names = parsed.get_extension::<SubjectAltName>().ok()?;
        let names = names.map_or_else(Vec::new, |(_, names)| names.0);
        let uses = parsed.get_extension::<ExtendedKeyUsage>().ok()?;
        Some(Self {
            for_servers: uses.is_none_or(|(_, uses)| uses.0.contains(&SERVER_AUTH)),
            common_name: common_name.map(|name| name.value().into_owned()),
            only_hosts: names.iter().all(|name| host_or_address(name).is_some()),
            names: names.iter().filter_map(host_or_address).collect(),
        })
    }

    /// # Errors
    /// The certificate lacks something that is `required`.
    pub fn check(&self, required: Required<'_>) -> Result<(), Misfit> {
        let found = self.common_name.as_deref().unwrap_or_default();
        if let Some(wanted) = required.common_name
            && wanted != found
        {
            return Err(Misfit::CommonName {
                found: found.to_owned(),
                wanted: wanted.to_owned(),
            });
        }
        if required.names.is_empty() && !self.names.is_empty() {
            return Err(Misfit::Named(listed(&Vec::from_iter(&self.names))));
        }
        if required.is_server && !self.for_servers {
            return Err(Misfit::Use);
        }
        let is_named = |name: &str| {
            let wildcard = name.split_once('.').map(|(_, rest)| format!("*.{rest}"));
            self.names.contains(name) || wildcard.is_some_and(|wildcard| self.names.contains(&wildcard))
        };
        let missing = Vec::from_iter(required.names.iter().filter(|name| !is_named(name)));
        if missing.is_empty() {
            Ok(())
        } else {
            Err(Misfit::Names(listed(&missing)))
        }
    }
}

fn listed(names: &[&String]) -> String {
    let shown = Vec::from_iter(names.iter().take(LISTED).map(|name| name.as_str())).join(", ");
    match names.len().saturating_sub(LISTED) {
        0 => shown,
        more => format!("{shown} and {more} more"),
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
