//! The observe stage. It reads the volume, the launcher and the local etcd in every iteration, and the rest when the
//! core needs it.

mod accepted;
mod confirm;
mod deletion;
mod elsewhere;
mod etcd;
mod failed_starts;
mod lasting;
mod launcher;
mod misplaced;
mod new_learner;
mod old_limits;
mod old_users;
mod peers;
mod read;
mod reports;
mod snapshot;
mod unread;
mod volume;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use muster_membership::timing::{FRESHNESS, READ_TIMEOUT};
use muster_membership::{MemberId, MemberList, Need, Observed, Reading, Seat, Time, Unread, Workload};
use tokio::sync::watch;

use self::failed_starts::reset_failed_starts;
pub(super) use self::lasting::LASTING;
use self::lasting::LastingWait;
use self::old_limits::OldLimits;
use self::old_users::OldUsers;
pub(super) use self::peers::{read_report, report_port};
use self::read::{merge_reading, read_if};
pub(super) use self::unread::refusal;
use super::context::Context;
use super::member::LocalMember;
use super::rollback::observe::RollbackObserver;
use crate::etcd::LIST_TIMEOUT;
use crate::kubernetes::Slices;
use crate::net::secure_get::ConnectionPool;
use crate::pod::root_password::LENGTHS;
use crate::socket::protocol::LaunchId;

/// How long to wait for one etcd or agent. A later response from etcd is used in the next poll.
const PEER_TIMEOUT: Duration = Duration::from_millis(1_000);
/// The timeout for a linearizable read and the member list that follows it.
pub(super) const FENCE_TIMEOUT: Duration = Duration::from_millis(1_750);
/// The timeout for each of the local etcd's metrics and peer ports. They work without a quorum, and are read if Status
/// fails.
const STORED_TIMEOUT: Duration = Duration::from_millis(400);
/// The timeout for API server reads.
const API_TIMEOUT: Duration = Duration::from_millis(2_200);
/// The total timeout for reading all members and agents, which follows the API server reads.
const ETCD_TIMEOUT: Duration = Duration::from_millis(1_800);
// A poll must fit within the core's limit, or the core would request the same reads again forever.
const _: () = assert!(API_TIMEOUT.as_millis() + ETCD_TIMEOUT.as_millis() <= READ_TIMEOUT.as_millis());
// The local etcd's ports are read sequentially.
const _: () = assert!(PEER_TIMEOUT.as_millis() + 2 * STORED_TIMEOUT.as_millis() <= ETCD_TIMEOUT.as_millis());
const _: () = assert!(PEER_TIMEOUT.as_millis() + LIST_TIMEOUT.as_millis() <= ETCD_TIMEOUT.as_millis());
const _: () = assert!(FENCE_TIMEOUT.as_millis() <= ETCD_TIMEOUT.as_millis());

type View = (Option<MemberId>, Option<MemberList>);

/// Reads the volume, the launcher, the API server and etcd into a [`LocalMember`].
pub(crate) struct Observer {
    ctx: Arc<Context>,
    /// The StatefulSet, as the watch last reported it.
    hint: watch::Receiver<Option<Workload>>,
    /// The connections to other agents.
    report_connections: ConnectionPool,
    /// The launcher process during which a preStop hook called. The next process belongs to a new container.
    hook_called_in: Option<LaunchId>,
    /// Whether the EndpointSlices have shown this pod as terminating, which is final.
    pod_terminating: bool,
    /// When the pods were last read for this pod's deletion.
    pods_read_at: Option<Time>,
    /// The seat of each address in the EndpointSlices.
    seats: BTreeMap<IpAddr, Seat>,
    /// The number of etcd exits that were processed.
    exits_seen: u64,
    /// The term and index of the WAL's last entry, when the running etcd was first seen with a claim for a recovery.
    entry_at_claim: Option<(u64, u64)>,
    /// The request limits of the cluster that is being migrated.
    old_limits: OldLimits,
    /// The agents' access to that cluster.
    old_users: OldUsers,
    rollback: RollbackObserver,
    pub(super) lasting: LastingWait,
}

impl Observer {
    /// Creates an observer. `hint` is the output of the StatefulSet's watch.
    pub(crate) fn new(ctx: Arc<Context>, hint: watch::Receiver<Option<Workload>>) -> Self {
        Self {
            ctx,
            hint,
            report_connections: ConnectionPool::default(),
            hook_called_in: None,
            pod_terminating: false,
            pods_read_at: None,
            seats: BTreeMap::new(),
            exits_seen: 0,
            entry_at_claim: None,
            old_limits: OldLimits::default(),
            old_users: OldUsers::default(),
            rollback: RollbackObserver::default(),
            lasting: LastingWait::default(),
        }
    }

    /// Reads the local state, and everything in `needs`.
    pub(crate) async fn observe(&mut self, member: &mut LocalMember, needs: &BTreeSet<Need>) {
        self.note_own_url(member);
        self.observe_volume(member);
        member.hooks.retain(|hook| !hook.is_gone());
        member.observed.hook_waits = !member.hooks.is_empty();
        member.observed.restart = *self.ctx.restart.borrow();
        self.observe_launcher(member);
        self.observe_late_entries(member);
        // Two changes between polls can cancel out, so comparing values is not enough.
        let changed = self.hint.has_changed().unwrap_or(false);
        let hint = *self.hint.borrow_and_update();
        note_hint(&mut member.observed, hint, changed);
        member.observed.replicas = self.ctx.workload.settings().replicas;
        self.observe_deletion(member).await;
        let at = self.ctx.now();
        let list = needs.iter().find_map(|need| match need {
            Need::List(cluster) => Some(*cluster),
            _ => None,
        });
        let peers = needs.contains(&Need::Peers);
        self.observe_api_server(member, at, needs, list.is_some()).await;
        if self.awaits_adoption(member) {
            // Adopt as soon as the birth record is known, or the core would refuse the volume in the meantime.
            self.observe_volume(member);
        }
        member.observed.awaits_rollout = self.ctx.workload.settings().awaits_rollout;
        member.observed.retires = self.ctx.workload.settings().retires;
        member.observed.order_hinted = self.ctx.workload.settings().has_order;
        member.observed.rollback_hinted = self.ctx.workload.settings().has_rollback;
        member.observed.record_overwritten = self
            .ctx
            .watched_record
            .borrow()
            .as_ref()
            .is_some_and(|record| record.was_overwritten);
        member.observed.awaits_permissions = self.awaits_permissions(member);
        member.observed.lacks_password = member.observed.disk.wal.is_none()
            && self
                .ctx
                .first_password()
                .is_some_and(|password| !LENGTHS.contains(&password.len()));
        self.observe_etcd(member, at, peers, list).await;
        self.observe_links(member).await;
        self.check_new_learner(member).await;
        reset_failed_starts(member);
        self.observe_snapshot(member);
        self.observe_offered_revision(member);
        self.rollback.observe(&self.ctx, member).await;
        let now = self.ctx.now();
        if self.ctx.launcher.state().draining {
            member.drain.note_accepted(accepted::accepted_connections(), now);
        }
        member.observed.drained = member.drain.done_at().is_some_and(|done| done <= now);
    }

    /// Records the peer URL of the listener that the operator has selected for this member.
    fn note_own_url(&self, member: &mut LocalMember) {
        let listeners = self.ctx.config.certificates.transport().listeners();
        let named = self.ctx.workload.settings().peer_listener;
        let named = named.filter(|listener| listeners.contains(listener));
        member.observed.listed_at = named.map(|listener| self.ctx.peer_url(listener));
    }

    /// Reads everything in `needs` concurrently. A member list also requires the addresses, if they are stale.
    async fn observe_api_server(&mut self, member: &mut LocalMember, at: Time, needs: &BTreeSet<Need>, list: bool) {
        let stale = member
            .addresses
            .as_ref()
            .is_none_or(|(read, _)| at.since(*read) > FRESHNESS);
        let mut needs = needs.clone();
        if list && stale {
            needs.insert(Need::Peers);
        }
        let needs = self.lasting.renew(&self.ctx, member, needs, at);
        let wants = |need| needs.contains(&need);
        let addresses = wants(Need::Peers);
        // Only the birth record has the addresses of external members.
        let birth = wants(Need::Birth) || (addresses && member.observed.birth.seen.is_none());
        let (workload, birth, status, published, slices) = tokio::join!(
            read_if(
                wants(Need::Workload),
                "StatefulSet",
                API_TIMEOUT,
                self.ctx.workload.read_with_order()
            ),
            read_if(birth, "birth record", API_TIMEOUT, self.ctx.birth.read()),
            // The StatefulSet shows whether an EtcdCluster exists.
            read_if(wants(Need::StatusCluster), "EtcdCluster", API_TIMEOUT, async {
                self.ctx.workload.read().await?;
                self.ctx.workload.status_cluster().await
            }),
            read_if(wants(Need::Published), "published members", API_TIMEOUT, async {
                self.ctx.workload.read().await?;
                self.ctx.workload.published().await
            }),
            read_if(addresses, "EndpointSlices", API_TIMEOUT, self.ctx.api.read_slices()),
        );
        let workload = workload.map(|read| {
            let (workload, order) = read?;
            member.observed.order = order;
            Ok(workload)
        });
        merge_reading(&mut member.observed.workload, at, workload);
        merge_reading(&mut member.observed.birth, at, birth);
        if let Some(record) = member.observed.known_record() {
            // The URLs are kept even if the birth record is later lost.
            self.ctx.etcd.set_external_urls(&record.joins);
        }
        merge_reading(&mut member.observed.status_cluster, at, status);
        merge_reading(&mut member.observed.published, at, published);
        if let Some(slices) = slices {
            self.note_slices(member, at, slices);
        }
    }

    fn note_slices(&mut self, member: &mut LocalMember, at: Time, slices: Result<Slices, Unread>) {
        match slices {
            Ok(slices) => {
                member.observed.endpoint = Reading::saw(at, slices.own);
                member.drain.note_slices(slices.own_serves, slices.higher_serving, at);
                // An agent that restarted after releasing the preStop hook does not remember the hook.
                self.pod_terminating |= slices.own_terminating;
                member.observed.container_ends |= self.pod_terminating;
                let peers = slices.peers.values().map(|address| self.ctx.client_url(address));
                let known = peers.chain([self.ctx.local_url()]).chain(self.ctx.etcd.elsewhere());
                let known: BTreeSet<_> = known.collect();
                // The maintenance tasks reach the same pods by name, and could not log in again without a leader.
                let seat = |url: &str| self.ctx.names.seat_of_peer_url(url).map(Seat);
                self.ctx
                    .requests
                    .retain(|url| known.contains(url) || seat(url).is_some_and(|it| slices.peers.contains_key(&it)));
                (member.addresses, self.seats) = (Some((at, slices.peers)), slices.seats);
            }
            Err(cause) => {
                member.observed.endpoint.fail(at, cause.clone());
                member.observed.peers.fail(at, cause);
                member.addresses = None;
            }
        }
    }
}

/// Records the time if the local etcd's member list or leader differs from `before`.
fn note_view(observed: &mut Observed, before: &View, at: Time) {
    if view(observed) != *before {
        observed.view_since = Some(at);
    }
}

/// The leader and the member list that the local etcd last reported.
fn view(observed: &Observed) -> View {
    let leader = observed.local.seen.as_ref().and_then(|(_, status)| status.leader);
    (leader, observed.local_list.clone())
}

/// Records the StatefulSet from the watch. A change invalidates the last read, however recent.
fn note_hint(observed: &mut Observed, hint: Option<Workload>, changed: bool) {
    if changed || observed.hint != hint {
        observed.hint = hint;
        observed.workload = Reading::default();
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use muster_membership::{
        ClusterId, EtcdStatus, Identity, Me, MemberId, MemberList, Observed, Reading, Seat, Time, Wanted, Workload,
    };

    use super::{note_hint, note_view, view};

    #[test]
    fn a_watch_event_invalidates_the_last_read() {
        let me = Me {
            seat: Seat(4),
            name: "c-4".into(),
            peer_url: "http://c-4.c-peer:2380".into(),
            volume: String::new(),
        };
        let mut observed = Observed::nothing_yet(me, String::new());
        let five = Workload::Wants(Wanted(5));
        observed.hint = Some(five);
        observed.workload = Reading::saw(Time(10), five);
        note_hint(&mut observed, Some(five), false);
        assert_eq!(observed.workload.fresh(Time(20)), Some(&five));
        note_hint(&mut observed, Some(Workload::Wants(Wanted(3))), true);
        assert_eq!(observed.workload, Reading::default());
        // The size changed and changed back between two polls.
        observed.workload = Reading::saw(Time(30), Workload::Wants(Wanted(1)));
        note_hint(&mut observed, Some(Workload::Wants(Wanted(3))), true);
        assert_eq!(observed.workload, Reading::default());
    }

    #[test]
    fn only_a_change_of_members_or_leader_is_recorded() {
        let me = Me {
            seat: Seat(1),
            name: "c-1".into(),
            peer_url: "http://c-1.c-peer:2380".into(),
            volume: String::new(),
        };
        let mut observed = Observed::nothing_yet(me, String::new());
        let list = MemberList {
            cluster: ClusterId(1),
            members: BTreeMap::new(),
        };
        let led_by = |leader: u64| EtcdStatus {
            identity: Identity {
                member: MemberId(2),
                cluster: ClusterId(1),
            },
            leader: Some(MemberId(leader)),
            learner: false,
            applied: 0,
        };
        let steps = [
            (10, 1, true, 10),
            (20, 1, true, 10),
            (30, 3, true, 30),
            (40, 3, false, 40),
        ];
        for (at, leader, members, since) in steps {
            let before = view(&observed);
            observed.local = Reading::saw(Time(at), led_by(leader));
            observed.local_list = members.then(|| list.clone());
            note_view(&mut observed, &before, Time(at));
            assert_eq!(observed.view_since, Some(Time(since)));
        }
    }
}
