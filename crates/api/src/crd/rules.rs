//! CEL validation rules of an `EtcdCluster`, with their error messages.

use kube::core::{Message, Rule};

use crate::crd::sizes::MAX_SIZE;
use crate::protocol::names::{MAX_NAME_LENGTH, OWN_VOLUMES};
use crate::values::flags::allowed;
use crate::values::{duration, version};

/// Fields of etcd's container that cannot be added to.
const OWN_CONTAINER_FIELDS: [&str; 9] = [
    "image",
    "command",
    "args",
    "workingDir",
    "envFrom",
    "resources",
    "lifecycle",
    "restartPolicy",
    "volumeDevices",
];

pub(crate) const DNS_NAME: &str =
    "^([*][.])?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?([.][a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$";
pub(crate) const ADDRESS: &str = "^[0-9a-fA-F.:]+$";
const VERSION_FORM: &str = "^v?[0-9]+[.][0-9]+[.][0-9]+$";
const VERSION_SUPPORTED: &str = "^v?3[.]([67][.][0-9]+|5[.](1[1-9]|[2-9][0-9]|[1-9][0-9][0-9]+))$";

/// Pods, Services and labels are named after the cluster.
pub(crate) fn name() -> Rule {
    rule(
        format!(
            "size(self.metadata.name) <= {MAX_NAME_LENGTH} && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
        ),
        format!(
            "metadata.name must have at most {MAX_NAME_LENGTH} lowercase letters, digits and hyphens, start with a letter and not end with a hyphen, because it is used in pod names, Service names and labels"
        ),
    )
}

/// A switch in one step would disconnect either the clients that have migrated, or those that have not.
pub(crate) fn tls_in_steps() -> Rule {
    let off = |of: &str| format!("(has({of}.tls) && {of}.tls.mode == 'Disabled')");
    let strict = |of: &str| {
        format!(
            "(has({of}.tls) && {of}.tls.mode != 'Disabled' && (!has({of}.tls.plaintextClients) || {of}.tls.plaintextClients != 'Accepted'))"
        )
    };
    let jump = |from: &str, to: &str| format!("{} && {}", off(from), strict(to));
    rule(
        format!("!({}) && !({})", jump("oldSelf", "self"), jump("self", "oldSelf")),
        "switching TLS in one step would disconnect clients: set spec.tls.plaintextClients to Accepted first, migrate all clients, then change spec.tls again",
    )
}

/// The expression that etcd asks its TLS clients for no certificate.
pub(crate) const IGNORES_CERTIFICATES: &str =
    "(has(self.tls) && has(self.tls.clientCertificates) && self.tls.clientCertificates == 'Ignored')";

/// Without either, every client would have full access.
pub(crate) fn certificate_or_password() -> Rule {
    rule(
        format!("!{IGNORES_CERTIFICATES} || (has(self.auth) && self.auth.enabled)"),
        "spec.tls.clientCertificates: Ignored requires authentication: set spec.auth.enabled to true, or remove clientCertificates",
    )
}

/// An issuer is required in mode CertManager, and forbidden otherwise.
pub(crate) fn issuer() -> Rule {
    rule(
        "(self.mode == 'CertManager') == has(self.issuerRef)",
        "spec.tls.issuerRef is required in mode CertManager and not allowed in other modes: set issuerRef: {name: ISSUER}, or remove it",
    )
}

/// Secret names are required in mode Secrets, and forbidden otherwise.
pub(crate) fn secrets() -> Rule {
    rule(
        "(self.mode == 'Secrets') == has(self.secretNames)",
        "spec.tls.secretNames is required in mode Secrets and not allowed in other modes: set secretNames: {server: SECRET, peer: SECRET, agent: SECRET}, or remove it",
    )
}

/// The form of the duration in `field`.
pub(crate) fn duration_form(field: &str, examples: &str) -> Rule {
    rule(
        format!("self.matches('{}')", duration::pattern()),
        format!(
            "{field} must be a duration in days (d), hours (h), minutes (m) or seconds (s), for example {examples}"
        ),
    )
}

/// The names in a certificate.
pub(crate) fn certificate_names() -> Rule {
    rule(
        format!("self.all(name, name.matches('{DNS_NAME}'))"),
        "each entry in spec.tls.dnsNames must be a lowercase DNS name, for example etcd.example.com or *.example.com",
    )
}

/// The addresses in a certificate.
pub(crate) fn certificate_addresses() -> Rule {
    rule(
        format!("self.all(address, address.matches('{ADDRESS}'))"),
        "each entry in spec.tls.ipAddresses must be an IP address, for example 192.0.2.10 or 2001:db8::10",
    )
}

/// Only a NetworkPolicy enforces the sources.
pub(crate) fn sources() -> Rule {
    rule(
        "!(has(self.policy) && self.policy == 'Disabled' && (has(self.clientsFrom) || has(self.metricsFrom)))",
        "spec.network.clientsFrom and metricsFrom require a NetworkPolicy: remove them, or set spec.network.policy to Enabled",
    )
}

/// Kubernetes rejects a NetworkPolicy with any other kind of source.
pub(crate) fn a_source() -> Rule {
    let all = |field: &str| {
        format!(
            "(!has(self.{field}) || self.{field}.all(from, has(from.ipBlock) != (has(from.podSelector) || has(from.namespaceSelector))))"
        )
    };
    rule(
        format!("{} && {}", all("clientsFrom"), all("metricsFrom")),
        "each entry in spec.network.clientsFrom and metricsFrom must set either ipBlock or selectors (podSelector, namespaceSelector or both)",
    )
}

/// Two ways to name the image would contradict each other.
pub(crate) fn one_image() -> Rule {
    rule(
        "!(has(self.image) && has(self.repository))",
        "set spec.image or spec.repository, not both: spec.image is a full image reference",
    )
}

/// Two ways to set the space quota would contradict each other.
pub(crate) fn one_quota() -> Rule {
    rule(
        "!(has(self.storage) && has(self.storage.quota) && has(self.etcdOptions) && \
         self.etcdOptions.exists(option, option.startsWith('--quota-backend-bytes')))",
        "set spec.storage.quota or --quota-backend-bytes in spec.etcdOptions, not both: remove the flag",
    )
}

/// Only Services of type NodePort or LoadBalancer have node ports.
pub(crate) fn node_port() -> Rule {
    rule(
        "!has(self.nodePort) || (has(self.type) && self.type != 'ClusterIP')",
        "spec.service.spec.nodePort requires type NodePort or LoadBalancer: set the type, or remove nodePort",
    )
}

/// Kubernetes ignores a pull Secret without a name, and pulls without credentials.
pub(crate) fn pull_secret_names() -> Rule {
    rule(
        "self.all(secret, size(secret.name) > 0)",
        "each entry in spec.imagePullSecrets must name a Secret, for example {name: SECRET}",
    )
}

/// etcd advises against more than seven members.
pub(crate) fn size() -> Rule {
    rule(
        format!("self >= 0 && self <= {MAX_SIZE}"),
        format!("spec.size must be between 0 and {MAX_SIZE}"),
    )
}

/// The form of a version.
pub(crate) fn version_form() -> Rule {
    rule(
        format!("self.matches('{VERSION_FORM}')"),
        "spec.version must have the form 3.6.18 or v3.6.18",
    )
}

/// The range of supported versions. Leaves malformed ones to [`version_form`].
pub(crate) fn version_range() -> Rule {
    rule(
        format!("!self.matches('{VERSION_FORM}') || self.matches('{VERSION_SUPPORTED}')"),
        format!(
            "spec.version must be a supported etcd version: at least {} and lower than {}",
            version::MINIMUM,
            version::LIMIT
        ),
    )
}

/// The form of an etcd option.
pub(crate) fn option_form() -> Rule {
    rule(
        format!("self.all(option, option.matches('{}'))", allowed::WELL_FORMED),
        "each entry in spec.etcdOptions must have the form --flag or --flag=value, with the value in the same entry, for example --snapshot-count=10000",
    )
}

/// Rejects the flags that the agent manages.
pub(crate) fn option_owner() -> Rule {
    rule(
        format!("!self.exists(option, option.matches('{}'))", allowed::owned_pattern()),
        "spec.etcdOptions contains a flag that Muster manages: remove flags for identity, membership, addresses, certificates and log output",
    )
}

/// Ephemeral storage has no PVC.
pub(crate) fn ephemeral_without_claim() -> Rule {
    rule(
        "!has(self.ephemeral) || !(has(self.size) || has(self.storageClassName))",
        "ephemeral storage does not use PVCs: remove spec.storage.size and spec.storage.storageClassName",
    )
}

/// A StatefulSet's claim templates are immutable.
pub(crate) fn same_kind_of_storage() -> Rule {
    rule(
        "has(self.ephemeral) == has(oldSelf.ephemeral)",
        "spec.storage.ephemeral cannot be added or removed after creation: create a new EtcdCluster to switch between PVCs and ephemeral storage",
    )
}

/// See [`same_kind_of_storage`].
pub(crate) fn same_volume_metadata() -> Rule {
    rule(
        "has(self.metadata) == has(oldSelf.metadata) && (!has(self.metadata) || self.metadata == oldSelf.metadata)",
        "spec.storage.metadata is immutable: revert it, and label or annotate the PVCs directly",
    )
}

/// Rejects the names of the volumes that Muster adds.
pub(crate) fn volume_names() -> Rule {
    rule(
        format!("self.all(volume, !(volume.name in {OWN_VOLUMES:?}))"),
        format!(
            "the volume names {} are reserved: use other names in spec.podTemplate.spec.volumes",
            OWN_VOLUMES.join(", ")
        ),
    )
}

/// The agent's container is configured in `spec.agent`.
pub(crate) fn agent_container() -> Rule {
    rule(
        "self.all(container, container.name != 'agent')",
        "the container name agent is reserved: remove it from spec.podTemplate.spec.containers, and configure the agent in spec.agent",
    )
}

/// An init container is never merged into one of Muster's containers.
pub(crate) fn init_containers() -> Rule {
    rule(
        "self.all(container, container.name != 'agent' && container.name != 'etcd' && has(container.image))",
        "each entry in spec.podTemplate.spec.initContainers needs an image, and a name other than agent and etcd",
    )
}

/// Other fields decide the program that etcd's container runs, and its arguments.
pub(crate) fn etcd_container() -> Rule {
    let owned = OWN_CONTAINER_FIELDS.map(|field| format!("has(container.{field})"));
    rule(
        format!(
            "self.all(container, container.name != 'etcd' || !({}))",
            owned.join(" || ")
        ),
        "the etcd entry in spec.podTemplate.spec.containers can set only env, volumeMounts, securityContext and probe timings: use spec.image, spec.resources and spec.etcdOptions for the rest",
    )
}

/// A rule with its error message.
pub(crate) fn rule(rule: impl Into<String>, message: impl Into<String>) -> Rule {
    Rule {
        message: Some(Message::Message(message.into())),
        ..Rule::new(rule)
    }
}
