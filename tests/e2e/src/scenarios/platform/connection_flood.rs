//! Scaling works while misbehaving clients exhaust the connections of every port of a pod.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::ListParams;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::tls::{connector, secret};
use crate::wait::secs;
use crate::world::SYSTEM;
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "strangers",
    "3→5→3 while misbehaving clients, some with a certificate, exhaust every port of the leader's pod and the operator's",
    strangers
)];

/// etcd's ports, the agent's, and the launcher's.
const PORTS: [u16; 7] = [2379, 2380, 2381, 2382, 2383, 2384, 2385];
/// The port of the operator.
const OPERATORS_PORT: u16 = 8080;
/// The clients at each port: more than the agent and the launcher serve at a time.
const MANY: usize = 150;
/// The pause before a client sends more or reconnects. The test is meant to exhaust connections, not CPU.
const PAUSE: Duration = Duration::from_secs(1);

/// How a client misbehaves.
#[derive(Clone)]
enum Manner {
    /// Sends nothing.
    Silent,
    /// Sends one header after the other.
    Endless,
    /// Sends bytes that belong to no protocol.
    Garbage,
    /// Sends one header after the other over TLS, with the certificate of a client.
    Known(TlsConnector, ServerName<'static>),
}

async fn strangers(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    let leader = cluster.leader().await?;
    let address = cluster.address(leader).await?;
    let host = address.rsplit_once(':').context("no port")?.0.to_owned();
    let (operators, operator) = (cx.operators().await?, operators_host(cx).await?);
    let mut manners = vec![Manner::Silent, Manner::Endless, Manner::Garbage];
    if cluster.has_tls() {
        let client = secret(cx, "demo-client-tls").await?;
        let name = ServerName::try_from(format!("demo.{}.svc", cx.namespace))?;
        manners.push(Manner::Known(connector(&client["ca.crt"], Some(&client))?, name));
    }
    let writer = Writer::start(&cluster).await?;
    cx.step(format!(
        "{MANY} strangers at each of {} ports of demo-{leader}, and at the operator's",
        PORTS.len()
    ));
    let mut crowd = JoinSet::new();
    let places = PORTS
        .map(|port| (&host, port))
        .into_iter()
        .chain([(&operator, OPERATORS_PORT)]);
    for (host, port) in places {
        for manner in manners.iter().cycle().take(MANY) {
            crowd.spawn(bother(host.clone(), port, manner.clone()));
        }
    }
    for size in [5, 3] {
        cluster.scale(size, By::Scale).await?;
    }
    ensure!(crowd.try_join_next().is_none(), "a stranger has gone");
    crowd.shutdown().await;
    let report = writer.finish(&cluster).await?;
    ensure!(report.longest_gap < secs(5), "{report:?}");
    for (name, pod) in cluster.pods().await? {
        let restarts = ["agent", "etcd"].map(|container| pod.restarts_of(container));
        ensure!(restarts == [0, 0], "{name} restarted {restarts:?} times");
    }
    ensure!(cx.operators().await? == operators, "the operator was restarted");
    Ok(())
}

/// The address of the operator's pod.
async fn operators_host(cx: &Ctx) -> Result<String> {
    let pods: Api<Pod> = Api::namespaced(cx.world.client.clone(), SYSTEM);
    let pods = pods.list(&ListParams::default()).await?.items;
    let mut addresses = pods.iter().filter_map(|pod| pod.status.as_ref()?.pod_ip.clone());
    addresses.next_back().context("the operator has no address")
}

/// Reconnects for as long as it is polled.
async fn bother(host: String, port: u16, manner: Manner) {
    loop {
        if let Ok(stream) = TcpStream::connect((host.as_str(), port)).await {
            // Returns when the server closes the connection.
            _ = talk(stream, &manner).await;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn talk(mut stream: TcpStream, manner: &Manner) -> std::io::Result<()> {
    match manner {
        Manner::Silent => {}
        Manner::Garbage => stream.write_all(&[0xA5; 64 * 1024]).await?,
        Manner::Endless => return send_headers(stream).await,
        Manner::Known(connector, name) => {
            return send_headers(connector.connect(name.clone(), stream).await?).await;
        }
    }
    stream.read_to_end(&mut Vec::new()).await.map(drop)
}

async fn send_headers(mut stream: impl AsyncWrite + Unpin) -> std::io::Result<()> {
    stream.write_all(b"GET /status HTTP/1.1\r\n").await?;
    loop {
        stream.write_all(b"x-more: and more\r\n").await?;
        tokio::time::sleep(PAUSE).await;
    }
}
