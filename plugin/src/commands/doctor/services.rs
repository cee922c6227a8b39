//! The check for a Service that sends no traffic to the members. The operator repairs one, but not in a paused cluster.

use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt as _;

use super::checks::Diagnosis;
use crate::kubernetes::{ApiAccess, ask};
use crate::look::ClusterLook;

/// Checks the Services for clients and for peers. Without permission to read them, it finds nothing.
pub(super) async fn examine(kubernetes: &ApiAccess, look: &ClusterLook) -> Vec<Diagnosis> {
    let advice = if look.cluster.spec.paused {
        "Set spec.paused to false, so that the operator repairs it. Remove any selector label that you have added."
    } else {
        "Check that the operator is running. Remove any selector label that you have added."
    };
    let pods: Vec<&Pod> = look.pods.values().collect();
    let peers = pods.iter().find_map(|pod| pod.spec.as_ref()?.subdomain.as_deref());
    let (api, mut found) = (kubernetes.api::<Service>(), Vec::new());
    for name in peers.into_iter().flat_map(|peers| [look.names.client_service(), peers]) {
        if let Ok(service) = ask("read a Service", api.get_opt(name)).await {
            let problem = problem(service.as_ref(), &pods);
            found.extend(problem.map(|problem| Diagnosis::problem(format!("Service {name} {problem}."), advice)));
        }
    }
    found
}

fn problem(service: Option<&Service>, pods: &[&Pod]) -> Option<&'static str> {
    let Some(service) = service else {
        return Some("does not exist");
    };
    let selector = service.spec.as_ref().and_then(|spec| spec.selector.as_ref());
    let selects =
        |pod: &&Pod| selector.is_some_and(|it| it.iter().all(|(key, value)| pod.labels().get(key) == Some(value)));
    (!pods.iter().any(selects)).then_some("has no endpoints, because its selector matches none of the cluster's pods")
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_service_has_to_exist_and_to_select_a_pod() {
        let pod: Pod = from_value(json!({ "metadata": { "labels": { "a": "1", "b": "2" } } })).unwrap();
        let with = |selector| {
            problem(
                Some(&from_value(json!({ "spec": { "selector": selector } })).unwrap()),
                &[&pod],
            )
        };
        assert_eq!(with(json!({ "a": "1" })), None);
        assert!(with(json!({ "a": "1", "b": "3" })).is_some() && with(json!(null)).is_some());
        assert_eq!(problem(None, &[&pod]), Some("does not exist"));
    }
}
