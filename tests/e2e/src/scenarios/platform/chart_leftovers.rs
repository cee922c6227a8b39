//! What a release of the etcd chart with its own CA leaves behind, and new installs over that.

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;

use super::chart_certificates::{CERTIFICATES, MOUNT_SECONDS, install, renew};
use super::shell::{CHART_GUIDE, Shell, code};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::false_alarms;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::tls;
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "chart-clean-up", "the guide's command deletes all that a release leaves; an install over certificates without their CA is refused, and both cures work", with_helm_4).needs(&[Tool::Helm, Tool::CertManager]).within(600),
    scenario!(Hard, "chart-clean-up-helm3", "the same with Helm 3", with_helm_3).needs(&[Tool::Helm3, Tool::CertManager]).within(600),
    scenario!(Hard, "chart-lost-ca", "without lookup, the check refuses that install; doctor warns of a cluster in that state, and the guide's steps cure it", lost_ca).needs(&[Tool::Helm, Tool::CertManager]).within(600),
    scenario!(Hard, "chart-tls-forgotten", "an install without TLS over volumes that had it is refused; as plain YAML, it names TLS, and no recovery", tls_forgotten).needs(&[Tool::Helm, Tool::CertManager]),
];

const VALUES: &str = "etcd deploy/etcd-chart --set tls.mode=CertManager,replicaCount=1";
const UNINSTALL: &str =
    "helm uninstall etcd && kubectl wait pods --selector etcd.etcd.io/cluster=etcd --for delete --timeout 2m";
const DELETE_CA: &str = "kubectl delete certificate/etcd-root-ca secret/etcd-root-ca";

/// A release with one member.
struct Release<'a> {
    shell: Shell<'a>,
    cluster: Cluster<'a>,
}

impl<'a> Release<'a> {
    /// Installs it, and writes to it.
    async fn create(cx: &'a Ctx, helm: &str) -> Result<Self> {
        cx.world.bed.call(&["cert-manager", "up"]).await?;
        let release = Self {
            shell: Shell::new(cx, &[cx.path_from("helm.sh", &[helm]).await?]).await?,
            cluster: cx.cluster("etcd").with_clients("etcd-client-issued"),
        };
        release.install().await?;
        release.cluster.put_data("before").await?;
        Ok(release)
    }

    async fn install(&self) -> Result<()> {
        self.shell.run(&format!("helm install {VALUES} --wait")).await?;
        self.cluster.converged(1, secs(30)).await.map(drop)
    }

    /// Has the kubelet mount the present Secrets now, in place of at its next periodic sync.
    async fn remount(&self) -> Result<()> {
        let touch = "kubectl annotate pod etcd-0 --overwrite touched=$RANDOM";
        self.shell.run_quietly(touch).await.map(drop)
    }

    /// Forces the renewal that is due on day 60. A client that loads its new certificate must still read the data.
    async fn survives_renewal(&self) -> Result<()> {
        let cx = self.cluster.cx;
        renew(cx, &CERTIFICATES).await?;
        self.remount().await?;
        tls::reads_data(&self.cluster, &tls::secret(cx, "etcd-client-issued").await?).await?;
        Plugin::new(cx)?.tell("doctor etcd").await.map(drop)
    }
}

async fn with_helm_4(cx: &Ctx) -> Result<()> {
    clean_up(cx, "4").await
}

async fn with_helm_3(cx: &Ctx) -> Result<()> {
    clean_up(cx, "3").await
}

async fn clean_up(cx: &Ctx, helm: &str) -> Result<()> {
    let release = Release::create(cx, helm).await?;
    let (shell, client) = (&release.shell, tls::secret(cx, "etcd-client-issued").await?);
    shell.run(UNINSTALL).await?;
    let save = "kubectl get secret etcd-root-ca -o json | jq '.metadata |= {name, labels, annotations}' >ca.json";
    shell.run(save).await?;
    let mut refusal = anyhow::anyhow!("no refusal");
    for restores_first in [false, true] {
        let lose = "kubectl delete secret etcd-root-ca && kubectl wait certificate/etcd-root-ca --for jsonpath={.status.nextPrivateKeySecretName}";
        shell.run(lose).await?;
        if restores_first {
            shell.run("kubectl create -f ca.json").await?;
        }
        let refused = shell.refusal(&format!("helm install {VALUES}")).await?;
        Plugin::new(cx)?.follow_first(&format!("{refused:#}")).await?;
        if !restores_first {
            shell.run("kubectl create -f ca.json").await?;
            refusal = refused;
        }
        release.install().await?;
        shell.run(UNINSTALL).await?;
    }
    release.install().await?;
    release.survives_renewal().await?;
    tls::reads_data(&release.cluster, &client).await?;

    shell.run(&format!("{UNINSTALL} && {DELETE_CA}")).await?;
    Plugin::new(cx)?
        .follow(&format!("{refusal:#}"), "delete secret")
        .await?;
    release.install().await?;
    release.survives_renewal().await?;

    cx.step("a test and a refused upgrade leave objects too");
    let client = tls::secret(cx, "etcd-client-issued").await?;
    shell.run("helm test etcd").await?;
    let refused =
        "helm upgrade etcd deploy/etcd-chart --reset-then-reuse-values --set replicaCount=0,auth.rbac.rootPassword=a";
    shell.refusal(refused).await?;
    shell.run(UNINSTALL).await?;
    shell.run(&code(cx, CHART_GUIDE, "made-for")?).await?;
    until("nothing to be left", secs(30), async || {
        let kinds = "all,pvc,configmaps,secrets,serviceaccounts,roles,rolebindings,certificates,issuers";
        let left = cx.kubectl.run_line(&format!("get {kinds} -o name")).await?;
        ensure!(!left.contains("etcd"), "{left}");
        Ok(())
    })
    .await?;
    cx.watch.given_up("etcd");
    release.install().await?;
    release.cluster.put_data("before").await?;
    let mut stranger = tls::secret(cx, "etcd-client-issued").await?;
    stranger.extend(client.into_iter().filter(|(file, _)| file != "ca.crt"));
    ensure!(
        tls::reads_data(&release.cluster, &stranger).await.is_err(),
        "the deleted cluster's client gets in"
    );
    release.survives_renewal().await
}

async fn lost_ca(cx: &Ctx) -> Result<()> {
    let release = Release::create(cx, "4").await?;
    let (shell, plugin) = (&release.shell, Plugin::new(cx)?);
    shell.run(&format!("{UNINSTALL} && {DELETE_CA}")).await?;
    let render = format!("helm template {VALUES} --namespace {}", cx.namespace);
    shell.run(&format!("{render} --no-hooks >release.yaml")).await?;
    let check = format!("{render} --show-only templates/upgrade-check.yaml | kubectl create -f -");
    shell.run(&check).await?;
    let log = until("the check's verdict", secs(60), async || {
        let log = cx.kubectl.run_line("logs job/etcd-check").await?;
        ensure!(log.contains("Refused") || log.contains("can take"), "{log}");
        Ok(log)
    })
    .await?;
    cx.note(&log);

    cx.step("the release is applied all the same");
    shell
        .run("kubectl apply --server-side --force-conflicts -f release.yaml")
        .await?;
    release.cluster.converged(1, secs(90)).await?;
    shell
        .run("kubectl wait certificate/etcd-root-ca --for condition=Ready")
        .await?;
    let doctor = plugin.run("doctor etcd").await?;
    let found = String::from_utf8_lossy(&doctor.stdout);
    ensure!(
        doctor.status.code() == Some(4) && found.contains("etcd-root-ca"),
        "{doctor:?}"
    );
    ensure!(log.contains("delete secret etcd-server-issued"), "{log}");
    cx.note(found);

    cx.causes(Reason::CertificateUnusable);
    renew(cx, &CERTIFICATES).await?;
    release.remount().await?;
    let note = until("the Event", secs(MOUNT_SECONDS), async || {
        let notes = false_alarms::recorded(cx, Reason::CertificateUnusable).await?;
        notes
            .into_iter()
            .find(|note| note.contains("delete pod"))
            .context("there is none")
    })
    .await?;
    plugin.follow(&note, "delete pod").await?;
    release.cluster.converged(1, secs(120)).await?;
    release.survives_renewal().await
}

async fn tls_forgotten(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    let (cluster, before) = install(cx, "replicaCount=3").await?;
    let (shell, plugin) = (
        Shell::new(cx, &[cx.path_from("helm.sh", &[]).await?]).await?,
        Plugin::new(cx)?,
    );
    shell.run(UNINSTALL).await?;
    cx.causes(Reason::CertificateUnusable);
    let open = format!(
        "etcd deploy/etcd-chart --namespace {} --set auth.rbac.create=false",
        cx.namespace
    );
    shell.refusal(&format!("helm install {open}")).await?;
    shell
        .run(&format!("helm template {open} --no-hooks >open.yaml"))
        .await?;
    let without_record = "kubectl create -f open.yaml --dry-run=client -o json | jq 'select(.kind != \"ConfigMap\")'";
    shell
        .run(&format!("{without_record} >open.json && kubectl create -f open.json"))
        .await?;
    let why = until("why to name TLS", secs(60), async || {
        let why = plugin.tell("why etcd").await?;
        ensure!(why.contains("last ran with TLS") && !why.contains("recover"), "{why}");
        Ok(why)
    })
    .await?;
    cx.note(why);
    shell.run("kubectl delete -f open.json --cascade=foreground").await?;
    shell
        .run("helm install etcd deploy/etcd-chart --set tls.mode=CertManager --wait")
        .await?;
    ensure!(cluster.converged(3, secs(30)).await? == before, "other members serve");
    cluster.check_data("before").await
}
