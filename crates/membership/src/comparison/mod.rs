//! Judges a comparison of the voters' data: whether the local member differs, and whether the others agree with each other.
//!
//! A difference is always certain, but equal events prove nothing about earlier revisions. So it takes equal hashes to end a finding or to
//! discard data, and the mere absence of a difference only keeps things as they are.

mod hashed;

use std::collections::{BTreeMap, BTreeSet};

pub use self::hashed::Hashed;
use crate::quorum::quorum;
use crate::types::{Difference, Identity, MemberId, Time};

/// The result of comparing two members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Likeness {
    /// They have other revisions, or other events or hashes at the same revision.
    Differs,
    /// No difference was seen, but each may lack a write that the other has.
    SameEvents,
    /// They also have the same hash.
    SameHash,
}

impl Likeness {
    /// Whether the two members have other data.
    #[must_use]
    pub fn differs(self) -> bool {
        self == Self::Differs
    }

    fn is_proof(self) -> bool {
        self == Self::SameHash
    }
}

/// What a [`Comparison`] shows about the local member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// It is in a majority, and any earlier finding has ended.
    Agrees,
    /// It is in no majority.
    Differs(Difference),
    /// Too few members were compared, or too little was proven to end the earlier finding.
    Open,
}

/// One comparison, which may be under way.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Comparison {
    /// The local member.
    pub own: Identity,
    /// All voters, including that member.
    pub voters: BTreeSet<MemberId>,
    /// When the comparison began.
    pub began: Time,
    /// The revision to name in a finding.
    pub revision: i64,
    /// The pairs that were compared, in either order.
    pub pairs: BTreeMap<(MemberId, MemberId), Likeness>,
}

impl Comparison {
    /// The verdict, given the `earlier` finding about this member.
    #[must_use]
    pub fn judge(&self, earlier: Option<&Difference>) -> Verdict {
        let own = self.own.member;
        let agrees = |_, likeness: Likeness| match earlier {
            None => !likeness.differs(),
            // Later writes can bring two revisions together again, although the data still differs.
            Some(_) => likeness.is_proof(),
        };
        if self.is_majority(self.others_that(own, agrees).len() + 1) {
            return Verdict::Agrees;
        }
        let differing = self.differing();
        let is_complete = self.others_that(own, |_, _| true).len() + 1 == self.voters.len();
        let has_no_majority = is_complete && !self.is_majority(self.voters.len() - differing.len());
        if self.is_majority(differing.len()) || has_no_majority {
            Verdict::Differs(self.difference(earlier))
        } else {
            Verdict::Open
        }
    }

    /// The voters that have other data than the local member.
    #[must_use]
    pub fn differing(&self) -> BTreeSet<MemberId> {
        self.others_that(self.own.member, |_, likeness| likeness.differs())
    }

    /// The next pairs to compare in the search for a majority among the differing voters: one of them, and its partners.
    /// `None` if one was found, or if there can be none. `tried` are the members that this has returned before.
    #[must_use]
    pub fn next_among_differing(&self, tried: &BTreeSet<MemberId>) -> Option<(MemberId, BTreeSet<MemberId>)> {
        let mut untried = &self.differing() - tried;
        if !self.is_majority(untried.len()) || self.majority(|likeness| !likeness.differs()).is_some() {
            return None;
        }
        let first = untried.pop_first()?;
        Some((first, untried))
    }

    fn difference(&self, earlier: Option<&Difference>) -> Difference {
        let proven = self.majority(Likeness::is_proof);
        let proven_at = proven.as_ref().map(|_| self.began);
        let found = proven.or_else(|| self.majority(|likeness| !likeness.differs()));
        // A majority of which some members are down or gone still had the right data.
        let known = earlier.map(|earlier| earlier.majority.clone());
        let standing = known.filter(|majority| !self.differ_among(majority));
        let mut from = self.differing();
        from.extend(earlier.iter().flat_map(|earlier| &earlier.from));
        Difference {
            identity: self.own,
            revision: earlier.map_or(self.revision, |earlier| earlier.revision),
            from,
            majority: found.or(standing).unwrap_or_default(),
            proven_at,
        }
    }

    /// A majority of all voters that differ from the local member, and are `alike` to one of them.
    fn majority(&self, alike: fn(Likeness) -> bool) -> Option<BTreeSet<MemberId>> {
        let differing = self.differing();
        let mut groups = differing.iter().map(|first| {
            let mut group = self.others_that(*first, |other, likeness| differing.contains(&other) && alike(likeness));
            group.insert(*first);
            group
        });
        groups.find(|group| self.is_majority(group.len()) && !self.differ_among(group))
    }

    fn differ_among(&self, group: &BTreeSet<MemberId>) -> bool {
        let mut pairs = self.pairs.iter();
        pairs.any(|((one, other), likeness)| group.contains(one) && group.contains(other) && likeness.differs())
    }

    /// The voters that were compared with `member`, with a result that `counts`.
    fn others_that(&self, member: MemberId, counts: impl Fn(MemberId, Likeness) -> bool) -> BTreeSet<MemberId> {
        let is_counted = |other: &&MemberId| {
            let likeness = self
                .pairs
                .get(&(member, **other))
                .or(self.pairs.get(&(**other, member)));
            likeness.is_some_and(|likeness| counts(**other, *likeness))
        };
        self.voters.iter().filter(is_counted).copied().collect()
    }

    fn is_majority(&self, members: usize) -> bool {
        members >= quorum(self.voters.len())
    }
}

#[cfg(test)]
mod tests;
