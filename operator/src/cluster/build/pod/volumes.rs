//! The pod's volumes, other than its PVC.

use k8s_openapi::api::core::v1::{
    ConfigMapProjection, DownwardAPIProjection, DownwardAPIVolumeFile, EmptyDirVolumeSource, KeyToPath,
    ProjectedVolumeSource, SecretProjection, ServiceAccountTokenProjection, Volume, VolumeProjection,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use muster_api::protocol::names::{CLAIM_TEMPLATE, Certificate, ROOT_PASSWORD, TLS_VOLUME};

use crate::cluster::build::{root_password, token_key};
use crate::cluster::desired::DesiredCluster;
use crate::k8s::container::field_selector;
use crate::pki::key;

pub(super) fn volumes(cluster: &DesiredCluster) -> Vec<Volume> {
    let mut volumes = vec![
        Volume {
            name: "run".into(),
            empty_dir: Some(EmptyDirVolumeSource::default()),
            ..Volume::default()
        },
        Volume {
            name: "token".into(),
            projected: Some(credentials()),
            ..Volume::default()
        },
    ];
    if let Some(ephemeral) = &cluster.spec.pods.ephemeral {
        let source = EmptyDirVolumeSource {
            size_limit: ephemeral.size_limit.clone().map(Quantity),
            ..Default::default()
        };
        volumes.push(Volume {
            name: CLAIM_TEMPLATE.into(),
            empty_dir: Some(source),
            ..Volume::default()
        });
    }
    if cluster.trust.is_some() {
        volumes.push(Volume {
            name: TLS_VOLUME.into(),
            projected: Some(certificates(cluster)),
            ..Volume::default()
        });
    }
    volumes
}

/// The pod's certificates, token key and root password, in one projected volume, which the kubelet updates atomically.
fn certificates(cluster: &DesiredCluster) -> ProjectedVolumeSource {
    let secret = |certificate: Certificate| {
        let file = |name: &str| KeyToPath {
            key: name.into(),
            path: format!("{}/{name}", certificate.folder()),
            mode: None,
        };
        VolumeProjection {
            secret: Some(SecretProjection {
                name: cluster.spec.names.certificate(certificate),
                items: Some([key::CERTIFICATE, key::KEY, key::TRUSTED].map(file).into()),
                optional: None,
            }),
            ..VolumeProjection::default()
        }
    };
    let mut sources: Vec<_> = Certificate::MOUNTED.map(secret).into();
    // The old members of a migration have no key, and all members must use the same kind of token.
    sources.extend((!cluster.migrating).then(|| token_key::projection(&cluster.spec.names)));
    // Optional, because the Secret may be created while the pod runs.
    let password = root_password::source(&cluster.spec);
    sources.extend(cluster.spec.owner.is_some().then(|| VolumeProjection {
        secret: Some(SecretProjection {
            name: password.name,
            items: Some(vec![KeyToPath {
                key: password.key,
                path: ROOT_PASSWORD.into(),
                mode: None,
            }]),
            optional: Some(true),
        }),
        ..VolumeProjection::default()
    }));
    ProjectedVolumeSource {
        sources: Some(sources),
        default_mode: None,
    }
}

/// The service account credentials that Kubernetes would otherwise mount into every container.
fn credentials() -> ProjectedVolumeSource {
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
            items: Some(vec![KeyToPath {
                key: "ca.crt".into(),
                path: "ca.crt".into(),
                mode: None,
            }]),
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
    ProjectedVolumeSource {
        sources: Some(vec![token, authority, namespace]),
        default_mode: None,
    }
}
