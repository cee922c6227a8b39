//! The subjects and subject alternative names (SANs) that a cluster's certificates must have.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use muster_api::crd::sizes::MAX_SIZE;
use muster_api::crd::status::MemberStatus;
use muster_api::crd::tls::{RotationHold, TrustScope};
use muster_api::protocol::names::{Certificate, Names};

use crate::pki::settings::TlsPlan;

/// The common name of the client certificate. With authentication enabled, etcd uses it as the user name. `root` has
/// all permissions, so existing clients keep working.
const CLIENT: &str = "root";
/// The host name by which tools in a pod reach the local etcd.
const LOCAL: &str = "localhost";

/// The names and the validity period of a cluster's certificates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Request {
    /// The common name of the CA.
    pub(crate) authority: String,
    /// The step before which a CA rotation is held.
    pub(crate) hold: Option<RotationHold>,
    /// The value of `spec.tls.trust`.
    pub(super) trust: Option<TrustScope>,
    /// Whether the cluster joins an external one.
    pub(super) joins: bool,
    /// The common name of the peer and agent certificates.
    member: String,
    /// The DNS names by which members reach each other and clients reach etcd.
    hosts: Vec<String>,
    /// Additional DNS names from the spec, for the server certificate only.
    client_hosts: Vec<String>,
    client_addresses: Vec<IpAddr>,
    /// The pods' names without the cluster domain, for the server certificate only. No member or agent needs them.
    pub(super) short_names: Vec<String>,
    /// The DNS name against which agents verify a server's certificate.
    server: String,
    /// The hosts in the members' URLs, for every seat up to the maximum cluster size.
    seats: Vec<String>,
    pub(crate) life: Duration,
}

/// The subject and SANs of one certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Subject {
    pub(crate) common_name: Option<String>,
    /// Whether the common name identifies a member or a user, and so must match.
    pub(crate) member: bool,
    pub(crate) hosts: Vec<String>,
    pub(crate) addresses: Vec<IpAddr>,
    /// The SANs without which a peer or client would reject the certificate. The others are for convenience.
    pub(crate) needed: Vec<String>,
}

impl Subject {
    /// All DNS names and IP addresses.
    pub(crate) fn names(&self) -> BTreeSet<String> {
        let addresses = self.addresses.iter().map(ToString::to_string);
        self.hosts.iter().cloned().chain(addresses).collect()
    }

    /// The subject of a client-only certificate, which has no SANs.
    fn nameless(common_name: &str, member: bool) -> Self {
        Self {
            common_name: Some(common_name.to_owned()),
            member,
            hosts: Vec::new(),
            addresses: Vec::new(),
            needed: Vec::new(),
        }
    }

    /// Whether a server presents this certificate. Every certificate is also valid for client authentication.
    pub(crate) fn is_server(&self) -> bool {
        !self.hosts.is_empty()
    }
}

impl Request {
    /// The request for a cluster in `namespace`. `domain` is the Kubernetes cluster domain.
    pub(crate) fn new(names: &Names, namespace: &str, domain: &str, plan: &TlsPlan) -> Self {
        let services = [names.client_service().to_owned(), names.peer_service()];
        let mut hosts: Vec<String> = services
            .iter()
            .flat_map(|service| {
                let server = format!("{service}.{namespace}.svc");
                [
                    service.clone(),
                    format!("{service}.{namespace}"),
                    format!("{server}.{domain}"),
                    server,
                ]
            })
            .collect();
        // List every seat by name: etcd checks a wildcard SAN with reverse DNS lookups.
        let seats = (0..MAX_SIZE.unsigned_abs()).map(|seat| names.peer_host(seat, namespace, domain));
        let seats: Vec<String> = seats.collect();
        hosts.extend_from_slice(&seats);
        hosts.push(LOCAL.into());
        // No wildcard: OpenSSL and rustls do not accept `*.SERVICE`, which has only one label after the asterisk.
        let short_names = (0..MAX_SIZE.unsigned_abs()).flat_map(|seat| {
            let pod = format!("{}.{}", names.pod(seat), names.peer_service());
            [format!("{pod}.{namespace}.svc"), format!("{pod}.{namespace}"), pod]
        });
        Self {
            authority: authority_name(names.cluster()),
            hold: plan.hold,
            trust: plan.trust,
            joins: plan.joins,
            member: names.member_common_name(namespace),
            hosts,
            client_hosts: plan.hosts.clone(),
            client_addresses: plan.addresses.clone(),
            short_names: short_names.filter(|name| !plan.hosts.contains(name)).collect(),
            server: names.server_name(namespace),
            seats,
            life: plan.life,
        }
    }

    /// The request for an issuer that refuses the pods' short names.
    pub(crate) fn without_short_names(&self) -> Self {
        Self {
            short_names: Vec::new(),
            ..self.clone()
        }
    }

    pub(crate) fn subject(&self, certificate: Certificate) -> Subject {
        let local = [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
        match certificate {
            // It has no common name, so that as a client's certificate it names no user.
            Certificate::Server => {
                let addresses = self.client_addresses.iter().map(ToString::to_string);
                let own = [self.server.clone(), LOCAL.into()];
                Subject {
                    common_name: None,
                    member: false,
                    hosts: [&self.hosts[..], &self.short_names, &self.client_hosts].concat(),
                    addresses: [&local[..], &self.client_addresses].concat(),
                    // etcd advertises the members' own host names to clients.
                    needed: own
                        .into_iter()
                        .chain(self.seats.iter().cloned())
                        .chain(self.client_hosts.iter().cloned())
                        .chain(addresses)
                        .collect(),
                }
            }
            Certificate::Peer => Subject {
                common_name: Some(self.member.clone()),
                member: true,
                hosts: self.hosts.clone(),
                addresses: local.into(),
                needed: [std::slice::from_ref(&self.server), &self.seats].concat(),
            },
            Certificate::Agent => Subject::nameless(&self.member, true),
            Certificate::Client => Subject::nameless(CLIENT, false),
        }
    }
}

/// The common name of the operator's CA for a cluster.
pub(super) fn authority_name(cluster: &str) -> String {
    format!("{cluster} CA")
}

/// The cluster domain in the members' peer URLs, which their certificates must cover.
pub(crate) fn domain_of_members<'a>(names: &Names, namespace: &str, members: &'a [MemberStatus]) -> Option<&'a str> {
    let server = format!(".{}.{namespace}.svc.", names.peer_service());
    let domain = |member: &'a MemberStatus| {
        let (_, rest) = member.peer_url.split_once(&server)?;
        rest.split([':', '/']).next().filter(|domain| !domain.is_empty())
    };
    members.iter().find_map(domain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_domain_is_that_of_the_members_urls() {
        let member = |url: &str| {
            let member = serde_json::json!({ "id": "1", "peerURL": url, "role": "Voter", "started": true });
            serde_json::from_value::<MemberStatus>(member).unwrap()
        };
        let members = [
            "https://10.0.0.1:2380",
            "https://db-1.db-peer.prod.svc.corp.example:2380",
        ]
        .map(member);
        let names = Names::new("db");
        assert_eq!(domain_of_members(&names, "prod", &members), Some("corp.example"));
        assert_eq!(domain_of_members(&names, "test", &members), None);
    }
}
