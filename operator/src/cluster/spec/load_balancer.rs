//! Adds the addresses of the client Service's load balancer to the server certificate.

use std::net::IpAddr;

use muster_api::crd::template::ServiceType;

use super::ValidSpec;
use super::dns_name::is_subdomain;
use crate::pki::settings::{CertificateMaker, TlsPlan};

impl ValidSpec {
    /// Covers `addresses` if the operator issues the certificates. An outside issuer may refuse them, so otherwise they are
    /// only noted in `uncovered_addresses`.
    pub(crate) fn cover(&mut self, addresses: &[String]) {
        let is_balanced = self.service.spec.kind == Some(ServiceType::LoadBalancer);
        let Some(tls) = self.tls.as_mut().filter(|_| is_balanced) else {
            return;
        };
        for address in addresses {
            let address = address.to_ascii_lowercase();
            match address.parse::<IpAddr>() {
                Ok(ip) if tls.addresses.contains(&ip) => {}
                Err(_) if !is_subdomain(&address) || names_host(tls, &address) => {}
                _ if tls.maker != CertificateMaker::Operator => self.uncovered_addresses.push(address),
                Ok(ip) => tls.addresses.push(ip),
                Err(_) => tls.hosts.push(address),
            }
        }
    }

    /// The message about the addresses that the user has to add.
    pub(crate) fn uncovered(&self) -> Option<String> {
        let step = |address: &String| {
            let field = address.parse::<IpAddr>().map_or("dnsNames", |_| "ipAddresses");
            format!("{address} to spec.tls.{field}")
        };
        let steps: Vec<_> = self.uncovered_addresses.iter().map(step).collect();
        let issuer = match self.tls.as_ref()?.maker {
            CertificateMaker::Person(_) => "Once your server certificate has it",
            _ => "If the issuer allows it",
        };
        (!steps.is_empty()).then(|| {
            format!(
                "The server certificate may lack the address of the load balancer, and clients that connect to it \
                 would then reject it. {issuer}, add {}.",
                steps.join(" and ")
            )
        })
    }
}

fn names_host(tls: &TlsPlan, host: &str) -> bool {
    let wildcard = host.split_once('.').map(|(_, parent)| format!("*.{parent}"));
    tls.hosts
        .iter()
        .any(|name| name == host || Some(name) == wildcard.as_ref())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::desired::tests::desired;

    fn covered(kind: &str, tls: Value) -> ValidSpec {
        let spec = json!({ "size": 1, "service": { "spec": { "type": kind } }, "tls": tls });
        let mut spec = desired("db", &serde_json::from_value(spec).unwrap()).unwrap().spec;
        spec.cover(&["192.0.2.7", "LB.example.com", "no name"].map(str::to_owned));
        spec
    }

    #[test]
    fn the_operator_adds_the_addresses_of_a_load_balancer_once() {
        let spec = covered("LoadBalancer", json!({ "ipAddresses": ["192.0.2.7"] }));
        assert_eq!(spec.uncovered(), None);
        let tls = spec.tls.unwrap();
        assert_eq!(
            json!([tls.hosts, tls.addresses]),
            json!([["lb.example.com"], ["192.0.2.7"]])
        );
        assert!(covered("NodePort", json!({})).tls.unwrap().addresses.is_empty());
    }

    #[test]
    fn an_outside_issuer_is_asked_only_for_what_the_spec_lists() {
        let tls = json!({ "mode": "CertManager", "issuerRef": { "name": "ca" }, "dnsNames": ["*.example.com"] });
        let spec = covered("LoadBalancer", tls);
        let message = spec.uncovered().unwrap();
        assert!(message.ends_with("add 192.0.2.7 to spec.tls.ipAddresses."), "{message}");
        assert!(spec.tls.unwrap().addresses.is_empty());
    }
}
