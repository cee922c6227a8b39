//! The certificate settings of a cluster. Their digest is stored on the StatefulSet, so serialized names and order must not change.

use std::net::IpAddr;
use std::time::Duration;

use muster_api::tls::{IssuerRef, RotationHold, SecretNames};
use serde::Serialize;

/// The part of a cluster's certificates that its spec decides.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct TlsPlan {
    /// Further DNS names of the server.
    pub(crate) hosts: Vec<String>,
    /// Further addresses of the server.
    pub(crate) addresses: Vec<IpAddr>,
    /// The life of a certificate.
    pub(crate) life: Duration,
    /// The last wish for another authority.
    pub(crate) renewal: Option<String>,
    pub(crate) maker: CertificateMaker,
    /// The step before which a CA rotation waits.
    pub(crate) hold: Option<RotationHold>,
}

/// The one who makes a cluster's certificates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) enum CertificateMaker {
    Operator,
    /// cert-manager, with this issuer.
    CertManager(IssuerRef),
    /// Somebody who keeps them in these Secrets.
    Person(SecretNames),
}
