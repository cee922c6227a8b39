//! Reads the voters that could take over leadership from the local member.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures::future::join_all;
use muster_api::crd::status::SeatPhase;
use muster_api::protocol::status_report::{DiskReport, StatusReport};
use muster_membership::transferee::{self, Transferee};
use muster_membership::{ClusterId, EtcdStatus, Identity};

use crate::etcd::{Failure, ListedMember};
use crate::net::address::host_of;
use crate::net::secure_get::ConnectionPool;
use crate::pod::config::Config;
use crate::sidecar::context::Context;
use crate::sidecar::leadership::Transfer;
use crate::sidecar::observe::{read_report, report_port};

/// The timeout for the local member's Status, which waits for its disk.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for each request to another pod.
const PEER_TIMEOUT: Duration = Duration::from_secs(2);

/// Another voter that serves reads, and is not known to be stopping, leaving or outvoted.
#[derive(Debug, Clone)]
pub(super) struct Follower {
    /// The pod's name.
    pub(super) name: String,
    /// Its client URL.
    pub(super) url: String,
    pub(super) transferee: Transferee,
    /// `None` if its agent does not respond, or reports no disk.
    pub(super) disk: Option<DiskReport>,
}

/// Reads the local member's Status, and then the followers from etcd and their agents. It needs no API server.
///
/// # Errors
/// The local etcd does not respond.
pub(super) async fn read(ctx: &Context) -> Result<(EtcdStatus, Vec<Follower>), Failure> {
    let own = ctx.etcd.status(&ctx.local_url(), LOCAL_TIMEOUT).await?.status;
    let mut others = ctx.etcd.listed_members(&ctx.local_url()).await?;
    others.retain(|other| !other.learner && other.id != own.identity.member);
    let followers = join_all(others.into_iter().map(|other| follower(ctx, own.identity, other))).await;
    Ok((own, followers.into_iter().flatten().collect()))
}

/// Transfers leadership to the best follower.
///
/// # Errors
/// There is none, or the transfer failed.
pub(super) async fn transfer_leadership(ctx: &Context) -> Result<(), Failure> {
    let (own, followers) = read(ctx).await?;
    let candidates: Vec<_> = followers.iter().map(|follower| follower.transferee).collect();
    let none = || Failure::Refused("no voter is available to take over leadership".into());
    let chosen = transferee::choose(&candidates);
    let to = followers.iter().find(|it| Some(it.transferee.id) == chosen);
    transfer_to(ctx, own.identity.cluster, to.ok_or_else(none)?).await
}

/// Transfers leadership to this follower.
///
/// # Errors
/// The transfer failed.
pub(super) async fn transfer_to(ctx: &Context, cluster: ClusterId, to: &Follower) -> Result<(), Failure> {
    let member = to.transferee.id;
    let transfer = Transfer {
        ctx,
        leader_url: &ctx.local_url(),
        successor_url: Some(&to.url),
        successor: Identity { member, cluster },
    };
    transfer.run().await
}

async fn follower(ctx: &Context, leader: Identity, listed: ListedMember) -> Option<Follower> {
    let identity = Identity {
        member: listed.id,
        cluster: leader.cluster,
    };
    // A member that is being defragmented serves no reads.
    let (status, reads, report) = tokio::join!(
        ctx.etcd.status(&listed.url, PEER_TIMEOUT),
        ctx.etcd.reads(&listed.url, PEER_TIMEOUT),
        report_of(&ctx.config, &listed.url, identity)
    );
    let (status, report) = (reads.and(status).ok()?.status, report.ok());
    let is_unfit = |report: &StatusReport| report.terminating || report.outvoted || report.phase == SeatPhase::Leaving;
    if status.identity != identity || report.as_ref().is_some_and(is_unfit) {
        return None;
    }
    let (uptime_seconds, disk) = report.map_or((None, None), |report| (report.uptime_seconds, report.disk));
    Some(Follower {
        name: listed.name,
        url: listed.url,
        transferee: Transferee {
            id: listed.id,
            follows: status.leader == Some(leader.member),
            applied: status.applied,
            uptime_seconds,
            slow_disk: disk.as_ref().is_some_and(|disk| disk.slow),
        },
        disk,
    })
}

/// The report from the agent of the member at this client URL. Checks the identity, because the address may have been
/// reused.
///
/// # Errors
/// The request fails, or another member's agent responds.
pub(super) async fn report_of(config: &Config, url: &str, identity: Identity) -> anyhow::Result<StatusReport> {
    let host = host_of(url)?;
    let report = read_report(&ConnectionPool::default(), config, host, PEER_TIMEOUT).await;
    let report = report.with_context(|| format!("{host}:{}", report_port(config)))?;
    let is_its = report.member_id.is_some_and(|id| id.0 == identity.member.0)
        && report.cluster_id.is_some_and(|id| id.0 == identity.cluster.0);
    ensure!(is_its, "the agent at {host} reports another member");
    Ok(report)
}
