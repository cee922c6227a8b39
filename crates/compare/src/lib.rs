//! Compares the data of two members of one cluster, for the agents, the archiver and snapshots.
//!
//! | Step | Finds | Costs |
//! |---|---|---|
//! | Three reads | A member that is ahead or behind, unless writes hide that | Nothing |
//! | The events of one revision | The same under any writes, and other writes just before a member resumed | Up to 100 ms of waiting |
//! | Hashes | Any difference | A pause of that member's clients, which grows with the database |
//!
//! Only equal hashes prove that the data is the same: two members that each lack a different write have the same later events.

mod events;
mod hashes;
mod member;

use futures::future::try_join;
use muster_membership::comparison::Likeness;

pub use self::hashes::{Hashes, Pause, QUICK_TO_HASH};
pub use self::member::{Member, NotCompared, revision};

/// The most revisions that a watch reaches back. etcd loads all later ones, and blocks writes meanwhile.
const FARTHEST_WATCH: i64 = 10_000;

/// The result for two members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Found {
    /// What was found.
    pub likeness: Likeness,
    /// The revision at which it was found.
    pub revision: i64,
}

/// What a comparison covers besides the present revision.
#[derive(Debug, Clone, Copy, Default)]
pub struct Scope<'a> {
    /// The last revision on the volume from which one of the members has resumed.
    pub resumed_at: Option<i64>,
    /// If set, the hashes are compared too, provided that no client notices.
    pub hashes: Option<&'a Hashes>,
}

/// Compares two members.
///
/// # Errors
/// One of them does not respond to a linearizable read or to a watch, or their hashes differ for an unknown cause.
pub async fn compare(one: &impl Member, other: &impl Member, scope: Scope<'_>) -> Result<Found, NotCompared> {
    let mut reads = Reads::of(one, other).await?;
    // One decrease could be a stale read.
    if !reads.are_in_order() {
        reads = Reads::of(one, other).await?;
    }
    let present = reads.between;
    let found = |likeness, revision| Ok(Found { likeness, revision });
    if !reads.are_in_order() {
        return found(Likeness::Differs, present.max(reads.first));
    }
    let mut likeness = Likeness::SameEvents;
    let mut resumed_at = scope.resumed_at.filter(|at| is_within_reach(*at, present));
    if let Some(hashes) = scope.hashes {
        match hashes.compare(one, other, Pause::Unnoticed).await {
            // A watch would only add its delay.
            Ok(Likeness::SameHash) if hashes.revision() >= present => return found(Likeness::SameHash, present),
            Ok(Likeness::SameHash) => (likeness, resumed_at) = (Likeness::SameHash, None),
            Ok(_) => return found(Likeness::Differs, hashes.revision()),
            Err(NotCompared::NoHashes(_)) => {}
            Err(failure) => return Err(failure),
        }
    }
    let since_resumption = async {
        match resumed_at {
            Some(at) => events::first_difference(one, other, at).await,
            None => Ok(None),
        }
    };
    let (earlier, now) = try_join(since_resumption, events::first_difference(one, other, present)).await?;
    match earlier.or(now) {
        Some(revision) => found(Likeness::Differs, revision),
        None => found(likeness, present),
    }
}

/// Whether a watch from this earlier revision is harmless, and both members have that revision.
fn is_within_reach(revision: i64, present: i64) -> bool {
    (present - FARTHEST_WATCH..present).contains(&revision)
}

/// The revisions of three linearizable reads, one after the other: at one member, at the other, and at the first again.
#[derive(Debug, Clone, Copy)]
struct Reads {
    first: i64,
    between: i64,
    last: i64,
}

impl Reads {
    async fn of(one: &impl Member, other: &impl Member) -> Result<Self, NotCompared> {
        Ok(Self {
            first: revision(one).await?,
            between: revision(other).await?,
            last: revision(one).await?,
        })
    }

    /// A read returns at least the revision of every read that ended before it began. A member that lags only responds later.
    fn are_in_order(self) -> bool {
        self.first <= self.between && self.between <= self.last
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_watch_reaches_back_only_so_far() {
        let reached = [9_999, 10_000, 19_999, 20_000, 20_001].map(|revision| is_within_reach(revision, 20_000));
        assert_eq!(reached, [false, true, true, false, false]);
    }
}
