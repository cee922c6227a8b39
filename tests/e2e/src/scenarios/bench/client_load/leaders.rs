//! Failed requests in planned leader changes, with each value of `spec.leaderChange`.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use serde_json::json;

use crate::cluster::By;
use crate::ctx::Ctx;
use crate::go_client::{manifest, member_urls, service_url};
use crate::scenarios::bench::backup_times::percent;
use crate::scenarios::shared::replace::{replace_pod, roll_out};
use crate::scenarios::shared::steady::{Group, Load, Report, Request};
use crate::scenarios::shared::steps::patch;
use crate::wait::secs;

/// The sums of all rounds with one setting.
#[derive(Default)]
struct Totals {
    leader_changes: u64,
    /// The requests of each group, and their failures by error.
    groups: [(u32, BTreeMap<String, u32>); 4],
}

impl Totals {
    fn add(&mut self, report: Report) {
        self.leader_changes += report.leader_changes;
        for ((requests, failed), group) in self.groups.iter_mut().zip(report.groups) {
            *requests += group.writes;
            group
                .failed
                .into_iter()
                .for_each(|(error, count)| *failed.entry(error).or_default() += count);
        }
    }
}

/// Runs 20 assisted rounds, and a standard one after every four, on the same cluster.
pub(super) async fn compare(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    cx.kubectl.apply(&manifest(&cluster, 3)).await?;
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
        Group::of("writes to the members", 2, &members, 35, Request::Put),
        Group::of("writes with RequireLeader", 1, &members, 20, Request::RequireLeader),
        Group::of("reads", 1, &members, 20, Request::Get),
    ];
    let mut load = Load::start(&cluster, &groups, 10, &members).await?;
    let mut totals = ["Assisted", "Standard"].map(|setting| (setting, Totals::default()));
    for round in 0..percent()?.div_ceil(4) {
        let (setting, total) = &mut totals[usize::from(round % 5 == 4)];
        patch(&cluster, &json!({ "leaderChange": setting })).await?;
        roll_out(&cluster, round).await?;
        replace_pod(&cluster, cluster.leader().await?).await?;
        cluster.scale(5, By::Patch).await?;
        total.add(load.report().await?);
        // The test's own MoveLeader fails writes, which do not count.
        cluster.lead_from(4).await?;
        let (uncounted, scaled) = tokio::join!(load.report(), cluster.scale(3, By::Patch));
        uncounted.and(scaled)?;
        total.add(load.report().await?);
        cx.step(format!("{setting} so far: {:?}", total.groups));
    }
    load.verify(cx).await?;
    for (setting, total) in &totals {
        cx.note(format!("{setting}: {} leader changes", total.leader_changes));
        for (group, (requests, failed)) in groups.iter().zip(&total.groups) {
            cx.note(format!("{setting}, {requests} {}: {failed:?}", group.name));
        }
    }
    let ordinary = &totals[0].1.groups[..2];
    ensure!(
        ordinary.iter().all(|(_, failed)| failed.is_empty()),
        "writes failed with assisted leader changes: {ordinary:?}"
    );
    Ok(())
}
