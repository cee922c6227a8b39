//! Decides whether the other voters serve without a given member.

use std::collections::BTreeSet;

use crate::leader_change::RaftStatus;
use crate::quorum::quorum;
use crate::types::{Identity, MemberId, MemberList};

/// A member that has just completed a linearizable read.
#[derive(Debug, Clone)]
pub struct Witness {
    /// Its member list after the read. The list of a member that is cut off may be outdated.
    pub list: MemberList,
    /// Its Status after the read.
    pub raft: RaftStatus,
    /// Whether its agent reports that a majority has other data, so that it must not lead.
    pub outvoted: bool,
}

/// How a quorum of the other voters serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Others {
    /// One of them leads, so they do not need this member.
    Serve,
    /// They follow this member, and may not reach each other.
    Follow {
        /// The one that is furthest in the log.
        successor: MemberId,
    },
}

/// What the witnesses prove about the voters other than `sick`. `None` if they are no quorum.
///
/// The highest term decides who leads. That leader counts even if it is out of reach, because it has confirmed each read.
#[must_use]
pub fn others(sick: Identity, witnesses: &[Witness]) -> Option<Others> {
    let is_other_member = |witness: &&Witness| {
        let identity = witness.raft.status.identity;
        identity.cluster == sick.cluster && witness.list.cluster == sick.cluster && identity != sick
    };
    let members = || witnesses.iter().filter(is_other_member);
    let newest = members().max_by_key(|witness| (witness.raft.term, witness.raft.status.applied))?;
    let leader = newest.raft.status.leader?;
    let follows_leader =
        |witness: &&Witness| witness.raft.term == newest.raft.term && witness.raft.status.leader == Some(leader);
    let mut serving: BTreeSet<MemberId> = members()
        .filter(follows_leader)
        .map(|witness| witness.raft.status.identity.member)
        .collect();
    serving.insert(leader);
    serving.remove(&sick.member);

    let serving_voters = newest.list.voters().filter(|(id, _)| serving.contains(id)).count();
    if serving_voters < quorum(newest.list.voters().count()) {
        None
    } else if leader == sick.member {
        let sound = members().filter(follows_leader).filter(|witness| !witness.outvoted);
        let furthest = sound.max_by_key(|witness| witness.raft.status.applied)?;
        Some(Others::Follow {
            successor: furthest.raft.status.identity.member,
        })
    } else {
        Some(Others::Serve)
    }
}
