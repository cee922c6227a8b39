//! The README's installation, and the upgrades and reinstalls that a new user tries after it.

use anyhow::{Context as _, Result, ensure};

use crate::ctx::Ctx;
use crate::helm::{first_offer, offers};
use crate::page;
use crate::scenarios::platform::shell::Shell;
use crate::wait::secs;

const READ_PASSWORD: &str = "kubectl get secret etcd -o jsonpath='{.data.etcd-root-password}' | base64 -d";
const UPGRADE: &str = "helm upgrade etcd deploy/etcd-chart --wait --set replicaCount=5";
const UNINSTALL: &str = "helm uninstall etcd && kubectl wait pods --all --for delete --timeout 2m";

pub(super) async fn with_helm_4(cx: &Ctx) -> Result<()> {
    run(cx, "4").await
}

pub(super) async fn with_helm_3(cx: &Ctx) -> Result<()> {
    run(cx, "3").await
}

async fn run(cx: &Ctx, major: &str) -> Result<()> {
    let readme = std::fs::read_to_string(cx.world.bed.root().join("README.md"))?;
    let commands = page::code(&readme, "make push").context("no such commands")?;
    let (_push, commands) = commands.split_once('\n').context("one line")?;
    let install = commands.replace("--values out/images.yaml", "");
    let shell = Shell::new(cx, &[cx.path_from("helm.sh", &[major]).await?]).await?;
    shell.run(&install).await?;
    let open = shell.run("kubectl exec etcd-0 -c etcd -- etcdctl get hello").await;
    ensure!(format!("{open:?}").contains("user name is empty"), "{open:?}");
    let password = shell.run(READ_PASSWORD).await?;
    let cluster = cx.cluster("etcd").without_tls().with_password(&password);
    cluster.put_data("before").await?;
    // A changed Secret takes up to two minutes to reach etcd, so it is compared too.
    let keeps_its_client = async |size| {
        ensure!(
            shell.run_quietly(READ_PASSWORD).await? == password,
            "the password has changed"
        );
        cluster.converged(size, secs(120)).await?;
        cluster.check_data("before").await
    };

    let refusal = shell.refusal(UPGRADE).await?;
    shell.run(&format!("{UPGRADE} {}", first_offer(&refusal)?)).await?;
    keeps_its_client(5).await?;
    shell.run(&install).await?;
    keeps_its_client(5).await?;

    cx.step("without lookup, the upgrade looks like an install");
    let refusal = shell
        .refusal("helm template etcd deploy/etcd-chart --set replicaCount=5")
        .await?;
    let setting = offers(&refusal).into_iter().find(|offer| offer.starts_with("--set "));
    shell
        .run(&format!("{UPGRADE} {}", setting.context("no setting")?))
        .await?;
    keeps_its_client(5).await?;

    shell.run(UNINSTALL).await?;
    let another = "helm install etcd deploy/etcd-chart --wait --set replicaCount=5,auth.rbac.rootPassword=another";
    let refusal = shell.refusal(another).await?;
    shell.run(&format!("{another} {}", first_offer(&refusal)?)).await?;
    keeps_its_client(5).await
}
