//! Settings of backup and restore Jobs.

#![allow(unreachable_pub, reason = "KubeSchema repeats the types in a private scope")]

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    Affinity, HostAlias, PodDNSConfig, PodSecurityContext, ResourceRequirements, SecurityContext, Toleration,
    TopologySpreadConstraint,
};
use kube::KubeSchema;
use kube::core::Rule;
use serde::{Deserialize, Serialize};

use crate::crd::rules::rule;
use crate::protocol::names::GROUP;

/// Labels that Muster or the Job controller sets, beside those with Muster's own prefix.
const OWN_LABELS: &str = "batch[.]kubernetes[.]io/.*|job-name|controller-uid|app[.]kubernetes[.]io/(name|managed-by)";
/// Variables that name a file to read, a program to run, or an address to which credentials are sent.
const OWN_VARIABLES: &str = "(AWS|AZURE|GOOGLE|GCE|IDENTITY|MSI|LD)_.*|SERVICE_ACCOUNT|HOME|PATH|POD_NAMESPACE";

/// Settings of a backup or restore Job.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(validation = unprivileged())]
#[serde(rename_all = "camelCase")]
pub struct BackupJob {
    /// Labels and annotations to add to the Job, its pod and a schedule's CronJob.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<JobMetadata>,
    /// ServiceAccount of the Job's pod, for stores that authenticate with IAM roles or
    /// workload identity. No API server token is mounted in the pod. Default: the
    /// namespace's default ServiceAccount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
    /// Resource requests and limits of the Job's container. Default: requests of 10m
    /// CPU and 64Mi memory, limits of 2 CPU and 256Mi memory. With verify, and for a restore
    /// with latestOf or a rollback, the default memory limit is 4Gi. The defaults are adjusted
    /// to the namespace's LimitRanges and ResourceQuotas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    /// Additional environment variables of the Job's container, for example
    /// HTTPS_PROXY. Settings of the store belong in store.settings or its Secret.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub env: Vec<JobVariable>,
    /// Security context of the Job's pod. It is merged with Muster's defaults, which are
    /// a non-root user and the RuntimeDefault seccomp profile. For a PVC that ignores
    /// fsGroup, such as NFS, set runAsUser or supplementalGroups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub security_context: Option<PodSecurityContext>,
    /// Security context of the Job's containers. It is merged with Muster's defaults,
    /// which are no capabilities and a read-only root file system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub container_security_context: Option<SecurityContext>,
    /// Node selector of the Job's pod.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_selector: BTreeMap<String, String>,
    /// Tolerations of the Job's pod.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerations: Vec<Toleration>,
    /// Affinity rules of the Job's pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub affinity: Option<Affinity>,
    /// Topology spread constraints of the Job's pod.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub topology_spread_constraints: Vec<TopologySpreadConstraint>,
    /// Name of the pod's PriorityClass. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub priority_class_name: Option<String>,
    /// Name of the pod's RuntimeClass. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runtime_class_name: Option<String>,
    /// Name of the scheduler. Default: the default Kubernetes scheduler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheduler_name: Option<String>,
    /// DNS policy of the Job's pod, which must be able to resolve the cluster's Services.
    /// Default: ClusterFirst.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = "^(ClusterFirst|ClusterFirstWithHostNet|Default|None)$"))]
    pub dns_policy: Option<String>,
    /// DNS parameters of the Job's pod, merged with those from dnsPolicy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dns_config: Option<PodDNSConfig>,
    /// Additional entries for the pod's /etc/hosts file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub host_aliases: Vec<HostAlias>,
    /// Maximum duration of the Job in seconds, after which it is terminated. Default:
    /// 21600 (6 hours) for a backup, and no limit for a restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 604_800))]
    pub active_deadline_seconds: Option<i64>,
}

/// Labels and annotations to add to the Job, its pod and a schedule's CronJob.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
pub struct JobMetadata {
    /// Labels to add. Labels reserved by Muster or Kubernetes are rejected.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    #[x_kube(validation = label_names())]
    pub labels: BTreeMap<String, String>,
    /// Annotations to add. Those with the prefix etcd.etcd.io/ are rejected.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    #[x_kube(validation = annotation_names())]
    pub annotations: BTreeMap<String, String>,
}

/// An environment variable. There is no valueFrom, because permission to create a
/// backup must not give access to the namespace's Secrets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
pub struct JobVariable {
    /// Name of the variable.
    #[schemars(length(min = 1, max = 253))]
    #[x_kube(validation = variable_name())]
    pub name: String,
    /// Value of the variable.
    pub value: String,
}

/// Services and the operator select their objects by these labels.
fn label_names() -> Rule {
    rule(
        format!("self.all(name, !name.startsWith('{GROUP}/') && !name.matches('^({OWN_LABELS})$'))"),
        format!(
            "job.metadata.labels contains a reserved label: remove {GROUP}/*, batch.kubernetes.io/*, job-name, controller-uid, app.kubernetes.io/name and app.kubernetes.io/managed-by"
        ),
    )
}

/// The operator keeps its state in these annotations.
fn annotation_names() -> Rule {
    rule(
        format!("self.all(name, !name.startsWith('{GROUP}/'))"),
        format!("job.metadata.annotations contains a reserved annotation: remove {GROUP}/*"),
    )
}

/// These would bypass the restrictions of `store.settings`.
fn variable_name() -> Rule {
    rule(
        format!("!self.matches('^({OWN_VARIABLES})$')"),
        "job.env cannot set this variable: put settings of the store, such as AWS_REGION, into store.settings or the Secret in store.secretName. HOME, PATH, POD_NAMESPACE and LD_* are reserved",
    )
}

/// Not every Kubernetes cluster has the admission policies that refuse this.
fn unprivileged() -> Rule {
    let context = "self.containerSecurityContext";
    let off = |field: &str| format!("(!has({context}.{field}) || !{context}.{field})");
    rule(
        format!(
            "!has({context}) || ({} && {})",
            off("privileged"),
            off("allowPrivilegeEscalation")
        ),
        "job.containerSecurityContext cannot enable privileged or allowPrivilegeEscalation: for access to a volume, set job.securityContext.runAsUser or supplementalGroups",
    )
}
