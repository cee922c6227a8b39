//! What the StatefulSet requests. This is the only place that decides whether a seat is wanted.

use super::{Observed, Unread};
use crate::types::decision::{Draft, Need};
use crate::types::ids::{MemberId, Seat, Time};

/// The seats that the StatefulSet wants: `[0, n)`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Wanted(pub u32);

impl Wanted {
    /// Whether `seat` is wanted.
    #[must_use]
    pub fn wants(self, seat: Seat) -> bool {
        seat.0 < self.0
    }

    /// The seats, lowest first.
    pub fn seats(self) -> impl Iterator<Item = Seat> {
        (0..self.0).map(Seat)
    }
}

/// The result of a read of the StatefulSet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Workload {
    /// It does not exist.
    Missing,
    /// It exists, but does not own this pod.
    NotMine,
    /// It is being deleted.
    Deleting,
    /// It wants these seats.
    Wants(Wanted),
}

/// The operator's order, an annotation on the StatefulSet, to replace a seat's member and its PVC.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Order {
    /// The seat.
    pub seat: Seat,
    /// The member to remove.
    pub member: MemberId,
    /// The annotation's value, which differs from that of every earlier order.
    pub text: String,
}

/// What the StatefulSet means for one seat.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Demand {
    /// The seat is among these wanted seats.
    Wanted(Wanted),
    /// The seat is not among these wanted seats, so its member must leave.
    Unwanted(Wanted),
    /// Membership must not change: the StatefulSet is missing, is being deleted, does not own this pod, or has no
    /// replicas (hibernation).
    Unspecified,
}

impl Workload {
    /// The demand for `seat`.
    pub(crate) fn demand(self, seat: Seat) -> Demand {
        match self.seats() {
            Some(wanted) if wanted.wants(seat) => Demand::Wanted(wanted),
            Some(wanted) => Demand::Unwanted(wanted),
            None => Demand::Unspecified,
        }
    }

    /// The wanted seats, if there is at least one. Otherwise no member may be added or removed for them.
    pub(crate) fn seats(self) -> Option<Wanted> {
        match self {
            Self::Wants(wanted) if wanted.0 > 0 => Some(wanted),
            Self::Wants(_) | Self::Missing | Self::NotMine | Self::Deleting => None,
        }
    }
}

impl Observed {
    /// The demand for this seat according to the watch. It justifies a read, never an action.
    pub(crate) fn hinted_demand(&self) -> Demand {
        self.hint
            .map_or(Demand::Unspecified, |workload| workload.demand(self.me.seat))
    }

    /// The wanted seats, if a fresh read shows that this seat is among them. Otherwise the decision to read `needs`, or
    /// the one that `unread` or `unwanted` returns.
    pub(crate) fn wanted_here(
        &self,
        now: Time,
        needs: &[Need],
        unread: impl FnOnce(&Unread) -> Draft,
        unwanted: impl FnOnce() -> Draft,
    ) -> Result<Wanted, Draft> {
        match self.workload.need(now, needs, unread)?.demand(self.me.seat) {
            Demand::Wanted(wanted) => Ok(wanted),
            Demand::Unwanted(_) | Demand::Unspecified => Err(unwanted()),
        }
    }
}
