//! What clients notice when pods are deleted together, or before the others have found the last one's replacement.

use std::collections::BTreeMap;
use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;

use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::go_client::{manifest, member_urls, service_url};
use crate::helm::Helm;
use crate::scenarios::bench::backup_times::percent;
use crate::scenarios::shared::dns::classic_dns;
use crate::scenarios::shared::joint_deletion::{ROWS, play};
use crate::scenarios::shared::replace::{replace_pod, roll_out};
use crate::scenarios::shared::steady::{Group, Load, Report, Request};
use crate::wait::secs;

/// The sums of some rounds.
#[derive(Debug, Default)]
struct Totals {
    writes: u32,
    failed: u32,
    /// For each group, the slowest acknowledged write of each round, in seconds.
    slowest: BTreeMap<String, Vec<f64>>,
    leader_changes: u64,
}

impl Totals {
    fn add(&mut self, cx: &Ctx, report: &Report) {
        self.leader_changes += report.leader_changes;
        for group in &report.groups {
            cx.step(group.to_string());
            self.slowest.entry(group.name.clone()).or_default().push(group.slowest);
            self.writes += group.writes;
            self.failed += group.failed.values().sum::<u32>();
        }
    }
}

/// Runs each row ten times with assisted leader changes and once without, on the chart's cluster, which has no operator.
pub(super) async fn measure(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").without_tls().of_chart();
    let helm = Helm::new(cx, "demo", "deploy/etcd-chart").await?;
    let (mut verb, mut failed) = ("install", 0);
    for size in [3, 5] {
        for (change, rounds) in [("Assisted", percent()?.div_ceil(10)), ("Standard", 1)] {
            let values = format!(
                "auth.rbac.create=false,fullnameOverride=demo,image.tag={},replicaCount={size},leaderChange={change}",
                cx.version
            );
            helm.apply(std::mem::replace(&mut verb, "upgrade"), &["--set", &values])
                .await?;
            let before = cluster.converged(size, secs(120)).await?;
            let mut load = start_load(&cluster, size).await?;
            for row in ROWS {
                let (mut totals, began) = (Totals::default(), Instant::now());
                for round in 0..rounds {
                    play(&cluster, row, size, round).await?;
                    totals.add(cx, &load.report().await?);
                }
                cx.note(format!(
                    "{size} members, {change}, {row:?}, {:.0?} a round: {totals:.2?}",
                    began.elapsed() / rounds
                ));
                failed += if change == "Assisted" { totals.failed } else { 0 };
            }
            load.verify(cx).await?;
            ensure!(
                cluster.converged(size, secs(60)).await? == before,
                "the members changed"
            );
        }
    }
    ensure!(failed == 0, "{failed} writes failed with assisted leader changes");
    Ok(())
}

/// Starts 100 writes a second, half through the Service and half to the list of members.
async fn start_load(cluster: &Cluster<'_>, size: u32) -> Result<Load> {
    let members = member_urls(cluster, 0..size);
    let groups = [
        Group::of("the Service", 5, &[service_url(cluster)], 10, Request::Put),
        Group::of("the members", 2, &members, 25, Request::Put),
    ];
    Load::start(cluster, &groups, 10, &members).await
}

/// Replaces pods while the others dial old addresses. The clients use the Service, whose address stays the same.
pub(super) async fn with_stale_addresses(cx: &Ctx) -> Result<()> {
    classic_dns(cx).await?;
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = manifest(&cluster, 3);
    manifest["spec"]["leaderChange"] = json!("Assisted");
    cx.kubectl.apply(&manifest).await?;
    cluster.converged(3, secs(180)).await?;
    let (service, mut totals) = ([service_url(&cluster)], Totals::default());
    let mut load = Load::start(
        &cluster,
        &[Group::of("the Service", 10, &service, 10, Request::Put)],
        10,
        &service,
    )
    .await?;
    roll_out(&cluster, 0).await?;
    totals.add(cx, &load.report().await?);
    let leader = cluster.leader().await?;
    replace_pod(&cluster, (leader + 1) % 3).await?;
    replace_pod(&cluster, leader).await?;
    totals.add(cx, &load.report().await?);
    load.verify(cx).await?;
    cx.note(format!("{totals:.2?}"));
    ensure!(totals.failed == 0, "{} writes failed", totals.failed);
    Ok(())
}
