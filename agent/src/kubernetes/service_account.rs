//! The UID of the pod's service account, from its token. Unlike the objects themselves, that can be read without a Role.

use std::sync::LazyLock;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde_json::Value;

/// `None` outside a pod.
pub(crate) static UID: LazyLock<Option<String>> = LazyLock::new(|| {
    let file = kube::Config::incluster().ok()?.auth_info.token_file?;
    uid_in(&std::fs::read_to_string(file).ok()?)
});

fn uid_in(token: &str) -> Option<String> {
    let claims = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let claims: Value = serde_json::from_slice(&claims).ok()?;
    Some(claims["kubernetes.io"]["serviceaccount"]["uid"].as_str()?.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_names_its_service_account_and_not_only_its_pod() {
        let claims = r#"{"kubernetes.io":{"pod":{"uid":"p"},"serviceaccount":{"name":"db-agent","uid":"a"}}}"#;
        let token = format!("header.{}.signature\n", BASE64_URL_SAFE_NO_PAD.encode(claims));
        assert_eq!(uid_in(&token).as_deref(), Some("a"));
        assert_eq!(uid_in("opaque"), None);
    }
}
