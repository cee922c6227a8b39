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
