//! The same pods without Muster: a plain StatefulSet with static bootstrap, a PVC, an idle sidecar and the same probes. It is the
//! benchmark's baseline, and the harness checks itself with it.

use std::time::Instant;

use anyhow::{Context as _, Result};
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::Api;
use kube::api::PostParams;
use serde_json::{Value, json};

use crate::cluster::{CLUSTER_LABEL, Cluster};
use crate::ctx::Ctx;

/// An image in the test cluster whose program only waits.
const PAUSE: &str = "muster.testbed/pause:1";

/// etcd's options for TLS, with the same certificate for everything, as charts have it.
const CERTIFICATES: [&str; 8] = [
    "--cert-file=/tls/tls.crt",
    "--key-file=/tls/tls.key",
    "--trusted-ca-file=/tls/ca.crt",
    "--client-cert-auth",
    "--peer-cert-file=/tls/tls.crt",
    "--peer-key-file=/tls/tls.key",
    "--peer-trusted-ca-file=/tls/ca.crt",
    "--peer-client-cert-auth",
];

/// Makes such a cluster, with further options of etcd; returns the moment at which its StatefulSet was asked for. One with TLS has
/// its certificate in the Secret `NAME-client-tls`, which users need, too.
pub(crate) async fn create(cluster: &Cluster<'_>, size: u32, options: &[&str]) -> Result<Instant> {
    let (cx, name) = (cluster.cx, cluster.name());
    for service in services(name) {
        cx.kubectl.apply(&service).await?;
    }
    let set: StatefulSet = serde_json::from_value(stateful_set(cluster, size, options))?;
    let api: Api<StatefulSet> = Api::namespaced(cx.world.client.clone(), &cx.namespace);
    let start = Instant::now();
    api.create(&PostParams::default(), &set).await?;
    Ok(start)
}

/// The Services of such a cluster, and last its StatefulSet.
pub(crate) fn objects(cluster: &Cluster<'_>, size: u32, options: &[&str]) -> Vec<Value> {
    let services = services(cluster.name()).into_iter();
    services.chain([stateful_set(cluster, size, options)]).collect()
}

/// The objects of a chart such as Bitnami's. Only the pods have the label by which the harness finds them.
pub(crate) fn of_chart(cluster: &Cluster<'_>) -> Result<Vec<Value>> {
    let name = cluster.name();
    let text = serde_json::to_string(&objects(cluster, 3, &[]))?;
    let text = text
        .replace(&format!("{name}-peer"), &format!("{name}-headless"))
        .replace("65532", "1001");
    let mut objects: Vec<Value> = serde_json::from_str(&text.replace("/var/lib/etcd", "/bitnami/etcd"))?;
    let mut labels = json!({
        "app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": name, "app.kubernetes.io/component": "etcd",
    });
    let spec = &mut objects.last_mut().context("no StatefulSet")?["spec"];
    spec["selector"]["matchLabels"] = labels.clone();
    labels[CLUSTER_LABEL] = json!(cluster.name());
    spec["template"]["metadata"]["labels"] = labels;
    Ok(objects)
}

/// Removes what such a cluster has besides its StatefulSet.
pub(crate) async fn remove_services(cx: &Ctx, name: &str) -> Result<()> {
    cx.kubectl
        .run_line(&format!("delete service {name} {name}-peer"))
        .await?;
    Ok(())
}

/// The harness finds pods by this label; there is no EtcdCluster of the name.
fn labels(name: &str) -> Value {
    json!({ CLUSTER_LABEL: name })
}

fn services(name: &str) -> [Value; 2] {
    let service = |name: String, spec: Value| json!({ "apiVersion": "v1", "kind": "Service", "metadata": { "name": name }, "spec": spec });
    let port = |name: &str, port: u16| json!({ "name": name, "port": port });
    [
        service(
            format!("{name}-peer"),
            json!({
                "clusterIP": "None", "publishNotReadyAddresses": true, "selector": labels(name),
                "ports": [port("client", 2379), port("peer", 2380)],
            }),
        ),
        service(
            name.to_owned(),
            json!({ "selector": labels(name), "ports": [port("client", 2379)] }),
        ),
    ]
}

/// etcd's own arguments, without those for TLS.
fn arguments(cluster: &Cluster<'_>, size: u32) -> Vec<String> {
    let (cx, name) = (cluster.cx, cluster.name());
    let scheme = if cluster.has_tls() { "https" } else { "http" };
    let domain = format!("{name}-peer.{}.svc.cluster.local", cx.namespace);
    let peer = |seat: &str| format!("{scheme}://{seat}.{domain}:2380");
    let everybody: Vec<_> = (0..size)
        .map(|seat| format!("{name}-{seat}={}", peer(&format!("{name}-{seat}"))))
        .collect();
    vec![
        "--name=$(POD_NAME)".to_owned(),
        "--data-dir=/var/lib/etcd/data".into(),
        "--initial-cluster-state=new".into(),
        format!("--initial-cluster={}", everybody.join(",")),
        format!("--initial-cluster-token={}", cx.namespace),
        format!("--initial-advertise-peer-urls={}", peer("$(POD_NAME)")),
        format!("--advertise-client-urls={scheme}://$(POD_NAME).{domain}:2379"),
        format!("--listen-peer-urls={scheme}://0.0.0.0:2380"),
        format!("--listen-client-urls={scheme}://0.0.0.0:2379"),
        "--listen-metrics-urls=http://0.0.0.0:2381".into(),
    ]
}

fn stateful_set(cluster: &Cluster<'_>, size: u32, options: &[&str]) -> Value {
    let (cx, name) = (cluster.cx, cluster.name());
    let mut args = arguments(cluster, size);
    args.extend(options.iter().map(ToString::to_string));
    let mut mounts = vec![json!({ "name": "data", "mountPath": "/var/lib/etcd" })];
    let mut volumes = vec![];
    if cluster.has_tls() {
        args.extend(CERTIFICATES.map(str::to_owned));
        mounts.push(json!({ "name": "tls", "mountPath": "/tls" }));
        volumes.push(json!({ "name": "tls", "secret": { "secretName": format!("{name}-client-tls") } }));
    }
    let etcd = json!({
        "name": "etcd",
        "image": format!("gcr.io/etcd-development/etcd:{}", cx.version),
        "command": ["/usr/local/bin/etcd"],
        "args": args,
        "env": [{ "name": "POD_NAME", "valueFrom": { "fieldRef": { "fieldPath": "metadata.name" } } }],
        "volumeMounts": mounts,
        "resources": { "requests": { "cpu": "100m", "memory": "100Mi" } },
        "livenessProbe": { "httpGet": { "path": "/livez", "port": 2381 }, "periodSeconds": 10, "failureThreshold": 60 },
        "readinessProbe": { "httpGet": { "path": "/readyz", "port": 2381 }, "periodSeconds": 1, "timeoutSeconds": 5 },
        "securityContext": confined(),
    });
    let sidecar = json!({ "name": "agent", "image": PAUSE, "restartPolicy": "Always", "securityContext": confined() });
    json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": { "name": name },
        "spec": {
            "replicas": size,
            "serviceName": format!("{name}-peer"),
            "podManagementPolicy": "Parallel",
            "selector": { "matchLabels": labels(name) },
            "template": {
                "metadata": { "labels": labels(name) },
                "spec": {
                    "automountServiceAccountToken": false,
                    "enableServiceLinks": false,
                    "securityContext": {
                        "runAsNonRoot": true, "runAsUser": 65532, "runAsGroup": 65532, "fsGroup": 65532,
                        "fsGroupChangePolicy": "OnRootMismatch", "seccompProfile": { "type": "RuntimeDefault" },
                    },
                    "topologySpreadConstraints": [{
                        "maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
                        "labelSelector": { "matchLabels": labels(name) },
                    }],
                    "initContainers": [sidecar],
                    "containers": [etcd],
                    "volumes": volumes,
                },
            },
            "volumeClaimTemplates": [{
                "metadata": { "name": "data" },
                "spec": { "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "1Gi" } } },
            }],
        },
    })
}

fn confined() -> Value {
    json!({ "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": { "drop": ["ALL"] } })
}
