//! Patroni with a primary and a replica, as a user with a password, through etcd's JSON gateway.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use super::{create, mount, scratch};
use crate::agent;
use crate::cluster::{By, Cluster, service_host};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::replace::roll_out;
use crate::scenarios::shared::tls::secret;
use crate::wait::{secs, until};

pub(crate) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "patroni",
    "Patroni, as a user with one prefix, keeps its leader through a certificate renewal, 3→5→3 and a rollout",
    patroni
)
.within(600)
.needs(&[Tool::Patroni])];

const HTTP_PORT: u16 = 2378;
/// The namespace and scope in `docs/integrations/patroni.md`.
const PREFIX: &str = "/service/shop/";

/// The leader key. It is created again if its lease expires, even for the same leader.
#[derive(Debug, PartialEq, Eq)]
struct LeaderKey {
    name: String,
    created: i64,
    lease: i64,
}

/// Patroni's entry of `spec.users`.
pub(super) fn user() -> Value {
    json!({ "name": "patroni", "authentication": "Password", "permissions": [{ "prefix": PREFIX, "access": "ReadWrite" }] })
}

async fn patroni(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    manifest["spec"]["network"] = json!({ "httpPort": HTTP_PORT });
    manifest["spec"]["users"] = json!([user()]);
    create(&cluster, &manifest).await?;
    let folder = scratch(cx)?;
    mount(&cluster, "patroni", &folder.join("etcd")).await?;

    let log = start(&cluster, &folder, 1)?;
    let primary = state(1, "role", "primary").await?;
    start(&cluster, &folder, 2)?;
    state(2, "replication_state", "streaming").await?;
    let before = leader_key(&cluster).await?;
    ensure!(before.name == "pg1", "{before:?}");

    // The renewal is first, so that the other steps make Patroni connect with the new certificate.
    renew(&cluster, &mut manifest, &folder).await?;
    for size in [5, 3] {
        cluster.scale(size, By::Scale).await?;
    }
    roll_out(&cluster, 0).await?;

    cx.step("Patroni still renews its lease, and has the same leader key and primary");
    lease_is_renewed(&cluster, before.lease).await?;
    let after = leader_key(&cluster).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    let now = state(1, "role", "primary").await?;
    for field in ["postmaster_start_time", "timeline"] {
        ensure!(now[field] == primary[field], "{primary} became {now}");
    }
    state(2, "replication_state", "streaming").await?;
    let log = std::fs::read_to_string(log)?;
    let demotion = log.lines().find(|line| line.to_lowercase().contains("demot"));
    ensure!(demotion.is_none(), "{demotion:?}");
    let failed = log.matches("ERROR: Request to server").count();
    cx.note(format!("{failed} requests of the primary's Patroni failed"));
    Ok(())
}

/// Starts the member `pgNUMBER`; returns its log.
pub(super) fn start(cluster: &Cluster<'_>, folder: &Path, number: u16) -> Result<PathBuf> {
    let (cx, root) = (cluster.cx, cluster.cx.world.bed.root());
    let logs = root.join("out/patroni");
    std::fs::create_dir_all(&logs)?;
    let path = logs.join(format!("pg{number}.log"));
    cx.step(format!("Patroni pg{number} starts; its log is {}", path.display()));
    let log = File::create(&path)?;
    let mut child = Command::new(root.join("hack/patroni.sh"))
        .arg("run")
        .arg(folder)
        .arg(number.to_string())
        .arg(format!("{}:{HTTP_PORT}", service_host(cluster.name(), &cx.namespace)))
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .kill_on_drop(true)
        .spawn()
        .context("hack/patroni.sh")?;
    cx.at_end("Patroni", async move {
        child.kill().await?;
        // The kernel kills the rest of its PID namespace, which may write to the folder until then.
        until("PostgreSQL to exit", secs(10), async || {
            let open = tokio::net::TcpStream::connect(("127.0.0.1", 15_430 + number)).await;
            ensure!(open.is_err(), "it still listens");
            Ok(())
        })
        .await
    });
    Ok(path)
}

/// Waits until a field in a member's REST API has this value; returns all fields.
async fn state(number: u16, field: &str, value: &str) -> Result<Value> {
    until(&format!("pg{number} to have {field} {value}"), secs(90), async || {
        let state: Value = serde_json::from_str(&agent::get("127.0.0.1", 18_000 + number, "/patroni").await?)?;
        ensure!(state[field] == value && state["state"] == "running", "{state}");
        Ok(state)
    })
    .await
}

async fn leader_key(cluster: &Cluster<'_>) -> Result<LeaderKey> {
    let found = cluster.client().await?.get(format!("{PREFIX}leader"), None).await?;
    let key = found.kvs().first().context("there is no leader key")?;
    Ok(LeaderKey {
        name: key.value_str()?.to_owned(),
        created: key.create_revision(),
        lease: key.lease(),
    })
}

/// Changes the settings of the user's and etcd's certificates, which renews them. The shortest validity is too long to await.
async fn renew(cluster: &Cluster<'_>, manifest: &mut Value, folder: &Path) -> Result<()> {
    let cx = cluster.cx;
    cx.step("the user's and the server certificate are issued again");
    let names = ["demo-user-patroni", "demo-server-tls"];
    let before = [secret(cx, names[0]).await?, secret(cx, names[1]).await?];
    manifest["spec"]["users"][0]["certificateDuration"] = json!("30d");
    manifest["spec"]["tls"] = json!({ "mode": "Auto", "dnsNames": ["etcd.example.com"] });
    cx.kubectl.apply(manifest).await?;
    until("new certificates", secs(60), async || {
        for (name, before) in names.iter().zip(&before) {
            let now = secret(cx, name).await?;
            ensure!(now["tls.crt"] != before["tls.crt"], "{name} has none");
        }
        Ok(())
    })
    .await?;
    let now = mount(cluster, "patroni", &folder.join("etcd")).await?;
    ensure!(now["password"] == before[0]["password"], "the password has changed");
    Ok(())
}

/// Waits until the lease's remaining time goes up twice. A new etcd leader extends it, too, but only once.
async fn lease_is_renewed(cluster: &Cluster<'_>, lease: i64) -> Result<()> {
    let mut client = cluster.client().await?;
    let (mut last, mut renewals) = (i64::MAX, 0);
    until("two renewals of the leader's lease", secs(30), async || {
        let left = client.lease_time_to_live(lease, None).await?.ttl();
        renewals += u32::from(left > last);
        last = left;
        ensure!(renewals >= 2, "{renewals} renewals, and {left} s left");
        Ok(())
    })
    .await
}
