//! What an agent observes only while its member is to stop in turn: because its pod is deleted, or for a planned restart.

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

/// A restart of etcd in its container, before which the member lets its clients go.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PlannedRestart {
    /// What the restart is for.
    pub purpose: RestartPurpose,
    /// How far it has come.
    pub stage: RestartStage,
}

/// What a [`PlannedRestart`] is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RestartPurpose {
    /// A defragmentation that would block the clients.
    Defragmentation,
    /// Loading a renewed CA certificate, before the earlier one expires.
    RenewedCa,
    /// Admitting clients without a certificate, now that authentication is enabled.
    PasswordOnly,
}

/// The stage of a [`PlannedRestart`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RestartStage {
    /// It waits for its turn, and for the drain.
    Requested,
    /// etcd was told to stop, and the next one will turn clients away.
    Restarting,
    /// That etcd starts, defragments or catches up.
    Running,
    /// The pod is becoming ready again.
    Finished,
}

impl PlannedRestart {
    /// Whether the member still seeks its turn, or drains.
    #[must_use]
    pub fn is_requested(self) -> bool {
        self.stage == RestartStage::Requested
    }

    /// Whether the member takes no clients.
    #[must_use]
    pub fn is_under_way(self) -> bool {
        matches!(self.stage, RestartStage::Restarting | RestartStage::Running)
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
