//! What an agent observes only while its pod is being deleted, in order to stop in turn.

use std::collections::{BTreeMap, BTreeSet};

use crate::types::ids::{Seat, Time};

/// The deletion of this pod, in a namespace in which Kubernetes can create its replacement.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Deletion {
    /// The end of the time that the hook and etcd have to stop.
    pub grace_ends: Time,
    /// The other seats that are known to have no ready pod.
    pub absences: BTreeMap<Seat, Absence>,
    /// For each seat, the seats that its etcd has reached at their peer URLs. A seat whose agent cannot tell is left out.
    pub links: BTreeMap<Seat, BTreeSet<Seat>>,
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
