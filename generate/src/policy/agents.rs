//! The policies for the rights that the operator gives away. Kubernetes lets it give every right that it has itself: with
//! a Role of its own making, somebody with its token could have another account do what the other policies refuse to
//! the operator.

use k8s_openapi::api::admissionregistration::v1::ValidatingAdmissionPolicy;
use k8s_openapi::api::rbac::v1::PolicyRule;
use muster_api::protocol::names::CLUSTER_LABEL;
use muster_operator::samples::{agent_rules, rule};

use super::{list, policy, validation, writes};

const GROUP: &str = "rbac.authorization.k8s.io";
/// The name of the cluster whose Role is the model. Each name in its rules begins with it.
const MODEL: &str = "model";

/// The Roles: those of agents, with no other rights than these have.
pub(super) fn of_roles() -> anyhow::Result<ValidatingAdmissionPolicy> {
    let rules = agent_rules(MODEL)?;
    let mut known: Vec<String> = rules.iter().map(|rule| format!("({})", within(rule))).collect();
    // The Secret with the root password can have any name. The operator can read that itself, and mount it.
    let secret = within(&rule("", &["secrets"], &["get"], &[]));
    known.push(format!(
        "({secret} && has(it.resourceNames) && it.resourceNames.size() == 1)"
    ));
    let rules = format!("!has(object.rules) || object.rules.all(it, {})", known.join(" || "));
    let ours = validation(
        format!("{} && ({rules})", is_agents()),
        "the operator may write only agent Roles, named <cluster>-agent, with the permissions that agents need",
    );
    Ok(policy("roles", vec![writes(GROUP, &["roles"])], vec![ours]))
}

/// The RoleBindings: the agents' account gets the agents' Role.
pub(super) fn of_bindings() -> ValidatingAdmissionPolicy {
    let role = "object.roleRef.kind == 'Role' && object.roleRef.name == object.metadata.name";
    let account = "it.kind == 'ServiceAccount' && it.name == object.metadata.name && has(it.namespace) && it.namespace == object.metadata.namespace";
    let subjects = format!("has(object.subjects) && object.subjects.size() == 1 && object.subjects.all(it, {account})");
    let ours = validation(
        format!("{} && {role} && {subjects}", is_agents()),
        "the operator may write only agent RoleBindings, which bind Role <cluster>-agent to the service account of \
         the same name",
    );
    policy("bindings", vec![writes(GROUP, &["rolebindings"])], vec![ours])
}

/// The expression for the name of the cluster that an object belongs to.
fn cluster() -> String {
    format!("object.metadata.labels['{CLUSTER_LABEL}']")
}

/// The expression that an object has the name of the agents of its cluster.
fn is_agents() -> String {
    let labelled = format!("has(object.metadata.labels) && '{CLUSTER_LABEL}' in object.metadata.labels");
    format!("{labelled} && object.metadata.name == {} + '-agent'", cluster())
}

/// The expression that a rule gives no more than this one of the model.
fn within(rule: &PolicyRule) -> String {
    let groups = list(rule.api_groups.as_deref().unwrap_or_default());
    let resources = list(rule.resources.as_deref().unwrap_or_default());
    let verbs = list(&rule.verbs);
    let kind = format!("it.apiGroups == {groups} && it.resources == {resources}");
    let right = format!("{kind} && it.verbs.all(verb, verb in {verbs})");
    let Some(names) = &rule.resource_names else {
        return right;
    };
    let of_cluster = |name: &String| match name.trim_start_matches(MODEL) {
        "" => cluster(),
        rest => format!("{} + '{rest}'", cluster()),
    };
    let names: Vec<String> = names.iter().map(of_cluster).collect();
    let known = format!("it.resourceNames.all(name, name in [{}])", names.join(", "));
    format!("{right} && has(it.resourceNames) && it.resourceNames.size() > 0 && {known}")
}
