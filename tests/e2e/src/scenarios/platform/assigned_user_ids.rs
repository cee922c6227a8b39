//! A platform that assigns the user IDs of pods, as OpenShift does.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::scenario::{Scenario, scenario};
use crate::wait::{secs, until};
use crate::world::{OPERATOR, SYSTEM};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "assigned-users",
    "the platform assigns each pod a user and refuses others, as OpenShift does: a cluster of 1 becomes one of 3",
    assigned_users
)
.alone()];

const GROUP: &str = "security.openshift.io";
/// A user ID from a namespace's range.
const USER: i64 = 1_000_730_000;
/// The name of the two admission policies.
const POLICY: &str = "e2e-assigned-users";

async fn assigned_users(cx: &Ctx) -> Result<()> {
    let kubectl = cx.kubectl.clone();
    cx.at_end("the platform chooses no users any more", async move {
        remove(&kubectl).await
    });
    cx.step(format!(
        "the platform has the API group {GROUP}, assigns users, and refuses others"
    ));
    cx.kubectl.apply(&definition()).await?;
    for object in [assigns(&cx.namespace), refuses(&cx.namespace)] {
        cx.kubectl.apply(&bound(&object)).await?;
        cx.kubectl.apply(&object).await?;
    }
    until("the API group to be there", secs(30), async || {
        ensure!(serves(&cx.kubectl).await?, "it is not");
        Ok(())
    })
    .await?;
    until("the platform to refuse a user of the pod's own", secs(30), async || {
        let confined = json!({ "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] } });
        let own_user =
            json!({ "runAsUser": 65532, "runAsNonRoot": true, "seccompProfile": { "type": "RuntimeDefault" } });
        let container = json!({ "name": "a", "image": "a", "securityContext": confined });
        let pod = json!({ "apiVersion": "v1", "kind": "Pod", "metadata": { "name": "own-user" },
            "spec": { "securityContext": own_user, "containers": [container] } });
        let args = ["create", "--dry-run=server", "-f", "-"];
        let said = cx.kubectl.refused(&args, Some(&pod)).await?;
        ensure!(said.contains("not in the range"), "refused otherwise: {said}");
        Ok(())
    })
    .await?;
    restart(&Kubectl::new(SYSTEM)).await?;

    let cluster = cx.cluster("demo");
    cluster.create(1).await?;
    cluster.scale(3, By::Patch).await?;
    let path = "jsonpath={.items[*].spec.securityContext.runAsUser}";
    let users = cx.kubectl.run(&["get", "pods", "-o", path]).await?;
    ensure!(users == format!("{USER} {USER} {USER}"), "the users are {users}");
    Ok(())
}

async fn remove(kubectl: &Kubectl) -> Result<()> {
    let kinds = "mutatingadmissionpolicy,mutatingadmissionpolicybinding,validatingadmissionpolicy,validatingadmissionpolicybinding";
    kubectl
        .run_line(&format!("delete {kinds} {POLICY} --ignore-not-found"))
        .await?;
    kubectl
        .run_line(&format!(
            "delete customresourcedefinition securitycontextconstraints.{GROUP} --ignore-not-found"
        ))
        .await?;
    until("the API group to go", secs(30), async || {
        ensure!(!serves(kubectl).await?, "it is still there");
        Ok(())
    })
    .await?;
    restart(&Kubectl::new(SYSTEM)).await
}

/// The operator detects the platform only when it starts.
async fn restart(system: &Kubectl) -> Result<()> {
    system
        .run_line(&format!("rollout restart deployment {OPERATOR}"))
        .await?;
    let line = format!("rollout status deployment {OPERATOR} --timeout=90s");
    system.run_line(&line).await.map(drop)
}

async fn serves(kubectl: &Kubectl) -> Result<bool> {
    Ok(kubectl.run_line("get --raw /apis").await?.contains(GROUP))
}

fn definition() -> Value {
    let schema = json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true });
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {
            "name": format!("securitycontextconstraints.{GROUP}"),
            "annotations": { "api-approved.kubernetes.io": "unapproved, a part of a test" },
        },
        "spec": {
            "group": GROUP,
            "scope": "Cluster",
            "names": {
                "plural": "securitycontextconstraints",
                "singular": "securitycontextconstraints",
                "kind": "SecurityContextConstraints",
                "listKind": "SecurityContextConstraintsList",
            },
            "versions": [{ "name": "v1", "served": true, "storage": true, "schema": { "openAPIV3Schema": schema } }],
        },
    })
}

/// A policy for the pods of a namespace.
fn policy(version: &str, kind: &str, namespace: &str, rest: Value) -> Value {
    let pods = json!({ "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"] });
    let here = json!({ "name": "here", "expression": format!("request.namespace == '{namespace}'") });
    let mut policy = json!({
        "apiVersion": format!("admissionregistration.k8s.io/{version}"),
        "kind": kind,
        "metadata": { "name": POLICY },
        "spec": { "matchConstraints": { "resourceRules": [pods] }, "matchConditions": [here], "failurePolicy": "Fail" },
    });
    for (field, value) in rest.as_object().into_iter().flatten() {
        policy["spec"][field] = value.clone();
    }
    policy
}

/// Gives a pod without `runAsUser` a user ID from the range, and the same `fsGroup`.
fn assigns(namespace: &str) -> Value {
    let named = "has(object.spec.securityContext) && has(object.spec.securityContext.runAsUser)";
    let assigned = format!("Object.spec.securityContext{{runAsUser: {USER}, fsGroup: {USER}}}");
    let expression = format!("{named} ? Object{{}} : Object{{spec: Object.spec{{securityContext: {assigned}}}}}");
    let mutation = json!({ "patchType": "ApplyConfiguration", "applyConfiguration": { "expression": expression } });
    let rest = json!({ "reinvocationPolicy": "Never", "mutations": [mutation] });
    policy("v1beta1", "MutatingAdmissionPolicy", namespace, rest)
}

/// Refuses a pod with another user or group.
fn refuses(namespace: &str) -> Value {
    let context = "object.spec.securityContext";
    let expression =
        format!("{context}.runAsUser == {USER} && {context}.fsGroup == {USER} && !has({context}.runAsGroup)");
    let validation = json!({ "expression": expression, "message": "runAsUser, fsGroup: not in the range" });
    policy(
        "v1",
        "ValidatingAdmissionPolicy",
        namespace,
        json!({ "validations": [validation] }),
    )
}

/// The binding that puts a policy in force.
fn bound(policy: &Value) -> Value {
    let kind = format!("{}Binding", policy["kind"].as_str().unwrap_or_default());
    let mut spec = json!({ "policyName": POLICY });
    if kind.starts_with("Validating") {
        spec["validationActions"] = json!(["Deny"]);
    }
    json!({ "apiVersion": policy["apiVersion"], "kind": kind, "metadata": { "name": POLICY }, "spec": spec })
}
