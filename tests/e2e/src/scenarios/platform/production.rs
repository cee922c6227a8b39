//! The manifest of docs/getting-started/production-checklist.md, and its rebuild by the steps in its export.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::rebuild::{PAGE as REBUILD, replace_namespace};
use super::shell::{Shell, code};
use crate::bed::Bed;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::application::Application;
use crate::scenarios::shared::backups::{SECRET_KEY, authority, keys, run_schedule, secret};
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "manual-production",
    "the production manifest gives a cluster with a user and backups, and after its rebuild a client from before reads the data from before",
    production
)
.within(600)
.needs(&[Tool::Versitygw])];

const PAGE: &str = "getting-started/production-checklist.md";
const UNPROTECT: &str = r#"patch etcdcluster etcd --type merge -p {"spec":{"deletionProtection":false}}"#;
/// Prints a checksum of the CA, root's password and the user's certificate.
const CREDENTIALS: &str =
    "kubectl get secret etcd-ca etcd-etcd-root etcd-user-shop -o jsonpath='{.items[*].data}' | cksum";

async fn production(cx: &Ctx) -> Result<()> {
    let shell = Shell::new(cx, &[]).await?;
    store_credentials(cx).await?;
    let (identity, recipient) = keys(cx).await?;
    let bucket = format!("backups/{:x}", rand::random::<u64>());
    let manifest = code(cx, PAGE, "kind: EtcdCluster")?
        .replace("BUCKET", &bucket)
        .replace("RECIPIENT", &recipient);
    let kubectl = cx.kubectl.clone();
    cx.at_end(UNPROTECT, async move { kubectl.run_line(UNPROTECT).await.map(drop) });

    apply(cx, &shell, &manifest).await?;
    shell
        .run("kubectl wait etcdcluster/etcd --for=condition=Archiving --timeout=2m")
        .await?;
    let client = Application::of(&cx.cluster("etcd"), "etcd-user-shop").await?;
    client.put("/shop/saved").await?;
    run_schedule(cx, "nightly", "now").await?;
    client.put("/shop/later").await?;
    let before = shell.run_quietly(CREDENTIALS).await?;
    shell.run(&code(cx, REBUILD, "kubectl muster export")?).await?;

    cx.kubectl.run_line(UNPROTECT).await?;
    replace_namespace(cx).await?;

    let steps = shell.run("sed -n 's/^#   //p' etcd-export.yaml").await?;
    let (create, clean_up) = steps.trim().rsplit_once('\n').context("the export has too few steps")?;
    shell.run_quietly(&format!("echo {identity} >identity.txt")).await?;
    shell.run(create).await?;
    is_ready(cx, &shell).await?;
    shell.run(&format!("NAMESPACE={}\n{clean_up}", cx.namespace)).await?;
    let after = shell.run_quietly(CREDENTIALS).await?;
    ensure!(after == before, "the rebuilt cluster has other credentials");
    for key in ["/shop/saved", "/shop/later"] {
        ensure!(client.finds(key).await?, "{key} is lost");
    }
    Ok(())
}

/// Creates the Secret `store-credentials` for the test cluster's S3 gateway.
pub(super) async fn store_credentials(cx: &Ctx) -> Result<()> {
    let endpoint = Bed::find()?.call(&["s3", "up"]).await?;
    let store = json!({
        "AWS_ACCESS_KEY_ID": "muster", "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "AWS_ENDPOINT": endpoint,
        // The gateway's only region. The Secret takes precedence over the settings.
        "AWS_REGION": "us-east-1", "ca.crt": authority(cx).await?,
    });
    secret(cx, "store-credentials", &store).await
}

/// Applies the manifest, which must raise no warning, and waits for the cluster and its user.
async fn apply(cx: &Ctx, shell: &Shell<'_>, manifest: &str) -> Result<()> {
    shell
        .run(&format!(
            "kubectl apply --warnings-as-errors -f - <<'EOF'\n{manifest}EOF"
        ))
        .await?;
    is_ready(cx, shell).await
}

async fn is_ready(cx: &Ctx, shell: &Shell<'_>) -> Result<()> {
    cx.cluster("etcd").converged(3, secs(180)).await?;
    let user = "kubectl wait etcdcluster/etcd --for=jsonpath='{.status.users[0].ready}'=true --timeout=3m";
    shell.run(user).await.map(drop)
}
