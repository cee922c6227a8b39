//! A cluster's objects, as a user, the operator, the agents and a kubelet would write them. Every field that a user
//! controls contains a secret.

use anyhow::Result;
use serde_json::{Value, json};

use crate::world::{SECRET, SIZE, World, secret_data};

const LABELS: &str = "etcd.etcd.io/cluster";

/// Creates all the objects, with the first `pods` pods.
pub(crate) fn plant(world: &World, kubelet: u16, pods: usize) -> Result<()> {
    let named = |kind: &str, version: &str, name: &str| {
        json!({
            "apiVersion": version, "kind": kind,
            "metadata": { "name": name, "labels": { LABELS: "db" }, "annotations": { "a-user/token": SECRET } },
        })
    };
    let mut namespace = named("Namespace", "v1", "apps");
    namespace["metadata"]["annotations"] = json!({});
    let mut node = named("Node", "v1", "node-a");
    node["metadata"]["labels"] = json!({ "topology.kubernetes.io/zone": "zone-a" });
    let mut certificates = named("Secret", "v1", "db-agent-tls");
    certificates["stringData"] = secret_data(world)?;
    let mut user_secret = named("Secret", "v1", "user-secret");
    user_secret["stringData"] = json!({ "password": format!("{SECRET}-too") });
    let mut birth = named("ConfigMap", "v1", "db-birth");
    birth["data"] = json!({ "phase": "formed", "note": SECRET });
    let mut set = named("StatefulSet", "apps/v1", "db");
    set["metadata"]["annotations"]["etcd.etcd.io/certificates"] =
        "request trust 2099-01-01T00:00:00Z 2099-02-01T00:00:00Z 2099-03-01T00:00:00Z".into();
    set["spec"] = json!({
        "replicas": SIZE, "serviceName": "db-peer", "selector": { "matchLabels": { LABELS: "db" } },
        "template": { "metadata": { "labels": { LABELS: "db" } }, "spec": pod_spec() },
    });
    for object in [&namespace, &node, &certificates, &user_secret, &birth, &set, &cluster()] {
        create(world, object)?;
    }
    let ports = json!({ "kubeletEndpoint": { "Port": kubelet } });
    let addresses = json!([{ "type": "InternalIP", "address": "127.0.0.1" }]);
    status(
        world,
        &node,
        &json!({ "addresses": addresses, "daemonEndpoints": ports }),
    )?;
    status(world, &cluster(), &cluster_status())?;
    for seat in 0..pods {
        let mut pod = named("Pod", "v1", &format!("db-{seat}"));
        pod["spec"] = pod_spec();
        pod["spec"]["nodeName"] = "node-a".into();
        create(world, &pod)?;
        status(world, &pod, &pod_status())?;
        event(world, seat, "FailedMount", &format!("cannot mount {SECRET}"))?;
        event(world, seat, "Unhealthy", "Liveness probe failed: what a probe prints")?;
    }
    Ok(())
}

fn create(world: &World, object: &Value) -> Result<()> {
    world.kubectl(&["--namespace=apps", "apply", "--server-side", "-f-"], object)?;
    Ok(())
}

/// Writes the status of an object.
pub(crate) fn status(world: &World, object: &Value, status: &Value) -> Result<()> {
    let mut object = object.clone();
    object["status"] = status.clone();
    // A status update does not include the spec.
    object["spec"].take();
    object.as_object_mut().into_iter().for_each(|object| {
        object.remove("spec");
    });
    let apply = [
        "--namespace=apps",
        "apply",
        "--server-side",
        "--subresource=status",
        "-f-",
    ];
    world.kubectl(&[apply.as_slice(), &["--field-manager=kubelet"]].concat(), &object)?;
    Ok(())
}

/// The EtcdCluster, as a user writes it.
pub(crate) fn cluster() -> Value {
    json!({
        "apiVersion": "etcd.etcd.io/v1alpha1", "kind": "EtcdCluster",
        "metadata": { "name": "db", "annotations": { "a-user/password": SECRET } },
        "spec": {
            "size": SIZE,
            "etcdOptions": ["--snapshot-count=10000", format!("--auth-token=jwt,priv-key={SECRET}")],
            "auth": { "enabled": true },
            "users": [{ "name": "writer", "permissions": [{ "prefix": "/usage/hot/", "access": "Write" }] }],
            "podTemplate": { "spec": { "containers": [{
                "name": "beside", "image": "example.com/beside", "args": [SECRET], "command": ["run", SECRET],
                "env": [{ "name": "PASSWORD", "value": SECRET }],
            }] } },
        },
    })
}

/// The status of a healthy cluster. The seats' message quotes the secret.
pub(crate) fn cluster_status() -> Value {
    let seats: Vec<_> = (0..SIZE)
        .map(|seat| {
            json!({
                "name": format!("db-{seat}"), "phase": "Voter", "reason": "Serving", "quorum": "Ok", "voters": SIZE,
                "why": format!("the member serves with {SECRET}"), "agentVersion": "0.6.0",
            })
        })
        .collect();
    let condition = json!({
        "type": "Ready", "status": "True", "reason": "MembersReady", "message": "All 3 members vote and are ready.",
        "lastTransitionTime": "2026-01-01T00:00:00Z", "observedGeneration": 1,
    });
    json!({
        "observedGeneration": 1, "phase": "Ready", "replicas": SIZE, "readyReplicas": SIZE, "leader": "db-0",
        "conditions": [condition], "seats": seats,
    })
}

fn pod_spec() -> Value {
    let etcd = json!({
        "name": "etcd", "image": "gcr.io/etcd-development/etcd:v3.5.21",
        "env": [
            { "name": "ETCDCTL_CACERT", "value": "/etc/muster/tls/agent/ca.crt" },
            { "name": "ETCDCTL_USER", "value": format!("root:{SECRET}") },
            { "name": "OTHER", "valueFrom": { "secretKeyRef": { "name": "user-secret", "key": "password" } } },
        ],
        "livenessProbe": { "httpGet": {
            "path": format!("/?token={SECRET}"), "port": 2381, "httpHeaders": [{ "name": "Authorization", "value": SECRET }],
        } },
    });
    let agent = json!({ "name": "agent", "image": "agent", "restartPolicy": "Always" });
    json!({ "containers": [etcd], "initContainers": [agent] })
}

/// The status of a pod that is ready.
pub(crate) fn pod_status() -> Value {
    let container = json!({
        "name": "etcd", "image": "etcd", "imageID": "etcd", "ready": true, "restartCount": 0,
        "state": { "running": { "startedAt": "2026-01-01T00:00:00Z" } },
    });
    json!({
        "phase": "Running", "containerStatuses": [container],
        "conditions": [{ "type": "Ready", "status": "True" }],
    })
}

fn event(world: &World, seat: usize, reason: &str, message: &str) -> Result<()> {
    let event = json!({
        "apiVersion": "v1", "kind": "Event", "metadata": { "name": format!("{}-{seat}", reason.to_lowercase()) }, "type": "Warning",
        "involvedObject": { "kind": "Pod", "name": format!("db-{seat}"), "namespace": "apps" },
        "reason": reason, "message": message, "lastTimestamp": "2026-01-01T00:00:00Z",
    });
    create(world, &event)
}
