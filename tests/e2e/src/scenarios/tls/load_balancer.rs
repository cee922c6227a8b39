//! The server certificate follows the address of the client Service's load balancer.

use anyhow::{Context as _, Result};
use rustls::pki_types::ServerName;
use serde_json::json;
use tokio::net::TcpStream;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::steps;
use crate::scenarios::shared::tls::{connector, secret};
use crate::wait::{secs, until_every};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "tls-load-balancer",
    "a load balancer gets an address, and later a host name: etcd serves a certificate for each, in the same pod",
    load_balancer
)];

async fn load_balancer(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    let mut manifest = demo.manifest(1);
    manifest["spec"]["service"] = json!({ "spec": { "type": "LoadBalancer" } });
    cx.kubectl.apply(&manifest).await?;
    steps::ready(&demo, 1).await?;
    let (pods, files) = (demo.uids().await?, secret(cx, "demo-client-tls").await?);
    let connector = connector(files.get("ca.crt").context("no CA")?, Some(&files))?;
    for (field, address) in [("ip", "192.0.2.7"), ("hostname", "lb.example.com")] {
        cx.step(format!("the load balancer gets {address}"));
        let status = json!({ "status": { "loadBalancer": { "ingress": [{ field: address }] } } }).to_string();
        let line = [
            "patch",
            "service",
            "demo",
            "--subresource=status",
            "--type=merge",
            "-p",
            &status,
        ];
        cx.kubectl.run(&line).await?;
        until_every("a certificate for that address", secs(150), secs(2), async || {
            let stream = TcpStream::connect(demo.address(0).await?).await?;
            Ok(connector.connect(ServerName::try_from(address)?, stream).await?)
        })
        .await?;
    }
    anyhow::ensure!(demo.uids().await? == pods, "the pod was replaced");
    Ok(())
}
