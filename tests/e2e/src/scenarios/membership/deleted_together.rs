//! Pods that are deleted together stop in turn, and none waits in vain.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures::future::join_all;
use serde_json::json;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::{Helm, OPEN};
use crate::injector::Injector;
use crate::scenario::{Scenario, Tool, Variant, scenario};
use crate::scenarios::shared::joint_deletion::{ROWS, play};
use crate::scenarios::shared::replace::replace;
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "turns",
        "all pods of an ephemeral cluster are deleted: they stop in turn, so the data survives",
        ephemeral
    )
    .also_plain()
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "turns-chart",
        "without an operator, two pods or all are deleted, or a rollout is undone: two of three members always run",
        chart
    )
    .within(600)
    .needs(&[Tool::Helm]),
    scenario!(
        Hard,
        "turns-member-down",
        "a pod waits for a member that has just gone down until its time is up, but not for one that has long been down",
        member_down
    ),
    scenario!(
        Hard,
        "turns-long-grace",
        "with a longer grace period, a pod waits for over 2 min until a slow one is back",
        long_grace
    ),
    scenario!(
        Hard,
        "turns-namespace",
        "the namespace is deleted: no pod waits",
        namespace
    ),
];

/// Part of the message of a pod that waits.
const WAITS: &str = "its member serves until";

/// Follows an agent's log until its pod has ended.
async fn last_log(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    let line = format!("logs {} --container=agent --follow", cluster.seat(seat));
    cluster.cx.kubectl.run_line(&line).await
}

async fn ephemeral(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["storage"] = json!({ "ephemeral": {} });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    replace(&cluster, &cluster.uids().await?, "delete pods --all --wait=false").await?;
    let after = cluster.converged(3, secs(60)).await?;
    ensure!(after.cluster_id == before.cluster_id, "{before:?} became {after:?}");
    cluster.check_data("before").await
}

async fn chart(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").without_tls();
    let values = format!("fullnameOverride=demo,image.tag={},replicaCount=3", cx.version);
    let helm = Helm::new(cx, "demo", "deploy/etcd-chart").await?;
    helm.apply("install", &[OPEN, "--set", &values]).await?;
    cluster.converged(3, secs(180)).await?;
    let mut losses = Vec::new();
    for row in ROWS {
        let mut fewest = 3;
        // The two pods are the followers. A leader would stop late even without turns, because it first hands over.
        let round = cluster.leader().await? + 1;
        tokio::select! {
            result = play(&cluster, row, 3, round) => result?,
            result = count_running(&cluster, &mut fewest) => result?,
        }
        losses.extend((fewest != 2).then_some((row, fewest)));
    }
    ensure!(losses.is_empty(), "the fewest members that ran at once: {losses:?}");
    Ok(())
}

/// Keeps lowering `fewest` to the number of members whose peer port is open. A pod's status would lag by seconds.
async fn count_running(cluster: &Cluster<'_>, fewest: &mut usize) -> Result<()> {
    let listens = async |ip: String| matches!(timeout(secs(1), TcpStream::connect((ip, 2380))).await, Ok(Ok(_)));
    loop {
        let addresses = cluster.pods().await?.into_values().filter_map(|pod| pod.ip);
        let answers = join_all(addresses.map(listens)).await;
        *fewest = answers.into_iter().filter(|is_open| *is_open).count().min(*fewest);
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
}

async fn member_down(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    cluster.lead_from(0).await?;
    cx.step("demo-2 gets an image that does not exist");
    cx.kubectl
        .run_line("set image pod/demo-2 etcd=localhost/absent:1")
        .await?;
    cx.kubectl
        .run_line("wait pod/demo-2 --for=condition=Ready=false --timeout=60s")
        .await?;
    let long_down = tokio::time::sleep(secs(70));
    tokio::time::sleep(secs(5)).await;
    cx.kubectl
        .run_line("delete pod demo-1 --grace-period=35 --wait=false")
        .await?;
    let reported = until("the status to name demo-2", secs(20), async || {
        let seat = cluster.seat_status(1).await?.to_string();
        ensure!(seat.contains(&format!("{WAITS} demo-2 is back")), "{seat}");
        Ok(())
    });
    let (log, ()) = tokio::try_join!(last_log(&cluster, 1), reported)?;
    ensure!(log.contains("cannot wait for the other members any longer"), "{log}");
    long_down.await;
    cx.kubectl
        .run_line("wait pod/demo-1 --for=condition=Ready --timeout=60s")
        .await?;
    never_waits(&cluster, 1, "delete pod demo-1 --wait=false").await
}

async fn long_grace(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["podTemplate"] = json!({ "spec": { "terminationGracePeriodSeconds": 300 } });
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    cluster.lead_from(0).await?;
    Injector::start(cx, |pod| {
        if pod["metadata"]["name"] == "demo-2" {
            pod["spec"]["schedulingGates"] = json!([{ "name": "e2e/held" }]);
        }
    })
    .await?;
    let mut old = cluster.uids().await?;
    cx.kubectl
        .run_line("delete pods demo-2 demo-1 demo-0 --wait=false")
        .await?;
    tokio::time::sleep(secs(130)).await;
    old.remove("demo-2");
    // Either follower may have gone first.
    ensure!(
        cluster.pod(0).await?.uid == old["demo-0"],
        "the leader did not wait for demo-2"
    );
    cluster.put_data("meanwhile").await?;
    replace(
        &cluster,
        &old,
        r#"patch pod demo-2 --type=merge -p {"spec":{"schedulingGates":null}}"#,
    )
    .await?;
    cluster.check_data("meanwhile").await
}

async fn namespace(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    let line = format!("delete namespace {} --wait=false", cx.namespace);
    never_waits(&cluster, cluster.leader().await?, &line).await
}

async fn never_waits(cluster: &Cluster<'_>, seat: u32, kubectl: &str) -> Result<()> {
    cluster.cx.step(format!("kubectl {kubectl}"));
    let (log, _) = tokio::try_join!(last_log(cluster, seat), cluster.cx.kubectl.run_line(kubectl))?;
    // The message differs if the StatefulSet is deleted before the pod, as it can be with its namespace.
    ensure!(log.contains("PodEnding") && !log.contains(WAITS), "{log}");
    Ok(())
}
