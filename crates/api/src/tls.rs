//! TLS between clients, members and agents, as an EtcdCluster's spec has it.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::net::IpAddr;
use std::time::Duration;

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::duration::{self, DAY, HOUR, MINUTE};
use crate::transport::Transport;
use crate::{digest, rules};

/// The life of a certificate whose spec names none.
const DEFAULT_DURATION: Duration = Duration::from_secs(90 * DAY);
/// The shortest life: renewing takes the kubelet a minute or two to bring to the pods.
const SHORTEST: Duration = Duration::from_secs(10 * MINUTE);
/// The longest life, which is that of the certificate authority.
const LONGEST: Duration = Duration::from_secs(3650 * DAY);

/// TLS between clients, members and agents.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = rules::issuer(), validation = rules::secrets())]
#[serde(rename_all = "camelCase")]
pub struct Tls {
    /// Source of the certificates. With Auto the operator makes a certificate
    /// authority for this cluster alone, and renews the certificates that it
    /// signs; clients find theirs in the Secret NAME-client-tls. With
    /// CertManager, cert-manager's issuerRef signs them instead. With Secrets
    /// you keep them yourself, in secretNames. With Disabled all traffic is
    /// plain text. Default: Auto.
    #[serde(default)]
    pub mode: TlsMode,
    /// Treatment of clients without TLS. A cluster that runs is switched on or off
    /// in two steps, and Accepted is the one in between: etcd serves clients with
    /// TLS and without, at the same port, until all of them are moved. Members
    /// and agents prefer TLS among themselves, and do not insist on it. Default:
    /// Refused.
    #[serde(default, skip_serializing_if = "PlaintextClients::are_refused")]
    pub plaintext_clients: PlaintextClients,
    /// Issuer of cert-manager that signs the certificates, with the mode
    /// CertManager. Whoever else gets a certificate for clients from it can read
    /// and write everything in etcd.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer_ref: Option<IssuerRef>,
    /// Secrets with the certificates, with the mode Secrets. Each has the keys
    /// tls.crt, tls.key and ca.crt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_names: Option<SecretNames>,
    /// Further DNS names under which clients reach etcd, for example that of a
    /// load balancer. Those of the cluster's Services and pods are there anyway.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(max = 253), regex(pattern = rules::DNS_NAME)))]
    #[x_kube(validation = rules::certificate_names())]
    pub dns_names: Vec<String>,
    /// Further IP addresses under which clients reach etcd.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(max = 45), regex(pattern = rules::ADDRESS)))]
    #[x_kube(validation = rules::certificate_addresses())]
    pub ip_addresses: Vec<String>,
    /// Life of a certificate in days, hours or minutes, from 10m to 3650d. It is
    /// renewed after two thirds of it. Default: 90d. With the mode Secrets you
    /// make them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 7), regex(pattern = rules::DURATION_FORM))]
    #[x_kube(validation = rules::certificate_duration())]
    pub certificate_duration: Option<String>,

    /// Step before which a CA rotation waits. BeforeSigning: etcd keeps its certificate
    /// of the old CA, so clients need not trust the new one yet. BeforeRetiring: etcd
    /// still accepts client certificates of the old CA. A hold ends when a certificate
    /// would otherwise expire. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "RotationHold")]
    pub hold_rotation: Option<RotationHold>,
}

/// Step before which a CA rotation waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RotationHold {
    /// The new CA does not sign. If it signs already, the old CA is not retired.
    BeforeSigning,
    /// The old CA stays trusted.
    BeforeRetiring,
}

/// Source of a cluster's certificates.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TlsMode {
    /// The operator makes them.
    #[default]
    Auto,
    /// cert-manager makes them.
    CertManager,
    /// Somebody keeps them in Secrets.
    Secrets,
    /// There are none: all traffic is plain text.
    Disabled,
}

/// Treatment of clients without TLS.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PlaintextClients {
    /// They are refused.
    #[default]
    Refused,
    /// They are served like those with TLS.
    Accepted,
}

impl PlaintextClients {
    fn are_refused(&self) -> bool {
        *self == Self::Refused
    }
}

/// An issuer of cert-manager.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct IssuerRef {
    /// Name of the issuer.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// Kind of the issuer. Default: Issuer, which is one in the cluster's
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

/// The Secrets with certificates that somebody keeps, in the cluster's namespace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SecretNames {
    /// Secret with the certificate that etcd shows to clients.
    #[schemars(length(min = 1, max = 253))]
    pub server: String,
    /// Secret with the certificate that members and agents show to those that
    /// connect to them.
    #[schemars(length(min = 1, max = 253))]
    pub peer: String,
    /// Secret with the certificate that members and agents show where they
    /// connect.
    #[schemars(length(min = 1, max = 253))]
    pub agent: String,
}

/// A value of `spec.tls` that cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TlsError {
    /// The life of a certificate is not of the right form, or out of range.
    #[error("spec.tls.certificateDuration {0:?} must be between 10m and 3650d, for example 90d, 2160h or 30m")]
    Duration(String),
    /// An address cannot be read.
    #[error("spec.tls.ipAddresses has {0:?}, which is no IP address")]
    Address(String),
    /// cert-manager makes no certificate for such a short time.
    #[error("spec.tls.certificateDuration {0:?} is too short for cert-manager: it must be 1h or longer")]
    Brief(String),
    /// The field that belongs to the mode is missing.
    #[error("spec.tls.mode needs spec.tls.{0}")]
    Missing(&'static str),
    /// The Secret is one that Muster writes.
    #[error("spec.tls.secretNames has {0}, which Muster writes itself: give your Secret another name")]
    OwnSecret(String),
}

impl Tls {
    /// The ways in which the cluster's pods are to be reached.
    #[must_use]
    pub fn transport(&self) -> Transport {
        match (self.mode, self.plaintext_clients) {
            (TlsMode::Disabled, _) => Transport::Plain,
            (_, PlaintextClients::Accepted) => Transport::Both,
            (_, PlaintextClients::Refused) => Transport::Tls,
        }
    }

    /// The life of a certificate.
    ///
    /// # Errors
    /// The text is not of the right form, or out of range.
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

    /// The further addresses.
    ///
    /// # Errors
    /// One of them is no IP address.
    pub fn addresses(&self) -> Result<Vec<IpAddr>, TlsError> {
        let parsed = |text: &String| text.parse().map_err(|_| TlsError::Address(text.clone()));
        self.ip_addresses.iter().map(parsed).collect()
    }
}

/// The digest of a text with the authorities that members trust. Pods that were started with others have another one.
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
    fn cert_manager_makes_none_for_minutes() {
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
    fn a_duration_has_one_unit_and_is_bounded() {
        assert_eq!(lasting("30m"), Ok(Duration::from_secs(30 * 60)));
        assert_eq!(lasting("2160h"), lasting("90d"));
        assert_eq!(Tls::default().duration(), lasting("90d"));
        for text in [
            "",
            "m",
            "9m",
            "90",
            "365days",
            "3651d",
            "-1d",
            "1h30m",
            "99999999999999999999d",
            "1\u{e9}",
        ] {
            assert_eq!(lasting(text), Err(TlsError::Duration(text.to_owned())));
        }
    }
}
