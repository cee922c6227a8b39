//! Certificates are renewed while the spec has a mistake.

use anyhow::{Result, ensure};
use serde_json::json;
use tokio::time::{Instant, sleep_until};

use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::platform::chart_certificates::renew;
use crate::scenarios::shared::application::Application;
use crate::scenarios::shared::steps::{patch, ready, reason};
use crate::scenarios::shared::tls::{self, secret};
use crate::scenarios::shared::users;
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "tls-invalid-spec", "with a mistyped flag in the spec, a user still reads its data after the first certificates have expired", own_ca).within(900),
    scenario!(Hard, "cert-manager-invalid-spec", "with that mistake, cert-manager's renewals still reach the pods and the clients", cert_manager).needs(&[Tool::CertManager]),
];

const MISTYPED: &str = "--snapshot-cuont=5000";

async fn own_ca(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    let mut manifest = users::manifest(&demo, 1, &[users::user("shop", "Certificate")]);
    manifest["spec"]["tls"] = json!({ "mode": "Auto", "certificateDuration": "10m" });
    cx.kubectl.apply(&manifest).await?;
    users::in_force(&demo, 1, 120).await?;
    let expiry = Instant::now() + secs(605);
    let before = Application::of(&demo, "demo-user-shop").await?;
    before.put("/shop/before").await?;
    patch(&demo, &json!({ "etcdOptions": [MISTYPED] })).await?;
    reason(&demo, "Stalled", "InvalidSpec", 30).await?;
    sleep_until(expiry).await;
    let reloaded = Application::of(&demo, "demo-user-shop").await?;
    ensure!(reloaded.finds("/shop/before").await?, "the key is lost");
    ensure!(
        before.get("/shop/before").await.is_err(),
        "the first certificate has not expired"
    );

    let certificate = secret(cx, "demo-server-tls").await?;
    patch(&demo, &json!({ "etcdOptions": null })).await?;
    ready(&demo, 1).await?;
    ensure!(
        secret(cx, "demo-server-tls").await? == certificate,
        "the corrected spec wants another certificate"
    );
    Ok(())
}

async fn cert_manager(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    tls::issuer(cx).await?;
    let demo = cx.cluster("demo").with_tls();
    let mut manifest = demo.manifest(1);
    manifest["spec"]["tls"] =
        json!({ "mode": "CertManager", "issuerRef": { "name": "ca" }, "certificateDuration": "24h" });
    cx.kubectl.apply(&manifest).await?;
    demo.converged(1, secs(120)).await?;
    demo.put_data("before").await?;
    // The pause keeps the operator from taking the renewals while the spec is valid.
    patch(&demo, &json!({ "paused": true })).await?;
    let holders = ["server", "peer", "agent", "client"];
    for holder in holders {
        renew(cx, &[&format!("demo-{holder}-issued")]).await?;
    }
    patch(&demo, &json!({ "paused": false, "etcdOptions": [MISTYPED] })).await?;
    reason(&demo, "Stalled", "InvalidSpec", 30).await?;
    until("the copies", secs(30), async || {
        for holder in holders {
            let copy = secret(cx, &format!("demo-{holder}-tls")).await?;
            let issued = secret(cx, &format!("demo-{holder}-issued")).await?;
            ensure!(
                copy["tls.crt"] == issued["tls.crt"],
                "the {holder} certificate is the old one"
            );
        }
        Ok(())
    })
    .await?;
    tls::reads_data(&demo, &secret(cx, "demo-client-tls").await?).await
}
