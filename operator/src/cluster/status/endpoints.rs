//! Derives `status.endpoints`: where clients connect.

use muster_api::crd::endpoints::Endpoints;
use muster_api::crd::status::MemberStatus;
use muster_api::protocol::names::{CLIENT_PORT, Certificate};
use muster_api::protocol::transport::Transport;

use super::ReconcileOutcome;
use crate::cluster::desired::DesiredCluster;
use crate::cluster::observe::ObservedCluster;
use crate::pki::domain_of_members;
use crate::pki::settings::CertificateMaker;

/// The endpoints after a reconciliation. A spec that was not applied does not change them.
pub(super) fn after(observed: &ObservedCluster, outcome: &ReconcileOutcome<'_>) -> Option<Endpoints> {
    match outcome {
        ReconcileOutcome::Applied(_, input) => of(input.cluster, &input.status.members),
        _ => observed.cluster.status.as_ref()?.endpoints.clone(),
    }
}

fn of(cluster: &DesiredCluster, members: &[MemberStatus]) -> Option<Endpoints> {
    let spec = &cluster.spec;
    let namespace = spec.namespace.as_deref()?;
    let secure = match cluster.switch.pods {
        Transport::Plain => false,
        // Clients are to move to what the spec asks for.
        Transport::Both => spec.transport.has_tls(),
        Transport::Tls => true,
    };
    let url = |host: &str, port: u16| format!("{}://{host}:{port}", if secure { "https" } else { "http" });
    let service = spec.names.server_name(namespace);
    // With the domain, because a server certificate need not have the pods' short names.
    let domain = domain_of_members(&spec.names, namespace, members);
    let hosts = (0..spec.size).filter_map(|seat| Some(spec.names.peer_host(seat, namespace, domain?)));
    let issues = (spec.tls.as_ref()).is_some_and(|tls| !matches!(tls.maker, CertificateMaker::Person(_)));
    Some(Endpoints {
        client: url(&service, CLIENT_PORT),
        http: url(&service, spec.pods.http_port.unwrap_or(CLIENT_PORT)),
        members: hosts.map(|host| url(&host, CLIENT_PORT)).collect(),
        secret_name: (secure && issues).then(|| spec.names.certificate(Certificate::Client)),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::desired::tests::desired;

    /// The endpoints of a cluster with this spec, whose pods have this transport.
    fn shown(spec: Value, pods: Transport, members: &[MemberStatus]) -> Value {
        let mut cluster = desired("db", &serde_json::from_value(spec).unwrap()).unwrap();
        (cluster.spec.namespace, cluster.switch.pods) = (Some("apps".into()), pods);
        json!(of(&cluster, members))
    }

    #[test]
    fn the_members_are_the_wanted_seats_in_the_domain_of_the_member_list() {
        let member = json!({
            "id": "00000000000000a0", "name": "db-0", "role": "Voter", "started": true,
            "peerURL": "https://db-0.db-peer.apps.svc.example.org:2380",
        });
        let spec = json!({ "size": 2, "tls": { "mode": "Auto" }, "network": { "httpPort": 2378 } });
        let expected = json!({
            "client": "https://db.apps.svc:2379", "http": "https://db.apps.svc:2378", "secretName": "db-client-tls",
            "members": ["https://db-0.db-peer.apps.svc.example.org:2379", "https://db-1.db-peer.apps.svc.example.org:2379"],
        });
        assert_eq!(
            shown(spec, Transport::Tls, &[serde_json::from_value(member).unwrap()]),
            expected
        );
    }

    #[test]
    fn the_scheme_is_one_that_the_pods_serve_and_only_a_secret_that_muster_renews_is_named() {
        let both = json!({ "mode": "Auto", "plaintextClients": "Accepted" });
        let own = json!({ "mode": "Secrets", "secretNames": { "server": "a", "peer": "b", "agent": "c" } });
        for (tls, pods, scheme, has_secret) in [
            (json!({ "mode": "Disabled" }), Transport::Plain, "http", false),
            (json!({ "mode": "Disabled" }), Transport::Both, "http", false),
            (both.clone(), Transport::Plain, "http", false),
            (both, Transport::Both, "https", true),
            (own, Transport::Tls, "https", false),
        ] {
            let url = format!("{scheme}://db.apps.svc:2379");
            let mut expected = json!({ "client": url, "http": url });
            if has_secret {
                expected["secretName"] = json!("db-client-tls");
            }
            assert_eq!(
                shown(json!({ "size": 3, "tls": tls }), pods, &[]),
                expected,
                "{tls}, {pods:?}"
            );
        }
    }
}
