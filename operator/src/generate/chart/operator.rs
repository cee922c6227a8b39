//! The operator in the chart: its service account, rights and Deployment, with places for the chart's values.

use anyhow::Context as _;
use serde_json::{Value, json};

use super::places::{argument, entries, filled, lasting_place, place};
use super::{RELEASE, documents, text};
use crate::generate::operator::{Installation, NAMESPACES, labels};
use crate::generate::yaml;
use crate::k8s::container::value;

/// Fields of the pod, each with the value that fills it.
const OF_POD: &[(&str, &str)] = &[
    ("affinity", "affinity"),
    ("nodeSelector", "nodeSelector"),
    ("priorityClassName", "priorityClassName"),
    ("securityContext", "podSecurityContext"),
    ("tolerations", "tolerations"),
    ("topologySpreadConstraints", "topologySpreadConstraints"),
];
/// The same for the container.
const OF_CONTAINER: &[(&str, &str)] = &[
    ("imagePullPolicy", "image.pullPolicy"),
    ("resources", "resources"),
    ("securityContext", "securityContext"),
];

/// The operator: with a list of namespaces it gets a Role in each of them, and otherwise a ClusterRole.
pub(super) fn template() -> anyhow::Result<String> {
    let image = |parts: &str, whole: &str| {
        format!("{{{{ template `muster.image` (list $ $.Values.{parts} $.Values.{whole}) }}}}")
    };
    let installation = Installation {
        namespace: Some(RELEASE),
        operator_image: &image("image", "operatorImage"),
        agent_image: &image("agent.image", "agentImage"),
        backup_image: &image("backup.image", "backupImage"),
        namespaces: Some(value(NAMESPACES, "{{ join `,` $.Values.watchNamespaces }}")),
    };
    let lines = [
        "# Generated.".to_owned(),
        account(&installation)?,
        "{{- range $namespace := $.Values.watchNamespaces }}".to_owned(),
        documents(&installation.rights_in(Some("{{ $namespace }}"))?),
        "{{- else }}".to_owned(),
        documents(&installation.rights_everywhere()?),
        "{{- end }}".to_owned(),
        documents(&installation.rights_to_lease()?),
        documents(&[deployment(&installation)?]),
        "{{- if and (gt (int $.Values.replicas) 1) $.Values.podDisruptionBudget.maxUnavailable }}".to_owned(),
        documents(&[disruption_budget(&installation)?]),
        "{{- end }}".to_owned(),
        "{{- if $.Values.networkPolicy.enabled }}".to_owned(),
        documents(&[network_policy(&installation)?]),
        "{{- end }}".to_owned(),
    ];
    Ok(text(&lines))
}

fn account(installation: &Installation) -> anyhow::Result<String> {
    let mut account = serde_json::to_value(installation.account())?;
    account["metadata"]["annotations"] = place("serviceAccount.annotations");
    // Kubernetes copies them to the operator's pod.
    account["imagePullSecrets"] = place("imagePullSecrets");
    Ok(filled(&yaml(&account)?))
}

fn deployment(installation: &Installation) -> anyhow::Result<String> {
    let mut deployment = serde_json::to_value(installation.deployment())?;
    deployment["spec"]["replicas"] = lasting_place("replicas");
    let template = &mut deployment["spec"]["template"];
    template["metadata"]["annotations"] = place("podAnnotations");
    template["metadata"]["labels"][entries("podLabels")] = Value::Null;
    let pod = &mut template["spec"];
    for (field, path) in OF_POD {
        pod[field] = place(path);
    }
    let container = &mut pod["containers"][0];
    for (field, path) in OF_CONTAINER {
        container[field] = place(path);
    }
    let further = [
        argument("--log", "log.level"),
        argument("--log-format", "log.format"),
        argument("--cluster-domain", "clusterDomain"),
        place("extraArgs"),
    ];
    for (list, items) in [("args", &further[..]), ("env", &[place("extraEnv")])] {
        let list = container[list].as_array_mut();
        list.context("the operator has neither arguments nor variables")?
            .extend_from_slice(items);
    }
    Ok(filled(&yaml(&deployment)?))
}

/// Keeps one of several operators when nodes are drained.
fn disruption_budget(installation: &Installation) -> anyhow::Result<String> {
    let budget = json!({
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": installation.metadata(),
        "spec": {
            "maxUnavailable": lasting_place("podDisruptionBudget.maxUnavailable"),
            "selector": { "matchLabels": labels() },
            // One that is not ready keeps no node from being drained.
            "unhealthyPodEvictionPolicy": "AlwaysAllow",
        },
    });
    Ok(filled(&yaml(&budget)?))
}

/// Lets others reach the port for metrics alone, which is the only one. The kubelet reaches its own pods anyway.
fn network_policy(installation: &Installation) -> anyhow::Result<String> {
    let policy = json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": installation.metadata(),
        "spec": {
            "podSelector": { "matchLabels": labels() },
            "policyTypes": ["Ingress"],
            "ingress": [{ "from": lasting_place("networkPolicy.metricsFrom"), "ports": [{ "port": "http" }] }],
        },
    });
    Ok(filled(&yaml(&policy)?))
}
