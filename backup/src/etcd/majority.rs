//! Finds the members whose revision is that of a majority, by [alternating reads](muster_api::values::agreement). Unlike a hash, this
//! works at any size. After a restore of volumes that were copied at different times, one member can have other data, and the agents
//! need a moment to report that.

use futures::future::join_all;
use muster_api::Reason;
use muster_api::values::agreement::{Agreement, AlternatingReads, TIME_TO_COMPARE, with_majority};

use super::LiveMember;
use crate::error::BackupError;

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
            "{url} and {} have different revisions, so nothing was saved. Replace the member that `kubectl muster status` names",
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
    let standings = standings(&members).await;
    let mut judged: Vec<_> = members.into_iter().zip(standings).collect();
    if judged.iter().any(|(_, standing)| standing.is_in_majority(seats)) {
        judged.retain(|(_, standing)| standing.is_in_majority(seats));
        // Writes can hide the odd member's difference from one member, which then has the fewest.
        judged.sort_by_key(|(_, standing)| standing.differs_from.len());
    } else if let Some((member, standing)) = judged.iter().find(|(_, standing)| !standing.differs_from.is_empty()) {
        return Err(standing.error(&member.url));
    }
    Ok(judged.into_iter().map(|(member, _)| member).collect())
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
async fn standings(members: &[LiveMember]) -> Vec<Standing> {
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
            let (first, second) = (&members[one].url, &members[other].url);
            tracing::warn!("{first} and {second} have different revisions");
            standings[one].differs_from.push(second.clone());
            standings[other].differs_from.push(first.clone());
        }
    }
    standings
}

/// `None` if one of them lags, has no quorum, is a learner, or belongs to another cluster.
async fn compare(one: &LiveMember, other: &LiveMember) -> Option<Agreement> {
    if one.status.cluster != other.status.cluster {
        return None;
    }
    let mut reads = AlternatingReads::default();
    let alternate = async {
        for member in [one, other].into_iter().cycle() {
            let Some(revision) = member.confirmed_revision().await else {
                return;
            };
            reads.note(revision);
            if !reads.needs_more() {
                return;
            }
        }
    };
    _ = tokio::time::timeout(TIME_TO_COMPARE, alternate).await;
    reads.agreement()
}
