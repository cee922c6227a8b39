//! Checks the keys and the names of the mounted certificates, where no operator has done so.

use std::fs;

use muster_api::protocol::names::{Certificate, Names};
use muster_http::subject::{Holder, Required};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;

use super::{Cause, Unusable};
use crate::pod::certificates::Certificates;

/// The pod that the certificates are for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Place<'a> {
    pub(crate) names: &'a Names,
    pub(crate) namespace: &'a str,
    pub(crate) domain: &'a str,
    pub(crate) seat: u32,
}

/// The first certificate that does not fit its key or this pod.
pub(crate) fn find_misfit(certificates: &Certificates, place: Place<'_>) -> Option<Unusable> {
    let Place { names, namespace, .. } = place;
    let member = names.member_common_name(namespace);
    let of_peer = [
        names.server_name(namespace),
        names.peer_host(place.seat, namespace, place.domain),
    ];
    let of_server = [&of_peer[..], &["localhost".to_owned()]].concat();
    Certificate::MOUNTED.into_iter().find_map(|which| {
        let required = Required {
            common_name: (which != Certificate::Server).then_some(&member),
            names: match which {
                Certificate::Server => &of_server,
                Certificate::Peer => &of_peer,
                Certificate::Agent | Certificate::Client => &[],
            },
            is_server: which != Certificate::Agent,
        };
        let read = |file| fs::read(certificates.path(which, file)).unwrap_or_default();
        let fault = fault(&read("tls.crt"), &read("tls.key"), required)?;
        Some(Unusable {
            certificate: which,
            issuer: String::new(),
            cause: Cause::Misfit(fault),
        })
    })
}

fn fault(chain: &[u8], key: &[u8], required: Required<'_>) -> Option<String> {
    let leaf = CertificateDer::from_pem_slice(chain).ok()?;
    let holder = Holder::of(&leaf)?;
    let key = PrivateKeyDer::from_pem_slice(key).ok();
    if key.is_none_or(|key| CertifiedKey::from_der(vec![leaf], key, &muster_http::crypto::provider()).is_err()) {
        return Some("no matching certificate and key in tls.crt and tls.key".to_owned());
    }
    holder
        .check(required)
        .err()
        .map(|misfit| format!("a certificate {misfit}"))
}

#[cfg(test)]
mod tests {
    use muster_test_support::authority::TestAuthority;

    use super::*;

    /// The finding for sound certificates, after `change` has issued one of them again.
    fn found(change: Option<(&str, Option<&str>, &[&str])>, breaks_key: bool) -> String {
        let (folder, ca) = (tempfile::tempdir().unwrap(), TestAuthority::new().unwrap());
        let names = Names::new("db").headless();
        let member = names.member_common_name("ns");
        let hosts = ["db.ns.svc", "*.db-headless.ns.svc.cluster.local", "localhost"];
        let sound: [(_, _, &[&str]); 3] = [
            ("server", Some("any"), &hosts),
            ("peer", None, &hosts[..2]),
            ("agent", None, &[]),
        ];
        for (which, common_name, hosts) in sound.into_iter().chain(change) {
            let hosts = hosts.iter().map(ToString::to_string).collect();
            ca.issue(&folder.path().join(which), common_name.unwrap_or(&member), hosts)
                .unwrap();
        }
        if breaks_key {
            fs::copy(folder.path().join("agent/tls.key"), folder.path().join("peer/tls.key")).unwrap();
        }
        let place = Place {
            names: &names,
            namespace: "ns",
            domain: "cluster.local",
            seat: 1,
        };
        let found = find_misfit(&Certificates::of_folder("db.ns.svc", folder.path()), place);
        found.map(|found| found.to_string()).unwrap_or_default()
    }

    #[test]
    fn a_certificate_that_does_not_fit_is_named_with_what_it_needs() {
        assert_eq!(found(None, false), "");
        let member = Names::new("db").member_common_name("ns");
        for (change, words) in [
            (
                ("agent", Some("etcd"), &[][..]),
                format!("\"etcd\", but \"{member}\" is required"),
            ),
            (
                ("agent", None, &["0.0.0.0"]),
                "agent Secret has a certificate that must not list".to_owned(),
            ),
            (
                ("peer", None, &["db.ns.svc"]),
                "not valid for db-1.db-headless.ns.svc.cluster.local;".to_owned(),
            ),
            (
                ("server", None, &["0.0.0.0"]),
                "server Secret has a certificate that is not valid for db.ns.svc".to_owned(),
            ),
        ] {
            let message = found(Some(change), false);
            assert!(message.contains(&words), "{message}");
        }
        assert!(found(None, true).starts_with("the peer Secret has no matching certificate and key"));
    }
}
