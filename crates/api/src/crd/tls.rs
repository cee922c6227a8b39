//! `spec.tls`: TLS between clients, members and agents.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::net::IpAddr;
use std::time::Duration;

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::crd::rules;
use crate::digest;
use crate::protocol::transport::Transport;
use crate::values::duration::{self, DAY, HOUR, MINUTE};

/// The default validity period of a certificate.
const DEFAULT_DURATION: Duration = Duration::from_secs(90 * DAY);
/// The shortest validity period. The kubelet needs a minute or two to deliver a renewed certificate to the pods.
const SHORTEST: Duration = Duration::from_secs(10 * MINUTE);
/// The longest validity period, which is that of the CA.
const LONGEST: Duration = Duration::from_secs(3650 * DAY);

/// TLS for client, peer and agent connections.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = rules::issuer(), validation = rules::secrets())]
#[serde(rename_all = "camelCase")]
pub struct Tls {
    /// Source of the certificates. With Auto, the operator creates a dedicated CA for
    /// this cluster, and issues and renews the certificates; the client certificate is
    /// in the Secret NAME-client-tls. With CertManager, the cert-manager issuer in
    /// issuerRef issues them instead. With Secrets, you provide them in secretNames.
    /// With Disabled, all traffic is plaintext. Default: Auto.
    #[serde(default)]
    pub mode: TlsMode,
    /// Whether etcd accepts clients without TLS. Enabling or disabling TLS on a running
    /// cluster takes two steps, and Accepted is the intermediate one: etcd serves both
    /// TLS and plaintext on the same port while you migrate the clients. Meanwhile,
    /// members and agents prefer TLS between themselves but do not require it. Default:
    /// Refused.
    #[serde(default, skip_serializing_if = "crate::crd::is_default")]
    pub plaintext_clients: PlaintextClients,
    /// Whether etcd's clients need a certificate. With Ignored, they need only the CA
    /// and a password, and a certificate identifies nobody, so spec.auth.enabled must be
    /// true. Members and agents still use mutual TLS between themselves. A change
    /// replaces the pods. Default: Required.
    #[serde(default, skip_serializing_if = "crate::crd::is_default")]
    pub client_certificates: ClientCertificates,
    /// The cert-manager issuer that signs the certificates in mode CertManager. Anyone
    /// who can get a client certificate from this issuer can read and write all data in
    /// etcd.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer_ref: Option<IssuerRef>,
    /// Secrets that hold the certificates in mode Secrets. Each must be in the
    /// EtcdCluster's namespace and have the keys tls.crt, tls.key and ca.crt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_names: Option<SecretNames>,
    /// Additional DNS names for the server certificate, for example the name of a load
    /// balancer. The names of the cluster's Services and pods are always included.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(max = 253), regex(pattern = rules::DNS_NAME)))]
    #[x_kube(validation = rules::certificate_names())]
    pub dns_names: Vec<String>,
    /// Additional IP addresses for the server certificate.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(max = 45), regex(pattern = rules::ADDRESS)))]
    #[x_kube(validation = rules::certificate_addresses())]
    pub ip_addresses: Vec<String>,
    /// Validity period of the certificates, from 10m to 3650d, for example 90d, 1h30m
    /// or 2160h0m0s. A certificate is renewed after two thirds of this period. In mode
    /// Secrets, you issue and renew the certificates yourself. Default: 90d.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    #[x_kube(validation = rules::duration_form("spec.tls.certificateDuration", "90d, 2160h or 1h30m"))]
    pub certificate_duration: Option<String>,

    /// Holds a CA rotation before the given step. With BeforeSigning, etcd keeps its
    /// certificate from the old CA, so clients do not need to trust the new CA yet.
    /// With BeforeRetiring, etcd still accepts client certificates from the old CA. The
    /// hold is released if a certificate would otherwise expire. Default: no hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "RotationHold")]
    pub hold_rotation: Option<RotationHold>,
    /// Whose certificates etcd and the agents accept if an intermediate CA signs the
    /// cluster's certificates, in the modes CertManager and Secrets. With Issuer, the
    /// CAs above that intermediate are not trusted. With Root, every CA in ca.crt is,
    /// so any client certificate below the root has access. A change is applied like a
    /// CA rotation. Default: Issuer, but a cluster that already trusts the root, or
    /// that starts with bootstrap.join, keeps trusting the root and reports SharedTrust.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "TrustScope")]
    pub trust: Option<TrustScope>,
}

/// Which CAs of a certificate chain a cluster trusts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TrustScope {
    /// The CA that signed the certificate, and none above it.
    Issuer,
    /// Every CA in ca.crt.
    Root,
}

/// The step before which a CA rotation is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RotationHold {
    /// The new CA does not start signing. If it already signs, the old CA is not
    /// retired.
    BeforeSigning,
    /// The old CA stays trusted.
    BeforeRetiring,
}

/// Source of a cluster's certificates.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TlsMode {
    /// The operator issues the certificates.
    #[default]
    Auto,
    /// cert-manager issues the certificates.
    CertManager,
    /// You provide the certificates in Secrets.
    Secrets,
    /// TLS is disabled, and all traffic is plaintext.
    Disabled,
}

/// Whether etcd accepts clients without TLS.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PlaintextClients {
    /// Plaintext clients are rejected.
    #[default]
    Refused,
    /// Both plaintext and TLS clients are served.
    Accepted,
}

/// Whether etcd's clients need a certificate.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ClientCertificates {
    /// etcd accepts only TLS clients with a certificate from its CA.
    #[default]
    Required,
    /// etcd asks for none, and clients log in with a password.
    Ignored,
}

/// Reference to a cert-manager issuer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct IssuerRef {
    /// Name of the issuer.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// Kind of the issuer. Default: Issuer, which must be in the EtcdCluster's
    /// namespace.
    #[serde(default = "IssuerRef::default_kind")]
    #[schemars(length(min = 1, max = 63))]
    pub kind: String,
    /// API group of the issuer. Default: cert-manager.io.
    #[serde(default = "IssuerRef::default_group")]
    #[schemars(length(min = 1, max = 253))]
    pub group: String,
}

impl IssuerRef {
    fn default_kind() -> String {
        "Issuer".into()
    }

    fn default_group() -> String {
        "cert-manager.io".into()
    }
}

/// Secrets with user-provided certificates, in the EtcdCluster's namespace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SecretNames {
    /// Secret with the server certificate that etcd presents to clients.
    #[schemars(length(min = 1, max = 253))]
    pub server: String,
    /// Secret with the server certificate that members and agents present on incoming
    /// peer connections.
    #[schemars(length(min = 1, max = 253))]
    pub peer: String,
    /// Secret with the client certificate that members and agents present on outgoing
    /// connections.
    #[schemars(length(min = 1, max = 253))]
    pub agent: String,
}

/// A value of `spec.tls` that cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TlsError {
    /// The validity period is malformed or out of range.
    #[error("spec.tls.certificateDuration {0:?} must be between 10m and 3650d, for example 90d, 2160h or 30m")]
    Duration(String),
    /// An address cannot be read.
    #[error("spec.tls.ipAddresses entry {0:?} must be a valid IP address")]
    Address(String),
    /// The validity period is below cert-manager's minimum.
    #[error("spec.tls.certificateDuration {0:?} is too short for cert-manager: it must be 1h or longer")]
    Brief(String),
    /// The field that belongs to the mode is missing.
    #[error("this spec.tls.mode requires spec.tls.{0}")]
    Missing(&'static str),
    /// The Secret is one that Muster writes.
    #[error("spec.tls.secretNames refers to {0}, a Secret that Muster manages: use a different name")]
    OwnSecret(String),
}

impl Tls {
    /// Whether the pods serve plaintext, TLS or both.
    #[must_use]
    pub fn transport(&self) -> Transport {
        match (self.mode, self.plaintext_clients) {
            (TlsMode::Disabled, _) => Transport::Plain,
            (_, PlaintextClients::Accepted) => Transport::Both,
            (_, PlaintextClients::Refused) => Transport::Tls,
        }
    }

    /// Whether etcd serves TLS without asking its clients for a certificate.
    #[must_use]
    pub fn ignores_client_certificates(&self) -> bool {
        self.mode != TlsMode::Disabled && self.client_certificates == ClientCertificates::Ignored
    }

    /// The validity period of the certificates.
    ///
    /// # Errors
    /// The duration is malformed or out of range.
    pub fn duration(&self) -> Result<Duration, TlsError> {
        let Some(text) = &self.certificate_duration else {
            return Ok(DEFAULT_DURATION);
        };
        let duration = duration::parse(text)
            .filter(|duration| (SHORTEST..=LONGEST).contains(duration))
            .ok_or_else(|| TlsError::Duration(text.clone()))?;
        if self.mode == TlsMode::CertManager && duration < Duration::from_secs(HOUR) {
            return Err(TlsError::Brief(text.clone()));
        }
        Ok(duration)
    }

    /// The additional IP addresses of the server certificate.
    ///
    /// # Errors
    /// One of them is no IP address.
    pub fn addresses(&self) -> Result<Vec<IpAddr>, TlsError> {
        let parsed = |text: &String| text.parse().map_err(|_| TlsError::Address(text.clone()));
        self.ip_addresses.iter().map(parsed).collect()
    }
}

/// The digest of the CA bundle that members trust. It identifies the pods that were started with another bundle.
#[must_use]
pub fn trust_digest(authorities: &[u8]) -> String {
    digest(authorities)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lasting(text: &str) -> Result<Duration, TlsError> {
        let tls = Tls {
            certificate_duration: Some(text.to_owned()),
            ..Tls::default()
        };
        tls.duration()
    }

    #[test]
    fn cert_manager_needs_at_least_one_hour() {
        let lasting = |text: &str| {
            let tls = Tls {
                mode: TlsMode::CertManager,
                certificate_duration: Some(text.to_owned()),
                ..Tls::default()
            };
            tls.duration()
        };
        assert_eq!(lasting("59m"), Err(TlsError::Brief("59m".into())));
        assert_eq!(lasting("60m"), Ok(Duration::from_secs(3600)));
    }

    #[test]
    fn a_duration_is_written_as_in_go_or_in_days_and_is_bounded() {
        assert_eq!(lasting("30m"), Ok(Duration::from_secs(30 * 60)));
        for text in ["2160h", "2160h0m0s", "89d24h", "89.5d720m", "7776000s"] {
            assert_eq!(lasting(text), Ok(DEFAULT_DURATION), "{text}");
        }
        assert_eq!(["1h30m", "1.5h"].map(lasting), ["90m", "90m"].map(lasting));
        assert_eq!(Tls::default().duration(), lasting("90d"));
        for text in [
            "",
            "m",
            "9m",
            "90",
            "365days",
            "3651d",
            "-1d",
            "1h30",
            "1h1d",
            "1e1d",
            "1y",
            "99999999999999999999d",
            "1\u{e9}",
        ] {
            assert_eq!(lasting(text), Err(TlsError::Duration(text.to_owned())));
        }
    }
}
