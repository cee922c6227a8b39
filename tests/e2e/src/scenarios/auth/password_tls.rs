//! TLS for clients that have only the CA and a password, and the ways into it.

use anyhow::{Context as _, Result, ensure};
use muster_test_support::http;
use rustls::pki_types::ServerName;
use serde_json::{Value, json};
use tokio::net::TcpStream;

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::stranger::stays_locked_out;
use crate::scenarios::shared::users::{self, auth_settled, in_force};
use crate::scenarios::shared::volumes::{delete_volumes, lose_volume};
use crate::scenarios::shared::{backups, rollback, steps, tls};
use crate::wait::{secs, until};
use crate::writer::Writer;

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Main, "password-tls", "clients with only the CA and a password: etcdctl and the gateway, 3→4→3, a lost volume, a new password, and the plugin", life).every_version().within(900),
    scenario!(Hard, "password-tls-backups", "such a cluster is backed up, archived, rolled back, recovered and restored, and is never open", disasters).within(1_200),
    scenario!(Hard, "password-tls-switch", "a cluster with mutual TLS stops demanding certificates under writes, and demands them again", switch).within(900),
    scenario!(Hard, "password-tls-open-data", "over volumes without authentication, etcd demands certificates until that is enabled", open_data).within(600),
    scenario!(Hard, "password-without-tls", "a cluster with mutual TLS and authentication goes to plain text, keeps its password, and is backed up", to_plain_text).within(600),
    scenario!(Hard, "restore-closed", "a snapshot without authentication that is restored with spec.auth never serves without a login", restore_closed),
];

/// It is as long as a generated one, which makes logins as cheap.
const PASSWORD: &str = "the-first-password-of-root-in-this-cluster";
const SECOND: &str = "the-second-password-of-root-in-this-cluster";
const WAIT: &str = "wait etcdcluster demo --for condition=Ready --timeout 6m";

fn cluster(cx: &Ctx) -> Cluster<'_> {
    cx.cluster("demo").without_certificate().with_password(PASSWORD)
}

fn manifest(cluster: &Cluster<'_>, size: u32) -> Value {
    users::manifest(cluster, size, &[users::user("shop", "Password")])
}

async fn set_password(cx: &Ctx, password: &str) -> Result<()> {
    backups::secret(cx, "demo-etcd-root", &json!({ "password": password })).await
}

async fn create(cluster: &Cluster<'_>) -> Result<()> {
    set_password(cluster.cx, PASSWORD).await?;
    cluster.cx.kubectl.apply(&manifest(cluster, 3)).await?;
    steps::ready(cluster, 3).await?;
    in_force(cluster, 1, users::IN_FORCE).await?;
    // The new user has invalidated the tokens of this program's connections.
    until("a new login", secs(10), async || cluster.put_data("before").await).await
}

async fn life(cx: &Ctx) -> Result<()> {
    let demo = cluster(cx);
    stays_locked_out(&demo, async {
        create(&demo).await?;
        user_has_access(&demo).await?;
        let writer = Writer::start(&demo).await?;
        for size in [4, 3] {
            demo.scale(size, By::Scale).await?;
        }
        lose_volume(&demo, 1).await?;
        steps::ready(&demo, 3).await?;
        writer.finish(&demo).await
    })
    .await?;
    let plugin = Plugin::new(cx)?;
    for (line, words) in [
        ("etcdctl demo -- get data/before/0", "before-0"),
        ("snapshot demo saved.db", "hash verified"),
        ("usage demo", "data/"),
    ] {
        let output = plugin.tell(line).await?;
        ensure!(output.contains(words), "{output}");
    }

    cx.step("a new root password, which one pod sees first");
    set_password(cx, SECOND).await?;
    cx.kubectl.run_line("annotate pod demo-0 e2e/sync=now").await?;
    let demo = demo.with_password(SECOND);
    until("the new password", secs(150), async || demo.client().await.map(drop)).await?;
    demo.scale(2, By::Scale).await?;
    auth_settled(&demo, true).await?;
    until("a new login", secs(10), async || demo.check_data("before").await).await
}

/// The declared user writes with etcd's Go client and through the JSON gateway, without a certificate.
async fn user_has_access(demo: &Cluster<'_>) -> Result<()> {
    let files = tls::secret(demo.cx, "demo-user-shop").await?;
    let password = std::str::from_utf8(&files["password"])?;
    let etcdctl = format!("exec demo-0 -c etcd -- etcdctl --user shop:{password} --dial-timeout 10s");
    demo.cx.kubectl.run_line(&format!("{etcdctl} put /shop/a 1")).await?;
    let outside = demo.cx.kubectl.run_line(&format!("{etcdctl} get data/before/0")).await;
    ensure!(format!("{outside:?}").contains(users::DENIED), "{outside:?}");

    let post = async |path: &str, token: Option<&str>, body: Value| {
        let stream = TcpStream::connect(demo.address(1).await?).await?;
        let connector = tls::connector(&files["ca.crt"], None)?;
        let stream = connector.connect(ServerName::try_from("demo")?, stream).await?;
        let answer = http::gateway(stream, path, token, &body).await?.ok()?;
        anyhow::Ok(serde_json::from_str::<Value>(&answer)?)
    };
    let login = post(
        "/v3/auth/authenticate",
        None,
        json!({ "name": "shop", "password": password }),
    )
    .await?;
    // "/shop/a" in base64.
    let read = json!({ "key": "L3Nob3AvYQ==" });
    let found = post("/v3/kv/range", login["token"].as_str(), read.clone()).await?;
    ensure!(found["count"] == "1", "{found}");
    ensure!(
        post("/v3/kv/range", None, read).await.is_err(),
        "the gateway needs no login"
    );
    Ok(())
}

async fn disasters(cx: &Ctx) -> Result<()> {
    let demo = cluster(cx);
    create(&demo).await?;
    stays_locked_out(&demo, async {
        backups::back_up(cx).await?;
        let archive = Archive::apply(&demo, secs(1)).await?;
        let id = steps::status(&demo).await?["clusterID"].take();
        let id = id.as_str().context("no cluster ID")?;
        archive.reaches(id, steps::revision(&demo).await?).await?;
        demo.put_data("archived").await?;
        let revision = steps::revision(&demo).await?;
        archive.reaches(id, revision).await?;
        demo.client().await?.delete("data/archived/0", None).await?;

        cx.watch.replaced(demo.name());
        let order = rollback::order(&demo, &format!("to={revision}")).await?;
        rollback::phase(&demo, &order, &["Completed"]).await?;
        steps::ready(&demo, 3).await?;
        demo.check_data("archived").await?;

        delete_volumes(&demo, &[0, 1]).await?;
        steps::awaits_recovery(&demo, 2).await?;
        cx.watch.replaced(demo.name());
        Plugin::new(cx)?.tell("recover demo --yes").await?;
        steps::ready(&demo, 3).await?;
        demo.check_data("archived").await?;

        steps::discard(&demo).await?;
        let mut restored = manifest(&demo, 1);
        restored["spec"]["bootstrap"] = json!({ "restore": steps::latest_of(&demo) });
        cx.kubectl.apply(&restored).await?;
        steps::ready(&demo, 1).await?;
        demo.check_data("before").await
    })
    .await
}

/// Sets `clientCertificates`, and waits until all pods have it.
async fn set_mode(cluster: &Cluster<'_>, mode: &str) -> Result<()> {
    tls::set_tls(cluster, &json!({ "clientCertificates": mode })).await?;
    cluster.cx.kubectl.run_line(WAIT).await.map(drop)
}

/// The number of members that complete a handshake with a client that has no certificate.
async fn members_without_demand(cluster: &Cluster<'_>) -> Result<usize> {
    let authority = tls::secret(cluster.cx, "demo-client-tls")
        .await?
        .remove("ca.crt")
        .context("no CA")?;
    let mut count = 0;
    for host in cluster.pods().await?.into_values().filter_map(|pod| pod.ip) {
        count += usize::from(
            tls::ask(cluster.cx, &authority, None, &host, 2379, "/version")
                .await
                .is_ok(),
        );
    }
    Ok(count)
}

async fn switch(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls().with_password(PASSWORD);
    set_password(cx, PASSWORD).await?;
    cx.kubectl.apply(&users::manifest(&demo, 3, &[])).await?;
    let before = demo.converged(3, secs(180)).await?;
    auth_settled(&demo, true).await?;
    until("a login", secs(10), async || demo.put_data("before").await).await?;
    stays_locked_out(&demo, async {
        let writer = Writer::start(&demo).await?;
        for (mode, expected) in [("Ignored", 3), ("Required", 0)] {
            set_mode(&demo, mode).await?;
            let count = members_without_demand(&demo).await?;
            ensure!(count == expected, "with {mode}, {count} members ask for no certificate");
        }
        writer.finish(&demo).await
    })
    .await?;
    steps::unchanged(&demo, &before).await
}

async fn open_data(cx: &Ctx) -> Result<()> {
    let open = cx.cluster("demo").with_tls();
    open.create(3).await?;
    open.put_data("before").await?;
    steps::delete(&open).await?;
    set_password(cx, PASSWORD).await?;
    let demo = cluster(cx);
    cx.kubectl.apply(&manifest(&demo, 3)).await?;
    until(
        "all members to admit a client without a certificate",
        secs(400),
        async || {
            let count = members_without_demand(&demo).await?;
            ensure!(count == 3, "{count} do");
            Ok(())
        },
    )
    .await?;
    steps::ready(&demo, 3).await?;
    let log = cx.kubectl.run_line("logs demo-0 -c etcd").await?;
    let (first_start, _) = log
        .split_once("enabled authentication")
        .context("it was never enabled")?;
    ensure!(first_start.contains("client-ca.crt"), "etcd demanded no certificate");
    demo.check_data("before").await
}

async fn to_plain_text(cx: &Ctx) -> Result<()> {
    let secure = cx.cluster("demo").with_tls().with_password(PASSWORD);
    set_password(cx, PASSWORD).await?;
    cx.kubectl.apply(&users::manifest(&secure, 1, &[])).await?;
    secure.converged(1, secs(120)).await?;
    secure.put_data("before").await?;
    let plain = cx.cluster("demo").without_tls().with_password(PASSWORD);
    stays_locked_out(&plain, async {
        for step in [
            json!({ "plaintextClients": "Accepted" }),
            json!({ "mode": "Disabled", "plaintextClients": null }),
        ] {
            tls::set_tls(&secure, &step).await?;
            cx.kubectl.run_line(WAIT).await?;
        }
        steps::back_up(&plain, "plain").await
    })
    .await?;
    until("a login in plain text", secs(10), async || {
        plain.check_data("before").await
    })
    .await
}

async fn restore_closed(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    demo.create(1).await?;
    demo.put_data("before").await?;
    steps::back_up(&demo, "open").await?;
    steps::discard(&demo).await?;
    let mut restored = users::manifest(&demo, 1, &[]);
    restored["spec"]["bootstrap"] = json!({ "restore": steps::latest_of(&demo) });
    stays_locked_out(&demo, async {
        cx.kubectl.apply(&restored).await?;
        steps::ready(&demo, 1).await?;
        auth_settled(&demo, true).await
    })
    .await?;
    let log = cx.kubectl.run_line("logs demo-0 -c etcd").await?;
    ensure!(
        !log.contains("enabled authentication"),
        "etcd served before authentication was enabled"
    );
    demo.check_data("before").await
}
