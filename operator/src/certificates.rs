//! The Secrets with the certificates and the token key of a cluster that runs without the operator: those that the operator would make.

use k8s_openapi::jiff::Timestamp;
use muster_api::crd::cluster::{EtcdCluster, EtcdClusterSpec};
use muster_api::crd::tls::Tls;
use muster_api::protocol::names::Certificate;

use crate::cli::NewCertificates;
use crate::cluster::build::{certificate, metadata, token_key};
use crate::cluster::spec;
use crate::pki::{Data, PodTrust, Request, Secrets, advance};
use crate::yaml::{manifest, yaml};

/// Returns the manifest.
///
/// # Errors
/// The name or the duration cannot be used.
pub fn text(wanted: &NewCertificates) -> anyhow::Result<String> {
    let spec = EtcdClusterSpec {
        tls: Some(Tls {
            certificate_duration: Some(wanted.duration.clone()),
            dns_names: wanted.dns_names.clone(),
            ..Tls::default()
        }),
        ..EtcdClusterSpec::of_size(1)
    };
    let mut object = EtcdCluster::new(&wanted.name, spec);
    object.metadata.namespace = Some(wanted.namespace.clone());
    let cluster = spec::validate(&object, &object.spec)?;
    let plan = cluster
        .tls
        .as_ref()
        .ok_or_else(|| anyhow::anyhow!("TLS is not enabled"))?;
    let request = Request::new(&cluster.names, &wanted.namespace, &wanted.cluster_domain, plan);
    let made = advance(
        &Secrets::default(),
        &request,
        &PodTrust::Nothing,
        None,
        Timestamp::now(),
    )?
    .secrets;
    let secret = |name: String, data: &Data| yaml(&certificate::secret(metadata(&cluster, &name), data));
    let mut secrets = Vec::new();
    if let Some(authority) = &made.authority {
        secrets.push(secret(cluster.names.authority(), authority)?);
    }
    for certificate in Certificate::ALL {
        if let Some(data) = made.certificates.get(&certificate) {
            secrets.push(secret(cluster.names.certificate(certificate), data)?);
        }
    }
    secrets.push(yaml(&token_key::build(&cluster))?);
    let comment = format!(
        "Certificates for etcd cluster {}, valid for {}. The client certificate is in Secret {}.",
        wanted.name,
        wanted.duration,
        cluster.names.certificate(Certificate::Client),
    );
    Ok(manifest(&comment, secrets))
}
