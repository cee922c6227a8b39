//! Scaling and replacement work with etcd's authentication enabled, and deleted users and passwords are restored.

use anyhow::{Context as _, Result, ensure};
use etcd_client::{Certificate, Client, ConnectOptions, Identity, TlsOptions};
use serde_json::{Value, json};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::backups;
use crate::scenarios::shared::steps::{has_event, patch};
use crate::scenarios::shared::tls::secret;
use crate::scenarios::shared::users::auth_settled;
use crate::scenarios::shared::volumes::lose_volume;
use crate::wait::{secs, until, until_every};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "authentication",
        "3→5→3 with authentication; deleted users, passwords, volumes and pods return; it is disabled, and enabled with etcdctl",
        authentication
    )
    .every_version()
    .within(1_800),
    scenario!(
        Hard,
        "authentication-upgrade",
        "etcd 3.5 becomes 3.6 with authentication on, under writes, and 3→5 in the middle",
        upgrade
    ),
    scenario!(Hard, "authentication-first", "a new cluster waits for a usable root password, and starts with authentication enabled", from_the_start).every_version(),
];

/// A client with a certificate that names no user.
struct Nobody<'a> {
    cx: &'a Ctx,
    cluster: &'a Cluster<'a>,
}

impl Nobody<'_> {
    /// Writes a key, as a user with a password or anonymously.
    async fn write(&self, user: Option<(&str, &str)>) -> Result<()> {
        let files = secret(self.cx, "demo-server-tls").await?;
        let file = |name: &str| files[name].clone();
        let tls = TlsOptions::new()
            .domain_name(format!("demo.{}.svc", self.cx.namespace))
            .ca_certificate(Certificate::from_pem(file("ca.crt")))
            .identity(Identity::from_pem(file("tls.crt"), file("tls.key")));
        let mut options = ConnectOptions::new().with_connect_timeout(secs(2)).with_tls(tls);
        if let Some((name, password)) = user {
            options = options.with_user(name, password);
        }
        let address = format!("https://{}", self.cluster.address(0).await?);
        let work = async {
            let mut client = Client::connect([address], Some(options)).await?;
            client.put("who", "me", None).await
        };
        tokio::time::timeout(secs(5), work).await.context("no answer")??;
        Ok(())
    }
}

async fn from_the_start(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    backups::secret(cx, "root", &json!({ "key": "x".repeat(88) })).await?;
    let mut manifest = cluster.manifest(2);
    manifest["spec"]["auth"] = json!({ "enabled": true, "rootPasswordFrom": { "name": "root", "key": "key" } });
    cx.kubectl.apply(&manifest).await?;
    cx.note(
        cluster
            .says("Degraded", "does not start without a usable root password", secs(60))
            .await?,
    );
    has_event(cx, "AuthenticationUnsettled").await?;
    backups::secret(cx, "root", &json!({ "key": "usable" })).await?;
    // A change to a pod makes the kubelet update its Secrets at once.
    cx.kubectl.run_line("annotate pods --all e2e/sync=now").await?;
    cluster.converged(2, secs(180)).await?;
    auth_settled(&cluster, true).await?;
    let nobody = Nobody { cx, cluster: &cluster };
    nobody.write(None).await.err().context("a stranger may write")?;
    nobody.write(Some(("root", "usable"))).await?;
    let log = cx.kubectl.run_line("logs demo-0 -c etcd").await?;
    ensure!(
        !log.contains("enabled authentication"),
        "etcd served before authentication was enabled"
    );
    Ok(())
}

async fn authentication(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let nobody = Nobody { cx, cluster: &cluster };
    cx.step("kubectl create secret demo-etcd-root, and apply demo with auth.enabled");
    let brought = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "demo-etcd-root" },
        // With a trailing newline, as from a file.
        "stringData": { "password": "brought-along\n" },
    });
    cx.kubectl.apply(&brought).await?;
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    auth_settled(&cluster, true).await?;
    let refusal = nobody.write(None).await.err().context("a stranger may write")?;
    ensure!(format!("{refusal:#}").contains("permission denied"), "{refusal:#}");
    let first = "brought-along";
    nobody.write(Some(("root", first))).await?;

    let writer = Writer::start(&cluster).await?;
    for size in [5, 3] {
        cluster.scale(size, By::Scale).await?;
    }
    cx.step("kubectl delete pod demo-1");
    cx.kubectl.run_line("delete pod demo-1").await?;
    cluster.converged(3, secs(120)).await?;

    let users = etcdctl(cx, "user list").await?;
    let agents = users
        .lines()
        .find(|user| *user != "root")
        .context("only root")?
        .to_owned();
    etcdctl(cx, &format!("user delete {agents}")).await?;
    cluster.scale(5, By::Scale).await?;

    cx.step("kubectl delete secret demo-etcd-root");
    cx.kubectl.run_line("delete secret demo-etcd-root").await?;
    until_every("another password that etcd knows", secs(700), secs(2), async || {
        let next = password(cx).await?;
        ensure!(next != first, "it is still the old one");
        nobody.write(Some(("root", &next))).await
    })
    .await?;
    auth_settled(&cluster, true).await?;
    cluster.scale(3, By::Scale).await?;
    lose_volume(&cluster, 1).await?;
    cluster.converged(3, secs(180)).await?;
    let report = writer.finish(&cluster).await?;
    ensure!(report.longest_gap < secs(5), "{report:?}");
    cx.step("kubectl delete pod --all --grace-period=15, which is too short to take turns");
    cx.kubectl.run_line("delete pod --all --grace-period=15").await?;
    cluster.converged(3, secs(180)).await?;
    auth_settled(&cluster, true).await?;
    by_hand(&nobody, &agents).await
}

async fn upgrade(cx: &Ctx) -> Result<()> {
    let version = |name: &str| cx.world.versions.number(name);
    let (earlier, later) = (version("newest-3.5")?, version("newest-3.6")?);
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    manifest["spec"]["version"] = json!(earlier);
    cx.step(format!("kubectl apply demo with etcd {earlier} and auth.enabled"));
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    auth_settled(&cluster, true).await?;
    let writer = Writer::start(&cluster).await?;
    manifest["spec"]["version"] = json!(later);
    cx.step(format!("kubectl apply demo with etcd {later}"));
    cx.kubectl.apply(&manifest).await?;
    runs(&cluster, 1, &later).await?;
    cluster.ask_size(5, By::Scale).await?;
    runs(&cluster, 5, &later).await?;
    cluster.converged(5, secs(120)).await?;
    auth_settled(&cluster, true).await?;
    let report = writer.finish(&cluster).await?;
    ensure!(report.longest_gap < secs(5), "{report:?}");
    Ok(())
}

/// Waits until at least this many members run a version.
async fn runs(cluster: &Cluster<'_>, members: usize, version: &str) -> Result<()> {
    until_every(
        &format!("{members} members to run {version}"),
        secs(180),
        secs(1),
        async || {
            let object = cluster.object().await?.context("no EtcdCluster")?;
            let seats = object["status"]["seats"].as_array().cloned().unwrap_or_default();
            let runs: Vec<_> = seats.iter().map(|seat| &seat["version"]).collect();
            let there = runs.iter().filter(|runs| **runs == version).count();
            ensure!(there >= members, "they run {runs:?}");
            Ok(())
        },
    )
    .await
}

/// Disables, enables and disables authentication in the spec, and then enables it with etcdctl.
async fn by_hand(nobody: &Nobody<'_>, agents: &str) -> Result<()> {
    let Nobody { cx, cluster } = *nobody;
    set_auth(cx, &json!({ "enabled": false })).await?;
    auth_settled(cluster, false).await?;
    nobody.write(None).await?;
    set_auth(cx, &json!({ "enabled": true })).await?;
    auth_settled(cluster, true).await?;
    set_auth(cx, &json!({ "enabled": false })).await?;
    auth_settled(cluster, false).await?;

    set_auth(cx, &Value::Null).await?;
    until("the agents to leave it alone", secs(30), async || {
        let set = cluster.stateful_set().await?.context("no StatefulSet")?;
        let wish = set.metadata.annotations.unwrap_or_default().remove("etcd.etcd.io/auth");
        ensure!(wish.as_deref() == Some("tell"), "{wish:?}");
        Ok(())
    })
    .await?;
    // The commands of the manual.
    etcdctl(cx, &format!("user delete {agents}")).await?;
    etcdctl(cx, &format!("user add {agents} --no-password")).await?;
    etcdctl(cx, &format!("user grant-role {agents} root")).await?;
    etcdctl(cx, "auth enable").await?;
    for size in [1, 3] {
        cluster.scale(size, By::Scale).await?;
    }
    ensure!(
        nobody.write(None).await.is_err(),
        "authentication by hand was taken back"
    );
    etcdctl(cx, &format!("user delete {agents}")).await?;
    until(
        "the cluster to say that its agents are locked out",
        secs(150),
        async || {
            let object = cluster.object().await?.context("no EtcdCluster")?;
            let status = &object["status"];
            ensure!(status["reason"] == "AuthenticationUnsettled", "{status}");
            Ok(())
        },
    )
    .await?;
    // The Secret still has root's password.
    set_auth(cx, &json!({ "enabled": true })).await?;
    auth_settled(cluster, true).await?;
    cluster.scale(1, By::Scale).await?;
    Ok(())
}

async fn etcdctl(cx: &Ctx, line: &str) -> Result<String> {
    cx.step(format!("etcdctl {line}"));
    let line = format!("exec demo-0 -c etcd -- etcdctl {line}");
    cx.kubectl.run_line(&line).await
}

async fn set_auth(cx: &Ctx, auth: &Value) -> Result<()> {
    patch(&cx.cluster("demo"), &json!({ "auth": auth })).await
}

async fn password(cx: &Ctx) -> Result<String> {
    let files = secret(cx, "demo-etcd-root").await?;
    let password = files.get("password").context("no password")?;
    Ok(String::from_utf8(password.clone())?)
}
