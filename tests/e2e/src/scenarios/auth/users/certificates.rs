//! The certificates of users: renewal, CA rotation, and cert-manager.

use anyhow::{Result, ensure};
use muster_api::Names;
use muster_api::crd::users::issued_name;
use serde_json::json;

use super::gone;
use crate::bed::Bed;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenarios::shared::application::{Application, refused};
use crate::scenarios::shared::tls::issuer;
use crate::scenarios::shared::users::{DENIED, IN_FORCE, in_force, manifest, user};
use crate::wait::{secs, until_every};

pub(super) async fn rotation(cx: &Ctx) -> Result<()> {
    futures::try_join!(rotated(cx), renewed(cx)).map(drop)
}

/// Waits until the Secret of the user `shop` passes `check`, and returns its application.
async fn changed<'a>(
    cluster: &Cluster<'a>,
    what: &str,
    seconds: u64,
    check: impl Fn(&Application<'_>) -> Result<bool>,
) -> Result<Application<'a>> {
    let name = format!("{}-user-shop", cluster.name());
    let found = until_every(what, secs(seconds), secs(1), async || {
        let now = Application::of(cluster, &name).await?;
        ensure!(check(&now)?, "not yet");
        Ok(now)
    });
    let found = found.await?;
    cluster.cx.step(format!("{name}: {what}"));
    Ok(found)
}

/// Waits until a write succeeds. A single member is down while its pod is replaced.
async fn works(application: &Application<'_>) -> Result<()> {
    until_every("a write", secs(IN_FORCE), secs(1), async || {
        application.put("/shop/a").await
    })
    .await
}

async fn rotated(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut shop = user("shop", "Certificate");
    shop["certificateDuration"] = json!("365d");
    let mut manifest = manifest(&cluster, 1, &[shop]);
    // Each step of the rotation takes a third of this.
    manifest["spec"]["tls"] = json!({ "certificateDuration": "10m" });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(1, secs(120)).await?;
    in_force(&cluster, 1, IN_FORCE).await?;
    let first = Application::of(&cluster, "demo-user-shop").await?;
    let authorities = |now: &Application<'_>| anyhow::Ok(now.text("ca.crt")?.matches("BEGIN").count());
    let is_reissued = |now: &Application<'_>| anyhow::Ok(now.text("tls.crt")? != first.text("tls.crt")?);

    let line = "annotate etcdcluster demo etcd.etcd.io/renew-ca=today";
    cx.kubectl.run_line(line).await?;
    let trusting = changed(&cluster, "both CAs", 30, |now| Ok(authorities(now)? == 2)).await?;
    ensure!(!is_reissued(&trusting)?, "reissued before the pods trust the new CA");
    works(&first).await?;
    let signed = changed(&cluster, "a certificate from the new CA", 300, is_reissued).await?;
    ensure!(authorities(&signed)? == 2, "the old CA was dropped too early");
    signed.put("/shop/a").await?;
    trusting.put("/shop/a").await?;
    let last = changed(&cluster, "only the new CA", 300, |now| Ok(authorities(now)? == 1)).await?;
    ensure!(last.text("ca.crt")? != first.text("ca.crt")?, "it is the old CA");
    until_every("the old certificate to be rejected", secs(120), secs(1), async || {
        last.put("/shop/a").await?;
        ensure!(trusting.put("/shop/a").await.is_err(), "it is accepted");
        last.put("/shop/a").await
    })
    .await?;
    signed.put("/shop/a").await?;
    in_force(&cluster, 1, IN_FORCE).await
}

/// Only a timer makes the operator read this Secret.
async fn renewed(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("other").with_tls();
    let mut shop = user("shop", "Password");
    shop["certificateDuration"] = json!("10m");
    cx.kubectl.apply(&manifest(&cluster, 1, &[shop])).await?;
    cluster.converged(1, secs(120)).await?;
    in_force(&cluster, 1, IN_FORCE).await?;
    let patch = r#"{"stringData":{"password":"chosen"}}"#;
    cx.kubectl
        .run(&["patch", "secret", "other-user-shop", "-p", patch])
        .await?;
    let first = Application::of(&cluster, "other-user-shop").await?;
    works(&first).await?;
    let is_renewed = |now: &Application<'_>| Ok(now.text("tls.crt")? != first.text("tls.crt")?);
    let renewed = changed(&cluster, "a renewed certificate", 420, is_renewed).await?;
    ensure!(renewed.text("password")? == "chosen", "the password has changed");
    renewed.put_as_json("/shop/a").await?;
    first.put("/shop/a").await
}

pub(super) async fn cert_manager(cx: &Ctx) -> Result<()> {
    Bed::find()?.call(&["cert-manager", "up"]).await?;
    issuer(cx).await?;
    let cluster = cx.cluster("demo").with_tls();
    let apply = async |users: &[_]| {
        let mut manifest = manifest(&cluster, 1, users);
        manifest["spec"]["tls"] = json!({ "mode": "CertManager", "issuerRef": { "name": "ca" } });
        cx.kubectl.apply(&manifest).await?;
        cluster.converged(1, secs(180)).await?;
        in_force(&cluster, users.len(), IN_FORCE).await
    };
    let mut shop = user("shop", "Password");
    apply(&[shop.clone(), user("bank", "Certificate")]).await?;
    let (first, bank) = (
        Application::of(&cluster, "demo-user-shop").await?,
        Application::of(&cluster, "demo-user-bank").await?,
    );
    first.put_as_json("/shop/a").await?;
    bank.put("/bank/a").await?;
    refused(bank.get("/shop/a").await, DENIED)?;
    first.is_no_member().await?;
    bank.is_no_member().await?;

    cx.step("kubectl apply with another certificateDuration, and without one user");
    shop["certificateDuration"] = json!("365d");
    apply(&[shop]).await?;
    let is_reissued = |now: &Application<'_>| Ok(now.text("tls.crt")? != first.text("tls.crt")?);
    let reissued = changed(&cluster, "another certificate", IN_FORCE, is_reissued).await?;
    reissued.put("/shop/a").await?;
    refused(bank.put("/bank/a").await, DENIED)?;
    let issued = issued_name(&Names::new("demo"), "bank");
    gone(cx, &format!("certificates.cert-manager.io/{issued}")).await?;
    gone(cx, &format!("secret/{issued}")).await?;
    gone(cx, "secret/demo-user-bank").await
}
