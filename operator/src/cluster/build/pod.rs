//! A seat's pod: the agent as a native sidecar, and the unmodified etcd image, started through the launcher that the
//! agent installs.

use k8s_openapi::DeepMerge;
use k8s_openapi::api::core::v1::{
    Container, EnvVar, ExecAction, Lifecycle, LifecycleHandler, PodSpec, PodTemplateSpec, Probe, ResourceRequirements,
    SecurityContext,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use muster_api::crd::network::HTTP_PORT_NAME;
use muster_api::crd::template::PodSettings;
use muster_api::protocol::names::{
    AGENT_PORT, CLAIM_TEMPLATE, CLIENT_PORT, Certificate, DATA_DIR, LAUNCHER, METRICS_PORT, PEER_PORT, READINESS_PORT,
    RUN_DIR, TLS_DIR, TLS_VOLUME, TRANSIT_PORT,
};

use crate::cluster::desired::DesiredCluster;
use crate::k8s::container::{confined, field, json_logs, mount, port, probe, quantities, unprivileged, value};
use crate::k8s::fields::some;
use crate::k8s::template::{
    AGENT, ETCD_IMAGE, ETCD_OPTIONS, HTTP_PORT, IGNORE_CLIENT_CERTIFICATES, OPTIONAL, POD_ANNOTATIONS, SERVER_NAME,
    TRUST,
};

mod environment;
mod password;
mod spread;
#[cfg(test)]
mod tests;
mod volumes;

/// The directory in which Kubernetes clients look for service account credentials.
const TOKEN_DIR: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
/// The time for a member to leave the cluster or to transfer leadership.
const GRACE_SECONDS: i64 = 120;
/// 30 days of probes: a joining member may wait days for an unhealthy cluster, and its startup must not time out.
const START_ATTEMPTS: i32 = 30 * 24 * 3600;
/// The UID of root.
const ROOT: i64 = 0;

/// Builds the pod template.
pub(crate) fn template(cluster: &DesiredCluster, agent_image: &str) -> PodTemplateSpec {
    let mut annotations = cluster.spec.pods.metadata.annotations.clone();
    for (key, value) in POD_ANNOTATIONS {
        annotations.entry(key.to_owned()).or_insert_with(|| value.to_owned());
    }
    PodTemplateSpec {
        metadata: Some(ObjectMeta {
            labels: Some(cluster.pod_labels()),
            annotations: Some(annotations),
            ..ObjectMeta::default()
        }),
        spec: Some(spec(cluster, agent_image)),
    }
}

fn spec(cluster: &DesiredCluster, agent_image: &str) -> PodSpec {
    let mut pod = PodSpec {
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
    let settings = &cluster.spec.pods.settings;
    pod.merge_from(additions(settings.clone()));
    // The agent starts last, because it opens the volume at once, and stops first, so a user's sidecar outlives it.
    let mut init = settings.init_containers.clone();
    init.push(agent(cluster, agent_image));
    let user = settings.security_context.as_ref();
    let non_root = user.and_then(|user| user.run_as_non_root);
    for container in init.iter_mut().chain(&mut pod.containers) {
        confine(container, non_root);
    }
    pod.init_containers = Some(init);
    if user.is_some_and(|user| user.run_as_user == Some(ROOT)) {
        pod.security_context.get_or_insert_default().run_as_non_root = non_root.or(Some(false));
    }
    spread::add(cluster, &mut pod);
    password::add(cluster, &mut pod);
    pod
}

/// Fills in a container's security context. `non_root` is the `runAsNonRoot` that the user has set for the pod. Muster's
/// default for it yields to an explicit UID 0, as the kubelet would not start the container.
fn confine(container: &mut Container, non_root: Option<bool>) {
    let security = container.security_context.get_or_insert_with(|| SecurityContext {
        read_only_root_filesystem: None,
        ..confined()
    });
    security.allow_privilege_escalation.get_or_insert(false);
    if security.run_as_user == Some(ROOT) && non_root.is_none() {
        security.run_as_non_root.get_or_insert(false);
    }
}

/// The user's part of the pod spec. The merge by name only adds, because `spec::validate` rejects whatever would
/// replace Muster's part.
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

fn agent(cluster: &DesiredCluster, image: &str) -> Container {
    let pods = &cluster.spec.pods;
    let mut env = vec![
        field("POD_NAME", "metadata.name"),
        field("POD_NAMESPACE", "metadata.namespace"),
        field("POD_UID", "metadata.uid"),
        field("POD_IP", "status.podIP"),
        // A Service may publish the pod in another IP family than its primary one.
        field("POD_IPS", "status.podIPs"),
        value("MUSTER_CLUSTER", cluster.spec.names.cluster()),
        value(ETCD_IMAGE, &pods.image),
    ];
    let peer_service = cluster.spec.names.other_peer_service();
    env.extend(peer_service.map(|name| value("MUSTER_PEER_SERVICE", &name)));
    if !pods.options.is_empty() {
        env.push(value(ETCD_OPTIONS, &serde_json::json!(pods.options).to_string()));
    }
    if let Some(port) = pods.http_port {
        env.push(value(HTTP_PORT, &port.to_string()));
    }
    if let Some(level) = pods.agent_log {
        env.push(value("MUSTER_LOG", level.filter()));
    }
    env.extend(json_logs(pods.json_logs));
    if let Some(domain) = &pods.domain {
        env.push(value("MUSTER_DOMAIN", domain));
    }
    let mut mounts = vec![
        mount("run", RUN_DIR, None),
        mount(CLAIM_TEMPLATE, DATA_DIR, None),
        mount("token", TOKEN_DIR, Some(true)),
    ];
    if let Some(trust) = &cluster.trust {
        env.push(server_name(cluster));
        // The digest is empty without an operator, because nothing rotates the CA.
        env.extend((!trust.is_empty()).then(|| value(TRUST, trust)));
        env.extend(optional(cluster));
        env.extend(
            cluster
                .login
                .ignores_certificates
                .then(|| value(IGNORE_CLIENT_CERTIFICATES, "true")),
        );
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
        resources: Some(pods.agent_resources.clone().unwrap_or_else(default_agent_resources)),
        security_context: Some(confined()),
        volume_mounts: Some(mounts),
        ..Container::default()
    }
}

/// An idle agent uses under 2 millicores and about 8 MiB. The limits exist for namespaces whose ResourceQuota requires
/// them. They are far higher, because throttling a join or a hook would cost more than it saves.
fn default_agent_resources() -> ResourceRequirements {
    ResourceRequirements {
        requests: Some(quantities("10m", "24Mi")),
        limits: Some(quantities("500m", "128Mi")),
        ..ResourceRequirements::default()
    }
}

/// Without requests, etcd would get almost no CPU on a busy node, and be evicted first under memory pressure.
fn default_etcd_resources() -> ResourceRequirements {
    ResourceRequirements {
        requests: Some(quantities("100m", "100Mi")),
        ..ResourceRequirements::default()
    }
}

fn etcd(cluster: &DesiredCluster) -> Container {
    let pods = &cluster.spec.pods;
    let mut mounts = vec![mount("run", RUN_DIR, None), mount(CLAIM_TEMPLATE, DATA_DIR, None)];
    let mut ports = vec![
        port("client", CLIENT_PORT),
        port("peer", PEER_PORT),
        port("metrics", METRICS_PORT),
        port("readiness", READINESS_PORT),
    ];
    ports.extend(pods.http_port.map(|number| port(HTTP_PORT_NAME, number)));
    let mut env = Vec::new();
    if cluster.trust.is_some() {
        mounts.push(mount(TLS_VOLUME, TLS_DIR, Some(true)));
        let file = |name: &str| format!("{TLS_DIR}/{}/{name}", Certificate::Agent.folder());
        env = vec![
            field("POD_NAMESPACE", "metadata.namespace"),
            // For the preStop hook.
            server_name(cluster),
            // For running etcdctl in this container.
            value("ETCDCTL_ENDPOINTS", &format!("https://localhost:{CLIENT_PORT}")),
            value("ETCDCTL_CACERT", &file("ca.crt")),
            value("ETCDCTL_CERT", &file("tls.crt")),
            value("ETCDCTL_KEY", &file("tls.key")),
        ];
        env.extend(optional(cluster));
        ports.push(port("peer-transit", TRANSIT_PORT));
    }
    env.extend(json_logs(pods.json_logs));
    env.extend(environment::kept(&pods.settings));
    Container {
        name: "etcd".into(),
        image: Some(cluster.etcd_image()),
        command: Some(vec![LAUNCHER.into(), "launch".into()]),
        ports: Some(ports),
        lifecycle: Some(Lifecycle {
            pre_stop: Some(exec(&[LAUNCHER, "leave"])),
            ..Lifecycle::default()
        }),
        // The launcher answers the probes. It relays etcd's state at once, reports only failures that last, and allows
        // for an etcd that is blocked by defragmentation. It is always of this release, because the pod template and
        // the agent image change together.
        startup_probe: startup_probe(cluster),
        liveness_probe: Some(probe("/livez", READINESS_PORT, 10, 5, 6)),
        readiness_probe: Some(probe("/readyz", READINESS_PORT, 1, 5, 1)),
        resources: Some(pods.resources.clone().unwrap_or_else(default_etcd_resources)),
        security_context: Some(confined()),
        env: some(env),
        volume_mounts: Some(mounts),
        ..Container::default()
    }
}

/// The startup probe, only if the user sets its timing. It delays readiness by a second, and the liveness probe passes
/// without it until etcd has started.
fn startup_probe(cluster: &DesiredCluster) -> Option<Probe> {
    let mut added = cluster.spec.pods.settings.containers.iter();
    let wanted = added.any(|container| container.name == "etcd" && container.startup_probe.is_some());
    wanted.then(|| probe("/startz", READINESS_PORT, 1, 5, START_ATTEMPTS))
}

/// The variable with the DNS name that every server certificate has. It has to come after `POD_NAMESPACE`.
fn server_name(cluster: &DesiredCluster) -> EnvVar {
    value(SERVER_NAME, &cluster.spec.names.server_name("$(POD_NAMESPACE)"))
}

/// The variable that makes the pod accept plain text besides TLS.
fn optional(cluster: &DesiredCluster) -> Option<EnvVar> {
    cluster.tls_is_optional().then(|| value(OPTIONAL, "true"))
}

fn exec(command: &[&str]) -> LifecycleHandler {
    let command = Some(command.iter().map(ToString::to_string).collect());
    LifecycleHandler {
        exec: Some(ExecAction { command }),
        ..LifecycleHandler::default()
    }
}
