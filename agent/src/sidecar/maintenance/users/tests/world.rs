//! A real etcd with TLS and authentication on loopback, and a mock API server with the StatefulSet and the Secret.

use std::net::TcpListener;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use hyper::Response;
use k8s_openapi::ByteString;
use kube::client::Body;
use muster_api::HexId;
use muster_api::declared_users::{ANNOTATION, DeclaredUser, DeclaredUsers, SECRET_KEY};
use muster_api::names::TOKEN_KEY;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DistinguishedName, DnType, IsCa, KeyPair};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::watch;

use super::super::UsersReconciler;
use crate::certificates::Certificates;
use crate::client_auth;
use crate::etcd::Etcd;
use crate::etcd::auth_store::AuthStore;
use crate::kubernetes::mock_api::{MockApi, config, pair};
use crate::kubernetes::{Kubernetes, WorkloadReader};

pub(super) const AGENTS: &str = "muster-member-test";
pub(super) const ROOT_PASSWORD: &str = "root-password";

/// What the API server has.
#[derive(Default)]
pub(super) struct Objects {
    pub(super) announced: String,
    pub(super) secret: Option<Vec<u8>>,
}

pub(super) struct World {
    dir: tempfile::TempDir,
    pub(super) url: String,
    peer_url: String,
    pub(super) certificates: Certificates,
    pub(super) objects: Arc<Mutex<Objects>>,
    /// The cluster ID in the token key of the next etcd that starts.
    pub(super) own_token_key: Option<HexId>,
    etcd: Option<Child>,
}

impl World {
    pub(super) async fn start() -> Self {
        _ = crate::use_ring();
        let dir = tempfile::tempdir().unwrap();
        let ports = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [client, peer] = ports.map(|port| port.local_addr().unwrap());
        let mut world = Self {
            certificates: Certificates::of_folder("127.0.0.1", dir.path()),
            dir,
            url: format!("https://{client}"),
            peer_url: format!("http://{peer}"),
            objects: Arc::default(),
            own_token_key: None,
            etcd: None,
        };
        world.write_credentials();
        world.start_etcd("data").await;
        let etcd = Etcd::new(world.certificates.clone());
        etcd.enable_authentication(&world.url, AGENTS, ROOT_PASSWORD)
            .await
            .unwrap();
        world
    }

    /// Writes the token key, and a folder with a certificate for each client.
    fn write_credentials(&self) {
        let write = |path: &str, text: String| {
            let path = self.dir.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        };
        write(TOKEN_KEY, "k".repeat(64));
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
        // As in a cluster that has one certificate as `server` and `peer`.
        let members = [("agent", AGENTS), ("server", AGENTS)];
        for (folder, name) in members
            .into_iter()
            .chain([("api", "api"), ("nobody", "nobody"), ("nameless", "")])
        {
            let key = KeyPair::generate().unwrap();
            let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
            params.distinguished_name = DistinguishedName::new();
            params.distinguished_name.push(DnType::OrganizationName, "test");
            if !name.is_empty() {
                params.distinguished_name.push(DnType::CommonName, name);
            }
            write(
                &format!("{folder}/tls.crt"),
                params.signed_by(&key, &authority).unwrap().pem(),
            );
            write(&format!("{folder}/tls.key"), key.serialize_pem());
            write(&format!("{folder}/ca.crt"), authority.pem());
        }
    }

    fn command(&self, program: &str) -> Command {
        let folder = std::env::var_os("MUSTER_ETCD").expect("MUSTER_ETCD must name a folder with etcd: run make users");
        let mut command = Command::new(PathBuf::from(folder).join(program));
        command.env_clear().current_dir(self.dir.path());
        command
    }

    /// The flags that describe the only member.
    fn member(&self, data: &str) -> [String; 4] {
        [
            "--name=m".to_owned(),
            format!("--data-dir={data}"),
            format!("--initial-cluster=m={}", self.peer_url),
            format!("--initial-advertise-peer-urls={}", self.peer_url),
        ]
    }

    async fn start_etcd(&mut self, data: &str) {
        let mut etcd = self.command("etcd");
        etcd.args(self.member(data))
            .args([
                "--cert-file=server/tls.crt",
                "--key-file=server/tls.key",
                "--client-cert-auth",
            ])
            .args(["--listen-client-urls", &self.url, "--advertise-client-urls", &self.url])
            .args(["--listen-peer-urls", &self.peer_url])
            .args(client_auth::prepare(&self.certificates, self.dir.path(), &[], self.own_token_key).unwrap());
        self.etcd = Some(etcd.stderr(Stdio::null()).spawn().unwrap());
        let (client, deadline) = (
            Etcd::new(self.certificates.clone()),
            Instant::now() + Duration::from_secs(60),
        );
        while let Err(failure) = client.alarms(&self.url).await {
            assert!(Instant::now() < deadline, "etcd did not start: {failure}");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    fn stop_etcd(&mut self) {
        if let Some(mut etcd) = self.etcd.take() {
            _ = etcd.kill();
            _ = etcd.wait();
        }
    }

    /// Replaces etcd with one that has only the data of a snapshot.
    pub(super) async fn restore(&mut self, snapshot: &str) {
        self.stop_etcd();
        _ = std::fs::remove_dir_all(self.dir.path().join("restored"));
        let mut etcdutl = self.command("etcdutl");
        etcdutl
            .args(["snapshot", "restore", snapshot])
            .args(self.member("restored"));
        let output = etcdutl.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        self.start_etcd("restored").await;
    }

    /// Runs etcdctl with the certificate in `folder`, and returns its output or its error.
    pub(super) fn etcdctl(&self, folder: &str, line: &str) -> Result<String, String> {
        let mut etcdctl = self.command("etcdctl");
        etcdctl.args(["--endpoints", &self.url, "--cacert=agent/ca.crt"]);
        etcdctl.args(["--dial-timeout=30s", "--command-timeout=30s"]);
        etcdctl.args([format!("--cert={folder}/tls.crt"), format!("--key={folder}/tls.key")]);
        let output = etcdctl.args(line.split(' ')).output().unwrap();
        match output.status.success() {
            true => Ok(String::from_utf8_lossy(&output.stdout).into()),
            false => Err(String::from_utf8_lossy(&output.stderr).into()),
        }
    }

    /// Sends a request without an `Accept` header to the JSON gateway, as a user with a password. Returns the body.
    pub(super) async fn post(&self, path: &str, token: Option<&str>, body: &serde_json::Value) -> String {
        let config = muster_http::credentials::client_config(&self.dir.path().join("nameless")).unwrap();
        let stream = TcpStream::connect(self.url.trim_start_matches("https://"))
            .await
            .unwrap();
        let connector = tokio_rustls::TlsConnector::from(Arc::new(config));
        let mut stream = connector
            .connect("127.0.0.1".try_into().unwrap(), stream)
            .await
            .unwrap();
        let token = token.map_or(String::new(), |token| format!("authorization: {token}\r\n"));
        let body = body.to_string();
        let head = format!("POST /v3/{path} HTTP/1.0\r\n{token}content-length: {}", body.len());
        stream
            .write_all(format!("{head}\r\n\r\n{body}").as_bytes())
            .await
            .unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        response.split_once("\r\n\r\n").unwrap().1.to_owned()
    }

    /// Runs etcdctl with the role root.
    pub(super) fn admin(&self, line: &str) -> String {
        self.etcdctl("agent", line).unwrap()
    }

    /// Does what the operator does, and returns the digest.
    pub(super) fn declare(&self, users: &[DeclaredUser]) -> String {
        let list = DeclaredUsers::new(users.to_vec());
        *self.objects.lock().unwrap() = Objects {
            announced: list.digest(),
            secret: (!users.is_empty()).then(|| list.to_bytes()),
        };
        list.digest()
    }

    /// The task of an agent that has just become the leader's.
    pub(super) fn agent(&self) -> UsersReconciler {
        let (client, server) = pair();
        tokio::spawn(serve(server, self.objects.clone()));
        let api = Kubernetes::new(client, &config());
        let store = AuthStore::new(Etcd::new(self.certificates.clone()), self.url.clone(), &[]);
        let workload = Arc::new(WorkloadReader::new(api.clone()));
        UsersReconciler::new(store, api, workload, watch::Sender::new(None))
    }

    /// The number of requests that have gone through raft.
    pub(super) fn raft_index(&self) -> u64 {
        let status = self.admin("endpoint status -w json");
        serde_json::from_str::<serde_json::Value>(&status).unwrap()[0]["Status"]["raftIndex"]
            .as_u64()
            .unwrap()
    }
}

impl Drop for World {
    fn drop(&mut self) {
        self.stop_etcd();
    }
}

async fn serve(mut server: MockApi, objects: Arc<Mutex<Objects>>) {
    while let Some((request, send)) = server.next_request().await {
        let objects = objects.lock().unwrap();
        let owner =
            json!({ "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "c", "uid": "s", "controller": true });
        let (code, object) = match (request.uri().path().rsplit('/').next(), &objects.secret) {
            (Some("c-0"), _) => (200, json!({ "metadata": { "uid": "p", "ownerReferences": [owner] } })),
            (Some("c"), _) => {
                let annotations = json!({ ANNOTATION: objects.announced });
                (
                    200,
                    json!({ "metadata": { "name": "c", "uid": "s", "annotations": annotations } }),
                )
            }
            (Some("c-etcd-users"), Some(list)) => (200, json!({ "data": { SECRET_KEY: ByteString(list.clone()) } })),
            _ => (404, json!({ "status": "Failure", "reason": "NotFound", "code": 404 })),
        };
        let body = Body::from(object.to_string().into_bytes());
        send.send_response(Response::builder().status(code).body(body).unwrap());
    }
}
