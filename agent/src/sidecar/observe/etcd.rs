//! Polls etcd: the local member in every iteration, and the member list and the other seats when the core needs them.

use std::collections::BTreeMap;
use std::time::Instant;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use muster_api::protocol::names::{METRICS_PORT, Names, PEER_PORT};
use muster_membership::{ClusterId, Launcher, MemberList, Reading, Seat, Time, Unread};
use tokio::time::sleep;

use super::Observer;
use super::peers::note_others;
use super::read::{read_if, timed};
use super::unread::Cause;
use super::{ETCD_TIMEOUT, FENCE_TIMEOUT, PEER_TIMEOUT, STORED_TIMEOUT, new_learner, note_view, view};
use crate::etcd::{Failure, MemberStatus, has_no_leader, stored_list};
use crate::kubernetes::PeerAddress;
use crate::sidecar::member::LocalMember;
use crate::sidecar::member::voters::settled_since;

/// The local etcd's responses.
struct LocalEtcd {
    status: Option<Result<LocalStatus, Unread>>,
    /// The responses from its metrics and peer ports, if Status failed.
    stored: Option<Stored>,
}

/// The local etcd as a client sees it.
struct LocalStatus {
    /// When the Status was requested.
    sent: Instant,
    answer: MemberStatus,
    /// Its local member list, unless it is a learner or did not respond.
    members: Option<MemberList>,
}

/// The state of a local etcd that serves no clients, because it is catching up or has had no leader since it started.
struct Stored {
    /// Whether it has no leader; `None` if it did not respond.
    no_leader: Option<bool>,
    /// Its stored member list, while it has no leader.
    list: Option<MemberList>,
}

impl Observer {
    /// Polls the members and records their responses. `list` requests a fenced list, preferably from the given cluster.
    pub(super) async fn observe_etcd(
        &mut self,
        member: &mut LocalMember,
        at: Time,
        peers: bool,
        list: Option<Option<ClusterId>>,
    ) {
        let addresses = member.known_addresses();
        let (local, mut elsewhere, others, members) = tokio::join!(
            self.poll_local(member),
            timed(
                "external members",
                self.poll_external(at, peers || member.has_old_members())
            ),
            timed("the other seats", self.poll_peers(at, &addresses, peers)),
            timed("member list", self.poll_member_list(member, &addresses, list)),
        );
        if !elsewhere.statuses.is_empty() {
            member.observed.version_gap = elsewhere.gap(&self.ctx.config.etcd_image);
            self.ensure_access(member, &mut elsewhere).await;
            self.compare_limits(member, &mut elsewhere).await;
        }
        member.observed.elsewhere.extend(elsewhere.statuses);
        let before = view(&member.observed);
        let no_leader = self.note_local(member, at, local);
        note_view(&mut member.observed, &before, at);
        // Without the EndpointSlices the pods are unknown, and responses from DNS names prove nothing about the seats.
        if let Some(found) = others.filter(|_| member.addresses.is_some()) {
            note_others(member, at, &found);
            let peers = found.into_iter().map(|(seat, other)| (seat, other.peer)).collect();
            member.observed.peers = Reading::saw(at, peers);
        }
        match members {
            Some(Ok((sent, found))) => {
                let sent = self.ctx.time(sent);
                // A late response may be older than the list from another endpoint.
                if member
                    .observed
                    .list
                    .seen
                    .as_ref()
                    .is_none_or(|(known, _)| sent > *known)
                {
                    member.observed.list = Reading::saw(sent, found);
                }
            }
            Some(Err(cause)) => member.observed.list.fail(at, cause),
            None => {}
        }
        self.note_leaderless(member, at, no_leader);
    }

    async fn poll_local(&self, member: &LocalMember) -> LocalEtcd {
        let running = member.observed.launcher == Launcher::Running;
        let url = self.ctx.local_url();
        let enough = if member.observed.is_new_learner(self.ctx.now()) {
            new_learner::RESPONSE_TIMEOUT
        } else {
            ETCD_TIMEOUT
        };
        let status = read_if(running, "the local etcd", ETCD_TIMEOUT, async {
            let (sent, answer) = self.ctx.requests.status(&url, PEER_TIMEOUT, sleep(enough)).await?;
            self.ctx.birth.saw_revisions([answer.usage.revision]);
            let members = if answer.status.learner {
                None
            } else {
                self.ctx.etcd.list(&url, &self.ctx.names).await.ok()
            };
            Ok::<_, Failure>(LocalStatus { sent, answer, members })
        });
        let mut status = status.await;
        let awaits_login = self
            .ctx
            .etcd
            .session()
            .is_some_and(|session| session.awaits_login(&url));
        if awaits_login && matches!(status, Some(Err(Unread::Silent))) {
            status = Some(Err(Unread::Refused("invalid auth token".into())));
        }
        match status {
            // Skip this for a new learner: its other ports are slow too, and it has no outage to report.
            Some(Err(cause)) if !member.observed.is_new_learner(self.ctx.now()) => LocalEtcd {
                status: Some(Err(cause)),
                stored: Some(self.poll_stored(member).await),
            },
            status => LocalEtcd { status, stored: None },
        }
    }

    async fn poll_stored(&self, member: &LocalMember) -> Stored {
        let (metrics, peer) = (self.ctx.local_host(METRICS_PORT), self.ctx.local_host(PEER_PORT));
        let had_none = member.observed.leaderless_since.is_some();
        let no_leader = has_no_leader(&metrics, had_none, STORED_TIMEOUT).await;
        let no_leader = no_leader
            .inspect_err(|error| tracing::trace!(%error, "cannot check whether etcd has a leader"))
            .ok();
        if !no_leader.unwrap_or(had_none) {
            return Stored { no_leader, list: None };
        }
        let list = stored_list(&self.ctx.config.certificates, &peer, &self.ctx.names, STORED_TIMEOUT).await;
        let list = list
            .inspect_err(|error| tracing::trace!(%error, "cannot read the stored member list"))
            .ok();
        Stored { no_leader, list }
    }

    async fn poll_member_list(
        &self,
        member: &LocalMember,
        addresses: &BTreeMap<Seat, PeerAddress>,
        list: Option<Option<ClusterId>>,
    ) -> Option<Result<(Instant, MemberList), Unread>> {
        let expected = list?;
        // A joining seat polls often, so it asks only the voters for as long as they respond. The other pods are busy starting.
        let known = member.observed.list.fresh(self.ctx.now());
        let joined = known.filter(|list| Some(list.cluster) == expected && !list.votes(self.ctx.seat));
        let asked = addresses
            .iter()
            .filter(|(seat, _)| joined.is_none_or(|list| list.votes(**seat)));
        let mut urls: Vec<String> = asked.map(|(_, address)| self.ctx.client_url(address)).collect();
        if member.observed.launcher == Launcher::Running && joined.is_none() {
            urls.push(self.ctx.local_url());
        }
        urls.extend(self.ctx.etcd.elsewhere());
        let names: &Names = &self.ctx.names;
        let sent = urls
            .iter()
            .map(|url| self.ctx.requests.fenced_list(url, names, FENCE_TIMEOUT))
            .collect();
        Some(first_list(sent, expected).await)
    }

    /// Records the local etcd's responses. If Status failed, returns whether its metrics port reports no leader.
    fn note_local(&self, member: &mut LocalMember, at: Time, local: LocalEtcd) -> Option<bool> {
        match local.status {
            Some(Ok(LocalStatus { sent, answer, members })) => {
                member.release = answer.release;
                member.usage = answer.usage;
                if let (Some(_), Some(list)) = (answer.status.leader, &members) {
                    let since = if member.voters.note(list, at) {
                        at
                    } else {
                        member.observed.voters_since.unwrap_or(settled_since(at))
                    };
                    member.observed.voters_since = Some(since);
                }
                if members.is_some() {
                    member.observed.local_list = members;
                    member.observed.local_list_index = Some(answer.status.applied);
                }
                member.observed.local = Reading::saw(self.ctx.time(sent), answer.status);
            }
            Some(Err(cause)) => member.observed.local.fail(at, cause),
            None => {}
        }
        let stored = local.stored?;
        if stored.list.is_some() {
            (member.observed.local_list, member.observed.local_list_index) = (stored.list, None);
        }
        stored.no_leader
    }

    fn note_leaderless(&self, member: &mut LocalMember, at: Time, no_leader: Option<bool>) {
        let status = member.observed.local.fresh(self.ctx.now());
        member.observed.leaderless_since = match status.map(|status| status.leader.is_none()).or(no_leader) {
            Some(true) => member.observed.leaderless_since.or(Some(at)),
            Some(false) => None,
            None => member.observed.leaderless_since,
        };
        // A learner may have almost no data, so it reports no outage.
        let learns = member.identity().is_none_or(|identity| identity.learner);
        if learns || member.observed.leaderless_since.is_none() {
            member.observed.outage = None;
        } else if member.observed.outage.is_none() {
            member.observed.outage = Some(outage(&self.ctx.config.pod));
        }
    }
}

/// Generates an ID for a period without a leader.
fn outage(pod: &str) -> String {
    format!("{pod}-{:08x}", rand::random::<u32>())
}

/// Returns the first fenced list from the expected cluster, or else one from any cluster. If there is none, the error
/// is a refusal if possible, which is more informative than a timeout.
async fn first_list<F>(sent: FuturesUnordered<F>, expected: Option<ClusterId>) -> Result<(Instant, MemberList), Unread>
where
    F: Future<Output = Result<(Instant, MemberList), Failure>>,
{
    let mut sent = sent;
    let mut other = None;
    let mut refusals = Vec::new();
    while let Some(answer) = sent.next().await {
        match answer {
            Ok(found) if expected.is_none_or(|cluster| found.1.cluster == cluster) => return Ok(found),
            Ok(found) => other = Some(found),
            Err(error) => {
                tracing::trace!(%error, "cannot read the member list");
                if let Unread::Refused(message) = error.unread() {
                    refusals.push(message);
                }
            }
        }
    }
    // Choose by sort order, so that the message does not depend on which endpoint responds first.
    let cause = refusals.into_iter().min().map_or(Unread::Silent, Unread::Refused);
    other.ok_or(cause)
}
