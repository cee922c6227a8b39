//! Checks that the etcd chart's own CA still has the key that signed the certificates. Otherwise all looks healthy until their renewal.

use std::collections::BTreeSet;

use anyhow::Result;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use muster_api::protocol::names::Certificate;
use muster_api::protocol::workload::CHART_CA;
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::checks::Diagnosis;
use crate::kubernetes::{ApiAccess, ask};
use crate::look::ClusterLook;
use crate::output::tell;

/// Reports certificates that their next renewal would move to another CA.
///
/// # Errors
/// A request fails, other than for lack of permission.
pub(super) async fn examine(kubernetes: &ApiAccess, look: &ClusterLook) -> Result<Option<Diagnosis>> {
    let Some(ca) = look.cluster.annotations().get(CHART_CA) else {
        return Ok(None);
    };
    let issued = Certificate::ALL.map(|certificate| look.names.issued(certificate));
    let read = async {
        let secrets = kubernetes.api::<Secret>();
        let all = [ca].into_iter().chain(&issued).map(|name| secrets.get_opt(name));
        match futures::future::try_join_all(all).await {
            Err(kube::Error::Api(status)) if status.code == 403 => {
                tell(&format!("Warning: the CA was not checked: {}", status.message));
                Ok(Vec::new())
            }
            found => found,
        }
    };
    let found = ask("read the Secrets of the certificates", read).await?;
    let Some((signer, certificates)) = found.split_first() else {
        return Ok(None);
    };
    let outdated = of_another_ca(signer.as_ref(), certificates.iter().flatten());
    if outdated.is_empty() {
        return Ok(None);
    }
    Ok(Some(Diagnosis::problem(
        format!(
            "The certificates in {} are from a CA whose key is no longer in the Secret {ca}. When cert-manager renews them, every \
             new connection will fail. Until then, etcd accepts every certificate of that earlier CA.",
            outdated.join(", ")
        ),
        "Before that, issue the certificates again and restart all members together: see \
         docs/guides/etcd-chart-recovery.md#if-the-ca-has-changed.",
    )))
}

/// The names of the Secrets whose `ca.crt` lacks the key of `signer`. A CA that was renewed with its key is the same CA.
fn of_another_ca<'a>(signer: Option<&Secret>, certificates: impl Iterator<Item = &'a Secret>) -> Vec<String> {
    let present = signer.map(|signer| keys(signer, "tls.crt")).unwrap_or_default();
    let outdated = certificates.filter(|secret| keys(secret, "ca.crt").is_disjoint(&present));
    outdated.map(Secret::name_any).collect()
}

/// The public keys of the certificates in one file of a Secret.
fn keys(secret: &Secret, file: &str) -> BTreeSet<Vec<u8>> {
    let mut certificates = RootCertStore::empty();
    if let Some(text) = secret.data.as_ref().and_then(|data| data.get(file)) {
        certificates.add_parsable_certificates(CertificateDer::pem_slice_iter(&text.0).flatten());
    }
    let parsed = certificates.roots.iter();
    parsed
        .map(|certificate| certificate.subject_public_key_info.to_vec())
        .collect()
}
