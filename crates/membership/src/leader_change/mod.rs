//! Decides which raft messages an agent sends for an assisted leader change.
//!
//! etcd drops proposals during `MoveLeader`, but queues them while it has no leader. A planned change therefore has two steps:
//!
//! 1. [`step_down`] tells the leader of a later term. It becomes a follower without a leader.
//! 2. [`campaign`] tells the successor to start an election at once.
//!
//! After the leader's process has exited, [`after_exit`] takes only the second step.
//!
//! # Safety
//!
//! Neither message carries a vote, an entry or an acknowledgement. One raises a term and the other starts an election, and
//! raft allows both at any time. A message that is late, repeated or misdirected costs an election at most. The checks here
//! keep even that rare, and keep the messages away from versions and situations that no test has covered.

use std::cmp::Reverse;

use crate::quorum::quorum;
use crate::types::{ClusterId, EtcdStatus, Identity, MemberId, MemberList};

#[cfg(test)]
mod tests;

/// The etcd versions whose peer protocol is tested, as major and minor.
pub const TESTED: [(u32, u32); 3] = [(3, 5), (3, 6), (3, 7)];

/// The reason why no message is sent.
pub type Refusal = &'static str;

/// A member's `Status`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RaftStatus {
    /// Its identity, leader and applied index.
    pub status: EtcdStatus,
    /// The term of its last applied entry, which lags raft's own term during an election.
    pub term: u64,
    /// Its committed index. Its log may be longer.
    pub committed: u64,
    /// Its major and minor version, if it can be parsed.
    pub version: Option<(u32, u32)>,
}

impl RaftStatus {
    /// Whether the member has applied all that it knows to be committed, and at least the index `committed`.
    #[must_use]
    pub fn has_applied(&self, committed: u64) -> bool {
        self.status.applied >= self.committed.max(committed)
    }
}

/// A member that has just responded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Responder {
    /// Its `Status`.
    pub raft: RaftStatus,
    /// Its own member list, which was read afterwards.
    pub list: MemberList,
}

/// The two messages that an agent may send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageKind {
    /// `MsgAppResp`, as a follower sends it to a leader of an earlier term.
    StepDown,
    /// `MsgTimeoutNow`.
    Campaign,
    /// `MsgTransferLeader`, as a follower sends it to ask for leadership.
    Transfer,
}

/// A raft message. It has no field for an index, because a leader could count one as an acknowledgement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RaftMessage {
    /// Its type.
    pub kind: MessageKind,
    /// The cluster. A member of another one rejects the message.
    pub cluster: ClusterId,
    /// The member in whose name it is sent.
    pub from: MemberId,
    /// The recipient.
    pub to: MemberId,
    /// Never 0, with which raft would skip its check for an outdated message.
    pub term: u64,
}

/// Decides the first step of a planned change to the member `to`. `committed` is the leader's committed index from before both
/// members were read.
///
/// # Errors
/// Anything is unexpected. The agent then uses `MoveLeader`.
pub fn step_down(
    leader: &Responder,
    successor: &Responder,
    to: Identity,
    committed: u64,
) -> Result<RaftMessage, Refusal> {
    let old = leader.raft.status.identity;
    require(
        successor.raft.status.identity == to && old != to,
        "another member responded at the successor's address",
    )?;
    check_agreement(&[leader, successor], old, leader.raft.term, committed)?;
    Ok(RaftMessage {
        kind: MessageKind::StepDown,
        cluster: old.cluster,
        from: to.member,
        to: old.member,
        term: leader.raft.term.checked_add(1).ok_or("there is no later term")?,
    })
}

/// Decides the second step, from a read of the successor after the first.
///
/// # Errors
/// Anything is unexpected. etcd then holds its own election.
pub fn campaign(step_down: &RaftMessage, successor: &Responder) -> Result<RaftMessage, Refusal> {
    let identity = |member| Identity {
        member,
        cluster: step_down.cluster,
    };
    require(
        successor.raft.status.identity == identity(step_down.from),
        "another member responded at the successor's address",
    )?;
    let term = step_down.term.saturating_sub(1);
    check_agreement(&[successor], identity(step_down.to), term, 0)?;
    Ok(campaign_of(&successor.raft, step_down.to))
}

/// Chooses the follower that campaigns once the process of `leader` is known to have exited. Silence is no such knowledge.
///
/// The highest committed index is only a guess at the longest log. If it is wrong, the others refuse their votes.
///
/// # Errors
/// Anything is unexpected. etcd then holds its own election.
pub fn after_exit(leader: Identity, followers: &[Responder]) -> Result<RaftMessage, Refusal> {
    let member = |it: &Responder| it.raft.status.identity.member;
    let best = followers
        .iter()
        .max_by_key(|it| (it.raft.committed, Reverse(member(it))));
    let best = best.ok_or("no follower responds")?;
    // Without a leader, the others never learn of the best one's last commits. Their member lists show if that matters.
    check_agreement(&Vec::from_iter(followers), leader, best.raft.term, 0)?;
    let responds = |id: MemberId| followers.iter().any(|it| member(it) == id);
    require(!responds(leader.member), "the leader still responds")?;
    let live = best.list.voters().filter(|(id, _)| responds(**id)).count();
    require(
        live >= quorum(best.list.voters().count()),
        "the followers that respond are no quorum",
    )?;
    Ok(campaign_of(&best.raft, leader.member))
}

/// A transfer from a leader whose database is blocked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BlockedTransfer {
    /// The member that is to lead.
    pub successor: MemberId,
    /// The request to the leader's peer port, in case `MoveLeader` is blocked too. `None` with an untested version of etcd.
    pub message: Option<RaftMessage>,
}

/// Decides the transfer from a `blocked` member, by the status of the `others`. `None` unless it leads in their latest term.
#[must_use]
pub fn from_blocked(blocked: Identity, others: &[RaftStatus]) -> Option<BlockedTransfer> {
    let is_voter = |raft: &&RaftStatus| raft.status.identity.cluster == blocked.cluster && !raft.status.learner;
    let best = others
        .iter()
        .filter(is_voter)
        .max_by_key(|raft| (raft.term, raft.committed))?;
    let successor = best.status.identity.member;
    if best.status.leader != Some(blocked.member) || successor == blocked.member {
        return None;
    }
    let message = check_follower(best, blocked, best.term).ok().map(|()| RaftMessage {
        kind: MessageKind::Transfer,
        cluster: blocked.cluster,
        from: successor,
        to: blocked.member,
        term: best.term,
    });
    Some(BlockedTransfer { successor, message })
}

const UNAPPLIED: Refusal = "a membership change may be unapplied";

fn campaign_of(candidate: &RaftStatus, leader: MemberId) -> RaftMessage {
    RaftMessage {
        kind: MessageKind::Campaign,
        cluster: candidate.status.identity.cluster,
        from: leader,
        to: candidate.status.identity.member,
        term: candidate.term,
    }
}

/// Checks that all are voters with this leader and term and the same members, and have applied their own commits and `committed`.
/// No API shows an uncommitted membership change, but raft does not act on one either.
fn check_agreement(members: &[&Responder], leader: Identity, term: u64, committed: u64) -> Result<(), Refusal> {
    members.iter().try_for_each(|Responder { raft, list }| {
        check_follower(raft, leader, term)?;
        require(raft.has_applied(committed) && *list == members[0].list, UNAPPLIED)?;
        let votes = |member| list.cluster == leader.cluster && list.voters().any(|(id, _)| *id == member);
        require(votes(raft.status.identity.member) && votes(leader.member), NO_VOTER)?;
        require(
            list.members.values().all(|member| member.seat.is_some()),
            "the cluster has external members",
        )
    })
}

const NO_VOTER: Refusal = "a member is not a voter of this cluster";

fn check_follower(raft: &RaftStatus, leader: Identity, term: u64) -> Result<(), Refusal> {
    require(
        raft.status.identity.cluster == leader.cluster && !raft.status.learner,
        NO_VOTER,
    )?;
    require(
        raft.version.is_some_and(|version| TESTED.contains(&version)),
        "this version of etcd is not tested",
    )?;
    require(
        raft.status.leader == Some(leader.member) && raft.term == term && term > 0,
        "the leader is changing already",
    )
}

fn require(holds: bool, otherwise: Refusal) -> Result<(), Refusal> {
    holds.then_some(()).ok_or(otherwise)
}
