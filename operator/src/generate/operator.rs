//! The manifests that install the operator: for all namespaces, and for its own alone.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{Deployment, DeploymentSpec};
use k8s_openapi::api::core::v1::{
    Container, EnvVar, EnvVarSource, Namespace, ObjectFieldSelector, PodSecurityContext, PodSpec, PodTemplateSpec,
    Probe, ResourceRequirements, ServiceAccount,
};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding, Subject};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};

use super::{manifest, rights, yaml};
use crate::cli::{AGENT_IMAGE, BACKUP_IMAGE, OPERATOR_IMAGE};
use crate::k8s::container::{self, confined, port, quantities, unprivileged, value};
use crate::k8s::platform::Users;
use crate::k8s::rbac::role_ref;

pub(super) const NAME: &str = "muster-operator";
pub(super) const NAMESPACE: &str = "muster-system";
const PORT: u16 = 8080;
const LEASE_ROLE: &str = "muster-operator-lease";
pub(super) const NAMESPACES: &str = "MUSTER_NAMESPACES";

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

/// The differences between installations.
pub(super) struct Installation<'a> {
    /// The operator's own namespace; none in a manifest that leaves it to kubectl.
    pub(super) namespace: Option<&'a str>,
    /// The variable that names the namespaces to look after; none for all.
    pub(super) namespaces: Option<EnvVar>,
}

/// The installation of `operator.yaml`.
pub(super) const USUAL: Installation<'_> = Installation {
    namespace: Some(NAMESPACE),
    namespaces: None,
};

/// The operator for all namespaces.
pub(super) fn text() -> anyhow::Result<String> {
    Ok(manifest(COMMENT, objects()?))
}

/// The objects of the operator for all namespaces.
pub(super) fn objects() -> anyhow::Result<Vec<String>> {
    let mut objects = vec![yaml(&USUAL.account())?];
    objects.extend(USUAL.rights_everywhere()?);
    objects.extend(USUAL.rights_to_lease()?);
    objects.push(yaml(&USUAL.deployment())?);
    Ok(objects)
}

/// The operator for its own namespace.
pub(super) fn one_namespace() -> anyhow::Result<String> {
    let installation = Installation {
        namespace: None,
        namespaces: Some(field(NAMESPACES, "metadata.namespace")),
    };
    let mut objects = vec![yaml(&installation.account())?];
    objects.extend(installation.rights_in(None)?);
    objects.extend(installation.rights_to_lease()?);
    objects.push(yaml(&installation.deployment())?);
    Ok(manifest(ONE_NAMESPACE, objects))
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

impl Installation<'_> {
    pub(super) fn account(&self) -> ServiceAccount {
        ServiceAccount {
            metadata: self.metadata(),
            ..ServiceAccount::default()
        }
    }

    /// The rights in all namespaces.
    pub(super) fn rights_everywhere(&self) -> anyhow::Result<Vec<String>> {
        Ok(vec![
            yaml(&ClusterRole {
                metadata: described(everywhere()),
                rules: Some(rights::everywhere()),
                ..ClusterRole::default()
            })?,
            yaml(&ClusterRoleBinding {
                metadata: everywhere(),
                role_ref: role_ref("ClusterRole", NAME),
                subjects: Some(vec![self.subject()]),
            })?,
        ])
    }

    /// The rights in one namespace that the operator looks after.
    pub(super) fn rights_in(&self, namespace: Option<&str>) -> anyhow::Result<Vec<String>> {
        self.role(NAME, namespace, rights::of_clusters())
    }

    /// The rights in the operator's own namespace.
    pub(super) fn rights_to_lease(&self) -> anyhow::Result<Vec<String>> {
        self.role(LEASE_ROLE, self.namespace, rights::of_lease())
    }

    fn role(&self, name: &str, namespace: Option<&str>, rules: Vec<PolicyRule>) -> anyhow::Result<Vec<String>> {
        let metadata = ObjectMeta {
            name: Some(name.into()),
            namespace: namespace.map(str::to_owned),
            ..everywhere()
        };
        Ok(vec![
            yaml(&Role {
                metadata: match name {
                    NAME => described(metadata.clone()),
                    _ => metadata.clone(),
                },
                rules: Some(rules),
            })?,
            yaml(&RoleBinding {
                metadata,
                role_ref: role_ref("Role", name),
                subjects: Some(vec![self.subject()]),
            })?,
        ])
    }

    pub(super) fn metadata(&self) -> ObjectMeta {
        ObjectMeta {
            namespace: self.namespace.map(str::to_owned),
            ..everywhere()
        }
    }

    pub(super) fn subject(&self) -> Subject {
        Subject {
            kind: "ServiceAccount".into(),
            name: NAME.into(),
            namespace: self.namespace.map(str::to_owned),
            ..Subject::default()
        }
    }

    pub(super) fn deployment(&self) -> Deployment {
        Deployment {
            metadata: self.metadata(),
            spec: Some(DeploymentSpec {
                replicas: Some(1),
                selector: LabelSelector {
                    match_labels: Some(labels()),
                    ..LabelSelector::default()
                },
                template: PodTemplateSpec {
                    metadata: Some(ObjectMeta {
                        labels: Some(labels()),
                        ..ObjectMeta::default()
                    }),
                    spec: Some(self.pod()),
                },
                ..DeploymentSpec::default()
            }),
            ..Deployment::default()
        }
    }

    fn pod(&self) -> PodSpec {
        PodSpec {
            service_account_name: Some(NAME.into()),
            termination_grace_period_seconds: Some(10),
            security_context: Some(PodSecurityContext {
                fs_group_change_policy: None,
                // The image names the user, and OpenShift another one.
                ..unprivileged(Users::OfPlatform)
            }),
            containers: vec![self.container()],
            ..PodSpec::default()
        }
    }

    fn container(&self) -> Container {
        let mut env = vec![
            field("POD_NAME", "metadata.name"),
            field("POD_NAMESPACE", "metadata.namespace"),
            value("MUSTER_AGENT_IMAGE", AGENT_IMAGE),
            value("MUSTER_BACKUP_IMAGE", BACKUP_IMAGE),
        ];
        env.extend(self.namespaces.clone());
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
}

pub(super) fn everywhere() -> ObjectMeta {
    ObjectMeta {
        name: Some(NAME.into()),
        labels: Some(labels()),
        ..ObjectMeta::default()
    }
}

/// The same with the reason for the right that nobody likes to give.
fn described(metadata: ObjectMeta) -> ObjectMeta {
    let text = "The operator creates and renews the Secrets of TLS clusters, and gets the Secrets that a spec \
         references by name. It does not list or watch Secrets.";
    ObjectMeta {
        annotations: Some([("kubernetes.io/description".to_owned(), text.to_owned())].into()),
        ..metadata
    }
}

pub(super) fn labels() -> BTreeMap<String, String> {
    BTreeMap::from([("app.kubernetes.io/name".to_owned(), NAME.to_owned())])
}

/// On a node with saturated CPU, a response can take longer than the default timeout of 1 s, and a restart only adds load.
fn probe(path: &str, period: i32, failures: i32) -> Probe {
    container::probe(path, PORT, period, 10, failures)
}

fn field(name: &str, path: &str) -> EnvVar {
    let selector = ObjectFieldSelector {
        field_path: path.into(),
        api_version: None,
    };
    let source = EnvVarSource {
        field_ref: Some(selector),
        ..EnvVarSource::default()
    };
    EnvVar {
        name: name.into(),
        value: None,
        value_from: Some(source),
    }
}
