//! The etcd chart as a subchart, with Helm itself and a writer.

mod argocd;
mod busy_leader;
mod chart_source;
mod circumstances;
mod corrections;
pub(super) mod edited_password;
pub(super) mod first_install;
mod flux;
mod misspelled_class;
mod open_release;
mod other_tools;
mod outages;
mod password;
mod password_in_force;
pub(super) mod password_tls;
pub(super) mod policy;
mod release;
mod repeated_restores;
pub(super) mod restores;
mod rollbacks;
mod self_healing;
mod snapshots_on_pvc;
mod stuck_rollouts;
mod under_argocd;
mod under_flux;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use self::release::{FLAG, Release};
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::plain;
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::scenarios::shared::overwrites::overwrite;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::volumes::lose_volume;
use crate::scenarios::shared::{steps, tls};
use crate::wait::{secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "chart",
        "the etcd chart as a subchart: 3→5→3, a flag, a handover to the operator, and its removal",
        short
    )
    .needs(&[Tool::Helm])
    .within(600)
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "chart-faults",
        "the same with 3→5→3→1→3, refused upgrades, rollbacks, a lost volume, a quota's worth of history, and a reinstall",
        long
    )
    .needs(&[Tool::Helm])
    .within(1_200),
    scenario!(Hard, "chart-faults-password", "the same with a root password and without TLS", long_with_password).needs(&[Tool::Helm]).within(1_200),
    scenario!(Hard, "chart-outages", "the plugin on the chart's cluster, a lost quorum, a deleted namespace, and a crash loop", outages::plain).needs(&[Tool::Helm, Tool::Versitygw]).within(1_200),
    scenario!(Hard, "chart-outages-password", "the same with a root password and without TLS", outages::with_password).needs(&[Tool::Helm, Tool::Versitygw]).within(1_200),
    scenario!(Main, "chart-sick-member", "without the operator, a member that is cut off is restarted once, unless sickMemberPolicy is Report", outages::sick_member).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-busy-leader", "a busy leader with a password names its work, and does not blame the password", busy_leader::run).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-no-room", "a scale-up that finds no nodes is taken back, by an upgrade and by a rollback", corrections::no_room).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-one-crashes", "the check's commands give a crashing member more memory while the others serve", corrections::one_crashes).needs(&[Tool::Helm]).within(900),
    scenario!(Hard, "chart-never-started", "the check's commands correct a missing StorageClass, and then ephemeral pods that find no node", corrections::never_started).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-copied", "the agent's advice starts a new cluster from another namespace's volumes", corrections::copied_namespace).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-snapshots-pvc", "snapshots on a PVC: a new release restores the latest one, and another a file from etcdctl, but only once", snapshots_on_pvc::run).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-password", "a password is turned on and changed; an empty store; a snapshot with the old password", password::run).needs(&[Tool::Helm, Tool::Versitygw]).within(1_200),
    scenario!(Hard, "chart-password-lost", "the password is lost with the namespace, and a restore gives root the new one", password::lost).needs(&[Tool::Helm, Tool::Versitygw]).within(600),
    scenario!(Hard, "chart-password-renamed", "a new password in a new Secret is refused until that has the previous one too", password::renamed).needs(&[Tool::Helm, Tool::Versitygw]).within(600),
    scenario!(Main, "chart-password-first", "a new cluster never answers a client without the password", password_in_force::from_the_start).needs(&[Tool::Helm]).every_version().per_commit(&[Variant::Default]),
    scenario!(Hard, "chart-password-unusable", "a new cluster waits for a usable password, and an Event says why", password_in_force::unusable_at_first).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-password-open", "the check refuses an unusable password for an open cluster; without it, the cluster warns, and helm test fails", password_in_force::unusable_later).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-password-kept", "the chart's own Secret stays when existingSecret names it", password_in_force::own_secret).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-password-parent", "a parent changes the password together with the pods, in the same Secret and in a new one", password_in_force::changed_by_parent).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-partition", "a leftover partition does not swallow a password", password_in_force::leftover_partition).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-restore-again", "another cluster's latest snapshot is restored again if it has changed, or if the values say so", repeated_restores::of_another_cluster).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-restore-two-nodes", "the source and the cluster's own store are on different nodes, and then that store is gone: the restore waits", repeated_restores::with_two_stores).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-restore-end", "latestOf restores the end of an EtcdCluster's continuous backup", repeated_restores::of_a_continuous_backup).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-lone-ephemeral", "the advice for a scale-up with pods that fit nowhere keeps a lone member's data", corrections::lone_ephemeral).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-other-class", "the check's commands move all members to another StorageClass", corrections::other_class).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-misspelled-class", "the guide's move to a misspelled StorageClass stops at a member for which the check accepts the correction", misspelled_class::run).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-stuck-checked", "Helm 3's repeated rollback keeps an affinity, and the guide's steps remove it", stuck_rollouts::checked).needs(&[Tool::Helm, Tool::Helm3]).within(720),
    scenario!(Hard, "chart-stuck-outage", "the same with the check's log alone, which keeps the quorum", stuck_rollouts::from_the_log).needs(&[Tool::Helm, Tool::Helm3]).within(720),
    scenario!(Hard, "chart-stuck-crash", "a member crashes during a stuck rollout, which from Kubernetes 1.37 on replaces it; a rollback ends the outage", stuck_rollouts::crash).needs(&[Tool::Helm]).within(720),
    scenario!(Hard, "chart-stuck-crash-ephemeral", "the same without persistence: the last copy stays, and the guide's steps recover from it", stuck_rollouts::crash_without_persistence).needs(&[Tool::Helm]).within(720),
    scenario!(Hard, "chart-quota", "a used-up ResourceQuota leaves the check without a pod, and the guide's command says so", circumstances::used_up_quota).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-open", "the upgrade of an open release stays open or is refused, and can be rolled back", open_release::with_helm).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-open-flux", "the same under Flux", open_release::under_flux).needs(&[Tool::Helm, Tool::Flux]).within(600),
    scenario!(Hard, "chart-open-argocd", "the same under Argo CD", open_release::under_argocd).needs(&[Tool::Helm, Tool::Argocd]).within(600),
    scenario!(Hard, "chart-stuck-flux", "Flux 2.7 keeps a reverted affinity, and the guide's steps remove it", stuck_rollouts::under_flux).needs(&[Tool::Helm, Tool::Flux]).within(900),
    scenario!(Hard, "chart-stuck-server-side", "Helm 4, with the apply method of the guide's HelmRelease, removes a reverted affinity from a release of Helm 3", stuck_rollouts::server_side).needs(&[Tool::Helm, Tool::Helm3]),
    scenario!(Hard, "chart-forced", "the birth record returns after helm upgrade --force, so a lost volume starts no empty cluster", circumstances::forced).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-scaled", "Helm resizes the cluster twice after kubectl scale, as the guide says", circumstances::scaled).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-mesh", "hooks stay out of a mesh that the members have left", circumstances::mesh).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-full", "a full ephemeral database is not defragmented, and an Event has the cure", circumstances::full).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-healed-one-crashes", "the cure for a crashing member, under self-healing", self_healing::one_crashes).needs(&[Tool::Helm, Tool::Argocd]).within(900),
    scenario!(Hard, "chart-healed-never-started", "the cures for a cluster that has never started, under self-healing", self_healing::never_started).needs(&[Tool::Helm, Tool::Argocd]).within(600),
    scenario!(Hard, "chart-healed-copied", "the cure for copied volumes, under self-healing", self_healing::copied_namespace).needs(&[Tool::Helm, Tool::Argocd]).within(600),
    scenario!(Hard, "chart-healed-volumes", "the cures for a new size and a new StorageClass, under self-healing", self_healing::other_volumes).needs(&[Tool::Helm, Tool::Argocd]).within(600),
    scenario!(Hard, "chart-healed-partition", "the cure for a leftover partition, under self-healing", self_healing::leftover_partition).needs(&[Tool::Helm, Tool::Argocd]),
    scenario!(Hard, "chart-rollbacks", "Helm 3 and 4 roll back each upgrade between the example values, also to the templates of 0.6.0", rollbacks::run).needs(&[Tool::Helm, Tool::Helm3]).within(2_400),
    scenario!(Hard, "chart-password-moved", "Helm 3 rolls back the move to an existing Secret, whose empty password is refused", password_in_force::moved_and_rolled_back).needs(&[Tool::Helm, Tool::Helm3]).within(600),
    scenario!(Main, "chart-kustomized", "snapshots and a restore work in the namespace to which Kustomize moves the chart", other_tools::kustomized).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-late-hook", "a check that kubectl applies with the change deletes nothing", other_tools::late_hook).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-renamed-installer", "a new name of Helm's field manager is no manual edit", other_tools::renamed_installer).needs(&[Tool::Helm, Tool::Helm3]),
    scenario!(Hard, "chart-snapshots-share", "volumePermissions gives a shared PVC's snapshots to etcd, and no other program's folder; a file from etcdctl is restored", snapshots_on_pvc::on_a_share).needs(&[Tool::Helm, Tool::Busybox]),
    scenario!(Hard, "chart-priority-class", "an upgrade in which the parent creates the members' PriorityClass", circumstances::shipped_priority_class).needs(&[Tool::Helm]),
    scenario!(Hard, "chart-argocd-priority-class", "the same in Argo CD's first sync", argocd::shipped_priority_class).needs(&[Tool::Helm, Tool::Argocd]),
    scenario!(Main, "chart-argocd-handover", "the guide's steps hand the chart's cluster to the operator under Argo CD", argocd::handover).needs(&[Tool::Helm, Tool::Argocd]).within(600),
    scenario!(Hard, "chart-argocd-empty-start", "Argo CD fills a lost namespace again: the cluster waits beside its snapshots, and a commit restores them", argocd::lost_namespace).needs(&[Tool::Helm, Tool::Argocd, Tool::Versitygw]).within(600),
    scenario!(Hard, "chart-argocd-reverted", "after the guide's steps, no retry applies a refused etcd 3.7 that was reverted in the Application", argocd::reverted).needs(&[Tool::Helm, Tool::Argocd]),
    scenario!(Hard, "chart-flux", "Flux installs, upgrades, rolls refused upgrades back, and uninstalls; an Event keeps the reason", flux::remediates).needs(&[Tool::Helm, Tool::Flux]).within(1_200),
    scenario!(Hard, "chart-flux-one-crashes", "the cure for a crashing member, with the guide's HelmRelease", flux::one_crashes).needs(&[Tool::Helm, Tool::Flux]).within(1_200),
    scenario!(Hard, "chart-flux-older", "the same without the strategy, as the guide says for an older Flux", flux::one_crashes_without_strategy).needs(&[Tool::Helm, Tool::Flux]).within(1_200),
    scenario!(Hard, "chart-flux-patched", "a post-renderer's patch is checked together with a changed annotation", flux::post_renderer).needs(&[Tool::Helm, Tool::Flux]),
    scenario!(Hard, "chart-flux-adopts", "the guide's move from another chart keeps the password and the snapshots' PVC, although Flux uninstalls", flux::adopts).needs(&[Tool::Flux]).within(600),
    scenario!(
        Hard,
        "chart-tls",
        "the etcd chart with cert-manager and a root password: 3→2→3, a new password, a rollout, helm test, snapshots, and a handover to the operator",
        with_tls
    )
    .needs(&[Tool::Helm, Tool::CertManager, Tool::Versitygw])
    .within(900),
    scenario!(
        Hard,
        "chart-adopts",
        "an upgrade over another chart's StatefulSet is refused, and so is one that loses its Secret; the etcd chart starts from its PVCs and password; a rollback to it; a new PVC template",
        adopts
    )
    .needs(&[Tool::Helm])
    .within(600),
];

/// The release's revision after the installation and the four scalings of `long`.
const SCALED: &str = "5";

async fn short(cx: &Ctx) -> Result<()> {
    let image = format!(
        "etcd.initContainers[0].image=gcr.io/etcd-development/etcd:{}",
        cx.version
    );
    let additions = [
        "etcd.containerSecurityContext.enabled=true,etcd.containerSecurityContext.runAsUser=1001",
        "etcd.extraVolumes[0].name=scratch,etcd.extraVolumes[0].emptyDir.medium=Memory",
        "etcd.extraVolumeMounts[0].name=scratch,etcd.extraVolumeMounts[0].mountPath=/scratch",
        "etcd.initContainers[0].name=first,etcd.initContainers[0].command={etcdctl,version}",
        &image,
    ];
    let mut release = Release::new(cx, &additions).await?;
    let (cluster, first) = (release.cluster, release.install().await?);
    let writer = Writer::start(&cluster).await?;
    let parent = cx.kubectl.get("configmap/parent").await?.context("no ConfigMap")?;
    let endpoints = parent["data"]["endpoints"].as_str().context("no endpoints")?;
    let health = format!("exec shop-etcd-0 -c etcd -- etcdctl endpoint health --endpoints {endpoints}");
    cx.kubectl.run_line(&health).await?;
    release.scale(5).await?;
    release.scale(3).await?;
    release.change_flag().await?;

    let pods = cluster.uids().await?;
    release.hand_over().await?;
    cx.step("helm uninstall");
    release.helm.run("uninstall", &["--wait"]).await?;
    let last = cluster.converged(3, secs(30)).await?;
    ensure!(last == first, "{first:?} became {last:?}");
    ensure!(
        cluster.uids().await? == pods,
        "the operator's pod differs from the chart's"
    );
    writer.finish(&cluster).await.map(drop)
}

async fn long(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &[]).await?;
    faults(&mut release).await?;
    let (cluster, first) = (release.cluster, release.cluster.converged(3, secs(30)).await?);
    let writer = Writer::start(&cluster).await?;
    release.hand_over().await?;
    release.upgrade("etcd.enabled=false", 3).await?;
    writer.finish(&cluster).await?;
    release.is_operated(&first).await
}

async fn long_with_password(cx: &Ctx) -> Result<()> {
    faults(&mut Release::new(cx, &[]).await?.with_password("first-secret")).await
}

async fn faults(release: &mut Release<'_>) -> Result<()> {
    let cx = release.cluster.cx;
    let (cluster, first) = (release.cluster, release.install().await?);
    let writer = Writer::start(&cluster).await?;
    for size in [5, 3, 1, 3] {
        release.scale(size).await?;
    }
    for size in [5, 3] {
        cluster.scale(size, By::StatefulSet).await?;
    }
    refusals(release).await?;
    release.change_flag().await?;
    stalled_rollout(release).await?;

    lose_volume(&cluster, 0).await?;
    cluster.converged(3, secs(180)).await?;
    cx.step("overwrites of twice the quota");
    let seen = overwrite(&cluster, (64 << 20) / 30, secs(60)).await?;
    ensure!(seen.refused == 0 && seen.acknowledged > 400, "{seen:?}");
    writer.finish(&cluster).await?;
    cluster.put_data("before").await?;

    release.uninstall().await?;
    let again = release.install().await?;
    ensure!(again.cluster_id == first.cluster_id, "{first:?} became {again:?}");
    release.helm.run("test", &[]).await?;
    cluster.check_data("before").await
}

/// The hook refuses an upgrade and a rollback while seat 0 is down, unless they leave the members alone. No pod is replaced.
async fn refusals(release: &Release<'_>) -> Result<()> {
    let (cluster, cx) = (&release.cluster, release.cluster.cx);
    let pods = cluster.uids().await?;
    let cut = release.cut_off_seat_0().await?;
    release
        .helm("upgrade", "etcd.service.annotations.team=a", false)
        .await?;
    let upgraded = release.helm("upgrade", FLAG, true).await;
    release
        .was_refused(upgraded, "shop-etcd-0 is not a ready voter")
        .await?;
    // Revision 4 has one member.
    let rolled_back = release.helm.run("rollback", &["4"]).await;
    release
        .was_refused(rolled_back, "shop-etcd-0 is not a ready voter")
        .await?;
    cx.fault(&format!("heal {cut}")).await?;
    cluster.converged(3, secs(60)).await?;
    // The refused rollback has left the release pending.
    release.helm.run("rollback", &[SCALED]).await?;
    let both = release
        .helm("upgrade", &format!("etcd.replicaCount=1,{FLAG}"), true)
        .await;
    release.was_refused(both, "an upgrade of its own").await?;
    ensure!(cluster.uids().await? == pods, "pods were replaced");
    Ok(())
}

/// A rollout stops at a pod that cannot be scheduled. A rollback repairs it, and takes the flag back.
async fn stalled_rollout(release: &Release<'_>) -> Result<()> {
    let cluster = &release.cluster;
    let before = cluster.converged(3, secs(60)).await?;
    release
        .helm("upgrade", "etcd.resources.requests.cpu=1000", false)
        .await?;
    until("the rollout to stall", secs(90), async || {
        ensure!(cluster.pod(2).await?.ip.is_none(), "seat 2 has an address");
        Ok(())
    })
    .await?;
    cluster.cx.step("helm rollback");
    release
        .helm
        .run("rollback", &[SCALED, "--wait", "--timeout=4m"])
        .await?;
    let after = cluster.converged(3, secs(30)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    let set = json!(cluster.stateful_set().await?).to_string();
    ensure!(!set.contains("snapshot-count"), "the flag is still there");
    Ok(())
}

async fn with_tls(cx: &Ctx) -> Result<()> {
    cx.world.bed.call(&["cert-manager", "up"]).await?;
    tls::issuer(cx).await?;
    let mut release = Release::new(cx, &["etcd.tls.mode=CertManager,etcd.tls.issuerRef.name=ca"])
        .await?
        .with_password("first-secret");
    release.cluster = release.cluster.with_clients("shop-etcd-client-issued");
    release.install().await?;
    release.scale(2).await?;
    let mut release = release.change_password("second-secret").await?;
    let (cluster, first) = (release.cluster, release.scale(3).await?);
    let writer = Writer::start(&cluster).await?;
    release.helm.run("test", &[]).await?;
    let both = format!("etcd.auth.rbac.rootPassword=third-secret,{FLAG}");
    let upgraded = release.helm("upgrade", &both, false).await;
    release.was_refused(upgraded, "etcd rejects the root password").await?;
    release.change_flag().await?;
    Plugin::new(cx)?.tell("snapshot shop-etcd saved.db").await?;
    release.helm("upgrade", &outages::store(cx).await?, true).await?;
    outages::save(cx, "once").await?;
    let plain = release
        .helm("upgrade", "etcd.tls.mode=Disabled,etcd.tls.issuerRef=null", false)
        .await;
    release.was_refused(plain, "keep tls.mode").await?;
    release.hand_over().await?;
    release.helm.run("uninstall", &["--wait"]).await?;
    steps::ready(&cluster, 3).await?;
    writer.finish(&cluster).await?;
    release.is_operated(&first).await
}

async fn adopts(cx: &Ctx) -> Result<()> {
    let mut release = Release::new(cx, &["etcd.bitnamiLabels=true"]).await?;
    let other = Helm::new(cx, "shop", &write_other_chart(&release.cluster)?).await?;
    other.apply("install", &[]).await?;
    release.cluster.converged(3, secs(120)).await?;
    release.cluster.put_data("before").await?;
    for line in ["user add root:first-secret", "auth enable"] {
        cx.kubectl
            .run_line(&format!("exec shop-etcd-0 -- etcdctl {line}"))
            .await?;
    }
    release.cluster = release.cluster.with_password("first-secret");
    let cluster = release.cluster;
    let values = "etcd.adoptVolumes=true,etcd.auth.rbac.create=true,etcd.auth.rbac.rootPassword=first-secret";
    let upgraded = release.helm("upgrade", values, false).await;
    release.was_refused(upgraded, "belong to another chart").await?;

    cx.kubectl
        .run_line("delete statefulset shop-etcd --cascade=foreground")
        .await?;
    cx.watch.given_up(cluster.name());
    password::keep_other_secret(&mut release).await?;
    let adopted = release.upgrade("", 3).await?;
    cluster.check_data("before").await?;
    cx.step("helm rollback to the other chart");
    ensure!(
        release.helm.run("rollback", &["1"]).await.is_err(),
        "the selector has changed"
    );
    let service = cx.kubectl.get("service/shop-etcd").await?.context("no Service")?;
    ensure!(
        service["spec"]["selector"]["app.kubernetes.io/instance"] == "shop",
        "{service}"
    );
    // kube-proxy needs a moment to drop the endpoints of a Service that selects no pod.
    tokio::time::sleep(secs(3)).await;
    cluster.client().await?.put("served", "", None).await?;
    let same = release.upgrade("etcd.adoptVolumes=false", 3).await?;
    let record = cluster.birth().await?;
    ensure!(same == adopted && !record.contains_key("adopts"), "{record:?}");
    ensure!(record.get("phase").is_some_and(|phase| phase == "formed"), "{record:?}");
    new_pvc_template(&mut release).await
}

/// The steps of "Grow the volumes" in the guide replace no pod.
async fn new_pvc_template(release: &mut Release<'_>) -> Result<()> {
    let (cluster, larger) = (release.cluster, "etcd.persistence.size=2Gi");
    let pods = cluster.uids().await?;
    let upgraded = release.helm("upgrade", larger, false).await;
    release.was_refused(upgraded, "Change the volumes").await?;
    let orphan = "delete statefulset shop-etcd --cascade=orphan";
    cluster.cx.kubectl.run_line(orphan).await?;
    release.upgrade(larger, 3).await?;
    ensure!(cluster.uids().await? == pods, "pods were replaced");
    Ok(())
}

/// Writes a chart such as Bitnami's, for the release `shop`, and returns its path in the work tree.
fn write_other_chart(cluster: &Cluster<'_>) -> Result<String> {
    let chart = format!("out/e2e/{}-chart", cluster.cx.namespace);
    let folder = cluster.cx.scratch("chart")?;
    std::fs::create_dir_all(folder.join("templates"))?;
    std::fs::write(
        folder.join("Chart.yaml"),
        "{apiVersion: v2, name: etcd, version: 12.0.0}",
    )?;
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "shop-etcd" },
        "stringData": { "etcd-root-password": "first-secret" },
    });
    for (at, mut object) in plain::of_chart(cluster)?.into_iter().chain([secret]).enumerate() {
        if object["kind"] == "Service" {
            object["spec"]["selector"] =
                json!({ "app.kubernetes.io/instance": "shop", "app.kubernetes.io/component": "etcd" });
        }
        let text = object
            .to_string()
            .replace(r#"instance":"shop-etcd""#, r#"instance":"shop""#);
        std::fs::write(folder.join(format!("templates/{at}.yaml")), text)?;
    }
    Ok(chart)
}
