//! Members leave, or are removed by another agent if they could not.

use std::time::Duration;

use anyhow::{Result, ensure};
use rustix::process::Signal;
use serde_json::json;

use super::forced_scale_down::{ends_at_one, raised_to};
use crate::cluster::By;
use crate::ctx::Ctx;
use crate::procs;
use crate::scenario::{Scenario, Variant, scenario};
use crate::wait::{holds, secs, until};
use crate::writer::Writer;

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Hard,
        "leader-leaves",
        "3→1 while the leader is on a departing seat: leadership is transferred first",
        leader_leaves
    )
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "last-member-killed",
        "2→1 without any client, and the remaining etcd is killed: it elects itself again",
        last_member_killed
    )
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "removed-stays-out",
        "a removed seat whose pod lives on and restarts does not join again",
        removed_stays_out
    )
    .alone(),
    scenario!(
        Hard,
        "hook-killed",
        "3→2 by kubectl scale statefulset, the pod killed before its hook: cleaned up",
        hook_killed
    )
    .per_commit(&[Variant::Default]),
    scenario!(
        Hard,
        "hook-without-api",
        "3→1 by kubectl scale statefulset while the departing agents cannot reach the API server",
        without_api
    )
    .alone()
    .within(600),
    scenario!(
        Hard,
        "shrink-without-quorum",
        "3→1 by kubectl scale statefulset while two of three members hang, so that none can leave",
        without_quorum
    )
    .within(600),
];

async fn leader_leaves(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    for by in [By::Patch, By::StatefulSet] {
        cluster.lead_from(2).await?;
        let writer = Writer::start(&cluster).await?;
        cluster.scale(1, by).await?;
        let report = writer.finish(&cluster).await?;
        ensure!(
            report.longest_gap < Duration::from_secs(3),
            "no write for {} ms while the leader left",
            report.longest_gap.as_millis()
        );
        cluster.scale(3, By::Patch).await?;
    }
    Ok(())
}

/// Nothing writes after the removal, so only the agent can get its commit into the WAL.
async fn last_member_killed(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(2).await?;
    cluster.put_data("before").await?;
    let before = cluster.scale(1, By::Patch).await?;
    cx.fault(&format!("kill {} etcd", cluster.path(0))).await?;
    let after = cluster.converged(1, secs(45)).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    cluster.check_data("before").await
}

async fn removed_stays_out(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    cx.stop_operator().await?;
    cx.step("the target that a shrinking operator writes, and then the operator is gone");
    let target = json!({ "metadata": { "annotations": { "etcd.etcd.io/shrink": "3->1" } } }).to_string();
    cx.kubectl
        .run(&["patch", "statefulset", cluster.name(), "--type=merge", "-p", &target])
        .await?;
    let alone = async || {
        let address = cluster.address(0).await?;
        let view = cx.world.etcd.fenced_view(&address).await?;
        ensure!(view.members.len() == 1, "members: {:?}", view.members);
        ensure!(
            view.members[0].id == before.members[&cluster.seat(0)],
            "seat 0 is another member: {:?}",
            view.members
        );
        Ok(())
    };
    until("seats 1 and 2 to leave", secs(60), alone).await?;
    ensure!(
        cluster.pods().await?.len() == 3,
        "pods went, although the replicas did not change"
    );
    holds("the removed seats outside", secs(10), alone).await?;
    let ours =
        |process: &procs::Process| process.is_agent_in(&cx.namespace) && !process.has("POD_NAME", &cluster.seat(0));
    for process in procs::find(ours)? {
        process.signal(Signal::KILL)?;
    }
    cx.kubectl.run_line(&format!("delete pod {}", cluster.seat(2))).await?;
    holds("the removed seats outside after a restart", secs(20), alone).await?;
    cx.start_operator().await?;
    // The EtcdCluster still says 3: the operator withdraws what it did not ask for.
    let after = cluster.converged(3, secs(180)).await?;
    ensure!(
        after.cluster_id == before.cluster_id,
        "it is another cluster: {after:?}"
    );
    cluster.check_data("before").await
}

async fn hook_killed(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    cluster.put_data("before").await?;
    cluster.lead_from(0).await?;
    let writer = Writer::start(&cluster).await?;
    for container in ["agent", "etcd"] {
        cx.fault(&format!("stop {} {container}", cluster.path(2))).await?;
    }
    cluster.ask_size(2, By::StatefulSet).await?;
    cx.kubectl
        .run_line(&format!(
            "delete pod {} --grace-period=0 --force --ignore-not-found",
            cluster.seat(2)
        ))
        .await?;
    let after = cluster.converged(2, secs(120)).await?;
    writer.finish(&cluster).await?;
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

async fn without_api(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    cluster.put_data("before").await?;
    let writer = Writer::start(&cluster).await?;
    cx.fault_at_end(&format!("heal {} api", cluster.end(&[1, 2])));
    cx.fault(&format!("cut {} api", cluster.end(&[1, 2]))).await?;
    cluster.ask_size(1, By::StatefulSet).await?;
    // Their hooks cannot know whether to leave. After the grace period, another agent removes their members.
    let after = cluster.converged(1, secs(300)).await?;
    writer.finish(&cluster).await?;
    cluster.check_data("before").await?;
    cluster.reported(&after).await
}

async fn without_quorum(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    for seat in [1, 2] {
        cx.fault(&format!("stop {} etcd", cluster.path(seat))).await?;
    }
    cluster.ask_size(1, By::StatefulSet).await?;
    raised_to(&cluster, 2).await?;
    let address = cluster.address(0).await?;
    holds("seat 0 without a quorum, and as it was", secs(20), async || {
        let members = cx.world.etcd.view(&address).await?.members;
        ensure!(members.len() == 3, "members: {members:?}");
        ensure!(cx.world.etcd.fenced_view(&address).await.is_err(), "there is a quorum");
        Ok(())
    })
    .await?;
    let after = ends_at_one(&cluster, before.cluster_id).await?;
    ensure!(
        after.members[&cluster.seat(0)] == before.members[&cluster.seat(0)],
        "seat 0 is another member: {before:?}, {after:?}"
    );
    Ok(())
}
