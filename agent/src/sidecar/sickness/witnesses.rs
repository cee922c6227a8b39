//! Reads the members that can show that a quorum serves.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use muster_membership::sickness::{Others, Witness, others};
use muster_membership::{Identity, Seat};
use tokio::time::timeout;

use crate::kubernetes::PeerAddress;
use crate::sidecar::context::Context;

/// The timeout for each request to a member. One that is slower could not take more clients.
const TIMEOUT: Duration = Duration::from_secs(2);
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
    let mut pending: FuturesUnordered<_> = urls.into_iter().map(|url| witness(ctx, url)).collect();
    let mut witnesses = Vec::new();
    while let Some(witness) = pending.next().await {
        witnesses.extend(witness);
        if let Some(proven) = others(sick, &witnesses) {
            return Some(proven);
        }
    }
    None
}

async fn witness(ctx: &Context, url: String) -> Option<Witness> {
    let list = ctx.etcd.fenced_list(&url, &ctx.names, TIMEOUT).await.ok()?;
    let raft = ctx.etcd.raft_status(&url, TIMEOUT).await.ok()?;
    Some(Witness { list, raft })
}
