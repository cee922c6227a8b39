//! The Secret with the key that signs etcd's login tokens, and its place in the pods.

use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{KeyToPath, Secret, SecretProjection, VolumeProjection};
use muster_api::Names;
use muster_api::protocol::names::TOKEN_KEY;
use rand::distr::{Alphanumeric, SampleString};

use super::data_metadata;
use crate::cluster::spec::ValidSpec;
use crate::k8s::template;

const KEY: &str = "key";
/// The block size of HMAC-SHA256.
const LENGTH: usize = 64;

/// Builds the Secret with a random key.
pub(crate) fn build(cluster: &ValidSpec) -> Secret {
    let key = Alphanumeric.sample_string(&mut rand::rng(), LENGTH);
    Secret {
        metadata: data_metadata(cluster, &cluster.names.token_key()),
        data: Some([(KEY.to_owned(), ByteString(key.into_bytes()))].into()),
        ..Secret::default()
    }
}

/// The key's part of the TLS volume. It is optional, because a lost key must not keep etcd from starting.
pub(super) fn projection(names: &Names) -> VolumeProjection {
    VolumeProjection {
        secret: Some(SecretProjection {
            name: names.token_key(),
            items: Some(vec![KeyToPath {
                key: KEY.into(),
                path: TOKEN_KEY.into(),
                mode: None,
            }]),
            optional: Some(true),
        }),
        ..VolumeProjection::default()
    }
}

/// Whether the pod template has the key. One that is kept from format 2 does not.
pub(crate) fn is_mounted(set: &StatefulSet, names: &Names) -> bool {
    template::projects_secret(set, &names.token_key())
}
