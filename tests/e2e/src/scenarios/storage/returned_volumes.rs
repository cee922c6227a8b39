//! Retained or restored volumes return to a cluster, and the commands that Muster prints bring it back.

use anyhow::{Context as _, Result, ensure};
use muster_api::Reason;
use serde_json::json;
use tokio::process::Command;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::installation::Installation;
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::tls::set_tls;
use crate::scenarios::shared::volumes::folder_of;
use crate::wait::{holds, secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "retained-volumes",
        "old volumes return after an empty cluster has written the birth record: the status and doctor have the patch, after which a member can be replaced",
        retained
    ),
    scenario!(
        Hard,
        "chart-retained-volumes",
        "the same with the etcd chart",
        retained_in_chart
    )
    .needs(&[Tool::Helm]),
    scenario!(
        Hard,
        "one-volume-left",
        "one of three volumes is left, and no birth record: after a new installation, the advised recovery brings its data back",
        one_left
    ),
    scenario!(
        Hard,
        "chart-one-volume-left",
        "the same with the etcd chart",
        one_left_in_chart
    )
    .needs(&[Tool::Helm]),
    scenario!(
        Hard,
        "tls-forgotten",
        "an EtcdCluster without TLS is created over volumes that had it, and no birth record: the status names TLS, and its cure works",
        tls_forgotten
    ),
    scenario!(
        Hard,
        "swapped-volumes",
        "the volumes return in other seats, in three orders: the advised swaps bring back the same members",
        swapped
    )
    .within(600),
    scenario!(
        Hard,
        "chart-swapped-volumes",
        "the same with the etcd chart, without the birth record, in the other two orders",
        swapped_in_chart
    )
    .needs(&[Tool::Helm])
    .within(600),
    scenario!(
        Hard,
        "swapped-volumes-adopted",
        "an adoption in which one seat has its own volume starts from the newest data, whichever seat has that",
        swapped_and_adopted
    )
    .within(600),
    scenario!(
        Hard,
        "two-stay-out",
        "two of five restored members are too far ahead to follow the others: both can be replaced",
        two_stay_out
    )
    .within(720),
];

async fn retained(cx: &Ctx) -> Result<()> {
    return_after_empty_start(&Installation::by_operator(cx)?).await
}

async fn retained_in_chart(cx: &Ctx) -> Result<()> {
    return_after_empty_start(&Installation::by_chart(cx).await?).await
}

async fn return_after_empty_start(installation: &Installation<'_>) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    let (cx, name) = (cluster.cx, cluster.name());
    let (before, volumes) = installation.create().await?;
    cx.step("everything in the namespace is lost, and the volumes are retained");
    for volume in &volumes {
        let retain = json!({ "persistentVolumeReclaimPolicy": "Retain" });
        installation.patch_volume(volume, retain).await?;
    }
    installation.uninstall().await?;
    installation.lose("pvc,configmap,secret").await?;
    cx.watch.given_up(name);
    installation.install().await?;
    cluster.converged(3, secs(180)).await?;
    let empty = cluster.birth().await?["clusterID"].clone();
    installation.uninstall().await?;
    installation.bind(&volumes, [0, 1, 2]).await?;
    cx.watch.given_up(name);
    installation.install().await?;
    ensure!(cluster.converged(3, secs(120)).await? == before, "other members serve");

    let said = installation.doctor_says("patch configmap", 20).await?;
    cx.note(&said);
    if installation.helm.is_none() {
        cluster.says("Degraded", "patch configmap", secs(5)).await?;
    }
    holds("the birth record to stay", secs(10), async || {
        ensure!(cluster.birth().await?["clusterID"] == empty, "it was rewritten");
        Ok(())
    })
    .await?;
    let line = said.lines().find(|line| line.contains("patch configmap"));
    plugin.follow(line.context("no patch")?, "patch configmap").await?;
    installation.is_healthy().await?;

    plugin.tell(&format!("replace {name} 2 --yes --wait")).await?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(after.cluster_id == before.cluster_id, "it is another cluster");
    let keys = [
        installation.own_token_key(0).await?,
        installation.own_token_key(2).await?,
    ];
    ensure!(
        keys[0].is_string() && keys[0] == keys[1],
        "the token keys are of {keys:?}"
    );
    cluster.check_data("before").await
}

async fn one_left(cx: &Ctx) -> Result<()> {
    recover_without_record(&Installation::by_operator(cx)?).await
}

async fn one_left_in_chart(cx: &Ctx) -> Result<()> {
    recover_without_record(&Installation::by_chart(cx).await?).await
}

async fn recover_without_record(installation: &Installation<'_>) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    let (cx, name) = (cluster.cx, cluster.name());
    installation.create().await?;
    // A member applies a write only after it has heard of the commit.
    cluster.check_data("before").await?;
    installation.uninstall().await?;
    installation.lose("configmap").await?;
    cx.kubectl
        .run_line(&format!("delete pvc data-{name}-0 data-{name}-1"))
        .await?;
    cx.watch.given_up(name);
    installation.install().await?;
    if cluster
        .object()
        .await?
        .is_some_and(|object| object["spec"]["tls"].is_null())
    {
        installation.doctor_says("set spec.tls to {mode: Auto}", 30).await?;
        set_tls(cluster, &json!({ "mode": "Auto" })).await?;
    }
    let said = installation.doctor_says("kubectl muster recover", 90).await?;
    cx.note(&said);
    let advice = said.lines().find(|line| line.contains("kubectl muster recover"));
    cx.watch.recovered(name);
    plugin.follow(advice.context("no command")?, "recover").await?;
    cluster.converged(3, secs(120)).await?;
    installation.is_healthy().await?;
    cluster.check_data("before").await
}

async fn tls_forgotten(cx: &Ctx) -> Result<()> {
    let mut installation = Installation::by_operator(cx)?;
    installation.cluster = installation.cluster.with_tls();
    let (cluster, (before, _)) = (installation.cluster, installation.create().await?);
    installation.uninstall().await?;
    installation.lose("configmap").await?;
    cx.causes(Reason::CertificateUnusable);
    cluster.without_tls().apply(3).await?;
    let why = until("why to name TLS", secs(90), async || {
        let why = installation.plugin.tell("why demo").await?;
        ensure!(
            why.contains("last ran with TLS") && !why.contains("muster recover"),
            "{why}"
        );
        Ok(why)
    })
    .await?;
    cx.note(why);
    installation.uninstall().await?;
    installation.lose("configmap").await?;
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["tls"] = json!({ "mode": "Auto" });
    cx.kubectl.apply(&manifest).await?;
    ensure!(cluster.converged(3, secs(180)).await? == before, "other members serve");
    cluster.check_data("before").await
}

async fn swapped(cx: &Ctx) -> Result<()> {
    let installation = Installation::by_operator(cx)?;
    let (before, volumes) = installation.create().await?;
    for order in [[0, 2, 1], [1, 2, 0], [2, 1, 0]] {
        installation.uninstall().await?;
        swap_back(&installation, &before, &volumes, order).await?;
    }
    Ok(())
}

async fn swapped_in_chart(cx: &Ctx) -> Result<()> {
    let installation = Installation::by_chart(cx).await?;
    let (before, volumes) = installation.create().await?;
    for order in [[1, 0, 2], [2, 0, 1]] {
        installation.uninstall().await?;
        installation.lose("configmap").await?;
        swap_back(&installation, &before, &volumes, order).await?;
    }
    Ok(())
}

/// Installs over the volumes in this order, and follows the advice until each seat has its own. Their reclaim policy is `Delete`.
async fn swap_back(
    installation: &Installation<'_>,
    before: &Settled,
    volumes: &[String],
    order: [usize; 3],
) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    installation.bind(volumes, order).await?;
    installation.install().await?;
    let mut followed: Vec<String> = Vec::new();
    let misplaced = (0..3).filter(|seat| order[*seat] != *seat).count();
    for _ in 1..misplaced {
        let command = until("a new swap", secs(90), async || {
            let said = installation.doctor_says("kubectl patch pv", 60).await?;
            let mut commands = said.split('`').filter(|part| part.contains("kubectl patch pv"));
            // The status keeps the message of a deleted pod until the next one reports.
            let pods = cluster.list_pods().await?;
            let new = commands.find(|command| pods.iter().any(|pod| command.contains(&pod.uid)));
            new.map(|command| (command.to_owned(), said.clone()))
                .context("the advice is outdated")
        });
        let (command, said) = command.await?;
        cluster.cx.note(&said);
        plugin.follow(&format!("`{command}`"), "patch pv").await?;
        followed.push(command);
    }
    for command in followed {
        let repeated = plugin.follow(&format!("`{command}`"), "patch pv").await;
        ensure!(repeated.is_err(), "an outdated command has swapped again");
    }
    ensure!(cluster.converged(3, secs(120)).await? == *before, "other members serve");
    ensure!(installation.volumes().await? == volumes, "a seat has another volume");
    installation.is_healthy().await?;
    cluster.check_data("before").await
}

async fn swapped_and_adopted(cx: &Ctx) -> Result<()> {
    let installation = Installation::by_operator(cx)?;
    let cluster = &installation.cluster;
    let (_, volumes) = installation.create().await?;
    installation.uninstall().await?;
    // At equal revisions, the lowest seat bootstraps.
    adopt(&installation, &volumes, [0, 2, 1]).await?;
    ensure!(cluster.birth().await?["seat"] == "0", "another seat has bootstrapped");

    cx.step("seat 0 misses some writes");
    cluster.lead_from(1).await?;
    for container in ["agent", "etcd"] {
        cx.fault(&format!("stop {} {container}", cluster.path(0))).await?;
    }
    cx.world.etcd.put(&cluster.address(1).await?, "later", "kept").await?;
    cx.kubectl.run_line("delete etcdcluster demo --wait=false").await?;
    until("the stopped pod to terminate", secs(60), async || {
        ensure!(cluster.pod(0).await?.terminating, "it is not deleted yet");
        Ok(())
    })
    .await?;
    // It would use up its grace period.
    for container in ["agent", "etcd"] {
        cx.fault(&format!("kill {} {container}", cluster.path(0))).await?;
    }
    until("the pods to go", secs(120), async || {
        ensure!(cluster.pods().await?.is_empty(), "there are pods");
        Ok(())
    })
    .await?;
    adopt(&installation, &installation.volumes().await?, [0, 2, 1]).await?;
    let found = cx.world.etcd.range(&cluster.address(0).await?, "later", true).await?;
    ensure!(found.len() == 1, "the cluster has started from the older data");
    Ok(())
}

async fn adopt(installation: &Installation<'_>, volumes: &[String], order: [usize; 3]) -> Result<()> {
    let (cluster, cx) = (&installation.cluster, installation.cluster.cx);
    installation.lose("configmap").await?;
    installation.bind(volumes, order).await?;
    cx.watch.given_up(cluster.name());
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["bootstrap"] = json!({ "volumes": {} });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(150)).await?;
    cluster.check_data("before").await
}

async fn two_stay_out(cx: &Ctx) -> Result<()> {
    let (cluster, plugin) = (cx.cluster("demo"), Plugin::new(cx)?);
    let before = cluster.create(5).await?;
    cluster.put_data("before").await?;
    restore_three_of_five(&cluster).await?;
    holds("only the older three to be ready", secs(20), async || {
        let ready: Vec<_> = cluster.list_pods().await?.iter().map(|pod| pod.ready).collect();
        ensure!(ready == [true, true, true, false, false], "{ready:?}");
        Ok(())
    })
    .await?;
    let refused = plugin.run("replace demo 0 --yes").await?;
    ensure!(!refused.status.success(), "a member of the quorum was replaced");
    let first = plugin.run("replace demo 3 --yes").await?;
    let said = String::from_utf8_lossy(&first.stderr);
    ensure!(first.status.success(), "{said}");
    cx.note(said.to_string());
    plugin.follow(&said, "replace").await?;
    let after = until("two new members", secs(240), async || {
        let after = cluster.converged(5, secs(5)).await?;
        let kept = after.members.iter().filter(|(name, id)| before.members[*name] == **id);
        let kept: Vec<_> = kept.map(|(name, _)| name.as_str()).collect();
        ensure!(kept == ["demo-0", "demo-1", "demo-2"], "{after:?}");
        Ok(after)
    })
    .await?;
    cluster.reported(&after).await?;
    cluster.check_data("before").await
}

/// Takes the volumes of seats 0 to 2 back by 1,000 writes, and starts those seats before the other two.
async fn restore_three_of_five(cluster: &Cluster<'_>) -> Result<()> {
    let (cx, copies) = (cluster.cx, cluster.cx.scratch("copies")?);
    let on_volume = async |seat: u32, script: &str| {
        let folder = folder_of(cx, &format!("data-{}", cluster.seat(seat))).await?;
        let mut command = Command::new("sh");
        command
            .args(["-c", script, "sh", &folder])
            .arg(copies.join(seat.to_string()));
        ensure!(command.status().await?.success(), "{command:?} failed");
        Ok(())
    };
    let write = async |count: u32| {
        let address = cluster.address(4).await?;
        for number in 0..count {
            cx.world.etcd.put(&address, "overwritten", &number.to_string()).await?;
        }
        anyhow::Ok(())
    };
    cluster.lead_from(4).await?;
    // With fewer entries, the leader has no snapshot to send.
    write(110).await?;
    for seat in 0..3 {
        cx.fault(&format!("stop {} etcd", cluster.path(seat))).await?;
        on_volume(seat, r#"cp --archive "$1" "$2""#).await?;
        cx.fault(&format!("cont {} etcd", cluster.path(seat))).await?;
    }
    write(1_000).await?;
    cx.step("all members stop, and three volumes are restored");
    cx.watch.pause(true);
    for seat in 0..5 {
        for container in ["agent", "etcd"] {
            cx.fault(&format!("stop {} {container}", cluster.path(seat))).await?;
        }
    }
    for seat in 0..3 {
        on_volume(seat, r#"find "$1" -mindepth 1 -delete && cp --archive "$2/." "$1""#).await?;
    }
    cx.kubectl
        .run_line("delete pod demo-0 demo-1 demo-2 --grace-period=1")
        .await?;
    until("the older three to serve", secs(90), async || {
        cx.world.etcd.range(&cluster.address(0).await?, "data/", true).await
    })
    .await?;
    cx.kubectl.run_line("delete pod demo-3 demo-4 --grace-period=1").await?;
    // Their pods may be ready at first.
    tokio::time::sleep(secs(75)).await;
    Ok(())
}
