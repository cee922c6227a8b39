//! The Secret with the password of etcd's root user.

use k8s_openapi::api::core::v1::Secret;
use muster_api::crd::users::SecretEntry;
use rand::distr::{Alphanumeric, SampleString};

use super::data_metadata;
use crate::cluster::spec::{PASSWORD_KEY as KEY, ValidSpec};

/// The other key of a `kubernetes.io/basic-auth` Secret.
const USER: &str = "username";

/// 32 alphanumeric characters give 190 bits.
const LENGTH: usize = 32;

/// bcrypt, with which etcd hashes passwords, takes no more bytes.
pub(crate) const LONGEST: usize = 72;

/// Whether the Secret has a password that agents can use.
pub(crate) fn is_in(secret: &Secret) -> bool {
    text(secret, KEY).is_some()
}

/// The text of an entry without a final newline, if it is UTF-8 and not empty.
fn text<'a>(secret: &'a Secret, key: &str) -> Option<&'a str> {
    let text = std::str::from_utf8(&secret.data.as_ref()?.get(key)?.0).ok()?;
    Some(text.trim_end_matches(['\r', '\n'])).filter(|text| !text.is_empty())
}

/// The password at `source`, whose Secret is `found`. The error is a clause that says what to do, and names `field`.
pub(crate) fn provided(found: Option<&Secret>, source: &SecretEntry, field: &str) -> Result<String, String> {
    let SecretEntry { name, key } = source;
    let problem = match found.map(|secret| text(secret, key)) {
        Some(Some(text)) if text.len() <= LONGEST => return Ok(text.to_owned()),
        Some(Some(_)) => format!("has more than {LONGEST} bytes under the key {key}: shorten the password"),
        Some(None) => format!("has no text under the key {key}: add the password"),
        None => "does not exist: create it".to_owned(),
    };
    Err(format!("Secret {name} {problem}, or correct {field}"))
}

/// Generates a password.
pub(crate) fn random() -> String {
    Alphanumeric.sample_string(&mut rand::rng(), LENGTH)
}

/// Builds the Secret with a random password, which users may replace.
pub(crate) fn build(cluster: &ValidSpec) -> Secret {
    let data = [(USER, "root".to_owned()), (KEY, random())];
    let metadata = data_metadata(cluster, &cluster.names.root_password());
    super::secret(metadata, Some("kubernetes.io/basic-auth"), data)
}
