//! The policy for the pods that the operator has Kubernetes make: with them it could take other accounts' tokens, or a
//! node. They get what the level `baseline` of Kubernetes' Pod Security Standards leaves a pod, and no way to gain
//! privileges.

use k8s_openapi::api::admissionregistration::v1::{ValidatingAdmissionPolicy, Validation};

use super::{list, policy, validation, writes};

/// The place of the pod template in a StatefulSet, a Deployment or a Job, and in a CronJob.
const TEMPLATE: &str = "object.spec.template";
const REPEATED: &str = "object.spec.jobTemplate.spec.template";
/// Annotations of pods with the AppArmor profile of a container. Kubernetes 1.30 has fields for it, too.
const APP_ARMOR: &str = "container.apparmor.security.beta.kubernetes.io/";

/// Capabilities that a container may add.
const CAPABILITIES: &[&str] = &[
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];

/// Kernel parameters that a pod has for itself.
const SYSCTLS: &[&str] = &[
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.tcp_wmem",
];

/// SELinux types of containers.
const SELINUX_TYPES: &[&str] = &[
    "container_t",
    "container_init_t",
    "container_kvm_t",
    "container_engine_t",
];

/// The pods. A template that somebody else has changed does not keep the operator from writing the rest.
pub(super) fn of_pods() -> ValidatingAdmissionPolicy {
    let account = format!(
        "has({TEMPLATE}.spec.serviceAccountName) && {TEMPLATE}.spec.serviceAccountName == object.metadata.name + '-agent'"
    );
    let own = (account, "run under the agent service account, <cluster>-agent");
    let sets = writes("apps", &["statefulsets"]);
    policy("pods", vec![sets], checked(TEMPLATE, "etcd", own))
}

/// The pods of backups, restores and archivers. They may run under any account, which stores know them by, and get no token of it.
pub(super) fn of_jobs() -> [ValidatingAdmissionPolicy; 3] {
    let kinds = [
        ("batch", "jobs", TEMPLATE),
        ("batch", "cronjobs", REPEATED),
        ("apps", "deployments", TEMPLATE),
    ];
    kinds.map(|(group, kind, template)| {
        let pod = format!("{template}.spec");
        let token = format!("has({pod}.automountServiceAccountToken) && !{pod}.automountServiceAccountToken");
        let volumes = absent_or(&pod, "volumes", &format!("{pod}.volumes.all(it, !has(it.projected))"));
        let own = (format!("{token} && {volumes}"), "not mount a service account token");
        policy(kind, vec![writes(group, &[kind])], checked(template, "backup", own))
    })
}

/// The validations of a pod template: a check of its own, and those for all pods.
fn checked(template: &str, whose: &str, own: (String, &'static str)) -> Vec<Validation> {
    let unchanged = format!(
        "oldObject != null && {} == {template}",
        template.replace("object.", "oldObject.")
    );
    let pod = &format!("{template}.spec");
    let checks = [
        own,
        (own_namespaces(pod), "not use host namespaces or host ports"),
        (
            format!("!has({pod}.volumes) || {pod}.volumes.all(it, !has(it.hostPath))"),
            "not use hostPath volumes",
        ),
        (
            every_container(pod, &no_privileges()),
            "run unprivileged containers with allowPrivilegeEscalation: false",
        ),
        (
            format!("{} && {}", every_container(pod, &profiles("it")), profiles(pod)),
            "keep seccomp, AppArmor and SELinux confinement, and not run host processes",
        ),
        (app_armor(template), "keep AppArmor confinement"),
        (sysctls(pod), "set only safe sysctls"),
        (
            every_container(pod, &own_addresses()),
            "not set a host in probes or lifecycle hooks",
        ),
    ];
    let validations = checks.map(|(expression, message)| {
        let message = format!("{whose} pods must {message}");
        validation(format!("({unchanged}) || ({expression})"), message)
    });
    validations.into()
}

/// The expression that something is true of every container, `it`.
fn every_container(pod: &str, condition: &str) -> String {
    let init = format!("!has({pod}.initContainers) || {pod}.initContainers.all(it, {condition})");
    format!("{pod}.containers.all(it, {condition}) && ({init})")
}

/// The expression that a field is absent, or that something is true of it.
fn absent_or(object: &str, field: &str, condition: &str) -> String {
    format!("(!has({object}.{field}) || {condition})")
}

fn own_namespaces(pod: &str) -> String {
    let shared = ["hostNetwork", "hostPID", "hostIPC"].map(|field| absent_or(pod, field, &format!("!{pod}.{field}")));
    let free = absent_or("port", "hostPort", "port.hostPort == 0");
    let ports = absent_or("it", "ports", &format!("it.ports.all(port, {free})"));
    format!("{} && {}", shared.join(" && "), every_container(pod, &ports))
}

fn no_privileges() -> String {
    let context = "it.securityContext";
    let known = format!("{context}.capabilities.add.all(name, name in {})", list(CAPABILITIES));
    let added = absent_or(&format!("{context}.capabilities"), "add", &known);
    [
        format!("has({context}) && has({context}.allowPrivilegeEscalation) && !{context}.allowPrivilegeEscalation"),
        absent_or(context, "privileged", &format!("!{context}.privileged")),
        absent_or(context, "procMount", &format!("{context}.procMount == 'Default'")),
        absent_or(context, "capabilities", &added),
    ]
    .join(" && ")
}

/// The expression for the security context of a pod or a container.
fn profiles(of: &str) -> String {
    let context = format!("{of}.securityContext");
    let confined = |field: &str| absent_or(&context, field, &format!("{context}.{field}.type != 'Unconfined'"));
    let labels = format!("{context}.seLinuxOptions");
    let kind = absent_or(&labels, "type", &format!("{labels}.type in {}", list(SELINUX_TYPES)));
    let labelled = format!("(!has({labels}.user) && !has({labels}.role) && {kind})");
    let windows = format!("{context}.windowsOptions");
    let of_host = absent_or(&windows, "hostProcess", &format!("!{windows}.hostProcess"));
    let all = [
        confined("seccompProfile"),
        confined("appArmorProfile"),
        absent_or(&context, "seLinuxOptions", &labelled),
        absent_or(&context, "windowsOptions", &of_host),
    ];
    absent_or(of, "securityContext", &format!("({})", all.join(" && ")))
}

fn app_armor(template: &str) -> String {
    let metadata = &format!("{template}.metadata");
    let confined = format!("!key.startsWith('{APP_ARMOR}') || {metadata}.annotations[key] != 'unconfined'");
    let annotations = absent_or(
        metadata,
        "annotations",
        &format!("{metadata}.annotations.all(key, {confined})"),
    );
    absent_or(template, "metadata", &annotations)
}

fn sysctls(pod: &str) -> String {
    let context = format!("{pod}.securityContext");
    let known = format!("{context}.sysctls.all(it, it.name in {})", list(SYSCTLS));
    absent_or(pod, "securityContext", &absent_or(&context, "sysctls", &known))
}

fn own_addresses() -> String {
    let asks_itself = |object: &str, field: &str| {
        let handler = format!("{object}.{field}");
        let own = ["httpGet", "tcpSocket"].map(|way| {
            let host = absent_or(
                &format!("{handler}.{way}"),
                "host",
                &format!("{handler}.{way}.host == ''"),
            );
            absent_or(&handler, way, &host)
        });
        absent_or(object, field, &format!("({})", own.join(" && ")))
    };
    let probes = ["livenessProbe", "readinessProbe", "startupProbe"].map(|field| asks_itself("it", field));
    let hooks = ["postStart", "preStop"].map(|field| asks_itself("it.lifecycle", field));
    let hooks = absent_or("it", "lifecycle", &format!("({})", hooks.join(" && ")));
    format!("{} && {hooks}", probes.join(" && "))
}
