//! The manifests that install the operator: for all namespaces, and for its own alone.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{Deployment, DeploymentSpec};
use k8s_openapi::api::core::v1::{
    Container, EnvVar, Namespace, ObjectFieldSelector, PodSecurityContext, PodSpec, PodTemplateSpec, Probe,
    ResourceRequirements, ServiceAccount,
};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding, Subject};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use muster_operator::cli::{AGENT_IMAGE, BACKUP_IMAGE, OPERATOR_IMAGE};
use muster_operator::samples::{self, Users, confined, matching, port, quantities, role_ref, unprivileged, value};

use super::{manifest, rights, yaml};

pub(super) const NAME: &str = "muster-operator";
pub(super) const NAMESPACE: &str = "muster-system";
const PORT: u16 = 8080;
const LEASE_ROLE: &str = "muster-operator-lease";
const NAMESPACES: &str = "MUSTER_NAMESPACES";

/// The reason for the right that nobody likes to give.
const SECRETS: &str = "The operator creates and renews the Secrets of TLS clusters, and gets the Secrets that a spec \
    references by name. It does not list or watch Secrets.";

const COMMENT: &str = "\
Generated. The operator, watching all namespaces. Apply the CRDs first; policy.yaml requires Kubernetes 1.30 or later:
  kubectl apply --server-side -f crd.yaml -f namespace.yaml -f policy.yaml -f operator.yaml
Deleting the objects in this file leaves etcd clusters running.";

const OF_NAMESPACE: &str = "\
Generated. The operator's namespace. It is separate from operator.yaml, because deleting a namespace deletes all
etcd clusters in it.";

const ONE_NAMESPACE: &str = "\
Generated. The operator, watching only the namespace that it is installed in, with no RBAC permissions elsewhere:
  kubectl apply --server-side -f crd.yaml
  kubectl apply --server-side --namespace NAMESPACE -f one-namespace.yaml";

/// The operator for all namespaces.
pub(super) fn text() -> anyhow::Result<String> {
    Ok(manifest(COMMENT, objects()?))
}

/// The objects of the operator for all namespaces.
pub(super) fn objects() -> anyhow::Result<Vec<String>> {
    let role = ClusterRole {
        metadata: described(metadata(NAME, None), SECRETS),
        rules: Some(rights::everywhere()),
        ..ClusterRole::default()
    };
    installation(
        Some(NAMESPACE),
        [yaml(&role)?, yaml(&cluster_role_binding(NAME))?],
        None,
    )
}

/// The operator for its own namespace.
pub(super) fn one_namespace() -> anyhow::Result<String> {
    let rights = role(NAME, None, rights::of_clusters())?;
    let namespaces = field(NAMESPACES, "metadata.namespace");
    Ok(manifest(ONE_NAMESPACE, installation(None, rights, Some(namespaces))?))
}

/// The objects of an operator with these `rights` to what it looks after. `namespace` is its own; none in a manifest that
/// leaves it to kubectl. `namespaces` is the variable that names the namespaces to look after; none for all.
fn installation(
    namespace: Option<&str>,
    rights: [String; 2],
    namespaces: Option<EnvVar>,
) -> anyhow::Result<Vec<String>> {
    let account = ServiceAccount {
        metadata: metadata(NAME, namespace),
        ..ServiceAccount::default()
    };
    let mut objects = vec![yaml(&account)?];
    objects.extend(rights);
    objects.extend(role(LEASE_ROLE, namespace, rights::of_lease())?);
    objects.push(yaml(&deployment(namespace, namespaces))?);
    Ok(objects)
}

/// The namespace of the operator for all namespaces.
pub(super) fn namespace() -> anyhow::Result<String> {
    Ok(manifest(OF_NAMESPACE, vec![yaml(&namespace_object())?]))
}

pub(super) fn namespace_object() -> Namespace {
    let restricted = ["enforce", "audit", "warn"]
        .map(|mode| (format!("pod-security.kubernetes.io/{mode}"), "restricted".to_owned()));
    Namespace {
        metadata: ObjectMeta {
            name: Some(NAMESPACE.into()),
            labels: Some(restricted.into()),
            ..ObjectMeta::default()
        },
        ..Namespace::default()
    }
}

/// Binds a ClusterRole to the operator in its usual namespace.
pub(super) fn cluster_role_binding(role: &str) -> ClusterRoleBinding {
    ClusterRoleBinding {
        metadata: metadata(role, None),
        role_ref: role_ref("ClusterRole", role),
        subjects: Some(vec![subject(Some(NAMESPACE))]),
    }
}

/// A Role in the operator's own namespace, and its binding.
fn role(name: &str, namespace: Option<&str>, rules: Vec<PolicyRule>) -> anyhow::Result<[String; 2]> {
    let metadata = metadata(name, namespace);
    let role = Role {
        metadata: match name {
            NAME => described(metadata.clone(), SECRETS),
            _ => metadata.clone(),
        },
        rules: Some(rules),
    };
    let binding = RoleBinding {
        metadata,
        role_ref: role_ref("Role", name),
        subjects: Some(vec![subject(namespace)]),
    };
    Ok([yaml(&role)?, yaml(&binding)?])
}

fn subject(namespace: Option<&str>) -> Subject {
    Subject {
        kind: "ServiceAccount".into(),
        name: NAME.into(),
        namespace: namespace.map(str::to_owned),
        ..Subject::default()
    }
}

fn deployment(namespace: Option<&str>, namespaces: Option<EnvVar>) -> Deployment {
    Deployment {
        metadata: metadata(NAME, namespace),
        spec: Some(DeploymentSpec {
            replicas: Some(1),
            selector: matching(labels()),
            template: PodTemplateSpec {
                metadata: Some(ObjectMeta {
                    labels: Some(labels()),
                    ..ObjectMeta::default()
                }),
                spec: Some(pod(namespaces)),
            },
            ..DeploymentSpec::default()
        }),
        ..Deployment::default()
    }
}

fn pod(namespaces: Option<EnvVar>) -> PodSpec {
    PodSpec {
        service_account_name: Some(NAME.into()),
        termination_grace_period_seconds: Some(10),
        security_context: Some(PodSecurityContext {
            fs_group_change_policy: None,
            // The image names the user, and OpenShift another one.
            ..unprivileged(Users::OfPlatform)
        }),
        containers: vec![container(namespaces)],
        ..PodSpec::default()
    }
}

fn container(namespaces: Option<EnvVar>) -> Container {
    let mut env = vec![
        field("POD_NAME", "metadata.name"),
        field("POD_NAMESPACE", "metadata.namespace"),
        value("MUSTER_AGENT_IMAGE", AGENT_IMAGE),
        value("MUSTER_BACKUP_IMAGE", BACKUP_IMAGE),
    ];
    env.extend(namespaces);
    Container {
        name: "operator".into(),
        image: Some(OPERATOR_IMAGE.into()),
        args: Some(vec!["run".into()]),
        env: Some(env),
        ports: Some(vec![port("http", PORT)]),
        liveness_probe: Some(probe("/livez", 10, 6)),
        readiness_probe: Some(probe("/readyz", 2, 3)),
        resources: Some(ResourceRequirements {
            // The request is the operator's share of a busy node, where it must renew its Lease in time. kubeadm gives
            // as much to kube-controller-manager, whose Lease lasts as long.
            requests: Some(quantities("200m", "32Mi")),
            limits: Some([("memory".to_owned(), Quantity("256Mi".to_owned()))].into()),
            ..ResourceRequirements::default()
        }),
        security_context: Some(confined()),
        ..Container::default()
    }
}

pub(super) fn metadata(name: &str, namespace: Option<&str>) -> ObjectMeta {
    ObjectMeta {
        name: Some(name.into()),
        namespace: namespace.map(str::to_owned),
        labels: Some(labels()),
        ..ObjectMeta::default()
    }
}

/// The same with a description.
pub(super) fn described(metadata: ObjectMeta, text: &str) -> ObjectMeta {
    ObjectMeta {
        annotations: Some([("kubernetes.io/description".to_owned(), text.to_owned())].into()),
        ..metadata
    }
}

fn labels() -> BTreeMap<String, String> {
    BTreeMap::from([("app.kubernetes.io/name".to_owned(), NAME.to_owned())])
}

/// On a node with saturated CPU, a response can take longer than the default timeout of 1 s, and a restart only adds load.
fn probe(path: &str, period: i32, failures: i32) -> Probe {
    samples::probe(path, PORT, period, 10, failures)
}

fn field(name: &str, path: &str) -> EnvVar {
    let selector = ObjectFieldSelector {
        field_path: path.into(),
        api_version: None,
    };
    samples::downward(name, selector)
}
