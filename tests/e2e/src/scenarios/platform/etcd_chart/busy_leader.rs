//! A leader with a password falls behind in applying its log, so that its agent's logins time out.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use muster_test_support::etcd::connect;

use super::release::Release;
use crate::agent;
use crate::cluster::Cluster;
use crate::ctx::Ctx;
use crate::wait::{holds, secs, until};

pub(super) async fn run(cx: &Ctx) -> Result<()> {
    let release = Release::new(cx, &["etcd.sickMemberPolicy=Report"])
        .await?
        .with_password("first-secret");
    release.install().await?;
    // With both policies, the member stays the leader.
    let annotate = "annotate statefulset shop-etcd etcd.etcd.io/slow-disk-policy=Report";
    cx.kubectl.run_line(annotate).await?;
    let cluster = release.cluster;
    cluster.lead_from(0).await?;
    cx.watch.pause(true);
    let ip = cluster.pod(0).await?.ip.context("no address")?;
    let pod = cluster.path(0);
    cx.fault_at_end(&format!("fast-disk {pod} etcd"));
    cx.fault(&format!("slow-disk {pod} etcd 100")).await?;
    let observe = async {
        until("the status to name the work", secs(60), async || {
            let report = agent::status(&ip).await?;
            ensure!(report["why"].to_string().contains("applying a backlog"), "{report}");
            Ok(())
        })
        .await?;
        // A routine check is due within a minute, and four logins of 10 s must fail.
        holds("no blame on the password", secs(150), async || {
            let report = agent::status(&ip).await?;
            ensure!(report["reason"] != "AuthenticationUnsettled", "{report}");
            Ok(())
        })
        .await
    };
    tokio::select! {
        result = observe => result?,
        result = revoke_leases(&cluster) => result?,
    }
    let follower = cx.world.etcd.status(&cluster.address(1).await?).await?;
    let leader = format!("{:016x}", follower.leader);
    ensure!(agent::status(&ip).await?["memberID"] == leader, "it no longer leads");
    Ok(())
}

/// Revokes ten leases a second through a follower. Each costs the slow member a commit to its database, which takes twice as long.
async fn revoke_leases(cluster: &Cluster<'_>) -> Result<()> {
    let client = connect(&cluster.address(1).await?).await?;
    let ticks = stream::repeat(()).then(|()| tokio::time::sleep(Duration::from_millis(100)));
    let revocations = ticks.map(async |()| {
        let mut client = client.clone();
        let lease = client.lease_grant(600, None).await?.id();
        client.lease_revoke(lease).await?;
        Ok(())
    });
    revocations.buffer_unordered(20).try_collect().await
}
