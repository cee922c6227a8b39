//! The guides' steps from an install to a restore in a new namespace of the same name.

use anyhow::{Context as _, Result, ensure};

use super::first_install::{PASSWORD_GUIDE, READ_PASSWORD, shell};
use super::outages::store;
use crate::ctx::Ctx;
use crate::helm::first_offer;
use crate::namespace;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::platform::shell::{Shell, after_build, code};
use crate::scenarios::shared::backups::run_schedule;
use crate::scenarios::shared::long_names::{longest_name, longest_namespace};
use crate::scenarios::shared::tls;
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(crate) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-rebuild", "the README's cluster is restored with the saved values and Secrets, and its client keeps its certificate", with_tls).needs(&[Tool::Helm, Tool::CertManager, Tool::Versitygw]).within(600),
    scenario!(Hard, "chart-rebuild-password", "the same with a password that the values file lacks", with_password).needs(&[Tool::Helm, Tool::CertManager, Tool::Versitygw]).within(600),
    scenario!(Hard, "chart-long-names", "a snapshot and a restore with TLS and the longest names of a release and a namespace", long_names).needs(&[Tool::Helm, Tool::CertManager, Tool::Versitygw]).within(600),
    scenario!(Hard, "chart-restore-upload", "a restore that waits takes no snapshot without the root password", upload).needs(&[Tool::Helm, Tool::CertManager]),
];

const PAGE: &str = "guides/etcd-chart-recovery.md";

async fn with_tls(cx: &Ctx) -> Result<()> {
    let shell = shell(cx, "4").await?;
    shell.run(&after_build(cx, "make push")?).await?;
    let cluster = cx.cluster("etcd").with_clients("etcd-client-issued");
    cluster.put_data("before").await?;
    let client = tls::secret(cx, "etcd-client-issued").await?;
    save_and_lose(cx, &shell).await?;
    shell.run(&code(cx, PAGE, "startFromSnapshot: {")?).await?;
    cluster.converged(3, secs(60)).await?;
    tls::reads_data(&cluster, &client).await
}

async fn with_password(cx: &Ctx) -> Result<()> {
    let shell = shell(cx, "4").await?;
    shell.run(&code(cx, PASSWORD_GUIDE, "helm install")?).await?;
    let password = shell.run(READ_PASSWORD).await?;
    let cluster = cx.cluster("etcd").without_tls().with_password(&password);
    cluster.put_data("before").await?;
    save_and_lose(cx, &shell).await?;
    shell.run("cp snapshots.yaml etcd-values.yaml").await?;
    let restore = code(cx, PAGE, "startFromSnapshot: {")?;
    let offer = first_offer(&shell.refusal(&restore).await?)?;
    shell
        .run(&restore.replace("--wait", &format!("--wait {offer}")))
        .await?;
    cluster.converged(3, secs(60)).await?;
    cluster.check_data("before").await
}

async fn long_names(cx: &Ctx) -> Result<()> {
    let there = longest_namespace(cx).await?;
    let shell = shell(&there, "4").await?;
    let store = store(&there).await?.replace("etcd.disaster", "disaster");
    let [name, copy] = ["etcd", "copy"].map(longest_name);
    let install = |name: &str| {
        let values = format!("fullnameOverride={name},replicaCount=1,tls.mode=CertManager,{store}");
        format!("helm install {name} deploy/etcd-chart --wait --timeout 2m --set '{values}'")
    };
    shell.run(&install(&name)).await?;
    let clients = format!("{name}-client-issued");
    there.cluster(&name).with_clients(&clients).put_data("before").await?;
    run_schedule(&there, &name, "once").await?;
    let start = format!(
        "startFromSnapshot.enabled=true,startFromSnapshot.latestOf={}/{name}",
        there.namespace
    );
    shell.run(&format!("{} --set {start}", install(&copy))).await?;
    let clients = format!("{copy}-client-issued");
    there.cluster(&copy).with_clients(&clients).check_data("before").await
}

/// Schedules snapshots and keeps what the guide says. Then replaces the namespace with one that has only the kept Secrets.
async fn save_and_lose(cx: &Ctx, shell: &Shell<'_>) -> Result<()> {
    store(cx).await?;
    let values = code(cx, PAGE, "disasterRecovery:")?;
    let values = values.replace("BUCKET/PREFIX", &format!("backups/{:x}", rand::random::<u64>()));
    let values = values.replace("*/30 * * * *", "0 0 29 2 *");
    shell.run(&format!("cat >snapshots.yaml <<'EOF'\n{values}EOF")).await?;
    shell.run(&code(cx, PAGE, "helm get values")?).await?;
    run_schedule(cx, "etcd-snapshotter", "once").await?;
    let export = code(cx, "getting-started/production-checklist.md", "kubectl get secrets")?;
    shell.run(&export).await?;

    replace_namespace(cx).await?;
    cx.step("an export that fails keeps the earlier file");
    shell.refusal(&export).await?;
    store(cx).await?;
    shell.run(&code(cx, PAGE, "kubectl create -f etcd")?).await.map(drop)
}

async fn replace_namespace(cx: &Ctx) -> Result<()> {
    cx.kubectl.run_line("delete jobs --all").await?;
    namespace::remove(cx).await?;
    cx.watch.given_up("etcd");
    namespace::create(cx).await
}

async fn upload(cx: &Ctx) -> Result<()> {
    let shell = shell(cx, "4").await?;
    let install = "helm install etcd deploy/etcd-chart --set replicaCount=1,auth.rbac.rootPassword=secret";
    shell.run(&format!("{install} --wait")).await?;
    let cluster = cx.cluster("etcd").without_tls().with_password("secret");
    cluster.put_data("before").await?;
    shell.run("kubectl muster snapshot etcd before.db").await?;
    replace_namespace(cx).await?;
    let waits = "--set startFromSnapshot.enabled=true,startFromSnapshot.existingClaim=missing";
    shell.run(&format!("{install} {waits}")).await?;
    let foreign = cx.world.bed.root().join("tests/corpus/database/etcd-3.6.16.db");
    let foreign = format!("-T {}", foreign.display());
    let send = async |options: &str, path: &str| {
        let host = cluster.pod(0).await?.ip.context("no address")?;
        let curl = "curl --noproxy '*' --silent --output /dev/null --write-out '%{http_code}'";
        let line = format!("{curl} {options} http://{host}:2386{path}");
        shell.run_quietly(&line).await
    };
    let mut codes = vec![until("the port to open", secs(90), async || send(&foreign, "/snapshot").await).await?];
    ensure!(codes == ["401"], "a client without the password gets {codes:?}");
    for (options, path) in [
        (format!("--user root:wrong {foreign}"), "/snapshot"),
        (foreign, "/own-snapshots"),
        ("--user root:secret -T before.db".to_owned(), "/snapshot"),
    ] {
        codes.push(send(&options, path).await?);
    }
    ensure!(codes == ["401", "401", "401", "200"], "{codes:?}");
    cluster.converged(1, secs(90)).await?;
    cluster.check_data("before").await
}
