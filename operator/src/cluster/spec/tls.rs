//! Validates `spec.tls` and `spec.auth`.

use kube::ResourceExt;
use muster_api::EtcdClusterSpec;
use muster_api::crd::cluster::EtcdCluster;
use muster_api::crd::tls::{SecretNames, Tls, TlsError, TlsMode};
use muster_api::protocol::names::{Certificate, Names, RENEW_AUTHORITY};

use super::Invalid;
use crate::pki::settings::{CertificateMaker, TlsPlan};

/// Returns `spec.auth.enabled`, if it is set.
///
/// # Errors
/// etcd would ask its clients for neither a certificate nor a password.
pub(super) fn auth(spec: &EtcdClusterSpec) -> Result<Option<bool>, Invalid> {
    let wanted = spec.auth.as_ref().map(|auth| auth.enabled);
    if wanted != Some(true) && spec.tls.as_ref().is_some_and(Tls::ignores_client_certificates) {
        return Err(Invalid::Auth);
    }
    Ok(wanted)
}

/// Whether etcd is to ask its TLS clients for no certificate; `None` if the EtcdCluster has no TLS settings of its own.
pub(super) fn ignores_certificates(cluster: &EtcdCluster) -> Option<bool> {
    let tls = cluster.spec.tls.as_ref().filter(|tls| tls.mode != TlsMode::Disabled);
    tls.map(Tls::ignores_client_certificates)
}

/// The Secrets that Muster or cert-manager writes for the cluster itself.
pub(super) fn managed_secrets(names: &Names) -> Vec<String> {
    let mut own = names.secrets();
    own.extend(Certificate::ALL.map(|certificate| names.issued(certificate)));
    own.extend([names.root_password(), names.token_key()]);
    own
}

/// The certificate settings; `None` if TLS is disabled.
///
/// # Errors
/// A value is invalid or missing, or `secretNames` names a Secret that Muster manages.
pub(super) fn plan(cluster: &EtcdCluster, spec: &EtcdClusterSpec) -> Result<Option<TlsPlan>, TlsError> {
    let Some(tls) = &spec.tls else { return Ok(None) };
    let maker = match tls.mode {
        TlsMode::Disabled => return Ok(None),
        TlsMode::Auto => CertificateMaker::Operator,
        TlsMode::CertManager => {
            let issuer = tls.issuer_ref.clone().ok_or(TlsError::Missing("issuerRef"))?;
            CertificateMaker::CertManager(issuer)
        }
        TlsMode::Secrets => {
            let secrets = tls.secret_names.clone().ok_or(TlsError::Missing("secretNames"))?;
            let own = managed_secrets(&Names::new(cluster.name_any()));
            let SecretNames { server, peer, agent } = &secrets;
            if let Some(name) = [server, peer, agent].into_iter().find(|name| own.contains(name)) {
                return Err(TlsError::OwnSecret(name.clone()));
            }
            CertificateMaker::Person(secrets)
        }
    };
    Ok(Some(TlsPlan {
        hosts: tls.dns_names.clone(),
        addresses: tls.addresses()?,
        life: tls.duration()?,
        renewal: cluster.annotations().get(RENEW_AUTHORITY).cloned(),
        hold: tls.hold_rotation,
        trust: tls.trust,
        joins: spec
            .bootstrap
            .as_ref()
            .is_some_and(|bootstrap| bootstrap.join.is_some()),
        maker,
    }))
}
