//! The certificates of self-hosted stores.

use std::process::Stdio;
use std::sync::Arc;

use muster_test_support::authority::{OpensslPair, SignedCertificate};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;
use tokio_rustls::TlsAcceptor;

use crate::bucket::{self, Bucket};
use crate::etcd::{member, snapshot};
use crate::world::CLUSTER;

const NAMED: &str = "-subj /CN=minio -addext subjectAltName=DNS:s3.test,IP:127.0.0.1";

/// What `openssl req -x509` makes with these options.
async fn self_signed(options: &str) -> SignedCertificate {
    let mut openssl = Command::new("openssl");
    openssl.args(["req", "-x509", "-nodes", "-keyout", "-"]);
    let output = openssl.args(options.split(' ')).output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let (key, certificate) = text.split_at(text.find("-----BEGIN CERT").unwrap());
    SignedCertificate {
        certificate: certificate.into(),
        key: key.into(),
    }
}

/// A certificate like that of MinIO's `certgen`, which is valid between these years.
fn like_certgen(from: i32, until: i32) -> SignedCertificate {
    let mut params = rcgen::CertificateParams::new(["s3.test".to_owned()]).unwrap();
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    params.key_usages = vec![
        rcgen::KeyUsagePurpose::DigitalSignature,
        rcgen::KeyUsagePurpose::KeyCertSign,
    ];
    params.extended_key_usages = vec![rcgen::ExtendedKeyUsagePurpose::ServerAuth];
    params.not_before = rcgen::date_time_ymd(from, 1, 1);
    params.not_after = rcgen::date_time_ymd(until, 1, 1);
    let key = rcgen::KeyPair::generate().unwrap();
    SignedCertificate {
        certificate: params.self_signed(&key).unwrap().pem(),
        key: key.serialize_pem(),
    }
}

/// Serves the bucket over TLS, and returns the port. The key need not be the certificate's.
async fn with_tls(bucket: &Bucket, shown: &SignedCertificate) -> u16 {
    let chain = vec![CertificateDer::from_pem_slice(shown.certificate.as_bytes()).unwrap()];
    let key = PrivateKeyDer::from_pem_slice(shown.key.as_bytes()).unwrap();
    let key = muster_http::crypto::provider()
        .key_provider
        .load_private_key(key)
        .unwrap();
    let shown = rustls::sign::SingleCertAndKey::from(rustls::sign::CertifiedKey::new(chain, key));
    let config = muster_http::crypto::server().with_no_client_auth();
    let acceptor = TlsAcceptor::from(Arc::new(config.with_cert_resolver(Arc::new(shown))));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let plain = bucket.port;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let handshake = acceptor.accept(stream);
            tokio::spawn(async move {
                let mut inner = TcpStream::connect(("127.0.0.1", plain)).await?;
                tokio::io::copy_bidirectional(&mut handshake.await?, &mut inner).await
            });
        }
    });
    port
}

async fn refusal(port: u16, trusted: &str) -> String {
    let world = bucket::world(&format!("https://s3.test:{port}"));
    world.set("ca.crt", trusted);
    let said = world.run(&["list", "--patience", "1"]).await.unwrap_err();
    assert!(!said.contains("network"), "{said}");
    said
}

#[tokio::test]
async fn a_store_whose_own_certificate_is_in_ca_crt_is_backed_up_to_and_restored_from() {
    let data = snapshot(2);
    let url = member(data.clone()).start().await;
    let other = like_certgen(2020, 2100).certificate;
    for (host, shown) in [
        ("s3.test", self_signed(&format!("-newkey rsa:2048 {NAMED}")).await),
        ("127.0.0.1", self_signed(&format!("-newkey ed25519 {NAMED}")).await),
        ("s3.test", self_signed("-newkey rsa:2048 -subj /CN=s3.test").await),
        ("s3.test", like_certgen(2020, 2100)),
    ] {
        let bucket = Bucket::start(&[]).await;
        let world = bucket::world(&format!("https://{host}:{}", with_tls(&bucket, &shown).await));
        world.set("ca.crt", &format!("{other}{}", shown.certificate.replace('\n', "\r\n")));
        world.save(&url, &[]).await;
        let file = world.path("db.snapshot");
        let fetch = ["fetch", "--latest-of", CLUSTER, file.to_str().unwrap()];
        world.run(&fetch).await.unwrap();
        assert!(std::fs::read(file).unwrap() == data);
    }
}

#[tokio::test]
async fn each_failed_verification_names_its_cause_and_cure() {
    let bucket = Bucket::start(&[]).await;
    let wrong_name = "-newkey ed25519 -subj /CN=s3.test -addext subjectAltName=DNS:other.test";
    for (shown, words) in [
        (self_signed(wrong_name).await, "is for another name"),
        (
            self_signed("-newkey ed25519 -subj /CN=other").await,
            "is for another name",
        ),
        (like_certgen(2020, 2021), "renew the certificate"),
        (like_certgen(2099, 2100), "check the clocks"),
    ] {
        let said = refusal(with_tls(&bucket, &shown).await, &shown.certificate).await;
        assert!(said.contains(words), "{said}");
    }
    let [trusted, stranger] = [like_certgen(2020, 2100), like_certgen(2020, 2100)];
    let without_its_key = SignedCertificate {
        key: stranger.key.clone(),
        ..trusted.clone()
    };
    let signed = OpensslPair::new("P-256", "P-256", "sha256").unwrap().leaf;
    for shown in [stranger, without_its_key, signed] {
        let said = refusal(with_tls(&bucket, &shown).await, &trusted.certificate).await;
        assert!(said.contains("into the Secret as ca.crt"), "{said}");
    }
    for (ca_curve, digest) in [("P-521", "sha256"), ("P-384", "sha512")] {
        let pair = OpensslPair::new(ca_curve, "P-256", digest).unwrap();
        let said = refusal(with_tls(&bucket, &pair.leaf).await, &pair.ca).await;
        assert!(said.contains("unsupported algorithm"), "{said}");
    }
    assert!(!bucket.was_asked());
}

#[tokio::test]
async fn a_signed_certificate_that_is_marked_as_a_ca_works_with_the_advice() {
    let ca = self_signed("-newkey ed25519 -subj /CN=company").await;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, ca.certificate.clone() + &ca.key).unwrap();
    let shown = self_signed(&format!("-newkey ed25519 -CA {} {NAMED}", file.path().display())).await;
    let bucket = Bucket::start(&[]).await;
    let port = with_tls(&bucket, &shown).await;
    let said = refusal(port, &ca.certificate).await;
    assert!(said.contains("put the server's own certificate"), "{said}");

    let world = bucket::world(&format!("https://s3.test:{port}"));
    world.set("ca.crt", &(ca.certificate + &shown.certificate));
    world.run(&["list"]).await.unwrap();
}

/// rustls cannot serve with such a key.
#[tokio::test]
async fn a_store_with_a_p521_key_is_told_so() {
    let pair = OpensslPair::new("P-256", "P-521", "sha256").unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, pair.leaf.certificate + &pair.leaf.key).unwrap();
    let mut server = Command::new("openssl");
    server.args(["s_server", "-www", "-accept", "127.0.0.1:0", "-cert"]);
    server.arg(file.path()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut server = server.kill_on_drop(true).spawn().unwrap();
    let mut lines = BufReader::new(server.stdout.take().unwrap()).lines();
    let port = loop {
        let line = lines.next_line().await.unwrap().unwrap();
        if let Some(port) = line.strip_prefix("ACCEPT 127.0.0.1:") {
            break port.parse().unwrap();
        }
    };
    let said = refusal(port, &pair.ca).await;
    assert!(
        said.contains("unsupported algorithm") && said.contains("use RSA with"),
        "{said}"
    );
}
