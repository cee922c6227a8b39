//! The flags by which etcd identifies its clients, and the files that the agent makes for them in the pod's run directory.
//!
//! **Client certificates** are demanded unless the pod ignores them and the data demands a password. So etcd is never open to all clients over
//! TLS. With `--trusted-ca-file` it demands a certificate even without `--client-cert-auth`, and without that file a certificate identifies nobody.
//!
//! **The JSON gateway** connects to its own etcd as a client, by default with the server certificate. A request with neither
//! a token nor an `Accept` header runs as that certificate's common name (`AuthInfoFromTLS` in etcd's `auth/store.go`). So the
//! gateway gets a self-signed certificate without a common name, which only this pod's etcd trusts. It cannot sign others.
//!
//! **Login tokens** are signed, so that every member accepts them. etcd's default tokens are kept in memory, and a member
//! that starts from a snapshot knows none of the earlier ones. See [`token_key`] for the key.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use k8s_openapi::jiff::Timestamp;
use muster_api::HexId;
use muster_api::protocol::birth::token_key;
use muster_api::protocol::names::Certificate;
use rcgen::{CertificateParams, DistinguishedName, DnType, IsCa, KeyPair};
use ring::hmac;
use serde_json::json;

use crate::pod::certificates::Certificates;
use crate::pod::trust::files::{LOADED, UNPROVEN, loaded_file};
use crate::volume::identity::write_atomically;

/// A year. Default tokens are extended by each use, so existing clients may never log in a second time. A token is useless
/// without a client certificate.
const TTL: &str = "8760h";
/// Without client certificates, a token alone gives access, and one of root outlasts a change of its password.
const TTL_WITHOUT_CERTIFICATE: &str = "1h";
/// The seconds for which a token that the agent signs is valid.
const OWN_TOKEN_SECONDS: i64 = 60;
/// etcd accepts a token whose revision is not below that of its auth store, and reads it as a 64-bit float.
const ANY_REVISION: u64 = 1 << 52;
const END_OF_CERTIFICATE: &str = "-----END CERTIFICATE-----\n";
/// What etcd was given to verify its clients: the gateway's certificate, followed by the mounted CA bundle.
const TRUSTED: &str = "client-ca.crt";

/// Writes the files to `dir` and returns the flags; none without TLS. `own_key` is the cluster's ID if the token key depends
/// on it. `demands_login` says whether etcd starts with authentication enabled. With mutual TLS, the flags do not depend on that.
///
/// # Errors
/// The pod's certificates cannot be read, or `dir` cannot be written.
pub(crate) fn prepare(
    certificates: &Certificates,
    dir: &Path,
    options: &[String],
    own_key: Option<HexId>,
    demands_login: bool,
) -> anyhow::Result<Vec<String>> {
    if !certificates.are_used() {
        return Ok(Vec::new());
    }
    record_cas(certificates, dir);
    let mut flags = Vec::new();
    if certificates.ignores_clients() && demands_login {
        _ = fs::remove_file(dir.join(TRUSTED));
    } else {
        flags.extend(certificate_flags(certificates, dir)?);
    }
    flags.extend(token_flag(certificates, dir, options, own_key)?);
    Ok(flags)
}

/// Whether the etcd that started last demands client certificates.
pub(crate) fn demands_certificates(dir: &Path) -> bool {
    dir.join(TRUSTED).exists()
}

/// Records the CAs that etcd is about to load. A failure only costs the [check of the certificates](crate::pod::trust), and an earlier
/// start's record must not mislead that.
fn record_cas(certificates: &Certificates, dir: &Path) {
    _ = fs::write(dir.join(UNPROVEN), "");
    for certificate in LOADED {
        let name = loaded_file(certificate);
        let bundle = fs::read(certificates.path(certificate, "ca.crt"));
        if !bundle.is_ok_and(|bundle| keep(dir, &name, &bundle).is_ok()) {
            _ = fs::remove_file(dir.join(name));
        }
    }
}

fn certificate_flags(certificates: &Certificates, dir: &Path) -> anyhow::Result<[String; 4]> {
    const PAIR: &str = "gateway.pem";
    let pair = fs::read_to_string(dir.join(PAIR)).or_else(|_| nameless_pair())?;
    let certificate = pair.split_inclusive(END_OF_CERTIFICATE).next().unwrap_or_default();
    let mounted = certificates.path(Certificate::Server, "ca.crt");
    let authorities = fs::read(&mounted).with_context(|| format!("cannot read {}", mounted.display()))?;
    let trusted = [certificate.as_bytes(), &authorities].concat();
    let (trusted, pair) = (keep(dir, TRUSTED, &trusted)?, keep(dir, PAIR, pair.as_bytes())?);
    Ok([
        "--client-cert-auth".to_owned(),
        format!("--trusted-ca-file={}", trusted.display()),
        format!("--client-cert-file={}", pair.display()),
        format!("--client-key-file={}", pair.display()),
    ])
}

/// A certificate that never expires, followed by its key.
fn nameless_pair() -> Result<String, rcgen::Error> {
    let (mut params, key) = (CertificateParams::default(), KeyPair::generate()?);
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::OrganizationName, "etcd gateway");
    params.is_ca = IsCa::ExplicitNoCa;
    Ok(params.self_signed(&key)?.pem() + &key.serialize_pem())
}

/// The flag, unless the pod has no key or `options` has `--auth-token` or `--auth-token-ttl`.
fn token_flag(
    certificates: &Certificates,
    dir: &Path,
    options: &[String],
    own_key: Option<HexId>,
) -> anyhow::Result<Option<String>> {
    let mounted = certificates.token_key();
    // etcd does not start with a missing or empty key.
    let key = fs::read(&mounted).unwrap_or_default();
    if key.is_empty() || options.iter().any(|option| option.starts_with("--auth-token")) {
        return Ok(None);
    }
    let file = match own_key {
        Some(cluster) => keep(dir, "token.key", &token_key::of_cluster(&key, cluster))?,
        None => mounted,
    };
    let file = file.display();
    let ttl = if certificates.ignores_clients() {
        TTL_WITHOUT_CERTIFICATE
    } else {
        TTL
    };
    Ok(Some(format!(
        "--auth-token=jwt,sign-method=HS256,priv-key={file},ttl={ttl}"
    )))
}

/// A short-lived login token of root, signed with the key that etcd was given; `None` if the pod has no key.
pub(crate) fn root_token(certificates: &Certificates, own_key: Option<HexId>, now: Timestamp) -> Option<String> {
    let key = fs::read(certificates.token_key()).ok().filter(|key| !key.is_empty())?;
    let key = own_key.map_or_else(|| key.clone(), |cluster| token_key::of_cluster(&key, cluster));
    let claims = json!({ "username": "root", "revision": ANY_REVISION, "exp": now.as_second() + OWN_TOKEN_SECONDS });
    let parts = [json!({ "alg": "HS256", "typ": "JWT" }), claims];
    let signed = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), signed.as_bytes());
    Some(format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature)))
}

/// Writes a file only if its content differs, so that etcd can restart while the node's disk is full.
fn keep(dir: &Path, name: &str, content: &[u8]) -> anyhow::Result<PathBuf> {
    let path = dir.join(name);
    if fs::read(&path).ok().as_deref() != Some(content) {
        write_atomically(dir, &path, content)?;
    }
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_are_demanded_unless_the_pod_ignores_them_and_the_data_demands_a_password() {
        let dir = tempfile::tempdir().unwrap();
        let mutual = Certificates::of_folder("db.ns.svc", dir.path());
        for file in [mutual.path(Certificate::Server, "ca.crt"), mutual.token_key()] {
            fs::create_dir(file.parent().unwrap()).unwrap();
            fs::write(file, "text").unwrap();
        }
        let ignoring = mutual.clone().ignoring_clients();
        for (certificates, demands_login, expected, ttl) in [
            (&mutual, true, true, "ttl=8760h"),
            (&ignoring, true, false, "ttl=1h"),
            (&ignoring, false, true, "ttl=1h"),
        ] {
            let flags = prepare(certificates, dir.path(), &[], None, demands_login)
                .unwrap()
                .join(" ");
            assert_eq!(flags.contains("--client-cert-auth"), expected, "{flags}");
            assert_eq!(flags.contains("--trusted-ca-file"), expected, "{flags}");
            assert_eq!(demands_certificates(dir.path()), expected);
            assert!(flags.ends_with(ttl), "{flags}");
        }
    }

    #[test]
    fn tokens_are_signed_if_there_is_a_key_and_the_spec_chooses_nothing_else() {
        let dir = tempfile::tempdir().unwrap();
        let certificates = Certificates::of_folder("db.ns.svc", dir.path());
        let flag = |options: &[String]| token_flag(&certificates, dir.path(), options, None).unwrap();
        let key = certificates.token_key();
        assert_eq!(flag(&[]), None);
        fs::create_dir(key.parent().unwrap()).unwrap();
        fs::write(&key, "").unwrap();
        assert_eq!(flag(&[]), None);
        fs::write(&key, "key").unwrap();
        let expected = format!(
            "--auth-token=jwt,sign-method=HS256,priv-key={},ttl=8760h",
            key.display()
        );
        assert_eq!(flag(&["--bcrypt-cost=12".into()]), Some(expected));
        for option in ["--auth-token=simple", "--auth-token-ttl=60"] {
            assert_eq!(flag(&[option.into()]), None);
        }
    }
}
