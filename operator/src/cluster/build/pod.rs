//! The pod of a seat: the agent as a native sidecar, and etcd's own image,
//! started through the launcher that the agent has put in place.

use k8s_openapi::DeepMerge;
use k8s_openapi::api::core::v1::{
    Affinity, Container, ContainerPort, EnvVar, ExecAction, HTTPGetAction, Lifecycle, LifecycleHandler,
    PodAffinityTerm, PodAntiAffinity, PodSpec, PodTemplateSpec, Probe, ResourceRequirements, SecurityContext,
    TopologySpreadConstraint, WeightedPodAffinityTerm,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use muster_api::names::{
    AGENT_PORT, CLAIM_TEMPLATE, CLIENT_PORT, Certificate, DATA_DIR, METRICS_PORT, PEER_PORT, READINESS_PORT, RUN_DIR,
    TLS_DIR, TLS_VOLUME, TRANSIT_PORT,
};
use muster_api::template::PodSettings;

use super::selector;
use crate::cluster::desired::DesiredCluster;
use crate::k8s::container::{confined, field, mount, quantities, unprivileged, value};
use crate::k8s::template::{AGENT, ETCD_IMAGE, ETCD_OPTIONS, OPTIONAL, SERVER_NAME, TRUST};

#[cfg(test)]
mod tests;
mod volumes;

/// Folder in which clients of the API server look for their credentials.
const TOKEN_DIR: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
/// The launcher, as the etcd container sees it. Its name is of a time when it was the agent's own program; another one would
/// part the pod templates of this release from the agents of the one before.
const LAUNCHER: &str = "/run/muster/muster-agent";
/// Time for a member to leave, or to hand on leadership.
const GRACE_SECONDS: i64 = 120;
/// A joiner may wait for a sick cluster for days; its start never times out.
const START_ATTEMPTS: i32 = 30 * 24 * 3600;

/// Builds the pod template.
pub(crate) fn template(cluster: &DesiredCluster, agent_image: &str) -> PodTemplateSpec {
    let annotations = &cluster.spec.pods.metadata.annotations;
    PodTemplateSpec {
        metadata: Some(ObjectMeta {
            labels: Some(cluster.pod_labels()),
            annotations: (!annotations.is_empty()).then(|| annotations.clone()),
            ..ObjectMeta::default()
        }),
        spec: Some(spec(cluster, agent_image)),
    }
}

fn spec(cluster: &DesiredCluster, agent_image: &str) -> PodSpec {
    let mut pod = PodSpec {
        init_containers: Some(vec![agent(cluster, agent_image)]),
        containers: vec![etcd(cluster)],
        volumes: Some(volumes::volumes(cluster)),
        service_account_name: Some(cluster.spec.names.agent_account()),
        automount_service_account_token: Some(false),
        enable_service_links: Some(false),
        termination_grace_period_seconds: Some(GRACE_SECONDS),
        security_context: Some(unprivileged(cluster.users)),
        image_pull_secrets: some(cluster.spec.pods.image_pull_secrets.clone()),
        ..PodSpec::default()
    };
    pod.merge_from(additions(cluster.spec.pods.settings.clone()));
    for container in &mut pod.containers {
        let security = container.security_context.get_or_insert_with(|| SecurityContext {
            read_only_root_filesystem: None,
            ..confined()
        });
        security.allow_privilege_escalation.get_or_insert(false);
    }
    pod.affinity.get_or_insert_with(|| default_affinity(cluster));
    pod.topology_spread_constraints
        .get_or_insert_with(|| vec![default_spread(cluster)]);
    pod
}

/// The user's part of the pod. Merged by name, it adds to what is there: `validate` has refused what would replace that.
fn additions(settings: PodSettings) -> PodSpec {
    PodSpec {
        node_selector: Some(settings.node_selector).filter(|labels| !labels.is_empty()),
        tolerations: some(settings.tolerations),
        affinity: settings.affinity,
        topology_spread_constraints: some(settings.topology_spread_constraints),
        priority_class_name: settings.priority_class_name,
        runtime_class_name: settings.runtime_class_name,
        scheduler_name: settings.scheduler_name,
        security_context: settings.security_context,
        dns_policy: settings.dns_policy,
        dns_config: settings.dns_config,
        host_aliases: some(settings.host_aliases),
        termination_grace_period_seconds: settings.termination_grace_period_seconds,
        volumes: some(settings.volumes),
        containers: settings.containers,
        ..PodSpec::default()
    }
}

fn some<T>(list: Vec<T>) -> Option<Vec<T>> {
    (!list.is_empty()).then_some(list)
}

fn agent(cluster: &DesiredCluster, image: &str) -> Container {
    let mut env = vec![
        field("POD_NAME", "metadata.name"),
        field("POD_NAMESPACE", "metadata.namespace"),
        field("POD_UID", "metadata.uid"),
        field("POD_IP", "status.podIP"),
        // A Service may publish the pod in another family than its first one.
        field("POD_IPS", "status.podIPs"),
        value("MUSTER_CLUSTER", cluster.spec.names.cluster()),
        value(ETCD_IMAGE, &cluster.spec.pods.image),
    ];
    if !cluster.spec.pods.options.is_empty() {
        env.push(value(
            ETCD_OPTIONS,
            &serde_json::json!(cluster.spec.pods.options).to_string(),
        ));
    }
    if let Some(level) = cluster.spec.pods.agent_log {
        env.push(value("MUSTER_LOG", level.filter()));
    }
    if let Some(domain) = &cluster.spec.pods.domain {
        env.push(value("MUSTER_DOMAIN", domain));
    }
    let mut mounts = vec![
        mount("run", RUN_DIR, None),
        mount(CLAIM_TEMPLATE, DATA_DIR, None),
        mount("token", TOKEN_DIR, Some(true)),
    ];
    if let Some(trust) = &cluster.trust {
        env.push(server_name(cluster));
        // Without an operator nobody writes another one.
        env.extend((!trust.is_empty()).then(|| value(TRUST, trust)));
        env.extend(optional(cluster));
        mounts.push(mount(TLS_VOLUME, TLS_DIR, Some(true)));
    }
    Container {
        name: AGENT.into(),
        image: Some(image.to_owned()),
        args: Some(vec!["serve".into()]),
        env: Some(env),
        ports: Some(vec![port("agent", AGENT_PORT)]),
        restart_policy: Some("Always".into()),
        lifecycle: Some(Lifecycle {
            post_start: Some(exec(&["/muster-agent", "install"])),
            ..Lifecycle::default()
        }),
        liveness_probe: Some(probe("/livez", AGENT_PORT, 10, 5, 6)),
        resources: Some(
            cluster
                .spec
                .pods
                .agent_resources
                .clone()
                .unwrap_or_else(default_agent_resources),
        ),
        security_context: Some(confined()),
        volume_mounts: Some(mounts),
        ..Container::default()
    }
}

/// At rest the agent takes less than 2m and about 8Mi. The limits are far above: one that throttled a join or a hook
/// would cost more than it saves. They are there for namespaces whose ResourceQuota asks for limits.
fn default_agent_resources() -> ResourceRequirements {
    ResourceRequirements {
        requests: Some(quantities("10m", "24Mi")),
        limits: Some(quantities("500m", "128Mi")),
        ..ResourceRequirements::default()
    }
}

/// Without a request, etcd would get next to no time on a node that is busy, and be the first to go when memory runs out.
fn default_etcd_resources() -> ResourceRequirements {
    ResourceRequirements {
        requests: Some(quantities("100m", "100Mi")),
        ..ResourceRequirements::default()
    }
}

fn etcd(cluster: &DesiredCluster) -> Container {
    let mut mounts = vec![mount("run", RUN_DIR, None), mount(CLAIM_TEMPLATE, DATA_DIR, None)];
    let mut ports = vec![
        port("client", CLIENT_PORT),
        port("peer", PEER_PORT),
        port("metrics", METRICS_PORT),
        port("readiness", READINESS_PORT),
    ];
    let mut env = Vec::new();
    if cluster.trust.is_some() {
        mounts.push(mount(TLS_VOLUME, TLS_DIR, Some(true)));
        let file = |name: &str| format!("{TLS_DIR}/{}/{name}", Certificate::Agent.folder());
        env = vec![
            field("POD_NAMESPACE", "metadata.namespace"),
            // For the hook.
            server_name(cluster),
            // For whoever runs etcdctl here.
            value("ETCDCTL_ENDPOINTS", &format!("https://localhost:{CLIENT_PORT}")),
            value("ETCDCTL_CACERT", &file("ca.crt")),
            value("ETCDCTL_CERT", &file("tls.crt")),
            value("ETCDCTL_KEY", &file("tls.key")),
        ];
        env.extend(optional(cluster));
        ports.push(port("peer-transit", TRANSIT_PORT));
    }
    Container {
        name: "etcd".into(),
        image: Some(cluster.spec.pods.image.clone()),
        command: Some(vec![LAUNCHER.into(), "launch".into()]),
        ports: Some(ports),
        lifecycle: Some(Lifecycle {
            pre_stop: Some(exec(&[LAUNCHER, "leave"])),
            ..Lifecycle::default()
        }),
        // The launcher passes on what etcd says as soon as it says it, and no failure but one that lasts. It also knows an etcd that is silent because it
        // defragments its database. No launcher of another release is asked: a template changes together with the agent's image.
        startup_probe: startup_probe(cluster),
        liveness_probe: Some(probe("/livez", READINESS_PORT, 10, 5, 6)),
        readiness_probe: Some(probe("/readyz", READINESS_PORT, 1, 5, 1)),
        resources: Some(
            cluster
                .spec
                .pods
                .resources
                .clone()
                .unwrap_or_else(default_etcd_resources),
        ),
        security_context: Some(confined()),
        env: some(env),
        volume_mounts: Some(mounts),
        ..Container::default()
    }
}

/// The startup probe, for a user who sets its times. It makes a pod ready a second later, and liveness holds without it until etcd
/// has started.
fn startup_probe(cluster: &DesiredCluster) -> Option<Probe> {
    let mut added = cluster.spec.pods.settings.containers.iter();
    let wanted = added.any(|container| container.name == "etcd" && container.startup_probe.is_some());
    wanted.then(|| probe("/startz", READINESS_PORT, 1, 5, START_ATTEMPTS))
}

/// The variable with the name that the certificate of every server has. `POD_NAMESPACE` comes before it.
fn server_name(cluster: &DesiredCluster) -> EnvVar {
    value(SERVER_NAME, &cluster.spec.names.server_name("$(POD_NAMESPACE)"))
}

/// The variable that says that plain text is understood, too.
fn optional(cluster: &DesiredCluster) -> Option<EnvVar> {
    cluster.tls_is_optional().then(|| value(OPTIONAL, "true"))
}

/// Over nodes, where there are enough of them.
fn default_spread(cluster: &DesiredCluster) -> TopologySpreadConstraint {
    TopologySpreadConstraint {
        max_skew: 1,
        topology_key: "kubernetes.io/hostname".into(),
        when_unsatisfiable: "ScheduleAnyway".into(),
        label_selector: Some(selector(cluster)),
        ..TopologySpreadConstraint::default()
    }
}

/// Over zones, where nodes name one. A spread constraint would not do: it does
/// not count nodes that lack any of its labels, and then spreads over nothing.
fn default_affinity(cluster: &DesiredCluster) -> Affinity {
    let other_zone = WeightedPodAffinityTerm {
        weight: 100,
        pod_affinity_term: PodAffinityTerm {
            topology_key: "topology.kubernetes.io/zone".into(),
            label_selector: Some(selector(cluster)),
            ..PodAffinityTerm::default()
        },
    };
    Affinity {
        pod_anti_affinity: Some(PodAntiAffinity {
            preferred_during_scheduling_ignored_during_execution: Some(vec![other_zone]),
            ..PodAntiAffinity::default()
        }),
        ..Affinity::default()
    }
}

fn probe(path: &str, port: u16, period: i32, timeout: i32, failures: i32) -> Probe {
    Probe {
        http_get: Some(HTTPGetAction {
            path: Some(path.into()),
            port: IntOrString::Int(port.into()),
            ..HTTPGetAction::default()
        }),
        period_seconds: Some(period),
        timeout_seconds: Some(timeout),
        failure_threshold: Some(failures),
        ..Probe::default()
    }
}

fn exec(command: &[&str]) -> LifecycleHandler {
    let command = Some(command.iter().map(ToString::to_string).collect());
    LifecycleHandler {
        exec: Some(ExecAction { command }),
        ..LifecycleHandler::default()
    }
}

fn port(name: &str, number: u16) -> ContainerPort {
    ContainerPort {
        name: Some(name.into()),
        container_port: number.into(),
        ..ContainerPort::default()
    }
}
