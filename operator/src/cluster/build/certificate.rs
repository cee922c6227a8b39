//! The cert-manager Certificates of a cluster, and the Secrets with its own certificates.

use std::time::Duration;

use k8s_openapi::api::core::v1::Secret;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, ObjectMeta};
use muster_api::crd::tls::IssuerRef;
use muster_api::protocol::names::Certificate;
use serde_json::json;

use crate::cluster::spec::ValidSpec;
use crate::pki::{Data, Request, Subject};

/// Builds the Secret of a CA or a certificate.
pub(crate) fn secret(metadata: ObjectMeta, data: &Data) -> Secret {
    super::secret(metadata, Some("kubernetes.io/tls"), data.clone())
}

/// cert-manager's `Certificate` resource.
pub(crate) fn kind() -> ApiResource {
    ApiResource::from_gvk(&GroupVersionKind::gvk("cert-manager.io", "v1", "Certificate"))
}

/// Builds a Certificate that requests the same content as the operator would issue itself.
pub(crate) fn build(
    cluster: &ValidSpec,
    request: &Request,
    issuer: &IssuerRef,
    certificate: Certificate,
) -> DynamicObject {
    let name = cluster.names.issued(certificate);
    of_subject(cluster, &name, request.subject(certificate), request.life, issuer)
}

/// Builds a Certificate whose Secret has the same name.
pub(crate) fn of_subject(
    cluster: &ValidSpec,
    name: &str,
    subject: Subject,
    life: Duration,
    issuer: &IssuerRef,
) -> DynamicObject {
    let mut usages = vec!["digital signature", "client auth"];
    if subject.is_server() {
        usages.push("server auth");
    }
    let seconds = |duration: Duration| format!("{}s", duration.as_secs());
    let mut spec = json!({
        "secretName": name,
        "issuerRef": issuer,
        "duration": seconds(life),
        "renewBefore": seconds(life / 3),
        "usages": usages,
        // The default encoding of such a key is SEC1, which Java clients cannot read.
        "privateKey": { "algorithm": "ECDSA", "size": 256, "encoding": "PKCS8", "rotationPolicy": "Always" },
        "revisionHistoryLimit": 1,
    });
    if !cluster.inherited.is_empty() {
        spec["secretTemplate"] = json!(cluster.inherited);
    }
    if let Some(name) = subject.common_name {
        spec["commonName"] = name.into();
    }
    if !subject.hosts.is_empty() {
        spec["dnsNames"] = subject.hosts.into();
    }
    if !subject.addresses.is_empty() {
        let addresses = subject.addresses.iter().map(ToString::to_string);
        spec["ipAddresses"] = addresses.collect::<Vec<_>>().into();
    }
    DynamicObject {
        metadata: super::metadata(cluster, name),
        ..DynamicObject::new(name, &kind()).data(json!({ "spec": spec }))
    }
}
