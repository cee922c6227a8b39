//! The Secret with the password of etcd's root user.

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use rand::distr::{Alphanumeric, SampleString};

use super::data_metadata;
use crate::cluster::spec::ValidSpec;

/// The keys of a `kubernetes.io/basic-auth` Secret.
pub(super) const KEY: &str = "password";
const USER: &str = "username";

/// 32 alphanumeric characters give 190 bits.
const LENGTH: usize = 32;

/// Whether the Secret has a password that agents can use: UTF-8, and not empty.
pub(crate) fn is_in(secret: &Secret) -> bool {
    let password = secret.data.as_ref().and_then(|data| data.get(KEY));
    let text = password.and_then(|bytes| std::str::from_utf8(&bytes.0).ok());
    text.is_some_and(|text| !text.trim_end_matches(['\r', '\n']).is_empty())
}

/// Generates a password.
pub(crate) fn random() -> String {
    Alphanumeric.sample_string(&mut rand::rng(), LENGTH)
}

/// Builds the Secret with a random password, which users may replace.
pub(crate) fn build(cluster: &ValidSpec) -> Secret {
    let data = [(USER, "root".to_owned()), (KEY, random())];
    Secret {
        metadata: data_metadata(cluster, &cluster.names.root_password()),
        data: Some(
            data.map(|(key, text)| (key.to_owned(), ByteString(text.into_bytes())))
                .into(),
        ),
        type_: Some("kubernetes.io/basic-auth".into()),
        ..Secret::default()
    }
}
