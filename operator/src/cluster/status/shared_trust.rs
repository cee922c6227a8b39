//! The warning that etcd accepts client certificates which may be meant for something else.

use muster_api::Reason;

use crate::k8s::conditions::{Finding, SHARED_TRUST};
use crate::pki::{CertificateState, Exposure};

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
    use super::*;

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
            (" shares-ca named-server", Reason::SharedCA, "a CA of its own"),
            (" shares-ca", Reason::SharedCA, "a CA of its own"),
        ] {
            let found = found(words).unwrap();
            assert_eq!(found.reason, reason);
            assert!(found.message.contains(step), "{}", found.message);
        }
    }
}
