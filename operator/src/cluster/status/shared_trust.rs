//! The warning that etcd accepts client certificates which may be meant for something else.

use muster_api::Reason;
use muster_api::crd::status::EtcdClusterStatus;
use muster_api::values::version::Version;

use crate::k8s::conditions::{Finding, SHARED_TRUST};
use crate::pki::{CertificateState, Exposure};

/// The first release whose agents give etcd's JSON gateway a certificate of its own.
const NAMELESS_GATEWAY: Version = Version::new(0, 2, 0);

/// The `SharedTrust` condition of a cluster with authentication whose gateway presents a certificate with a common name. Any
/// name counts, because the operator does not know the users that were added with etcdctl.
pub(super) fn gateway(certificates: &CertificateState, status: &EtcdClusterStatus) -> Option<Finding> {
    let authenticates = status.auth.as_ref().is_some_and(|auth| auth.enabled);
    let is_old = |version: &Option<String>| {
        let is_old = |text: &String| text.parse().is_ok_and(|version: Version| version < NAMELESS_GATEWAY);
        version.as_ref().is_none_or(is_old)
    };
    let has_old_agent = status.seats.iter().any(|seat| is_old(&seat.agent_version));
    let message = "The server certificate has a common name, and some agents are older than 0.2.0. If that name is an etcd \
                   user, as the members' name is, a request to the JSON gateway without a token runs as that user. Set \
                   spec.agent.update: Rolling, and remove spec.agent.image if it names an older release.";
    (certificates.named_server && authenticates && has_old_agent)
        .then(|| Finding::new(SHARED_TRUST, true, Reason::GatewayExposed, message))
}

/// The `SharedTrust` condition about CAs. It does not name the other cluster, which may belong to another tenant.
pub(super) fn finding(certificates: &CertificateState) -> Option<Finding> {
    let (reason, state, action) = match certificates.exposure? {
        Exposure::Root => (
            Reason::RootCATrusted,
            "etcd accepts client certificates from every issuer below the root CA, including those of other clusters.",
            "Issue the certificates of this cluster and its clients from an intermediate CA that nothing else uses, \
             then set spec.tls.trust: Issuer. To trust the whole root, set spec.tls.trust: Root.",
        ),
        Exposure::OtherRoot => (
            Reason::RootCATrusted,
            "ca.crt lists a root CA that is not in the chain of the cluster's certificates, so etcd accepts client \
             certificates from every issuer below it.",
            "List only the CAs that issue this cluster's and its clients' certificates in ca.crt. To trust every \
             root, set spec.tls.trust: Root.",
        ),
        Exposure::Shared => (
            Reason::SharedCA,
            "This cluster trusts a CA that issues another cluster's certificates, directly or through an intermediate, \
             so it accepts that cluster's clients.",
            "Give each cluster a CA of its own, with spec.tls.issuerRef or in the Secrets of spec.tls.secretNames.",
        ),
    };
    let action = match certificates.rotation {
        Some(_) => "A CA rotation is in progress and may end this: see the CARotation condition.",
        None => action,
    };
    Some(Finding::new(SHARED_TRUST, true, reason, format!("{state} {action}")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_named_server_certificate_is_reported_until_all_agents_are_updated() {
        let reason = |words: &str, enabled: bool, version: &str| {
            let text = format!("a b 2027-01-01T00:00:00Z 2027-01-01T00:00:00Z 2027-01-01T00:00:00Z{words}");
            let seat = json!({ "name": "db-0", "phase": "Voter", "agentVersion": version });
            let status = serde_json::from_value(json!({ "auth": { "enabled": enabled }, "seats": [seat] })).unwrap();
            gateway(&text.parse().unwrap(), &status).map(|found| found.reason)
        };
        assert_eq!(reason(" named-server", true, "0.1.0"), Some(Reason::GatewayExposed));
        assert_eq!(reason(" named-server", true, "0.2.0"), None);
        assert_eq!(reason(" named-server", false, "0.1.0"), None);
        assert_eq!(reason("", true, "0.1.0"), None);
    }

    #[test]
    fn the_recorded_exposure_gives_the_reason_and_the_next_step() {
        let found = |words: &str| {
            let text = format!("a b 2027-01-01T00:00:00Z 2027-01-01T00:00:00Z 2027-01-01T00:00:00Z{words}");
            finding(&text.parse().unwrap())
        };
        assert_eq!(found(""), None);
        for (words, reason, step) in [
            (" trusts-root", Reason::RootCATrusted, "set spec.tls.trust: Issuer"),
            (" held-retire@ trusts-root peer", Reason::RootCATrusted, "CARotation"),
            (" trusts-other-root", Reason::RootCATrusted, "List only"),
            (" shares-ca", Reason::SharedCA, "a CA of its own"),
        ] {
            let found = found(words).unwrap();
            assert_eq!(found.reason, reason);
            assert!(found.message.contains(step), "{}", found.message);
        }
    }
}
