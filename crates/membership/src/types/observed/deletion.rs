//! What an agent observes only while its member is to stop in turn: because its pod is deleted, or for a defragmentation.

use std::collections::BTreeMap;

use crate::types::ids::{Seat, Time};

/// The deletion of this pod, in a namespace in which Kubernetes can create its replacement.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Deletion {
    /// The end of the time that the hook and etcd have to stop.
    pub grace_ends: Time,
    /// The other seats that are known to have no ready pod.
    pub absences: BTreeMap<Seat, Absence>,
}

/// The stage of a defragmentation for which the member first lets its clients go.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Defragmentation {
    /// It waits for its turn, and for the drain.
    Requested,
    /// etcd was told to stop, and the next one will turn clients away.
    Restarting,
    /// That etcd starts, defragments or catches up.
    Running,
    /// The pod is becoming ready again.
    Finished,
}

impl Defragmentation {
    /// Whether the member takes no clients.
    #[must_use]
    pub fn is_under_way(self) -> bool {
        matches!(self, Self::Restarting | Self::Running)
    }
}

/// Why a seat has no ready pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Absence {
    /// It has had no pod since this time, or longer.
    NoPod(Time),
    /// Its pod is not ready. It was last ready, created or deleted at this time.
    Unready(Time),
}

/// Whether another seat's etcd is about to stop, according to its agent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Stop {
    /// The agent knows of no termination.
    #[default]
    Unplanned,
    /// The pod is terminating, but its agent will report a claim, and read the other seats, before it takes a turn.
    AwaitsTurn,
    /// etcd may stop at any moment.
    Imminent,
}
