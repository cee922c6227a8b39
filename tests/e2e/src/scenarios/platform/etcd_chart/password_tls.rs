//! A release whose clients have only the CA and a password, and the guide's way there from a password without TLS.

use anyhow::{Result, ensure};

use super::first_install::{PASSWORD_GUIDE, READ_PASSWORD, shell};
use super::outages::{lose_everything, save, store};
use super::release::Release;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::platform::shell::code;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps;
use crate::scenarios::shared::stranger::stays_locked_out;
use crate::wait::secs;
use crate::writer::Writer;

#[rustfmt::skip]
pub(crate) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-password-tls", "a release goes from mutual TLS to a password alone; helm test, snapshots, a restore and a handover work", in_chart).needs(&[Tool::Helm, Tool::CertManager, Tool::Versitygw]).within(1_200),
    scenario!(Hard, "chart-password-to-tls", "the guide leads from a password to TLS under writes, and etcd demands the same password all the time", from_plain_text).needs(&[Tool::Helm, Tool::CertManager]).within(1_200),
];

const GUIDE: &str = "guides/password-tls.md";

async fn in_chart(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    let release = Release::new(cx, &[&store(cx).await?, "etcd.tls.mode=CertManager"]).await?;
    let mut release = release.with_password("a-password-as-long-as-a-generated-one");
    release.cluster = release.cluster.with_clients("shop-etcd-client-issued");
    release.install().await?;
    release.cluster.put_data("before").await?;
    let cluster = release.cluster.without_certificate();
    stays_locked_out(&cluster, async {
        release.upgrade("etcd.tls.clientCertificates=Ignored", 3).await?;
        release.cluster = cluster;
        release.helm.run("test", &[]).await?;
        release.scale(2).await?;
        let output = Plugin::new(cx)?.tell("snapshot shop-etcd saved.db").await?;
        ensure!(output.contains("hash verified"), "{output}");
        save(cx, "once").await
    })
    .await?;

    lose_everything(cx).await?;
    stays_locked_out(&cluster, async {
        release
            .helm("install", "etcd.startFromSnapshot.enabled=true", true)
            .await?;
        cluster.converged(2, secs(120)).await?;
        cluster.check_data("before").await?;
        release
            .helm(
                "upgrade",
                "etcd.disasterRecovery.enabled=false,etcd.handOver=true",
                false,
            )
            .await?;
        cx.kubectl
            .run_line("wait etcdcluster shop-etcd --for condition=Ready --timeout 5m")
            .await?;
        steps::ready(&cluster, 2).await?;
        cluster.check_data("before").await
    })
    .await
}

async fn from_plain_text(cx: &Ctx) -> Result<()> {
    let shell = shell(cx, "4").await?;
    shell.run(&code(cx, PASSWORD_GUIDE, "helm install")?).await?;
    let password = shell.run(READ_PASSWORD).await?;
    let plain = cx.cluster("etcd").of_chart().without_tls().with_password(&password);
    let secure = plain.without_certificate();
    let before = plain.converged(3, secs(60)).await?;
    plain.put_data("before").await?;
    stays_locked_out(&plain, async {
        let writer = Writer::start(&plain).await?;
        let pods = plain.uids().await?;
        shell.run(&code(cx, GUIDE, "handOver")?).await?;
        ensure!(plain.uids().await? == pods, "the handover has replaced pods");
        shell.run(&code(cx, GUIDE, "Accepted")?).await?;
        shell.run(&code(cx, GUIDE, "> ca.crt")?).await?;
        // The writer's next connection has TLS.
        secure.client().await?;
        shell.run(&code(cx, GUIDE, "\"plaintextClients\":null")?).await?;
        writer.finish(&secure).await
    })
    .await?;
    steps::unchanged(&secure, &before).await?;
    secure.check_data("before").await?;
    ensure!(shell.run(READ_PASSWORD).await? == password, "the password has changed");
    for secret in ["etcd-etcd-root", "etcd-etcd-token-key"] {
        let found = cx.kubectl.get(&format!("secret/{secret}")).await?;
        ensure!(found.is_none(), "the operator has created {secret}");
    }
    Ok(())
}
