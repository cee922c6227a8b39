//! Explains why a pod of the etcd chart has no agent that responds. No operator reads its Events.

use k8s_openapi::api::core::v1::{Event, Pod, Volume};
use kube::ResourceExt as _;
use kube::api::ListParams;

use crate::kubernetes::{ApiAccess, ask};
use crate::objects::last_seen;

/// The seat's message. `error` is that of the request to the agent.
pub(super) async fn explain(kubernetes: &ApiAccess, pod: &Pod, error: &anyhow::Error) -> String {
    if runs_agent(pod) {
        return format!("its agent does not respond, or is from a release that is not supported: {error:#}");
    }
    let selector = format!("involvedObject.uid={},type=Warning", pod.uid().unwrap_or_default());
    let warnings = ListParams::default().fields(&selector);
    let events = ask("list the Events", kubernetes.api::<Event>().list(&warnings)).await;
    // Not every user may read Events.
    let newest = events.into_iter().flatten().max_by_key(last_seen);
    match newest.and_then(|event| event.message) {
        Some(warning) => from_warning(pod, &warning),
        None => format!("its agent is not running: see kubectl describe pod {}", pod.name_any()),
    }
}

fn runs_agent(pod: &Pod) -> bool {
    let containers = pod.status.iter().flat_map(|status| &status.init_container_statuses);
    let agent = containers.flatten().find(|container| container.name == "agent");
    agent.is_some_and(|agent| agent.state.as_ref().is_some_and(|state| state.running.is_some()))
}

/// The kubelet names a key that is missing, but not the Secret that lacks it.
fn from_warning(pod: &Pod, warning: &str) -> String {
    let warning = warning.trim_end_matches('.');
    let key = warning.split_once("non-existent secret key: ").map(|(_, key)| key);
    let mut volumes = pod.spec.iter().flat_map(|spec| &spec.volumes).flatten();
    let volume = volumes.find(|volume| warning.contains(&format!("{:?}", volume.name)));
    match key.zip(volume).map(|(key, volume)| (key, secrets_with(volume, key))) {
        Some((key, secrets)) if !secrets.is_empty() => format!(
            "the pod cannot start, because Secret {} has no key {key}: upgrade with the right Secret in the values or, if this one \
             is yours, add the key",
            secrets.join(" or ")
        ),
        _ => format!("its agent is not running, and the pod's last warning is: {warning}"),
    }
}

/// The Secrets from which a projected volume takes this key.
fn secrets_with<'a>(volume: &'a Volume, key: &str) -> Vec<&'a str> {
    let sources = volume
        .projected
        .iter()
        .flat_map(|projected| &projected.sources)
        .flatten();
    let secrets = sources.filter_map(|source| source.secret.as_ref());
    let secrets = secrets.filter(|secret| secret.items.iter().flatten().any(|item| item.key == key));
    secrets.map(|secret| secret.name.as_str()).collect()
}
