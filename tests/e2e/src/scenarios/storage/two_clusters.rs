//! The volumes of two installations meet in one StatefulSet, without a birth record.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::copies::write;
use crate::agent;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::installation::Installation;
use crate::wait::{holds, secs, until};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "two-installations", "recover shows the cluster IDs, chooses none, and names the seat that it cannot see", choice).within(600),
    scenario!(Hard, "chart-two-installations", "the same with the etcd chart", choice_in_chart).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "two-clusters", "after a recovery from the wrong volume, the other two serve while it is down: it prevails on its return, and their command brings the data back", restarts).within(600),
    scenario!(Hard, "chart-two-clusters", "the same with the etcd chart", restarts_in_chart).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "two-clusters-meet", "both clusters serve when they reach each other: only the recorded one continues, and the first command keeps it", both_serve).within(600),
];

/// The volumes by seat, and the IDs of the two clusters.
struct Mixed {
    volumes: [String; 3],
    earlier: String,
    present: String,
}

/// Seat 2 has the volume of an earlier installation with a longer log. Seat 1 has the present one's, and that of seat 0 is not bound yet.
async fn mix(installation: &Installation<'_>) -> Result<Mixed> {
    let (cluster, cx) = (&installation.cluster, installation.cluster.cx);
    let spec = if cluster.has_tls() {
        json!({ "tls": { "mode": "Auto" } })
    } else {
        json!({})
    };
    let create = async |tag: &str, writes: u32| {
        installation.install_with("", spec.clone()).await?;
        cluster.converged(3, secs(180)).await?;
        write(cluster, 0, writes).await?;
        cluster.put_data(tag).await?;
        cluster.check_data(tag).await?;
        // Its rule of one cluster ID does not hold from here on.
        cx.watch.pause(true);
        let (id, volumes) = (
            cluster.birth().await?["clusterID"].clone(),
            installation.volumes().await?,
        );
        for volume in &volumes {
            let retain = json!({ "persistentVolumeReclaimPolicy": "Retain" });
            installation.patch_volume(volume, retain).await?;
        }
        installation.uninstall().await?;
        installation.lose("pvc,configmap").await?;
        anyhow::Ok((id, volumes))
    };
    let (earlier, old) = create("earlier", 300).await?;
    let (present, new) = create("present", 0).await?;
    let volumes = [&new[0], &new[1], &old[2]].map(String::clone);
    for (seat, volume) in (0..).zip(&volumes) {
        if seat > 0 {
            attach(installation, volume).await?;
        }
        claim(cluster, seat, volume).await?;
    }
    installation.install_with("", spec).await?;
    for seat in [1, 2] {
        reports(cluster, seat, "voters respond").await?;
    }
    Ok(Mixed {
        volumes,
        earlier,
        present,
    })
}

/// Creates the PVC of a seat for this volume.
pub(super) async fn claim(cluster: &Cluster<'_>, seat: u32, volume: &str) -> Result<()> {
    let kubectl = &cluster.cx.kubectl;
    let stored = kubectl.get(&format!("pv/{volume}")).await?.context("no volume")?;
    let claim = json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": { "name": format!("data-{}", cluster.seat(seat)) },
        "spec": {
            "accessModes": stored["spec"]["accessModes"], "volumeName": volume,
            "resources": { "requests": stored["spec"]["capacity"] },
        },
    });
    kubectl.apply(&claim).await.map(drop)
}

/// Lets the PVC of the same name bind a retained volume.
pub(super) async fn attach(installation: &Installation<'_>, volume: &str) -> Result<()> {
    let claim = json!({ "claimRef": { "uid": null } });
    installation.patch_volume(volume, claim).await
}

/// The message of a seat's agent, once it has these words.
pub(super) async fn reports(cluster: &Cluster<'_>, seat: u32, words: &str) -> Result<String> {
    until(&format!("seat {seat} to say {words:?}"), secs(120), async || {
        let report = agent::status(&cluster.pod(seat).await?.ip.context("no address")?).await?;
        let why = report["why"].as_str().unwrap_or_default();
        ensure!(why.contains(words), "{why}");
        Ok(why.to_owned())
    })
    .await
}

async fn are_ready(cluster: &Cluster<'_>, expected: [bool; 3]) -> Result<()> {
    let ready = Vec::from_iter(cluster.list_pods().await?.iter().map(|pod| pod.ready));
    ensure!(ready == expected, "{ready:?}");
    Ok(())
}

async fn choice(cx: &Ctx) -> Result<()> {
    choose_the_present_one(&Installation::by_operator(cx)?).await
}

async fn choice_in_chart(cx: &Ctx) -> Result<()> {
    choose_the_present_one(&Installation::by_chart(cx).await?).await
}

async fn choose_the_present_one(installation: &Installation<'_>) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    let (mixed, name) = (mix(installation).await?, cluster.name());
    installation.doctor_says("kubectl muster recover", 30).await?;
    let refused = plugin.run(&format!("recover {name} --yes --force")).await?;
    let said = String::from_utf8_lossy(&[refused.stdout, refused.stderr].concat()).into_owned();
    cluster.cx.note(&said);
    ensure!(!refused.status.success(), "a cluster was chosen: {said}");
    for words in [&mixed.earlier, &mixed.present, &format!("the volume of {name}-0")] {
        ensure!(said.contains(words), "{words:?} is missing: {said}");
    }
    cluster
        .cx
        .note(plugin.tell(&format!("recover {name} --from 1 --yes")).await?);
    attach(installation, &mixed.volumes[0]).await?;
    let choices = reports(cluster, 2, "patch configmap").await?;
    cluster.cx.note(&choices);
    plugin.follow_first(&choices).await?;
    cluster.converged(3, secs(120)).await?;
    installation.is_healthy().await?;
    cluster.check_data("present").await
}

/// Recovers from the earlier installation's volume. While that pod is down, the present cluster gets its quorum back.
async fn split(installation: &Installation<'_>) -> Result<Mixed> {
    let Installation { cluster, plugin, .. } = installation;
    let (mixed, cx, name) = (mix(installation).await?, cluster.cx, cluster.name());
    installation.doctor_says("kubectl muster recover", 30).await?;
    plugin.tell(&format!("recover {name} --from 2 --yes")).await?;
    until("seat 2 to be ready", secs(60), async || {
        are_ready(cluster, [false, false, true]).await
    })
    .await?;
    for container in ["agent", "etcd"] {
        cx.fault(&format!("stop {} {container}", cluster.path(2))).await?;
    }
    // The agent of seat 1 has seen the other cluster, and would keep waiting.
    cx.kubectl.run_line(&format!("delete pod {name}-1")).await?;
    attach(installation, &mixed.volumes[0]).await?;
    // They first wait a minute for the report of seat 2.
    until("seats 0 and 1 to be ready", secs(180), async || {
        are_ready(cluster, [true, true, false]).await
    })
    .await?;
    Ok(mixed)
}

async fn restarts(cx: &Ctx) -> Result<()> {
    go_back(&Installation::by_operator(cx)?).await
}

async fn restarts_in_chart(cx: &Ctx) -> Result<()> {
    go_back(&Installation::by_chart(cx).await?).await
}

/// Ends the fault of seat 2 with this `verb`, and returns the choices once only that seat serves.
async fn recorded_one_returns(installation: &Installation<'_>, verb: &str) -> Result<String> {
    let cluster = &installation.cluster;
    for container in ["agent", "etcd"] {
        let fault = format!("{verb} {} {container}", cluster.path(2));
        cluster.cx.fault(&fault).await?;
    }
    until("only seat 2 to be ready", secs(90), async || {
        are_ready(cluster, [false, false, true]).await
    })
    .await?;
    let choices = reports(cluster, 0, "the birth record names").await?;
    cluster.cx.note(installation.doctor_says("patch configmap", 30).await?);
    ensure!(choices.matches("patch configmap").count() == 2, "{choices}");
    ensure!(choices.matches("has reached revision").count() == 2, "{choices}");
    Ok(choices)
}

async fn go_back(installation: &Installation<'_>) -> Result<()> {
    let Installation { cluster, plugin, .. } = installation;
    let mixed = split(installation).await?;
    let choices = recorded_one_returns(installation, "kill").await?;
    // By then no agent has another reason to read the birth record.
    tokio::time::sleep(secs(45)).await;
    let present = format!(r#""clusterID":"{}""#, mixed.present);
    plugin.follow(&choices, &present).await?;
    until("the serving cluster to stop", secs(20), async || {
        ensure!(!cluster.pod(2).await?.ready, "seat 2 is ready");
        Ok(())
    })
    .await?;
    cluster.converged(3, secs(120)).await?;
    installation.is_healthy().await?;
    cluster.check_data("present").await
}

async fn both_serve(cx: &Ctx) -> Result<()> {
    let installation = Installation::by_operator(cx)?;
    let Installation { cluster, plugin, .. } = &installation;
    split(&installation).await?;
    recorded_one_returns(&installation, "cont").await?;
    cx.kubectl.run_line("delete pod demo-0 demo-1 demo-2").await?;
    holds("only the recorded cluster to be ready", secs(40), async || {
        let pods = cluster.list_pods().await?;
        ensure!(pods.iter().all(|pod| !pod.ready || pod.seat() == Some(2)), "{pods:?}");
        Ok(())
    })
    .await?;
    let said = installation.doctor_says("patch configmap", 30).await?;
    plugin.follow_first(&said).await?;
    cluster.converged(3, secs(120)).await?;
    installation.is_healthy().await?;
    cluster.check_data("earlier").await
}
