//! Reads settings back from a cluster's pod template, and names the environment variables that carry them.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PodTemplateSpec;
use muster_api::crd::users::SecretEntry;
use muster_api::protocol::names::PASSWORD_VOLUME;
use muster_api::protocol::transport::Transport;

/// The name of the agent's container.
pub(crate) const AGENT: &str = "agent";

/// The annotations that every pod gets unless it has its own value. They are not part of the pod fingerprint.
pub(crate) const POD_ANNOTATIONS: [(&str, &str); 2] = [
    // Never `data`: with ephemeral storage, an eviction discards the member, and perhaps the only copy of the data.
    ("cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes", "run"),
    // kubectl would take the first container, which may be an injected one.
    ("kubectl.kubernetes.io/default-container", "etcd"),
];

/// The variable that gives agents and hooks the DNS name which every server certificate contains. Unset without TLS.
pub(crate) const SERVER_NAME: &str = "MUSTER_TLS_NAME";

/// The agent's variable with the etcd image.
pub(crate) const ETCD_IMAGE: &str = "MUSTER_ETCD_IMAGE";

/// The agent's variable with etcd's options, as a JSON array.
pub(crate) const ETCD_OPTIONS: &str = "MUSTER_ETCD_OPTIONS";

/// The agent's variable with the port for etcd's HTTP API. Agents that do not know it leave that API on the client port.
pub(crate) const HTTP_PORT: &str = "MUSTER_HTTP_PORT";

/// The agent's variable with the digest of the trusted CAs.
pub(crate) const TRUST: &str = "MUSTER_TLS_TRUST";

/// The variable that is set for agents and hooks if plain text is accepted besides TLS.
pub(crate) const OPTIONAL: &str = "MUSTER_TLS_OPTIONAL";

/// The agent's variable that is set if etcd asks its clients for no certificate.
pub(crate) const IGNORE_CLIENT_CERTIFICATES: &str = "MUSTER_TLS_IGNORE_CLIENT_CERTIFICATES";

/// The source of the root password with which the template's agents log in, if they do.
pub(crate) fn password(template: &PodTemplateSpec) -> Option<SecretEntry> {
    let mut volumes = template.spec.as_ref()?.volumes.iter().flatten();
    let volume = volumes.find(|volume| volume.name == PASSWORD_VOLUME)?;
    let secret = volume.projected.as_ref()?.sources.as_ref()?.first()?.secret.as_ref()?;
    Some(SecretEntry {
        name: secret.name.clone(),
        key: secret.items.as_ref()?.first()?.key.clone(),
    })
}

/// The digest of the CAs that the template's pods trust.
pub(crate) fn trust(template: &PodTemplateSpec) -> Option<&str> {
    agent_variable(template, TRUST)
}

/// Whether a projected volume of the pod template has the Secret `name`.
pub(crate) fn projects_secret(set: &StatefulSet, name: &str) -> bool {
    let pod = set.spec.as_ref().and_then(|spec| spec.template.spec.as_ref());
    let volumes = pod.into_iter().flat_map(|pod| pod.volumes.iter().flatten());
    let sources = volumes.filter_map(|volume| volume.projected.as_ref()?.sources.as_ref());
    let mut secrets = sources.flatten().filter_map(|source| source.secret.as_ref());
    secrets.any(|secret| secret.name == name)
}

/// The etcd image and options that the template took from the spec; `None` for a third-party template without them.
pub(crate) fn etcd_of(template: &PodTemplateSpec) -> Option<(String, Vec<String>)> {
    let options = match agent_variable(template, ETCD_OPTIONS) {
        Some(options) => serde_json::from_str(options).ok()?,
        None => Vec::new(),
    };
    Some((agent_variable(template, ETCD_IMAGE)?.to_owned(), options))
}

/// Whether the template's pods accept plain text, TLS or both.
pub(crate) fn transport(template: &PodTemplateSpec) -> Transport {
    match (
        agent_variable(template, SERVER_NAME),
        agent_variable(template, OPTIONAL),
    ) {
        (None, _) => Transport::Plain,
        (Some(_), Some(_)) => Transport::Both,
        (Some(_), None) => Transport::Tls,
    }
}

/// The literal value of an environment variable in the agent's container.
pub(crate) fn agent_variable<'a>(template: &'a PodTemplateSpec, name: &str) -> Option<&'a str> {
    let containers = template.spec.as_ref()?;
    let agent = containers
        .init_containers
        .iter()
        .flatten()
        .find(|container| container.name == AGENT)?;
    let variable = agent.env.iter().flatten().find(|variable| variable.name == name)?;
    variable.value.as_deref()
}

/// The image of the etcd container in a StatefulSet's pod template.
pub(crate) fn image(set: &StatefulSet) -> Option<String> {
    let pod = set.spec.as_ref()?.template.spec.as_ref()?;
    let etcd = pod.containers.iter().find(|container| container.name == "etcd")?;
    etcd.image.clone()
}
