//! Failed requests in planned leader changes, with each value of `spec.leaderChange`.

use anyhow::{Result, ensure};
use serde_json::json;

use super::operations::{replace_pod, roll_out};
use super::steady::{Group, Load, Request};
use crate::cluster::By;
use crate::ctx::Ctx;
use crate::go_client::{manifest, member_urls, service_url};
use crate::scenarios::bench::backup_times::percent;
use crate::scenarios::shared::steps::patch;
use crate::wait::secs;

/// Runs both settings side by side, each on its own cluster.
pub(super) async fn compare(cx: &Ctx) -> Result<()> {
    let rounds = percent()?.div_ceil(5);
    let (_, failed) = tokio::try_join!(run(cx, "Standard", rounds), run(cx, "Assisted", rounds))?;
    ensure!(failed == 0, "{failed} writes failed with assisted leader changes");
    Ok(())
}

/// Returns the number of ordinary writes that failed.
async fn run(cx: &Ctx, setting: &str, rounds: u32) -> Result<u32> {
    let cluster = cx.cluster(&setting.to_lowercase()).with_tls();
    cx.kubectl.apply(&manifest(&cluster, 3)).await?;
    patch(&cluster, &json!({ "leaderChange": setting })).await?;
    cluster.converged(3, secs(180)).await?;
    let members = member_urls(&cluster, 0..3);
    let groups = [
        Group::of(
            "writes through the Service",
            6,
            &[service_url(&cluster)],
            5,
            Request::Put,
        ),
        Group::of("writes to the members", 2, &members, 30, Request::Put),
        Group::of("writes with RequireLeader", 1, &members, 20, Request::RequireLeader),
        Group::of("reads", 1, &members, 20, Request::Get),
    ];
    let mut load = Load::start(&cluster, &groups, 10, &members).await?;
    for round in 0..rounds {
        roll_out(&cluster, round).await?;
        cluster.scale(5, By::Patch).await?;
        // The youngest pod takes over, so the leader then leaves.
        while cluster.leader().await? < 3 {
            replace_pod(&cluster, cluster.leader().await?).await?;
            if cluster.leader().await? < 3 {
                replace_pod(&cluster, 4).await?;
            }
        }
        cluster.scale(3, By::Patch).await?;
    }
    let report = load.report().await?;
    load.verify(cx).await?;
    cx.note(format!(
        "{setting}: {} leader changes in {rounds} rounds",
        report.leader_changes
    ));
    report
        .groups
        .iter()
        .for_each(|group| cx.note(format!("{setting}, {group}")));
    Ok(report.groups[..2].iter().flat_map(|group| group.failed.values()).sum())
}
