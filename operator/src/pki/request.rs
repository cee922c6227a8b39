//! The content that a cluster's certificates are to have. No client.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use muster_api::bounds::MAX_SIZE;
use muster_api::names::{Certificate, Names};
use muster_api::status::MemberStatus;
use muster_api::tls::RotationHold;

use crate::pki::settings::TlsPlan;

/// The common name of the users' certificate. etcd takes it for a user's name once authentication is on, and this one may
/// do everything: clients go on as before.
const CLIENT: &str = "root";
/// The host by which a pod's own tools reach its etcd.
const LOCAL: &str = "localhost";

/// The names in a cluster's certificates, and their life.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Request {
    /// The name of the authority.
    pub(crate) authority: String,
    /// The step before which a rotation of the authority waits.
    pub(crate) hold: Option<RotationHold>,
    /// The common name of members and agents.
    member: String,
    /// Names under which members reach each other, and under which clients reach etcd.
    hosts: Vec<String>,
    /// The same, of clients alone.
    client_hosts: Vec<String>,
    client_addresses: Vec<IpAddr>,
    /// The name by which agents check a server's certificate.
    server: String,
    /// The hosts in the members' URLs, of every seat that there may ever be.
    seats: Vec<String>,
    pub(crate) life: Duration,
}

/// One certificate's part of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Subject {
    pub(crate) common_name: Option<String>,
    /// True if members know each other by the common name.
    pub(crate) member: bool,
    pub(crate) hosts: Vec<String>,
    pub(crate) addresses: Vec<IpAddr>,
    /// The names without which somebody would not accept it. The others are for convenience.
    pub(crate) needed: Vec<String>,
}

impl Subject {
    /// All hosts and addresses.
    pub(crate) fn names(&self) -> BTreeSet<String> {
        let addresses = self.addresses.iter().map(ToString::to_string);
        self.hosts.iter().cloned().chain(addresses).collect()
    }

    /// The subject of a certificate for clients alone.
    fn nameless(common_name: &str, member: bool) -> Self {
        Self {
            common_name: Some(common_name.to_owned()),
            member,
            hosts: Vec::new(),
            addresses: Vec::new(),
            needed: Vec::new(),
        }
    }

    /// True of a certificate that a server shows. Each is good for clients, too.
    pub(crate) fn is_server(&self) -> bool {
        !self.hosts.is_empty()
    }
}

impl Request {
    /// The request for a cluster in a namespace of a Kubernetes with this DNS domain.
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
        // Each by its name: etcd compares a wildcard with reverse lookups.
        let seats = (0..MAX_SIZE.unsigned_abs()).map(|seat| names.peer_host(seat, namespace, domain));
        let seats: Vec<String> = seats.collect();
        hosts.extend_from_slice(&seats);
        hosts.push(LOCAL.into());
        Self {
            authority: format!("{names} CA"),
            hold: plan.hold,
            member: names.member_common_name(namespace),
            hosts,
            client_hosts: plan.hosts.clone(),
            client_addresses: plan.addresses.clone(),
            server: names.server_name(namespace),
            seats,
            life: plan.life,
        }
    }

    pub(crate) fn subject(&self, certificate: Certificate) -> Subject {
        let local = [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
        match certificate {
            // etcd's JSON gateway shows it to etcd as a client, and is refused if it has a common name while
            // authentication is on.
            Certificate::Server => {
                let addresses = self.client_addresses.iter().map(ToString::to_string);
                let own = [self.server.clone(), LOCAL.into()];
                Subject {
                    common_name: None,
                    member: false,
                    hosts: [&self.hosts[..], &self.client_hosts].concat(),
                    addresses: [&local[..], &self.client_addresses].concat(),
                    // etcd tells its clients the members' own names.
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

/// The DNS domain in the members' URLs, which their certificates have to name.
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
