//! etcd's member list.

use std::collections::BTreeMap;

use crate::types::ids::{ClusterId, MemberId, Seat};

/// An entry of etcd's member list.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Member {
    /// The seat that its peer URL names. `None` for an external member.
    pub seat: Option<Seat>,
    /// Its name; empty until it has started once.
    pub name: String,
    /// Its peer URLs, byte for byte as registered.
    pub peer_urls: Vec<String>,
    /// Whether it is a learner.
    pub learner: bool,
}

impl Member {
    /// Whether it has ever started. Like etcd, this takes a published name as the sign.
    #[must_use]
    pub fn started(&self) -> bool {
        !self.name.is_empty()
    }

    /// A name for messages: the seat, or else the first peer URL.
    #[must_use]
    pub fn label(&self) -> String {
        match self.seat {
            Some(seat) => seat.to_string(),
            None => self.peer_urls.first().cloned().unwrap_or_else(|| self.name.clone()),
        }
    }
}

/// A member list.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct MemberList {
    /// The cluster's ID.
    pub cluster: ClusterId,
    /// The members by ID.
    pub members: BTreeMap<MemberId, Member>,
}

impl MemberList {
    /// The voters.
    pub fn voters(&self) -> impl Iterator<Item = (&MemberId, &Member)> {
        self.members.iter().filter(|(_, member)| !member.learner)
    }

    /// The learners.
    pub fn learners(&self) -> impl Iterator<Item = (&MemberId, &Member)> {
        self.members.iter().filter(|(_, member)| member.learner)
    }

    /// The members of one seat.
    pub fn of(&self, seat: Seat) -> impl Iterator<Item = (&MemberId, &Member)> {
        self.members.iter().filter(move |(_, member)| member.seat == Some(seat))
    }

    /// Whether the seat has a voter.
    pub fn votes(&self, seat: Seat) -> bool {
        self.of(seat).any(|(_, member)| !member.learner)
    }
}
