//! A mutating admission webhook in this program, for the pods of one scenario's namespace. It listens on the loopback
//! address, which the API server shares.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::ByteString;
use muster_test_support::authority::TestAuthority;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use crate::ctx::Ctx;
use crate::wait::{secs, until};

/// The label that the webhook gives every pod.
pub(crate) const INJECTED: &str = "e2e/injected";

/// A change to a new pod.
type Mutation = fn(&mut Value);

/// A running webhook. It is removed at the end of the scenario.
#[derive(Clone)]
pub(crate) struct Injector {
    mutate: Mutation,
    /// The `generateName` of each pod that was created.
    seen: Rc<RefCell<Vec<String>>>,
}

impl Injector {
    /// Starts a webhook that changes every new pod of the namespace, and waits until the API server calls it.
    pub(crate) async fn start(cx: &Ctx, mutate: Mutation) -> Result<Self> {
        cx.step("a webhook changes the namespace's new pods");
        let authority = TestAuthority::new()?;
        let signed = authority.sign("injector", vec!["127.0.0.1".to_owned()])?;
        let tls = muster_http::crypto::server().with_no_client_auth().with_single_cert(
            vec![CertificateDer::from_pem_slice(signed.certificate.as_bytes())?],
            PrivateKeyDer::from_pem_slice(signed.key.as_bytes())?,
        )?;
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("https://{}/", listener.local_addr()?);
        let injector = Self {
            mutate,
            seen: Rc::default(),
        };
        let server = tokio::task::spawn_local(injector.clone().serve(listener, Arc::new(tls).into()));
        let (kubectl, name) = (cx.kubectl.clone(), cx.namespace.clone());
        cx.at_end("the webhook is removed", async move {
            let line = format!("delete mutatingwebhookconfiguration {name} --ignore-not-found");
            let deleted = kubectl.run_line(&line).await;
            server.abort();
            deleted.map(drop)
        });
        cx.kubectl
            .apply(&configuration(&cx.namespace, &url, authority.pem()))
            .await?;
        until("the API server to call the webhook", secs(30), async || {
            let (trial, parameters) = (serde_json::from_value(trial_pod())?, dry_run());
            let pod = cx.pods().create(&parameters, &trial).await?;
            let labels = pod.metadata.labels.unwrap_or_default();
            ensure!(labels.contains_key(INJECTED), "the pod was not changed");
            Ok(())
        })
        .await?;
        Ok(injector)
    }

    /// The number of pods that a Job has created.
    pub(crate) fn pods_of(&self, job: &str) -> usize {
        let prefix = format!("{job}-");
        self.seen.borrow().iter().filter(|name| **name == prefix).count()
    }

    async fn serve(self, listener: TcpListener, tls: TlsAcceptor) {
        while let Ok((stream, _)) = listener.accept().await {
            let (injector, tls) = (self.clone(), tls.clone());
            tokio::task::spawn_local(async move {
                if let Err(error) = injector.answer(stream, tls).await {
                    eprintln!("the webhook could not answer: {error:#}");
                }
            });
        }
    }

    /// Answers one HTTP/1.1 request.
    async fn answer(&self, stream: TcpStream, tls: TlsAcceptor) -> Result<()> {
        let mut stream = BufReader::new(tls.accept(stream).await?);
        let (mut line, mut length) = (String::new(), None);
        while line != "\r\n" {
            line.clear();
            ensure!(stream.read_line(&mut line).await? > 0, "the request is incomplete");
            if let Some(number) = line.to_ascii_lowercase().strip_prefix("content-length:") {
                length = Some(number.trim().parse::<usize>()?);
            }
        }
        let mut body = vec![0; length.context("no Content-Length")?];
        stream.read_exact(&mut body).await?;
        let review = self
            .review(&serde_json::from_slice::<Value>(&body)?["request"])
            .to_string();
        let response = format!(
            "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{review}",
            review.len()
        );
        stream.write_all(response.as_bytes()).await?;
        Ok(stream.shutdown().await?)
    }

    fn review(&self, request: &Value) -> Value {
        let mut pod = request["object"].clone();
        let name = pod["metadata"]["generateName"].as_str();
        self.seen.borrow_mut().extend(name.map(str::to_owned));
        (self.mutate)(&mut pod);
        pod["metadata"]["labels"][INJECTED] = json!("true");
        let patch = json!([
            { "op": "replace", "path": "/spec", "value": pod["spec"] },
            { "op": "add", "path": "/metadata/labels", "value": pod["metadata"]["labels"] },
        ]);
        let patch = ByteString(patch.to_string().into_bytes());
        json!({
            "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
            "response": { "uid": request["uid"], "allowed": true, "patchType": "JSONPatch", "patch": patch },
        })
    }
}

/// A container that does nothing until it is terminated, and satisfies the restricted Pod Security Standard.
pub(crate) fn idle_container(name: &str) -> Value {
    let security = json!({
        "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] },
        "runAsNonRoot": true, "seccompProfile": { "type": "RuntimeDefault" },
    });
    json!({ "name": name, "image": "muster.testbed/pause:1", "securityContext": security })
}

fn trial_pod() -> Value {
    json!({ "metadata": { "name": "trial" }, "spec": { "containers": [idle_container("trial")] } })
}

fn dry_run() -> kube::api::PostParams {
    kube::api::PostParams {
        dry_run: true,
        field_manager: None,
    }
}

fn configuration(namespace: &str, url: &str, authority: String) -> Value {
    let webhook = json!({
        "name": "injector.e2e.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": { "url": url, "caBundle": ByteString(authority.into_bytes()) },
        "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": namespace } },
        "rules": [{ "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"] }],
    });
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration",
        "metadata": { "name": namespace }, "webhooks": [webhook],
    })
}
