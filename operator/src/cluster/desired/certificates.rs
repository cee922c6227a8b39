//! When the TLS Secrets are due for a check, and which CAs the pods trust.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::jiff::Timestamp;
use muster_api::EtcdCluster;
use muster_api::protocol::names::CLUSTER_LABEL;
use muster_api::protocol::workload::replicas;

use super::tls::MemberTransport;
use crate::cluster::observe::ObservedCluster;
use crate::cluster::observe::stateful_set::{last_applied_template, revision};
use crate::cluster::spec::ValidSpec;
use crate::k8s::ownership::{self, controller};
use crate::k8s::template;
use crate::pki::{CertificateState, MAX_CLOCK_SKEW, PodTrust, later, max_check_interval};

/// Whether the TLS Secrets have to be read, because the state that the StatefulSet records is missing or outdated.
///
/// No check is due for a paused cluster, or without TLS in the spec: pods that are still to lose TLS keep their
/// certificates.
pub(crate) fn check_is_due(spec: &ValidSpec, set: Option<&StatefulSet>, now: Timestamp) -> bool {
    let Some(tls) = spec.tls.as_ref().filter(|_| !spec.paused) else {
        return false;
    };
    // If the StatefulSet was restored or orphaned, the Secrets have lost their owner too.
    let owned = set.filter(|set| controller(&set.metadata).is_some());
    !owned.and_then(CertificateState::on).is_some_and(|state| {
        let ahead =
            now < state.next_check && state.next_check <= later(now, max_check_interval(tls.life) + MAX_CLOCK_SKEW);
        let complete = state.stuck.is_empty() && !state.awaits_certificates();
        ahead && complete && state.request == spec.certificate_request(tls)
    })
}

/// When the certificates of a cluster whose spec cannot be applied are to be extended next. `None` if it has none, or is paused.
pub(crate) fn next_extension(cluster: &EtcdCluster, set: &StatefulSet, now: Timestamp) -> Option<Timestamp> {
    let is_own = ownership::belongs_to(&set.metadata, &cluster.metadata, CLUSTER_LABEL);
    if cluster.spec.paused || !is_own {
        return None;
    }
    CertificateState::on(set)?.next_extension(now)
}

/// The CAs that the running pods were started with.
pub(crate) fn trusted_by_pods(observed: &ObservedCluster, spec: &ValidSpec, reached: MemberTransport) -> PodTrust {
    if reached.is_plaintext() {
        return PodTrust::WithoutTls;
    }
    if observed.pods.iter().all(|pod| pod.terminating) {
        return PodTrust::Nothing;
    }
    if observed.set.as_ref().is_some_and(|set| mounts_sources(set, spec)) {
        return PodTrust::Sources;
    }
    let all_have = |revision: &str| {
        let replicas = observed.set.as_ref().map_or(0, replicas);
        // The pod of a seat that has left never finishes terminating if its node is lost.
        let mut pods = observed
            .pods
            .iter()
            .filter(|pod| pod.seat < replicas || !pod.terminating);
        pods.all(|pod| pod.revision.as_deref() == Some(revision))
    };
    let up_to_date = observed.set.as_ref().and_then(revision).is_some_and(all_have);
    trusted_by_template(observed)
        .filter(|_| up_to_date)
        .map_or(PodTrust::Unknown, PodTrust::With)
}

/// Whether the pod template is not the operator's, and mounts the external Secrets that the spec names.
fn mounts_sources(set: &StatefulSet, spec: &ValidSpec) -> bool {
    let Some(sources) = spec.tls.as_ref().and_then(|tls| tls.maker.source_names(&spec.names)) else {
        return false;
    };
    CertificateState::on(set).is_none() && sources.iter().all(|name| template::projects_secret(set, name))
}

/// The digest of the CAs in the pod template that the operator wrote last.
pub(super) fn trusted_by_template(observed: &ObservedCluster) -> Option<String> {
    let template = last_applied_template(observed.set.as_ref()?, observed.revision.as_ref())?;
    template::trust(&template).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use muster_api::crd::cluster::EtcdClusterSpec;
    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::desired::tests::desired;

    fn mounts(tls: &Value, secrets: &[&str]) -> bool {
        let spec: EtcdClusterSpec = serde_json::from_value(json!({ "size": 3, "tls": tls })).unwrap();
        let sources: Vec<_> = secrets
            .iter()
            .map(|name| json!({ "secret": { "name": name } }))
            .collect();
        let pod = json!({ "containers": [], "volumes": [{ "name": "tls", "projected": { "sources": sources } }] });
        let set = serde_json::from_value(json!({ "spec": { "selector": {}, "template": { "spec": pod } } })).unwrap();
        mounts_sources(&set, &desired("db", &spec).unwrap().spec)
    }

    #[test]
    fn pods_trust_the_sources_only_if_they_mount_all_that_the_spec_names() {
        let given = json!({ "mode": "Secrets", "secretNames": { "server": "s", "peer": "p", "agent": "a" } });
        assert!(mounts(&given, &["a", "p", "s"]));
        assert!(!mounts(&given, &["other", "p", "s"]));
        assert!(!mounts(&json!({ "mode": "Auto" }), &["a", "p", "s"]));
    }
}
