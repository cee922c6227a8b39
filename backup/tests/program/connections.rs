//! The way to a bucket: endpoints, proxies, and the options of the client.

use std::sync::Arc;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use crate::bucket::{self, Bucket};
use crate::etcd::{member, snapshot};
use crate::seat::Seat;
use crate::world::{CLUSTER, World};

const VIRTUAL_HOSTED: &str = "AWS_VIRTUAL_HOSTED_STYLE_REQUEST";

#[tokio::test]
async fn an_endpoint_leads_to_the_bucket_of_the_url() {
    let url = member(snapshot(2)).start().await;
    for (endpoint, virtual_hosted, host) in [
        ("http://s3.test:PORT/", "false", "s3.test"),
        (" HTTP://s3.test:PORT\r", "", "s3.test"),
        ("http://s3.test:PORT", "true", "bucket.s3.test"),
        ("http://bucket.s3.test:PORT/", "True", "bucket.s3.test"),
        ("http://buckets.test:PORT", "true", "bucket.buckets.test"),
        ("http://s3.test:PORT/bucket", "true", "s3.test"),
        ("http://127.0.0.1:PORT", "true", "127.0.0.1"),
    ] {
        let bucket = Bucket::start(&[]).await;
        let world = bucket::world(&endpoint.replace("PORT", &bucket.port.to_string()));
        world.set(VIRTUAL_HOSTED, virtual_hosted);
        let saved = world.save(&url, &[]).await;
        assert_eq!(bucket.keys()[1], format!("etcd/{}.json", saved.key), "{endpoint}");
        assert!(world.run(&["list"]).await.unwrap().contains(&saved.key), "{endpoint}");
        let host = format!("{host}:{}", bucket.port);
        assert_eq!(bucket.state().requests[0].headers["host"], host);
    }
}

#[tokio::test]
async fn an_endpoint_that_does_not_fit_the_store_names_the_setting() {
    let bucket = Bucket::start(&[]).await;
    for (endpoint, words) in [
        ("http://bucket.s3.test", "set AWS_VIRTUAL_HOSTED_STYLE_REQUEST to true)"),
        ("s3.test", "start the endpoint with http://"),
    ] {
        let world = bucket::world(&format!("{endpoint}:{}", bucket.port));
        let said = world.run(&["list", "--patience", "5"]).await.unwrap_err();
        assert!(said.contains(words), "{said}");
    }
}

#[tokio::test]
async fn plain_http_is_refused_if_the_settings_forbid_it() {
    let bucket = Bucket::start(&[]).await;
    for (store, endpoint, guard) in [
        ("s3://bucket", "AWS_ENDPOINT", "AWS_ALLOW_HTTP"),
        ("s3://bucket", "AWS_ENDPOINT_URL_S3", "AWS_ALLOW_HTTP"),
        ("az://bucket", "AZURE_STORAGE_ENDPOINT", "AZURE_ALLOW_HTTP"),
        ("gs://bucket", "GOOGLE_BASE_URL", "GOOGLE_ALLOW_HTTP"),
    ] {
        let mut world = World::with_store(store);
        world.set(endpoint, &bucket.url);
        world.set("skip_signature", "true");
        world.export(guard, "false");
        let said = world.run(&["list"]).await.unwrap_err();
        assert!(said.contains(&format!("{guard} is false")), "{said}");
    }
    // An address that is in no setting of its own.
    let world = World::with_store("gs://bucket");
    let key = serde_json::json!({
        "gcs_base_url": bucket.url, "disable_oauth": true, "client_email": "", "private_key": "", "private_key_id": "",
    });
    world.set("GOOGLE_SERVICE_ACCOUNT_KEY", &format!("{key:#}"));
    world.set("allow_http", "0");
    let said = world.run(&["list"]).await.unwrap_err();
    assert!(said.contains("leads to plain HTTP"), "{said}");
    assert!(!bucket.was_asked());
    let mut world = bucket.world();
    world.export("AWS_ALLOW_HTTP", "false");
    world.set("AWS_ALLOW_HTTP", "true");
    world.run(&["list"]).await.unwrap();
}

/// Starts an HTTPS server that redirects every request to `target`. Returns its URL and its certificate.
async fn redirecting_to(target: String) -> (String, String) {
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = rustls::pki_types::PrivatePkcs8KeyDer::from(own.signing_key.serialize_der());
    let config = muster_http::crypto::server().with_no_client_auth();
    let config = config
        .with_single_cert(vec![own.cert.der().clone()], key.into())
        .unwrap();
    let acceptor = TlsAcceptor::from(Arc::new(config));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        let response =
            format!("HTTP/1.1 307 Moved\r\nLocation: {target}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        while let Ok((stream, _)) = listener.accept().await {
            let mut stream = acceptor.accept(stream).await.unwrap();
            _ = stream.read(&mut [0; 8192]).await;
            _ = stream.write_all(response.as_bytes()).await;
            _ = stream.shutdown().await;
        }
    });
    (url, own.cert.pem())
}

#[tokio::test]
async fn a_store_with_tls_redirects_to_plain_http_only_if_the_settings_allow_it() {
    for (store, endpoint) in [
        ("s3://bucket", "AWS_ENDPOINT"),
        ("az://bucket", "AZURE_STORAGE_ENDPOINT"),
        ("gs://bucket", "GOOGLE_BASE_URL"),
    ] {
        let bucket = Bucket::start(&[]).await;
        let (url, certificate) = redirecting_to(format!("{}/bucket?list-type=2", bucket.url)).await;
        let mut world = World::with_store(store);
        world.export("AZURE_STORAGE_ACCOUNT_NAME", "account");
        world.set(endpoint, &url);
        world.set("ca.crt", &certificate);
        world.set("skip_signature", "true");
        let said = world.run(&["list", "--patience", "5"]).await.unwrap_err();
        assert!(
            said.contains("leads to plain HTTP") && !bucket.was_asked(),
            "{store}: {said}"
        );
        world.set("allow_http", "true");
        _ = world.run(&["list", "--patience", "5"]).await;
        assert!(bucket.was_asked(), "{store}");
    }
}

#[tokio::test]
async fn plain_http_is_used_if_the_key_of_a_google_account_names_it() {
    let bucket = Bucket::start(&[]).await;
    let world = World::with_store("gs://bucket");
    let key = serde_json::json!({
        "gcs_base_url": bucket.url, "disable_oauth": true, "client_email": "", "private_key": "", "private_key_id": "",
    });
    world.set("GOOGLE_SERVICE_ACCOUNT_KEY", &key.to_string());
    _ = world.run(&["list"]).await;
    assert!(bucket.was_asked());
}

#[tokio::test]
async fn a_setting_that_cannot_be_honoured_is_refused_by_name() {
    let bucket = Bucket::start(&[]).await;
    for (name, value) in [
        ("AWS_ALLOW_HTTP", "never"),
        ("timeout", "30"),
        ("proxy_ca_certificate", "/etc/ca.crt"),
        ("HTTPS_PROXY", "socks5://user:hidden@proxy.test"),
        ("AWS_ENDPOINT", ""),
        ("AWS_ENDPOINT", "s3://bucket.test"),
        ("AWS_ACCESS_KEY_ID", "hidden\nkey"),
    ] {
        let world = bucket.world();
        world.set(name, value);
        let said = world.run(&["list"]).await.unwrap_err();
        assert!(said.contains(&format!("the store setting {name} ")), "{said}");
        assert!(!said.contains("hidden"), "{said}");
    }
    assert!(!bucket.was_asked());
}

#[tokio::test]
async fn an_unsupported_option_that_does_no_harm_is_ignored_with_a_warning() {
    let bucket = Bucket::start(&[]).await;
    for name in ["AWS_ALLOW_INVALID_CERTIFICATES", "randomize_addresses"] {
        let world = bucket.world();
        world.set(name, "true");
        let output = world.command(&["list"]).output().await.unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success(), "{said}");
        assert!(said.contains(&format!("ignoring the store setting {name}")), "{said}");
    }
}

#[tokio::test]
async fn a_secret_with_only_misnamed_keys_is_told_the_right_ones() {
    let bucket = Bucket::start(&[]).await;
    let mut world = World::with_store("s3://bucket/etcd");
    for name in ["AWS_ENDPOINT", "AWS_METADATA_ENDPOINT"] {
        world.export(name, &bucket.url);
    }
    world.set("credentials", "[default]\naws_access_key_id = a\n");
    world.set("config", "[default]\nregion = eu-west-1\n");
    let said = world.run(&["list", "--patience", "1"]).await.unwrap_err();
    let names = [
        "config, credentials would be ignored",
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
    ];
    assert!(names.iter().all(|names| said.contains(names)), "{said}");
    assert!(!bucket.was_asked());

    world.export("AWS_ACCESS_KEY_ID", "a");
    world.export("AWS_SECRET_ACCESS_KEY", "b");
    world.run(&["list"]).await.unwrap();
}

#[tokio::test]
async fn options_of_the_client_are_honoured() {
    let bucket = Bucket::start(&[]).await;
    let mut world = bucket.world();
    world.export("AWS_SESSION_TOKEN", "token\n");
    world.set("user_agent", "ours");
    world.set("AWS_DEFAULT_CONTENT_TYPE", "application/ours");
    world.set("allow_invalid_certificates", "false");
    world.save(&member(snapshot(2)).start().await, &[]).await;
    let headers = bucket.state().requests[0].headers.clone();
    let sent = ["user-agent", "content-type", "x-amz-security-token"].map(|name| &headers[name]);
    assert_eq!(sent, ["ours", "application/ours", "token"]);
}

#[tokio::test]
async fn the_store_is_reached_through_a_proxy_and_members_and_seats_are_not() {
    let url = member(snapshot(2)).start().await;
    let variables = ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "AWS_PROXY_URL"].map(|name| (name, false));
    let files = ["HTTP_PROXY", "http_proxy", "proxy_url"].map(|name| (name, true));
    for (name, in_secret) in variables.into_iter().chain(files) {
        let (bucket, proxy) = (Bucket::start(&[]).await, Bucket::start(&[]).await);
        let mut world = bucket.world();
        if in_secret {
            world.export("HTTP_PROXY", &bucket.url);
            world.set(name, &format!("user:word@127.0.0.1:{}\n", proxy.port));
        } else {
            world.export(name, &format!("http://user:word@127.0.0.1:{}", proxy.port));
        }
        world.save(&url, &[]).await;
        let seat = Seat::start(&[], &[], None).await;
        let restore = ["restore", "--latest-of", CLUSTER, "--to", &seat.url];
        world.run(&restore).await.unwrap();
        assert!(!bucket.was_asked(), "{name}");
        for request in &proxy.state().requests {
            assert_eq!(request.uri.port_u16(), Some(bucket.port), "{name}");
            assert_eq!(request.headers["proxy-authorization"], "Basic dXNlcjp3b3Jk");
        }
    }
}

#[tokio::test]
async fn a_store_with_tls_is_reached_through_a_tunnel() {
    let (bucket, proxy) = (Bucket::start(&[]).await, Bucket::start(&[]).await);
    let world = bucket::world(&format!("https://s3.test:{}", bucket.port));
    world.set("https_proxy", &proxy.url);
    let said = world.run(&["list", "--patience", "5"]).await.unwrap_err();
    assert!(said.contains("tunnel") && said.contains("proxy settings"), "{said}");
    let request = &proxy.state().requests[0];
    assert_eq!(
        (request.method.as_str(), request.uri.host()),
        ("CONNECT", Some("s3.test"))
    );
}

#[tokio::test]
async fn an_excluded_store_is_reached_directly() {
    for (host, name, list, direct) in [
        ("s3.corp.test", "NO_PROXY", "a.test, .corp.test", true),
        ("s3.corp.test", "no_proxy", "*.corp.test", true),
        ("s3.corp.test", "proxy_excludes", "s3.corp.test:PORT", true),
        ("s3.corp.test", "NO_PROXY", "orp.test", false),
        ("127.0.0.1", "NO_PROXY", "127.0.0.0/8", true),
        ("127.0.0.1", "NO_PROXY", "127.0.0.1:PORT", true),
        ("127.0.0.1", "NO_PROXY", "*", true),
    ] {
        let (bucket, proxy) = (Bucket::start(&[]).await, Bucket::start(&[]).await);
        let mut world = bucket::world(&format!("http://{host}:{}", bucket.port));
        world.export("HTTP_PROXY", &proxy.url);
        world.set(name, &list.replace("PORT", &bucket.port.to_string()));
        world.run(&["list"]).await.unwrap();
        assert_eq!((bucket.was_asked(), proxy.was_asked()), (direct, !direct), "{list}");
    }
}

/// Each service is a mock that has no credentials to give.
#[tokio::test]
async fn a_metadata_service_is_asked_in_plain_http_and_never_through_a_proxy() {
    for (store, prefix, variable, scheme) in [
        ("s3://bucket", "AWS", "AWS_METADATA_ENDPOINT", "http://"),
        ("s3://bucket", "AWS", "AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://"),
        ("az://bucket", "AZURE", "IDENTITY_ENDPOINT", "http://"),
        ("gs://bucket", "GOOGLE", "GCE_METADATA_HOST", ""),
    ] {
        let (service, proxy) = (Bucket::start(&[]).await, Bucket::start(&[]).await);
        let (mut world, address) = (World::with_store(store), format!("127.0.0.1:{}", service.port));
        let token = world.path("token");
        std::fs::write(&token, "token").unwrap();
        world.export("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token.to_str().unwrap());
        world.export("AZURE_STORAGE_ACCOUNT_NAME", "account");
        world.export("GCE_METADATA_IP", &address);
        for endpoint in ["AWS_ENDPOINT", "AZURE_STORAGE_ENDPOINT", "GOOGLE_BASE_URL"] {
            world.export(endpoint, &format!("https://127.0.0.1:{}", proxy.port));
        }
        world.export(variable, &format!("{scheme}{address}"));
        world.export(&format!("{prefix}_ALLOW_HTTP"), "false");
        world.export("HTTP_PROXY", &proxy.url);
        let said = world.run(&["list"]).await.unwrap_err();
        assert!(service.was_asked() && !proxy.was_asked(), "{variable}: {said}");
    }
}
