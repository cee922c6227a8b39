//! Passes a long defragmentation from the leader's agent, which decides on it, to the follower's, which carries it out.
//!
//! Each reads the other's report, so no agent takes commands from the network. A follower's agent looks for an order only while its
//! own database is due.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use muster_api::HexId;
use muster_api::crd::defragmentation::DefragmentationMode;
use muster_api::protocol::status_report::{DefragmentationOrder, DefragmentationResult};
use muster_membership::{MemberId, Seat};
use tokio::sync::watch;
use tokio::time::sleep;

use super::super::members::{Member, RESPONSE_TIMEOUT};
use super::{local, routine};
use crate::net::address::host_of;
use crate::net::secure_get::ConnectionPool;
use crate::process::runtime::send_change;
use crate::sidecar::context::Context;
use crate::sidecar::member::MemberView;
use crate::sidecar::observe::read_report;

/// The interval between reads of the other agent's report.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How long the follower's agent may say nothing about an order.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(30);

/// This agent's orders, as its report shows them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Orders {
    given: watch::Sender<Option<DefragmentationOrder>>,
    taken: watch::Sender<Option<DefragmentationResult>>,
    /// The local member and the seat of its leader, while it may get an order.
    expected: watch::Sender<Option<(MemberId, Seat)>>,
}

impl Orders {
    pub(in super::super) fn start(ctx: &Arc<Context>) -> Self {
        let orders = Self::default();
        tokio::spawn(orders.clone().follow(ctx.clone()));
        orders
    }

    pub(in super::super) fn update(&self, ctx: &Context, view: &MemberView<'_>) {
        let is_automatic = ctx.workload.settings().defragmentation.mode == DefragmentationMode::Automatic;
        let is_due = is_automatic && !view.leads && routine::is_due(view.usage, None);
        send_change(&self.expected, if is_due { member_and_leader(view) } else { None });
    }

    pub(crate) fn given(&self) -> Option<DefragmentationOrder> {
        *self.given.borrow()
    }

    pub(crate) fn taken(&self) -> Option<DefragmentationResult> {
        self.taken.borrow().clone()
    }

    /// Orders the defragmentation of a follower, and waits for its result.
    pub(super) async fn give(&self, ctx: &Context, follower: &Member) -> Result<()> {
        let order = DefragmentationOrder {
            id: HexId(rand::random()),
            member: HexId(follower.id.0),
        };
        self.given.send_replace(Some(order));
        let result = await_result(ctx, follower, order.id).await;
        self.given.send_replace(None);
        result
    }

    async fn follow(self, ctx: Arc<Context>) {
        let connections = ConnectionPool::default();
        let mut expected = self.expected.subscribe();
        while let Ok(Some((me, leader))) = expected.wait_for(Option::is_some).await.map(|expected| *expected) {
            let report = read_report(
                &connections,
                &ctx.config,
                &ctx.address_by_name(leader).host,
                RESPONSE_TIMEOUT,
            )
            .await;
            if let Some(order) = report.ok().and_then(|report| report.defragmentation_order)
                && order.member.0 == me.0
                && self.taken().is_none_or(|taken| taken.id != order.id)
            {
                self.take(&ctx, order.id).await;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn take(&self, ctx: &Context, id: HexId) {
        self.taken.send_replace(Some(DefragmentationResult {
            id,
            finished: false,
            error: None,
        }));
        let error = local::defragment(ctx).await.err().map(|error| format!("{error:#}"));
        self.taken.send_replace(Some(DefragmentationResult {
            id,
            finished: true,
            error,
        }));
    }
}

fn member_and_leader(view: &MemberView<'_>) -> Option<(MemberId, Seat)> {
    let status = view.observed.local.fresh(view.now)?;
    let leader = view.observed.local_list.as_ref()?.members.get(&status.leader?)?;
    Some((status.identity.member, leader.seat?))
}

async fn await_result(ctx: &Context, follower: &Member, id: HexId) -> Result<()> {
    // A draining pod would mistake each new connection for a client.
    let connections = ConnectionPool::default();
    let mut heard_at = ctx.now();
    loop {
        sleep(POLL_INTERVAL).await;
        let report = read_report(&connections, &ctx.config, host_of(&follower.url)?, RESPONSE_TIMEOUT).await;
        let result = report.ok().and_then(|report| report.defragmentation_result);
        match result.filter(|result| result.id == id) {
            Some(DefragmentationResult { error: Some(error), .. }) => bail!("{error}"),
            Some(DefragmentationResult { finished: true, .. }) => return Ok(()),
            Some(_) => heard_at = ctx.now(),
            None => ensure!(
                ctx.now().since(heard_at) < SILENCE_TIMEOUT,
                "the agent of {} does not report on the order; it may have restarted",
                follower.name
            ),
        }
    }
}
