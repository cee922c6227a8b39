//! Reads the members that can show that a quorum serves.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use muster_membership::sickness::{Others, Witness, others};
use muster_membership::{Identity, Seat};
use tokio::time::timeout;

use crate::kubernetes::PeerAddress;
use crate::net::address::host_of;
use crate::net::secure_get::ConnectionPool;
use crate::sidecar::context::Context;
use crate::sidecar::observe::read_report;

/// The timeout for each request to a member. One that is slower could not take more clients.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The timeout for a member's agent, which must not hold up the cure of the sick member.
const REPORT_TIMEOUT: Duration = Duration::from_millis(300);
/// How long to wait for the EndpointSlices before DNS is used.
const SLICES_TIMEOUT: Duration = Duration::from_millis(500);

/// The addresses of the other pods, or else the names of these seats.
pub(super) async fn addresses(ctx: &Context, seats: &[Seat]) -> Vec<PeerAddress> {
    match timeout(SLICES_TIMEOUT, ctx.api.read_slices()).await {
        Ok(Ok(slices)) => slices.peers.into_values().collect(),
        _ => seats.iter().map(|seat| ctx.address_by_name(*seat)).collect(),
    }
}

/// Reads the pods and the members at `urls`, until they prove that a quorum of the voters other than `sick` serves.
pub(super) async fn hear(ctx: &Context, sick: Identity, pods: &[PeerAddress], mut urls: Vec<String>) -> Option<Others> {
    // A terminating pod is about to stop serving.
    urls.extend(
        pods.iter()
            .filter(|pod| !pod.terminating)
            .map(|pod| ctx.client_url(pod)),
    );
    urls.extend(ctx.etcd.elsewhere());
    let mut pending: FuturesUnordered<_> = urls.into_iter().map(|url| witness(ctx, sick, url)).collect();
    let mut witnesses = Vec::new();
    while let Some(witness) = pending.next().await {
        witnesses.extend(witness);
        if let Some(proven) = others(sick, &witnesses) {
            return Some(proven);
        }
    }
    None
}

async fn witness(ctx: &Context, sick: Identity, url: String) -> Option<Witness> {
    let list = ctx.etcd.fenced_list(&url, &ctx.names, TIMEOUT).await.ok()?;
    let raft = ctx.etcd.raft_status(&url, TIMEOUT).await.ok()?;
    // Only a follower of the sick member can become its successor.
    let outvoted = raft.status.leader == Some(sick.member) && is_outvoted(ctx, &url).await;
    Some(Witness { list, raft, outvoted })
}

async fn is_outvoted(ctx: &Context, url: &str) -> bool {
    let Ok(host) = host_of(url) else { return false };
    let report = read_report(&ConnectionPool::default(), &ctx.config, host, REPORT_TIMEOUT).await;
    report.is_ok_and(|report| report.outvoted)
}
