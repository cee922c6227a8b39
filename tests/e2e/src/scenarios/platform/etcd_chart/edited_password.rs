//! The root password is changed in the Secret that the chart writes.

use anyhow::{Result, ensure};

use super::first_install::{READ_PASSWORD, UNINSTALL, shell};
use crate::ctx::Ctx;
use crate::helm::first_offer;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(crate) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-password-edited", "no upgrade brings back a password that was changed in the Secret, and doctor calls no member stuck meanwhile", with_helm_4).needs(&[Tool::Helm, Tool::CertManager]).within(600),
    scenario!(Hard, "chart-password-edited-helm3", "the same with Helm 3", with_helm_3).needs(&[Tool::Helm3, Tool::CertManager]).within(600),
    scenario!(Hard, "chart-password-rewritten", "no upgrade or install overwrites a Secret that was re-created or applied server-side, and the chart still changes its own", rewritten).needs(&[Tool::Helm, Tool::CertManager]).within(600),
];

const UPGRADE: &str =
    "helm upgrade etcd deploy/etcd-chart --reset-then-reuse-values --wait --set service.annotations.team=a";

async fn with_helm_4(cx: &Ctx) -> Result<()> {
    run(cx, "4").await
}

async fn with_helm_3(cx: &Ctx) -> Result<()> {
    run(cx, "3").await
}

async fn run(cx: &Ctx, major: &str) -> Result<()> {
    let shell = shell(cx, major).await?;
    let plugin = Plugin::new(cx)?;
    shell
        .run("helm install etcd deploy/etcd-chart --wait --set auth.rbac.rootPassword=first")
        .await?;
    let cluster = cx.cluster("etcd").without_tls();
    cluster.with_password("first").put_data("before").await?;
    let cluster = cluster.with_password("second");
    // A changed annotation makes the kubelet mount the new password at once, here in one pod only.
    let edit = r#"kubectl patch secret etcd --patch '{"stringData":{"etcd-root-password":"second"}}'
        sleep 1 && kubectl annotate pod etcd-0 touched=1"#;
    shell.run(edit).await?;
    until("the new password", secs(150), async || cluster.client().await.map(drop)).await?;
    let mut blamed = Vec::new();
    until("doctor to find nothing", secs(150), async || {
        let doctor = plugin.run("doctor etcd").await?;
        let found = String::from_utf8(doctor.stdout)?;
        if found.contains("not responding") {
            blamed.push(found.clone());
        }
        ensure!(doctor.status.success(), "{found}");
        Ok(())
    })
    .await?;
    cx.note(format!("doctor has blamed etcd {} times", blamed.len()));

    let offer = first_offer(&shell.refusal(UPGRADE).await?)?;
    shell.run(&format!("{UPGRADE} {offer}")).await?;
    shell.run(UPGRADE).await?;
    ensure!(shell.run(READ_PASSWORD).await? == "second", "the password has changed");
    ensure!(blamed.is_empty(), "{blamed:?}");
    cluster.converged(3, secs(30)).await?;
    cluster.check_data("before").await
}

async fn rewritten(cx: &Ctx) -> Result<()> {
    let shell = shell(cx, "4").await?;
    let install = "helm install etcd deploy/etcd-chart --wait --set replicaCount=1,auth.rbac.rootPassword=first";
    shell.run(install).await?;
    let cluster = cx.cluster("etcd").without_tls();
    cluster.with_password("first").put_data("before").await?;
    let reaches_etcd = async |password: &'static str| {
        shell
            .run(&format!("kubectl annotate pod etcd-0 --overwrite touched={password}"))
            .await?;
        let cluster = cluster.with_password(password);
        until("the new password", secs(150), async || {
            cluster.client().await?;
            cluster.check_data("before").await
        })
        .await
    };
    shell.run(&format!("{UPGRADE},auth.rbac.rootPassword=second")).await?;
    reaches_etcd("second").await?;

    let create = "kubectl create secret generic etcd --from-literal=etcd-root-password";
    for (password, rewrite) in [
        (
            "third",
            format!("{create}=third --dry-run=client -o yaml | kubectl apply --server-side --force-conflicts -f -"),
        ),
        ("fourth", format!("kubectl delete secret etcd && {create}=fourth")),
    ] {
        shell.run(&rewrite).await?;
        reaches_etcd(password).await?;
        let refusal = shell.refusal(UPGRADE).await?.to_string();
        ensure!(refusal.contains("would overwrite"), "{refusal}");
    }

    cx.step("a rebuild has today's Secret, last year's values and no birth record");
    shell
        .run(&format!("{UNINSTALL} && kubectl delete configmap etcd-birth"))
        .await?;
    let offer = first_offer(&shell.refusal(install).await?)?;
    ensure!(offer == "--set auth.rbac.existingSecret=etcd", "{offer}");
    shell.run(&format!("{install} {offer}")).await?;
    reaches_etcd("fourth").await
}
