//! Pods restart for many reasons other than a scale-down. In each of these scenarios, the membership must stay the same.

use anyhow::{Context as _, Result, ensure};

use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::judge::Settled;
use crate::kubectl::Kubectl;
use crate::page;
use crate::scenario::{Scenario, Variant, scenario};
use crate::scenarios::shared::steps::{sleep_and_wake, unchanged};
use crate::wait::{secs, until};

pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(
        Main,
        "restart-pod",
        "each pod is deleted in turn: it comes back as the same member",
        restart_pod
    )
    .portable()
    .also_plain()
    .per_commit(&[Variant::Etcd37]),
    scenario!(
        Main,
        "delete-all-pods",
        "all pods are deleted at once: the same members come back",
        delete_all_pods
    )
    .portable(),
    scenario!(
        Main,
        "kill-agent",
        "an agent's process is killed: etcd runs on, and scaling works afterwards",
        kill_agent
    ),
    scenario!(
        Main,
        "drain-node",
        "a node is drained: its member waits and comes back",
        drain_node
    )
    .alone(),
    scenario!(
        Main,
        "orphan-statefulset",
        "the StatefulSet is deleted with --cascade=orphan: made again, nothing restarts",
        orphan
    ),
    scenario!(
        Main,
        "recreate-cluster",
        "the EtcdCluster is deleted and made again over its retained volumes",
        recreate
    ),
    scenario!(
        Main,
        "hibernate",
        "3→0→3 and 1→0→1: the members and their data are as before",
        hibernate
    )
    .portable(),
];

async fn three(cx: &Ctx) -> Result<(Cluster<'_>, Settled)> {
    let cluster = cx.cluster("demo");
    let settled = cluster.create(3).await?;
    cluster.put_data("before").await?;
    Ok((cluster, settled))
}

async fn restart_pod(cx: &Ctx) -> Result<()> {
    let (cluster, before) = three(cx).await?;
    for pod in cluster.pods().await?.into_values() {
        cx.step(format!("kubectl delete pod {}", pod.name));
        cx.kubectl.run_line(&format!("delete pod {}", pod.name)).await?;
        unchanged(&cluster, &before).await?;
        let again = cluster.pods().await?.remove(&pod.name).context("no pod")?;
        ensure!(again.uid != pod.uid, "{} was not deleted", pod.name);
    }
    Ok(())
}

async fn delete_all_pods(cx: &Ctx) -> Result<()> {
    let (cluster, before) = three(cx).await?;
    cx.step("kubectl delete pods --all");
    cx.kubectl.run_line("delete pods --all").await?;
    unchanged(&cluster, &before).await?;
    cx.step("kubectl delete pods --all --grace-period=0 --force");
    cx.kubectl
        .run_line("delete pods --all --grace-period=0 --force")
        .await?;
    unchanged(&cluster, &before).await
}

async fn kill_agent(cx: &Ctx) -> Result<()> {
    let (cluster, before) = three(cx).await?;
    for seat in 0..3 {
        let name = cluster.seat(seat);
        cx.fault(&format!("kill {}/{name} agent", cx.namespace)).await?;
        until(
            &format!("the agent of {name} to be started again"),
            secs(60),
            async || {
                let pod = cluster.pod(seat).await?;
                ensure!(pod.restarts_of("agent") > 0, "it was not restarted");
                ensure!(pod.restarts_of("etcd") == 0, "etcd restarted with it");
                Ok(())
            },
        )
        .await?;
    }
    unchanged(&cluster, &before).await?;
    cluster.scale(5, By::Patch).await?;
    cluster.scale(3, By::Patch).await?;
    unchanged(&cluster, &before).await
}

/// The arguments of the command in the manual.
fn documented_drain(cx: &Ctx) -> Result<String> {
    let text = std::fs::read_to_string(cx.world.bed.root().join("docs/guides/drain-nodes.md"))?;
    let steps = page::steps(&text);
    let arguments = steps.first().and_then(|step| step.script.strip_prefix("kubectl "));
    Ok(arguments.context("the page has no kubectl command")?.trim().to_owned())
}

async fn drain_node(cx: &Ctx) -> Result<()> {
    let (cluster, before) = three(cx).await?;
    let pod = cluster.pod(1).await?;
    let node = pod.node.context("a pod without a node")?;
    let uncordon = {
        let (kubectl, node) = (cx.kubectl.clone(), node.clone());
        async move { kubectl.run_line(&format!("uncordon {node}")).await.map(|_| ()) }
    };
    cx.at_end("uncordon", uncordon);
    let drain = documented_drain(cx)?.replace("NODE", &node);
    cx.step(format!("kubectl {drain}"));
    // The selector leaves the operator and DNS where they are, for the scenarios that follow.
    let selector = cluster.selector();
    cx.kubectl
        .run_line(&format!("{drain} --timeout=180s --pod-selector={selector}"))
        .await?;
    cx.step("drained");
    let others: Vec<_> = cluster.pods().await?.into_values().filter(|pod| pod.ready).collect();
    let address = others
        .first()
        .and_then(|pod| pod.client_address())
        .context("no pod is ready while the node is drained")?;
    let view = cx.world.etcd.fenced_view(&address).await?;
    ensure!(
        view.members.len() == 3,
        "a member left because of a drain: {:?}",
        view.members
    );
    Kubectl::new(&cx.namespace)
        .run_line(&format!("uncordon {node}"))
        .await?;
    unchanged(&cluster, &before).await
}

async fn orphan(cx: &Ctx) -> Result<()> {
    let (cluster, before) = three(cx).await?;
    let old = cluster
        .stateful_set()
        .await?
        .and_then(|set| set.metadata.uid)
        .context("no StatefulSet")?;
    let pods = cluster.pods().await?;
    cx.step("kubectl delete statefulset --cascade=orphan");
    // Without `--wait=false`, kubectl may wait forever: if the StatefulSet is recreated before its next poll, it mistakes the new
    // one for the old.
    cx.kubectl
        .run_line(&format!(
            "delete statefulset {} --cascade=orphan --wait=false",
            cluster.name()
        ))
        .await?;
    until("another StatefulSet", secs(60), async || {
        let new = cluster
            .stateful_set()
            .await?
            .and_then(|set| set.metadata.uid)
            .context("no StatefulSet")?;
        ensure!(new != old, "it is still the old one");
        Ok(())
    })
    .await?;
    unchanged(&cluster, &before).await?;
    for (name, pod) in cluster.pods().await? {
        ensure!(
            pods.get(&name).is_some_and(|before| before.uid == pod.uid),
            "{name} was replaced"
        );
        ensure!(pod.restarts_of("etcd") == 0, "{name}: etcd restarted");
    }
    // The new StatefulSet owns the pods, and their members leave when it is scaled down.
    cluster.scale(1, By::Patch).await?;
    Ok(())
}

async fn recreate(cx: &Ctx) -> Result<()> {
    let (cluster, before) = three(cx).await?;
    cx.step("kubectl delete etcdcluster");
    cx.kubectl
        .run_line(&format!("delete etcdcluster {}", cluster.name()))
        .await?;
    until("the cluster's pods to go", secs(150), async || {
        let pods = cluster.pods().await?;
        ensure!(pods.is_empty(), "still there: {:?}", pods.keys());
        ensure!(
            cluster.stateful_set().await?.is_none(),
            "the StatefulSet is still there"
        );
        Ok(())
    })
    .await?;
    cluster.apply(3).await?;
    unchanged(&cluster, &before).await?;
    cluster.scale(1, By::Patch).await?;
    cluster.check_data("before").await
}

async fn hibernate(cx: &Ctx) -> Result<()> {
    let (cluster, before) = three(cx).await?;
    sleep_and_wake(&cluster, &before, By::Patch).await?;
    sleep_and_wake(&cluster, &before, By::StatefulSet).await?;
    let one = cluster.scale(1, By::Patch).await?;
    sleep_and_wake(&cluster, &one, By::Scale).await
}
