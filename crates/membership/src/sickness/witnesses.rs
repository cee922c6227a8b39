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
    let of_cluster = witnesses.iter().filter(|it| {
        let identity = it.raft.status.identity;
        identity.cluster == sick.cluster && it.list.cluster == sick.cluster && identity != sick
    });
    let newest = of_cluster
        .clone()
        .max_by_key(|it| (it.raft.term, it.raft.status.applied))?;
    let leader = newest.raft.status.leader?;
    let followers = of_cluster.filter(|it| it.raft.term == newest.raft.term && it.raft.status.leader == Some(leader));
    let serving: BTreeSet<MemberId> = followers
        .map(|it| it.raft.status.identity.member)
        .chain([leader])
        .collect();
    let voters = || newest.list.voters().map(|(id, _)| id);
    let count = voters()
        .filter(|id| **id != sick.member && serving.contains(id))
        .count();
    (count >= quorum(voters().count())).then_some(match leader == sick.member {
        true => Others::Follow {
            successor: newest.raft.status.identity.member,
        },
        false => Others::Serve,
    })
}
