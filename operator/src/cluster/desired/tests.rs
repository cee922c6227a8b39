//! Desired clusters for the tests of every stage, and the stability of the pod fingerprint.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use serde_json::json;

use super::*;

/// A new cluster without an owner.
pub(crate) fn desired(name: &str, spec: &EtcdClusterSpec) -> Result<DesiredCluster, Invalid> {
    DesiredCluster::standalone(name, spec, crate::cli::AGENT_IMAGE)
}

/// The desired state of an observed cluster whose prerequisites needed no write.
pub(crate) fn of_observed(observed: &ObservedCluster) -> Result<DesiredCluster, Invalid> {
    let published = observed.published();
    let existing = ExistingData::of(observed, &published);
    let resolved = existing.resolve(&observed.cluster, None)?;
    Ok(DesiredCluster::new(
        observed,
        &published,
        &existing,
        resolved,
        Prerequisites::default(),
        defaults(crate::cli::AGENT_IMAGE),
    ))
}

/// The desired state of a stored EtcdCluster that has no data yet.
pub(crate) fn of_new(cluster: &EtcdCluster) -> Result<DesiredCluster, Invalid> {
    of_observed(&ObservedCluster::alone(EtcdCluster {
        status: None,
        ..cluster.clone()
    }))
}

impl ObservedCluster {
    /// An EtcdCluster without any of its objects.
    pub(crate) fn alone(cluster: EtcdCluster) -> Self {
        Self {
            cluster,
            set: None,
            record: None,
            pods: Vec::new(),
            pvcs: Vec::new(),
            revision: None,
            obstacles: [].into(),
            legacy_selector: false,
        }
    }
}

pub(crate) fn defaults(agent_image: &str) -> PodDefaults<'_> {
    PodDefaults {
        agent_image,
        etcd_repository: DEFAULT_REPOSITORY,
        users: Users::default(),
    }
}

impl DesiredCluster {
    pub(crate) fn owned_by(mut self, owner: Option<OwnerReference>) -> Self {
        self.spec.owner = owner;
        self
    }
}

#[test]
fn the_input_of_the_pod_fingerprint_keeps_its_released_form() {
    let spec = json!({
        "size": 3, "image": "etcd:v3.6.16", "imagePullSecrets": [{ "name": "pull" }], "etcdOptions": ["--log-level=warn"],
        "resources": {}, "agent": { "resources": {}, "logLevel": "Debug" }, "clusterDomain": "example.org",
        "storage": { "ephemeral": {} }, "tls": { "plaintextClients": "Accepted" },
    });
    let cluster = desired("db", &serde_json::from_value(spec).unwrap()).unwrap();
    assert_eq!(
        serde_json::to_string(&cluster.pod_plan()).unwrap(),
        concat!(
            r#"{"image":"etcd:v3.6.16","imagePullSecrets":[{"name":"pull"}],"options":["--log-level=warn"],"#,
            r#""resources":{},"agentResources":{},"agentLog":"Debug","domain":"example.org","#,
            r#""settings":{},"metadata":{},"ephemeral":{},"trust":"","tlsOptional":true}"#
        )
    );
}

/// A StatefulSet stores these digests. If a renamed or reordered field changes one, an upgrade of the operator replaces every pod, or
/// checks every certificate. Undo that change: do not update the values.
#[test]
fn the_digests_of_a_spec_with_every_field_never_change() {
    let (map, named) = (json!({ "a": "b" }), |name| json!([{ "name": name, "image": "i" }]));
    let pod = json!({
        "nodeSelector": map, "tolerations": [{ "operator": "Exists" }], "affinity": {}, "priorityClassName": "p",
        "topologySpreadConstraints": [{ "maxSkew": 1, "topologyKey": "k", "whenUnsatisfiable": "ScheduleAnyway" }],
        "runtimeClassName": "r", "schedulerName": "s", "securityContext": {}, "dnsPolicy": "ClusterFirst", "dnsConfig": {},
        "hostAliases": [{ "ip": "10.0.0.1" }], "terminationGracePeriodSeconds": 200, "volumes": [{ "name": "v", "emptyDir": {} }],
        "containers": named("c"), "initContainers": named("i"),
    });
    let digests = [
        json!({ "mode": "Auto", "dnsNames": ["a.example.org"], "ipAddresses": ["10.0.0.2"], "holdRotation": "BeforeSigning" }),
        json!({ "mode": "CertManager", "issuerRef": { "name": "i" }, "trust": "Root" }),
        json!({ "mode": "Secrets", "secretNames": { "server": "s", "peer": "p", "agent": "a" } }),
    ]
    .map(|tls| {
        let spec = json!({
            "size": 3, "image": "etcd:v3.6.16", "imagePullSecrets": [{ "name": "pull" }], "etcdOptions": ["--log-level=warn"],
            "resources": {}, "agent": { "resources": {}, "logLevel": "Debug" }, "clusterDomain": "example.org", "tls": tls,
            "storage": { "ephemeral": { "sizeLimit": "8Gi" } }, "network": { "httpPort": 2378 }, "logFormat": "JSON",
            "auth": { "enabled": true, "rootPasswordFrom": { "name": "n", "key": "k" } },
            "podTemplate": { "metadata": { "labels": map, "annotations": map }, "spread": "Nodes", "spec": pod },
        });
        let cluster = desired("db", &serde_json::from_value(spec).unwrap()).unwrap();
        format!("{} {}", cluster.pod_fingerprint(), digest(&cluster.spec.tls))
    });
    assert_eq!(
        digests,
        [
            "83b244892515a78c f205c05f0fbce22f",
            "83b244892515a78c 01dc6810cec8f208",
            "83b244892515a78c d2fa61db7a9f3b7c"
        ]
    );
}

#[test]
fn the_operators_repository_changes_the_image_of_new_pods_and_no_fingerprint() {
    let with = |spec: serde_json::Value, etcd_repository| {
        let cluster = serde_json::json!({ "metadata": { "name": "db", "namespace": "ns", "uid": "u" }, "spec": spec });
        let (observed, existing) = (
            ObservedCluster::alone(serde_json::from_value(cluster).unwrap()),
            ExistingData::default(),
        );
        let resolved = existing.resolve(&observed.cluster, None).unwrap();
        let defaults = PodDefaults {
            etcd_repository,
            ..defaults("a:1")
        };
        let desired = DesiredCluster::new(
            &observed,
            &observed.published(),
            &existing,
            resolved,
            Prerequisites::default(),
            defaults,
        );
        (desired.etcd_image(), desired.pod_fingerprint())
    };
    let mut spec = serde_json::json!({ "size": 3, "version": "3.6.16" });
    let (upstream, fingerprint) = with(spec.clone(), DEFAULT_REPOSITORY);
    assert_eq!(
        with(spec.clone(), "mirror:5000/etcd"),
        ("mirror:5000/etcd:v3.6.16".into(), fingerprint)
    );
    spec["repository"] = DEFAULT_REPOSITORY.into();
    assert_eq!(with(spec, "mirror:5000/etcd").0, upstream);
}
