//! Decides whether an issuer refuses the pods' short names, such as `db-0.db-peer`.
//!
//! An issuer's policy may list the names that it signs. The short names are a convenience, so they must keep a cluster
//! neither from starting nor from renewing its server certificate.

use k8s_openapi::jiff::Timestamp;
use kube::api::DynamicObject;
use muster_api::protocol::names::Certificate;

use super::external_secrets::text;
use super::verify::{self, Maker, VerifyError};
use super::{Data, Request, Secrets, Source, key, leaf_in};

/// Whether the request for a Certificate's current spec was denied or has failed. A request that is pending, for
/// example because the issuer does not exist yet, has not.
pub(crate) fn has_failed(certificate: &DynamicObject) -> bool {
    let conditions = certificate.data["status"]["conditions"].as_array();
    conditions.into_iter().flatten().any(|condition| {
        condition["type"] == "Issuing"
            && condition["status"] == "False"
            && condition["observedGeneration"].as_i64() == certificate.metadata.generation
    })
}

/// Whether to request the server certificate without the short names. `denied` is whether the request with them has
/// failed. An issuer may also sign names that its name constraints forbid, which makes the certificate in `issued`
/// unusable.
///
/// Names that etcd already serves are never given up, because clients may depend on them.
pub(crate) fn are_refused(request: &Request, own: &Secrets, issued: &Source, denied: bool, now: Timestamp) -> bool {
    let has_them = |data: &Data| {
        let names = verify::names(text(data, key::CERTIFICATE)).unwrap_or_default();
        request.short_names.iter().all(|name| names.contains(name))
    };
    if own.certificates.get(&Certificate::Server).is_some_and(has_them) {
        return false;
    }
    let Some(data) = issued.data.as_ref().filter(|data| has_them(data)) else {
        return denied;
    };
    let authorities = verify::authorities(text(data, key::TRUSTED));
    let subject = request.subject(Certificate::Server);
    let leaf = leaf_in(data, &subject, &authorities, Maker::Other(now));
    !authorities.is_empty() && leaf == Err(VerifyError::Signer)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_failure_of_the_current_spec_counts() {
        let failed = |kind: &str, status: &str, generation: i64| {
            let condition = json!({ "type": kind, "status": status, "observedGeneration": generation });
            let object = json!({ "metadata": { "generation": 2 }, "status": { "conditions": [condition] } });
            has_failed(&serde_json::from_value(object).unwrap())
        };
        assert!(failed("Issuing", "False", 2));
        assert!(!failed("Issuing", "False", 1) && !failed("Issuing", "True", 2) && !failed("Ready", "False", 2));
    }
}
