//! Finds the members whose revision is that of a majority, by [alternating reads](muster_api::values::agreement). Unlike a hash, this
//! works at any size. After a restore of volumes that were copied at different times, one member can have other data, and the agents
//! need a moment to report that.

use futures::future::join_all;
use muster_api::values::agreement::{Agreement, AlternatingReads, TIME_TO_COMPARE, with_majority};
use muster_api::{HexId, Reason};

use super::LiveMember;
use crate::error::BackupError;

/// A connection to a member that can be compared with others.
pub(crate) trait Comparable {
    fn url(&self) -> &str;

    /// The revision from a linearizable read; none if the member lags, has no quorum or is a learner.
    async fn read_revision(&self) -> Option<i64>;

    fn cluster(&self) -> HexId;

    /// Whether both were hashed over the same revisions, with different results.
    fn has_other_hash_than(&self, _other: &Self) -> bool {
        false
    }
}

impl Comparable for LiveMember {
    fn url(&self) -> &str {
        &self.url
    }

    async fn read_revision(&self) -> Option<i64> {
        self.confirmed_revision().await
    }

    fn cluster(&self) -> HexId {
        self.status.cluster
    }
}

/// The members from which a backup may be taken.
pub(crate) enum Verdict<M> {
    /// These agree with a majority.
    Majority(Vec<M>),
    /// Too few could be compared, and no difference was found.
    Unknown(Vec<M>),
    /// Members differ, and none is known to be in a majority.
    Split(BackupError),
}

/// The comparisons of one member with the others.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Standing {
    comparisons: Vec<Agreement>,
    /// The URLs of the members from which it differs.
    differs_from: Vec<String>,
}

impl Standing {
    fn is_in_majority(&self, seats: usize) -> bool {
        with_majority(&self.comparisons, seats) == Some(Agreement::Agrees)
    }

    fn error(&self, url: &str) -> BackupError {
        let message = format!(
            "{url} and {} have different data, so nothing was saved. Replace the member that `kubectl muster status` names",
            self.differs_from.join(" and ")
        );
        BackupError::new(Reason::MembersDiffer, message)
    }
}

/// Keeps the members that agree with a majority of `seats`. If none does, but no difference was found either, it keeps all.
///
/// # Errors
/// Members differ, and none is known to be in a majority.
pub(crate) async fn keep_majority(members: Vec<LiveMember>, seats: usize) -> Result<Vec<LiveMember>, BackupError> {
    match judge(members, seats).await {
        Verdict::Majority(members) | Verdict::Unknown(members) => Ok(members),
        Verdict::Split(error) => Err(error),
    }
}

/// Compares the members of a cluster with `seats`. Those with equally few differences stay in their order.
pub(crate) async fn judge<M: Comparable>(members: Vec<M>, seats: usize) -> Verdict<M> {
    let standings = standings(&members).await;
    let mut judged: Vec<_> = members.into_iter().zip(standings).collect();
    if judged.iter().any(|(_, standing)| standing.is_in_majority(seats)) {
        judged.retain(|(_, standing)| standing.is_in_majority(seats));
        // Writes can hide the odd member's difference from one member, which then has the fewest.
        judged.sort_by_key(|(_, standing)| standing.differs_from.len());
        return Verdict::Majority(judged.into_iter().map(|(member, _)| member).collect());
    }
    match judged.iter().find(|(_, standing)| !standing.differs_from.is_empty()) {
        Some((member, standing)) => Verdict::Split(standing.error(member.url())),
        None => Verdict::Unknown(judged.into_iter().map(|(member, _)| member).collect()),
    }
}

/// Checks the member at `url`, which is one of `members`.
///
/// # Errors
/// It differs from another member, and is not known to be in a majority of `seats`.
pub(crate) async fn check_member(url: &str, members: &[LiveMember], seats: usize) -> Result<(), BackupError> {
    for (member, standing) in members.iter().zip(standings(members).await) {
        if member.url == url && !standing.differs_from.is_empty() && !standing.is_in_majority(seats) {
            return Err(standing.error(url));
        }
    }
    Ok(())
}

/// Compares each pair of members.
async fn standings<M: Comparable>(members: &[M]) -> Vec<Standing> {
    let pairs = (0..members.len()).flat_map(|one| (0..one).map(move |other| (other, one)));
    let results = join_all(
        pairs
            .clone()
            .map(|(one, other)| compare(&members[one], &members[other])),
    )
    .await;
    let mut standings = vec![Standing::default(); members.len()];
    for ((one, other), result) in pairs.zip(results) {
        standings[one].comparisons.extend(result);
        standings[other].comparisons.extend(result);
        if result == Some(Agreement::Differs) {
            let (first, second) = (members[one].url(), members[other].url());
            tracing::warn!("{first} and {second} have different data");
            standings[one].differs_from.push(second.to_owned());
            standings[other].differs_from.push(first.to_owned());
        }
    }
    standings
}

/// `None` if one of them lags, has no quorum, is a learner, or belongs to another cluster.
async fn compare<M: Comparable>(one: &M, other: &M) -> Option<Agreement> {
    if one.cluster() != other.cluster() {
        return None;
    }
    if one.has_other_hash_than(other) {
        return Some(Agreement::Differs);
    }
    let mut reads = AlternatingReads::default();
    let alternate = reads.alternate([one, other], false, M::read_revision);
    _ = tokio::time::timeout(TIME_TO_COMPARE, alternate).await;
    reads.agreement()
}
