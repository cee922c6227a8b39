//! One volume has outlived the birth record. Its recovery passes the checks of any other.

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use serde_json::{Value, json};

use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::archive::Archive;
use crate::scenarios::shared::backups::{run_schedule, volume};
use crate::scenarios::shared::contents::Contents;
use crate::scenarios::shared::installation::Installation;
use crate::scenarios::shared::steps;
use crate::scenarios::shared::tls::secret;
use crate::scenarios::shared::volumes::folder_of;
use crate::wait::{secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "outdated-volume", "the last volume is behind an EtcdBackup and the continuous backup: the recovery is refused, and its advice keeps those writes", behind_backups).within(600),
    scenario!(Hard, "forgotten-volume", "an outdated volume is left when the spec asks for a restore: the first advice leads to that restore", forgotten).within(600),
    scenario!(Hard, "chart-forgotten-volume", "the same with the etcd chart", forgotten_in_chart).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "forgotten-volume-recovered", "with --force, the cluster is recovered from that volume instead, and its Event says so", forgotten_and_recovered).within(600),
    scenario!(Hard, "lost-password", "the root password was lost with the birth record: the recovered cluster has the new one", lost_password).within(600),
    scenario!(Hard, "chart-lost-password", "the same with the etcd chart", lost_password_in_chart).needs(&[Tool::Helm]).within(600),
];

const SNAPSHOTS: &str = ",disasterRecovery.enabled=true,disasterRecovery.pvc.existingClaim=backups,\
    disasterRecovery.cronjob.schedule=0 0 29 2 *";

fn with_tls(cx: &Ctx) -> Result<Installation<'_>> {
    let mut installation = Installation::by_operator(cx)?;
    installation.cluster = installation.cluster.with_tls();
    Ok(installation)
}

/// Over existing volumes and without a birth record, the operator does not assume TLS.
fn tls_and(mut spec: Value) -> Value {
    spec["tls"] = json!({ "mode": "Auto" });
    spec
}

impl Installation<'_> {
    /// Writes `before` to all members, and `later` to all but seat 2. Returns the cut that keeps that seat behind.
    async fn leave_seat_2_behind(&self) -> Result<String> {
        let cluster = &self.cluster;
        cluster.converged(3, secs(180)).await?;
        cluster.put_data("before").await?;
        cluster.check_data("before").await?;
        let cut = steps::cut_off(cluster, 2).await?;
        cluster.put_data("later").await?;
        Ok(cut)
    }

    /// Loses the pods, the birth record, and all volumes but that of seat 2.
    async fn keep_only_seat_2(&self) -> Result<()> {
        let (cx, name) = (self.cluster.cx, self.cluster.name());
        self.uninstall().await?;
        self.lose("configmap").await?;
        let claims = format!("delete pvc data-{name}-0 data-{name}-1");
        cx.kubectl.run_line(&claims).await?;
        cx.watch.given_up(name);
        Ok(())
    }

    /// Waits until a plain `recover` is refused with these words. It must change nothing meanwhile.
    async fn refusal(&self, words: &str) -> Result<String> {
        let recover = format!("recover {} --yes", self.cluster.name());
        let refusal = until(&format!("a refusal with {words:?}"), secs(90), async || {
            let output = self.plugin.run(&recover).await?;
            let said = String::from_utf8_lossy(&output.stderr).into_owned();
            ensure!(output.status.success() || said.contains(words), "{said}");
            Ok((!output.status.success()).then_some(said))
        })
        .await?;
        let said = refusal.context("the cluster was recovered")?;
        self.cluster.cx.note(&said);
        let record = self.cluster.birth().await?;
        ensure!(!record.contains_key("clusterID"), "the record has changed: {record:?}");
        Ok(said)
    }
}

async fn behind_backups(cx: &Ctx) -> Result<()> {
    let installation = with_tls(cx)?;
    let Installation { cluster, plugin, .. } = &installation;
    installation.install().await?;
    let archive = Archive::apply(cluster, secs(1)).await?;
    let cut = installation.leave_seat_2_behind().await?;
    steps::back_up(cluster, "once").await?;
    Contents::of(cluster, 0).await?.stored_in(&archive).await?;
    installation.keep_only_seat_2().await?;
    cx.fault(&format!("heal {cut}")).await?;
    installation.install_with("", tls_and(json!({}))).await?;
    installation.doctor_says("kubectl muster recover", 90).await?;
    installation.refusal("EtcdBackup once").await?;
    let said = installation.refusal("the continuous backup has revision").await?;

    plugin.tell("recover demo --yes --force").await?;
    steps::ready(cluster, 3).await?;
    cx.watch.replaced(cluster.name());
    plugin.follow(&said, "rollback").await?;
    steps::ready(cluster, 3).await?;
    cluster.check_data("later").await
}

async fn forgotten(cx: &Ctx) -> Result<()> {
    let installation = with_tls(cx)?;
    install_over_forgotten_volume(&installation).await?;
    restore_as_advised(&installation).await
}

async fn forgotten_in_chart(cx: &Ctx) -> Result<()> {
    let installation = Installation::by_chart(cx).await?;
    install_over_forgotten_volume(&installation).await?;
    restore_as_advised(&installation).await
}

async fn install_over_forgotten_volume(installation: &Installation<'_>) -> Result<()> {
    let (cluster, cx) = (&installation.cluster, installation.cluster.cx);
    cx.kubectl.apply(&volume("1Gi")).await?;
    installation.install_with(SNAPSHOTS, json!({})).await?;
    let cut = installation.leave_seat_2_behind().await?;
    if installation.helm.is_some() {
        run_schedule(cx, "etcd-snapshotter", "once").await?;
    } else {
        steps::back_up(cluster, "once").await?;
    }
    installation.keep_only_seat_2().await?;
    cx.fault(&format!("heal {cut}")).await?;
    let restore = json!({ "bootstrap": { "restore": { "backupName": "once" } } });
    let values = format!("{SNAPSHOTS},startFromSnapshot.enabled=true");
    installation.install_with(&values, tls_and(restore)).await
}

async fn restore_as_advised(installation: &Installation<'_>) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    let (cx, name) = (cluster.cx, cluster.name());
    let said = installation.doctor_says("voters respond", 90).await?;
    cx.note(&said);
    cx.note(plugin.tell(&format!("why {name}")).await?);
    installation.refusal("restore from").await?;
    plugin.follow_first(&said).await?;
    cluster.converged(3, secs(180)).await?;
    cluster.check_data("later").await?;
    let folder = folder_of(cx, &format!("data-{name}-2")).await?;
    let archived = format!("{folder}/archive/1-superseded/data/member/snap/db");
    ensure!(std::fs::exists(&archived)?, "{archived} is missing");
    Ok(())
}

async fn forgotten_and_recovered(cx: &Ctx) -> Result<()> {
    let installation = with_tls(cx)?;
    let Installation { cluster, plugin, .. } = &installation;
    install_over_forgotten_volume(&installation).await?;
    installation.doctor_says("voters respond", 90).await?;
    let shown = plugin.tell("recover demo --yes --force").await?;
    cx.note(&shown);
    ensure!(shown.contains("gives up the restore from"), "{shown}");
    steps::ready(cluster, 3).await?;
    let notes = format!(
        "get events --field-selector reason={} -o jsonpath={{.items[*].message}}",
        Reason::Restored.name()
    );
    let note = cx.kubectl.run_line(&notes).await?;
    ensure!(note.contains("was recovered from demo-2"), "{note}");
    cluster.check_data("before").await
}

async fn lost_password(cx: &Ctx) -> Result<()> {
    let installation = with_tls(cx)?;
    let spec = tls_and(json!({ "auth": { "enabled": true } }));
    installation.install_with("", spec.clone()).await?;
    fill_and_lose(&installation).await?;
    cx.kubectl.run_line("delete secret demo-etcd-root").await?;
    installation.install_with("", spec).await?;
    installation.doctor_says("kubectl muster recover", 90).await?;
    let unconfirmed = installation.plugin.run("recover demo").await?;
    let notice = "Root gets the password in the Secret demo-etcd-root";
    let said = String::from_utf8_lossy(&unconfirmed.stdout);
    ensure!(said.contains(notice), "{unconfirmed:?}");
    recover_as_advised(&installation).await?;
    let password = String::from_utf8(secret(cx, "demo-etcd-root").await?["password"].clone())?;
    let login = format!("exec demo-0 -c etcd -- etcdctl --user root:{password} get before");
    cx.kubectl.run_line(&login).await.map(drop)
}

async fn lost_password_in_chart(cx: &Ctx) -> Result<()> {
    let mut installation = Installation::by_chart(cx).await?;
    installation.install().await?;
    fill_and_lose(&installation).await?;
    installation.lose_password().await?;
    installation
        .install_with(",auth.rbac.rootPassword=new", json!({}))
        .await?;
    installation.cluster = installation.cluster.with_password("new");
    recover_as_advised(&installation).await
}

async fn fill_and_lose(installation: &Installation<'_>) -> Result<()> {
    let cluster = &installation.cluster;
    cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    cluster.check_data("before").await?;
    installation.keep_only_seat_2().await
}

async fn recover_as_advised(installation: &Installation<'_>) -> Result<()> {
    let said = installation.doctor_says("kubectl muster recover", 90).await?;
    let recovery = tokio::time::timeout(secs(90), installation.plugin.follow_first(&said)).await;
    recovery.context("the recovery does not end")??;
    installation.cluster.converged(3, secs(120)).await?;
    installation.is_healthy().await?;
    installation.cluster.check_data("before").await
}
