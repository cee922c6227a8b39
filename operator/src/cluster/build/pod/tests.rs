//! Tests of the pod template that a spec produces.

use k8s_openapi::api::core::v1::LocalObjectReference;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use muster_api::crd::cluster::{AgentSettings, EtcdClusterSpec};

use super::*;
use crate::cluster::desired::tests::desired;
use crate::k8s::container::USER;
use crate::k8s::platform::Users;

/// The agent container's resources, and the fingerprint that decides whether pods are replaced.
fn agent_of(agent: Option<AgentSettings>) -> (ResourceRequirements, String) {
    let spec = EtcdClusterSpec {
        agent,
        ..EtcdClusterSpec::of_size(3)
    };
    let cluster = desired("db", &spec).unwrap();
    let pod = template(&cluster, "agent:1").spec.unwrap();
    let container = pod.init_containers.unwrap().remove(0);
    (container.resources.unwrap(), cluster.pod_fingerprint())
}

fn pod_of(change: impl FnOnce(&mut DesiredCluster)) -> PodSpec {
    let mut cluster = desired("db", &EtcdClusterSpec::of_size(3)).unwrap();
    change(&mut cluster);
    template(&cluster, "agent:1").spec.unwrap()
}

#[test]
fn the_token_key_is_not_mounted_during_a_migration() {
    let mounts_key = |migrating| {
        let pod = pod_of(|cluster| (cluster.trust, cluster.migrating) = (Some("ca".into()), migrating));
        serde_json::to_string(&pod.volumes)
            .unwrap()
            .contains("db-etcd-token-key")
    };
    assert!(mounts_key(false) && !mounts_key(true));
}

#[test]
fn a_pod_names_its_user_unless_the_platform_does() {
    for (users, user) in [(Users::OfPod, Some(USER)), (Users::OfPlatform, None)] {
        let security = pod_of(|cluster| cluster.users = users).security_context.unwrap();
        assert_eq!(
            [security.run_as_user, security.run_as_group, security.fs_group],
            [user; 3]
        );
        // The `restricted` Pod Security Standard requires this in both cases.
        assert_eq!(security.run_as_non_root, Some(true));
        assert_eq!(security.seccomp_profile.unwrap().type_, "RuntimeDefault");
    }
}

#[test]
fn additions_to_a_pod_replace_nothing_of_muster() {
    let settings = serde_json::json!({
        "nodeSelector": { "pool": "etcd" },
        "securityContext": { "supplementalGroups": [7], "runAsUser": 1000 },
        "terminationGracePeriodSeconds": 300,
        "volumes": [{ "name": "more", "emptyDir": {} }],
        "containers": [
            { "name": "exporter", "image": "exporter:1" },
            {
                "name": "etcd", "env": [{ "name": "GOGC", "value": "50" }],
                "volumeMounts": [{ "name": "more", "mountPath": "/more" }],
                "livenessProbe": { "periodSeconds": 30, "failureThreshold": 9 },
                "startupProbe": { "failureThreshold": 600 },
            },
        ],
    });
    let plain = pod_of(|_| ());
    let pod = pod_of(|cluster| cluster.spec.pods.settings = serde_json::from_value(settings).unwrap());
    assert_eq!(pod.init_containers, plain.init_containers);
    assert_eq!(pod.termination_grace_period_seconds, Some(300));
    let security = pod.security_context.unwrap();
    let user = security.run_as_user;
    assert_eq!(
        (security.run_as_non_root, security.supplemental_groups),
        (Some(true), Some(vec![7]))
    );
    assert!(
        pod.affinity.is_some() && pod.topology_spread_constraints.is_some(),
        "the defaults stay"
    );
    let names: Vec<_> = pod.volumes.unwrap().into_iter().map(|volume| volume.name).collect();
    assert_eq!(names, ["run", "token", "more"]);
    let [etcd, exporter] = &pod.containers[..] else {
        panic!("{:?}", pod.containers);
    };
    let security = exporter.security_context.as_ref().unwrap();
    assert_eq!(
        (exporter.name.as_str(), security.allow_privilege_escalation),
        ("exporter", Some(false))
    );
    let before = &plain.containers[0];
    assert_eq!((&etcd.command, &etcd.lifecycle), (&before.command, &before.lifecycle));
    let (probe, usual) = (
        etcd.liveness_probe.as_ref().unwrap(),
        before.liveness_probe.as_ref().unwrap(),
    );
    assert_eq!((probe.period_seconds, &probe.http_get), (Some(30), &usual.http_get));
    assert!(before.startup_probe.is_none() && etcd.startup_probe.as_ref().unwrap().http_get.is_some());
    assert_eq!((probe.failure_threshold, user), (Some(9), Some(1000)));
    assert!(etcd.env.as_ref().unwrap().contains(&value("GOGC", "50")));
    assert_eq!(etcd.volume_mounts.as_ref().unwrap().len(), 3);
}

#[test]
fn settings_in_kubernetes_own_form_are_the_pods() {
    let settings = serde_json::json!({
        "dnsConfig": { "options": [{ "name": "ndots", "value": "1" }] },
        "dnsPolicy": "Default",
        "hostAliases": [{ "ip": "192.0.2.7", "hostnames": ["etcd.corp.example"] }],
        "priorityClassName": "system-cluster-critical",
        "runtimeClassName": "gvisor",
        "schedulerName": "other",
        "tolerations": [{ "operator": "Exists" }],
    });
    let wanted = settings.as_object().unwrap().clone();
    let pod = pod_of(|cluster| cluster.spec.pods.settings = serde_json::from_value(settings).unwrap());
    let pod = serde_json::to_value(pod).unwrap();
    for (field, value) in wanted {
        assert_eq!(pod[&field], value, "{field}");
    }
}

#[test]
fn the_agent_knows_its_log_level_and_the_dns_domain() {
    let variables = |spec: &EtcdClusterSpec| {
        let cluster = desired("db", spec).unwrap();
        serde_json::to_string(&template(&cluster, "agent:1")).unwrap()
    };
    let mut spec = EtcdClusterSpec::of_size(3);
    let plain = variables(&spec);
    spec.cluster_domain = Some("corp.example".into());
    let agent = serde_json::json!({ "logLevel": "Debug" });
    spec.agent = Some(serde_json::from_value(agent).unwrap());
    let set = variables(&spec);
    for value in [r#""value":"corp.example""#, r#""value":"debug""#] {
        assert!(set.contains(value) && !plain.contains(value), "{value}: {set}");
    }
}

#[test]
fn pull_secrets_are_the_pods_and_only_they_replace_pods() {
    let none = pod_of(|_| ());
    assert_eq!(none.image_pull_secrets, None);
    let secrets = vec![LocalObjectReference {
        name: "registry".into(),
    }];
    let spec = EtcdClusterSpec {
        image_pull_secrets: secrets.clone(),
        ..EtcdClusterSpec::of_size(3)
    };
    let cluster = desired("db", &spec).unwrap();
    let pod = template(&cluster, "agent:1").spec.unwrap();
    assert_eq!(pod.image_pull_secrets, Some(secrets));
    let plain = desired("db", &EtcdClusterSpec::of_size(3)).unwrap();
    assert_ne!(cluster.pod_fingerprint(), plain.pod_fingerprint());
}

#[test]
fn the_agent_has_what_a_resource_quota_asks_for() {
    let (resources, _) = agent_of(None);
    for quantities in [resources.requests, resources.limits] {
        let named: Vec<_> = quantities.unwrap().into_keys().collect();
        assert_eq!(named, ["cpu", "memory"]);
    }
}

#[test]
fn etcd_asks_for_its_share_of_a_node_unless_the_spec_says_otherwise() {
    let requests = |resources: Option<ResourceRequirements>| {
        let spec = EtcdClusterSpec {
            resources,
            ..EtcdClusterSpec::of_size(3)
        };
        let cluster = desired("db", &spec).unwrap();
        let pod = template(&cluster, "agent:1").spec.unwrap();
        pod.containers[0].resources.clone().unwrap().requests
    };
    assert_eq!(requests(None).unwrap()["cpu"], Quantity("100m".to_owned()));
    assert_eq!(requests(Some(ResourceRequirements::default())), None);
}

#[test]
fn the_agents_resources_can_be_set_and_only_that_replaces_pods() {
    let wanted = ResourceRequirements {
        limits: Some([("cpu".to_owned(), Quantity("1".to_owned()))].into()),
        ..ResourceRequirements::default()
    };
    let (_, default) = agent_of(None);
    let (_, empty) = agent_of(Some(AgentSettings::default()));
    let (resources, set) = agent_of(Some(AgentSettings {
        resources: Some(wanted.clone()),
        ..AgentSettings::default()
    }));
    assert_eq!(resources, wanted);
    assert_eq!(default, empty);
    assert_ne!(default, set);
}

#[test]
fn init_containers_start_in_their_order_before_the_agent_and_are_confined() {
    let settings = serde_json::json!({ "initContainers": [
        { "name": "chown", "image": "a", "securityContext": { "runAsUser": 0 } },
        { "name": "proxy", "image": "a", "restartPolicy": "Always" },
    ] });
    let pod = pod_of(|cluster| cluster.spec.pods.settings = serde_json::from_value(settings).unwrap());
    let [chown, proxy, agent] = &pod.init_containers.unwrap()[..] else {
        panic!("not three init containers");
    };
    assert_eq!([&chown.name, &proxy.name], ["chown", "proxy"]);
    assert_eq!(agent, &pod_of(|_| ()).init_containers.unwrap()[0]);
    assert_eq!(
        serde_json::json!([chown.security_context, proxy.security_context]),
        serde_json::json!([
            { "runAsUser": 0, "runAsNonRoot": false, "allowPrivilegeEscalation": false },
            { "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] } },
        ])
    );
    assert_eq!(pod.security_context.unwrap().run_as_non_root, Some(true));
}

#[test]
fn a_pod_may_run_as_root_unless_the_user_forbids_it_too() {
    for (security, non_root) in [
        (serde_json::json!({ "runAsUser": 0 }), false),
        (serde_json::json!({ "runAsUser": 0, "runAsNonRoot": true }), true),
    ] {
        let security = serde_json::from_value(security).unwrap();
        let pod = pod_of(|cluster| cluster.spec.pods.settings.security_context = security);
        assert_eq!(pod.security_context.unwrap().run_as_non_root, Some(non_root));
    }
}

#[test]
fn only_the_scratch_volume_is_safe_to_evict_unless_the_user_says_otherwise() {
    const KEY: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
    let annotations = |own: serde_json::Value| {
        let spec = serde_json::json!({
            "size": 3, "storage": { "ephemeral": {} }, "podTemplate": { "metadata": { "annotations": own } },
        });
        let cluster = desired("db", &serde_json::from_value(spec).unwrap()).unwrap();
        template(&cluster, "agent:1").metadata.unwrap().annotations.unwrap()
    };
    let usual = annotations(serde_json::json!({}));
    assert_eq!(usual[KEY], "run");
    assert_eq!(usual["kubectl.kubernetes.io/default-container"], "etcd");
    assert_eq!(annotations(serde_json::json!({ KEY: "" }))[KEY], "");
}
