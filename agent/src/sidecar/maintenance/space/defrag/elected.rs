//! Transfers leadership from a member that is elected while it is being defragmented.
//!
//! Such a member still campaigns. As the leader, it would block the lease renewals and the requests of every member's clients. Its
//! own `Status` waits for the defragmentation, so the other members tell who leads.

use std::time::Duration;

use anyhow::Result;
use futures::future::join_all;
use muster_membership::leader_change::{self, RaftMessage, Responder};
use tokio::time::{sleep, timeout};

use super::super::members::{Member, RESPONSE_TIMEOUT};
use crate::etcd::PeerPort;
use crate::sidecar::context::Context;

const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// How long `MoveLeader` may take. With authentication it never responds, because etcd reads the caller's roles from its database.
const MOVE_TIMEOUT: Duration = Duration::from_millis(500);

/// Keeps leadership away from the local member. `own` is that member as it was before its defragmentation.
pub(super) async fn decline_leadership(ctx: &Context, own: &Responder, others: &[Member]) -> ! {
    loop {
        sleep(POLL_INTERVAL).await;
        let statuses = join_all(
            others
                .iter()
                .map(|member| ctx.etcd.raft_status(&member.url, POLL_INTERVAL)),
        )
        .await;
        let followers: Vec<_> = statuses.into_iter().flatten().collect();
        let Some(transfer) = leader_change::from_blocked(own.raft.status.identity, &followers) else {
            continue;
        };
        let successor = transfer.successor;
        tracing::warn!(%successor, "etcd was elected during its defragmentation; transferring leadership");
        let moved = ctx
            .etcd
            .move_blocked_leader(&ctx.local_url(), successor, MOVE_TIMEOUT)
            .await;
        if moved.is_err()
            && let Some(message) = transfer.message
            && let Err(error) = send(ctx, own, &message).await
        {
            tracing::warn!("cannot transfer leadership: {error:#}");
        }
    }
}

async fn send(ctx: &Context, own: &Responder, message: &RaftMessage) -> Result<()> {
    let sent = async {
        let port = PeerPort::open(&ctx.config.certificates, &ctx.local_url(), own).await?;
        port.send(message).await
    };
    timeout(RESPONSE_TIMEOUT, sent).await?
}
