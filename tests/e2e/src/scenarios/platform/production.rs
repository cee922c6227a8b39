//! The manifest and the commands of docs/getting-started/production-checklist.md.

use anyhow::{Result, ensure};
use serde_json::json;

use super::shell::{Shell, code};
use crate::bed::Bed;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{SECRET_KEY, authority, keys, run_schedule, secret};
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Main,
    "manual-production",
    "the production manifest gives a cluster with a user and backups, and a rebuild from the exported Secrets keeps the credentials",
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
    let endpoint = Bed::find()?.call(&["s3", "up"]).await?;
    let store = json!({
        "AWS_ACCESS_KEY_ID": "muster", "AWS_SECRET_ACCESS_KEY": SECRET_KEY, "AWS_ENDPOINT": endpoint,
        // The gateway's only region. The Secret takes precedence over the settings.
        "AWS_REGION": "us-east-1", "ca.crt": authority(cx).await?,
    });
    secret(cx, "store-credentials", &store).await?;
    let (_, recipient) = keys(cx).await?;
    let manifest = code(cx, PAGE, "kind: EtcdCluster")?
        .replace("BUCKET", &format!("backups/{}", cx.namespace))
        .replace("RECIPIENT", &recipient);
    let kubectl = cx.kubectl.clone();
    cx.at_end(UNPROTECT, async move { kubectl.run_line(UNPROTECT).await.map(drop) });

    apply(cx, &shell, &manifest).await?;
    shell
        .run("kubectl wait etcdcluster/etcd --for=condition=Archiving --timeout=2m")
        .await?;
    run_schedule(cx, "nightly", "now").await?;
    let before = shell.run_quietly(CREDENTIALS).await?;
    shell.run(&code(cx, PAGE, "kubectl get secrets")?).await?;

    cx.kubectl.run_line(UNPROTECT).await?;
    let delete = "kubectl delete etcdbackupschedule/nightly etcdcluster/etcd
        kubectl delete pvc,configmap,secret --selector etcd.etcd.io/cluster=etcd";
    shell.run(delete).await?;
    cx.watch.given_up("etcd");
    shell.run(&code(cx, PAGE, "kubectl create -f")?).await?;
    apply(cx, &shell, &manifest).await?;
    let after = shell.run_quietly(CREDENTIALS).await?;
    ensure!(after == before, "the rebuilt cluster has other credentials");
    Ok(())
}

/// Applies the manifest, which must raise no warning, and waits for the cluster and its user.
async fn apply(cx: &Ctx, shell: &Shell<'_>, manifest: &str) -> Result<()> {
    shell
        .run(&format!(
            "kubectl apply --warnings-as-errors -f - <<'EOF'\n{manifest}EOF"
        ))
        .await?;
    cx.cluster("etcd").converged(3, secs(180)).await?;
    let user = "kubectl wait etcdcluster/etcd --for=jsonpath='{.status.users[0].ready}'=true --timeout=3m";
    shell.run(user).await.map(drop)
}
