//! A certificate authority of a test, which signs what it is asked for.

use std::fs;
use std::path::Path;

use anyhow::Result;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256,
};

/// An authority that nobody else knows.
#[derive(Debug)]
pub struct TestAuthority(CertifiedIssuer<'static, KeyPair>);

/// A certificate and its key, as PEM.
#[derive(Debug, Clone)]
pub struct SignedCertificate {
    /// The content of `tls.crt`.
    pub certificate: String,
    /// The content of `tls.key`.
    pub key: String,
}

impl TestAuthority {
    /// Makes an authority.
    ///
    /// # Errors
    /// The system has no random numbers.
    pub fn new() -> Result<Self> {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        Ok(Self(CertifiedIssuer::self_signed(params, key)?))
    }

    /// The content of `ca.crt`.
    pub fn pem(&self) -> String {
        self.0.pem()
    }

    /// Signs a certificate for clients and servers, with these host names and addresses.
    ///
    /// # Errors
    /// A name cannot be in a certificate.
    pub fn sign(&self, common_name: &str, hosts: Vec<String>) -> Result<SignedCertificate> {
        let mut params = CertificateParams::new(hosts)?;
        params.distinguished_name.push(DnType::CommonName, common_name);
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth, ExtendedKeyUsagePurpose::ServerAuth];
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
        Ok(SignedCertificate {
            certificate: params.signed_by(&key, &self.0)?.pem(),
            key: key.serialize_pem(),
        })
    }

    /// Signs a certificate, and writes `ca.crt`, `tls.crt` and `tls.key` to `folder`.
    ///
    /// # Errors
    /// A name cannot be in a certificate, or the folder cannot be written.
    pub fn issue(&self, folder: &Path, common_name: &str, hosts: Vec<String>) -> Result<()> {
        let signed = self.sign(common_name, hosts)?;
        fs::create_dir_all(folder)?;
        fs::write(folder.join("ca.crt"), self.pem())?;
        fs::write(folder.join("tls.crt"), signed.certificate)?;
        Ok(fs::write(folder.join("tls.key"), signed.key)?)
    }
}

/// A CA and a certificate for `s3.test`, which `openssl` makes because rcgen lacks some of its algorithms.
#[derive(Debug)]
pub struct OpensslPair {
    /// The content of `ca.crt`.
    pub ca: String,
    /// The certificate that the CA has signed.
    pub leaf: SignedCertificate,
}

impl OpensslPair {
    /// Makes both with ECDSA keys on these curves, and signs with this digest. They are valid for 100 years.
    ///
    /// # Errors
    /// `openssl` is missing, or does not know a name.
    pub fn new(ca_curve: &str, curve: &str, digest: &str) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let common = format!("req -x509 -nodes -days 36500 -{digest} -newkey ec -pkeyopt ec_paramgen_curve");
        for line in [
            format!("{common}:{ca_curve} -subj /CN=company -keyout ca.key -out ca.crt"),
            format!(
                "{common}:{curve} -subj /CN=leaf -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
                 -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:s3.test"
            ),
        ] {
            let mut openssl = std::process::Command::new("openssl");
            let output = openssl.args(line.split(' ')).current_dir(&folder).output()?;
            anyhow::ensure!(output.status.success(), "{output:?}");
        }
        let read = |name: &str| fs::read_to_string(folder.path().join(name));
        Ok(Self {
            ca: read("ca.crt")?,
            leaf: SignedCertificate {
                certificate: read("tls.crt")?,
                key: read("tls.key")?,
            },
        })
    }
}
