//! Other data that a stalled agent, heavy writes or a database too large for a quick hash could hide.

use anyhow::{Context as _, Result, ensure};
use etcd_client::{DeleteOptions, GetOptions, Txn, TxnOp};
use futures::future::try_join_all;
use muster_api::Reason;
use rustix::process::Signal;
use tokio::time::{sleep, timeout};

use super::copies::{Copies, start, write};
use super::other_data::{KEY, ODD, RIGHT, falsified, healed, reading, restore_uneven, start_and_heal, value_at};
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::helm::{Helm, OPEN};
use crate::judge::Settled;
use crate::procs::Process;
use crate::scenario::{Scenario, Tool, scenario};
use crate::scenarios::shared::installation::Installation;
use crate::scenarios::shared::many_keys::{COMPUTED_HASHES, fill, metric};
use crate::scenarios::shared::plugin::Plugin;
use crate::scenarios::shared::replace::replace_pod;
use crate::scenarios::shared::steps::etcd_of;
use crate::wait::{holds, secs, until};
use crate::{etcd, false_alarms, procs};

#[rustfmt::skip]
pub(super) const SCENARIOS: &[Scenario] = &[
    scenario!(Hard, "other-data-stalled-agent", "a member with other data resumes, and its agent stalls for 9 s: no client of the Service gets that data", stalled_agent).within(600),
    scenario!(Hard, "other-data-under-writes", "a member of 40 MB lacks one write, and writes never pause: no client of the Service gets its data, and it replaces itself", missing_write).needs(&[Tool::ClientLoad, Tool::Delay]).within(600),
    scenario!(Hard, "other-data-two-gaps", "two members of 40 MB each lack a different write: the one with both keeps its data, and the status says that no majority agrees", two_gaps).needs(&[Tool::ClientLoad]).within(600),
    scenario!(Hard, "chart-stalled-agent", "other-data-stalled-agent with the etcd chart", stalled_agent_in_chart).needs(&[Tool::Helm]).within(600),
    scenario!(Hard, "chart-gap-under-writes", "other-data-under-writes with the etcd chart", missing_write_in_chart).needs(&[Tool::ClientLoad, Tool::Delay, Tool::Helm]).within(600),
    scenario!(Hard, "chart-two-gaps", "other-data-two-gaps with the etcd chart, where doctor says so", two_gaps_in_chart).needs(&[Tool::ClientLoad, Tool::Helm]).within(600),
    scenario!(Hard, "other-data-last-write", "a member of 40 MB resumes with another last write, at equal revisions and with authentication: it replaces itself", other_last_write).needs(&[Tool::ClientLoad]).every_version().within(600),
    scenario!(Hard, "compared-deletion", "the last revision deletes as many keys as a comparison reads, and then more: the agent stays well within its memory limit", large_deletion).needs(&[Tool::ClientLoad]).alone().within(600),
    scenario!(Hard, "resumed-without-comparison", "a member resumes, and its agent reaches no other member's client port: the agent lets the pod turn ready", cannot_compare).within(300),
];

const NO_MAJORITY: &str = "no majority agrees";

async fn stalled_agent(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    stall_the_agent(cluster, cluster.create(3).await?).await
}

async fn stalled_agent_in_chart(cx: &Ctx) -> Result<()> {
    let (cluster, before) = install_chart(cx).await?;
    stall_the_agent(cluster, before).await
}

async fn stall_the_agent(cluster: Cluster<'_>, before: Settled) -> Result<()> {
    let cx = cluster.cx;
    let copies = restore_uneven(cluster, &[0], &[1, 2], 10).await?;
    let former = etcd_of(&cluster, 0)?.pid;
    let stall = async {
        while !etcd_of(&cluster, 0).is_ok_and(|etcd| etcd.pid != former) {
            sleep(secs(1) / 200).await;
        }
        let agent = agent_of_seat_0(cx)?;
        agent.iter().try_for_each(|process| process.signal(Signal::STOP))?;
        until("its etcd to serve the other data", secs(60), async || {
            let value = value_at(&cluster.address(0).await?).await?;
            ensure!(value == ODD, "it has {value:?}");
            Ok(())
        })
        .await?;
        sleep(secs(9)).await;
        agent.iter().try_for_each(|process| process.signal(Signal::CONT))
    };
    let healing = async {
        let stall = async { timeout(secs(120), stall).await.context("etcd has not started")? };
        tokio::try_join!(cx.kubectl.run_line("delete pod demo-0 --grace-period=1"), stall)?;
        healed(&cluster, &copies, &before, &[0]).await
    };
    reading(&cluster, healing).await.map(drop)
}

async fn missing_write(cx: &Ctx) -> Result<()> {
    let (cluster, before) = create_with_gaps(cx).await?;
    resume_under_writes(cluster, before).await
}

async fn missing_write_in_chart(cx: &Ctx) -> Result<()> {
    let (cluster, before) = install_chart(cx).await?;
    resume_under_writes(cluster, before).await
}

async fn resume_under_writes(cluster: Cluster<'_>, before: Settled) -> Result<()> {
    let cx = cluster.cx;
    prepare_for_gaps(&cluster).await?;
    cx.world.etcd.put(&cluster.address(0).await?, KEY, ODD).await?;
    cluster.lead_from(1).await?;
    cx.watch.pause(true);
    // The member is to be found when it resumes, and not by a periodic comparison before that.
    let pod = cluster.path(0);
    cx.fault(&format!("stop {pod} agent")).await?;
    write_except_at(&cluster, 0, KEY).await?;
    // As from another zone, so that writes fall between any two reads of its agent.
    cx.fault_at_end(&format!("delay {pod} 0"));
    cx.fault(&format!("delay {pod} 30")).await?;
    etcd_of(&cluster, 0)?.signal(Signal::KILL)?;
    let unready = "wait pod/demo-0 --for=condition=Ready=false --timeout=60s";
    cx.kubectl.run_line(unready).await?;
    let healing = async {
        cx.fault(&format!("cont {pod} agent")).await?;
        let copies = Copies::new(cluster, 3)?;
        reading(&cluster, healed(&cluster, &copies, &before, &[0])).await
    };
    let addresses = [cluster.address(1).await?, cluster.address(2).await?];
    let writers = (0..24).map(|writer| overwrite_without_pause(&addresses[writer % 2]));
    tokio::select! {
        after = healing => after.map(drop),
        failure = try_join_all(writers) => failure.map(drop),
    }
}

async fn two_gaps(cx: &Ctx) -> Result<()> {
    let (cluster, before) = create_with_gaps(cx).await?;
    keep_both_writes(cluster, before, cluster.says("Degraded", NO_MAJORITY, secs(60))).await
}

async fn two_gaps_in_chart(cx: &Ctx) -> Result<()> {
    let (cluster, before) = install_chart(cx).await?;
    let installation = Installation {
        cluster,
        helm: None,
        plugin: Plugin::new(cx)?,
    };
    keep_both_writes(cluster, before, installation.doctor_says(NO_MAJORITY, 60)).await
}

/// `report` waits until the difference is reported to the administrator.
async fn keep_both_writes(
    cluster: Cluster<'_>,
    before: Settled,
    report: impl Future<Output = Result<String>>,
) -> Result<()> {
    let cx = cluster.cx;
    prepare_for_gaps(&cluster).await?;
    tokio::try_join!(write_except_at(&cluster, 1, "one"), write_except_at(&cluster, 2, "two"))?;
    write(&cluster, 0, 10).await?;
    start(&cluster, 0).await?;
    let keeps_its_data = async || {
        let notes = false_alarms::recorded(cx, Reason::DataSetAside).await?;
        ensure!(notes.is_empty(), "{notes:?}");
        Ok(())
    };
    holds("the member with both writes to keep them", secs(30), keeps_its_data).await?;
    cx.note(report.await?);
    let hashes = async || metric(&cluster.pod(1).await?.ip.context("no address")?, COMPUTED_HASHES).await;
    let computed = hashes().await?;
    holds("the members to stay, without further hashes", secs(40), async || {
        ensure!(hashes().await? == computed, "clients have paused again");
        keeps_its_data().await
    })
    .await?;
    ensure!(cluster.converged(3, secs(30)).await? == before, "a member has changed");
    Ok(())
}

async fn other_last_write(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo").with_tls();
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["auth"] = serde_json::json!({ "enabled": true });
    cx.kubectl.apply(&manifest).await?;
    let before = cluster.converged(3, secs(180)).await?;
    fill_past_quick_hashes(&cluster).await?;
    let copies = falsified(cluster, &[ODD]).await?;
    copies.restore_and_start(&[1, 2]).await?;
    write(&cluster, 1, 30).await?;
    let after = reading(&cluster, start_and_heal(&cluster, &copies, &before, &[0])).await?;
    cluster.reported(&after).await
}

async fn cannot_compare(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    cluster.lead_from(1).await?;
    let cut = format!("{} {}", cluster.end(&[0]), cluster.end(&[1, 2]));
    cx.fault_at_end(&format!("heal {cut}"));
    cx.fault(&format!("cut {cut} --ports 2379")).await?;
    etcd_of(&cluster, 0)?.signal(Signal::KILL)?;
    until("the agent to give up, and the pod to be ready", secs(120), async || {
        let log = cx.kubectl.run_line("logs demo-0 -c agent").await?;
        ensure!(log.contains("cannot compare this member's data"), "it still tries");
        ensure!(cluster.pod(0).await?.ready, "the pod is not ready");
        Ok(())
    })
    .await
}

/// A deletion's events are the smallest, so they grow the most when the agent decodes them.
async fn large_deletion(cx: &Ctx) -> Result<()> {
    let cluster = cx.cluster("demo");
    cluster.create(3).await?;
    let peak = || {
        let agents = agent_of_seat_0(cx)?;
        agents.first().and_then(Process::peak_kibibytes).context("no agent")
    };
    let usual = peak()?;
    fill_past_quick_hashes(&cluster).await?;
    for keys in [200_000, 400_000] {
        fill(&cluster, "k", keys, 1).await?;
        let prefix = DeleteOptions::new().with_prefix();
        cluster.client().await?.delete("k", Some(prefix)).await?;
        replace_pod(&cluster, 0).await?;
        let growth = peak()?.saturating_sub(usual) / 1_024;
        cx.note(format!("{keys} deletions took {growth} MiB"));
        ensure!(growth < 80, "the limit is 128 MiB");
    }
    for pod in cluster.pods().await?.values() {
        ensure!(pod.restarts.iter().all(|(_, count)| *count == 0), "{pod:?}");
    }
    Ok(())
}

fn agent_of_seat_0(cx: &Ctx) -> Result<Vec<Process>> {
    procs::find(|process| process.is_agent_worker_in(&cx.namespace) && process.has("HOSTNAME", "demo-0"))
}

async fn fill_past_quick_hashes(cluster: &Cluster<'_>) -> Result<()> {
    fill(cluster, "/live/", 4_000, 10_000).await
}

/// A cluster in which [`write_except_at`] works.
async fn create_with_gaps(cx: &Ctx) -> Result<(Cluster<'_>, Settled)> {
    let cluster = cx.cluster("demo");
    let mut manifest = cluster.manifest(3);
    manifest["spec"]["version"] = cx.world.versions.number("newest-3.6")?.into();
    cx.kubectl.apply(&manifest).await?;
    Ok((cluster, cluster.converged(3, secs(180)).await?))
}

/// The same from the etcd chart.
async fn install_chart(cx: &Ctx) -> Result<(Cluster<'_>, Settled)> {
    let cluster = cx.cluster("demo").without_tls().of_chart();
    let tag = cx.world.versions.resolve("newest-3.6")?;
    let values = format!("fullnameOverride=demo,image.tag={tag},replicaCount=3");
    let helm = Helm::new(cx, "demo", "deploy/etcd-chart").await?;
    helm.apply("install", &[OPEN, "--set", &values]).await?;
    Ok((cluster, cluster.converged(3, secs(180)).await?))
}

async fn prepare_for_gaps(cluster: &Cluster<'_>) -> Result<()> {
    cluster.cx.causes(Reason::MembersDiffer);
    cluster.put_data("before").await?;
    fill_past_quick_hashes(cluster).await
}

/// Before 3.7, only the member that receives a transaction refuses it for a read at a future revision (etcd issue 18667).
async fn write_except_at(cluster: &Cluster<'_>, seat: u32, key: &str) -> Result<()> {
    let read = TxnOp::get(key, Some(GetOptions::new().with_revision(1 << 40)));
    let mut client = etcd::connect(&cluster.address(seat).await?).await?;
    let answer = client
        .txn(Txn::new().and_then([TxnOp::put(key, RIGHT, None), read]))
        .await;
    let refusal = answer.err().context("the member has accepted the transaction")?;
    ensure!(refusal.to_string().contains("future revision"), "{refusal}");
    // A member that restarts before it has committed a later write to its database would apply this one after all.
    write(cluster, seat, 1).await?;
    sleep(secs(1)).await;
    Ok(())
}

async fn overwrite_without_pause(address: &str) -> Result<!> {
    let mut client = etcd::connect(address).await?;
    loop {
        // Writes fail while the leader changes.
        if client.put("overwritten", "", None).await.is_err() {
            sleep(secs(1) / 100).await;
        }
    }
}
