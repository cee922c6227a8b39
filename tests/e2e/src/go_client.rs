//! The Go programs in tests/tools/client-load and tests/tools/robustness, and what they must know of a cluster.

use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

use crate::cluster::{Cluster, service_host};
use crate::ctx::Ctx;

/// The port of etcd's HTTP gateway, where gRPC has 2379 to itself.
pub(crate) const HTTP_PORT: u16 = 2378;

/// A run of the program, which is killed when this is dropped.
pub(crate) struct Program {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

impl Program {
    /// Starts a command of client-load with a plan.
    pub(crate) async fn start(cx: &Ctx, command: &str, plan: &Value) -> Result<Self> {
        Self::start_as(cx, "client-load", &[command], plan).await
    }

    /// Starts the program `name` with a plan.
    pub(crate) async fn start_as(cx: &Ctx, name: &str, arguments: &[&str], plan: &Value) -> Result<Self> {
        let mut child = Command::new(cx.world.bed.root().join("out").join(name))
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("out/{name} does not start; the make target builds it"))?;
        let mut program = Self {
            input: child.stdin.take().context("no standard input")?,
            output: BufReader::new(child.stdout.take().context("no standard output")?),
            child,
        };
        program.send(&plan.to_string()).await?;
        Ok(program)
    }

    /// Writes a line to it.
    pub(crate) async fn send(&mut self, line: &str) -> Result<()> {
        let sent = self.input.write_all(format!("{line}\n").as_bytes()).await;
        sent.context("the Go client has exited; its error is above")
    }

    /// Reads a line of JSON from it.
    pub(crate) async fn answer<T: DeserializeOwned>(&mut self) -> Result<T> {
        let mut line = String::new();
        let length = self.output.read_line(&mut line).await?;
        ensure!(length > 0, "the Go client has exited; its error is above");
        serde_json::from_str(&line).with_context(|| format!("the Go client answered {line}"))
    }

    /// Waits until it exits; returns what it printed.
    pub(crate) async fn finish(mut self) -> Result<String> {
        let mut text = String::new();
        self.output.read_to_string(&mut text).await?;
        let status = self.child.wait().await?;
        ensure!(status.success(), "the Go client: {status}; its error is above\n{text}");
        Ok(text)
    }
}

/// The manifest of a cluster as the production checklist has it, with the gateway on its own port.
pub(crate) fn manifest(cluster: &Cluster<'_>, size: u32) -> Value {
    let mut manifest = cluster.manifest(size);
    manifest["spec"]["network"] = json!({ "httpPort": HTTP_PORT });
    manifest
}

/// The entries of the Secret `CLUSTER-PURPOSE-tls`, as text.
pub(crate) async fn certificates(cluster: &Cluster<'_>, purpose: &str) -> Result<Value> {
    let cx = cluster.cx;
    let secrets: Api<Secret> = Api::namespaced(cx.world.client.clone(), &cx.namespace);
    let name = format!("{}-{purpose}-tls", cluster.name());
    let data = secrets.get(&name).await?.data.unwrap_or_default();
    let mut entries = json!({});
    for key in ["ca.crt", "tls.crt", "tls.key"] {
        let entry = data.get(key).with_context(|| format!("Secret {name} has no {key}"))?;
        entries[key] = std::str::from_utf8(&entry.0)?.into();
    }
    Ok(entries)
}

/// The certificates for a plan; none without TLS.
pub(crate) async fn client_certificates(cluster: &Cluster<'_>) -> Result<Value> {
    if cluster.has_tls() {
        certificates(cluster, "client").await
    } else {
        Ok(json!({}))
    }
}

/// The DNS name of a seat.
pub(crate) fn member_host(cluster: &Cluster<'_>, seat: u32) -> String {
    let (name, namespace) = (cluster.name(), &cluster.cx.namespace);
    format!(
        "{}.{name}-{}.{namespace}.svc.cluster.local",
        cluster.seat(seat),
        cluster.peer_suffix
    )
}

/// The client URLs of these seats.
pub(crate) fn member_urls(cluster: &Cluster<'_>, seats: impl Iterator<Item = u32>) -> Vec<String> {
    let url = |seat| format!("{}://{}:2379", scheme(cluster), member_host(cluster, seat));
    seats.map(url).collect()
}

/// The URL of the client Service.
pub(crate) fn service_url(cluster: &Cluster<'_>) -> String {
    let host = service_host(cluster.name(), &cluster.cx.namespace);
    format!("{}://{host}.cluster.local:2379", scheme(cluster))
}

fn scheme(cluster: &Cluster<'_>) -> &'static str {
    if cluster.has_tls() { "https" } else { "http" }
}
