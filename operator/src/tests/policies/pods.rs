//! The policy for the pods of StatefulSets.

use super::*;

/// The sentences about a StatefulSet as the operator makes it, whose pod template gets one more value. The path may lead
/// through objects that are not there yet.
fn with_template(path: &str, value: &Value) -> Vec<String> {
    let mut set = json!(stateful_set());
    let place = path.split('/').fold(&mut set["spec"]["template"], |place, part| {
        match part.parse::<usize>() {
            Ok(index) => &mut place[index],
            Err(_) => &mut place[part],
        }
    });
    *place = value.clone();
    created("statefulsets", &set)
}

/// Checks that each of these values in a pod template is refused, with that sentence alone.
fn are_refused(sentence: &str, additions: &[(&str, Value)]) {
    for (path, value) in additions {
        let said = with_template(path, value);
        let alone = said.len() == 1 && said[0].contains(sentence);
        assert!(alone, "{path} {value}: {said:?}");
    }
}

#[test]
fn pods_that_reach_for_other_tokens_or_for_the_node_are_refused() {
    are_refused(
        "agent service account",
        &[("spec/serviceAccountName", json!("default"))],
    );
    let folder = json!([{ "name": "a", "hostPath": { "path": "/" } }]);
    are_refused("hostPath volumes", &[("spec/volumes", folder)]);
    are_refused(
        "host namespaces",
        &[
            ("spec/hostNetwork", json!(true)),
            ("spec/hostPID", json!(true)),
            ("spec/hostIPC", json!(true)),
            ("spec/containers/0/ports/0/hostPort", json!(80)),
        ],
    );
    let to_node = json!({ "httpGet": { "host": "10.0.0.1", "port": 80 } });
    are_refused(
        "host in probes",
        &[
            ("spec/containers/0/livenessProbe", to_node.clone()),
            ("spec/containers/0/lifecycle/postStart", to_node),
        ],
    );
}

#[test]
fn pods_with_privileges_are_refused() {
    let (etcd, agent) = (
        "spec/containers/0/securityContext",
        "spec/initContainers/0/securityContext",
    );
    are_refused(
        "unprivileged containers",
        &[
            (etcd, Value::Null),
            (&format!("{agent}/privileged"), json!(true)),
            (&format!("{agent}/capabilities/add"), json!(["ALL"])),
            (&format!("{etcd}/capabilities/add"), json!(["SYS_MODULE"])),
            (&format!("{etcd}/procMount"), json!("Unmasked")),
        ],
    );
    are_refused(
        "keep seccomp",
        &[
            ("spec/securityContext/seccompProfile/type", json!("Unconfined")),
            ("spec/securityContext/seLinuxOptions/type", json!("spc_t")),
            ("spec/securityContext/windowsOptions/hostProcess", json!(true)),
            (&format!("{etcd}/appArmorProfile/type"), json!("Unconfined")),
            (&format!("{etcd}/seLinuxOptions/role"), json!("admin")),
        ],
    );
    let unconfined = json!({ format!("{APP_ARMOR}etcd"): "unconfined" });
    are_refused("keep AppArmor", &[("metadata/annotations", unconfined)]);
    let sysctls = json!([{ "name": "kernel.msgmax", "value": "1" }]);
    are_refused("safe sysctls", &[("spec/securityContext/sysctls", sysctls)]);
}

#[test]
fn what_people_may_add_to_any_pod_they_may_add_here() {
    let sidecar = json!({
        "name": "backup", "image": "backup:1", "ports": [{ "containerPort": 80 }],
        "securityContext": { "allowPrivilegeEscalation": false, "runAsUser": 0,
            "capabilities": { "drop": ["ALL"], "add": ["NET_BIND_SERVICE", "CHOWN"] } },
        "livenessProbe": { "httpGet": { "path": "/", "port": 80 } },
        "lifecycle": { "preStop": { "exec": { "command": ["true"] } } },
    });
    for (path, value) in [
        ("spec/containers", json!([sidecar])),
        (
            "spec/volumes",
            json!([{ "name": "a", "secret": { "secretName": "a" } }]),
        ),
        (
            "spec/securityContext/sysctls",
            json!([{ "name": "net.ipv4.tcp_keepalive_time", "value": "60" }]),
        ),
        (
            "spec/securityContext/seccompProfile",
            json!({ "type": "Localhost", "localhostProfile": "a.json" }),
        ),
        ("spec/securityContext/seLinuxOptions", json!({ "level": "s0:c1,c2" })),
        ("spec/securityContext", Value::Null),
        (
            "metadata/annotations",
            json!({ format!("{APP_ARMOR}etcd"): "runtime/default", "a": "b" }),
        ),
    ] {
        assert_eq!(with_template(path, &value), [""; 0], "{path} {value}");
    }
}

#[test]
fn a_template_that_somebody_else_has_changed_is_no_obstacle() {
    let mut edited = json!(stateful_set());
    edited["spec"]["template"]["spec"]["hostNetwork"] = json!(true);
    let mut annotated = edited.clone();
    annotated["metadata"]["annotations"]["a"] = json!("b");
    assert_eq!(written(&named("pods"), &edited, &annotated), [""; 0]);
    assert_eq!(written(&named("pods"), &edited, &json!(stateful_set())), [""; 0]);
    assert_eq!(written(&named("pods"), &json!(stateful_set()), &edited).len(), 1);
}
