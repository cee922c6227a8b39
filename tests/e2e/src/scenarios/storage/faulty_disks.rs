//! Disks that hang or return I/O errors: what the status says, and the commands that repair the cluster.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::Helm;
use crate::judge::Settled;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::steps::{awaits_recovery, has_event, keeps_its_pods, reason, run_offered, unchanged};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "hung-disk-leader",
        "the status names a former leader's hung disk and one leader, and the member is replaced",
        former_leader
    ),
    scenario!(
        Hard,
        "hung-disk-idle",
        "without writes, a member with a hung disk keeps leading, holds up a rollout, and is replaced",
        idle_leader
    )
    .within(600),
    scenario!(
        Hard,
        "hung-disk-follower",
        "a follower's replacement is withdrawn when its disk returns, and completes when it does not",
        follower
    )
    .within(600),
    scenario!(
        Hard,
        "hung-disk-chart",
        "without an operator, the plugin names the disk and the command that finishes the replacement",
        chart
    )
    .needs(&[Tool::Helm]),
    scenario!(
        Hard,
        "hung-disk-majority",
        "all disks hang, and one returns: the cluster is unavailable, and is recovered from that one",
        majority
    )
    .within(600),
    scenario!(
        Hard,
        "failed-disk",
        "the status names the leader's disk that returns I/O errors, and the member is replaced",
        failed
    ),
];

const HANGS: &str = "the disk hangs";
/// Symptoms, and the advice for other faults.
const MISLEADING: [&str; 5] = [
    "muster recover",
    " network",
    "keeps exiting",
    "cannot start",
    "delete node",
];

async fn former_leader(cx: &Ctx) -> Result<()> {
    let (demo, before) = create(cx).await?;
    hang(&demo, 1).await?;
    write(&demo).await?;
    is_diagnosed(&demo, 1, HANGS).await?;
    let plugin = Plugin::new(cx)?;
    plugin.tell("promote-leader demo 2").await?;
    let seats = plugin.seats().await?;
    let roles: Vec<_> = seats.iter().map(|seat| &seat["role"]).collect();
    ensure!(roles == ["Voter", "Voter", "Leader"], "{seats:?}");
    cx.kubectl
        .run_line("wait etcdcluster demo --for=jsonpath={.status.leader}=demo-2")
        .await?;
    replace(&demo, 1).await?;
    is_replaced(&demo, 1, &before).await
}

async fn idle_leader(cx: &Ctx) -> Result<()> {
    let (demo, before) = create(cx).await?;
    hang(&demo, 1).await?;
    is_diagnosed(&demo, 1, HANGS).await?;
    // Its pod is ready, but the quorum needs both of the others.
    let option = r#"patch etcdcluster demo --type=merge --patch={"spec":{"etcdOptions":["--max-txn-ops=200"]}}"#;
    cx.kubectl.run_line(option).await?;
    keeps_its_pods(&demo).await?;
    replace(&demo, 1).await?;
    let rolled_out = "wait statefulset demo --for=jsonpath={.status.updatedReplicas}=3 --timeout=220s";
    cx.kubectl.run_line(rolled_out).await?;
    is_replaced(&demo, 1, &before).await
}

async fn follower(cx: &Ctx) -> Result<()> {
    let (demo, before) = create(cx).await?;
    hang(&demo, 2).await?;
    write(&demo).await?;
    is_diagnosed(&demo, 2, HANGS).await?;
    replace(&demo, 2).await?;
    demo.says("Healing", "it is removed after", secs(30)).await?;
    thaw(&demo, 2).await?;
    unchanged(&demo, &before).await?;
    has_event(cx, "HealingWithdrawn").await?;

    // Without a write, the pod stays ready.
    hang(&demo, 2).await?;
    demo.says("Degraded", HANGS, secs(60)).await?;
    replace(&demo, 2).await?;
    let after = has_new_member(&demo, 2, &before).await?;
    // The old pod's processes can now continue.
    thaw(&demo, 2).await?;
    unchanged(&demo, &after).await
}

async fn chart(cx: &Ctx) -> Result<()> {
    let helm = Helm::new(cx, "shop", "tests/deploy/chart/parent").await?;
    let values = "etcd.persistence.storageClass=sized,etcd.persistence.size=640Mi";
    helm.apply("install", &["--set", values]).await?;
    let cluster = cx.cluster("shop-etcd").without_tls();
    let before = prepare(&cluster).await?;
    hang(&cluster, 1).await?;
    write(&cluster).await?;
    until("the status to name the disk", secs(60), async || {
        shows(&cluster, "status", 1, HANGS).await
    })
    .await?;
    shows(&cluster, "why", 1, HANGS).await?;
    let said = replace(&cluster, 1).await?;
    run_offered(cx, said.trim_end().trim_end_matches('`')).await?;
    has_new_member(&cluster, 1, &before).await.map(drop)
}

async fn majority(cx: &Ctx) -> Result<()> {
    let (demo, before) = create(cx).await?;
    for seat in 0..3 {
        hang(&demo, seat).await?;
    }
    for seat in 0..3 {
        demo.says("QuorumLost", &place(&demo, seat).await?, secs(60)).await?;
    }
    reason(&demo, "Available", "QuorumLost", 10).await?;
    thaw(&demo, 0).await?;
    ensure!(demo.put_data("lost").await.is_err(), "one disk acknowledged a write");
    awaits_recovery(&demo, 0).await?;
    let plugin = Plugin::new(cx)?;
    let refusal = String::from_utf8(plugin.run("recover demo --yes").await?.stderr)?;
    ensure!(refusal.contains("demo-1, demo-2 is unknown"), "{refusal}");
    cx.watch.recovered("demo");
    plugin.tell("recover demo --from 0 --yes").await?;
    for seat in 1..3 {
        thaw(&demo, seat).await?;
    }
    let after = demo.converged(3, secs(240)).await?;
    ensure!(after.cluster_id != before.cluster_id, "it is the old cluster");
    demo.check_data("before").await
}

async fn failed(cx: &Ctx) -> Result<()> {
    let (demo, before) = create(cx).await?;
    cx.fault(&format!("fail-disk {}", demo.path(1))).await?;
    write(&demo).await?;
    until("Kubernetes to show the symptoms", secs(120), async || {
        let pod = cx.kubectl.get("pod/demo-1").await?.context("no pod")?;
        let etcd = &pod["status"]["containerStatuses"][0];
        ensure!(etcd["state"]["waiting"].is_object(), "{etcd}");
        Ok(())
    })
    .await?;
    is_diagnosed(&demo, 1, "mounted again").await?;
    replace(&demo, 1).await?;
    is_replaced(&demo, 1, &before).await
}

async fn create(cx: &Ctx) -> Result<(Cluster<'_>, Settled)> {
    let demo = cx.cluster("demo");
    let mut manifest = demo.manifest(3);
    manifest["spec"]["storage"] = json!({ "size": "640Mi", "quota": "128Mi", "storageClassName": "sized" });
    cx.kubectl.apply(&manifest).await?;
    Ok((demo, prepare(&demo).await?))
}

/// Writes data, and makes seat 1 the leader.
async fn prepare(cluster: &Cluster<'_>) -> Result<Settled> {
    let settled = cluster.converged(3, secs(180)).await?;
    cluster.put_data("before").await?;
    cluster.lead_from(1).await?;
    Ok(settled)
}

async fn hang(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    let path = cluster.path(seat);
    cluster.cx.fault_at_end(&format!("thaw-disk {path}"));
    cluster.cx.fault(&format!("hang-disk {path}")).await.map(drop)
}

async fn thaw(cluster: &Cluster<'_>, seat: u32) -> Result<()> {
    cluster
        .cx
        .fault(&format!("thaw-disk {}", cluster.path(seat)))
        .await
        .map(drop)
}

/// Makes etcd use its disk. Writes fail until a leader with a faulty disk has a successor.
async fn write(cluster: &Cluster<'_>) -> Result<()> {
    until("writes to succeed", secs(60), async || cluster.put_data("during").await).await
}

async fn place(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    let pod = cluster.pod(seat).await?;
    Ok(format!(
        "PVC data-{} on node {}",
        pod.name,
        pod.node.context("no node")?
    ))
}

/// Checks that the conditions and the plugin name the disk and the `cause`.
async fn is_diagnosed(cluster: &Cluster<'_>, seat: u32, cause: &str) -> Result<()> {
    let said = cluster.says("Degraded", cause, secs(60)).await?;
    ensure!(said.contains(&place(cluster, seat).await?), "{said}");
    cluster.cx.note(said);
    for command in ["status", "doctor", "why"] {
        shows(cluster, command, seat, cause).await?;
    }
    Ok(())
}

async fn shows(cluster: &Cluster<'_>, command: &str, seat: u32, cause: &str) -> Result<()> {
    let output = Plugin::new(cluster.cx)?
        .run(&format!("{command} {}", cluster.name()))
        .await?;
    let shown = String::from_utf8(output.stdout)?;
    let unwrapped = Vec::from_iter(shown.split_whitespace()).join(" ");
    ensure!(
        unwrapped.contains(&place(cluster, seat).await?) && unwrapped.contains(cause),
        "{shown}"
    );
    ensure!(!MISLEADING.iter().any(|words| unwrapped.contains(words)), "{shown}");
    cluster.cx.step(shown);
    Ok(())
}

/// Runs `replace`, and returns its messages.
async fn replace(cluster: &Cluster<'_>, seat: u32) -> Result<String> {
    let output = Plugin::new(cluster.cx)?
        .run(&format!("replace {} {seat} --yes", cluster.name()))
        .await?;
    let said = String::from_utf8(output.stderr)?;
    ensure!(output.status.success() && !said.contains("delete node"), "{said}");
    cluster.cx.step(&said);
    Ok(said)
}

async fn has_new_member(cluster: &Cluster<'_>, seat: u32, before: &Settled) -> Result<Settled> {
    let name = cluster.seat(seat);
    let after = until("a new member", secs(240), async || {
        let after = cluster.converged(3, secs(5)).await?;
        ensure!(
            after.members.get(&name) != before.members.get(&name),
            "it is the old one"
        );
        Ok(after)
    })
    .await?;
    ensure!(after.cluster_id == before.cluster_id, "it is another cluster");
    cluster.check_data("before").await?;
    Ok(after)
}

async fn is_replaced(cluster: &Cluster<'_>, seat: u32, before: &Settled) -> Result<()> {
    cluster.reported(&has_new_member(cluster, seat, before).await?).await
}
