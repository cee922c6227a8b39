//! The steps of docs/guides/rebuild.md, for releases of the etcd chart and one that was handed over.

use anyhow::{Result, ensure};
use serde_json::json;

use super::production::store_credentials;
use super::shell::{Shell, after_build, code};
use crate::ctx::Ctx;
use crate::namespace;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::backups::{object, run_schedule};
use crate::scenarios::shared::long_names::longest_namespace;
use crate::scenarios::shared::tls;
use crate::wait::{secs, until};

const TOOLS: &[Tool] = &[Tool::Helm, Tool::CertManager, Tool::Versitygw];

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-rebuild", "the README's cluster is rebuilt from its export, and its client keeps its certificate", with_tls).needs(TOOLS).within(600),
    scenario!(Hard, "chart-rebuild-password", "a subchart whose password was changed in its Secret is rebuilt in a drill that saves nothing, and then in its own namespace", with_password).needs(TOOLS).within(600),
    scenario!(Hard, "handed-over-rebuild", "the same for a release with TLS and a password that was handed over; its host names stay", handed_over).needs(TOOLS).within(900),
];

pub(super) const PAGE: &str = "guides/rebuild.md";
const RECOVERY_GUIDE: &str = "guides/etcd-chart-recovery.md";
const PASSWORD: &str = "the password of the first day, long enough";
const LATER_PASSWORD: &str = "a later password that is in the Secret only";

async fn shell(cx: &Ctx) -> Result<Shell<'_>> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    Shell::new(cx, &[cx.path_from("helm.sh", &[]).await?]).await
}

fn new_bucket() -> String {
    format!("backups/{:x}", rand::random::<u64>())
}

async fn with_tls(cx: &Ctx) -> Result<()> {
    let shell = shell(cx).await?;
    shell.run(&after_build(cx, "make push")?).await?;
    let cluster = cx.cluster("etcd").with_clients("etcd-client-issued");
    cluster.put_data("before").await?;
    let client = tls::secret(cx, "etcd-client-issued").await?;
    store_credentials(cx).await?;
    let values = code(cx, RECOVERY_GUIDE, "disasterRecovery:")?.replace("BUCKET/PREFIX", &new_bucket());
    let values = values.replace("*/30 * * * *", "0 0 29 2 *");
    shell.run(&format!("cat >snapshots.yaml <<'EOF'\n{values}EOF")).await?;
    shell.run(&code(cx, RECOVERY_GUIDE, "--values snapshots.yaml")?).await?;
    run_schedule(cx, "etcd-snapshotter", "once").await?;
    let export = code(cx, PAGE, "kubectl muster export")?;
    shell.run(&export).await?;

    cx.step("an export that lacks a Secret fails, and keeps the earlier file");
    cx.kubectl.run_line("delete secret store-credentials").await?;
    shell.refusal(&export).await?;
    replace_namespace(cx).await?;
    shell.run(&code(cx, PAGE, "helm install")?).await?;
    cluster.converged(3, secs(60)).await?;
    tls::reads_data(&cluster, &client).await
}

async fn with_password(cx: &Ctx) -> Result<()> {
    let shell = shell(cx).await?;
    store_credentials(cx).await?;
    let values = json!({ "etcd": {
        "fullnameOverride": "etcd", "replicaCount": 1, "auth": { "rbac": { "create": true, "rootPassword": PASSWORD } },
        "disasterRecovery": {
            "enabled": true, "url": format!("s3://{}", new_bucket()), "existingSecret": "store-credentials",
            "cronjob": { "schedule": "0 0 29 2 *" },
        },
    } });
    let parent = "mkdir -p parent/charts && cp -rL deploy/etcd-chart parent/charts/ &&
        echo '{apiVersion: v2, name: shop, version: 1.0.0, dependencies: [{name: muster-etcd, alias: etcd, version: \"*\"}]}' >parent/Chart.yaml";
    shell.run(parent).await?;
    shell
        .run(&format!(
            "echo '{values}' | helm install etcd ./parent --values - --wait"
        ))
        .await?;
    let patch = json!({ "stringData": { "etcd-root-password": LATER_PASSWORD } });
    let change =
        format!("kubectl patch secret etcd -p '{patch}' && sleep 1 && kubectl annotate pod etcd-0 mounted=now");
    shell.run(&change).await?;
    let cluster = cx.cluster("etcd").without_tls().with_password(LATER_PASSWORD);
    until("the new password", secs(150), async || cluster.put_data("before").await).await?;
    run_schedule(cx, "etcd-snapshotter", "once").await?;
    shell.run("kubectl muster export etcd - >etcd-export.yaml").await?;
    let rebuild = code(cx, PAGE, "helm install")?.replace("deploy/etcd-chart", "./parent");

    let there = longest_namespace(cx).await?;
    let drill = format!(
        "{} --set etcd.{}",
        rebuild.trim(),
        code(cx, PAGE, "disasterRecovery.enabled=")?
    );
    in_namespace(cx, &shell, &there, &drill).await?;
    there
        .cluster("etcd")
        .without_tls()
        .with_password(LATER_PASSWORD)
        .check_data("before")
        .await?;
    saves_nothing(&there).await?;

    replace_namespace(cx).await?;
    shell.run(&rebuild).await?;
    cluster.converged(1, secs(60)).await?;
    cluster.check_data("before").await
}

async fn handed_over(cx: &Ctx) -> Result<()> {
    let shell = shell(cx).await?;
    let chart = "etcd deploy/etcd-chart --wait";
    let values = format!(
        "replicaCount=2,tls.mode=CertManager,auth.rbac.rootPassword={}",
        PASSWORD.replace(',', "\\,")
    );
    shell.run(&format!("helm install {chart} --set '{values}'")).await?;
    cx.cluster("etcd")
        .with_clients("etcd-client-issued")
        .put_data("before")
        .await?;
    let keep_client =
        r#"kubectl get secret etcd-client-issued -o json | jq '.metadata = {name: "earlier"}' >client.json"#;
    shell.run(keep_client).await?;
    shell
        .run(&format!(
            "helm upgrade {chart} --reset-then-reuse-values --set handOver=true"
        ))
        .await?;
    shell
        .run("kubectl wait etcdcluster etcd --for condition=Ready --timeout 5m && helm uninstall etcd")
        .await?;
    let cluster = cx.cluster("etcd").with_tls();
    cluster.converged(2, secs(240)).await?;
    store_credentials(cx).await?;
    let store = json!({ "url": format!("s3://{}", new_bucket()), "secretName": "store-credentials" });
    let spec = json!({ "schedule": "0 3 1 1 *", "template": { "clusterName": "etcd", "store": store } });
    cx.kubectl.apply(&object("EtcdBackupSchedule", "nightly", spec)).await?;
    shell.run("kubectl muster backup etcd").await?;
    shell.run(&code(cx, PAGE, "kubectl muster export")?).await?;

    let there = longest_namespace(cx).await?;
    in_namespace(cx, &shell, &there, &code(cx, PAGE, "--selector '!")?).await?;
    let copy = there.cluster("etcd").with_tls();
    copy.converged(2, secs(240)).await?;
    copy.check_data("before").await?;
    saves_nothing(&there).await?;

    replace_namespace(cx).await?;
    shell.run(&code(cx, PAGE, "kubectl create -f")?).await?;
    cluster.converged(2, secs(240)).await?;
    shell.run("kubectl create -f client.json").await?;
    cx.cluster("etcd").with_clients("earlier").check_data("before").await?;
    let login = format!(
        "kubectl exec etcd-0 -c etcd -- etcdctl --dial-timeout=30s --command-timeout=30s --user 'root:{PASSWORD}' member list"
    );
    let members = shell.run(&login).await?;
    ensure!(members.matches(".etcd-headless.").count() == 4, "{members}");
    Ok(())
}

/// Runs a script with the namespace of `there` as the default.
async fn in_namespace(cx: &Ctx, shell: &Shell<'_>, there: &Ctx, script: &str) -> Result<()> {
    let choose = |namespace: &str| format!("kubectl config set-context --current --namespace {namespace}");
    shell.run_quietly(&choose(&there.namespace)).await?;
    shell.run(script).await?;
    shell.run_quietly(&choose(&cx.namespace)).await.map(drop)
}

async fn saves_nothing(drill: &Ctx) -> Result<()> {
    let found = drill
        .kubectl
        .run_line("get cronjobs,etcdbackupschedules -o name")
        .await?;
    ensure!(found.is_empty(), "the drill has {found}");
    Ok(())
}

/// Replaces the scenario's namespace, with its cluster `etcd`, by an empty one.
pub(super) async fn replace_namespace(cx: &Ctx) -> Result<()> {
    cx.kubectl.run_line("delete jobs --all").await?;
    namespace::remove(cx).await?;
    cx.watch.given_up("etcd");
    namespace::create(cx).await
}
