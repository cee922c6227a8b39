//! Who can read a backup, and who can give a cluster its data.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;
use tokio::process::Command;

use crate::ctx::Ctx;
use crate::scenario::{Scenario, scenario};
use crate::scenarios::shared::users::{self, auth_settled};
use crate::scenarios::shared::volumes::folder_of;
use crate::scenarios::shared::{backups, steps, tls};
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "backup-private", "other users cannot read a backup on a PVC, and a restore can", private_files),
    scenario!(Hard, "restore-uploaders", "a restore that waits with TLS and a password refuses a certificate without rights, and takes the data from its Job", uploaders),
];

async fn private_files(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo");
    demo.create(1).await?;
    demo.put_data("before").await?;
    steps::back_up(&demo, "once").await?;
    let mut find = Command::new("find");
    find.arg(folder_of(cx, "backups").await?);
    let output = find.args(["-type", "f", "-printf", "%m %P\n"]).output().await?;
    let files = String::from_utf8(output.stdout)?;
    let is_private = |line: &str| line.starts_with("640 ") || line.starts_with("660 ");
    ensure!(!files.is_empty() && files.lines().all(is_private), "{files}");

    steps::discard(&demo).await?;
    steps::apply_restore(&demo, 1, &steps::latest_of(&demo)).await?;
    steps::ready(&demo, 1).await?;
    demo.check_data("before").await
}

async fn uploaders(cx: &Ctx) -> Result<()> {
    let demo = cx.cluster("demo").with_tls();
    let mut manifest = users::manifest(&demo, 1, &[]);
    cx.kubectl.apply(&manifest).await?;
    steps::ready(&demo, 1).await?;
    auth_settled(&demo, true).await?;
    demo.put_data("before").await?;
    // The CA has signed it, and its name is no user's. A declared user's certificate would already fail the handshake.
    let nobody = tls::secret(cx, "demo-server-tls").await?;
    steps::back_up(&demo, "once").await?;
    steps::discard(&demo).await?;

    cx.step("the restore's Job waits for its Secret");
    let mut restore = steps::latest_of(&demo);
    restore["store"]["secretName"] = "later".into();
    manifest["spec"]["bootstrap"] = json!({ "restore": restore });
    cx.kubectl.apply(&manifest).await?;
    let answer = until("the upload port to respond", secs(90), async || {
        let ip = demo.pod(0).await?.ip.context("no address")?;
        match tls::ask(cx, &nobody["ca.crt"], Some(&nobody), &ip, 2386, "/snapshot").await {
            Err(refusal) if refusal.to_string().starts_with("HTTP ") => Ok(refusal.to_string()),
            answer => answer,
        }
    })
    .await?;
    ensure!(answer.starts_with("HTTP 401"), "it was told: {answer}");

    backups::secret(cx, "later", &json!({})).await?;
    steps::ready(&demo, 1).await?;
    demo.check_data("before").await
}
