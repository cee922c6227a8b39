//! A real etcd with TLS and authentication on loopback, and a mock API server with the StatefulSet and the Secret.

use std::path::Path;
use std::sync::{Arc, Mutex};

use hyper::Response;
use k8s_openapi::ByteString;
use kube::client::Body;
use muster_api::HexId;
use muster_api::protocol::declared_users::{ANNOTATION, DeclaredUser, DeclaredUsers, SECRET_KEY};
use muster_api::protocol::names::TOKEN_KEY;
use muster_test_support::http;
use muster_test_support::local_etcd::{LocalEtcd, programs};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DistinguishedName, DnType, IsCa, KeyPair};
use serde_json::json;
use tokio::net::TcpStream;
use tokio::sync::watch;

use super::super::UsersReconciler;
use crate::etcd::Etcd;
use crate::etcd::auth_store::AuthStore;
use crate::kubernetes::mock_api::{MockApi, config, pair};
use crate::kubernetes::{Kubernetes, WorkloadReader};
use crate::pod::certificates::Certificates;
use crate::sidecar::flags::client_auth;

pub(super) const AGENTS: &str = "muster-member-test";
pub(super) const ROOT_PASSWORD: &str = "root-password";

/// What the API server has.
#[derive(Default)]
pub(super) struct Objects {
    pub(super) announced: String,
    pub(super) secret: Option<Vec<u8>>,
}

pub(super) struct World {
    etcd: LocalEtcd,
    dir: tempfile::TempDir,
    pub(super) url: String,
    pub(super) certificates: Certificates,
    pub(super) objects: Arc<Mutex<Objects>>,
    /// The cluster ID in the token key of the next etcd that starts.
    pub(super) own_token_key: Option<HexId>,
}

impl World {
    pub(super) async fn start() -> Self {
        muster_http::crypto::install();
        let dir = tempfile::tempdir().unwrap();
        write_credentials(dir.path());
        let certificates = Certificates::of_folder("127.0.0.1", dir.path());
        let flags = client_auth::prepare(&certificates, dir.path(), &[], None, false).unwrap();
        let etcd = LocalEtcd::builder(programs())
            .tls(dir.path().join("server"))
            .flags(flags);
        let etcd = etcd.start().await.unwrap();
        let (url, client) = (etcd.url(0), Etcd::new(certificates.clone()));
        client.enable_authentication(&url, AGENTS, ROOT_PASSWORD).await.unwrap();
        Self {
            etcd,
            dir,
            url,
            certificates,
            objects: Arc::default(),
            own_token_key: None,
        }
    }

    /// Replaces etcd with one that has only the data of a snapshot.
    pub(super) async fn restore(&mut self, snapshot: &str) {
        let flags = client_auth::prepare(&self.certificates, self.dir.path(), &[], self.own_token_key, true);
        self.etcd.set_flags(flags.unwrap());
        self.etcd.reset(&self.dir.path().join(snapshot)).await;
    }

    /// Runs etcdctl with the certificate in `folder`, and returns its output or its error.
    pub(super) fn etcdctl(&self, folder: &str, line: &str) -> Result<String, String> {
        let mut etcdctl = self.etcd.etcdctl(line).into_std();
        etcdctl.args([format!("--cert={folder}/tls.crt"), format!("--key={folder}/tls.key")]);
        let output = etcdctl.current_dir(self.dir.path()).output().unwrap();
        if output.status.success() {
            Ok(String::from_utf8_lossy(&output.stdout).into())
        } else {
            Err(String::from_utf8_lossy(&output.stderr).into())
        }
    }

    /// Sends a request without an `Accept` header to the JSON gateway, as a user with a password. Returns the body.
    pub(super) async fn post(&self, path: &str, token: Option<&str>, body: &serde_json::Value) -> String {
        let config = muster_http::credentials::client_config(&self.dir.path().join("nameless")).unwrap();
        let stream = TcpStream::connect(self.url.trim_start_matches("https://"))
            .await
            .unwrap();
        let connector = tokio_rustls::TlsConnector::from(Arc::new(config));
        let stream = connector
            .connect("127.0.0.1".try_into().unwrap(), stream)
            .await
            .unwrap();
        http::gateway(stream, &format!("/v3/{path}"), token, body)
            .await
            .unwrap()
            .body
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

    /// The task of an agent whose member has just become the leader.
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

/// Writes the token key, and a folder with a certificate for each client.
fn write_credentials(dir: &Path) {
    let write = |path: &str, text: String| {
        let path = dir.join(path);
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
