//! Decides who may use the upload port: only a client that could change all of etcd's data anyway.

use hyper::HeaderMap;
use hyper::header::AUTHORIZATION;
use muster_api::values::password::{basic_authorization, read_password};
use ring::digest::{SHA256, digest};

use super::{TargetEtcd, UploadError};
use crate::pod::root_password::LENGTHS;

impl TargetEtcd {
    /// Checks the sender of a request. `certificate` is the common name that it has shown; `None` without TLS.
    pub(super) fn admit(&self, certificate: Option<&str>, headers: &HeaderMap) -> Result<(), UploadError> {
        if certificate.is_some_and(|name| name == self.agents || name == "root") {
            return Ok(());
        }
        let Some(password) = self.password_file.as_deref().map(read_password) else {
            // An administrator may have enabled authentication in the cluster that is rolled back.
            let may_be_restricted = certificate.is_some() && self.rollback.is_some();
            return if may_be_restricted {
                Err(UploadError::WrongCertificate)
            } else {
                Ok(())
            };
        };
        if !LENGTHS.contains(&password.len()) {
            return Err(UploadError::UnusablePassword);
        }
        let given = headers.get(AUTHORIZATION).ok_or(UploadError::WrongPassword)?;
        // The time that it takes to compare digests reveals nothing about the password.
        let given = digest(&SHA256, given.as_bytes());
        let wanted = digest(&SHA256, basic_authorization(&password).as_bytes());
        if given.as_ref() == wanted.as_ref() {
            Ok(())
        } else {
            Err(UploadError::WrongPassword)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::etcd::Etcd;

    #[test]
    fn beside_a_password_only_the_agents_and_root_may_upload() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "secret").unwrap();
        let admits = |has_password: bool, rollback: Option<&str>, certificate: Option<&str>, given: Option<&str>| {
            let etcd = TargetEtcd {
                image: String::new(),
                options: Vec::new(),
                client: Etcd::default(),
                password_file: has_password.then(|| file.path().to_owned()),
                agents: "agents".into(),
                rollback: rollback.map(str::to_owned),
            };
            let header = given.map(|password| (AUTHORIZATION, basic_authorization(password).parse().unwrap()));
            etcd.admit(certificate, &HeaderMap::from_iter(header)).is_ok()
        };
        for (certificate, given, expected) in [
            (Some("agents"), None, true),
            (Some("root"), None, true),
            (Some("shop"), None, false),
            (Some(""), None, false),
            (Some("shop"), Some("guess"), false),
            (Some("shop"), Some("secret"), true),
            (None, None, false),
            (None, Some("secret"), true),
        ] {
            assert_eq!(
                admits(true, None, certificate, given),
                expected,
                "{certificate:?}, {given:?}"
            );
        }
        assert!(
            admits(false, None, Some("shop"), None),
            "every certificate has full access"
        );
        assert!(!admits(false, Some("a"), Some("shop"), None));
        assert!(admits(false, Some("a"), None, None));
    }
}
