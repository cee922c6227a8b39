//! A cluster's certificate settings. The StatefulSet stores their digest, so the serialized field names and their order
//! must not change.

use std::net::IpAddr;
use std::time::Duration;

use muster_api::crd::tls::{IssuerRef, RotationHold, SecretNames, TrustScope};
use muster_api::protocol::names::{Certificate, Names};
use serde::Serialize;

/// The certificate settings that the EtcdCluster specifies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct TlsPlan {
    /// Additional DNS names for the server certificate.
    pub(crate) hosts: Vec<String>,
    /// Additional IP addresses for the server certificate.
    pub(crate) addresses: Vec<IpAddr>,
    /// The validity period of a leaf certificate.
    pub(crate) life: Duration,
    /// The value of the annotation `etcd.etcd.io/renew-ca`. Each new value requests one CA rotation.
    pub(crate) renewal: Option<String>,
    pub(crate) maker: CertificateMaker,
    /// The step before which a CA rotation is held.
    pub(crate) hold: Option<RotationHold>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) trust: Option<TrustScope>,
    /// Whether the cluster joins an external one, whose members and clients may have other issuers.
    #[serde(skip)]
    pub(crate) joins: bool,
}

/// Who issues a cluster's certificates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) enum CertificateMaker {
    Operator,
    /// cert-manager, with this issuer.
    CertManager(IssuerRef),
    /// The user, who provides them in these Secrets.
    Person(SecretNames),
}

impl CertificateMaker {
    /// The Secrets that hold [`Certificate::MOUNTED`], in that order; `None` if the operator issues the certificates.
    pub(crate) fn source_names(&self, names: &Names) -> Option<[String; 3]> {
        match self {
            Self::Operator => None,
            Self::CertManager(_) => Some(Certificate::MOUNTED.map(|which| names.issued(which))),
            Self::Person(given) => Some([&given.server, &given.peer, &given.agent].map(String::clone)),
        }
    }
}

#[cfg(test)]
impl TlsPlan {
    /// The settings of a spec that omits `spec.tls`.
    pub(crate) fn example() -> Self {
        Self {
            hosts: Vec::new(),
            addresses: Vec::new(),
            life: Duration::from_secs(90 * 24 * 3600),
            renewal: None,
            maker: CertificateMaker::Operator,
            hold: None,
            trust: None,
            joins: false,
        }
    }
}
