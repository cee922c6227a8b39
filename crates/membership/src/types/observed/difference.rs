//! What comparing the local member's data with that of the other voters has shown.

use std::collections::BTreeSet;

use super::{Identity, Observed};
use crate::types::ids::{MemberId, Time};

/// The finding that the local member's data is not that of a majority. [`Comparison::judge`](crate::comparison::Comparison::judge) makes
/// and ends it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Difference {
    /// The member. The finding says nothing about a later member of this seat.
    pub identity: Identity,
    /// The revision at which it was first found.
    pub revision: i64,
    /// The members that were found to have other data.
    pub from: BTreeSet<MemberId>,
    /// The other voters that were last found to be a majority with the same data. Empty if there is none, as in a tie.
    pub majority: BTreeSet<MemberId>,
    /// When the last comparison began, if the hashes of `majority` are equal.
    pub proven_at: Option<Time>,
}

impl Difference {
    /// Whether a majority of the voters agrees on other data.
    #[must_use]
    pub fn is_outvoted(&self) -> bool {
        !self.majority.is_empty()
    }
}

/// Whether a member that is outvoted may set its data aside.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Repair {
    /// It may.
    #[default]
    Allowed,
    /// The policy for sick members forbids that.
    Forbidden,
    /// The volume cannot hold a second copy of the data, so the seat could not rejoin.
    NoSpace,
}

impl Observed {
    /// The finding, if it is about the data that the volume holds now.
    #[must_use]
    pub fn own_difference(&self) -> Option<&Difference> {
        let difference = self.difference.as_ref();
        difference.filter(|difference| self.disk.wal == Some(difference.identity))
    }

    /// The finding, if a majority of the voters agrees on other data.
    #[must_use]
    pub fn outvoted(&self) -> Option<&Difference> {
        self.own_difference().filter(|difference| difference.is_outvoted())
    }
}
