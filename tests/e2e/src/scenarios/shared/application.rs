//! An application that has nothing but a user's Secret.

use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Certificate, Client, ConnectOptions, Identity, TlsOptions};
use http_body_util::{BodyExt as _, Full};
use hyper::Request;
use hyper::body::Bytes;
use hyper_util::rt::{TokioExecutor, TokioIo};
use k8s_openapi::ByteString;
use rustls::pki_types::ServerName;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::tls::{Files, ask, connector, post, secret};
use crate::cluster::Cluster;
use crate::wait::secs;

/// A client of the first member.
pub(crate) struct Application<'a> {
    cluster: Cluster<'a>,
    pub(crate) files: Files,
}

impl<'a> Application<'a> {
    /// Reads the Secret once.
    pub(crate) async fn of(cluster: &Cluster<'a>, name: &str) -> Result<Self> {
        Ok(Self {
            cluster: *cluster,
            files: secret(cluster.cx, name).await?,
        })
    }

    pub(crate) fn text(&self, key: &str) -> Result<&str> {
        let bytes = self.files.get(key).with_context(|| format!("no {key} in the Secret"))?;
        Ok(std::str::from_utf8(bytes)?)
    }

    /// The host of the first endpoint, against which the server's certificate is verified.
    fn host(&self) -> Result<String> {
        let rest = self.text("endpoints")?.strip_prefix("https://");
        let host = rest.and_then(|rest| rest.split(':').next());
        Ok(host.context("no URL in endpoints")?.to_owned())
    }

    async fn connect(&self) -> Result<Client> {
        let tls = TlsOptions::new()
            .domain_name(self.host()?)
            .ca_certificate(Certificate::from_pem(self.text("ca.crt")?))
            .identity(Identity::from_pem(self.text("tls.crt")?, self.text("tls.key")?));
        let mut options = ConnectOptions::new().with_tls(tls).with_connect_timeout(secs(5));
        if self.files.contains_key("password") {
            options = options.with_user(self.text("username")?, self.text("password")?);
        }
        let address = format!("https://{}", self.cluster.address(0).await?);
        Ok(Client::connect([address], Some(options.with_timeout(secs(10)))).await?)
    }

    pub(crate) async fn put(&self, key: &str) -> Result<()> {
        self.connect().await?.put(key, "value", None).await?;
        Ok(())
    }

    pub(crate) async fn get(&self, key: &str) -> Result<()> {
        self.finds(key).await.map(drop)
    }

    pub(crate) async fn finds(&self, key: &str) -> Result<bool> {
        Ok(self.connect().await?.get(key, None).await?.count() > 0)
    }

    /// Reads a short key with a `range_end` that is present but empty, which client libraries leave out. Returns the raw response.
    pub(crate) async fn get_with_empty_end(&self, key: &str) -> Result<String> {
        let length = u8::try_from(key.len())?;
        // gRPC's frame header, and the fields 1 and 2 of a RangeRequest.
        let frame = [&[0, 0, 0, 0, length + 4, 0x0a, length], key.as_bytes(), &[0x12, 0]].concat();
        let request = Request::post(format!("https://{}/etcdserverpb.KV/Range", self.host()?))
            .header("content-type", "application/grpc")
            .body(Full::new(Bytes::from(frame)))?;
        let mut config = (**connector(self.text("ca.crt")?.as_bytes(), Some(&self.files))?.config()).clone();
        config.alpn_protocols = vec![b"h2".into()];
        let stream = TcpStream::connect(self.cluster.address(0).await?).await?;
        let stream = TlsConnector::from(Arc::new(config)).connect(ServerName::try_from(self.host()?)?, stream);
        let (mut sender, connection) =
            hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream.await?)).await?;
        tokio::spawn(connection);
        let body = sender.send_request(request).await?.into_body().collect().await?;
        Ok(String::from_utf8_lossy(&body.to_bytes()).into_owned())
    }

    /// Logs in at the JSON gateway, and writes there.
    pub(crate) async fn put_as_json(&self, key: &str) -> Result<()> {
        let token = self.log_in().await?;
        let put = json!({ "key": ByteString(key.into()), "value": ByteString("value".into()) });
        self.post("/v3/kv/put", Some(&token), &put).await.map(drop)
    }

    /// Logs in at the JSON gateway; returns the token.
    pub(crate) async fn log_in(&self) -> Result<String> {
        let login = json!({ "name": self.text("username")?, "password": self.text("password")? });
        let answer = self.post("/v3/auth/authenticate", None, &login).await?;
        Ok(answer["token"].as_str().context("no token")?.to_owned())
    }

    /// Reads a key at the JSON gateway, with the token of an earlier login.
    pub(crate) async fn get_with(&self, token: &str, key: &str) -> Result<()> {
        let range = json!({ "key": ByteString(key.into()) });
        self.post("/v3/kv/range", Some(token), &range).await.map(drop)
    }

    async fn post(&self, path: &str, token: Option<&str>, body: &Value) -> Result<Value> {
        let stream = TcpStream::connect(self.cluster.address(0).await?).await?;
        post(stream, &self.files, &self.host()?, path, token, body).await
    }

    /// Checks that the ports for members and agents of the cluster `demo` accept an agent, but not this user.
    pub(crate) async fn is_no_member(&self) -> Result<()> {
        let cx = self.cluster.cx;
        let (agent, authority) = (secret(cx, "demo-agent-tls").await?, self.text("ca.crt")?.as_bytes());
        let host = self.cluster.pod(0).await?.ip.context("no address")?;
        for (port, path) in [(2380, "/members"), (2384, "/status")] {
            ask(cx, authority, Some(&agent), &host, port, path).await?;
            let answer = ask(cx, authority, Some(&self.files), &host, port, path).await;
            ensure!(answer.is_err(), "port {port} accepts a user: {answer:?}");
        }
        Ok(())
    }
}

/// Checks that a request failed with this message, and not for another cause.
pub(crate) fn refused(result: Result<()>, message: &str) -> Result<()> {
    let error = result
        .err()
        .with_context(|| format!("expected {message:?}, but it worked"))?;
    ensure!(format!("{error:#}").contains(message), "{error:#}");
    Ok(())
}
