//! The Secret with the key that signs etcd's login tokens, and its place in the pods.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Secret;
use muster_api::Names;
use rand::distr::{Alphanumeric, SampleString};

use super::data_metadata;
use crate::cluster::spec::ValidSpec;
use crate::k8s::template;

pub(super) const KEY: &str = "key";
/// The block size of HMAC-SHA256.
const LENGTH: usize = 64;

/// Builds the Secret with a random key.
pub(crate) fn build(cluster: &ValidSpec) -> Secret {
    let key = Alphanumeric.sample_string(&mut rand::rng(), LENGTH);
    super::secret(data_metadata(cluster, &cluster.names.token_key()), None, [(KEY, key)])
}

/// Whether the pod template has the key. One that is kept from format 2 does not.
pub(crate) fn is_mounted(set: &StatefulSet, names: &Names) -> bool {
    template::projects_secret(set, &names.token_key())
}
