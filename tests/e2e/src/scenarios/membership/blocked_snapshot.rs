//! A sound member restarts and needs the leader's snapshot, but a firewall lets no peer connect to it.

use anyhow::{Context as _, Result, ensure};

use crate::ctx::Ctx;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::many_keys::fill_past_the_log;
use crate::wait::secs;

pub(super) const SCENARIOS: &[Scenario] = &[scenario!(
    Hard,
    "snapshot-blocked",
    "a firewall keeps the leader's snapshot from a restarted member: the status names the network first, and opening it is enough",
    firewall
)
.within(720)
.needs(&[Tool::ClientLoad])];

async fn firewall(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    let before = cluster.create(3).await?;
    cluster.put_data("before").await?;
    cluster.lead_from(0).await?;
    cx.watch.pause(true);
    let (pod, ends) = (
        cluster.path(2),
        format!("{} {}", cluster.end(&[0, 1]), cluster.end(&[2])),
    );
    cx.fault_at_end(&format!("heal {ends}"));
    cx.fault(&format!("cut {ends} --ports 2380 --one-way")).await?;
    cx.fault(&format!("stop {pod} agent")).await?;
    cx.fault(&format!("stop {pod} etcd")).await?;
    fill_past_the_log(&cluster).await?;
    cx.fault(&format!("kill {pod} etcd")).await?;
    cx.fault(&format!("cont {pod} agent")).await?;

    let said = cluster.says("Degraded", "has applied nothing", secs(270)).await?;
    cx.note(&said);
    let network = said.find("peer port").context("it does not name the network")?;
    ensure!(said[network..].contains("replace"), "the replacement does not follow");
    ensure!(!cluster.pod(2).await?.ready, "its pod is ready");

    cx.fault(&format!("heal {ends}")).await?;
    let after = cluster.converged(3, secs(180)).await?;
    ensure!(after.members == before.members, "{after:?}");
    cluster.check_data("before").await
}
