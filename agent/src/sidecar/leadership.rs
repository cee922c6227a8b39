//! Transfers leadership: with `MoveLeader`, or in the two steps that [`leader_change`] decides.

use std::time::Duration;

use anyhow::{Context as _, Error, Result, bail};
use futures::future::join_all;
use muster_api::crd::leader_change::LeaderChange;
use muster_membership::Identity;
use muster_membership::leader_change::{self, RaftMessage, RaftStatus, Responder};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::context::Context;
use crate::etcd::{Failure, PeerPort};
use crate::net::peer_links::PeerLinks;

/// The timeout of each stage. After the step-down, etcd's own election is due by then.
const STAGE_TIMEOUT: Duration = Duration::from_secs(2);
/// The interval at which a member's `Status` is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(3);
/// The minimum wait for the old leader's last entries to reach its successor, because no API shows the length of a Raft
/// log. A successor that won without them would let those writes time out.
const DELIVERY_TIME: Duration = Duration::from_millis(15);
/// The maximum wait for those entries.
const LONGEST_DELIVERY: Duration = Duration::from_millis(700);
/// The interval at which etcd dials a peer again.
const REDIAL_TIME: Duration = Duration::from_millis(100);

/// A planned transfer. The URLs are client URLs.
#[derive(Debug, Clone, Copy)]
pub(super) struct Transfer<'a> {
    pub(super) ctx: &'a Context,
    pub(super) leader_url: &'a str,
    /// `None` if the successor has not responded lately. `MoveLeader` does not need it.
    pub(super) successor_url: Option<&'a str>,
    pub(super) successor: Identity,
}

/// The state between the two steps.
struct SteppedDown<'a> {
    message: RaftMessage,
    successor_url: &'a str,
    successor: PeerPort,
    sent: Instant,
}

impl<'a> Transfer<'a> {
    /// Returns once the successor leads.
    ///
    /// # Errors
    /// The transfer failed, or its outcome is unknown.
    pub(super) async fn run(self) -> Result<(), Failure> {
        if self.ctx.workload.settings().leader_change == LeaderChange::Assisted {
            match self.step_down().await {
                Ok(state) => {
                    let unknown = |error| Failure::Unknown(format!("etcd elects a leader by itself: {error:#}"));
                    return self.campaign(state).await.map_err(unknown);
                }
                // If the leader has stepped down after all, it refuses MoveLeader.
                Err(error) => tracing::info!("using MoveLeader instead of an assisted leader change: {error:#}"),
            }
        }
        let Identity { cluster, member } = self.successor;
        self.ctx.etcd.move_leader(self.leader_url, cluster, member).await
    }

    async fn step_down(self) -> Result<SteppedDown<'a>> {
        let successor_url = self.successor_url.context("the successor is not responding")?;
        self.check_links().await?;
        let (message, leader, successor) = stage("reading both members", self.prepare(successor_url)).await?;
        let sent = Instant::now();
        stage("asking the leader to step down", leader.send(&message)).await?;
        Ok(SteppedDown {
            message,
            successor_url,
            successor,
            sent,
        })
    }

    /// Checks that the leader has reached every voter that responds. Any other sends by POST instead of a stream, where a few
    /// forwarded writes would block its votes until the old leader knows a new one (`rafthttp/pipeline.go`).
    async fn check_links(self) -> Result<()> {
        let ctx = self.ctx;
        if self.leader_url != ctx.local_url() {
            bail!("the leader runs in another pod");
        }
        let slices = stage("listing the pods", async { Ok(ctx.api.read_slices().await?) }).await?;
        // A stream can still be dialing an old address when etcd's other connections have found the new one.
        let dials_stale = |links: PeerLinks| links.dialed.iter().any(|ip| !slices.seats.contains_key(ip));
        let began = Instant::now();
        while began.elapsed() < STAGE_TIMEOUT && PeerLinks::read().is_some_and(dials_stale) {
            sleep(REDIAL_TIME).await;
        }
        let links = PeerLinks::read().context("cannot read the pod's sockets")?;
        let unreached = (slices.peers.iter())
            .filter(|(seat, _)| !links.reached.iter().any(|ip| slices.seats.get(ip) == Some(seat)));
        let voters = unreached.map(|(seat, pod)| async move {
            let status = ctx
                .etcd
                .raft_status(&ctx.client_url(pod), STAGE_TIMEOUT / 2)
                .await
                .ok()?
                .status;
            (status.identity.cluster == self.successor.cluster && !status.learner).then_some(*seat)
        });
        match join_all(Vec::from_iter(voters)).await.into_iter().flatten().next() {
            Some(seat) => bail!("the leader has not reached {} at its peer URL", ctx.names.pod(seat.0)),
            None => Ok(()),
        }
    }

    /// Decides the first step, and connects to both peer ports, so that a closed one is found while there still is a leader.
    async fn prepare(self, successor_url: &str) -> Result<(RaftMessage, PeerPort, PeerPort)> {
        let (ctx, certificates) = (self.ctx, &self.ctx.config.certificates);
        let committed = await_status(ctx, self.leader_url, |_| true).await?.committed;
        let read = |url| read_member(ctx, url, |it| it.has_applied(committed));
        let (leader, successor) = tokio::try_join!(read(self.leader_url), read(successor_url))?;
        let message = leader_change::step_down(&leader, &successor, self.successor, committed).map_err(Error::msg)?;
        let ports = tokio::try_join!(
            PeerPort::open(certificates, self.leader_url, &leader),
            PeerPort::open(certificates, successor_url, &successor)
        )?;
        Ok((message, ports.0, ports.1))
    }

    async fn campaign(self, state: SteppedDown<'_>) -> Result<()> {
        stage("asking the successor to campaign", async {
            let last = await_status(self.ctx, self.leader_url, |it| {
                it.status.leader != Some(state.message.to)
            })
            .await?;
            tracing::info!("the leader has stepped down, and queues new writes");
            let has_caught_up = |it: &RaftStatus| it.has_applied(last.committed);
            await_status(self.ctx, state.successor_url, has_caught_up).await?;
            // The uncommitted entries are one fsync behind, on a path whose speed the time so far has measured.
            sleep_until(state.sent + (DELIVERY_TIME + 3 * state.sent.elapsed()).min(LONGEST_DELIVERY)).await;
            let successor = read_member(self.ctx, state.successor_url, has_caught_up).await?;
            let message = leader_change::campaign(&state.message, &successor).map_err(Error::msg)?;
            state.successor.send(&message).await
        })
        .await?;
        tracing::info!(member = %self.successor.member, "asked the successor to campaign");
        // The old leader forwards its queue once it knows the new one.
        let is_elected = |it: &RaftStatus| it.status.leader == Some(self.successor.member);
        stage(
            "awaiting the election",
            await_status(self.ctx, self.leader_url, is_elected),
        )
        .await
        .map(drop)
    }
}

/// Runs a stage with its timeout, and names it in the error.
pub(super) async fn stage<T>(name: &'static str, work: impl Future<Output = Result<T>>) -> Result<T> {
    timeout(STAGE_TIMEOUT, work).await.context(name)?.context(name)
}

/// Waits until a member's `Status` is `ready`, and then reads its member list.
pub(super) async fn read_member(ctx: &Context, url: &str, ready: impl Fn(&RaftStatus) -> bool) -> Result<Responder> {
    let raft = await_status(ctx, url, ready).await?;
    let list = ctx.etcd.list(url, &ctx.names).await?;
    Ok(Responder { raft, list })
}

async fn await_status(ctx: &Context, url: &str, ready: impl Fn(&RaftStatus) -> bool) -> Result<RaftStatus> {
    loop {
        let raft = ctx.etcd.raft_status(url, STAGE_TIMEOUT).await?;
        if ready(&raft) {
            return Ok(raft);
        }
        sleep(POLL_INTERVAL).await;
    }
}
