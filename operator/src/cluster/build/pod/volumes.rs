//! The pod's volumes, other than its PVC.

use k8s_openapi::api::core::v1::{
    ConfigMapProjection, DownwardAPIProjection, DownwardAPIVolumeFile, KeyToPath, ProjectedVolumeSource,
    SecretProjection, ServiceAccountTokenProjection, Volume, VolumeProjection,
};
use muster_api::protocol::names::{CLAIM_TEMPLATE, Certificate, ROOT_PASSWORD, TLS_VOLUME, TOKEN_KEY};

use crate::cluster::build::token_key;
use crate::cluster::desired::DesiredCluster;
use crate::k8s::container::{empty_dir, field_selector, file};
use crate::pki::key;

pub(super) fn volumes(cluster: &DesiredCluster) -> Vec<Volume> {
    let mut volumes = vec![empty_dir("run", None), projected("token", credentials())];
    if let Some(ephemeral) = &cluster.spec.pods.ephemeral {
        volumes.push(empty_dir(CLAIM_TEMPLATE, ephemeral.size_limit.clone()));
    }
    if cluster.trust.is_some() {
        volumes.push(projected(TLS_VOLUME, certificates(cluster)));
    }
    volumes
}

pub(super) fn projected(name: &str, sources: Vec<VolumeProjection>) -> Volume {
    Volume {
        name: name.into(),
        projected: Some(ProjectedVolumeSource {
            sources: Some(sources),
            default_mode: None,
        }),
        ..Volume::default()
    }
}

/// The pod's certificates, token key and root password, in one projected volume, which the kubelet updates atomically.
fn certificates(cluster: &DesiredCluster) -> Vec<VolumeProjection> {
    let names = &cluster.spec.names;
    let mounted = Certificate::MOUNTED.map(|certificate| {
        let in_folder = |name: &str| file(name, &format!("{}/{name}", certificate.folder()));
        let files = [key::CERTIFICATE, key::KEY, key::TRUSTED].map(in_folder);
        secret(names.certificate(certificate), files.into(), None)
    });
    let mut sources = Vec::from(mounted);
    // The old members of a migration have no key, and all members must use the same kind of token.
    if !cluster.migrating {
        // Optional, because a lost key must not keep etcd from starting.
        let files = vec![file(token_key::KEY, TOKEN_KEY)];
        sources.push(secret(names.token_key(), files, Some(true)));
    }
    if cluster.spec.owner.is_some() {
        // Optional, because the Secret may be created while the pod runs.
        let password = cluster.spec.password_source();
        let files = vec![file(&password.key, ROOT_PASSWORD)];
        sources.push(secret(password.name, files, Some(true)));
    }
    sources
}

pub(super) fn secret(name: String, files: Vec<KeyToPath>, optional: Option<bool>) -> VolumeProjection {
    let items = Some(files);
    VolumeProjection {
        secret: Some(SecretProjection { name, items, optional }),
        ..VolumeProjection::default()
    }
}

/// The service account credentials that Kubernetes would otherwise mount into every container.
fn credentials() -> Vec<VolumeProjection> {
    let token = VolumeProjection {
        service_account_token: Some(ServiceAccountTokenProjection {
            path: "token".into(),
            expiration_seconds: Some(3607),
            audience: None,
        }),
        ..VolumeProjection::default()
    };
    let authority = VolumeProjection {
        config_map: Some(ConfigMapProjection {
            name: "kube-root-ca.crt".into(),
            items: Some(vec![file("ca.crt", "ca.crt")]),
            optional: None,
        }),
        ..VolumeProjection::default()
    };
    let namespace = VolumeProjection {
        downward_api: Some(DownwardAPIProjection {
            items: Some(vec![DownwardAPIVolumeFile {
                path: "namespace".into(),
                field_ref: Some(field_selector("metadata.namespace")),
                ..DownwardAPIVolumeFile::default()
            }]),
        }),
        ..VolumeProjection::default()
    };
    vec![token, authority, namespace]
}
