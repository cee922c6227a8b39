//! The Secret with the key that signs etcd's login tokens.

use k8s_openapi::api::core::v1::Secret;
use rand::distr::{Alphanumeric, SampleString};

use super::data_metadata;
use crate::cluster::spec::ValidSpec;

pub(super) const KEY: &str = "key";
/// The block size of HMAC-SHA256.
const LENGTH: usize = 64;

/// Builds the Secret with a random key.
pub(crate) fn build(cluster: &ValidSpec) -> Secret {
    let key = Alphanumeric.sample_string(&mut rand::rng(), LENGTH);
    super::secret(data_metadata(cluster, &cluster.names.token_key()), None, [(KEY, key)])
}
