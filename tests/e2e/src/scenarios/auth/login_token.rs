//! A login token is accepted by every member, including one that was replaced after the login.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::net::TcpStream;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::tls::{post, secret};
use crate::scenarios::shared::users::auth_settled;
use crate::scenarios::shared::volumes::lose_volume;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "login-token",
    "one login token works at the JSON gateway of every member, and of one that was replaced",
    login_token
)];

async fn login_token(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = json!({ "enabled": true });
    // The gateway refuses a certificate with a common name, and Muster issues one without for a user with a password.
    let permissions = json!([{ "prefix": "/shop/", "access": "ReadWrite" }]);
    manifest["spec"]["users"] = json!([{ "name": "shop", "authentication": "Password", "permissions": permissions }]);
    cx.step("kubectl apply demo with the user shop");
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    auth_settled(&cluster, true).await?;
    until("the user to be ready", secs(60), async || {
        let object = cluster.object().await?.context("no EtcdCluster")?;
        let status = &object["status"];
        ensure!(
            status["users"][0]["ready"] == true,
            "{} {}",
            status["users"],
            status["auth"]
        );
        Ok(())
    })
    .await?;

    cx.step("log in at demo-0");
    let files = secret(cx, "demo-user-shop").await?;
    let password = std::str::from_utf8(files.get("password").context("no password")?)?;
    let login = json!({ "name": "shop", "password": password });
    let answer = post_to(&cluster, 0, "/v3/auth/authenticate", None, &login).await?;
    let token = answer["token"].as_str().context("no token")?;
    // In a cluster this young, a new member would learn etcd's default tokens, too, from the log.
    ensure!(token.split('.').count() == 3, "the token is not a JWT");
    writes_at_every_member(&cluster, token).await?;

    lose_volume(&cluster, 0).await?;
    cluster.converged(3, secs(180)).await?;
    writes_at_every_member(&cluster, token).await
}

async fn writes_at_every_member(cluster: &Cluster<'_>, token: &str) -> Result<()> {
    // "/shop/a" and "1", in base64.
    let put = json!({ "key": "L3Nob3AvYQ==", "value": "MQ==" });
    for seat in 0..3 {
        cluster.cx.step(format!("put with the token at demo-{seat}"));
        post_to(cluster, seat, "/v3/kv/put", Some(token), &put).await?;
    }
    Ok(())
}

/// Sends a request to one member's gateway, with the user's certificate.
async fn post_to(cluster: &Cluster<'_>, seat: u32, path: &str, token: Option<&str>, body: &Value) -> Result<Value> {
    let files = secret(cluster.cx, "demo-user-shop").await?;
    let host = format!("demo.{}.svc", cluster.cx.namespace);
    let stream = TcpStream::connect(cluster.address(seat).await?).await?;
    let answer = tokio::time::timeout(secs(15), post(stream, &files, &host, path, token, body));
    answer.await.context("no answer")?
}
