//! The node of each member is replaced in turn, with the clients and the checker of the churn run. During the first round, the
//! node of another cluster's member is cut off from the API server.

use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use futures::{join, try_join};

use super::subject::{PACE, Subject};
use super::{fleet, guard};
use crate::churn::Observation;
use crate::ctx::Ctx;
use crate::wait::{holds, secs};

/// How a node is lost.
#[derive(Debug, Clone, Copy)]
enum End {
    /// The machine and its Node vanish, as a spot instance does.
    Deleted,
    /// The same after a drain, as in an upgrade of a node pool.
    Drained,
    /// The machine dies, and its Node stays.
    Killed,
}

/// The successor of the first node. Until that is needed, it is the node that is cut off.
const CUT: &str = "node7";
/// The node of each round, how it is lost, and its successor.
const ROUNDS: [(&str, End, &str); 3] = [
    ("node4", End::Deleted, CUT),
    ("node5", End::Drained, "node8"),
    ("node6", End::Killed, "node9"),
];

pub(super) async fn rotation(cx: &Ctx) -> Result<()> {
    let nodes = ROUNDS.map(|(node, ..)| node);
    for node in nodes.into_iter().chain([CUT]) {
        fleet::add(cx, node).await?;
    }
    let (rotated, cut) = try_join!(
        Subject::create(cx.cluster("rotated"), "Automatic", &nodes, PACE),
        Subject::create(cx.cluster("cut"), "Automatic", &["node1", "node2", CUT], PACE),
    )?;
    guard::play(cx, &[&rotated, &cut], async {
        fleet::offer(&cut.cluster, &["node3"]).await?;
        // The checker requires that its clients made every revision.
        rotated.stop_writing().await;
        let observation = Observation::start(&rotated.cluster, 1).await?;
        join!(rotated.part(rounds(&rotated)), cut.part(cut_off(&cut)));
        let folder = cx.world.bed.root().join("out/churn").join(&cx.namespace);
        observation.finish(&rotated.cluster, &folder).await.map(drop)
    })
    .await
}

async fn rounds(subject: &Subject<'_>) -> Result<()> {
    for (node, end, successor) in ROUNDS {
        let round = round(subject, node, end, successor).await;
        round.with_context(|| format!("{node} ({end:?})"))?;
    }
    Ok(())
}

async fn round(subject: &Subject<'_>, node: &str, end: End, successor: &'static str) -> Result<()> {
    let cx = subject.cluster.cx;
    subject.aim(node).await?;
    if successor != CUT {
        fleet::add(cx, successor).await?;
    }
    fleet::offer(&subject.cluster, &[successor]).await?;
    let start = Instant::now();
    match end {
        End::Deleted => fleet::remove(cx, node).await?,
        End::Drained => {
            let drain = format!("drain {node} --ignore-daemonsets --delete-emptydir-data --timeout=120s");
            cx.step(format!("kubectl {drain}"));
            cx.kubectl.run_line(&drain).await?;
            fleet::remove(cx, node).await?;
        }
        End::Killed => drop(cx.fault(&format!("kill-node {node}")).await?),
    }
    // At worst 60 s until Kubernetes deletes the pod, twice `after`, and 60 s for the agents.
    let took = subject.replaced(480).await? - start;
    subject.note(&format!("{node} ({end:?}): whole after {:.1} s", took.as_secs_f64()));
    Ok(())
}

async fn cut_off(subject: &Subject<'_>) -> Result<()> {
    let (cx, cut) = (subject.cluster.cx, format!("node:{CUT} api"));
    // The harder case: the agent that would answer the order does not see it.
    subject.cluster.lead_from(subject.target().seat).await?;
    cx.fault_at_end(&format!("heal {cut}"));
    cx.fault(&format!("cut {cut}")).await?;
    let stayed = stays(subject).await;
    // Also after a failure: the rotation needs the node.
    cx.fault(&format!("heal {cut}")).await?;
    stayed?;
    subject.unchanged().await
}

/// Kubernetes gives up on the pod and the operator orders a replacement, but the member responds.
async fn stays(subject: &Subject<'_>) -> Result<()> {
    let refused = async || {
        let object = subject.cluster.object().await?.context("no EtcdCluster")?;
        let answer = &object["status"]["replacement"];
        ensure!(answer["state"] == "MemberAnswers", "the answer is {answer}");
        Ok(())
    };
    subject.until("the agents to refuse", 270, refused).await?;
    // Longer than the agents wait for a silent member.
    holds("the member to stay", secs(70), async || subject.lists(true).await).await?;
    subject.note(&subject.cluster.condition("Healing").await?);
    Ok(())
}
