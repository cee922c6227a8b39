//! Failed and slow writes during each planned operation, and the promise of docs/integrations/clients.md.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};

use super::program::{manifest, member_urls, service_url};
use super::steady::{Group, Load, RECOMMENDED, Report};
use crate::cluster::{By, Cluster};
use crate::ctx::Ctx;
use crate::wait::{secs, until};

/// A write's deadline in seconds: longer than etcd's own, so that the errors are etcd's.
const TIMEOUT: u32 = 10;

pub(super) async fn walk(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    cx.kubectl.apply(&manifest(&cluster, 3)).await?;
    cluster.converged(3, secs(180)).await?;
    let members = member_urls(&cluster, 0..3);
    let group = |name: &str, clients, endpoints, rate| Group {
        name: name.to_owned(),
        clients,
        endpoints,
        keepalive: Some(RECOMMENDED),
        rate,
    };
    // Each client of the Service has one member. Those with the list make sure that every member has clients.
    let groups = [
        group("Service", 10, vec![service_url(&cluster)], 10),
        group("members", 2, members.clone(), 50),
    ];
    let mut load = Load::start(&cluster, &groups, TIMEOUT, &members).await?;
    report(cx, &mut load, "idle").await?;

    cluster.scale(5, By::Patch).await?;
    report(cx, &mut load, "3→5").await?;
    cluster.scale(3, By::Patch).await?;
    report(cx, &mut load, "5→3").await?;

    let follower = cluster.seat((cluster.leader().await? + 1) % 3);
    let mut old = cluster.uids().await?;
    old.retain(|name, _| *name == follower);
    replace(&cluster, &old, &format!("delete pod {follower} --wait=false")).await?;
    let replacement = report(cx, &mut load, "replacing a follower").await?;

    let patch = r#"patch etcdcluster demo --type=merge -p {"spec":{"etcdOptions":["--max-txn-ops=256"]}}"#;
    replace(&cluster, &cluster.uids().await?, patch).await?;
    let transfers = report(cx, &mut load, "roll-out").await?.leader_changes;

    cluster.scale(1, By::Patch).await?;
    report(cx, &mut load, "3→1").await?;
    load.verify(cx).await?;

    for group in &replacement.groups {
        let unnoticed = group.writes > 0 && group.failed.is_empty();
        ensure!(unnoticed, "while a follower was replaced: {group}");
    }
    // The leader's pod is replaced too, so a count of 0 would be a counting error.
    ensure!(transfers == 1, "the roll-out had {transfers} leader changes");
    Ok(())
}

/// Runs kubectl, and waits until the pods with these UIDs are replaced and the cluster is healthy.
async fn replace(cluster: &Cluster<'_>, old: &BTreeMap<String, String>, kubectl: &str) -> Result<()> {
    cluster.cx.step(format!("kubectl {kubectl}"));
    cluster.cx.kubectl.run_line(kubectl).await?;
    until("the pods to be replaced", secs(180), async || {
        let now = cluster.uids().await?;
        let left = old
            .iter()
            .find(|(name, uid)| now.get(*name).is_none_or(|it| it == *uid));
        ensure!(left.is_none(), "not yet {left:?}");
        Ok(())
    })
    .await?;
    cluster.converged(3, secs(60)).await.map(drop)
}

/// Notes what the clients noticed of an operation, and of the two seconds after it.
async fn report(cx: &Ctx, load: &mut Load, operation: &str) -> Result<Report> {
    tokio::time::sleep(secs(2)).await;
    let report = load.report().await?;
    cx.note(format!("{operation}: {} leader changes", report.leader_changes));
    for group in &report.groups {
        cx.note(format!("{operation}, {group}, silent watches: {}", group.silences));
    }
    Ok(report)
}
