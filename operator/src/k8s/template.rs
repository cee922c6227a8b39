//! Reads settings back from the pod template of an etcd cluster, and names the variables that carry them.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PodTemplateSpec;
use muster_api::transport::Transport;

/// The name of the agent's container.
pub(crate) const AGENT: &str = "agent";

/// The variable of agents and hooks with the name that the certificate of every server has. Without it there is no TLS.
pub(crate) const SERVER_NAME: &str = "MUSTER_TLS_NAME";

/// The image and the options of etcd as the agent's variables have them.
pub(crate) const ETCD_IMAGE: &str = "MUSTER_ETCD_IMAGE";

pub(crate) const ETCD_OPTIONS: &str = "MUSTER_ETCD_OPTIONS";

/// The agent's variable with the digest of the authorities to trust.
pub(crate) const TRUST: &str = "MUSTER_TLS_TRUST";

/// The variable of agents and hooks that says that plain text is understood besides TLS.
pub(crate) const OPTIONAL: &str = "MUSTER_TLS_OPTIONAL";

/// The digest of the authorities that the pods of a template trust.
pub(crate) fn trust(template: &PodTemplateSpec) -> Option<&str> {
    agent_variable(template, TRUST)
}

/// The image and the options that the pods of a template have from the spec; none of a manifest of somebody else.
pub(crate) fn etcd_of(template: &PodTemplateSpec) -> Option<(String, Vec<String>)> {
    let options = match agent_variable(template, ETCD_OPTIONS) {
        Some(options) => serde_json::from_str(options).ok()?,
        None => Vec::new(),
    };
    Some((agent_variable(template, ETCD_IMAGE)?.to_owned(), options))
}

/// The ways in which the pods of a template are reached.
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

/// The image of etcd in a StatefulSet's template.
pub(crate) fn image(set: &StatefulSet) -> Option<String> {
    let pod = set.spec.as_ref()?.template.spec.as_ref()?;
    let etcd = pod.containers.iter().find(|container| container.name == "etcd")?;
    etcd.image.clone()
}
