//! Tells the launcher which variables of the etcd container come from the spec. It drops the injected ones.

use k8s_openapi::api::core::v1::EnvVar;
use muster_api::crd::template::PodSettings;
use muster_api::protocol::environment::{KEEP, can_be_kept};

use crate::k8s::container::value;

/// The variable that lists them; `None` if the spec sets none that the launcher would drop.
pub(super) fn kept(settings: &PodSettings) -> Option<EnvVar> {
    let etcd = settings.containers.iter().filter(|container| container.name == "etcd");
    let variables = etcd.flat_map(|container| container.env.iter().flatten());
    let names = variables.map(|variable| variable.name.as_str());
    let names: Vec<&str> = names.filter(|name| can_be_kept(name)).collect();
    (!names.is_empty()).then(|| value(KEEP, &names.join(",")))
}

#[cfg(test)]
mod tests {
    use muster_api::crd::cluster::EtcdClusterSpec;
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::build::pod::template;
    use crate::cluster::desired::tests::desired;

    fn listed(containers: &Value) -> Option<String> {
        let mut cluster = desired("db", &EtcdClusterSpec::of_size(3)).unwrap();
        cluster.spec.pods.settings = serde_json::from_value(json!({ "containers": containers })).unwrap();
        let etcd = template(&cluster, "agent:1").spec.unwrap().containers.remove(0);
        etcd.env?.into_iter().find(|variable| variable.name == KEEP)?.value
    }

    #[test]
    fn only_what_the_spec_sets_for_etcd_and_would_be_dropped_is_listed() {
        let container = |name: &str, variables: &[&str]| {
            let env: Vec<_> = variables.iter().map(|name| value(name, "x")).collect();
            json!({ "name": name, "env": env })
        };
        let own = container("etcd", &["https_proxy", "GOGC", "ETCDCTL_USER"]);
        assert_eq!(listed(&json!([own])).as_deref(), Some("https_proxy,ETCDCTL_USER"));
        let others = json!([container("etcd", &["GOGC"]), container("exporter", &["HTTP_PROXY"])]);
        assert_eq!(listed(&others), None);
    }
}
