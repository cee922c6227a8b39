//! The right to change owner references, without the power to delete.
//!
//! With the admission plugin `OwnerReferencesPermissionEnforcement`, as on OpenShift, changing an object's owners requires
//! the RBAC verb `delete` on it. The plugin only asks the authorizer, so an admission policy can deny every actual
//! deletion. The ClusterRole is in the same manifest as that policy, so that no installation has one without the other.

use k8s_openapi::api::admissionregistration::v1::ValidatingAdmissionPolicy;
use k8s_openapi::api::rbac::v1::ClusterRole;

use super::{of, policy, validation};
use crate::operator::{described, metadata};
use crate::rights;

pub(super) const ROLE: &str = "muster-operator-owners";

/// The resources whose owners the operator changes, and which it never deletes.
const RESOURCES: [(&str, &[&str]); 6] = [
    ("", &["configmaps", "secrets", "serviceaccounts", "services"]),
    ("apps", &["statefulsets"]),
    ("batch", &["cronjobs"]),
    ("cert-manager.io", &["certificates"]),
    ("policy", &["poddisruptionbudgets"]),
    ("rbac.authorization.k8s.io", &["rolebindings", "roles"]),
];

/// The policy that denies the deletions which [`role`] would allow.
pub(super) fn denial() -> ValidatingAdmissionPolicy {
    let deletions = RESOURCES.map(|(group, resources)| of(group, resources, &["DELETE"]));
    let never = validation(
        "false",
        "the operator may not delete objects of this kind: it has the verb only to change their owner references",
    );
    policy("owners", deletions.into(), vec![never])
}

/// The ClusterRole with the verb `delete`.
pub(super) fn role() -> ClusterRole {
    let description = format!(
        "Changing owner references requires the verb delete on OpenShift. The ValidatingAdmissionPolicy {ROLE} denies \
         all deletions that this role would allow."
    );
    let rules = RESOURCES.map(|(group, resources)| rights::rule(group, resources, &["delete"]));
    ClusterRole {
        metadata: described(metadata(ROLE, None), &description),
        rules: Some(rules.into()),
        ..ClusterRole::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_operator_can_change_the_owners_of_everything_that_it_owns() {
        for rule in rights::of_clusters() {
            let has = |verb: &str| rule.verbs.iter().any(|found| found == verb);
            let group = &rule.api_groups.as_ref().unwrap()[0];
            for resource in rule
                .resources
                .iter()
                .flatten()
                .filter(|_| has("create") && has("patch"))
            {
                let granted = RESOURCES
                    .iter()
                    .any(|(found, resources)| found == group && resources.contains(&resource.as_str()));
                // A resource in both lists would lose the deletions that the operator needs.
                assert_ne!(has("delete"), granted, "{resource}");
            }
        }
    }
}
