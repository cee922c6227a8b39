//! The state of the local member that the stages of the loop share.
//!
//! `observe` fills it in, `act` invalidates what an action makes stale, and everything else only reads it.

pub(crate) mod archive;
mod connections;
pub(crate) mod drain;
pub(crate) mod voters;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use muster_api::values::flags::limits::ELECTION_TIMEOUT;
use muster_api::values::version::MinorVersion;
use muster_membership::timing::election_slack;
use muster_membership::{AgentReport, EtcdStatus, Identity, Memory, Observed, Reading, Seat, Time, Workload};

use self::connections::FailedConnections;
use self::drain::DrainProgress;
use self::voters::VoterWatch;
use super::context::Context;
use crate::etcd::{DatabaseUsage, EtcdVersion};
use crate::kubernetes::PeerAddress;
use crate::socket::server::LeaveRequest;
use crate::volume::{Volume, VolumeIdentity};

/// The minimum number of seats to try by DNS name when neither the API server nor a member list gives the number.
const GUESSED_SEATS: u32 = 9;

/// What the agent knows about its member and the cluster.
#[derive(Debug)]
pub(crate) struct LocalMember {
    ctx: Arc<Context>,
    /// The input of the membership core.
    pub(crate) observed: Observed,
    /// The state that the core carries from one decision to the next.
    pub(crate) memory: Memory,
    /// The volume, while it is open.
    pub(crate) volume: Option<Volume>,
    /// The versions that the local etcd last reported.
    pub(crate) release: EtcdVersion,
    /// The database size and alarms that the local etcd last reported.
    pub(crate) usage: DatabaseUsage,
    /// The addresses of the other pods, and when they were read.
    pub(crate) addresses: Option<(Time, BTreeMap<Seat, PeerAddress>)>,
    /// Whether the WALs of all other members are free of etcd 3.5 entries, among the agents that responded.
    pub(crate) peer_wals_upgraded: bool,
    /// For each other seat whose agent responded, whether its volume has a member that the seat may run.
    pub(crate) peer_has_member: BTreeMap<Seat, bool>,
    /// The message about another seat that cannot be reached because of its certificates.
    pub(crate) peer_certificate_problem: Option<String>,
    /// The oldest version of another member, among the agents that responded.
    pub(crate) oldest_version: Option<MinorVersion>,
    /// The operator's confirmation request that the local member list is known to be newer than.
    pub(crate) confirmed: Option<String>,
    /// The last revision in the database from which this agent has last resumed etcd.
    pub(crate) resumed_at: Option<i64>,
    /// The preStop hooks that are waiting for a response.
    pub(crate) hooks: Vec<LeaveRequest>,
    pub(crate) voters: VoterWatch,
    pub(crate) drain: DrainProgress,
    pub(crate) connections: FailedConnections,
}

/// A read-only view of what the loop observed, for the maintenance tasks.
#[derive(Debug, Clone, Copy)]
pub(crate) struct MemberView<'a> {
    pub(crate) observed: &'a Observed,
    pub(crate) volume: Option<&'a Volume>,
    pub(crate) release: &'a EtcdVersion,
    pub(crate) usage: DatabaseUsage,
    /// The oldest version of another member, among the agents that responded.
    pub(crate) oldest_version: Option<MinorVersion>,
    /// Whether this is the leader's agent, which does the cluster-wide maintenance.
    pub(crate) leads: bool,
    pub(crate) now: Time,
}

impl MemberView<'_> {
    /// Whether the old members of a migration remain. An external member counts as one unless the birth record is known
    /// to name none.
    pub(crate) fn migrates(&self) -> bool {
        let mut members = self.observed.local_list.iter().flat_map(|list| list.members.values());
        let record = self.observed.known_record();
        members.any(|member| member.seat.is_none()) && record.is_none_or(|record| !record.joins.is_empty())
    }
}

impl LocalMember {
    /// Creates the state before the first observation.
    pub(crate) fn new(ctx: &Arc<Context>) -> Self {
        let election_timeout = Duration::from_millis(ELECTION_TIMEOUT.of(&ctx.options));
        Self {
            ctx: ctx.clone(),
            observed: Observed {
                election_slack: election_slack(election_timeout),
                ..Observed::nothing_yet(ctx.me(), ctx.new_token())
            },
            memory: Memory::default(),
            volume: None,
            release: EtcdVersion::default(),
            usage: DatabaseUsage::default(),
            addresses: None,
            peer_wals_upgraded: false,
            peer_has_member: BTreeMap::new(),
            peer_certificate_problem: None,
            oldest_version: None,
            confirmed: None,
            resumed_at: None,
            hooks: Vec::new(),
            voters: VoterWatch::default(),
            drain: DrainProgress::default(),
            connections: FailedConnections::default(),
        }
    }

    /// Returns the view for the maintenance tasks. `leads` is true in the leader's agent.
    pub(crate) fn view(&self, leads: bool) -> MemberView<'_> {
        MemberView {
            observed: &self.observed,
            volume: self.volume.as_ref(),
            release: &self.release,
            usage: self.usage,
            oldest_version: self.oldest_version,
            leads,
            now: self.ctx.now(),
        }
    }

    /// Discards the member list and the requests for it in flight, because they predate a change.
    pub(crate) fn invalidate_list(&mut self) {
        self.observed.list = Reading::default();
        self.ctx.requests.cancel_lists();
    }

    /// The content of the identity file, while the volume is open.
    pub(crate) fn identity(&self) -> Option<&VolumeIdentity> {
        self.volume.as_ref().map(Volume::identity)
    }

    /// The local etcd's last Status, however old.
    pub(crate) fn last_status(&self) -> Option<&EtcdStatus> {
        self.observed.local.seen.as_ref().map(|(_, status)| status)
    }

    /// Changes the identity file durably.
    pub(crate) fn update_volume(&mut self, change: impl FnOnce(&mut VolumeIdentity)) -> anyhow::Result<()> {
        let volume = opened(&mut self.volume)?;
        Ok(volume.update(change)?)
    }

    /// The other pods' addresses from the EndpointSlices, or their DNS names while the API server does not respond.
    pub(crate) fn known_addresses(&self) -> BTreeMap<Seat, PeerAddress> {
        if let Some((_, known)) = &self.addresses {
            return known.clone();
        }
        let wanted = match self.observed.hint {
            Some(Workload::Wants(wanted)) => wanted.0,
            _ => 0,
        };
        let listed = self
            .observed
            .local_list
            .iter()
            .flat_map(|list| list.members.values())
            .filter_map(|m| m.seat);
        let seats: BTreeSet<Seat> = (0..wanted.max(GUESSED_SEATS)).map(Seat).chain(listed).collect();
        seats
            .into_iter()
            .filter(|seat| *seat != self.observed.me.seat)
            .map(|seat| (seat, self.ctx.address_by_name(seat)))
            .collect()
    }

    /// The client URL of a member, if it responded recently.
    pub(crate) fn url_of(&self, identity: Identity) -> Option<String> {
        let is_it = |status: &EtcdStatus| status.identity == identity;
        let now = self.ctx.now();
        if self.observed.local.fresh(now).is_some_and(is_it) {
            return Some(self.ctx.local_url());
        }
        let mut elsewhere = self.observed.elsewhere.iter();
        if let Some((url, _)) = elsewhere.find(|(_, etcd)| etcd.fresh(now).is_some_and(is_it)) {
            return Some(url.clone());
        }
        let (_, peers) = self.observed.peers.seen.as_ref()?;
        let seat = peers
            .iter()
            .find(|(_, peer)| peer.etcd.fresh(now).is_some_and(is_it))
            .map(|(seat, _)| *seat)?;
        let address = self.known_addresses().remove(&seat)?;
        Some(self.ctx.client_url(&address))
    }

    /// Whether the local etcd lists external members, which belong to no seat.
    pub(crate) fn has_old_members(&self) -> bool {
        let mut members = self.observed.local_list.iter().flat_map(|list| list.members.values());
        members.any(|member| member.seat.is_none())
    }

    /// The path of the snapshot that the birth record asks for, as of its last read.
    pub(crate) fn awaited_snapshot(&self) -> Option<PathBuf> {
        let record = self.observed.known_record()?;
        let (token, ..) = record.founder.as_ref()?;
        Some(self.volume.as_ref()?.snapshot(token, record.snapshot.as_ref()?))
    }
}

/// The last report of each other agent, however old.
pub(crate) fn last_reports(observed: &Observed) -> impl Iterator<Item = &AgentReport> {
    let peers = observed.peers.seen.iter().flat_map(|(_, peers)| peers.values());
    peers.filter_map(|peer| Some(&peer.agent.seen.as_ref()?.1))
}

/// Returns the volume, or an error if it is not open.
pub(crate) fn opened(volume: &mut Option<Volume>) -> anyhow::Result<&mut Volume> {
    volume.as_mut().ok_or_else(|| anyhow::anyhow!("the volume is not open"))
}

#[cfg(test)]
mod tests {
    use muster_membership::{Birth, BirthPhase, ClusterId, Me, Member, MemberId, MemberList};

    use super::*;

    /// Whether a member that lists one other, of `seat`, is migrating. `joins` are those of the record, if it is known.
    fn migrates(seat: Option<Seat>, joins: Option<&[&str]>) -> bool {
        let me = Me {
            seat: Seat(0),
            name: "c-0".into(),
            peer_url: String::new(),
            volume: String::new(),
        };
        let other = Member {
            seat,
            name: "other".into(),
            peer_urls: Vec::new(),
            learner: false,
        };
        let record = joins.map(|joins| Birth {
            phase: BirthPhase::Formed,
            cluster: Some(ClusterId(1)),
            joins: joins.iter().map(ToString::to_string).collect(),
            ..Birth::default()
        });
        let mut observed = Observed::nothing_yet(me, String::new());
        observed.birth = Reading::saw(Time(0), record);
        observed.local_list = Some(MemberList {
            cluster: ClusterId(1),
            members: [(MemberId(2), other)].into(),
        });
        let view = MemberView {
            observed: &observed,
            volume: None,
            release: &EtcdVersion::default(),
            usage: DatabaseUsage::default(),
            oldest_version: None,
            leads: true,
            now: Time(0),
        };
        view.migrates()
    }

    #[test]
    fn a_migration_lasts_until_the_old_members_have_left_and_a_member_added_by_hand_is_none() {
        let old: &[&str] = &["https://old:2379"];
        assert!(migrates(None, Some(old)) && migrates(None, None));
        assert!(!migrates(Some(Seat(1)), Some(old)));
        assert!(!migrates(None, Some(&[])));
    }
}
