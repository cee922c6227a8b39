//! Reads the members' databases: each one's Status, and on request what only its metrics and its agent know.

use std::time::Duration;

use anyhow::Context as _;
use futures::future::join_all;
use muster_api::protocol::names::{AGENT_PORT, METRICS_PORT};
use muster_api::protocol::status_report::RoomReport;
use muster_membership::{Identity, MemberId};

use crate::etcd::{DatabaseUsage, Failure, ListedMember, MemberStatus};
use crate::net::pod_metrics::{LastCompaction, MetricsPage};
use crate::sidecar::context::Context;
use crate::sidecar::maintenance::followers::report_of;

/// The timeout for each request to a member.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// A member of the cluster.
#[derive(Debug, Clone)]
pub(super) struct Member {
    pub(super) id: MemberId,
    /// The pod's name.
    pub(super) name: String,
    /// The client URL.
    pub(super) url: String,
    pub(super) learner: bool,
    /// Its Status, with the quota; `None` if it did not respond.
    pub(super) status: Option<MemberStatus>,
    /// `None` until [`inspect`] has run, unless Status has failed. The error says why the member cannot be defragmented.
    pub(super) details: Option<Result<Details, String>>,
}

/// What Status does not report about a member that serves reads.
#[derive(Debug, Clone)]
pub(super) struct Details {
    /// The free bytes on its volume.
    pub(super) free: u64,
    /// The number of snapshots that it is sending.
    pub(super) sends: u64,
    pub(super) compaction: LastCompaction,
    /// The number of revisions that compactions have removed since etcd started.
    pub(super) removed: u64,
    /// The bytes of etcd's heap.
    pub(super) heap: u64,
    pub(super) room: RoomReport,
}

impl Member {
    pub(super) fn usage(&self) -> DatabaseUsage {
        self.status.as_ref().map(|status| status.usage).unwrap_or_default()
    }

    pub(super) fn follows(&self, leader: MemberId) -> bool {
        self.status.as_ref().is_some_and(|it| it.status.leader == Some(leader))
    }
}

/// The voters that respond and follow `leader`, if they are a quorum.
pub(super) fn quorum(leader: MemberId, members: &[Member]) -> Option<Vec<&Member>> {
    let voters = members.iter().filter(|member| !member.learner);
    let following: Vec<_> = voters.clone().filter(|member| member.follows(leader)).collect();
    (2 * following.len() > voters.count()).then_some(following)
}

/// Requests every member's Status. Also returns the local member's identity.
///
/// # Errors
/// The local etcd does not respond.
pub(super) async fn read(ctx: &Context) -> Result<(Identity, Vec<Member>), Failure> {
    let url = ctx.local_url();
    let own = ctx.etcd.status(&url, RESPONSE_TIMEOUT).await?.status.identity;
    let ask = async |listed: ListedMember| {
        let status = ctx.etcd.status(&listed.url, RESPONSE_TIMEOUT).await;
        let failure = status.as_ref().err();
        let failure = failure.map(|error| format!("cannot reach {} at {}: {error}", listed.name, listed.url));
        // Another pod may have the address of a member that is down.
        let status = status.ok().filter(|answer| answer.status.identity.member == listed.id);
        Member {
            status: status.map(|status| MemberStatus {
                usage: status.usage.with_options(&ctx.options),
                ..status
            }),
            details: failure.map(Err),
            id: listed.id,
            name: listed.name,
            url: listed.url,
            learner: listed.learner,
        }
    };
    let members = ctx.etcd.listed_members(&url).await?;
    Ok((own, join_all(members.into_iter().map(ask)).await))
}

/// Adds the details of the members that have responded.
pub(super) async fn inspect(ctx: &Context, members: &mut [Member]) {
    let add = async |member: &mut Member| {
        let Some(answer) = &member.status else { return };
        let details = details(ctx, &member.url, answer.status.identity).await;
        member.details = Some(details.map_err(|error| format!("{} {error:#}", member.name)));
    };
    join_all(members.iter_mut().map(add)).await;
}

async fn details(ctx: &Context, url: &str, identity: Identity) -> anyhow::Result<Details> {
    let (agent, etcd, report) = tokio::join!(
        MetricsPage::read(url, AGENT_PORT, RESPONSE_TIMEOUT),
        MetricsPage::read(url, METRICS_PORT, RESPONSE_TIMEOUT),
        report_of(&ctx.config, url, identity)
    );
    (ctx.etcd.reads(url, RESPONSE_TIMEOUT).await).with_context(|| format!("cannot serve reads at {url}"))?;
    let (agent, etcd) = agent.and_then(|agent| Ok((agent, etcd?))).context("has no metrics")?;
    let free = agent.sum("muster_agent_volume_free_bytes", "");
    Ok(Details {
        free: free.context("does not report its volume's free space")? as u64,
        sends: etcd.snapshots(),
        compaction: etcd.last_compaction(),
        removed: etcd.removed_revisions(),
        heap: etcd.heap(),
        room: report
            .context("has an agent that sends no report")?
            .room
            .unwrap_or_default(),
    })
}
