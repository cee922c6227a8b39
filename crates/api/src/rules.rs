//! The rules that the API server checks an `EtcdCluster` against, each with
//! the sentence that it answers.

use kube::core::{Message, Rule};

use crate::bounds::MAX_SIZE;
use crate::names::{MAX_NAME_LENGTH, OWN_VOLUMES};
use crate::{options, version};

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
pub(crate) const DURATION_FORM: &str = "^[1-9][0-9]{0,5}[dhm]$";
const VERSION_FORM: &str = "^v?[0-9]+[.][0-9]+[.][0-9]+$";
const VERSION_SUPPORTED: &str = "^v?3[.]([67][.][0-9]+|5[.](1[1-9]|[2-9][0-9]|[1-9][0-9][0-9]+))$";

/// Pods, Services and labels are named after the cluster.
pub(crate) fn name() -> Rule {
    rule(
        format!(
            "size(self.metadata.name) <= {MAX_NAME_LENGTH} && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
        ),
        format!(
            "the name of an EtcdCluster has at most {MAX_NAME_LENGTH} lower-case letters, digits and hyphens, begins with a letter and does not end with a hyphen: pods, services and labels are named after it"
        ),
    )
}

/// A switch at once would cut off either those clients that have moved, or those that have not.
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
        "clients would be cut off: set tls.plaintextClients to Accepted first, and change tls again when all clients have moved",
    )
}

/// etcd knows agents by their certificates.
pub(crate) fn auth_over_tls() -> Rule {
    let plain =
        "(self.tls.mode == 'Disabled' || (has(self.tls.plaintextClients) && self.tls.plaintextClients == 'Accepted'))";
    rule(
        format!("!(has(self.auth) && self.auth.enabled && has(self.tls) && {plain})"),
        "auth needs TLS for all clients: set auth.enabled to false, or remove tls.plaintextClients and the mode Disabled",
    )
}

/// An issuer for those who have their certificates from one, and for nobody else.
pub(crate) fn issuer() -> Rule {
    rule(
        "(self.mode == 'CertManager') == has(self.issuerRef)",
        "issuerRef belongs to the mode CertManager, which needs it: issuerRef: {name: ISSUER}",
    )
}

/// Secrets for those who keep their certificates themselves, and for nobody else.
pub(crate) fn secrets() -> Rule {
    rule(
        "(self.mode == 'Secrets') == has(self.secretNames)",
        "secretNames belongs to the mode Secrets, which needs it: secretNames: {server: SECRET, peer: SECRET, agent: SECRET}",
    )
}

/// The form of a certificate's life.
pub(crate) fn certificate_duration() -> Rule {
    rule(
        format!("self.matches('{DURATION_FORM}')"),
        "certificateDuration is a number of days, hours or minutes, for example 90d, 2160h or 30m",
    )
}

/// The names in a certificate.
pub(crate) fn certificate_names() -> Rule {
    rule(
        format!("self.all(name, name.matches('{DNS_NAME}'))"),
        "each entry of dnsNames is a DNS name in lower case, for example etcd.example.com or *.example.com",
    )
}

/// The addresses in a certificate.
pub(crate) fn certificate_addresses() -> Rule {
    rule(
        format!("self.all(address, address.matches('{ADDRESS}'))"),
        "each entry of ipAddresses is an IP address, for example 192.0.2.10 or 2001:db8::10",
    )
}

/// Without a policy nobody would keep others out.
pub(crate) fn sources() -> Rule {
    rule(
        "!(has(self.policy) && self.policy == 'Disabled' && (has(self.clientsFrom) || has(self.metricsFrom)))",
        "clientsFrom and metricsFrom need a NetworkPolicy: remove them, or set policy: Enabled",
    )
}

/// Kubernetes makes no NetworkPolicy of anything else.
pub(crate) fn a_source() -> Rule {
    let all = |field: &str| {
        format!(
            "(!has(self.{field}) || self.{field}.all(from, has(from.ipBlock) != (has(from.podSelector) || has(from.namespaceSelector))))"
        )
    };
    rule(
        format!("{} && {}", all("clientsFrom"), all("metricsFrom")),
        "each entry of clientsFrom and metricsFrom has either ipBlock, or podSelector, namespaceSelector or both",
    )
}

/// Two ways to name the image would contradict each other.
pub(crate) fn one_image() -> Rule {
    rule(
        "!(has(self.image) && has(self.repository))",
        "set image or repository, not both: image is a complete reference",
    )
}

/// A Service has ports of nodes only with these types.
pub(crate) fn node_port() -> Rule {
    rule(
        "!has(self.nodePort) || (has(self.type) && self.type != 'ClusterIP')",
        "nodePort needs the type NodePort or LoadBalancer",
    )
}

/// Kubernetes takes a Secret without a name for none, and pulls without credentials.
pub(crate) fn pull_secret_names() -> Rule {
    rule(
        "self.all(secret, size(secret.name) > 0)",
        "each entry of imagePullSecrets needs the name of a Secret: - name: SECRET",
    )
}

/// etcd advises against more than seven members.
pub(crate) fn size() -> Rule {
    rule(
        format!("self >= 0 && self <= {MAX_SIZE}"),
        format!("size is between 0 and {MAX_SIZE}"),
    )
}

/// The form of a version.
pub(crate) fn version_form() -> Rule {
    rule(
        format!("self.matches('{VERSION_FORM}')"),
        "version is of the form 3.6.16 or v3.6.16",
    )
}

/// The range of versions; silent about texts that are no version at all.
pub(crate) fn version_range() -> Rule {
    rule(
        format!("!self.matches('{VERSION_FORM}') || self.matches('{VERSION_SUPPORTED}')"),
        format!(
            "supported etcd versions are those from {} up to, but not including, {}",
            version::MINIMUM,
            version::LIMIT
        ),
    )
}

/// The form of an etcd option.
pub(crate) fn option_form() -> Rule {
    rule(
        format!("self.all(option, option.matches('{}'))", options::WELL_FORMED),
        "write each etcd option as --flag or --flag=value",
    )
}

/// The flags that belong to the agent.
pub(crate) fn option_owner() -> Rule {
    rule(
        format!("!self.exists(option, option.matches('{}'))", options::owned_pattern()),
        "etcdOptions cannot set what Muster decides: identity, membership, addresses, certificates, and where the log goes",
    )
}

/// Ephemeral storage has no claim.
pub(crate) fn ephemeral_without_claim() -> Rule {
    rule(
        "!has(self.ephemeral) || !(has(self.size) || has(self.storageClassName))",
        "ephemeral storage has no volume claim: remove storage.size and storage.storageClassName",
    )
}

/// A StatefulSet's claim templates are immutable.
pub(crate) fn same_kind_of_storage() -> Rule {
    rule(
        "has(self.ephemeral) == has(oldSelf.ephemeral)",
        "storage cannot change between volume claims and ephemeral after the cluster was created",
    )
}

/// See [`same_kind_of_storage`].
pub(crate) fn same_volume_metadata() -> Rule {
    rule(
        "has(self.metadata) == has(oldSelf.metadata) && (!has(self.metadata) || self.metadata == oldSelf.metadata)",
        "storage.metadata cannot change after the cluster was created",
    )
}

/// The volumes that the pods have anyway.
pub(crate) fn volume_names() -> Rule {
    rule(
        format!("self.all(volume, !(volume.name in {OWN_VOLUMES:?}))"),
        format!(
            "the volumes {} belong to Muster: choose other names",
            OWN_VOLUMES.join(", ")
        ),
    )
}

/// The agent's container has fields of its own.
pub(crate) fn agent_container() -> Rule {
    rule(
        "self.all(container, container.name != 'agent')",
        "the container agent belongs to Muster: spec.agent has its settings",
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
        "of the container etcd only env, volumeMounts, securityContext and the times of its probes can be added: use spec.image, spec.resources and spec.etcdOptions for the rest",
    )
}

/// A rule with its sentence.
pub(crate) fn rule(rule: impl Into<String>, message: impl Into<String>) -> Rule {
    Rule {
        message: Some(Message::Message(message.into())),
        ..Rule::new(rule)
    }
}
