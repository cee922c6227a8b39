//! Failed and slow writes during each planned operation, and the promise of docs/integrations/clients.md.

use anyhow::{Result, ensure};

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::go_client::{manifest, member_urls, service_url};
use crate::scenarios::shared::replace::{replace_pod, roll_out};
use crate::scenarios::shared::steady::{Group, Load, Report, Request};
use crate::wait::secs;

/// A write's deadline in seconds: longer than etcd's own, so that the errors are etcd's.
const TIMEOUT: u32 = 10;

pub(super) async fn walk(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    cx.kubectl.apply(&manifest(&cluster, 3)).await?;
    cluster.converged(3, secs(180)).await?;
    let members = member_urls(&cluster, 0..3);
    // Each client of the Service has one member. Those with the list make sure that every member has clients.
    let groups = [
        Group::of("Service", 10, &[service_url(&cluster)], 10, Request::Put),
        Group::of("members", 2, &members, 50, Request::Put),
    ];
    let mut load = Load::start(&cluster, &groups, TIMEOUT, &members).await?;
    report(cx, &mut load, "idle").await?;

    cluster.scale(5, By::Patch).await?;
    report(cx, &mut load, "3→5").await?;
    cluster.scale(3, By::Patch).await?;
    report(cx, &mut load, "5→3").await?;

    replace_pod(&cluster, (cluster.leader().await? + 1) % 3).await?;
    let replacement = report(cx, &mut load, "replacing a follower").await?;

    roll_out(&cluster, 0).await?;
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
