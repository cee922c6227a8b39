//! The documented installs, over a stranger's objects too, and the upgrades and reinstalls that a new user tries after them.

use anyhow::{Result, ensure};

use crate::ctx::Ctx;
use crate::helm::first_offer;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::platform::shell::{CHART_GUIDE, Shell, after_build, code};
use crate::scenarios::shared::plugin::Plugin;
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(crate) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-readme", "the README's install spares a stranger's release; the first offer of each refusal after it keeps the client and the data", readme_4).needs(&[Tool::Helm, Tool::CertManager]).within(600),
    scenario!(Hard, "chart-readme-helm3", "the same with Helm 3", readme_3).needs(&[Tool::Helm3, Tool::CertManager]).within(600),
    scenario!(Hard, "chart-password-guide", "the same for the install with a password; why and the clean-up with a stranger's Secret", password_4).needs(&[Tool::Helm, Tool::CertManager]).within(600),
    scenario!(Hard, "chart-password-guide-helm3", "the same with Helm 3", password_3).needs(&[Tool::Helm3, Tool::CertManager]).within(600),
];

pub(super) const PASSWORD_GUIDE: &str = "guides/etcd-chart-password.md";
pub(super) const READ_PASSWORD: &str = "kubectl get secret etcd -o jsonpath='{.data.etcd-root-password}' | base64 -d";
pub(super) const UNINSTALL: &str =
    "helm uninstall etcd && kubectl wait pods --selector etcd.etcd.io/cluster=etcd --for delete --timeout 2m";
const UPGRADE: &str = "helm upgrade etcd deploy/etcd-chart --wait --set replicaCount=4";
const INSTALL: &str = "helm install etcd deploy/etcd-chart --wait --set replicaCount=4";
/// Installs another chart's release `etcd`, which has a PVC.
const STRANGER: &str =
    "mkdir -p other/templates && echo '{apiVersion: v2, name: other, version: 1.0.0}' >other/Chart.yaml
echo '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: theirs},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}' >other/templates/pvc.yaml
helm install etcd other";

async fn readme_4(cx: &Ctx) -> Result<()> {
    readme(cx, "4").await
}

async fn readme_3(cx: &Ctx) -> Result<()> {
    readme(cx, "3").await
}

async fn password_4(cx: &Ctx) -> Result<()> {
    password(cx, "4").await
}

async fn password_3(cx: &Ctx) -> Result<()> {
    password(cx, "3").await
}

/// A shell with this major version of Helm, in a cluster with cert-manager.
pub(super) async fn shell<'a>(cx: &'a Ctx, major: &str) -> Result<Shell<'a>> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    Shell::new(cx, &[cx.path_from("helm.sh", &[major]).await?]).await
}

/// Runs a command that the chart refuses, and then again with the first offer.
pub(super) async fn take_first_offer(shell: &Shell<'_>, command: &str) -> Result<()> {
    let refusal = shell.refusal(command).await?;
    shell
        .run(&format!("{command} {}", first_offer(&refusal)?))
        .await
        .map(drop)
}

async fn readme(cx: &Ctx, major: &str) -> Result<()> {
    let shell = shell(cx, major).await?;
    let install = after_build(cx, "make push")?;
    shell.run(STRANGER).await?;
    shell.refusal(&install).await?;
    shell.run("kubectl get pvc theirs && helm uninstall etcd").await?;

    shell.run(&install).await?;
    let cluster = cx.cluster("etcd").with_clients("etcd-client-issued");
    cluster.put_data("before").await?;
    let read_client = "kubectl get secret etcd-client-issued -o jsonpath='{.data}' | cksum";
    let client = shell.run(read_client).await?;
    let keeps_its_client = async || {
        ensure!(
            shell.run_quietly(read_client).await? == client,
            "the certificate has changed"
        );
        cluster.converged(4, secs(120)).await?;
        cluster.check_data("before").await
    };
    take_first_offer(&shell, UPGRADE).await?;
    keeps_its_client().await?;
    shell.run(UNINSTALL).await?;
    take_first_offer(&shell, &format!("{INSTALL},auth.rbac.create=false")).await?;
    keeps_its_client().await
}

async fn password(cx: &Ctx, major: &str) -> Result<()> {
    let shell = shell(cx, major).await?;
    let install = code(cx, PASSWORD_GUIDE, "helm install")?;
    let clean_up = code(cx, CHART_GUIDE, "made-for")?;
    over_a_strangers_secret(cx, &shell, &install, &clean_up).await?;

    let notes = shell.run(&install).await?;
    ensure!(notes.contains("port 2380"), "{notes}");
    let open = shell.run("kubectl exec etcd-0 -c etcd -- etcdctl get hello").await;
    ensure!(format!("{open:?}").contains("user name is empty"), "{open:?}");
    let password = shell.run(READ_PASSWORD).await?;
    let cluster = cx.cluster("etcd").without_tls().with_password(&password);
    cluster.put_data("before").await?;
    // A changed Secret takes up to two minutes to reach etcd, so it is compared too.
    let keeps_its_client = async || {
        ensure!(
            shell.run_quietly(READ_PASSWORD).await? == password,
            "the password has changed"
        );
        cluster.converged(4, secs(120)).await?;
        cluster.check_data("before").await
    };
    shell.refusal(&install).await?;
    take_first_offer(&shell, UPGRADE).await?;
    keeps_its_client().await?;
    for other in ["auth.rbac.rootPassword=another", "tls.mode=CertManager"] {
        shell.run(UNINSTALL).await?;
        take_first_offer(&shell, &format!("{INSTALL},{other}")).await?;
        keeps_its_client().await?;
    }
    shell.run(UNINSTALL).await?;
    shell.run(&clean_up).await?;
    let left = cx.kubectl.run_line("get pvc,configmaps,secrets -o name").await?;
    ensure!(!left.contains("etcd"), "{left}");
    Ok(())
}

async fn over_a_strangers_secret(cx: &Ctx, shell: &Shell<'_>, install: &str, clean_up: &str) -> Result<()> {
    shell
        .run("kubectl create secret generic etcd --from-literal=theirs=1")
        .await?;
    shell.refusal(install).await?;
    let unguarded = "helm install etcd deploy/etcd-chart --set auth.rbac.existingSecret=etcd";
    shell.run(unguarded).await?;
    let plugin = Plugin::new(cx)?;
    until("why to name the key", secs(90), async || {
        let why = plugin.tell("why etcd").await?;
        let words = why.split_whitespace().collect::<Vec<_>>().join(" ");
        ensure!(words.contains("Secret etcd has no key etcd-root-password"), "{why}");
        Ok(())
    })
    .await?;
    shell.run(UNINSTALL).await?;
    shell.run(clean_up).await?;
    // This fails if the clean-up has deleted it.
    shell.run("kubectl delete secret etcd").await.map(drop)
}
