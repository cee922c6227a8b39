//! Two nodes lose power. Each cluster has a member on node4, unless its line says otherwise.
//!
//! | Cluster | What happens |
//! |---|---|
//! | `healed` | is healed on its own, although the operator is killed during the waiting time |
//! | `no-room` | has no node for the new pod, and serves with two voters until it gets one |
//! | `manual` | names the command that replaces the member, and an administrator runs it |
//! | `two` | has five members, on both nodes: healing is held |
//! | `evicted` | the operator is killed after the eviction, and the PVC goes while it is down |
//! | `early` | the operator is killed after the order, and the node, node5, returns before the removal |
//! | `late` | the same, but the node returns after the removal |
//! | `halfway` | as `late`, and the operator finds the PVC deleted, but the pod not evicted |

use std::time::Instant;

use anyhow::{Result, ensure};
use futures::{join, try_join};

use super::subject::{PACE, Subject};
use super::{fleet, guard};
use crate::ctx::Ctx;
use crate::kubectl::Kubectl;
use crate::scenarios::shared::plugin::Plugin;
use crate::wait::{holds, secs};
use crate::world::SYSTEM;
use crate::writer::PAUSE;

const ON_NODE4: &[&str] = &["node1", "node2", "node4"];
const ON_NODE5: &[&str] = &["node1", "node2", "node5"];
const ON_BOTH: &[&str] = &["node1", "node2", "node3", "node5", "node4"];
/// The node for the new members.
const SPARE: &[&str] = &["node3"];
/// Seconds from the kill to the removal, at most: 50 for Kubernetes, 120 of `after`, 60 for the agents, and a margin.
const REMOVAL: u64 = 360;

pub(super) async fn alone(cx: &Ctx) -> Result<()> {
    fleet::add(cx, "node4").await?;
    let demo = Subject::create(cx.cluster("demo"), "Automatic", ON_NODE4, PAUSE).await?;
    fleet::offer(&demo.cluster, SPARE).await?;
    guard::play(cx, &[&demo], async {
        demo.cluster.lead_from(demo.target().seat).await?;
        let start = Instant::now();
        cx.fault("kill-node node4").await?;
        demo.part(heals(&demo, start)).await;
        Ok(())
    })
    .await
}

pub(super) async fn together(cx: &Ctx) -> Result<()> {
    let plugin = Plugin::new(cx)?;
    fleet::add(cx, "node4").await?;
    fleet::add(cx, "node5").await?;
    // In plain text, which spares a small machine the handshakes of 26 members.
    let create = |name, mode, nodes| Box::pin(Subject::create(cx.cluster(name).without_tls(), mode, nodes, PACE));
    let (healed, no_room, manual, two, evicted, early, late, halfway) = try_join!(
        create("healed", "Automatic", ON_NODE4),
        create("no-room", "Automatic", ON_NODE4),
        create("manual", "Manual", ON_NODE4),
        create("two", "Automatic", ON_BOTH),
        create("evicted", "Automatic", ON_NODE4),
        // These become Automatic when it is their turn.
        create("early", "Manual", ON_NODE5),
        create("late", "Manual", ON_NODE4),
        create("halfway", "Manual", ON_NODE4),
    )?;
    let all = [&healed, &no_room, &manual, &two, &evicted, &early, &late, &halfway];
    guard::play(cx, &all, async {
        for subject in [&healed, &manual, &evicted, &early, &late, &halfway] {
            fleet::offer(&subject.cluster, SPARE).await?;
        }
        hold_pvc(&evicted).await?;
        healed.cluster.lead_from(healed.target().seat).await?;
        let start = Instant::now();
        try_join!(cx.fault("kill-node node4"), cx.fault("kill-node node5"))?;
        join!(
            healed.part(heals(&healed, start)),
            healed.part(operator_dies_while_waiting(&healed)),
            no_room.part(waits_for_room(&no_room)),
            manual.part(by_hand(&manual, &plugin)),
            evicted.part(is_evicted(&evicted)),
        );
        two.part(is_held(&two)).await;
        without_operator(&evicted, &early, &late, &halfway).await?;
        cx.start_operator().await?;
        let replaced = async |subject: &Subject<'_>| {
            subject.part(async { subject.replaced(120).await.map(drop) }).await;
        };
        join!(
            replaced(&evicted),
            replaced(&late),
            replaced(&halfway),
            early.part(early.unchanged()),
            two.part(two.unchanged()),
            // The old node is back, with the old member's data.
            healed.part(async { healed.cluster.converged(3, secs(30)).await.map(drop) }),
        );
        Ok(())
    })
    .await
}

/// The operator gives three more orders and dies. The agents answer them, and the nodes return.
async fn without_operator(
    evicted: &Subject<'_>,
    early: &Subject<'_>,
    late: &Subject<'_>,
    halfway: &Subject<'_>,
) -> Result<()> {
    let cx = evicted.cluster.cx;
    join!(late.part(is_ordered(late)), halfway.part(is_ordered(halfway)));
    // Last, because its node has only 60 s to return.
    early.part(is_ordered(early)).await;
    try_join!(kill_operator(cx), cx.fault("start-node node5"))?;
    join!(
        early.part(early.returned()),
        late.part(late.removed(120)),
        halfway.part(halfway.removed(120)),
        evicted.part(async {
            release_pvc(&cx.kubectl, &evicted.pvc()).await?;
            does_not_join(evicted).await
        }),
    );
    cx.fault("start-node node4").await?;
    join!(
        late.part(does_not_join(late)),
        halfway.part(async {
            does_not_join(halfway).await?;
            // No kill can be timed between two requests, so the scenario sends the first.
            let delete = format!("delete persistentvolumeclaim {} --wait=false", halfway.pvc());
            cx.kubectl.run_line(&delete).await.map(drop)
        }),
    );
    Ok(())
}

async fn heals(subject: &Subject<'_>, killed: Instant) -> Result<()> {
    let unready = async || {
        ensure!(
            !subject.cluster.pod(subject.target().seat).await?.ready,
            "the pod is ready"
        );
        Ok(Instant::now())
    };
    let noticed = subject.until("Kubernetes to notice", 120, unready).await?;
    let whole = subject.replaced(REMOVAL).await?;
    subject.note(&format!(
        "the leader's node dies with its volume, and healing.after is 2m: noticed after {:.1} s, whole after {:.1} s",
        (noticed - killed).as_secs_f64(),
        (whole - killed).as_secs_f64()
    ));
    Ok(())
}

async fn operator_dies_while_waiting(subject: &Subject<'_>) -> Result<()> {
    subject.says("HealingScheduled", secs(150)).await?;
    let killed = kill_operator(subject.cluster.cx).await;
    subject.cluster.cx.start_operator().await.and(killed)
}

async fn waits_for_room(subject: &Subject<'_>) -> Result<()> {
    subject.removed(REMOVAL).await?;
    let target = subject.target();
    let pending = async || {
        let pod = subject.cluster.pod(target.seat).await?;
        ensure!(pod.uid != target.pod_uid && pod.node.is_none(), "{pod:?}");
        Ok(())
    };
    subject.until("a new pod without a node", 90, pending).await?;
    subject.stays_out(secs(5)).await?;
    let address = subject.cluster.address((target.seat + 1) % 3).await?;
    subject.cluster.cx.world.etcd.put(&address, "two", "voters").await?;
    fleet::offer(&subject.cluster, SPARE).await?;
    subject.replaced(60).await.map(drop)
}

async fn by_hand(subject: &Subject<'_>, plugin: &Plugin<'_>) -> Result<()> {
    let said = subject.says("MemberProbablyLost", secs(REMOVAL)).await?;
    let command = format!("replace {} {}", subject.cluster.name(), subject.target().seat);
    ensure!(said.contains(&command), "the message lacks {command:?}: {said}");
    ensure!(!subject.is_ordered().await?, "the operator gave an order");
    subject.lists(true).await?;
    plugin.tell(&format!("{command} --yes")).await?;
    subject.replaced(180).await.map(drop)
}

/// Checked when the other clusters have had their members removed.
async fn is_held(subject: &Subject<'_>) -> Result<()> {
    subject.says("HealingHeld", secs(10)).await?;
    holds("a cluster that is left alone", secs(10), async || {
        ensure!(!subject.is_ordered().await?, "the operator gave an order");
        subject.lists(true).await
    })
    .await?;
    // The nodes return one at a time, and the second member is not to be replaced in between.
    subject.set_mode("Manual").await
}

async fn is_evicted(subject: &Subject<'_>) -> Result<()> {
    subject.removed(REMOVAL).await?;
    let gone = async || {
        let (uids, old) = (subject.cluster.uids().await?, subject.target().pod_uid);
        ensure!(uids.values().all(|uid| *uid != old), "it is still there");
        Ok(())
    };
    subject.until("the pod on the dead node to go", 60, gone).await?;
    ensure!(subject.is_ordered().await?, "the order went before the PVC");
    Ok(())
}

async fn is_ordered(subject: &Subject<'_>) -> Result<()> {
    subject.set_mode("Automatic").await?;
    let ordered = async || {
        ensure!(subject.is_ordered().await?, "there is none");
        Ok(())
    };
    subject.until("an order", 60, ordered).await
}

/// The seat gets a new pod, which must not join while the order stands.
async fn does_not_join(subject: &Subject<'_>) -> Result<()> {
    let target = subject.target();
    let started = async || {
        let pod = subject.cluster.pod(target.seat).await?;
        ensure!(pod.uid != target.pod_uid && pod.ip.is_some(), "{pod:?}");
        Ok(())
    };
    subject.until("a new pod", 180, started).await?;
    subject.stays_out(secs(20)).await
}

/// Keeps the target's PVC from going, which stops the operator before its last step.
async fn hold_pvc(subject: &Subject<'_>) -> Result<()> {
    let (cx, pvc) = (subject.cluster.cx, subject.pvc());
    let hold = r#"[{"op":"add","path":"/metadata/finalizers/-","value":"e2e.test/hold"}]"#;
    let line = format!("patch persistentvolumeclaim {pvc} --type=json -p {hold}");
    let kubectl = cx.kubectl.clone();
    cx.at_end("the finalizer", async move { release_pvc(&kubectl, &pvc).await });
    cx.kubectl.run_line(&line).await.map(drop)
}

async fn release_pvc(kubectl: &Kubectl, pvc: &str) -> Result<()> {
    let release = r#"{"metadata":{"$deleteFromPrimitiveList/finalizers":["e2e.test/hold"]}}"#;
    let line = format!("patch persistentvolumeclaim {pvc} -p {release}");
    match kubectl.run_line(&line).await {
        Err(error) if !error.to_string().contains("NotFound") => Err(error),
        _ => Ok(()),
    }
}

/// Sends SIGKILL to the operator, and keeps it down.
async fn kill_operator(cx: &Ctx) -> Result<()> {
    let name = "get pods -o jsonpath={.items[0].metadata.name}";
    let pod = Kubectl::new(SYSTEM).run_line(name).await?;
    cx.watch.status_may_be_stale(true);
    cx.fault(&format!("kill {SYSTEM}/{pod} operator")).await?;
    cx.stop_operator().await
}
