//! The policy that leaves the operator no Deployments but those of archivers. Their pods are checked as those of Jobs are.

use k8s_openapi::api::admissionregistration::v1::ValidatingAdmissionPolicy;
use muster_api::crd::backup::continuous::archiver_name;
use muster_api::protocol::names::ARCHIVER_LABEL;

use super::{of, policy, validation};

/// The label counts in the selector: that is immutable, and keeps a Deployment from adopting the ReplicaSets of others.
pub(super) fn of_archivers() -> ValidatingAdmissionPolicy {
    let (suffix, labels) = (archiver_name(""), "it.spec.selector.matchLabels");
    let is_archiver =
        format!("it.metadata.name.endsWith('{suffix}') && has({labels}) && '{ARCHIVER_LABEL}' in {labels}");
    let validations = vec![
        validation(
            format!("[object, oldObject].all(it, it == null || ({is_archiver}))"),
            format!(
                "the operator may write and delete only Deployments that are named <schedule>{suffix} and select pods by \
                 the label {ARCHIVER_LABEL}"
            ),
        ),
        validation(
            "object == null || !has(object.spec.replicas) || object.spec.replicas <= 1",
            "an archiver's Deployment must have at most one replica",
        ),
    ];
    let deployments = of("apps", &["deployments"], &["CREATE", "UPDATE", "DELETE"]);
    policy("archivers", vec![deployments], validations)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::backup::tests::archiver;
    use crate::generate::policy::tests::{created, written};

    #[test]
    fn the_operator_has_no_deployment_but_an_archiver() {
        let own = json!(archiver());
        assert_eq!(written(&of_archivers(), &own, &Value::Null), [""; 0]);
        for (path, value) in [
            ("/metadata/name", json!("shop")),
            ("/spec/selector/matchLabels", json!({ "app": "shop" })),
        ] {
            let mut other = own.clone();
            *other.pointer_mut(path).unwrap() = value;
            for (old, new) in [(&Value::Null, &other), (&other, &own), (&other, &Value::Null)] {
                let said = written(&of_archivers(), old, new);
                assert!(said.len() == 1 && said[0].contains("only Deployments"), "{said:?}");
            }
        }
        let mut many = own;
        many["spec"]["replicas"] = json!(2);
        let said = created("deployments", &many);
        assert!(said.len() == 1 && said[0].contains("one replica"), "{said:?}");
    }
}
