//! Two kube-apiservers that share one cluster, each as a user with a certificate and a prefix of its own.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Certificate, Client, ConnectOptions, GetOptions, Identity, TlsOptions};
use serde_json::json;

use super::{create, mount, scratch};
use crate::cluster::{Cluster, service_host};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::wait::{secs, until};

pub(crate) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "two-apiservers",
    "two kube-apiservers share a cluster under different prefixes, and neither has access to the other's keys",
    two_api_servers
)];

/// One API server. Its user and its prefix are both `tenant-NUMBER`.
pub(super) struct Tenant {
    name: String,
    /// kubectl's flag for its address.
    pub(super) server: String,
    /// A client of etcd with its certificate.
    etcd: Client,
}

/// An API server's entry of `spec.users`.
pub(super) fn user(name: &str) -> serde_json::Value {
    let own = json!({ "prefix": format!("/{name}/"), "access": "ReadWrite" });
    json!({ "name": name, "permissions": [own, { "key": "compact_rev_key", "access": "Read" }] })
}

async fn two_api_servers(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    manifest["spec"]["users"] = json!([user("tenant-1"), user("tenant-2")]);
    create(&cluster, &manifest).await?;
    let folder = scratch(cx)?;
    let tenants = [
        start(&cluster, &folder, "1", None).await?,
        start(&cluster, &folder, "2", None).await?,
    ];

    cx.step("each API server stores a Secret of the same name, and reads its own");
    for Tenant { name, server, .. } in &tenants {
        let kubectl = async |line: &str| cx.kubectl.run_line(&format!("{server} {line}")).await;
        kubectl(&format!("create namespace {}", cx.namespace)).await?;
        kubectl("create secret generic same").await?;
        kubectl(&format!("label secret same owner={name}")).await?;
    }
    for tenant in &tenants {
        works(cx, tenant).await?;
    }
    cx.step("each certificate is refused outside its prefix");
    for (tenant, other) in [(&tenants[0], &tenants[1]), (&tenants[1], &tenants[0])] {
        is_confined(cx, tenant, other).await.context(tenant.name.clone())?;
    }
    Ok(())
}

/// Starts an API server, by default with the endpoints in its user's Secret.
pub(super) async fn start(
    cluster: &Cluster<'_>,
    folder: &Path,
    number: &'static str,
    endpoints: Option<&str>,
) -> Result<Tenant> {
    let (cx, name) = (cluster.cx, format!("tenant-{number}"));
    cx.step(format!("an API server as {name}"));
    let folder = folder.join(&name);
    let files = mount(cluster, &name, &folder).await?;
    let bed = cx.world.bed.clone();
    cx.at_end("an API server", async move {
        bed.call(&["client-api", "--tenant", number, "down"]).await.map(drop)
    });
    let members = String::from_utf8(files.get("endpoints").context("no endpoints")?.clone())?;
    let paths = ["ca.crt", "tls.crt", "tls.key"].map(|file| folder.join(file));
    let mut command = vec!["client-api", "--tenant", number, "up", endpoints.unwrap_or(&members)];
    command.extend(paths.iter().filter_map(|path| path.to_str()));
    let server = format!("--server={}", cx.world.bed.call(&command).await?);
    let tls = TlsOptions::new()
        .domain_name(service_host(cluster.name(), &cx.namespace))
        .ca_certificate(Certificate::from_pem(&files["ca.crt"]))
        .identity(Identity::from_pem(&files["tls.crt"], &files["tls.key"]));
    let options = ConnectOptions::new().with_timeout(secs(10)).with_tls(tls);
    let etcd = Client::connect([format!("https://{}", cluster.address(0).await?)], Some(options)).await?;
    Ok(Tenant { name, server, etcd })
}

/// Checks the requests that an API server makes besides reads and writes: watches, leases, health and Status.
async fn works(cx: &Ctx, tenant: &Tenant) -> Result<()> {
    let Tenant { name, server, etcd } = tenant;
    let kubectl = async |line: &str| cx.kubectl.run_line(&format!("{server} {line}")).await;
    // Version 0 is served from the watch cache.
    let cached = format!(
        "get --raw /api/v1/namespaces/{}/secrets?resourceVersion=0",
        cx.namespace
    );
    until("the watch cache to have the Secret", secs(20), async || {
        let list: serde_json::Value = serde_json::from_str(&kubectl(&cached).await?)?;
        let owner = &list["items"][0]["metadata"]["labels"]["owner"];
        ensure!(owner == name.as_str() && list["items"][1].is_null(), "{list}");
        Ok(())
    })
    .await?;
    kubectl("get --raw /readyz/etcd").await?;
    let metrics = kubectl("get --raw /metrics").await?;
    let has_size = metrics
        .lines()
        .any(|line| line.starts_with("apiserver_storage_size_bytes{"));
    ensure!(has_size, "{name} does not get etcd's Status");
    let prefix = Some(GetOptions::new().with_prefix());
    let leased = etcd.clone().get(format!("/{name}/masterleases/"), prefix).await?;
    ensure!(leased.kvs().iter().any(|key| key.lease() != 0), "{name} has no lease");
    let log = cx.world.bed.call(&["log", &format!("client-api-{name}")]).await?;
    let log = std::fs::read_to_string(log)?;
    let denied = log.lines().find(|line| line.contains("permission denied"));
    ensure!(denied.is_none(), "etcd refused a request of {name}: {denied:?}");
    Ok(())
}

async fn is_confined(cx: &Ctx, tenant: &Tenant, other: &Tenant) -> Result<()> {
    let key = format!("/{}/secrets/{}/same", other.name, cx.namespace);
    let stored = other.etcd.clone().get(key.as_str(), None).await?;
    ensure!(stored.count() == 1, "there is no key {key}");
    let mut etcd = tenant.etcd.clone();
    let all = Some(GetOptions::new().with_all_keys());
    for (request, outcome) in [
        ("get", etcd.get(key.as_str(), None).await.map(drop)),
        ("get of all keys", etcd.get("", all).await.map(drop)),
        ("put", etcd.put(key.as_str(), "x", None).await.map(drop)),
        ("delete", etcd.delete(key.as_str(), None).await.map(drop)),
    ] {
        let refusal = outcome.err().with_context(|| format!("{request} is allowed"))?;
        ensure!(
            refusal.to_string().contains("permission denied"),
            "{request}: {refusal}"
        );
    }
    Ok(())
}
