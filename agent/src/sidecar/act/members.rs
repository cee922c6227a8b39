//! Membership changes. Each is requested from the leader, and its outcome is recorded.

use std::time::Duration;

use anyhow::Context as _;
use futures::future::try_join_all;
use muster_api::HexId;
use muster_membership::{ClusterId, Identity, MemberId, Reading, RestartStage};
use tokio::time::timeout;

use super::Executor;
use crate::etcd::{Failure, PeerAccess};
use crate::net::secure_get::ConnectionPool;
use crate::sidecar::leadership::Transfer;
use crate::sidecar::member::LocalMember;
use crate::sidecar::member::opened;
use crate::socket::protocol::StopManner;
use crate::socket::server::LauncherPhase;
use crate::volume::MemberRecord;

/// The longest that etcd takes to exit once it is signalled. The launcher kills a leaving etcd after 1 s.
const EXIT_TIMEOUT: Duration = Duration::from_millis(1_200);

/// The timeout for a request to another member's peer port.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(1_000);

impl Executor {
    /// Adds this seat as a learner, and records the member on the volume.
    pub(super) async fn add_learner(&self, member: &mut LocalMember) -> anyhow::Result<()> {
        let (cluster, leader) = self.change_endpoint(member)?;
        // A member that the volume cannot record would be mistaken for another volume's, and removed again.
        if let Err(error) = opened(&mut member.volume)?.rewrite() {
            return Err(refuse(member, format!("cannot write to the volume: {error}")));
        }
        let me = &member.observed.me;
        let peer_url = member.observed.listed_at.as_ref().unwrap_or(&me.peer_url).clone();
        let mut urls = voters_urls(member, cluster);
        urls.retain(|url| *url != leader);
        urls.insert(0, leader);
        member.invalidate_list();
        let added = self.ctx.etcd.add_learner(&urls, cluster, &peer_url).await;
        let added = record_outcome(member, added)?;
        let join = MemberRecord {
            member_id: HexId(added.0),
            cluster_id: HexId(cluster.0),
        };
        member.update_volume(|id| {
            (id.join, id.learner) = (Some(join), true);
            id.join_attempts = id.join_attempts.saturating_add(1);
        })
    }

    /// Changes the local member's peer URL.
    pub(super) async fn change_peer_url(&self, member: &mut LocalMember, peer_url: &str) -> anyhow::Result<()> {
        let (cluster, url) = self.change_endpoint(member)?;
        let own = member.last_status().map(|status| status.identity.member);
        let id = own.ok_or_else(|| anyhow::anyhow!("the local etcd has not reported its member ID"))?;
        if let Err(error) = self.others_listen_as(member, peer_url).await {
            return Err(refuse(member, format!("{error:#}")));
        }
        member.invalidate_list();
        let changed = self.ctx.etcd.change_peer_url(&url, cluster, id, peer_url).await;
        record_outcome(member, changed)
    }

    /// Checks that all other members are reachable with the scheme and port of `peer_url`. Their established
    /// connections would hide a NetworkPolicy that blocks the port, or a rejected certificate.
    async fn others_listen_as(&self, member: &LocalMember, peer_url: &str) -> anyhow::Result<()> {
        let peer = &PeerAccess::of(&self.ctx.config.certificates, peer_url)?;
        let connections = &ConnectionPool::default();
        let asked = member.known_addresses().into_values().map(async |address| {
            let host = format!("{}:{}", address.host, peer.port);
            let answer = connections
                .get(&peer.certificates, &host, "/members", CONNECT_TIMEOUT)
                .await;
            let answer =
                answer.with_context(|| format!("cannot reach {host} with the new peer URL's scheme and port"))?;
            anyhow::ensure!(answer.status() == 200, "{host}: {}", answer.status());
            Ok(())
        });
        try_join_all(asked).await.map(drop)
    }

    pub(super) async fn promote(&self, member: &mut LocalMember, id: MemberId) -> anyhow::Result<()> {
        let (cluster, url) = self.change_endpoint(member)?;
        member.invalidate_list();
        let promoted = self.ctx.etcd.promote(&url, cluster, id).await;
        record_outcome(member, promoted)
    }

    pub(super) async fn remove(&mut self, member: &mut LocalMember, id: MemberId) -> anyhow::Result<()> {
        let is_ending = std::mem::take(&mut self.is_stopping_etcd);
        let (cluster, url) = self.change_endpoint(member)?;
        member.invalidate_list();
        let own = member.last_status().map(|status| status.identity.member);
        if own == Some(id) {
            // The removal makes etcd exit. If the launcher misses this message, the container restarts once more.
            _ = self.ctx.launcher.send_leaving();
        }
        let removed = self.ctx.etcd.remove(&url, cluster, id).await;
        if own == Some(id) && removed.is_ok() && !is_ending {
            // A removed etcd keeps accepting writes for up to 1 s, and fails them all. The signal moves its clients to
            // other members.
            _ = self.ctx.launcher.send_end();
        }
        if !matches!(removed, Err(Failure::Refused(_))) {
            self.persist_commit(&url).await;
        }
        let refused = removed.as_ref().is_err_and(Failure::is_unhealthy_cluster);
        member.observed.removal_refused_at = refused.then(|| self.ctx.now());
        record_outcome(member, removed)
    }

    /// Stops the local etcd, and waits for its exit, which shows that it has finished its requests. The removal would fail them.
    /// The leader also removes a stopped member at once, and a connected one only if the others have been connected for 5 s.
    pub(super) async fn stop_etcd(&mut self, member: &mut LocalMember) -> anyhow::Result<()> {
        // Stop etcd only if there is a leader to request the removal from.
        let (_, url) = self.change_endpoint(member)?;
        anyhow::ensure!(
            url != self.ctx.local_url(),
            "the local etcd is the leader, and must keep running to process its removal"
        );
        self.ctx.launcher.send_end()?;
        self.is_stopping_etcd = true;
        self.exits_within(EXIT_TIMEOUT).await;
        Ok(())
    }

    /// Stops the local etcd. The launcher then asks for a plan, so the core can archive the data or start etcd again.
    pub(super) fn stop_to_rejoin(&self) -> anyhow::Result<()> {
        let LauncherPhase::Running { plan, .. } = self.ctx.launcher.state().phase else {
            anyhow::bail!("etcd is not running");
        };
        Ok(self.ctx.launcher.send_restart(plan, StopManner::AfterRequests)?)
    }

    /// Waits for the local etcd to exit, and returns whether it did.
    pub(super) async fn exits_within(&self, time: Duration) -> bool {
        let mut launcher = self.ctx.launcher.watch();
        let ended = launcher.wait_for(|state| !matches!(state.phase, LauncherPhase::Running { .. }));
        timeout(time, ended).await.is_ok_and(|ended| ended.is_ok())
    }

    pub(super) async fn move_leader(&self, member: &mut LocalMember, to: MemberId) -> anyhow::Result<()> {
        let Some((_, own)) = &member.observed.local.seen else {
            anyhow::bail!("the local etcd's status is no longer known");
        };
        let cluster = own.identity.cluster;
        // Only the leader can transfer leadership, and it may be an external member.
        let leader = own.leader.map(|id| Identity { member: id, cluster });
        let url = leader.and_then(|leader| member.url_of(leader));
        let url = url.unwrap_or_else(|| self.ctx.local_url());
        // In-flight responses would name the previous leader.
        self.ctx.requests.cancel_statuses();
        let moved = self.transfer(member, &url, Identity { member: to, cluster }).await;
        if moved.is_err() {
            // Each attempt can block all writes for an election timeout, which a planned restart is not worth.
            self.ctx.advance_restart(RestartStage::Requested, None);
        }
        record_outcome(member, moved)
    }

    pub(super) async fn transfer(
        &self,
        member: &LocalMember,
        leader_url: &str,
        successor: Identity,
    ) -> Result<(), Failure> {
        Transfer {
            ctx: &self.ctx,
            leader_url,
            successor_url: member.url_of(successor).as_deref(),
            successor,
        }
        .run()
        .await
    }

    /// The cluster and the client URL of its leader, which decides membership changes and responds at once.
    pub(super) fn change_endpoint(&self, member: &mut LocalMember) -> anyhow::Result<(ClusterId, String)> {
        let cluster = match &member.observed.list.seen {
            Some((_, list)) => list.cluster,
            None => anyhow::bail!("the member list is unknown"),
        };
        let leader = member.observed.leader_of(cluster, self.ctx.now());
        let Some(url) = leader.and_then(|id| member.url_of(Identity { member: id, cluster })) else {
            // Make the next poll ask the peers for the leader before this action is retried.
            member.observed.peers = Reading::default();
            return Err(refuse(member, "the leader is not responding".into()));
        };
        Ok((cluster, url))
    }
}

/// The client URLs of the voters that respond.
fn voters_urls(member: &LocalMember, cluster: ClusterId) -> Vec<String> {
    let list = member.observed.list.seen.iter().flat_map(|(_, list)| list.voters());
    list.filter_map(|(id, _)| member.url_of(Identity { member: *id, cluster }))
        .collect()
}

/// Records why the agent does not request a change. The error is no [`Failure`], so the metrics do not count it as etcd's refusal.
fn refuse(member: &mut LocalMember, why: String) -> anyhow::Error {
    member.observed.refusal = Some(why.clone());
    anyhow::Error::msg(why)
}

/// Records etcd's refusal for the seat's message.
fn record_outcome<T>(member: &mut LocalMember, outcome: Result<T, Failure>) -> anyhow::Result<T> {
    // "unhealthy cluster" sounds alarming, but usually means that a member has only just connected.
    let outcome = outcome.map_err(|failure| {
        if failure.is_unhealthy_cluster() {
            Failure::Refused(format!(
                "{failure} (etcd requires its voters to have been connected for 5 s)"
            ))
        } else {
            failure
        }
    });
    member.observed.refusal = match &outcome {
        Ok(_) => None,
        Err(Failure::Refused(why) | Failure::Unknown(why)) => Some(why.clone()),
    };
    Ok(outcome?)
}
