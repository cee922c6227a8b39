//! The flag that makes etcd sign login tokens with the cluster's key, so that every member accepts them.
//!
//! etcd's default tokens are kept in memory, so a member that starts from a snapshot knows none of the earlier ones.

use crate::certificates::Certificates;

/// A year. Default tokens are extended by each use, so existing clients may never log in a second time. A token is useless
/// without a client certificate.
const TTL: &str = "8760h";

/// Returns the flag, unless the pod has no key or `options` has `--auth-token` or `--auth-token-ttl`.
///
/// The flag does not depend on whether authentication is enabled, so that enabling it restarts nothing.
pub(crate) fn flag(certificates: &Certificates, options: &[String]) -> Option<String> {
    let key = certificates.token_key();
    // etcd does not start with a missing or empty key.
    let has_key = certificates.are_used() && key.metadata().is_ok_and(|file| file.len() > 0);
    let chosen = options.iter().any(|option| option.starts_with("--auth-token"));
    (has_key && !chosen).then(|| {
        format!(
            "--auth-token=jwt,sign-method=HS256,priv-key={},ttl={TTL}",
            key.display()
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_are_signed_if_there_is_a_key_and_the_spec_chooses_nothing_else() {
        let dir = tempfile::tempdir().unwrap();
        let certificates = Certificates::of_folder("db.ns.svc", dir.path());
        let key = certificates.token_key();
        assert_eq!(flag(&certificates, &[]), None);
        std::fs::create_dir(key.parent().unwrap()).unwrap();
        std::fs::write(&key, "").unwrap();
        assert_eq!(flag(&certificates, &[]), None);
        std::fs::write(&key, "key").unwrap();
        let expected = format!(
            "--auth-token=jwt,sign-method=HS256,priv-key={},ttl=8760h",
            key.display()
        );
        assert_eq!(flag(&certificates, &["--bcrypt-cost=12".into()]), Some(expected));
        for option in ["--auth-token=simple", "--auth-token-ttl=60"] {
            assert_eq!(flag(&certificates, &[option.into()]), None);
        }
    }
}
